"""Reads the log of one container, and the logs of the cluster's DNS server."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass
from functools import partial

from interlock.core.clusters.objects import ObjectRef
from interlock.core.clusters.transport import NotInRecording
from interlock.core.errors import BadInput, InterlockError, NotFound, NotServed
from interlock.core.evidence.gaps import (
    Gap,
    GapReason,
    capture_gaps,
    classify_read_error,
    dismiss_failed_read,
    report_gap,
)
from interlock.tools.analysis.diagnose.inputs.graph import ObjectGraph
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine, parse_pod_log

MAX_PODS_PER_WORKLOAD = 3
_TAIL_LINES, _LONG_TAIL_LINES = 300, 3_000
SYSTEM_NAMESPACE = "kube-system"
"""The namespace in which the cluster's DNS server runs."""
DNS_WORKLOAD_PREFIXES = ("coredns", "kube-dns", "node-local-dns")


@dataclass(frozen=True)
class ContainerLog:
    """The lines that were read from one container."""

    container: str
    pod: ObjectRef
    lines: tuple[WorkloadLogLine, ...]
    gap: Gap | None = None
    """Why the log of the current run could not be read."""
    is_cut: bool = False
    """Whether the current run has older lines than those that were read."""


def read_cluster_dns_logs(context: ObjectGraph) -> Iterator[WorkloadLogLine]:
    """Yield the log lines of a few pods of each cluster DNS server. Unreadable logs are skipped."""
    for ref in sorted(context.workloads) if context.cluster else ():
        is_dns_server = ref.namespace == SYSTEM_NAMESPACE and ref.name.startswith(DNS_WORKLOAD_PREFIXES)
        for pod in context.list_workload_pods(ref)[:MAX_PODS_PER_WORKLOAD] if is_dns_server else ():
            for container in pod.containers:
                yield from read_container_log(context, pod, container).lines


def read_container_log(context: ObjectGraph, pod: Pod, container: Container) -> ContainerLog:
    """Read the log of the container's current run, and of its previous run if it was restarted."""
    lines: list[WorkloadLogLine] = []
    gap = None
    is_cut = False
    for previous in (False, True) if container.restart_count else (False,):
        if previous and container.waiting and lines:
            break  # while the container waits to restart, the kubelet serves the ended run as the current log
        read_log = partial(_read_log_with_adaptive_tail, context, pod, container, previous=previous)
        log = try_read_log(pod, container, read_log)
        lines += log.lines
        if not previous:  # the kubelet often has removed the previous log
            gap = log.gap
            is_cut = log.is_cut
    if gap:
        report_gap(gap.source, gap.reason, gap.text)
    return ContainerLog(container.name, pod.ref, tuple(lines), gap, is_cut)


def try_read_log(pod: Pod, container: Container, read_log: Callable[[], ContainerLog]) -> ContainerLog:
    """Return the result of `read_log`, or an empty log with the gap that the caller must report."""
    # A block of its own keeps the dismissal from other requests that failed with the same message.
    with capture_gaps():
        try:
            return read_log()
        except InterlockError as error:
            dismiss_failed_read(error)
            reason = _classify_log_error(pod, container, error)
            text = f"logs of {pod.ref} container {container.name} ({error.message})"
            return ContainerLog(container.name, pod.ref, (), Gap("pod logs", reason, text))


def _classify_log_error(pod: Pod, container: Container, error: InterlockError) -> GapReason:
    """Return the reason of the gap. A running container has a log, whatever the server says."""
    if isinstance(error, NotInRecording) or not isinstance(error, BadInput | NotFound | NotServed):
        return classify_read_error(error)
    # The API server also responds with 404 if the pod's node or its kubelet does not know the log.
    has_pod_vanished = error.message == f'pods "{pod.ref.name}" not found'
    if has_pod_vanished or pod.deletion_time or not container.running:
        return "absent"
    return "failed"


def parse_container_log(
    log_text: str, pod: Pod, container: Container, *, is_cut: bool = False, previous: bool = False
) -> ContainerLog:
    """Parse the response to a log request."""
    # A log that names the kubelet shows which reads of a probe's path, such as `/`, came from users.
    probe_paths = pod.scrape_paths if "kube-probe" in log_text else pod.probe_paths
    lines = parse_pod_log(
        log_text,
        workload=pod.workload,
        namespace=pod.ref.namespace,
        pod=pod.ref.name,
        container=container.name,
        previous=previous,
        probe_paths=probe_paths,
    )
    return ContainerLog(container.name, pod.ref, tuple(lines), is_cut=is_cut)


def _read_log_with_adaptive_tail(
    context: ObjectGraph, pod: Pod, container: Container, *, previous: bool
) -> ContainerLog:
    log = _fetch_log_tail(context, pod, container, _TAIL_LINES, previous=previous)
    if len(log.lines) >= _TAIL_LINES and any(line.warns for line in log.lines[: _TAIL_LINES // 3]):
        # The problem began before the lines that were read, so its cause may be in older lines.
        return _fetch_log_tail(context, pod, container, _LONG_TAIL_LINES, previous=previous)
    return log


def _fetch_log_tail(
    context: ObjectGraph, pod: Pod, container: Container, tail: int, *, previous: bool
) -> ContainerLog:
    assert context.cluster is not None
    namespace, pod_name = pod.raw.namespace, pod.raw.name
    log_text = context.cluster.logs(namespace, pod_name, container.name, previous=previous, tail=tail)
    return parse_container_log(
        log_text, pod, container, is_cut=log_text.count("\n") >= tail, previous=previous
    )
