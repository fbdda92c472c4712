"""Selects the logs of a recording.

By default these are the current and previous logs of unhealthy pods and of a few Ready pods of each workload.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView

LogSelection = Literal["workloads", "troubled", "all", "none"]
MAX_HEALTHY_PODS_PER_OWNER = 3
"""Number of healthy pods per owner whose logs the `workloads` selection records.

A diagnosis reads the same number.
"""
STATUS_FIELDS = ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses")
CONTAINER_FIELDS = ("initContainers", "containers", "ephemeralContainers")


@dataclass(frozen=True)
class LogTarget:
    """One container log to record."""

    namespace: str
    pod: str
    container: str
    previous: bool

    @property
    def path(self) -> str:
        """The path of this log's file in the recording."""
        return f"{self.namespace}/{self.pod}/{self.container}{'.previous' if self.previous else ''}.log"


def select_logs_to_record(pods: list[KubeObject], selection: LogSelection) -> Iterator[LogTarget]:
    """Yield the logs to record, in the order of the pods."""
    healthy_counts: Counter[tuple[str, object]] = Counter()
    for pod in pods if selection != "none" else ():
        owner = (pod.namespace, pod.controller or pod.name)
        is_unhealthy = is_pod_unhealthy(pod)
        healthy_counts[owner] += not is_unhealthy
        if (
            selection == "all"
            or is_unhealthy
            or (selection == "workloads" and healthy_counts[owner] <= MAX_HEALTHY_PODS_PER_OWNER)
        ):
            yield from _iter_pod_log_targets(pod)


def is_pod_unhealthy(pod: KubeObject) -> bool:
    """Return whether a pod has restarted, or has neither succeeded nor is both running and ready."""
    phase = pod.get_text("status", "phase")
    if any(status.get_int("restartCount") for status in _list_container_statuses(pod)):
        return True
    return phase != "Succeeded" and not (phase == "Running" and pod.has_condition("Ready"))


def _iter_pod_log_targets(pod: KubeObject) -> Iterator[LogTarget]:
    statuses_by_name = {status.get_text("name"): status for status in _list_container_statuses(pod)}
    for field in CONTAINER_FIELDS:
        for container in pod.get_children("spec", field):
            name = container.get_text("name")
            status = statuses_by_name.get(name, JsonView({}))
            if _has_container_started(status) or (not status and pod.get_text("spec", "nodeName")):
                yield LogTarget(pod.namespace, pod.name, name, previous=False)
            if _has_previous_container_run(status):
                yield LogTarget(pod.namespace, pod.name, name, previous=True)


def _has_container_started(status: JsonView) -> bool:
    return any(
        status.get_value("state", state) is not None for state in ("running", "terminated")
    ) or _has_previous_container_run(status)


def _has_previous_container_run(status: JsonView) -> bool:
    return bool(status.get_value("lastState", "terminated") or status.get_int("restartCount"))


def _list_container_statuses(pod: KubeObject) -> list[JsonView]:
    return [status for field in STATUS_FIELDS for status in pod.get_children("status", field)]
