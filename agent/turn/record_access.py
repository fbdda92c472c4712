"""Decides which of Interlock's own records one tool call may repeat.

Threat: a result repeats a record to a person or a model that may not get it.
Mechanism: a row is used only if the answer's readers may see its calls, and the models may receive its origins.
The result inherits both. A row that somebody may not see changes no count, note or limit.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.team.conversation_access import build_answer_condition, build_reader_condition
from interlock.agent.team.triage_readers import keeps_triage_readers
from interlock.agent.turn.record_backend import RecordBackend
from interlock.agent.turn.record_rows import RecordRow, RecordView
from interlock.core.cancellation import raise_if_stopped
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.provenance import CLUSTER_PREFIX, CallRecord, report_nested_calls
from interlock.core.identity import Principal
from interlock.core.messaging.channel_members import is_direct_channel
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.egress import Origins
from interlock.tools.analysis.sql.messages import Scan
from interlock.tools.analysis.sql.result import TOOL_NAME
from interlock.tools.tool import Context


class RecordAccess:
    """The records called `name`, which need the right to all of `tools`."""

    def __init__(
        self, runtime: SourceServices, asker: Principal, name: str, tools: Sequence[str], context: Context
    ) -> None:
        self._runtime = runtime
        self._asker = asker
        self._name = name
        self._tools = tools
        self._context = context
        self._backend = context.get_backend(RecordBackend)
        self._visibility_by_call: dict[str, bool] = {}

    def require_tools(self) -> None:
        for request in self._requests:
            self._context.require_permission(request)

    @cached_property
    def can_audience_read(self) -> bool:
        """Whether the channel's members have the tools too."""
        return self._are_allowed(self._members, self._requests)

    @cached_property
    def readers(self) -> list[Principal]:
        """The asker and the channel's members. An answer that one of those could never see goes to the asker alone."""
        return [self._asker, *self._members] if self.can_audience_read else [self._asker]

    def open_view(self, scan: Scan) -> RecordView:
        can_open = build_reader_condition(self._asker)
        if self._backend and not is_direct_channel(self._backend.question.channel):
            can_open = build_answer_condition(self._backend.question)
        return RecordView(self._runtime, self.readers, scan, can_open, self._can_use)

    def select_rows(self, rows: Iterable[RecordRow]) -> Iterator[RecordRow]:
        for row in rows:
            raise_if_stopped()
            calls = [replace(call, ref="") for call in row.calls]
            calls += self._build_tool_calls(row)
            if self._can_use(calls, row.origins):
                yield replace(row, calls=calls)

    def inherit_sources(self, rows: Sequence[RecordRow]) -> None:
        """Give the result the readers and the origins of selected rows."""
        report_nested_calls({repr(call): call for row in rows for call in row.calls}.values())
        if self._backend:
            for origins in {row.origins for row in rows}:
                self._backend.origin_tracker.add_origins(origins)

    @cached_property
    def _members(self) -> list[Principal]:
        if self._backend is None or self._name == "usage":
            return []
        return [member for member in self._backend.question.list_audience() if member.id != self._asker.id]

    @cached_property
    def _requests(self) -> list[AuthzRequest]:
        """The records need the tools in one cluster. Each row needs them in its own."""
        clusters = (self._context.resolve_cluster_name() or "*", *self._runtime.clusters.names)
        choices = [[AuthzRequest(tool, cluster) for tool in self._tools] for cluster in clusters]
        return next(
            (requests for requests in choices if self._are_allowed([self._asker], requests)), choices[0]
        )

    def _are_allowed(self, readers: Sequence[Principal], requests: Sequence[AuthzRequest]) -> bool:
        policy = self._runtime.policy
        return all(authorize(policy, reader, request).allowed for reader in readers for request in requests)

    def _build_tool_calls(self, row: RecordRow) -> Iterator[CallRecord]:
        """Require the tools wherever the row's data comes from."""
        reads = {read for call in row.calls for read in call.find_source_reads(CLUSTER_PREFIX)}
        for read in sorted(reads):
            cluster = read.source.removeprefix(CLUSTER_PREFIX) or "*"
            permits = tuple(AuthzRequest(tool, cluster, namespace=read.namespace) for tool in self._tools)
            yield CallRecord(TOOL_NAME, reads=(read,), permits=permits)

    def _can_use(self, calls: Sequence[CallRecord], origins: Origins) -> bool:
        if not all(map(self._is_visible, calls)):
            return False
        if self._backend and not keeps_triage_readers(self._runtime, self._backend.question, calls):
            return False
        if self._backend and origins != Origins() and not self._backend.models.can_receive(origins):
            report_gap("records", "denied", f"{self._name} that the policy keeps from the model")
            return False
        return True

    def _is_visible(self, call: CallRecord) -> bool:
        key = repr(call)
        if key not in self._visibility_by_call:
            self._visibility_by_call[key] = can_all_see_call_results(self._runtime, self.readers, [call])
        return self._visibility_by_call[key]
