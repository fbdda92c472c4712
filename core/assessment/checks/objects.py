"""Finds objects that the API server would refuse, or that their readers could not use."""

from __future__ import annotations

import tomllib
from collections import deque
from collections.abc import Iterator

import yaml

from interlock.core.assessment.cluster import (
    POD_OWNER_KINDS,
    ClusterChange,
    Harm,
    get_pod_labels,
    list_containers,
)
from interlock.core.assessment.documents import pair_containers
from interlock.core.assessment.model import FindingLevel
from interlock.core.assessment.validity.faults import is_filled_in_later
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec, map_container_ports
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.documents import BoundedLoader, load_json
from interlock.core.formats.json_view import JsonView
from interlock.core.formats.placeholders import is_known

PROBES = ("readinessProbe", "livenessProbe", "startupProbe")
_FIXED_FIELDS = {
    "Deployment": ("spec.selector",),
    "DaemonSet": ("spec.selector",),
    "StatefulSet": (
        "spec.selector",
        "spec.serviceName",
        "spec.volumeClaimTemplates",
        "spec.podManagementPolicy",
    ),
    "Job": ("spec.template",),
    "Service": ("spec.clusterIP",),
    "PersistentVolumeClaim": ("spec.storageClassName", "spec.accessModes", "spec.volumeMode"),
    "StorageClass": ("provisioner", "parameters", "reclaimPolicy", "volumeBindingMode"),
    "RoleBinding": ("roleRef",),
    "ClusterRoleBinding": ("roleRef",),
}
_RECREATING_ANNOTATIONS = {"helm.sh/hook", "argocd.argoproj.io/hook", "kustomize.toolkit.fluxcd.io/force"}
_REMOVED_VERSIONS = {
    "1.26": (
        "extensions/v1beta1", "apps/v1beta1", "apps/v1beta2", "batch/v1beta1", "policy/v1beta1", "autoscaling/v2beta1",
        "autoscaling/v2beta2", "rbac.authorization.k8s.io/v1beta1", "apiextensions.k8s.io/v1beta1",
        "apiregistration.k8s.io/v1beta1", "scheduling.k8s.io/v1beta1 PriorityClass", "discovery.k8s.io/v1beta1",
        "node.k8s.io/v1beta1", "networking.k8s.io/v1beta1 Ingress", "networking.k8s.io/v1beta1 IngressClass",
        "storage.k8s.io/v1beta1 StorageClass", "storage.k8s.io/v1beta1 CSIDriver",
        "admissionregistration.k8s.io/v1beta1 MutatingWebhookConfiguration",
        "admissionregistration.k8s.io/v1beta1 ValidatingWebhookConfiguration", "flowcontrol.apiserver.k8s.io/v1beta1",
    ),
    "1.29": ("flowcontrol.apiserver.k8s.io/v1beta2",),
    "1.32": ("flowcontrol.apiserver.k8s.io/v1beta3",),
}  # fmt: skip
"""The versions that a release no longer serves. A kind is named where newer kinds use the same version."""


def check_declarations(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions():
        for check in (_iter_pod_faults, _iter_container_faults, _iter_object_faults):
            old_harms = set(check(ref, before))
            yield from (harm for harm in check(ref, after) if harm not in old_harms)
        if ref.kind in POD_OWNER_KINDS:
            yield from _iter_wrong_probe_ports(ref, before, after)


def _iter_pod_faults(ref: ObjectRef, workload: KubeObject) -> Iterator[Harm]:
    if ref.kind not in POD_OWNER_KINDS or not get_pod_spec(workload):
        return
    if not matches_label_selector(workload.get_child("spec", "selector"), get_pod_labels(workload)):
        yield Harm("invalid", ref, "its selector does not match the labels of its own pods")
    volumes = {volume.get_text("name") for volume in get_pod_spec(workload).get_children("volumes")}
    volumes.update(
        claim.get_text("metadata", "name") for claim in workload.get_children("spec", "volumeClaimTemplates")
    )
    for container in list_containers(workload):
        for mount in container.get_children("volumeMounts"):
            if (name := mount.get_text("name")) not in volumes:
                yield Harm("invalid", ref, f"mounts the volume {name}, which it does not declare", name)
        for variable in container.get_children("env"):
            if isinstance(variable.get_value("value"), int | float):
                name = variable.get_text("name")
                yield Harm("invalid", ref, f"the value of {name} needs quotes", name)


def _iter_container_faults(ref: ObjectRef, workload: KubeObject) -> Iterator[Harm]:
    for container in list_containers(workload):
        for section in ("requests", "limits"):
            for resource, value in container.get_child("resources", section).raw.items():
                if is_filled_in_later(value):
                    continue
                amount = parse_quantity(value)
                if value and (amount is None or (resource == "memory" and 0 < amount < 2**20)):
                    yield Harm(
                        "invalid", ref, f"{section}.{resource} has a wrong unit in {value}", str(value)
                    )


def _iter_wrong_probe_ports(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    """A port may be open without being declared. So a number is a harm only where the probe had a declared port."""
    pod_ports = map_container_ports(list_containers(after))
    for old_container, container in pair_containers(before, after):
        old_ports = map_container_ports([old_container.spec] if old_container else [])
        ports = map_container_ports([container.spec])
        for probe in PROBES:
            port = get_probe_port(container.spec, probe)
            old_port = get_probe_port(old_container.spec, probe) if old_container else ""
            if not port or port in ports or is_filled_in_later(port):
                continue
            # A number reaches every container of the pod, but a name is looked up in the probe's own.
            if port.isdigit() and (not ports or port in pod_ports):
                continue
            if port == old_port and old_port not in old_ports:
                continue
            level: FindingLevel = "review" if old_port in old_ports else "note"
            text = f"its {probe} uses port {port}, which the container {container.name} does not declare"
            yield Harm("wrong-port", ref, text, port, level if port.isdigit() else "stop")


def get_probe_port(container: JsonView, probe: str) -> str:
    return "".join(container.get_text(probe, method, "port") for method in ("httpGet", "tcpSocket", "grpc"))


def _iter_object_faults(ref: ObjectRef, declaration: KubeObject) -> Iterator[Harm]:
    version = declaration.get_text("apiVersion")
    for release, versions in _REMOVED_VERSIONS.items():
        if version in versions or f"{version} {ref.kind}" in versions:
            yield Harm("invalid", ref, f"Kubernetes {release} and later do not serve {version}")


def check_fixed_fields(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions():
        if not before or not after or _RECREATING_ANNOTATIONS & after.annotations.keys():
            continue
        if after.get_text("metadata", "generateName") == ref.name:  # each deployment creates a new object
            continue
        fields = _FIXED_FIELDS.get(ref.kind, ())
        if before.get_bool("immutable"):
            fields = ("data", "binaryData")
        for field in fields:
            path = field.split(".")
            keeps_old_value = after.get_value(*path) is None and not before.get_children(*path)
            new_value = _read_stored_value(after, path)
            if keeps_old_value or new_value == _read_stored_value(before, path):
                continue
            live_objects = change.live.list_objects(ref.kind, ref.namespace)
            current = before if live_objects is None else live_objects.get(ref)
            if current and _read_stored_value(current, path) != new_value:
                yield Harm("immutable", ref, f"{field} cannot change on an existing object")


def _read_stored_value(kube_object: KubeObject, path: list[str]) -> object:
    """Return what the server compares. It fills in a claim template's type, status and volume mode."""
    if path[-1] != "volumeClaimTemplates":
        return kube_object.get_value(*path)
    claims = []
    for claim in kube_object.get_children(*path):
        metadata = {key: value for key, value in claim.get_child("metadata").raw.items() if value}
        spec = {"volumeMode": "Filesystem", **claim.get_child("spec").raw}
        claims.append((metadata, spec))
    return claims


def check_config_files(change: ClusterChange) -> Iterator[Harm]:
    """Find the values of a ConfigMap that were valid JSON, YAML or TOML, and no longer are."""
    for ref, before, after in change.iter_versions("ConfigMap"):
        old_texts = before.get_string_map("data")
        for key, text in after.get_string_map("data").items():
            old_text = old_texts.get(key, "")
            if text == old_text or not is_known(text):
                continue
            language = _find_language(key, old_text)
            if (
                language
                and not _can_parse(language, text)
                and (not old_text or _can_parse(language, old_text))
            ):
                sentence = f"Leaves {key} of the ConfigMap {ref.name} with text that is not valid {language}."
                yield Harm("invalid", ref, sentence, key)


def _find_language(key: str, old_text: str) -> str:
    if old_text.lstrip().startswith(("{", "[")) and _can_parse("JSON", old_text):
        return "YAML" if key.endswith((".yaml", ".yml")) else "JSON"
    if key.endswith((".yaml", ".yml")):
        return "YAML" if old_text else ""  # A new file may be a template for another program.
    return {"json": "JSON", "toml": "TOML"}.get(key.rpartition(".")[2], "") if "." in key else ""


def _can_parse(language: str, text: str) -> bool:
    try:
        if language == "JSON":
            load_json(text)
        elif language == "TOML":
            tomllib.loads(text)
        else:
            # Events neither build objects nor expand aliases.
            deque(yaml.parse(text, Loader=BoundedLoader), maxlen=0)
    except ValueError, RecursionError, yaml.YAMLError:
        return False
    return True
