"""One workload as its object says: how many pods are ready, image, version, strategy, labels, settings."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from functools import cached_property

from interlock.agent.builtin.facts.calls import CompletedCall, Fact
from interlock.agent.builtin.question.inquiry import Inquiry
from interlock.agent.citations.sentences import quoted_line
from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef

GET, LIST = "kubernetes_get", "kubernetes_list"
_READY = {
    "Deployment": (("status", "readyReplicas"), ("spec", "replicas")),
    "StatefulSet": (("status", "readyReplicas"), ("spec", "replicas")),
    "DaemonSet": (("status", "numberReady"), ("status", "desiredNumberScheduled")),
}
_TEAM = ("team", "owner", "squad", "owned-by", "contact", "maintainer", "slack", "oncall", "on-call", "pager")


@dataclass(frozen=True)
class PodRow:
    """A pod as the list of pods shows it."""

    name: str
    namespace: str
    status: str
    ready: bool
    restarts: int
    node: str
    image: str


@dataclass(frozen=True)
class WorkloadFacts:
    """An object and its pods."""

    inquiry: Inquiry
    named: ObjectRef

    @cached_property
    def call(self) -> CompletedCall:
        """The object itself."""
        item = self.named
        return self.inquiry.calls.read(GET, kind=item.kind.lower(), name=item.name, namespace=item.namespace)

    @property
    def object(self) -> KubeObject:
        """Its fields."""
        return KubeObject(self.call.data.raw)

    @property
    def found(self) -> bool:
        """Whether it could be read."""
        return self.call.evidence is not None

    @property
    def ready(self) -> int | None:
        """How many of its pods are ready; None for a kind without replicas."""
        paths = _READY.get(self.named.kind)
        return (self.object.number(*paths[0]) or 0) if paths and self.found else None

    @property
    def wanted(self) -> int | None:
        """How many pods it wants."""
        paths = _READY.get(self.named.kind)
        if not paths or not self.found:
            return None
        number = self.object.number(*paths[1])
        return 1 if number is None else number

    @property
    def well(self) -> bool:
        """Whether all the pods it wants are ready."""
        return self.ready is not None and self.ready == self.wanted

    @property
    def rolled_out(self) -> bool:
        """Whether all its pods are ready and of the newest template, as `kubectl rollout status` tells."""
        status = self.object.node("status")
        updated = status.number("updatedReplicas")
        if updated is None:
            updated = status.number("updatedNumberScheduled")
        if updated is None and status.number("replicas") and self.wanted and self._runs_only_older:
            return False  # the field is left out while no new pod exists
        if updated is None or not self.well:
            return self.well
        return (self.wanted or 0) <= updated and (status.number("replicas") or 0) <= updated

    @property
    def _runs_only_older(self) -> bool:
        """Whether every ready pod runs another image than the template names."""
        return bool(self.served_by) and self.version not in self.served_by

    @property
    def served_by(self) -> tuple[str, ...]:
        """The versions of the pods that are ready."""
        images = dict.fromkeys(pod.image for pod in self.pods if pod.ready and pod.image)
        return tuple(dict.fromkeys(_tag(image) for image in images))

    @property
    def paused(self) -> bool:
        """Whether somebody made it rest: scaled to 0, suspended, cordoned, a rollout on hold."""
        spec = self.object.node("spec")
        flags = ("suspend", "unschedulable", "paused")
        return self.wanted == 0 or any(spec.flag(name) for name in flags)

    @property
    def template(self) -> JsonView:
        """Its pod template."""
        item = self.object
        return item.node("spec", "jobTemplate", "spec", "template") or item.node("spec", "template") or item

    @property
    def containers(self) -> list[JsonView]:
        """The containers of its template."""
        return self.template.nodes("spec", "containers")

    @property
    def image(self) -> str:
        """The image of its first container."""
        return self.containers[0].text("image") if self.containers else ""

    @property
    def version(self) -> str:
        """The tag of that image; '' for a digest."""
        return _tag(self.image)

    @cached_property
    def _listing(self) -> CompletedCall | None:
        selector = self.object.strings("spec", "selector", "matchLabels")
        if not selector:
            return None
        labels = ",".join(f"{key}={value}" for key, value in sorted(selector.items()))
        return self.inquiry.calls.read(
            LIST, kind="pods", namespace=self.named.namespace, labels=labels, limit=500
        )

    @property
    def pods(self) -> list[PodRow]:
        """Its pods."""
        return [_row(row) for row in self._listing.rows] if self._listing else []

    @cached_property
    def started(self) -> datetime | None:
        """When the first of its pods was made: what it reads only at its start is as it was then."""
        first = next(iter(self.pods), None)
        pod = ObjectRef("Pod", first.namespace, first.name) if first else None
        return WorkloadFacts(self.inquiry, pod).object.created if pod else None

    @property
    def listed(self) -> tuple[Fact, ...]:
        """The lines of the list of its pods."""
        call = self._listing
        return tuple(call.fact(quoted_line(line)) for line in call.lines[1:]) if call and call.rows else ()

    def fact(self, path: str) -> Fact | None:
        """The line of the object that begins with this path."""
        line = next((line for line in self.call.lines if line.startswith(f"{path}: ")), None)
        subject = self.call.evidence.subject if self.call.evidence else ""
        return self.call.fact(f"{subject or self.named}: {line}") if line else None

    def facts(self, *paths: str) -> tuple[Fact, ...]:
        """Those lines that exist."""
        return tuple(fact for path in paths if (fact := self.fact(path)))

    def readiness(self) -> tuple[Fact, ...]:
        """The lines that say how many are ready."""
        paths = _READY.get(self.named.kind, ())
        return self.facts(*(".".join(path) for path in paths))

    def told(self, *words: str) -> dict[str, str]:
        """Labels and annotations whose key holds one of these words."""
        item = self.object
        every = {**item.annotations, **item.labels}
        return {k: v for k, v in every.items() if any(w in k.rpartition("/")[2].lower() for w in words) and v}

    def team(self) -> dict[str, str]:
        """What its labels and annotations say of people."""
        return self.told(*_TEAM)


def _row(row: JsonView) -> PodRow:
    ready = row.text("ready")
    have, _, want = ready.partition("/")
    images = row.names("images") or row.names("image") or [row.text("image")]
    return PodRow(
        row.text("name"), row.text("namespace"), row.text("status"), ready == "true" or (have == want and have != "0"),
        row.number("restarts") or 0, row.text("node"), images[0],
    )  # fmt: skip


def _tag(image: str) -> str:
    return image.partition("@")[0].rpartition("/")[2].partition(":")[2]
