"""One stream of what the cluster said in words: event messages, reasons of waiting containers, system log lines.

The same fact arrives through different channels in different recordings; a check that reads this stream finds it in
whichever channel there is.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import Literal

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.diagnose.findings.readiness import unready_since
from interlock.tools.diagnose.inputs.context import DiagnosisContext
from interlock.tools.diagnose.model import the_events, the_object
from interlock.tools.tool import ToolCall

Channel = Literal["status", "event", "log"]
_TELLING_NORMAL = frozenset({"Killing", "Preempted", "TaintManagerEviction", "NodeNotReady"})


@dataclass(frozen=True)
class Signal:
    """One thing said about an object. `first`, `last` and `count` are as the channel gives them."""

    channel: Channel
    text: str
    reason: str
    about: ObjectRef
    workload: ObjectRef
    first: datetime | None
    last: datetime | None
    count: int
    need: ToolCall
    container: str = ""
    speaker: str = ""

    @property
    def said(self) -> str:
        """Reason and text in one, for matching."""
        return f"{self.reason}: {self.text}"


def signals(scene: DiagnosisContext) -> tuple[Signal, ...]:
    """Every signal of the scene, oldest channel entry first; what stands in a pod's status comes first."""
    return (*_from_statuses(scene), *_from_events(scene), *_from_replicasets(scene), *_from_logs(scene))


def _from_statuses(scene: DiagnosisContext) -> Iterator[Signal]:
    for pod in scene.pods:
        if pod.well:
            continue
        need = the_object(pod.ref)
        for container in pod.containers:
            if container.waiting:
                yield Signal(
                    "status", container.message, container.waiting, pod.ref, pod.workload,
                    unready_since(pod), scene.now, 1, need, container.name,
                )  # fmt: skip
            ended = container.ended
            if ended.text("message"):
                at = ended.time("finishedAt")
                yield Signal(
                    "status", ended.text("message"), ended.text("reason"), pod.ref, pod.workload, at, at, 1, need,
                    container.name,
                )  # fmt: skip
        said = pod.raw.text("status", "message")
        reason = pod.raw.text("status", "reason")
        if said or reason:
            at = pod.raw.time("status", "startTime")
            yield Signal("status", said, reason, pod.ref, pod.workload, at, at, 1, need)
        scheduled = pod.condition("PodScheduled")
        if scheduled.text("status") == "False":
            at = scheduled.time("lastTransitionTime") or pod.raw.created
            yield Signal(
                "status", scheduled.text("message"), scheduled.text("reason"), pod.ref, pod.workload, at, scene.now,
                1, need,
            )  # fmt: skip


def _from_events(scene: DiagnosisContext) -> Iterator[Signal]:
    for event in scene.events:
        if not event.warning and event.reason not in _TELLING_NORMAL:
            continue
        yield Signal(
            "event", event.message, event.reason, event.about, scene.workload_of(event.about), event.first,
            event.last, event.count, the_events(event.about), _container(event.raw.text("involvedObject", "fieldPath")),
        )  # fmt: skip


def _from_replicasets(scene: DiagnosisContext) -> Iterator[Signal]:
    """Why a ReplicaSet lacks pods now. Its events say the same, but the API server keeps them for an hour only."""
    for ref, raw in scene.replicasets.items():
        failure = raw.condition("ReplicaFailure")
        lacking = (raw.number("spec", "replicas") or 0) > (raw.number("status", "replicas") or 0)
        if lacking and failure.text("status") == "True":
            yield Signal(
                "status", failure.text("message"), failure.text("reason"), ref, scene.workload_of(ref),
                failure.time("lastTransitionTime"), scene.now, 1, the_object(ref),
            )  # fmt: skip


def _from_logs(scene: DiagnosisContext) -> Iterator[Signal]:
    for line in scene.lines:
        if line.source == "store" and line.workload and line.warns:
            about = ObjectRef("Pod", line.workload.namespace, line.pod) if line.pod else line.workload
            yield Signal(
                "log",
                line.text,
                "",
                about,
                line.workload,
                line.at,
                line.at,
                1,
                line.shown_by(line.body[:60]),
                speaker=line.service or line.pod,
            )


def _container(field_path: str) -> str:
    return field_path.partition("{")[2].rpartition("}")[0]
