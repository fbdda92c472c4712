"""Makes the tool calls of an investigation, or takes their results from a colleague's.

Threat: a shared result shows somebody more than they may read, or calls a broken thing healthy.

Mechanism: results are kept by the rights of their reader, and each new reader is checked like a channel's
audience. A diagnosis without a problem is never shared. A triage gives, but never takes. A follow-up, whoever
has just got an answer, and everybody after a change, takes only a read that began after the question arrived.
"""

from __future__ import annotations

from collections.abc import Hashable, Mapping
from contextlib import suppress
from dataclasses import replace
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.access.backends.executed_changes import iter_executed_changes
from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.investigation.sharing.cache import SharedCall
from interlock.agent.investigation.sharing.copies import store_evidence_copies
from interlock.agent.investigation.sharing.freshness import MAX_SHARED_AGE, Freshness
from interlock.agent.investigation.sharing.rights import describe_read_rights
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.core.errors import StoreFailed
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CLUSTER_PREFIX
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.policy import AuthzRequest, authorize
from interlock.tools.analysis.diagnose.problem import parse_problems
from interlock.tools.call_trace import CallTrace
from interlock.tools.registry import NOT_AUDITED_NOTICE
from interlock.tools.tool import ToolCall


def open_shared_reads(
    runtime: TurnServices, inquiry: Inquiry, reads: TurnReads, cluster: str
) -> SharedReads | None:
    """Return the shared reads of a cluster, or None if this question must read for itself."""
    if not inquiry.question.can_request_changes or inquiry.is_about_alert:
        return None
    now = reads.tool_runner.clock.now()
    is_second_look = cluster in reads.investigated_clusters
    asked_at = now if is_second_look else WorkQueue.read_arrival_time() or reads.prompt_time
    try:
        is_repeated = is_second_look or _may_be_asking_again(runtime, inquiry)
        changes = list(iter_executed_changes(runtime, cluster, asked_at - MAX_SHARED_AGE))
    except StoreFailed:
        return None
    histories = runtime.clusters.histories
    watchers = histories.cache_watchers.get(cluster, {}) if histories else {}
    return SharedReads(
        runtime, inquiry, reads, cluster, Freshness(now, changes, watchers, asked_at, is_repeated=is_repeated)
    )


def _may_be_asking_again(runtime: TurnServices, inquiry: Inquiry) -> bool:
    conversations = runtime.conversations
    return bool(inquiry.previous_turns) or conversations.has_recent_turn(inquiry.asker, MAX_SHARED_AGE)


class SharedReads:
    """The calls of one investigation. `read_at` is the time of its oldest result. Without `freshness`, it takes none."""

    def __init__(
        self,
        runtime: TurnServices,
        inquiry: Inquiry,
        reads: TurnReads,
        cluster: str,
        freshness: Freshness | None = None,
    ) -> None:
        self._runtime = runtime
        self._inquiry = inquiry
        self._reads = reads
        self._reader = self._inquiry.asker
        self._cluster = cluster
        self._runner = self._reads.tool_runner.copy_for_cluster(cluster)
        self._freshness = freshness
        self._rights = describe_read_rights(self._runtime.settings, self._runtime.policy, self._reader)
        now = freshness.now if freshness else self._runner.clock.now()
        self._read_times = [now]
        # A question keeps the objects that it has read.
        self._snapshot_at = self._reads.prompt_time if _has_read_cluster(self._reads) else now

    @property
    def read_at(self) -> datetime:
        return min(self._read_times)

    def read_for_colleagues(self, name: str, args: Mapping[str, JsonValue]) -> CallTrace:
        """Make a call anew and share it. It joins this question only if the caller adopts the trace."""
        with self._runtime.shared_calls.hold_call(
            self._build_key(name, args), self._runner.clock.now()
        ) as call:
            return self._read_and_share(call, name, args, is_tentative=True)

    def call_tool(self, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        key = self._build_key(name, args)
        asked_at = self._runner.clock.now()
        if name == "diagnose":
            self._runtime.shared_calls.wait_without_slot(key)
        with self._runtime.shared_calls.hold_call(key, asked_at) as call:
            has_waited = call.ended_at > asked_at
            trace = self._find_usable_trace(call) if has_waited or not call.cut_reason else None
            if has_waited:  # the time of a colleague's read does not count against our own
                self._reads.limit_cluster_reads(self._runtime.limits.initial_read_seconds)
            # An outdated result is read again one at a time, which saves memory. After a failure, nobody waits twice.
            if trace is None and (call.trace or not has_waited):
                return self._read_and_share(call, name, args).result
            read_at = call.read_at
            cut_reason = call.cut_reason
        if trace and can_all_see_call_results(self._runtime, [self._reader], trace.list_call_records()):
            with suppress(StoreFailed):
                evidence = self._adopt_trace(trace)
                self._read_times.append(read_at)
                if cut_reason:
                    self._runner.time_limits.record_interruption(self._cluster, cut_reason)
                return evidence
        return self._runner.call_tool(name, args)

    def _build_key(self, name: str, args: Mapping[str, JsonValue]) -> Hashable:
        """The arguments are part of the key, so a result holds no words but those that its taker also gave."""
        return self._rights, self._cluster, self._inquiry.question.sources, ToolCall(name, args).key

    def _find_usable_trace(self, call: SharedCall) -> CallTrace | None:
        if call.trace is None or self._freshness is None:
            return None
        namespaces = _list_examined_namespaces(call.trace)
        return call.trace if self._freshness.accepts_read(call.read_at, namespaces) else None

    def _read_and_share(
        self, call: SharedCall, name: str, args: Mapping[str, JsonValue], *, is_tentative: bool = False
    ) -> CallTrace:
        call.trace = None
        call.read_at = self._snapshot_at
        try:
            trace = self._runner.trace_call(name, args, is_tentative=is_tentative)
        finally:
            call.ended_at = self._runner.clock.now()
        call.cut_reason = self._runner.time_limits.find_interruption(self._cluster)
        # If all who waited repeated a diagnosis that took too long, each would get even less far.
        if self._can_share(trace) and (name == "diagnose" or not call.cut_reason):
            call.trace = trace
        return trace

    def _can_share(self, trace: CallTrace) -> bool:
        """Return whether the result owes nothing to this question's connections, typed values or asker."""
        runner = self._runner
        if runner.unreachable_clusters or runner.hidden_values.has_used_typed_value:
            return False
        for evidence in trace.evidence:
            remarks = [*evidence.limits, *(gap.text for gap in evidence.gaps)]
            if any(self._reader.id in remark or remark == NOT_AUDITED_NOTICE for remark in remarks):
                return False
        if trace.result.tool != "diagnose":
            return True
        return any(problem.is_ongoing for problem in parse_problems(trace.result.data))

    def _adopt_trace(self, trace: CallTrace) -> Evidence:
        request = AuthzRequest(trace.result.tool, self._cluster)
        policy_version = authorize(self._runtime.policy, self._reader, request).version
        copies = store_evidence_copies(
            self._runtime.audit, trace.evidence, self._reader.id, self._inquiry.conversation, policy_version
        )
        own_trace = replace(trace, evidence=copies)
        self._runner.adopt_trace(own_trace)
        return own_trace.result


def _list_examined_namespaces(trace: CallTrace) -> set[str]:
    """A call without a namespace examines all, unless it only lists names. Its nested calls follow dependencies."""
    namespaces = {str(evidence.args.get("namespace", "")) for evidence in trace.evidence}
    if trace.result.args.get("namespace") or trace.result.args.get("names_only"):
        namespaces.discard("")
    return namespaces


def _has_read_cluster(reads: TurnReads) -> bool:
    calls = [
        call
        for _, evidence in reads.evidence.list_with_display_ids()
        for call in evidence.list_call_records()
    ]
    return bool(reads.tool_runner.failed_calls) or any(
        call.find_source_reads(CLUSTER_PREFIX) for call in calls
    )
