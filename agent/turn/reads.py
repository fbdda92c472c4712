"""Makes the reads of a turn, and keeps what they returned and where it came from.

The calls decide who may see the answer, and the origins decide which model may get the next message.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping
from contextlib import contextmanager
from datetime import timedelta
from typing import Any

from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.stored import read_call_records
from interlock.agent.intake.quotes import convert_quotes_to_evidence
from interlock.agent.intake.routing.fleet_routing import FleetRoute
from interlock.agent.investigation.calls import QuestionCalls, ToolCaller
from interlock.agent.investigation.reader import Reader
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.spend import Spend
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.services import TurnServices
from interlock.core.clusters.time_limits import ReadTimeLimits
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord
from interlock.core.messaging.events import Event
from interlock.core.source_outages import limit_source_wait
from interlock.tools.analysis.fleet.survey import Fleet
from interlock.tools.tool import Tool

MAX_FRESH_AGE = timedelta(minutes=2)


class TurnReads:
    """What one turn has read. Some of its tools use this object, so `start_reading` is a second step."""

    def __init__(
        self, runtime: TurnServices, inquiry: Inquiry, route: FleetRoute, spend: Spend, *, has_models: bool
    ) -> None:
        self._runtime = runtime
        self._inquiry = inquiry
        self._spend = spend
        self._has_models = has_models
        self._snapshots_released_at = runtime.clock.now()
        self.evidence = EvidenceList()
        self.uncited_calls: list[CallRecord] = [*inquiry.question.source_calls]
        self.survey_ids: set[str] = set()
        """The ids of the evidence of which the model got only a selection of facts."""
        self.investigated_clusters: list[str] = []
        self.route = route
        self.target = route.target
        self.routed_text = inquiry.text
        """The redacted question as the latest route words it."""
        self.origin_tracker = OriginTracker(
            runtime, self.target.cluster or runtime.clusters.default, inquiry.named_clusters
        )
        self.origin_tracker.add_turn_origins(inquiry.previous_turns)

    def start_reading(self, extra_tools: Mapping[str, Tool[Any]], time_limits: ReadTimeLimits) -> None:
        """Open the tool runner, and add what came with the question to the evidence."""
        question = self._inquiry.question
        self.extra_tools = extra_tools
        self.tool_runner = self._runtime.calls(
            question.principal,
            self._inquiry.conversation,
            watch=self._record_evidence,
            cluster=self.target.cluster,
            origins=self.origin_tracker.get_origins,
            more=extra_tools,
            sources=question.sources,
        )
        self.tool_runner.time_limits = time_limits
        self.prompt_time = self.tool_runner.clock.now()
        """The time that the model is given as the present. Its answer is checked against the same time."""
        self.quoted_evidence = convert_quotes_to_evidence(question.quotes, self.tool_runner)
        if self.route.lookup:
            self._record_evidence(self.route.lookup)

    def list_focused_evidence(self) -> list[Evidence]:
        """Return what the model asked for, and what was read about single namespaces for an alert."""
        return [
            evidence for _, evidence in self.evidence.list_with_display_ids() if self._is_focused(evidence)
        ]

    def _is_focused(self, evidence: Evidence) -> bool:
        if evidence.id not in self.survey_ids:
            return True
        if self._inquiry.is_about_alert:
            return bool(evidence.args.get("namespace")) and evidence.tool != "diagnose"
        return not evidence.args.get("names_only")

    def list_read_calls(self, text: str = "") -> list[CallRecord]:
        """Return the calls behind all that the model has read so far, also in earlier answers.

        Code lists names in every namespace to find a subject. Those count only where `text` repeats one.
        """
        calls = [*self.uncited_calls, *self.tool_runner.failed_calls]
        for evidence in self.evidence.list_after_earlier_calls():
            is_model_call = self._has_models and evidence.id not in self.survey_ids
            if is_model_call or not evidence.args.get("names_only"):
                calls += evidence.list_call_records()
        for previous_turn in self._inquiry.previous_turns:
            calls += previous_turn.answer.calls
        record = add_call_records(
            {"text": text}, (), calls, self.tool_runner.object_names, self._runtime.sources
        )
        return read_call_records(record)

    def release_snapshots(self) -> None:
        """Let the next tools read the clusters anew."""
        self._snapshots_released_at = self.tool_runner.clock.now()
        if fleet := self.tool_runner.get_backend(Fleet):
            for cluster in self._runtime.clusters.names:
                fleet.release_snapshot(cluster)

    def follow_route(self, route: FleetRoute) -> None:
        """Continue the turn in the cluster of `route`."""
        self.route = route
        self.target = route.target
        self.routed_text = self._runtime.redactor.clean_text(route.target.text)
        self.tool_runner = self.tool_runner.copy_for_cluster(route.target.cluster)
        if route.lookup:
            self._record_evidence(route.lookup)

    def _record_evidence(self, evidence: Evidence) -> None:
        self.origin_tracker.add_evidence_origins(evidence)
        self.evidence.add(evidence)
        if self._inquiry.question.on_read:
            self._inquiry.question.on_read(evidence.list_call_records())

    def forget_old_objects(self) -> None:
        """Let the next calls read the clusters anew, if the question's snapshots are older than `MAX_FRESH_AGE`."""
        if self._runtime.clock.now() - self._snapshots_released_at > MAX_FRESH_AGE:
            self.release_snapshots()

    def format_evidence_blocks(self, results: Iterable[Evidence]) -> list[str]:
        """Add results to the turn, and return their text for the model."""
        blocks = []
        for evidence in results:
            self._record_evidence(evidence)
            blocks.append(format_evidence_for_model(self.evidence.get_display_id(evidence.id), evidence))
        return blocks

    @contextmanager
    def limit_unasked_reads(self) -> Iterator[None]:
        """Give the reads that code chooses for a model short deadlines."""
        limits = self._runtime.limits
        self.limit_cluster_reads(limits.initial_read_seconds)
        try:
            with limit_source_wait(limits.source_seconds, total_seconds=limits.initial_read_seconds):
                yield
        finally:
            self.limit_cluster_reads(limits.max_seconds)

    def limit_cluster_reads(self, max_seconds: float | None = None) -> None:
        """Let cluster reads run for `max_seconds`, by default the limit of work without a model."""
        max_seconds = max_seconds or self._runtime.limits.read_seconds
        seconds = min(max_seconds, self._spend.get_remaining_seconds())
        self.tool_runner.time_limits.limit_question(seconds, f"{max_seconds:g} seconds were used up")

    def create_context_reader(
        self,
        emit: Callable[[Event], None],
        spend: Spend,
        cluster: str = "",
        call_tool: ToolCaller | None = None,
    ) -> Reader:
        """Return a reader of `cluster`, by default the turn's."""
        runner = self.tool_runner.copy_for_cluster(cluster) if cluster else self.tool_runner
        tracked_call = self.origin_tracker.wrap_tool_call(
            call_tool or runner.call_tool, cluster or self.target.cluster
        )
        return Reader(QuestionCalls(tracked_call, self.evidence, spend, emit, self.tool_runner.clock.now()))
