"""Kubernetes objects as typed facts: what their fields say, and the lines of evidence that show it."""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Literal

from interlock.agent.context.calls import Fact
from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef
from interlock.tools.kubernetes.objects import object_text
from interlock.tools.kubernetes.texts import configs_named

_COUNTS = {
    "Deployment": (("status", "readyReplicas"), ("spec", "replicas")),
    "StatefulSet": (("status", "readyReplicas"), ("spec", "replicas")),
    "DaemonSet": (("status", "numberReady"), ("status", "desiredNumberScheduled")),
}
_TEAM = ("team", "owner", "squad", "owned-by", "contact", "maintainer", "slack", "oncall", "on-call", "pager")
_TOOLS = ("kubernetes.io", "k8s.io", "helm.sh", "fluxcd.io", "cert-manager.io", "istio.io", "prometheus.io")
_PEOPLE = ("-by", "_by", ".by", "author", "deployer", "requester")
_CHANGE_CAUSE = "kubernetes.io/change-cause"
_NOTE_WORDS, _NAME_WORDS = 3, 4
RunState = Literal["succeeded", "failed", "running"]


@dataclass(frozen=True)
class Pod:
    """A pod as a list of pods shows it."""

    name: str
    namespace: str
    status: str
    ready: bool
    restarts: int
    node: str
    version: str
    fact: Fact


@dataclass(frozen=True)
class Annotation:
    """A label or an annotation that people wrote."""

    key: str
    value: str
    fact: Fact


@dataclass(frozen=True)
class CitedObject:
    """An object with the display id of its evidence; `display` is empty and `error` set when it could not be read."""

    ref: ObjectRef
    fields: KubeObject
    display: str = ""
    error: str = ""

    def facts(self, *paths: str) -> tuple[Fact, ...]:
        """Return a fact for each of these fields that is set."""
        lines = (self._shown[path] for path in paths if path in self._shown)
        return tuple(Fact(f"{self.fields}: {line}", (self.display,)) for line in lines)

    @cached_property
    def _shown(self) -> dict[str, str]:
        lines = object_text(dict(self.fields.raw)).split("\n")[1:] if self.display else []
        return {line.partition(": ")[0]: line for line in lines}

    @property
    def identity(self) -> tuple[Fact, ...]:
        """A fact that shows that the object exists."""
        return self.facts("metadata.creationTimestamp") or self.facts(*list(self._shown)[:1])

    @property
    def ready(self) -> int | None:
        """The number of ready pods; None for a kind without replicas."""
        paths = _COUNTS.get(self.ref.kind)
        return (self.fields.number(*paths[0]) or 0) if paths and self.display else None

    @property
    def wanted(self) -> int | None:
        """The number of pods that it wants; None for a kind without replicas."""
        if self.ready is None:
            return None
        number = self.fields.number(*_COUNTS[self.ref.kind][1])
        return 1 if number is None else number

    @property
    def readiness(self) -> tuple[Fact, ...]:
        """The facts behind `ready` and `wanted`."""
        return self.facts(*(".".join(path) for path in _COUNTS.get(self.ref.kind, ()))) or self.identity

    @property
    def paused(self) -> bool:
        """Whether it is scaled to 0, suspended or cordoned."""
        return self.wanted == 0 or any(self.fields.flag("spec", key) for key in ("suspend", "unschedulable"))

    @property
    def template(self) -> JsonView:
        """Its pod template; of a pod, the pod."""
        spec = self.fields.node("spec")
        return spec.node("jobTemplate", "spec", "template") or spec.node("template") or self.fields

    @property
    def containers(self) -> list[JsonView]:
        """The containers of its template."""
        return self.template.nodes("spec", "containers")

    def container_facts(self, *paths: str) -> tuple[Fact, ...]:
        """Return the facts of these fields of its first container."""
        name = self.containers[0].text("name") if self.containers else ""
        prefixes = ("spec", "spec.template.spec", "spec.jobTemplate.spec.template.spec")
        return self.facts(*(f"{prefix}.containers[{name}].{path}" for prefix in prefixes for path in paths))

    @property
    def version(self) -> str:
        """The tag of its first container's image; '' for a digest."""
        return tag_of(self.containers[0].text("image")) if self.containers else ""

    @property
    def references(self) -> frozenset[ObjectRef]:
        """The ConfigMaps and Secrets that its template names."""
        secrets = [volume.text("secret", "secretName") for volume in self.template.nodes("spec", "volumes")]
        for container in self.containers:
            secrets += [entry.text("secretRef", "name") for entry in container.nodes("envFrom")]
            secrets += [entry.text("valueFrom", "secretKeyRef", "name") for entry in container.nodes("env")]
        names = {"Secret": secrets, "ConfigMap": list(configs_named(self.template))}
        return frozenset(
            ObjectRef(kind, self.ref.namespace, name) for kind in names for name in names[kind] if name
        )

    @property
    def note(self) -> Annotation | None:
        """The annotation in which somebody explains it; of a paused object, else its change cause."""
        notes = [
            each
            for each in self._annotations("annotations")
            if len(each.value.split()) >= _NOTE_WORDS
            and each.value.lstrip()[0] not in "{[<"
            and not any(word in each.key for word in _TEAM)
        ]
        cause = self.fields.annotations.get(_CHANGE_CAUSE)
        facts = self.facts(f"metadata.annotations.{_CHANGE_CAUSE}") if self.paused else ()
        return next(iter(notes), Annotation("change-cause", cause, facts[0]) if cause and facts else None)

    @property
    def owners(self) -> list[Annotation]:
        """The labels and annotations that name a team or who is on call."""
        every = (*self._annotations("labels"), *self._annotations("annotations"))
        return [each for each in every if any(word in each.key.lower() for word in _TEAM)]

    @property
    def people(self) -> list[Annotation]:
        """The annotations that name who did something, such as `cordoned-by`."""
        return [
            each
            for each in self._annotations("annotations")
            if each.key.endswith(_PEOPLE) and len(each.value.split()) <= _NAME_WORDS
        ]

    def _annotations(self, group: str) -> list[Annotation]:
        return [
            Annotation(key.rpartition("/")[2], value, fact)
            for key, value in self.fields.strings("metadata", group).items()
            if value and (key.endswith("/description") or not key.partition("/")[0].endswith(_TOOLS))
            for fact in self.facts(f"metadata.{group}.{key}")
        ]


@dataclass(frozen=True)
class Run:
    """One run of a job."""

    ref: ObjectRef
    state: RunState
    start: datetime | None
    end: datetime | None
    facts: tuple[Fact, ...]
    timed_out: bool = False


def run_of(job: CitedObject) -> Run:
    """Return how a Job ended."""
    fields = job.fields
    succeeded = fields.has_condition("Complete") or (
        fields.number("status", "succeeded") and not fields.number("status", "active")
    )
    return Run(
        job.ref,
        "failed" if fields.has_condition("Failed") else "succeeded" if succeeded else "running",
        fields.time("status", "startTime") or fields.created,
        fields.time("status", "completionTime"),
        job.facts("status.startTime", "status.completionTime", "status.succeeded", "status.failed")
        or job.identity,
        fields.condition("Failed").text("reason") == "DeadlineExceeded",
    )


def pod_of(row: JsonView, fact: Fact) -> Pod:
    """Return the pod in a row of `kubernetes_list`."""
    ready, _, total = row.text("ready").partition("/")
    return Pod(
        row.text("name"),
        row.text("namespace"),
        row.text("status"),
        ready == total != "0",
        row.number("restarts") or 0,
        row.text("node"),
        tag_of(next(iter(row.names("images")), "")),
        fact,
    )


def tag_of(image: str) -> str:
    """Return the tag of an image; '' when it has none."""
    return image.partition("@")[0].rpartition("/")[2].partition(":")[2]
