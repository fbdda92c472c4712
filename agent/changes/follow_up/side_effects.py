"""Notices a workload that a change touched, and whose pods have failed since the change was requested.

It judges pods only. A workload that is deleted or scaled to zero lacks no pod, so it does not count.
A change touches its target, the users of a ConfigMap or claim, an autoscaler's workload and the workloads of a Helm
release. A new failure prevents `gone`. No undo is suggested then, because the first symptom could return.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import datetime, timedelta

from pydantic import JsonValue

from interlock.agent.changes.follow_up.helm_release import list_rolled_back_workloads
from interlock.agent.changes.follow_up.made_changes import list_targets
from interlock.agent.changes.follow_up.symptom import (
    SymptomObservation,
    describe_symptom_kind,
    diagnose_subject,
    list_affected_objects,
    mask_name_outside_namespace,
)
from interlock.approvals.record.changes import Change
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import parse_time
from interlock.core.clusters.objects import ObjectRef
from interlock.core.errors import InterlockError, NotFound, StoreFailed, suppress_read_errors
from interlock.core.formats.json_view import JsonView, view_json
from interlock.tools.analysis.diagnose.problem import Problem, Symptom
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.kubernetes.query import QueryData, QueryRow

WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet")
_MAX_LISTED_PODS = 2_000
_START_TIME = timedelta(minutes=1)
"""A pod of this age may still be starting, as after an eviction or a scale-up."""
POD_FAILURES = (
    Symptom.OOM_KILLED,
    Symptom.CRASH,
    Symptom.CANNOT_START,
    Symptom.IMAGE_PULL,
    Symptom.NOT_CREATED,
    Symptom.UNSCHEDULABLE,
    Symptom.VOLUME,
    Symptom.EVICTED,
    Symptom.NOT_READY,
    Symptom.ROLLOUT_STUCK,
    Symptom.GPU,
    Symptom.MISCONFIGURED,
)


def check_touched_workloads(
    tool_runner: ToolRunner,
    change: Change,
    settings: ApprovalsSettings,
    *,
    now: datetime,
    restarts_since: datetime | None = None,
) -> SymptomObservation:
    """Report a new failure as `there`, and a workload that could not be checked as `unread`.

    Otherwise the state is `gone`, and the description names an older failure, which could hide a new one.
    """
    namespace = change.namespace
    try:
        observations = []
        for workload in _list_touched_workloads(tool_runner, change, settings):
            observation = _check_workload(tool_runner, workload, namespace, change.requested_at, now)
            if restarts_since and not observation.description:
                observation = _check_restarts(tool_runner, workload, namespace, restarts_since)
            observations.append(observation)
    except StoreFailed:
        raise
    except InterlockError:
        return SymptomObservation("unread", "the workloads that the change touched could not be read")
    failures = [observation for observation in observations if observation.state == "there"]
    unread = [observation for observation in observations if observation.state == "unread"]
    older_failures = [observation for observation in observations if observation.description]
    return next(iter(failures + unread + older_failures), SymptomObservation("gone"))


def can_touch_workloads(tool_runner: ToolRunner, change: Change, settings: ApprovalsSettings) -> bool:
    """Return whether a change touches a workload, or that cannot be read."""
    with suppress_read_errors():
        return bool(_list_touched_workloads(tool_runner, change, settings))
    return True


def _list_touched_workloads(
    tool_runner: ToolRunner, change: Change, settings: ApprovalsSettings
) -> list[ObjectRef]:
    objects = [*list_rolled_back_workloads(tool_runner, change, settings)]
    for target in list_targets(change):
        objects += list_affected_objects(tool_runner, target)
        objects += _list_scaled_workloads(tool_runner, target)
    return [workload for workload in dict.fromkeys(objects) if workload.kind in WORKLOAD_KINDS]


def _list_scaled_workloads(tool_runner: ToolRunner, target: ObjectRef) -> list[ObjectRef]:
    if target.kind != "HorizontalPodAutoscaler":
        return []
    autoscaler = read_object(tool_runner, target)
    if autoscaler is None:
        return []
    kind = autoscaler.get_text("spec", "scaleTargetRef", "kind")
    name = autoscaler.get_text("spec", "scaleTargetRef", "name")
    return [ObjectRef(kind, target.namespace, name)]


def _check_workload(
    tool_runner: ToolRunner, workload: ObjectRef, namespace: str, requested_at: datetime, now: datetime
) -> SymptomObservation:
    document = read_object(tool_runner, workload)
    ready_count, pod_count = _count_ready_pods(document) if document else (0, 0)
    if ready_count >= pod_count:
        return SymptomObservation("gone")
    name = mask_name_outside_namespace(workload, namespace)
    diagnosis = diagnose_subject(tool_runner, workload)
    failures = [problem for problem in diagnosis.problems if problem.symptom in POD_FAILURES]
    if _may_be_starting(tool_runner, workload, failures, now):
        return SymptomObservation("unread", f"a pod of {name} may be starting")
    for failure in failures:
        if failure.since is None or failure.since >= requested_at:
            kind_text = describe_symptom_kind(failure.symptom)
            return SymptomObservation("there", f"{name}, which the change touched, now has {kind_text}")
    if failures:
        return SymptomObservation(
            "gone",
            f"But {name}, which the change touched, has {ready_count} of {pod_count} pods ready. "
            "It was failing before the request too.",
        )
    if not diagnosis.problems and not diagnosis.is_complete:
        return SymptomObservation("unread", f"{name} lacks ready pods and could not be diagnosed")
    return SymptomObservation("gone")


def _may_be_starting(
    tool_runner: ToolRunner, workload: ObjectRef, failures: Sequence[Problem], now: datetime
) -> bool:
    """An old pod whose readiness comes and goes is not starting."""
    starting_flags = [
        failure.symptom == Symptom.NOT_READY and now - failure.since < _START_TIME
        for failure in failures
        if failure.since
    ]
    if not (starting_flags and all(starting_flags)):
        return False
    return any(
        now - parse_time(row.created) < _START_TIME for row in list_workload_pods(tool_runner, workload)
    )


def _check_restarts(
    tool_runner: ToolRunner, workload: ObjectRef, namespace: str, since: datetime
) -> SymptomObservation:
    """A pod that crashes can be ready at every check."""
    for row in list_workload_pods(tool_runner, workload):
        pod_ref = ObjectRef("Pod", row.namespace, row.name)
        if row.cells.get("restarts") and (pod := read_object(tool_runner, pod_ref)):
            statuses = pod.get_children("status", "containerStatuses")
            statuses = [*statuses, *pod.get_children("status", "initContainerStatuses")]
            end_times = [status.get_time("lastState", "terminated", "finishedAt") for status in statuses]
            if max([parse_time(row.created), *filter(None, end_times)]) >= since:
                name = mask_name_outside_namespace(workload, namespace)
                return SymptomObservation("there", f"a container of {name} has restarted since the change")
    return SymptomObservation("gone")


def _count_ready_pods(workload: JsonView) -> tuple[int, int]:
    """Return the ready pods and all pods. Surplus pods count, because an old pod stays ready while its replacement crashes."""
    count_paths = (("spec", "replicas"), ("status", "replicas"), ("status", "desiredNumberScheduled"))
    pod_count = max(workload.get_int(*path) or 0 for path in count_paths)
    ready_count = workload.get_int("status", "readyReplicas") or workload.get_int("status", "numberReady")
    return ready_count or 0, pod_count


def read_object(tool_runner: ToolRunner, ref: ObjectRef) -> JsonView | None:
    object_args = {"kind": ref.kind.lower(), "namespace": ref.namespace, "name": ref.name}
    with suppress(NotFound):
        return view_json(tool_runner.call_tool("kubernetes_get", object_args).data)
    return None


def list_workload_pods(tool_runner: ToolRunner, workload: ObjectRef) -> list[QueryRow]:
    query_args: dict[str, JsonValue] = {
        "kind": "pods",
        "namespace": workload.namespace,
        "where": [{"attribute": "owner", "value": workload.name}],
        "limit": _MAX_LISTED_PODS,
    }
    rows = tool_runner.call_tool("kubernetes_query", query_args).parse_data(QueryData).rows
    return [row for row in rows if row.owner == workload.name and row.created]
