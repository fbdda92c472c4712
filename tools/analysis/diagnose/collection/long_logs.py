"""Reads several hours of logs for a diagnosis, because only older lines show which errors are new.

The number of pods is limited by `_MAX_PODS`, `_MAX_UNRELATED_PODS` and `_MAX_FURTHER_REPLICAS`, and the lines of
each container by `_MAX_LINES`. Nothing is read if the scope has too many workloads or a problem is already obvious.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from functools import partial
from itertools import islice, zip_longest

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.reader import ClusterReads
from interlock.core.evidence.gaps import report_gap
from interlock.core.formats.mappings import group_items
from interlock.core.text.linear_regex import LineBlocks
from interlock.tools.analysis.diagnose.checks import loopback_only
from interlock.tools.analysis.diagnose.findings.workload_state import list_current_serving_pods
from interlock.tools.analysis.diagnose.inputs.behaviour_summary import ReplicaCoverage
from interlock.tools.analysis.diagnose.inputs.container_logs import (
    ContainerLog,
    parse_container_log,
    try_read_log,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_history import build_log_histories
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod

_MAX_PODS, _MAX_LINES, _MAX_CONCURRENT_READS = 24, 3_000, 8
_MAX_BYTES, _TRUNCATION_RATIO = 2_000_000, 0.98
_FALLBACK_LINES = 300
_MAX_LINES_PER_ERROR = 50
"""Number of lines of each kind of error that the checks see, in addition to the newest lines of the log."""
_MAX_LISTEN_LINES = 100
_MAX_TARGET_PODS = 5
"""Maximum number of target pods to read before those of the dependencies."""
_MAX_FURTHER_REPLICAS = 35
"""Maximum number of other ready replicas to read. A few of them can fail while the rest work."""
_MAX_UNRELATED_PODS = 3
"""Maximum number of pods of other workloads to read. They only show whether logs are still being recorded."""


def load_log_histories(context: DiagnosisContext) -> None:
    """Fill in the context's log histories, and add to its lines the errors that are older or come from other
    pods.
    """
    if context.cluster is None:
        return
    pods = _select_history_pods(context)
    history_workloads = {pod.workload for pod in pods}
    logs = _read_logs(context, context.cluster, pods)
    replica_logs = _read_logs(context, context.cluster, _select_further_replicas(context))
    _report_unread_replicas(context)
    lines = [line for log in (*logs, *replica_logs) for line in log.lines]
    context.histories = build_log_histories(
        (line for line in lines if line.workload in history_workloads), context.now
    )
    relevant_workloads = context.target_workloads | context.dependencies
    relevant_histories = [
        candidate
        for ref, candidate in context.histories.items()
        if not context.targets or ref in relevant_workloads
    ]
    warning_groups = [
        message_group
        for history in relevant_histories
        for message_group in history.message_groups
        if message_group.warns
    ]
    # The first line of each message group shows when the error began.
    history_lines = [
        line
        for warning_group in warning_groups
        for line in dict.fromkeys((warning_group.first_line, *warning_group.lines[-_MAX_LINES_PER_ERROR:]))
    ]
    for log in replica_logs:
        warning_lines = [line for line in log.lines if line.warns and line.workload not in context.histories]
        history_lines += warning_lines[-_MAX_LINES_PER_ERROR:]
    # A server logs its listen address only once, at startup.
    listen_matches = LineBlocks([line.text for line in lines]).iter_matching_lines(loopback_only.PATTERN)
    history_lines += [
        lines[index] for index, _ in islice(listen_matches, _MAX_LISTEN_LINES) if not lines[index].warns
    ]
    if not history_lines:
        return
    known_line_keys = {(line.at, line.text, line.pod) for line in context.lines}
    new_lines = [line for line in history_lines if (line.at, line.text, line.pod) not in known_line_keys]
    if new_lines:
        context.set_log_lines(
            sorted((*context.lines, *new_lines), key=lambda line: (line.at is None, line.at or context.now))
        )


def _read_logs(context: DiagnosisContext, cluster: ClusterReads, pods: Sequence[Pod]) -> list[ContainerLog]:
    def read_log(job: tuple[Pod, Container]) -> ContainerLog:
        return try_read_log(*job, partial(_read_container_log_history, cluster, *job))

    jobs = [(pod, container) for pod in pods for container in pod.containers if not container.is_init]
    logs = map_in_threads(read_log, jobs, _MAX_CONCURRENT_READS)
    for log in logs:
        context.store_log_tail(log)
        if log.gap and log.gap.reason != "absent":
            context.report_unread_log(log)
    return logs


def _list_unread_replicas(context: DiagnosisContext) -> list[Pod]:
    """Return the ready pods in the scope that were not read, although another pod of their workload was."""
    pods = context.list_ready_pods_in_scope()
    read_workloads = {pod.workload for pod in context.pods if pod.ref in context.requested_log_pods}
    return [
        pod for pod in pods if pod.workload in read_workloads and pod.ref not in context.requested_log_pods
    ]


def _select_further_replicas(context: DiagnosisContext) -> list[Pod]:
    """Return the unread replicas that fit the budget, a named pod first.

    Without a target, none are read in a large cluster, or beside a pod whose problem is already obvious.
    """
    if not context.targets and (context.is_large_cluster_scan or _has_unready_replica(context)):
        return []
    replicas = list(_interleave_pods_by_workload(_list_unread_replicas(context)))
    replicas.sort(key=lambda pod: pod.ref not in context.targets)
    return replicas[:_MAX_FURTHER_REPLICAS]


def _has_unready_replica(context: DiagnosisContext) -> bool:
    return any(not pod.ready for pod in list_current_serving_pods(context))


def _report_unread_replicas(context: DiagnosisContext) -> None:
    if not context.targets and _has_unready_replica(context):
        return
    if not _list_unread_replicas(context):
        return
    pods = context.list_ready_pods_in_scope()
    covered_count = sum(pod.ref in context.requested_log_pods for pod in pods)
    context.replica_coverage = ReplicaCoverage(pod_count=len(pods), covered_count=covered_count)
    text = f"logs of {len(pods) - covered_count} of {len(pods)} ready pods"
    context.record_limitation(report_gap("pod logs", "budget", text))


def _select_history_pods(context: DiagnosisContext) -> list[Pod]:
    """Return the healthy pods whose log history should be read, without those of Jobs and CronJobs.

    These are pods of the targets and their dependencies, and a few others. The list is empty if the targets
    have no healthy pod. Without a target, return pods of every workload, but only if there are few workloads
    and all pods are healthy.
    """
    healthy_pods = [
        pod for pod in context.pods if pod.is_healthy and pod.workload.kind not in ("Job", "CronJob")
    ]
    if context.targets:
        dependency_workloads = context.dependencies - context.target_workloads
        dependency_pods = [
            pod for ref in sorted(dependency_workloads) for pod in healthy_pods if pod.workload == ref
        ]
        target_pods = [pod for pod in healthy_pods if pod.workload in context.target_workloads]
        unrelated_pods = [
            pod
            for pod in healthy_pods
            if pod.workload not in (context.target_workloads | context.dependencies)
        ]
        return (
            [*target_pods[:_MAX_TARGET_PODS], *dependency_pods][:_MAX_PODS]
            + unrelated_pods[:_MAX_UNRELATED_PODS]
            if target_pods
            else []
        )
    if len(healthy_pods) > _MAX_PODS and len({pod.workload for pod in healthy_pods}) > _MAX_PODS:
        return []
    if any(not pod.is_healthy and not pod.has_succeeded for pod in context.pods):
        return []
    return list(_interleave_pods_by_workload(healthy_pods))[:_MAX_PODS]


def _interleave_pods_by_workload(pods: list[Pod]) -> Iterator[Pod]:
    """Yield the first pod of each workload, then the second pod of each, and so on."""
    pods_by_workload = group_items(pods, lambda pod: pod.workload)
    for row in zip_longest(*pods_by_workload.values()):
        yield from (pod for pod in row if pod)


def _read_container_log_history(cluster: ClusterReads, pod: Pod, container: Container) -> ContainerLog:
    namespace, pod_name = pod.raw.namespace, pod.raw.name
    log_text = cluster.logs(namespace, pod_name, container.name, tail=_MAX_LINES, limit_bytes=_MAX_BYTES)
    is_cut = log_text.count("\n") >= _MAX_LINES
    if len(log_text.encode(errors="replace")) >= _MAX_BYTES * _TRUNCATION_RATIO:
        # The server drops the newest lines of an oversized log, so request fewer lines.
        log_text = cluster.logs(namespace, pod_name, container.name, tail=_FALLBACK_LINES)
        is_cut = True
    return parse_container_log(log_text, pod, container, is_cut=is_cut)
