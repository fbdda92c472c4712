"""Finds the pod template of each kind of workload, and the objects that a pod spec refers to."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass
from typing import Literal

from interlock.core.formats.json_view import JsonView

Usage = Literal["environment", "volume", "image_pull", "service_account"]


@dataclass(frozen=True)
class Reference:
    """One use of a ConfigMap, Secret, claim or service account. `key` is '' where all keys are used."""

    kind: str
    name: str
    usage: Usage
    key: str = ""
    optional: bool = False


def get_pod_template(workload: JsonView) -> JsonView:
    """Return the pod template of a workload of any kind. The view is empty if the workload has none."""
    return workload.get_child("spec", "jobTemplate", "spec", "template") or workload.get_child(
        "spec", "template"
    )


def get_pod_spec(workload: JsonView) -> JsonView:
    """Return the spec in a workload's pod template."""
    return get_pod_template(workload).get_child("spec")


def list_spec_containers(pod_spec: JsonView) -> list[JsonView]:
    """Return the containers of a pod spec, followed by its init containers."""
    return [*pod_spec.get_children("containers"), *pod_spec.get_children("initContainers")]


def list_claim_names(pod_spec: JsonView) -> list[str]:
    """Return the names of the PersistentVolumeClaims among a pod spec's volumes."""
    volumes = pod_spec.get_children("volumes")
    return [name for volume in volumes if (name := volume.get_text("persistentVolumeClaim", "claimName"))]


def collect_secret_names(pod_spec: JsonView, *usages: Usage) -> set[str]:
    """Return the names of the Secrets that a pod spec uses in one of these ways."""
    references = list_pod_spec_references(pod_spec)
    return {entry.name for entry in references if entry.kind == "Secret" and entry.usage in usages}


def map_container_ports(containers: Iterable[JsonView]) -> dict[str, str]:
    """Return each declared port's number, by its name and by its number."""
    ports = (port for container in containers for port in container.get_children("ports"))
    return {
        name: port.get_text("containerPort")
        for port in ports
        for key in ("name", "containerPort")
        if (name := port.get_text(key))
    }


def list_pod_spec_references(pod_spec: JsonView) -> list[Reference]:
    """Return the objects that a pod spec refers to, without duplicate references."""
    return [reference for reference in dict.fromkeys(_iter_pod_spec_references(pod_spec)) if reference.name]


def list_config_references(pod_spec: JsonView) -> list[Reference]:
    """Return the ConfigMaps and Secrets that the containers read, as variables or as files."""
    return [
        reference
        for reference in list_pod_spec_references(pod_spec)
        if reference.kind in ("ConfigMap", "Secret") and reference.usage != "image_pull"
    ]


def _iter_pod_spec_references(pod_spec: JsonView) -> Iterator[Reference]:
    keys = ("initContainers", "containers", "ephemeralContainers")
    for container in (container for key in keys for container in pod_spec.get_children(key)):
        variables = [variable for variable in container.get_children("env") if "valueFrom" in variable.raw]
        for kind, field in (("ConfigMap", "configMap"), ("Secret", "secret")):
            for source in container.get_children("envFrom"):
                yield _parse_object_reference(kind, source.get_child(f"{field}Ref"), "environment")
            for variable in variables:
                yield _parse_object_reference(
                    kind, variable.get_child("valueFrom", f"{field}KeyRef"), "environment"
                )
    for volume in pod_spec.get_children("volumes"):
        yield Reference(
            "PersistentVolumeClaim", volume.get_text("persistentVolumeClaim", "claimName"), "volume"
        )
        for source in (volume, *volume.get_children("projected", "sources")):
            yield _parse_object_reference("ConfigMap", source.get_child("configMap"), "volume")
            yield _parse_object_reference("Secret", source.get_child("secret"), "volume")
        for driver in map(volume.get_child, volume.raw.keys() - {"secret"}):
            # A driver's credentials, such as those of `csi`, `azureFile` or `iscsi`.
            name = driver.get_text("secretName") or driver.get_text("secretRef", "name")
            yield Reference("Secret", name or driver.get_text("nodePublishSecretRef", "name"), "volume")
    for secret in pod_spec.get_children("imagePullSecrets"):
        yield Reference("Secret", secret.get_text("name"), "image_pull")
    yield Reference("ServiceAccount", pod_spec.get_text("serviceAccountName") or "default", "service_account")


def _parse_object_reference(kind: str, selector: JsonView, usage: Usage) -> Reference:
    name = selector.get_text("secretName") or selector.get_text("name")
    return Reference(kind, name, usage, selector.get_text("key"), bool(selector.get_bool("optional")))
