"""Which logs a recording takes: of troubled pods and of some Ready pods of each workload, this run and the one before."""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Literal

from interlock.core.clusters.objects import JsonView, KubeObject
from interlock.core.redaction import Redactor

WhichLogs = Literal["workloads", "troubled", "all", "none"]
READY_PODS = 3
"""Healthy pods of one owner whose logs `workloads` takes: a diagnosis reads as many."""
STATUS_FIELDS = ("initContainerStatuses", "containerStatuses", "ephemeralContainerStatuses")
CONTAINER_FIELDS = ("initContainers", "containers", "ephemeralContainers")


@dataclass(frozen=True)
class WantedLog:
    """One container's log."""

    namespace: str
    pod: str
    container: str
    previous: bool

    @property
    def path(self) -> str:
        """Its file in the recording."""
        return f"{self.namespace}/{self.pod}/{self.container}{'.previous' if self.previous else ''}.log"


def wanted_logs(pods: list[KubeObject], which: WhichLogs) -> Iterator[WantedLog]:
    """The logs to take, in the order of the pods."""
    healthy: Counter[tuple[str, object]] = Counter()
    for pod in pods if which != "none" else ():
        owner = (pod.namespace, pod.controller or pod.name)
        troubled = is_troubled(pod)
        healthy[owner] += not troubled
        if which == "all" or troubled or (which == "workloads" and healthy[owner] <= READY_PODS):
            yield from _of_pod(pod)


def is_troubled(pod: KubeObject) -> bool:
    """Not ready (a finished pod need not be), restarted, pending or failed."""
    phase = pod.text("status", "phase")
    if any(status.number("restartCount") for status in _statuses(pod)):
        return True
    return phase != "Succeeded" and not (phase == "Running" and pod.has_condition("Ready"))


def _of_pod(pod: KubeObject) -> Iterator[WantedLog]:
    by_name = {status.text("name"): status for status in _statuses(pod)}
    for field in CONTAINER_FIELDS:
        for container in pod.nodes("spec", field):
            name = container.text("name")
            status = by_name.get(name, JsonView({}))
            if _started(status) or (not status and pod.text("spec", "nodeName")):
                yield WantedLog(pod.namespace, pod.name, name, previous=False)
            if _ran(status):
                yield WantedLog(pod.namespace, pod.name, name, previous=True)


def _started(status: JsonView) -> bool:
    return any(status.value("state", state) is not None for state in ("running", "terminated")) or _ran(
        status
    )


def _ran(status: JsonView) -> bool:
    return bool(status.value("lastState", "terminated") or status.number("restartCount"))


def _statuses(pod: KubeObject) -> list[JsonView]:
    return [status for field in STATUS_FIELDS for status in pod.nodes("status", field)]


def clean_log(text: str, redactor: Redactor) -> str:
    """A log without its secrets. Stamps are taken off meanwhile: they would hide a key that spans lines."""
    parts = [line.partition(" ") for line in text.split("\n")]
    cleaned = redactor.clean_text("\n".join(rest for _, _, rest in parts)).split("\n")
    if len(cleaned) != len(parts):
        return redactor.clean_text(text)
    return "\n".join(stamp + space + line for (stamp, space, _), line in zip(parts, cleaned, strict=True))
