"""Computes the status that kubectl shows for a pod, with its ready and restart counts, from the raw object.

The rules follow the documentation of `kubectl get pods`. A container's waiting or exit reason takes
precedence over the pod's phase. Init containers take precedence over regular containers, and deletion takes
precedence over both. Sidecars (init containers that always restart) are included in the ready count.
"""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.formats.json_view import JsonView

HEALTHY_STATUSES = frozenset({"Running", "Completed", "Succeeded"})


TERMINAL_PHASES = frozenset({"Succeeded", "Failed"})
"""Phases after which none of a pod's containers runs again."""


@dataclass(frozen=True)
class PodStatus:
    """A pod's status and container counts, as shown in one row of a table."""

    status_text: str
    ready: int
    total: int
    restarts: int

    @property
    def is_healthy(self) -> bool:
        """Whether the status is a healthy one and, for a running pod, all containers are ready."""
        return self.status_text in HEALTHY_STATUSES and (
            self.ready == self.total or self.status_text != "Running"
        )


def has_pod_ended(pod: JsonView) -> bool:
    """Return whether the pod is in a terminal phase."""
    return pod.get_text("status", "phase") in TERMINAL_PHASES


def compute_pod_status(pod: JsonView) -> PodStatus:
    """Compute the status of a pod as kubectl shows it."""
    sidecars = {
        container.get_text("name")
        for container in pod.get_children("spec", "initContainers")
        if container.get_text("restartPolicy") == "Always"
    }
    total = len(pod.get_children("spec", "containers")) or len(
        pod.get_children("status", "containerStatuses")
    )
    init_counts = _summarize_init_containers(pod, sidecars)
    if init_counts.status_text and not pod.has_condition("Initialized"):
        status_text, ready, restarts = init_counts.status_text, init_counts.ready, init_counts.restarts
    else:
        main_counts = _summarize_main_containers(pod)
        status_text, ready, restarts = (
            main_counts.status_text,
            init_counts.ready + main_counts.ready,
            init_counts.sidecar_restarts + main_counts.restarts,
        )
    return PodStatus(
        _get_deletion_status(pod) or status_text or _get_pod_phase_or_reason(pod),
        ready,
        total + len(sidecars),
        restarts,
    )


@dataclass(frozen=True)
class _ContainerCounts:
    status_text: str
    ready: int
    restarts: int
    sidecar_restarts: int = 0


def _summarize_init_containers(pod: JsonView, sidecars: set[str]) -> _ContainerCounts:
    status_text, ready, restarts, sidecar_restarts = "", 0, 0, 0
    statuses = pod.get_children("status", "initContainerStatuses")
    for index, status in enumerate(statuses):
        restarts += status.get_int("restartCount") or 0
        if status.get_text("name") in sidecars:
            sidecar_restarts += status.get_int("restartCount") or 0
            if status.get_bool("started"):
                ready += bool(status.get_bool("ready"))
                continue
        status_text = _format_init_container_status(
            status, index, len(pod.get_children("spec", "initContainers")) or len(statuses)
        )
        if status_text:
            break
    return _ContainerCounts(status_text, ready, restarts, sidecar_restarts)


def _format_init_container_status(status: JsonView, index: int, total: int) -> str:
    terminated, waiting_reason = (
        status.get_child("state", "terminated"),
        status.get_text("state", "waiting", "reason"),
    )
    if terminated:
        return f"Init:{_format_termination_reason(terminated)}" if terminated.get_int("exitCode") else ""
    if waiting_reason and waiting_reason != "PodInitializing":
        return f"Init:{waiting_reason}"
    return f"Init:{index}/{total}"


def _summarize_main_containers(pod: JsonView) -> _ContainerCounts:
    status_text, ready, restarts = "", 0, 0
    for status in reversed(pod.get_children("status", "containerStatuses")):
        restarts += status.get_int("restartCount") or 0
        terminated, waiting_reason = (
            status.get_child("state", "terminated"),
            status.get_text("state", "waiting", "reason"),
        )
        if waiting_reason or terminated:
            status_text = waiting_reason or _format_termination_reason(terminated)
        elif status.get_bool("ready") and "running" in status.get_child("state").raw:
            ready += 1
    if status_text == "Completed" and ready:
        status_text = "Running" if pod.has_condition("Ready") else "NotReady"
    return _ContainerCounts(status_text, ready, restarts)


def _format_termination_reason(terminated: JsonView) -> str:
    if terminated.get_text("reason"):
        return terminated.get_text("reason")
    signal = terminated.get_int("signal")
    return f"Signal:{signal}" if signal else f"ExitCode:{terminated.get_int('exitCode') or 0}"


def _get_deletion_status(pod: JsonView) -> str:
    if not pod.get_text("metadata", "deletionTimestamp"):
        return ""
    if pod.get_text("status", "reason") == "NodeLost":
        return "Unknown"
    return "" if has_pod_ended(pod) else "Terminating"


def _get_pod_phase_or_reason(pod: JsonView) -> str:
    for condition in pod.get_children("status", "conditions"):
        if condition.get_text("type") == "PodScheduled" and condition.get_text("reason") == "SchedulingGated":
            return "SchedulingGated"
    return pod.get_text("status", "reason") or pod.get_text("status", "phase") or "Unknown"
