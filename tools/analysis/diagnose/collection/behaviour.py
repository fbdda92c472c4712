"""Compares the logs of a diagnosis with their own earlier lines, by the tests of `compare`.

It uses the lines that the diagnosis has read. Only a few logs that are too busy for that are read again, in
excerpts. The budget counts lines and bytes, so the result does not depend on the speed of the machine.

It runs for every cluster or namespace, and for a named workload if no check finds a problem. It uses no log
store. A harm of a named workload gives the state `unknown` and a caveat, instead of a problem. If its
requests or its main kinds of line have stopped, `stopped_work` has the time. A follow-up then calls the
symptom gone only if new kinds of line took over within five minutes of the change.
"""

from __future__ import annotations

from collections import Counter, defaultdict
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import timedelta

from interlock.core.cancellation import iter_until_stopped
from interlock.core.clusters.objects import ObjectRef
from interlock.core.formats.mappings import group_items
from interlock.tools.analysis.compare.log_reading import (
    LogReader,
    mark_start_up_lines,
    measure_line_bytes,
    select_newest_lines,
)
from interlock.tools.analysis.compare.model import Difference
from interlock.tools.analysis.compare.ranking import (
    demote_earlier_episodes,
    drop_idle_start,
    has_enough_lines,
    list_log_differences,
)
from interlock.tools.analysis.compare.replicas import ReplicaGroup, iter_outcome_differences
from interlock.tools.analysis.compare.samples import Stream, build_samples
from interlock.tools.analysis.diagnose.findings.usual_errors import is_stray_not_found_request
from interlock.tools.analysis.diagnose.findings.workload_state import RECENT_WINDOW
from interlock.tools.analysis.diagnose.inputs.behaviour_summary import (
    Behaviour,
    BehaviourCoverage,
    StoppedWork,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.probe_requests import may_be_probe
from interlock.tools.analysis.diagnose.inputs.server_failures import (
    FailedRequests,
    ServerFailures,
    find_failed_requests,
    find_server_failures,
)
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.records import redact_log_lines
from interlock.tools.tool import Context

_WINDOW = timedelta(hours=1)
_MAX_LINES = 10_000
"""No further workload is compared after this many lines."""
_MAX_WORKLOAD_LINES = 1_500
_MAX_BYTES = 3_000_000
"""No further workload is compared after this many bytes."""
_MAX_WORKLOAD_BYTES = 500_000
_MAX_REREAD_LOGS = 4
_MIN_BUSY_LOG_SPAN = timedelta(minutes=15)
_MIN_MAIN_WORK_SHARE = 0.8
"""Side work, such as filling a cache, can make up more than half of a log for a while."""


@dataclass
class _ByteBudget:
    """The bytes that may still be compared, and the workloads that lost lines to a size limit."""

    remaining_bytes: int = _MAX_BYTES
    shortened_workloads: set[ObjectRef] = field(default_factory=set)

    def select_lines(
        self, workload: ObjectRef, lines: Sequence[WorkloadLogLine]
    ) -> Sequence[WorkloadLogLine]:
        """Return the newest whole lines that may be compared."""
        selected_lines = select_newest_lines(lines, _MAX_WORKLOAD_BYTES if self.remaining_bytes > 0 else 0)
        if len(selected_lines) < len(lines):
            self.shortened_workloads.add(workload)
        return selected_lines

    def charge_stream(self, stream: Stream | None) -> None:
        if stream:
            self.remaining_bytes -= sum(measure_line_bytes(sample.record) for sample in stream.samples)


def compare_behaviour(diagnosis_context: DiagnosisContext, context: Context) -> Behaviour:
    """Return the lasting changes in the logs of the requested workloads, and how many were compared."""
    workloads = _list_running_workloads(diagnosis_context)
    # The logs were read in the order of their importance.
    read_workloads = [workload for workload in diagnosis_context.log_tails if workload in workloads]
    budget = _ByteBudget()
    stream_pairs = list(_iter_streams(diagnosis_context, context, read_workloads, budget))
    streams = [stream for stream, _ in stream_pairs]
    streams_by_namespace = group_items(streams, lambda stream: stream.workload.namespace)
    differences: list[Difference] = []
    for namespace_streams in iter_until_stopped(streams_by_namespace.values()):
        busy_streams = drop_idle_start(namespace_streams)
        differences += demote_earlier_episodes(list_log_differences(busy_streams))
        for stream in busy_streams:
            differences += _iter_replica_differences(diagnosis_context, stream)
    for stream, tail_stream in stream_pairs:
        if tail_stream and tail_stream is not stream:
            differences += _iter_replica_differences(diagnosis_context, tail_stream)
    changes = [change for change in differences if change.is_significant and not change.is_over]
    coverage = BehaviourCoverage(
        workload_count=len(workloads),
        compared_count=len(streams),
        line_count=sum(len(stream.samples) for stream in streams),
        replicas=diagnosis_context.replica_coverage,
        shortened_count=len(budget.shortened_workloads) or None,
    )
    stopped_work = None
    if diagnosis_context.targets:
        stopped_work = next(_iter_stopped_work(diagnosis_context, streams, changes), None)
    behaviour = Behaviour(_rank_changes(changes), coverage, stopped_work=stopped_work)
    # A harm with its onset says more, and one fault shows in every caller's log.
    harmed_namespaces = {harm.workload.namespace for harm in behaviour.harms}
    other_workloads = [workload for workload in read_workloads if workload.namespace not in harmed_namespaces]
    return replace(
        behaviour,
        server_failures=tuple(_iter_server_failures(diagnosis_context, other_workloads)),
        failed_requests=tuple(_iter_failed_requests(diagnosis_context, other_workloads)),
    )


def _iter_stopped_work(
    context: DiagnosisContext, streams: Sequence[Stream], changes: Sequence[Difference]
) -> Iterator[StoppedWork]:
    """Yield an entry for each log whose requests or main kinds of line have all stopped."""
    for stream in streams:
        own_changes = [change for change in changes if change.workload == stream.workload]
        stop_times = {
            change.topic: change.at for change in own_changes if change.kind == "gone" and change.at
        }
        if not stop_times:
            continue
        probe_paths = {
            path for pod in context.list_workload_pods(stream.workload) for path in pod.probe_paths
        }
        work_samples = [
            sample
            for sample in stream.regular_samples
            if not sample.is_problem and not may_be_probe(sample.record.text, probe_paths)
        ]
        stopped_samples = [sample for sample in work_samples if sample.topic in stop_times]
        if not stopped_samples:
            continue
        last_sample = stopped_samples[-1]
        earlier_topics = [sample.topic for sample in work_samples if sample.time <= last_sample.time]
        request_topics = {sample.topic for sample in work_samples if sample.is_request}
        have_requests_stopped = bool(request_topics) and request_topics.issubset(stop_times)
        if have_requests_stopped or len(stopped_samples) > _MIN_MAIN_WORK_SHARE * len(earlier_topics):
            new_topics = {sample.topic for sample in work_samples}.difference(earlier_topics)
            yield StoppedWork(since=stop_times[last_sample.topic], is_replaced=bool(new_topics))


def _iter_server_failures(
    context: DiagnosisContext, workloads: Sequence[ObjectRef]
) -> Iterator[ServerFailures]:
    """Yield the high shares of 5xx statuses. Counting them is cheap, so the budget does not apply."""
    for workload in iter_until_stopped(workloads):
        lines = _list_read_lines(context, workload)
        if failures := find_server_failures(workload, lines, context.now - RECENT_WINDOW):
            yield failures


def _iter_failed_requests(
    context: DiagnosisContext, workloads: Sequence[ObjectRef]
) -> Iterator[FailedRequests]:
    for workload in iter_until_stopped(workloads):
        # A scanner's requests ought to fail, and may be all that a default backend gets.
        lines = [
            line for line in _list_read_lines(context, workload) if not is_stray_not_found_request(line.text)
        ]
        if failed_requests := find_failed_requests(workload, lines, context.now - RECENT_WINDOW):
            yield failed_requests


def _list_running_workloads(context: DiagnosisContext) -> set[ObjectRef]:
    """Return the requested workloads that run all the time."""
    pods = context.target_pods if context.targets else context.pods
    namespaces = context.scope.namespaces
    workloads = {pod.workload for pod in pods if not namespaces or pod.ref.namespace in namespaces}
    return {workload for workload in workloads if workload.kind not in ("Job", "CronJob")}


def _iter_streams(
    diagnosis_context: DiagnosisContext, context: Context, workloads: Sequence[ObjectRef], budget: _ByteBudget
) -> Iterator[tuple[Stream, Stream | None]]:
    """Yield the logs that are long enough to compare, until the budget is spent.

    Each comes with the newest lines of all replicas, because the excerpts of a busy log are of one pod.
    """
    now = diagnosis_context.now
    line_count = 0
    reread_count = 0
    for workload in iter_until_stopped(workloads):
        if line_count >= _MAX_LINES:
            return
        read_lines = _list_read_lines(diagnosis_context, workload)
        lines = budget.select_lines(workload, read_lines)
        times = [line.at.timestamp() for line in lines if line.at]
        is_busy = bool(times) and times[0] > (now - _MIN_BUSY_LOG_SPAN).timestamp()
        tail_stream = None
        if has_enough_lines(times) or (is_busy and len({line.pod for line in lines}) > 1):
            tail_stream = _build_stream(diagnosis_context, context, workload, lines)
        budget.charge_stream(tail_stream)
        stream = tail_stream
        is_cut = len(lines) < len(read_lines) or _is_log_cut(diagnosis_context, workload, lines)
        if is_busy and is_cut and reread_count < _MAX_REREAD_LOGS:
            reread_count += 1
            pod_name = _find_most_failing_pod(tail_stream) or lines[-1].pod
            excerpt_stream = _read_stream_with_excerpts(diagnosis_context, context, workload, pod_name)
            budget.charge_stream(excerpt_stream)
            stream = excerpt_stream or tail_stream
        if stream and has_enough_lines([sample.time for sample in stream.regular_samples]):
            line_count += len(stream.samples)
            yield stream, tail_stream


def _find_most_failing_pod(stream: Stream | None) -> str:
    """Return the pod with the most errors and failed statuses, or '' if there are none."""
    samples = stream.samples if stream else ()
    failure_counts = Counter(
        sample.pod
        for sample in samples
        if sample.is_problem or sample.labels.get("status", "").startswith(("4", "5"))
    )
    return max(failure_counts, key=failure_counts.__getitem__, default="")


def _list_read_lines(context: DiagnosisContext, workload: ObjectRef) -> list[WorkloadLogLine]:
    """Return the newest lines of the pods' own logs, from the time at which none of these logs is cut.

    The lines of a log store were selected by level, so their shares mean nothing.
    """
    start = context.now - min(context.window, _WINDOW)
    logs = context.log_tails[workload].values()
    cut_times = [log.lines[0].at for log in logs if log.is_cut and log.lines and log.lines[0].at]
    start = max([start, *cut_times])
    lines = [line for log in logs for line in log.lines if line.at and line.at >= start]
    lines.sort(key=lambda line: (line.at, line.pod, line.container))
    return lines[-_MAX_WORKLOAD_LINES:]


def _is_log_cut(context: DiagnosisContext, workload: ObjectRef, lines: Sequence[WorkloadLogLine]) -> bool:
    logs = context.log_tails[workload].values()
    return len(lines) == _MAX_WORKLOAD_LINES or any(log.is_cut for log in logs)


def _read_stream_with_excerpts(
    diagnosis_context: DiagnosisContext, context: Context, workload: ObjectRef, pod_name: str
) -> Stream | None:
    assert diagnosis_context.cluster is not None
    now = diagnosis_context.now
    start = now - min(diagnosis_context.window, _WINDOW)
    reader = LogReader(
        diagnosis_context.cluster, context, start, now, diagnosis_context.limits, _MAX_WORKLOAD_BYTES
    )
    stream = reader.read_stream(ObjectRef("Pod", workload.namespace, pod_name), is_subject=False)
    return replace(stream, workload=workload) if stream else None


def _build_stream(
    diagnosis_context: DiagnosisContext,
    context: Context,
    workload: ObjectRef,
    lines: Sequence[WorkloadLogLine],
) -> Stream | None:
    # The redactor recognises a key of several lines only if each log stays in one piece.
    lines_by_log = sorted(lines, key=lambda line: (line.pod, line.container))
    samples = build_samples(redact_log_lines(list(map(_convert_log_line, lines_by_log)), context))
    if not samples:
        return None
    now = diagnosis_context.now
    mark_start_up_lines(samples, (now - _WINDOW).timestamp())
    return Stream(workload, samples, continuous_from=samples[0].time, end=now.timestamp())


def _convert_log_line(line: WorkloadLogLine) -> LogLine:
    level = "warn" if line.warns else ""
    return LogLine(
        at=line.at,
        level="error" if line.bad else level,
        service="",
        host=line.pod,
        message=line.text,
        tags=(),
        path=f"{line.pod}/{line.container}",
        line_no=0,
    )


def _iter_replica_differences(context: DiagnosisContext, stream: Stream) -> Iterator[Difference]:
    read_pod_names = {sample.pod for sample in stream.samples}
    pods = [pod for pod in context.list_workload_pods(stream.workload) if pod.raw.name in read_pod_names]
    running_pods = [pod.raw for pod in pods if pod.ready]
    if len(running_pods) > 1:
        group = ReplicaGroup(stream.workload, running_pods, stream.samples, stream.weight)
        yield from iter_outcome_differences(group, stream.continuous_from, stream.end)


def _rank_changes(changes: Sequence[Difference]) -> tuple[Difference, ...]:
    """Sort the changes by how much their kind of line changed in all, and then by their own strength."""
    topic_strengths: dict[tuple[ObjectRef, str], float] = defaultdict(float)
    for change in changes:
        topic_strengths[change.workload, change.topic] += change.strength
    return tuple(
        sorted(
            changes, key=lambda change: (-topic_strengths[change.workload, change.topic], -change.strength)
        )
    )
