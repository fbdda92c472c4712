"""Answers a turn without a language model. No other part of a turn may build a report."""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import dataclass, replace
from hashlib import sha256

from interlock.agent.access.backends.metrics import list_available_metric_tools
from interlock.agent.access.visibility.requests import REQUEST_LIST_TOOL
from interlock.agent.answers.answer import CheckedReply
from interlock.agent.intake.chat_marks import strip_chat_marks
from interlock.agent.intake.watches import WATCH_TOOL_NAME
from interlock.agent.investigation.cloud import CLOUD_TOOL
from interlock.agent.investigation.names import parse_object_ref
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.runbooks import list_restricted_folders
from interlock.agent.llm.offered_tools import list_unavailable_tools
from interlock.agent.report.cluster_choice import choose_report_cluster
from interlock.agent.report.comparison import RANKING_TOOL
from interlock.agent.report.reply import prefix_reply_with_cluster
from interlock.agent.report.reply_check import build_partial_reply, verify_and_render_reply
from interlock.agent.report.run import Message, answer_fixed_input, build_report
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.spend import Spend
from interlock.agent.turn.capabilities import (
    asks_for_request_list,
    build_help_reply,
    build_request_list_reply,
    is_help_request,
)
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME
from interlock.agent.turn.clusters import build_cluster_contexts, route_question
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.notes import TurnNotes
from interlock.agent.turn.progress_feed import stream_events_from_thread
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
from interlock.core.messaging.events import Event
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.runbook_search import RunbookScope
from interlock.tools.sources.cloud.accounts import CloudAccounts

NO_MODEL_LIMIT = "no language model is configured: fixed checks ran and sources are quoted"
MODEL_REPLACED_LIMIT = "no language model answered: fixed checks ran and sources are quoted"
_CONNECTION_HINT = " To connect one, see `interlock manual connect/models`."


@dataclass(frozen=True)
class FixedReport:
    """The reply to a question that no language model answers."""

    runtime: TurnServices
    inquiry: Inquiry
    models: TurnModels
    reads: TurnReads
    remarks: Remarks
    destination: Destination
    spend: Spend
    notes: TurnNotes

    def stream_report(self) -> Generator[Event, None, CheckedReply]:
        if self.models.choices:
            self._route_by_names()
        if _is_help_request(self.inquiry):
            return self._build_help_reply()
        if self.inquiry.question.asks_for_summary or self.destination.summary_conversation:
            self.remarks.unread_notices.append("Not read: the channel (its summary needs a language model).")
            self.destination.forbid_changes()
        self.reads.limit_cluster_reads()
        reply = yield from stream_events_from_thread(self._build_reply)
        self._audit_report(reply)
        return self.notes.append_matching_notes(reply)

    def _route_by_names(self) -> None:
        """Take over a turn that no language model answered."""
        inquiry = self.inquiry
        question = inquiry.question
        if inquiry.previous_turns and len(inquiry.mentioned_clusters) == 1 and not inquiry.given_cluster:
            question = replace(question, cluster=inquiry.mentioned_clusters[0], is_cluster_default=True)
        target = choose_report_cluster(self.runtime.clusters, question, inquiry.previous_turns)
        time_limits = self.reads.tool_runner.time_limits
        self.reads.follow_route(
            route_question(self.runtime, inquiry.question, target, inquiry.conversation, time_limits)
        )

    def _build_help_reply(self) -> CheckedReply:
        """List what can be asked. A follow-up still refers to the subjects of the answer before."""
        previous_turns = self.inquiry.previous_turns
        self.reads.limit_cluster_reads()
        if CHANGE_TOOL_NAME in self.reads.extra_tools and asks_for_request_list(self.inquiry.question.text):
            evidence = self.reads.tool_runner.call_tool(REQUEST_LIST_TOOL, {})
            display_id = self.reads.evidence.assign_display_id(evidence)
            reply = build_request_list_reply(evidence, display_id, asker_id=self.inquiry.asker.id)
        else:
            reply = build_help_reply(self.runtime.sources, self.reads.tool_runner, self.reads.extra_tools)
        return replace(reply, subjects=tuple(previous_turns[-1].answer.about if previous_turns else ()))

    def _build_reply(self, emit: Callable[[Event], None]) -> CheckedReply:
        reader = self._open_reader(emit)
        message = _describe_message(self.inquiry, self.reads)
        has_model = bool(self.models.choices or self.runtime.limits.model)
        reply = answer_fixed_input(message, reader, self.reads.evidence)
        if reply is None:
            reply, subject = build_report(message, reader, self.reads.evidence)
            scope = f" on {subject.describe_scope()}" if message.has_cluster else ""
            hint = "" if has_model else _CONNECTION_HINT
            if any(quote.upload and quote.origin == "question" for quote in self.inquiry.question.quotes):
                hint = f" Counting or searching in a file needs a language model.{hint}"
            self.remarks.notices.append(
                f"No language model read your question: this is a fixed report{scope}.{hint}"
            )
        else:
            self.remarks.limits.append(MODEL_REPLACED_LIMIT if has_model else NO_MODEL_LIMIT)
        if (
            any(call.evidence and call.evidence.args.get("cluster") for call in reader.calls)
            and self.reads.target.cluster
        ):
            reply = prefix_reply_with_cluster(reply, self.reads.target.cluster)
        contexts = build_cluster_contexts(self.runtime, self.inquiry, self.reads, is_from_model=False)
        checked_reply = verify_and_render_reply(
            reply, self.reads.evidence, reader.now, self.runtime.redactor.clean_text, contexts
        )
        # The limits of a search that found nothing for the report would only confuse.
        self.reads.evidence.unasked_ids.update(
            call.display_id for call in reader.calls if call.call.tool == "runbook_search"
        )
        return replace(
            checked_reply,
            limits=tuple(reader.calls.list_access_refusals()),
            needs_cluster=not self.runtime.clusters.names and not checked_reply.claims,
        )

    def _open_reader(self, emit: Callable[[Event], None]) -> Reader:
        """Return a reader that skips the tools whose sources are not configured."""
        tool_runner = self.reads.tool_runner
        library = tool_runner.get_backend(KnowledgeBase)
        if library and self.inquiry.question.shared:
            tool_runner.add_backend(RunbookScope(library, list_restricted_folders(library)))
        reader = self.reads.create_context_reader(emit, self.spend)
        unavailable_tools = {RANKING_TOOL} - list_available_metric_tools(tool_runner)
        accounts = tool_runner.get_backend(CloudAccounts)
        if not (accounts and accounts.readable):
            unavailable_tools.add(CLOUD_TOOL)
        if not self.runtime.clusters.names:
            cluster_sources = [source for source in self.runtime.sources if source.name == "clusters"]
            unavailable_tools.update(list_unavailable_tools(cluster_sources, tool_runner))
            reader.calls.unavailable_reason = "no cluster is configured (run `interlock init`)"
        reader.calls.unavailable_tools = frozenset(unavailable_tools)
        return reader

    def _audit_report(self, reply: CheckedReply) -> None:
        """Count the report and write it to the audit log, like the call of a model."""
        self.spend.record_model_call(0, 0, None)
        request_bytes, response_bytes = self.inquiry.prompt.encode(), reply.text.encode()
        self.runtime.audit.note(
            "model.call",
            {
                "principal": self.inquiry.asker.id,
                "conversation": self.inquiry.conversation,
                "provider": BUILT_IN_MODEL,
                "model": BUILT_IN_MODEL,
                "outcome": "answered",
                "bytes_out": len(request_bytes),
                "sha256_out": sha256(request_bytes).hexdigest(),
                "bytes_in": len(response_bytes),
                "sha256_in": sha256(response_bytes).hexdigest(),
                "tokens_in": 0,
                "tokens_out": 0,
            },
        )


def _is_help_request(inquiry: Inquiry) -> bool:
    """Return whether the user asks what Interlock can do, and not for help with an alert or attachment."""
    has_subject = inquiry.alert is not None or any(
        quote.origin != "thread" for quote in inquiry.question.quotes
    )
    return not has_subject and is_help_request(strip_chat_marks(inquiry.question.text))


def build_budget_exhausted_reply(runtime: TurnServices, reads: TurnReads, spend: Spend) -> CheckedReply:
    """Build a partial reply from the evidence read so far, after a budget ended the question early."""
    reply = build_partial_reply(reads.evidence, spend.stop_reason)
    return verify_and_render_reply(
        reply, reads.evidence, reads.tool_runner.clock.now(), runtime.redactor.clean_text
    )


def _describe_message(inquiry: Inquiry, reads: TurnReads) -> Message:
    earlier_subjects = next(
        (turn.answer.about for turn in reversed(inquiry.previous_turns) if turn.answer.about), []
    )
    return Message(
        reads.routed_text,
        alert=inquiry.alert,
        quotes=reads.quoted_evidence,
        is_triage=inquiry.is_about_alert,
        is_automatic=inquiry.question.is_automatic,
        thread_objects=tuple(filter(None, map(parse_object_ref, earlier_subjects))),
        channel_namespace=inquiry.question.namespace,
        has_cluster=bool(reads.tool_runner.cluster_names),
        can_request=CHANGE_TOOL_NAME in reads.extra_tools,
        can_watch=WATCH_TOOL_NAME in reads.extra_tools,
    )
