"""Finds objects that the API server would refuse, that lose data, or that gain exposure or privileges."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from interlock.core.assessment.cluster import (
    POD_OWNER_KINDS,
    ClusterChange,
    Harm,
    get_claim_size,
    get_pod_labels,
    list_containers,
    map_container_ports,
)
from interlock.core.clusters.objects import JsonView, KubeObject, ObjectRef
from interlock.core.clusters.pod_template import get_pod_spec
from interlock.core.clusters.quantities import parse_quantity
from interlock.core.clusters.selectors import matches_label_selector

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
_KEEPING_ANNOTATIONS = {
    "helm.sh/resource-policy": "keep",
    "argocd.argoproj.io/sync-options": "Prune=false",
    "kustomize.toolkit.fluxcd.io/prune": "disabled",
}
_REMOVED_VERSIONS = (
    "extensions/v1beta1", "apps/v1beta1", "apps/v1beta2", "batch/v1beta1", "policy/v1beta1", "autoscaling/v2beta1",
    "autoscaling/v2beta2", "rbac.authorization.k8s.io/v1beta1",
)  # fmt: skip


def check_declarations(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions():
        for check in (_iter_pod_faults, _iter_container_faults, _iter_privileges, _iter_object_faults):
            old_harms = set(check(ref, before))
            yield from (harm for harm in check(ref, after) if harm not in old_harms)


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
    ports = map_container_ports(list_containers(workload))
    for container in list_containers(workload):
        for section in ("requests", "limits"):
            for resource, value in container.get_child("resources", section).raw.items():
                amount = parse_quantity(value)
                if value and (amount is None or (resource == "memory" and 0 < amount < 2**20)):
                    yield Harm(
                        "invalid", ref, f"{section}.{resource} has a wrong unit in {value}", str(value)
                    )
        for probe in ("readinessProbe", "livenessProbe", "startupProbe"):
            port = "".join(
                container.get_text(probe, method, "port") for method in ("httpGet", "tcpSocket", "grpc")
            )
            if port and port not in ports and (ports or not port.isdigit()):
                text = f"its {probe} uses port {port}, which no container declares"
                yield Harm("wrong-port", ref, text, port, "review" if port.isdigit() else "stop")


def _iter_mappings(value: object) -> Iterator[JsonView]:
    """Yield the mappings at any depth, because each kind keeps its pods and containers in another place."""
    if isinstance(value, list):
        for element in value:
            yield from _iter_mappings(element)
    elif isinstance(value, Mapping):
        yield JsonView(value)
        yield from _iter_mappings(list(value.values()))


def _list_pod_privileges(spec: JsonView) -> list[str]:
    """Return the privileges that a pod spec or a container asks for."""
    privileges = [name for name in ("hostNetwork", "hostPID", "hostIPC") if spec.get_bool(name)]
    host_paths = (volume.get_text("hostPath", "path") for volume in spec.get_children("volumes"))
    privileges += [f"the node's path {path}" for path in host_paths if path]
    security = spec.get_child("securityContext")
    if security.get_bool("privileged"):
        privileges.append("a privileged container")
    if security.get_int("runAsUser") == 0:
        privileges.append("the root user")
    capabilities = security.get_string_list("capabilities", "add")
    privileges += [f"the capability {name}" for name in capabilities if name != "NET_BIND_SERVICE"]
    return privileges


def _iter_privileges(ref: ObjectRef, declaration: KubeObject) -> Iterator[Harm]:
    specs = _iter_mappings(declaration.raw)
    privileges = [privilege for spec in specs for privilege in _list_pod_privileges(spec)]
    if declaration.get_text("roleRef", "name") == "cluster-admin":
        privileges += [
            f"cluster-admin for {entry.get_text('name')}" for entry in declaration.get_children("subjects")
        ]
    for rule in declaration.get_children("rules"):
        if "*" in rule.get_string_list("verbs"):
            privileges += [f"every verb on {name}" for name in rule.get_string_list("resources")]
    return (Harm("privileged", ref, f"gains {name}", name, "review") for name in privileges)


def _iter_object_faults(ref: ObjectRef, declaration: KubeObject) -> Iterator[Harm]:
    if (version := declaration.get_text("apiVersion")) in _REMOVED_VERSIONS:
        yield Harm("invalid", ref, f"Kubernetes 1.26 and later do not serve {version}")
    if ref.kind == "Service" and declaration.get_text("spec", "type") == "LoadBalancer":
        annotations = declaration.annotations.items()
        is_internal = any(
            "internal" in f"{name} {value}".lower() and value != "false" for name, value in annotations
        )
        ranges = declaration.get_string_list("spec", "loadBalancerSourceRanges")
        if not is_internal and (not ranges or "0.0.0.0/0" in ranges):
            yield Harm("public", ref, "gets a load balancer that accepts every address", level="review")


def check_fixed_fields(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions():
        if not before or not after or _RECREATING_ANNOTATIONS & after.annotations.keys():
            continue
        fields = _FIXED_FIELDS.get(ref.kind, ())
        if before.get_bool("immutable"):
            fields = ("data", "binaryData")
        for field in fields:
            path = field.split(".")
            if after.get_value(*path) in (None, before.get_value(*path)):
                continue
            live_objects = change.live.list_objects(ref.kind, ref.namespace)
            current = before if live_objects is None else live_objects.get(ref)
            if current and current.get_value(*path) != after.get_value(*path):
                yield Harm("immutable", ref, f"{field} cannot change on an existing object")


def check_storage(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions("PersistentVolumeClaim", "PersistentVolume", "Namespace"):
        is_kept = any(
            value in before.annotations.get(name, "") for name, value in _KEEPING_ANNOTATIONS.items()
        )
        if not after and not is_kept:
            yield Harm("data-lost", ref, "is removed, so a sync that prunes deletes it with what it holds")
        size = get_claim_size(after)
        if not before or not size or size == get_claim_size(before):
            continue
        current = change.live.find_object(ref) or before
        class_ref = ObjectRef("StorageClass", "", current.get_text("spec", "storageClassName"))
        if size < get_claim_size(current):
            yield Harm("immutable", ref, "a volume cannot shrink")
        elif size > get_claim_size(current):
            storage_class = change.after.find_object(class_ref)
            if storage_class and not storage_class.get_bool("allowVolumeExpansion"):
                yield Harm("immutable", ref, f"{class_ref} does not let a volume grow")
