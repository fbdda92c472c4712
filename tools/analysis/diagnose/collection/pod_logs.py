"""Reads container logs for a diagnosis in parallel: from the targets and their dependencies, from unhealthy
pods, then from other pods.

Reading is limited to a few pods per workload, a few hundred lines per container, and a few workloads whose
pods are all ready. The answer's limits say how many workloads were omitted.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.objects import ObjectRef
from interlock.core.evidence.gaps import report_gap
from interlock.tools.analysis.diagnose.findings.workload_state import is_pod_superseded
from interlock.tools.analysis.diagnose.inputs.container_logs import (
    MAX_PODS_PER_WORKLOAD,
    SYSTEM_NAMESPACE,
    read_container_log,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine

_MAX_PODS = 24
_MAX_HEALTHY_PODS = 40
"""Maximum number of logs read from fully ready workloads when there is no target.

A ready pod may still fail at its work.
"""
_MAX_PODS_WITH_VISIBLE_PROBLEM = 22
"""Maximum number of pods read in a namespace, or in a large cluster, where some pods are visibly unhealthy.

The first answer is about those pods.
"""
_MAX_STANDBY_LINES = 3
_MAX_CONCURRENT_READS = 8


def read_relevant_pod_logs(context: DiagnosisContext, read_pods: set[ObjectRef]) -> Iterator[WorkloadLogLine]:
    """Yield the log lines of the relevant pods that are not yet in `read_pods`, and add those pods to
    `read_pods`.
    """
    selected_pods: dict[ObjectRef, Pod] = {}
    max_pods = _MAX_PODS + (0 if context.targets else _MAX_HEALTHY_PODS)
    for pod in _select_pods_for_log_reading(context):
        if pod.ref not in read_pods and len(read_pods) + len(selected_pods) < max_pods:
            selected_pods[pod.ref] = pod
    read_pods.update(selected_pods)
    jobs = [
        (pod, container)
        for pod in selected_pods.values()
        for container in pod.containers
        if _can_have_log(pod, container)
    ]
    if context.cluster is None or not jobs:
        return
    for log in map_in_threads(lambda job: read_container_log(context, *job), jobs, _MAX_CONCURRENT_READS):
        context.report_unread_log(log)
        context.store_log_tail(log)
        yield from log.lines


def _can_have_log(pod: Pod, container: Container) -> bool:
    return bool(container.status or pod.node)


def _select_pods_for_log_reading(context: DiagnosisContext) -> list[Pod]:
    """Return a few pods of each target and dependency, unhealthy ones first, followed by the other unhealthy
    pods.

    Without a target, a sample of healthy pods is added.
    """
    selected_pods: list[Pod] = []
    for ref in (*sorted(context.target_workloads), *sorted(context.dependencies)):
        pods = sorted(
            context.list_workload_pods(ref), key=lambda pod: (not _is_pod_unhealthy(pod), pod.raw.name)
        )
        selected_pods += pods[:MAX_PODS_PER_WORKLOAD]
    unhealthy_counts: Counter[ObjectRef] = Counter()
    for pod in sorted(context.pods, key=lambda pod: pod.ready):
        if _is_pod_unhealthy(pod) and not is_pod_superseded(context, pod):
            unhealthy_counts[pod.workload] += 1
            if unhealthy_counts[pod.workload] <= MAX_PODS_PER_WORKLOAD:
                selected_pods.append(pod)
    if context.targets:
        return selected_pods
    priority_pods = selected_pods[:_MAX_PODS]
    has_unready_pod = any(not pod.ready for pod in priority_pods)
    healthy_pod_budget = (
        _MAX_PODS_WITH_VISIBLE_PROBLEM - len(priority_pods)
        if has_unready_pod and (context.scope.namespaces or context.namespaces_without_history)
        else _MAX_HEALTHY_PODS
    )
    return [*priority_pods, *_sample_healthy_pods(context, set(unhealthy_counts), max(healthy_pod_budget, 0))]


def _sample_healthy_pods(
    context: DiagnosisContext, unhealthy_workloads: set[ObjectRef], max_pods: int
) -> list[Pod]:
    """Return one pod of each workload, up to `max_pods`.

    Unhealthy workloads and those in `kube-system` are skipped. First come workloads with a
    firing monitor, then those with the newest pods.
    """
    pod_by_workload: dict[ObjectRef, Pod] = {}
    line_counts = Counter(line.pod for line in context.lines)
    for pod in context.pods:
        current_pod = pod_by_workload.get(pod.workload)
        # A standby pod logs almost nothing about the work, so after reading one, choose the next pod.
        is_standby = current_pod is not None and 0 < line_counts[current_pod.raw.name] <= _MAX_STANDBY_LINES
        if (current_pod is None or is_standby) and (pod.is_healthy or not pod.has_succeeded):
            pod_by_workload[pod.workload] = pod
    serving_pods = [
        pod
        for ref, pod in pod_by_workload.items()
        if ref not in unhealthy_workloads and ref.namespace != SYSTEM_NAMESPACE
    ]
    if len(serving_pods) > max_pods:
        context.record_limitation(
            report_gap(
                "pod logs",
                "budget",
                f"logs of {len(serving_pods) - max_pods} workloads whose pods are all ready; name one to read them",
            )
        )
    return sorted(
        serving_pods,
        key=lambda pod: (
            not context.has_firing_alert_or_monitor(pod.workload),
            _build_newest_first_sort_key(pod),
        ),
    )[:max_pods]


def _build_newest_first_sort_key(pod: Pod) -> tuple[float, str]:
    created = pod.raw.created_at
    return -created.timestamp() if created else 0.0, str(pod.ref)


def _is_pod_unhealthy(pod: Pod) -> bool:
    return (
        not pod.is_healthy
        and not pod.has_succeeded
        and (not pod.ready or any(container.restart_count for container in pod.containers))
    )
