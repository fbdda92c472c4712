"""Notices a pod that something other than the fix replaced, such as a person who deleted it.

The cluster records no deletion of a pod. It shows only as a new pod that no rollout or scaling explains.
"""

from __future__ import annotations

from collections.abc import Sequence
from datetime import datetime

from pydantic import JsonValue

from interlock.agent.changes.follow_up.other_changes import CLOCK_TOLERANCE, Execution
from interlock.agent.investigation.names import parse_object_ref
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.clock import parse_time
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.diagnose.problem import Symptom
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.kubernetes.query import QueryData, QueryRow

_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_MISSING_POD_SYMPTOMS = (Symptom.NOT_CREATED, Symptom.ROLLOUT_STUCK, Symptom.EVICTED)
"""When one of these ends, the controller creates pods by itself."""
_MAX_LISTED_PODS = 2_000


def find_pod_replacement(
    tool_runner: ToolRunner,
    symptom: SymptomToEnd,
    executions: Sequence[Execution],
    changes: Sequence[Change],
    *,
    workloads: Sequence[ObjectRef],
    start: datetime,
    end: datetime,
) -> datetime | None:
    """Return when one of the workloads got a pod between `start` and `end` that nothing explains."""
    if symptom.kind in _MISSING_POD_SYMPTOMS:
        return None
    changed_names = {
        change.subject.name
        for change in changes
        if change.subject.kind in _WORKLOAD_KINDS and change.at and change.at > start - CLOCK_TOLERANCE
    }
    for workload in workloads:
        if workload.kind not in _WORKLOAD_KINDS or workload.name in changed_names:
            continue
        if any(_may_replace_pods(execution, workload) for execution in executions):
            continue
        pods = list_workload_pods(tool_runner, workload)
        old_pods = [pod for pod in pods if parse_time(pod.created) <= start]
        for pod in pods:
            created_at = parse_time(pod.created)
            if start < created_at <= end and not _is_next_in_order(pod, old_pods):
                return created_at
    return None


def list_symptom_objects(symptom: SymptomToEnd) -> list[ObjectRef]:
    """Return the objects that have the symptom."""
    objects = list(filter(None, map(parse_object_ref, symptom.subjects)))
    if symptom.measured and symptom.measured.probe.workload:
        objects.append(ObjectRef("", symptom.measured.probe.namespace, symptom.measured.probe.workload))
    return objects


def _may_replace_pods(execution: Execution, workload: ObjectRef) -> bool:
    if execution.targets is None:
        return True
    return any(
        target.kind in ("Pod", "Node", "HorizontalPodAutoscaler")
        or (target.name == workload.name and target.kind in _WORKLOAD_KINDS)
        for target in execution.targets
    )


def list_workload_pods(tool_runner: ToolRunner, workload: ObjectRef) -> list[QueryRow]:
    query_args: dict[str, JsonValue] = {
        "kind": "pods",
        "namespace": workload.namespace,
        "where": [{"attribute": "owner", "value": workload.name}],
        "limit": _MAX_LISTED_PODS,
    }
    rows = tool_runner.call_tool("kubernetes_query", query_args).parse_data(QueryData).rows
    return [row for row in rows if row.owner == workload.name and row.created]


def _is_next_in_order(pod: QueryRow, old_pods: Sequence[QueryRow]) -> bool:
    """A StatefulSet creates its next pod when the one before it becomes ready."""
    ordinal = _get_ordinal(pod)
    old_ordinals = [_get_ordinal(old_pod) for old_pod in old_pods]
    return bool(old_ordinals) and ordinal > max(old_ordinals) >= 0


def _get_ordinal(pod: QueryRow) -> int:
    """Return the number of a StatefulSet's pod, or -1 for any other pod."""
    suffix = pod.name.removeprefix(f"{pod.owner}-")
    return int(suffix) if suffix.isdecimal() else -1
