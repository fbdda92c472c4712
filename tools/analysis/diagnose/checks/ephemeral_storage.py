"""Pods that are evicted because they wrote more to the disk of their node than they may.

Detects: evictions that name a limit of the container, the pod or an emptyDir volume; several pods of a workload, one after the
other, that the kubelet names as what filled the disk of their node.
Source: Kubernetes docs, "Local ephemeral storage"; messages of the kubelet's eviction manager.
Severity: critical
Fix: raise the ephemeral-storage limit or sizeLimit, or write less to the container's disk.
Example: Pod ephemeral local storage usage exceeds the total limit of containers 1Gi.
Elsewhere: k8sgpt pod.go (quotes the status).
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import replace
from datetime import timedelta

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    SignalGroup,
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.findings.timeline_entries import (
    build_condition_timeline_entry,
    build_first_signal_timeline_entry,
)
from interlock.tools.analysis.diagnose.findings.workload_state import is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Moment, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_LIMIT_EXCEEDED_PATTERN = compile_linear(
    r"exceeded its local ephemeral storage limit \"(?P<one>\w+)\"|ephemeral local storage usage exceeds the total limit of containers (?P<all>\w+)"
    r"|Usage of EmptyDir volume \"(?P<volume>[\w-]+)\" exceeds the limit \"(?P<size>\w+)\""
)
_NODE_DISK_FULL_PATTERN = compile_linear(
    r"low on resource: ephemeral-storage\..{0,200}Container [\w.-]+ was using (?P<used>\d+)Ki"
)
_KIB_PER_GIB, _MIN_EVICTED_PODS = 1024 * 1024, 2
_MAX_EVICTION_AGE = timedelta(days=1)


def find_ephemeral_storage_evictions(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose pods were evicted for exceeding their own storage limit or for
    filling the disk of a node.
    """
    evictions_by_workload: dict[ObjectRef, list[SignalGroup]] = {}
    for eviction in group_matching_signals(context, _LIMIT_EXCEEDED_PATTERN):
        if eviction.subject.kind == "Pod":
            evictions_by_workload.setdefault(eviction.primary_signal.workload, []).append(eviction)
    for evictions in evictions_by_workload.values():
        eviction = max(
            evictions, key=lambda candidate_eviction: str(candidate_eviction.primary_signal.last_seen or "")
        )
        match = eviction.match
        limit = match["one"] or match["all"] or match["size"]
        storage_label = f"volume {match['volume']}" if match["volume"] else "the disk of the node"
        problem = f"is evicted because it wrote more than {limit} to {storage_label}"
        latest_finding = build_signal_finding(
            context,
            "ephemeral_storage",
            "resource_exhaustion",
            eviction,
            f"{eviction.subject} {problem}",
            facts={"what": problem, "next": "raise the limit, or let it write less there"},
            state="active"
            if is_recent(context, eviction.primary_signal.last_seen)
            and eviction.primary_signal.channel == "event"
            else None,
        )
        yield _backdate_to_first_eviction(context, latest_finding, evictions)
    yield from _find_node_disk_filling_workloads(context)


def _backdate_to_first_eviction(
    context: DiagnosisContext, latest_finding: Finding, evictions: Iterable[SignalGroup]
) -> Finding:
    """Return the finding with its start time set to the first eviction that is still visible."""
    moments = [moment for eviction in evictions for moment in _build_eviction_moments(context, eviction)]
    first_moment = min(moments, key=lambda moment: moment.at, default=None)
    if first_moment is None:
        return latest_finding
    return replace(
        latest_finding,
        since=first_moment.at,
        moments=tuple(dict.fromkeys((first_moment, *latest_finding.moments))),
    )


def _build_eviction_moments(context: DiagnosisContext, eviction: SignalGroup) -> tuple[Moment, ...]:
    """Return the timeline entries for the eviction of a pod.

    The event expires after an hour, so the pod status is the fallback.
    """
    signal_moments = build_first_signal_timeline_entry(signal for signal, _ in eviction.signals)
    pod = context.pod_by_ref.get(eviction.subject)
    if signal_moments or pod is None:
        return signal_moments
    return build_condition_timeline_entry(pod.ref, pod.get_condition("DisruptionTarget")) or tuple(
        Moment(
            finished_at,
            Statement(
                f"Container {container.name} of {pod.ref} terminated", (build_get_object_call(pod.ref),)
            ),
        )
        for container in pod.containers
        if (finished_at := container.last_termination.get_time("finishedAt"))
    )


def _find_node_disk_filling_workloads(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose pods repeatedly fill the disk of their node.

    At least two pods must have been evicted while using 1 GiB or more, which suggests that the next pod will
    be too.
    """
    evictions_by_workload: dict[ObjectRef, list[SignalGroup]] = {}
    for eviction in group_matching_signals(context, _NODE_DISK_FULL_PATTERN):
        workload = eviction.primary_signal.workload
        if eviction.subject.kind == "Pod" and workload and int(eviction.match["used"]) >= _KIB_PER_GIB:
            evictions_by_workload.setdefault(workload, []).append(eviction)
    for workload, evictions in evictions_by_workload.items():
        evictions_by_pod = {pod_eviction.subject: pod_eviction for pod_eviction in evictions}
        newest_eviction = max(
            evictions_by_pod.values(),
            key=lambda candidate_eviction: str(candidate_eviction.primary_signal.last_seen or ""),
        )
        if len(evictions_by_pod) < _MIN_EVICTED_PODS:
            continue
        problem = f"fills the disk of its node ({int(newest_eviction.match['used']) // _KIB_PER_GIB} GiB) and is evicted, {len(evictions_by_pod)} times so far"
        is_ongoing = is_recent(context, newest_eviction.primary_signal.last_seen, _MAX_EVICTION_AGE)
        latest_finding = build_signal_finding(
            context,
            "ephemeral_storage",
            "resource_exhaustion",
            newest_eviction,
            f"{workload} {problem}",
            facts={"what": problem, "next": "let it write less there, or remove what it no longer needs"},
            state="active" if is_ongoing else None,
        )
        yield _backdate_to_first_eviction(context, latest_finding, evictions)


CHECK = Check(
    find_ephemeral_storage_evictions,
    explains=frozenset({"evicted_pods"}),
    symptom=Symptom.EVICTED,
    remedy=RemedyKind.SET_RESOURCES,
)
