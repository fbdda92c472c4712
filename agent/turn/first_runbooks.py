"""Searches the runbooks while the other first reads of a question run.

Nobody asked for this search, so it must cost the question nothing. It has a tool runner of its own, and joins the
turn's evidence only if it finds a page in time. A failure therefore restricts neither readers nor providers.

The shipped runbooks are left out, because a model would repeat their general advice. So is a source that the
policy keeps from one of the question's models, the embedding provider or an MCP server. The model's own
searches can still find both.
"""

from __future__ import annotations

import time
from collections.abc import Callable
from functools import partial

from pydantic import JsonValue

from interlock.agent.answers.evidence_list import summarize_evidence
from interlock.agent.answers.markers import wrap_in_evidence_markers
from interlock.agent.investigation.quoted_alerts import extract_quoted_text
from interlock.agent.investigation.runbooks import build_runbook_query, choose_runbook_scope
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
from interlock.core.cancellation import BackgroundCall, raise_if_stopped
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import view_json
from interlock.core.messaging.events import Event, ToolFinished, ToolStarted
from interlock.core.policy.egress import Origins, Purpose, can_send_to_provider
from interlock.core.source_outages import MissedDeadline
from interlock.tools.knowledge.library import KnowledgeBase

_TOOL = "runbook_search"
_CALL_ID = "call_runbooks"
_MAX_PAGES = 3
_POLL_SECONDS = 0.1
NOT_READY_MESSAGE = (
    "the first search of the runbooks did not end in time: `interlock index build` prepares it"
)


class FirstRunbookSearch:
    """Starts the search."""

    def __init__(
        self,
        runtime: TurnServices,
        inquiry: Inquiry,
        models: TurnModels,
        reads: TurnReads,
        remarks: Remarks,
        previous_question: str,
    ) -> None:
        self._runtime = runtime
        self._inquiry = inquiry
        self._models = models
        self._reads = reads
        self._remarks = remarks
        self._deadline = time.monotonic() + runtime.limits.initial_read_seconds
        query = build_runbook_query(
            inquiry.text,
            alert=inquiry.alert,
            quoted_texts=[extract_quoted_text(evidence) for evidence in reads.quoted_evidence.values()],
            previous_question=previous_question,
        )
        self._args: dict[str, JsonValue] = {"query": query, "limit": _MAX_PAGES}
        self._search = self._start_search(query)

    def collect_blocks(self, emit: Callable[[Event], None]) -> list[str]:
        """Wait for the search, and return its text for the model."""
        if self._search is None:
            return []
        emit(ToolStarted(call=_CALL_ID, tool=_TOOL, args=self._args))
        try:
            evidence = self._wait_for_evidence(self._search)
        except InterlockError as error:
            if isinstance(error, MissedDeadline):
                self._remarks.limits.append(NOT_READY_MESSAGE)
            emit(ToolFinished(call=_CALL_ID, tool=_TOOL, error=error.message))
            return ["The runbooks were not searched."]
        data = view_json(evidence.data)
        link_notes = data.get_string_list("link_notes")
        if data.get_bool("link_missed"):
            self._remarks.limits += link_notes[:1]
        if not data.get_children("pieces") or not self._can_send_evidence(evidence):
            emit(ToolFinished(call=_CALL_ID, tool=_TOOL, summary="no page"))
            title = "No runbook comes with this question; a search of your own may find one."
            return [wrap_in_evidence_markers(title, "\n".join(link_notes)) if link_notes else title]
        self._reads.origin_tracker.add_evidence_origins(evidence)
        display_id = self._reads.evidence.assign_display_id(evidence)
        self._reads.evidence.unasked_ids.add(display_id)
        emit(
            ToolFinished(call=_CALL_ID, tool=_TOOL, evidence=display_id, summary=summarize_evidence(evidence))
        )
        return [
            format_evidence_for_model(display_id, evidence, "; found by the question's words, may not apply")
        ]

    def _start_search(self, query: str) -> BackgroundCall[Evidence] | None:
        library = self._reads.tool_runner.get_backend(KnowledgeBase)
        if library is None or not query or self._inquiry.question.asks_for_summary:
            return None
        scope = choose_runbook_scope(
            library, query, is_shared=self._inquiry.question.shared, can_send=self._can_send_source
        )
        if scope is None:
            return None
        runner = self._runtime.calls(
            self._inquiry.asker, self._inquiry.conversation, cluster=self._reads.target.cluster
        )
        runner.add_backend(scope)
        return BackgroundCall(partial(runner.call_tool, _TOOL, self._args))

    def _wait_for_evidence(self, search: BackgroundCall[Evidence]) -> Evidence:
        """A late search is not cancelled, so that the index is ready for the next one."""
        while not search.wait(_POLL_SECONDS):
            raise_if_stopped()
            if time.monotonic() > self._deadline:
                raise MissedDeadline(NOT_READY_MESSAGE)
        return search.take_result()

    def _can_send_evidence(self, evidence: Evidence) -> bool:
        """A result can name a source that was not searched."""
        return all(
            self._can_send_source(label)
            for source in self._runtime.sources
            for label in source.find_evidence_origins(evidence).sources
        )

    def _can_send_source(self, label: str) -> bool:
        """Return whether data of a knowledge source would lock out none of the providers that the turn can use."""
        runtime = self._runtime
        recipients: set[tuple[str, Purpose]] = {(model.provider, "model") for model in self._models.choices}
        recipients.update((system, "tool") for tool in runtime.remote.values() for system in tool.systems)
        if check_model := runtime.limits.check_model:
            recipients.add((check_model.partition(":")[0], "model"))
        if embedding_provider := runtime.knowledge.means.provider:
            recipients.add((embedding_provider, "embedding"))
        can_send = partial(can_send_to_provider, runtime.policy, self._inquiry.asker)
        current_origins = self._reads.origin_tracker.get_origins()
        return all(
            can_send(provider, purpose, Origins(sources=frozenset({label})))
            for provider, purpose in recipients
            if can_send(provider, purpose, current_origins)
        )
