"""The ConfigMaps and Secrets that a workload's pod template names."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef
from interlock.tools.diagnose.inputs.context import DiagnosisContext


@dataclass(frozen=True)
class Reference:
    """One use of a ConfigMap or Secret; `key` is '' where all keys are used."""

    kind: str
    name: str
    key: str = ""
    mounted: bool = False
    """Whether it is a file. A variable is read only when a container starts."""


def pod_spec(workload: JsonView) -> JsonView:
    """The spec of the pods of a workload of any kind."""
    return (workload.node("spec", "jobTemplate", "spec") or workload.node("spec")).node("template", "spec")


def references(scene: DiagnosisContext, workload: ObjectRef) -> list[Reference]:
    """What the template names, each once."""
    raw = scene.workloads.get(workload)
    return [each for each in dict.fromkeys(_named(pod_spec(raw))) if each.name] if raw else []


def referenced(scene: DiagnosisContext, workload: ObjectRef, kind: str) -> list[KubeObject]:
    """The objects of one kind among them, as far as they can be read."""
    names = {each.name for each in references(scene, workload) if each.kind == kind}
    listed = scene.if_seen(f"{kind.lower()}s", workload.namespace) if names else ()
    return [item for item in listed if item.name in names]


def _named(spec: JsonView) -> Iterator[Reference]:
    for container in (*spec.nodes("initContainers"), *spec.nodes("containers")):
        for kind, field in (("ConfigMap", "configMap"), ("Secret", "secret")):
            yield from (
                Reference(kind, each.text(f"{field}Ref", "name")) for each in container.nodes("envFrom")
            )
            keys = (each.node("valueFrom", f"{field}KeyRef") for each in container.nodes("env"))
            yield from (Reference(kind, key.text("name"), key.text("key")) for key in keys)
    for volume in spec.nodes("volumes"):
        for source in (volume, *volume.nodes("projected", "sources")):
            yield Reference("ConfigMap", source.text("configMap", "name"), mounted=True)
            yield Reference(
                "Secret", source.text("secret", "secretName") or source.text("secret", "name"), mounted=True
            )
