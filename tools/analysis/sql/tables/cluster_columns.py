"""The columns of the cluster's tables. Their names carry the unit, and their values follow Kubernetes' own rules."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime
from decimal import Decimal
from functools import partial
from typing import TypeVar

from interlock.core.clusters.objects import KubeObject, get_owning_workload_name
from interlock.core.clusters.pod_status import compute_pod_status, has_pod_ended
from interlock.core.clusters.pod_template import list_pod_spec_references
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.rules.events import get_first_event_time, get_last_event_time
from interlock.core.clusters.rules.pod_resources import get_container_amount, sum_pod_amount
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.sql.messages import EXACT, FLAG, JSON, REAL, TEXT, TIME, WHOLE
from interlock.tools.sources.kubernetes.attributes import GPU_RESOURCE_NAMES
from interlock.tools.sources.kubernetes.eventlines import parse_kube_event

RowT = TypeVar("RowT")
type Columns[RowT] = Mapping[str, tuple[str, Callable[[RowT], object]]]
"""The type of each column, and how to get its cell."""
_MIG_PREFIX = "nvidia.com/mig-"


@dataclass(frozen=True)
class Container:
    """A container with its status. `type` is main, init or sidecar."""

    pod: KubeObject
    type: str
    spec: JsonView
    status: JsonView

    @property
    def name(self) -> str:
        return self.spec.get_text("name")

    @property
    def state_name(self) -> str:
        return next(iter(self.status.get_child("state").raw), "")

    @property
    def state(self) -> JsonView:
        return self.status.get_child("state", self.state_name)


@dataclass(frozen=True)
class Node:
    """A node with the pods that hold a share of it."""

    node: KubeObject
    pods: Sequence[KubeObject]


def iter_containers(pod: KubeObject) -> Iterator[Container]:
    for key, status_key in (("initContainers", "initContainerStatuses"), ("containers", "containerStatuses")):
        statuses = {status.get_text("name"): status for status in pod.get_children("status", status_key)}
        for spec in pod.get_children("spec", key):
            init_type = "sidecar" if spec.get_text("restartPolicy") == "Always" else "init"
            container_type = "main" if key == "containers" else init_type
            yield Container(pod, container_type, spec, statuses.get(spec.get_text("name"), JsonView({})))


def get_workload_name(pod: KubeObject) -> str:
    return get_owning_workload_name(pod) or pod.name


def _get_workload_kind(pod: KubeObject) -> str:
    kind = pod.controller[0] if pod.controller else "Pod"
    if kind != "ReplicaSet":
        return kind
    return "Rollout" if "rollouts-pod-template-hash" in pod.labels else "Deployment"


def _find_end_time(pod: KubeObject) -> datetime | None:
    times = (container.state.get_time("finishedAt") for container in iter_containers(pod))
    return max(filter(None, times), default=None) if has_pod_ended(pod) else None


def _list_used_objects(pod: KubeObject) -> list[str]:
    references = list_pod_spec_references(pod.get_child("spec"))
    return sorted({f"{reference.kind}/{reference.name}" for reference in references})


def _build_amount_columns[RowT](
    word: str, read_amount: Callable[[RowT, str], Decimal | None], gpu_column: str = ""
) -> Columns[RowT]:
    def convert_amount(resource: str, unit: int, row: RowT) -> float | None:
        amount = read_amount(row, resource)
        return None if amount is None else float(amount) / unit

    def count_gpus(row: RowT) -> int:
        return int(sum(read_amount(row, resource) or 0 for resource in GPU_RESOURCE_NAMES))

    return {
        f"cpu_{word}_cores": (EXACT, partial(convert_amount, "cpu", 1)),
        f"memory_{word}_gib": (REAL, partial(convert_amount, "memory", 2**30)),
        **({gpu_column: (WHOLE, count_gpus)} if gpu_column else {}),
    }


def _read_pod_request(pod: KubeObject, resource: str) -> Decimal:
    return sum_pod_amount(pod.get_child("spec"), f"requests.{resource}")


def _read_pod_limit(pod: KubeObject, resource: str) -> Decimal | None:
    return sum_pod_amount(pod.get_child("spec"), f"limits.{resource}") or None


def _read_container_amount(section: str, container: Container, resource: str) -> Decimal | None:
    return parse_quantity(get_container_amount(container.spec, f"{section}.{resource}"))


def _read_allocatable_amount(row: Node, resource: str) -> Decimal | None:
    return parse_quantity(row.node.get_text("status", "allocatable", resource))


def _sum_node_requests(row: Node, resource: str) -> Decimal:
    return sum((_read_pod_request(pod, resource) for pod in row.pods), Decimal(0))


def _has_pod_amount(name: str, pod: KubeObject) -> bool:
    """Return whether the pod, or else each of its main and sidecar containers, sets an amount such as `limits.cpu`."""
    if parse_quantity(get_container_amount(pod.get_child("spec"), name)):
        return True
    specs = (container.spec for container in iter_containers(pod) if container.type != "init")
    return all(parse_quantity(get_container_amount(spec, name)) for spec in specs)


def _list_mig_profiles(amounts: JsonView) -> list[str]:
    return [resource for resource in amounts.raw if resource.startswith(_MIG_PREFIX)]


def _count_mig_slices(amounts: JsonView) -> int:
    return int(sum(parse_quantity(amounts.get_text(profile)) or 0 for profile in _list_mig_profiles(amounts)))


def _count_pod_mig_slices(pod: KubeObject) -> int:
    profiles: set[str] = set()
    for container in iter_containers(pod):
        # Kubernetes accepts no request for a device without an equal limit.
        profiles.update(_list_mig_profiles(container.spec.get_child("resources", "limits")))
    return int(sum(_read_pod_request(pod, profile) for profile in profiles))


OBJECT_COLUMNS: Columns[KubeObject] = {
    "namespace": (TEXT, lambda row: row.namespace),
    "name": (TEXT, lambda row: row.name),
    "labels": (JSON, lambda row: row.labels),
    "created_at": (TIME, lambda row: row.created_at),
    "doc": (JSON, lambda row: row.raw),
}
POD_COLUMNS: Columns[KubeObject] = {
    **OBJECT_COLUMNS,
    "node": (TEXT, lambda pod: pod.get_text("spec", "nodeName")),
    "workload_kind": (TEXT, _get_workload_kind),
    "workload": (TEXT, get_workload_name),
    "phase": (TEXT, lambda pod: pod.get_text("status", "phase")),
    "status": (TEXT, lambda pod: compute_pod_status(pod).status_text),
    "finished": (FLAG, has_pod_ended),
    "ready": (FLAG, lambda pod: pod.has_condition("Ready")),
    "restarts": (WHOLE, lambda pod: compute_pod_status(pod).restarts),
    **_build_amount_columns("request", _read_pod_request, "gpus"),
    **_build_amount_columns("limit", _read_pod_limit),
    "started_at": (TIME, lambda pod: pod.get_time("status", "startTime")),
    "finished_at": (TIME, _find_end_time),
    "uses": (f"{TEXT}[]", _list_used_objects),
    "has_cpu_request": (FLAG, partial(_has_pod_amount, "requests.cpu")),
    "has_memory_request": (FLAG, partial(_has_pod_amount, "requests.memory")),
    "has_cpu_limit": (FLAG, partial(_has_pod_amount, "limits.cpu")),
    "has_memory_limit": (FLAG, partial(_has_pod_amount, "limits.memory")),
    "mig_slices": (WHOLE, _count_pod_mig_slices),
}
CONTAINER_COLUMNS: Columns[Container] = {
    "namespace": (TEXT, lambda row: row.pod.namespace),
    "pod": (TEXT, lambda row: row.pod.name),
    "name": (TEXT, lambda row: row.name),
    "type": (TEXT, lambda row: row.type),
    "image": (TEXT, lambda row: row.spec.get_text("image")),
    "state": (TEXT, lambda row: row.state_name),
    "reason": (TEXT, lambda row: row.state.get_text("reason")),
    "last_reason": (TEXT, lambda row: row.status.get_text("lastState", "terminated", "reason")),
    "exit_code": (WHOLE, lambda row: row.state.get_int("exitCode")),
    "restarts": (WHOLE, lambda row: row.status.get_int("restartCount") or 0),
    **_build_amount_columns("request", partial(_read_container_amount, "requests"), "gpus"),
    **_build_amount_columns("limit", partial(_read_container_amount, "limits")),
    "started_at": (TIME, lambda row: row.state.get_time("startedAt")),
    "finished_at": (TIME, lambda row: row.state.get_time("finishedAt")),
    "spec": (JSON, lambda row: row.spec.raw),
    "last_exit_code": (WHOLE, lambda row: row.status.get_int("lastState", "terminated", "exitCode")),
    "last_finished_at": (TIME, lambda row: row.status.get_time("lastState", "terminated", "finishedAt")),
    "mig_slices": (WHOLE, lambda row: _count_mig_slices(row.spec.get_child("resources", "limits"))),
}
NODE_LOAD_COLUMNS: Columns[Node] = {
    **_build_amount_columns("request", _sum_node_requests, "gpus_requested"),
    "pod_count": (WHOLE, lambda row: len(row.pods)),
    "mig_slices_requested": (WHOLE, lambda row: sum(map(_count_pod_mig_slices, row.pods))),
}
NODE_COLUMNS: Columns[Node] = {
    "name": (TEXT, lambda row: row.node.name),
    "labels": (JSON, lambda row: row.node.labels),
    "created_at": (TIME, lambda row: row.node.created_at),
    "doc": (JSON, lambda row: row.node.raw),
    "ready": (FLAG, lambda row: row.node.has_condition("Ready")),
    "unschedulable": (FLAG, lambda row: bool(row.node.get_bool("spec", "unschedulable"))),
    **_build_amount_columns("allocatable", _read_allocatable_amount, "gpus_allocatable"),
    **NODE_LOAD_COLUMNS,
    "mig_slices_allocatable": (
        WHOLE,
        lambda row: _count_mig_slices(row.node.get_child("status", "allocatable")),
    ),
}
EVENT_COLUMNS: Columns[KubeObject] = {
    "namespace": (TEXT, lambda event: event.namespace),
    "type": (TEXT, lambda event: event.get_text("type")),
    "reason": (TEXT, lambda event: event.get_text("reason")),
    "object_kind": (TEXT, lambda event: event.get_text("involvedObject", "kind")),
    "object_name": (TEXT, lambda event: event.get_text("involvedObject", "name")),
    "message": (TEXT, lambda event: event.get_text("message")),
    "occurrences": (WHOLE, lambda event: parse_kube_event(event).count),
    "first_at": (TIME, get_first_event_time),
    "last_at": (TIME, get_last_event_time),
}
