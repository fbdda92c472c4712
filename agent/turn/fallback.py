"""Answers a turn without a language model. No other part of a turn may build a report."""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import replace
from functools import partial
from hashlib import sha256

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.backends.metrics import list_available_metric_tools
from interlock.agent.context.cloud import CLOUD_TOOL
from interlock.agent.context.names import parse_object_ref
from interlock.agent.context.reader import Reader
from interlock.agent.context.runbooks import list_restricted_folders
from interlock.agent.llm.offered_tools import list_unavailable_tools
from interlock.agent.question.chat_marks import strip_chat_marks
from interlock.agent.question.watches import WATCH_TOOL_NAME
from interlock.agent.report.cluster_choice import choose_report_cluster
from interlock.agent.report.comparison import RANKING_TOOL
from interlock.agent.report.reply import prefix_reply_with_cluster
from interlock.agent.report.reply_check import build_partial_reply, verify_and_render_reply
from interlock.agent.report.run import Message, answer_fixed_input, build_report
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.turn.capabilities import (
    asks_for_request_list,
    build_help_reply,
    build_request_list_reply,
    is_help_request,
)
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME
from interlock.agent.turn.clusters import route_question
from interlock.agent.turn.notes import append_matching_notes
from interlock.agent.turn.progress_feed import stream_events_from_thread
from interlock.agent.turn.state import ActiveTurn
from interlock.agent.visibility.requests import REQUEST_LIST_TOOL
from interlock.core.messaging.events import Event
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.runbook_search import RunbookScope
from interlock.tools.sources.cloud.accounts import CloudAccounts

NO_MODEL_LIMIT = "no language model is configured: fixed checks ran and sources are quoted"
MODEL_REPLACED_LIMIT = "no language model answered: fixed checks ran and sources are quoted"
_CONNECTION_HINT = " To connect one, see `interlock manual connect/models`."


def stream_report(turn: ActiveTurn) -> Generator[Event, None, CheckedReply]:
    turn.mode = BUILT_IN_MODEL
    if turn.models:
        _route_by_names(turn)
    if _is_help_request(turn):
        return _build_help_reply(turn)
    if turn.question.asks_for_summary or turn.summary_conversation:
        turn.unread_notices.append("Not read: the channel (its summary needs a language model).")
        turn.forbid_changes()
    turn.limit_cluster_reads()
    reply = yield from stream_events_from_thread(partial(_build_reply, turn))
    _audit_report(turn, reply)
    return append_matching_notes(turn, reply)


def _route_by_names(turn: ActiveTurn) -> None:
    """Take over a turn that no language model answered."""
    question = turn.question
    if turn.previous_turns and len(turn.mentioned_clusters) == 1 and not turn.given_cluster:
        question = replace(question, cluster=turn.mentioned_clusters[0], is_cluster_default=True)
    target = choose_report_cluster(turn.runtime.clusters, question, turn.previous_turns)
    time_limits = turn.tool_runner.time_limits
    turn.follow_route(route_question(turn.runtime, turn.question, target, turn.conversation, time_limits))


def _is_help_request(turn: ActiveTurn) -> bool:
    """Return whether the user asks what Interlock can do, and not for help with an alert or attachment."""
    has_subject = turn.alert is not None or any(quote.origin != "thread" for quote in turn.question.quotes)
    return not has_subject and is_help_request(strip_chat_marks(turn.question.text))


def _build_help_reply(turn: ActiveTurn) -> CheckedReply:
    """List what can be asked. A follow-up still refers to the subjects of the answer before."""
    turn.limit_cluster_reads()
    if turn.change_requester and asks_for_request_list(turn.question.text):
        evidence = turn.tool_runner.call_tool(REQUEST_LIST_TOOL, {})
        display_id = turn.evidence.assign_display_id(evidence)
        reply = build_request_list_reply(evidence, display_id, asker_id=turn.question.principal.id)
    else:
        reply = build_help_reply(turn.runtime.sources, turn.tool_runner, turn.extra_tools)
    return replace(reply, subjects=tuple(turn.previous_turns[-1].answer.about if turn.previous_turns else ()))


def build_budget_exhausted_reply(turn: ActiveTurn) -> CheckedReply:
    """Build a partial reply from the evidence read so far, after a budget ended the question early."""
    reply = build_partial_reply(turn.evidence, turn.spend.stop_reason)
    return verify_and_render_reply(
        reply, turn.evidence, turn.tool_runner.clock.now(), turn.runtime.redactor.clean_text
    )


def _build_reply(turn: ActiveTurn, emit: Callable[[Event], None]) -> CheckedReply:
    reader = _open_reader(turn, emit)
    message = _describe_message(turn)
    has_model = bool(turn.models or turn.runtime.limits.model)
    reply = answer_fixed_input(message, reader, turn.evidence)
    if reply is None:
        reply, subject = build_report(message, reader, turn.evidence)
        scope = f" on {subject.describe_scope()}" if message.has_cluster else ""
        hint = "" if has_model else _CONNECTION_HINT
        turn.notices.append(f"No language model read your question: this is a fixed report{scope}.{hint}")
    else:
        turn.limit_messages.append(MODEL_REPLACED_LIMIT if has_model else NO_MODEL_LIMIT)
    if (
        any(call.evidence and call.evidence.args.get("cluster") for call in reader.calls)
        and turn.target.cluster
    ):
        reply = prefix_reply_with_cluster(reply, turn.target.cluster)
    checked_reply = verify_and_render_reply(
        reply, turn.evidence, reader.now, turn.runtime.redactor.clean_text, turn.build_cluster_contexts()
    )
    # The limits of a search that found nothing for the report would only confuse.
    turn.evidence.unasked_ids.update(
        call.display_id for call in reader.calls if call.call.tool == "runbook_search"
    )
    return replace(
        checked_reply,
        limits=tuple(reader.calls.list_access_refusals()),
        needs_cluster=not turn.runtime.clusters.names and not checked_reply.claims,
    )


def _open_reader(turn: ActiveTurn, emit: Callable[[Event], None]) -> Reader:
    """Return a reader that skips the tools whose sources are not configured."""
    tool_runner = turn.tool_runner
    library = tool_runner.get_backend(KnowledgeBase)
    if library and turn.question.shared:
        tool_runner.add_backend(RunbookScope(library, list_restricted_folders(library)))
    reader = turn.create_context_reader(emit, turn.spend)
    unavailable_tools = {RANKING_TOOL} - list_available_metric_tools(tool_runner)
    accounts = tool_runner.get_backend(CloudAccounts)
    if not (accounts and accounts.readable):
        unavailable_tools.add(CLOUD_TOOL)
    if not turn.runtime.clusters.names:
        cluster_sources = [source for source in turn.runtime.sources if source.name == "clusters"]
        unavailable_tools.update(list_unavailable_tools(cluster_sources, tool_runner))
        reader.calls.unavailable_reason = "no cluster is configured (run `interlock init`)"
    reader.calls.unavailable_tools = frozenset(unavailable_tools)
    return reader


def _describe_message(turn: ActiveTurn) -> Message:
    earlier_subjects = turn.previous_turns[-1].answer.about if turn.previous_turns else []
    return Message(
        turn.question_text,
        alert=turn.alert,
        quotes=turn.quoted_evidence,
        is_triage=turn.is_about_alert,
        thread_objects=tuple(filter(None, map(parse_object_ref, earlier_subjects))),
        channel_namespace=turn.question.namespace,
        has_cluster=bool(turn.tool_runner.cluster_names),
        can_request=CHANGE_TOOL_NAME in turn.extra_tools,
        can_watch=WATCH_TOOL_NAME in turn.extra_tools,
    )


def _audit_report(turn: ActiveTurn, reply: CheckedReply) -> None:
    """Count the report and write it to the audit log, like the call of a model."""
    turn.spend.record_model_call(0, 0, None)
    request_bytes, response_bytes = turn.question_prompt.encode(), reply.text.encode()
    turn.runtime.audit.note(
        "model.call",
        {
            "principal": turn.question.principal.id,
            "conversation": turn.conversation,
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
