"""Typed views of Kubernetes objects.

They give the field values together with the evidence lines that show those values.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime
from functools import cached_property
from typing import Literal

from interlock.agent.investigation.calls import Fact
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.kubernetes.objects import render_object_fields
from interlock.tools.sources.kubernetes.texts import iter_referenced_config_maps

_REPLICA_COUNT_PATHS = {
    "Deployment": (("status", "readyReplicas"), ("spec", "replicas")),
    "StatefulSet": (("status", "readyReplicas"), ("spec", "replicas")),
    "DaemonSet": (("status", "numberReady"), ("status", "desiredNumberScheduled")),
}
_OWNER_KEY_WORDS = (
    "team",
    "owner",
    "squad",
    "owned-by",
    "contact",
    "maintainer",
    "slack",
    "oncall",
    "on-call",
    "pager",
)
_TOOL_KEY_DOMAINS = (
    "kubernetes.io",
    "k8s.io",
    "helm.sh",
    "fluxcd.io",
    "cert-manager.io",
    "istio.io",
    "prometheus.io",
)
_CHANGE_CAUSE_KEY = "kubernetes.io/change-cause"
_MIN_NOTE_WORDS = 3
RunState = Literal["succeeded", "failed", "running"]


@dataclass(frozen=True)
class Annotation:
    """A label or an annotation that was written by a person, not by a tool."""

    key: str
    value: str
    fact: Fact


@dataclass(frozen=True)
class CitedObject:
    """A Kubernetes object with the display id of its evidence.

    If the object could not be read, `display` is empty and `error` gives the reason.
    """

    ref: ObjectRef
    fields: KubeObject
    display: str = ""
    error: str = ""

    def cite_fields(self, *paths: str) -> tuple[Fact, ...]:
        """Return a citable fact for each of the given field paths that is set."""
        lines = (self._evidence_lines_by_path[path] for path in paths if path in self._evidence_lines_by_path)
        return tuple(Fact(f"{self.fields}: {line}", (self.display,)) for line in lines)

    @cached_property
    def _evidence_lines_by_path(self) -> dict[str, str]:
        lines = render_object_fields(dict(self.fields.raw)).split("\n")[1:] if self.display else []
        return {line.partition(": ")[0]: line for line in lines}

    @property
    def existence_facts(self) -> tuple[Fact, ...]:
        """A fact that shows that the object exists."""
        return self.cite_fields("metadata.creationTimestamp") or self.cite_fields(
            *list(self._evidence_lines_by_path)[:1]
        )

    @property
    def ready(self) -> int | None:
        """The number of ready pods, or None for a kind without replicas or an object that was not read."""
        paths = _REPLICA_COUNT_PATHS.get(self.ref.kind)
        return (self.fields.get_int(*paths[0]) or 0) if paths and self.display else None

    @property
    def desired_replicas(self) -> int | None:
        """The desired number of pods, or None for a kind without replicas or an object that was not read."""
        if self.ready is None:
            return None
        replica_count = self.fields.get_int(*_REPLICA_COUNT_PATHS[self.ref.kind][1])
        return 1 if replica_count is None else replica_count

    @property
    def readiness_facts(self) -> tuple[Fact, ...]:
        """The facts that show the values of `ready` and `desired_replicas`."""
        return (
            self.cite_fields(*(".".join(path) for path in _REPLICA_COUNT_PATHS.get(self.ref.kind, ())))
            or self.existence_facts
        )

    @property
    def is_paused(self) -> bool:
        """Whether the object is scaled to 0, suspended or cordoned."""
        return self.desired_replicas == 0 or any(
            self.fields.get_bool("spec", key) for key in ("suspend", "unschedulable")
        )

    @property
    def template(self) -> JsonView:
        """The pod template of the object. For a pod, this is the pod itself."""
        spec = self.fields.get_child("spec")
        return spec.get_child("jobTemplate", "spec", "template") or spec.get_child("template") or self.fields

    @property
    def containers(self) -> list[JsonView]:
        """The containers of the pod template."""
        return self.template.get_children("spec", "containers")

    @property
    def config_references(self) -> frozenset[ObjectRef]:
        """The ConfigMaps and Secrets that the pod template refers to."""
        secrets = [
            volume.get_text("secret", "secretName")
            for volume in self.template.get_children("spec", "volumes")
        ]
        for container in self.containers:
            secrets += [
                env_source.get_text("secretRef", "name") for env_source in container.get_children("envFrom")
            ]
            secrets += [
                env_var.get_text("valueFrom", "secretKeyRef", "name")
                for env_var in container.get_children("env")
            ]
        names = {"Secret": secrets, "ConfigMap": list(iter_referenced_config_maps(self.template))}
        return frozenset(
            ObjectRef(kind, self.ref.namespace, name) for kind in names for name in names[kind] if name
        )

    @property
    def note(self) -> Annotation | None:
        """The annotation in which a person explains the object, or None.

        A paused object without one uses its change cause instead.
        """
        notes = [
            annotation
            for annotation in self._list_human_annotations()
            if len(annotation.value.split()) >= _MIN_NOTE_WORDS
            and annotation.value.lstrip()[0] not in "{[<"
            and not any(word in annotation.key for word in _OWNER_KEY_WORDS)
        ]
        cause = self.fields.annotations.get(_CHANGE_CAUSE_KEY)
        facts = self.cite_fields(f"metadata.annotations.{_CHANGE_CAUSE_KEY}") if self.is_paused else ()
        return next(iter(notes), Annotation("change-cause", cause, facts[0]) if cause and facts else None)

    def _list_human_annotations(self) -> list[Annotation]:
        return [
            Annotation(key.rpartition("/")[2], value, fact)
            for key, value in self.fields.annotations.items()
            if value
            and (key.endswith("/description") or not key.partition("/")[0].endswith(_TOOL_KEY_DOMAINS))
            for fact in self.cite_fields(f"metadata.annotations.{key}")
        ]


@dataclass(frozen=True)
class JobRun:
    """One run of a Kubernetes Job."""

    ref: ObjectRef
    state: RunState
    start: datetime | None
    facts: tuple[Fact, ...]


def parse_job_run(job: CitedObject) -> JobRun:
    """Read the state, start time and end time of a run from its Job object."""
    fields = job.fields
    succeeded = fields.has_condition("Complete") or (
        fields.get_int("status", "succeeded") and not fields.get_int("status", "active")
    )
    state: RunState
    if fields.has_condition("Failed"):
        state = "failed"
    elif succeeded:
        state = "succeeded"
    else:
        state = "running"
    return JobRun(
        job.ref,
        state,
        fields.get_time("status", "startTime") or fields.created_at,
        job.cite_fields("status.startTime", "status.completionTime", "status.succeeded", "status.failed")
        or job.existence_facts,
    )
