"""Read-only views of pods, containers and events for the checks.

A field that a recording lacks gives an empty value, never an error.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from datetime import datetime
from functools import cached_property

from pydantic import JsonValue

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_template import map_container_ports
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.rules.events import get_first_event_time, get_last_event_time
from interlock.core.clusters.rules.pod_resources import get_limit_in_force
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import compile_linear

_URL_PATTERN = compile_linear(
    r"(?:https?://[^/\s\"']+|\b(?:localhost|127\.0\.0\.1)(?::[^/\s\"']+)?)(?P<path>/[^\s\"';]*)?"
)


@dataclass(frozen=True)
class Container:
    """A container with its spec and its status."""

    spec: JsonView
    status: JsonView
    is_init: bool = False
    pod: JsonView = field(default_factory=lambda: JsonView({}), repr=False, compare=False)

    @cached_property
    def name(self) -> str:
        return self.spec.get_text("name") or self.status.get_text("name")

    @property
    def image(self) -> str:
        """The image in the spec, or the one in the status if the spec has none."""
        return self.spec.get_text("image") or self.status.get_text("image")

    @property
    def waiting(self) -> str:
        """The reason why the container is waiting, or ''."""
        return self.status.get_text("state", "waiting", "reason")

    @property
    def message(self) -> str:
        """The message of the container's waiting state."""
        return self.status.get_text("state", "waiting", "message")

    @cached_property
    def restart_count(self) -> int:
        return self.status.get_int("restartCount") or 0

    @cached_property
    def ready(self) -> bool:
        """Whether the container is ready."""
        return bool(self.status.get_bool("ready"))

    @property
    def running_since(self) -> datetime | None:
        """The start time of the current run, or None."""
        return self.status.get_time("state", "running", "startedAt")

    @cached_property
    def running(self) -> bool:
        """Whether the container is running."""
        return isinstance(self.status.get_value("state", "running"), dict)

    @cached_property
    def last_termination(self) -> JsonView:
        """The most recent termination: the current state if it is terminated, else the end of the previous
        run.
        """
        return self.status.get_child("state", "terminated") or self.status.get_child(
            "lastState", "terminated"
        )

    def get_limit(self, resource: str) -> str:
        """Return the limit in force: the container's own, or else that of its whole pod, or ''."""
        pod_spec, pod_status = self.pod.get_child("spec"), self.pod.get_child("status")
        own_limit = get_limit_in_force(self.spec, self.status, resource)
        if own_limit or not pod_spec.get_child("resources"):
            return own_limit
        return get_limit_in_force(pod_spec, pod_status, resource)

    @property
    def memory_limit(self) -> str:
        """The memory limit in force, or ''."""
        return self.get_limit("memory")

    @property
    def waiting_memory_limit(self) -> str:
        """The memory limit that the spec asks for if another one is in force, or ''."""
        path = ("resources", "limits", "memory")
        wanted_limit = self.spec.get_text(*path) or self.pod.get_text("spec", *path)
        return "" if parse_quantity(wanted_limit) == parse_quantity(self.memory_limit) else wanted_limit


@dataclass(frozen=True)
class Pod:
    """A pod and the workload it belongs to."""

    raw: KubeObject
    workload: ObjectRef
    is_healthy: bool = False
    """Whether a quick check of the status shows no current or past problem.

    Most pods of a cluster need no further check.
    """

    @property
    def spec(self) -> JsonView:
        return self.raw.get_child("spec")

    @cached_property
    def containers(self) -> tuple[Container, ...]:
        """All containers, init containers first."""
        return list_pod_containers(self.raw)

    @cached_property
    def port_numbers(self) -> dict[str, str]:
        """The number of each declared port, by its name and by its number."""
        return map_container_ports(container.spec for container in self.containers)

    @cached_property
    def scrape_paths(self) -> frozenset[str]:
        """The path from which Prometheus reads metrics."""
        return frozenset({self.raw.annotations.get("prometheus.io/path", "/metrics")})

    @cached_property
    def probe_paths(self) -> frozenset[str]:
        """The paths that the kubelet's probes and Prometheus read. A log may show them with or without a query."""
        paths = set(self.scrape_paths)
        for container in self.containers:
            for probe_name in ("startupProbe", "readinessProbe", "livenessProbe"):
                paths.update(_list_probe_paths(container.spec.get_child(probe_name)))
        return frozenset(paths | {path.partition("?")[0] for path in paths})

    @cached_property
    def ref(self) -> ObjectRef:
        """The reference to this pod."""
        return ObjectRef("Pod", self.raw.namespace, self.raw.name)

    @cached_property
    def phase(self) -> str:
        return self.raw.get_text("status", "phase")

    @cached_property
    def node(self) -> str:
        """The name of the node that the pod is bound to, or ''."""
        return self.raw.get_text("spec", "nodeName")

    @cached_property
    def template_hash(self) -> str:
        """The hash of the pod template that the pod was created from, or ''."""
        return self.raw.labels.get("pod-template-hash") or self.raw.labels.get("controller-revision-hash", "")

    @cached_property
    def replicaset(self) -> str:
        """The name of the ReplicaSet that owns the pod, or ''."""
        owner = self.raw.controller
        return owner[1] if owner and owner[0] == "ReplicaSet" else ""

    @cached_property
    def deletion_time(self) -> datetime | None:
        """The time at which the pod was or will be deleted, or None."""
        return self.raw.get_time("metadata", "deletionTimestamp")

    @cached_property
    def has_succeeded(self) -> bool:
        """Whether the pod is in phase Succeeded."""
        return self.phase == "Succeeded"

    @cached_property
    def ready(self) -> bool:
        """Whether the pod is Ready."""
        return self.is_healthy or self.raw.has_condition("Ready")

    def get_condition(self, condition_type: str) -> JsonView:
        """Return the pod's condition of this type, or an empty view if there is none."""
        return self.raw.get_condition(condition_type)


@dataclass(frozen=True)
class Event:
    """A Kubernetes event, in either of the two API formats."""

    raw: KubeObject

    @cached_property
    def subject(self) -> ObjectRef:
        """The object that the event is about."""
        involved_object = self.raw.get_child("involvedObject") or self.raw.get_child("regarding")
        return ObjectRef(
            involved_object.get_text("kind"),
            involved_object.get_text("namespace"),
            involved_object.get_text("name"),
        )

    @cached_property
    def reason(self) -> str:
        return self.raw.get_text("reason")

    @property
    def message(self) -> str:
        return self.raw.get_text("message") or self.raw.get_text("note")

    @property
    def is_warning(self) -> bool:
        return self.raw.get_text("type") == "Warning"

    @property
    def count(self) -> int:
        """The number of times that the event occurred."""
        return self.raw.get_int("series", "count") or self.raw.get_int("count") or 1

    @cached_property
    def last_seen(self) -> datetime | None:
        """The time of the last occurrence."""
        return get_last_event_time(self.raw)

    @property
    def first_seen(self) -> datetime | None:
        """The time of the first occurrence."""
        return get_first_event_time(self.raw) or self.last_seen


def is_pod_healthy(pod: KubeObject) -> bool:
    """Return whether a pod is running and Ready and its status shows no current or past problem.

    A container that is waiting, terminated or restarted is a problem, except for an init container that
    finished successfully. This reads the raw document and builds no views, because a cluster can have tens of
    thousands of such pods.
    """
    status = pod.raw.get("status")
    if (
        not isinstance(status, dict)
        or status.get("phase") != "Running"
        or pod.get_value("metadata", "deletionTimestamp")
    ):
        return False
    conditions, container_statuses = status.get("conditions"), status.get("containerStatuses")
    if (
        status.get("reason")
        or status.get("message")
        or not isinstance(conditions, list)
        or not container_statuses
    ):
        return False
    true_conditions = {
        str(condition.get("type"))
        for condition in conditions
        if isinstance(condition, dict) and condition.get("status") == "True"
    }
    containers_healthy = isinstance(container_statuses, list) and all(
        map(_is_container_healthy, container_statuses)
    )
    init_containers_healthy = (
        all(map(_is_init_container_healthy, init_statuses))
        if isinstance(init_statuses := status.get("initContainerStatuses") or [], list)
        else False
    )
    return (
        containers_healthy
        and init_containers_healthy
        and "Ready" in true_conditions
        and "DisruptionTarget" not in true_conditions
        and len(true_conditions) == len(conditions)
    )


def _is_container_healthy(container: JsonValue) -> bool:
    if not isinstance(container, dict) or container.get("restartCount") or container.get("lastState"):
        return False
    state = container.get("state")
    return (
        container.get("ready") is True and isinstance(state, dict) and isinstance(state.get("running"), dict)
    )


def _is_init_container_healthy(container: JsonValue) -> bool:
    """Return whether an init container succeeded or runs as a ready sidecar, and never restarted."""
    if not isinstance(container, dict) or container.get("restartCount") or container.get("lastState"):
        return False
    state = container.get("state")
    termination = state.get("terminated") if isinstance(state, dict) else None
    return _is_container_healthy(container) or (
        isinstance(termination, dict) and termination.get("exitCode") == 0 and not termination.get("message")
    )


def list_pod_containers(pod: KubeObject) -> tuple[Container, ...]:
    """Return the containers of a pod with their statuses, init containers first.

    A status without a spec is included too.
    """
    containers: list[Container] = []
    for spec_key, status_key, is_init in (
        ("initContainers", "initContainerStatuses", True),
        ("containers", "containerStatuses", False),
    ):
        statuses = {
            container_status.get_text("name"): container_status
            for container_status in pod.get_children("status", status_key)
        }
        specs = pod.get_children("spec", spec_key)
        containers += [
            Container(spec, statuses.pop(spec.get_text("name"), JsonView({})), is_init, pod) for spec in specs
        ]
        containers += [Container(JsonView({}), status, is_init, pod) for status in statuses.values()]
    return tuple(containers)


def _list_probe_paths(probe: JsonView) -> list[str]:
    """Return the path of an HTTP probe, or the paths of the URLs in a probe's command."""
    if http_get := probe.get_child("httpGet"):
        return ["/" + http_get.get_text("path").removeprefix("/")]
    command = " ".join(probe.get_string_list("exec", "command"))
    return [url["path"] or "/" for url in _URL_PATTERN.finditer(command)]
