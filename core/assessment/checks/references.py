"""Finds references to an object, a key or a Service port that would not exist."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.assessment.cluster import ClusterChange, ClusterState, Harm
from interlock.core.clusters.objects import KubeObject, ObjectRef, get_scale_target
from interlock.core.clusters.pod_template import get_pod_spec, list_pod_spec_references
from interlock.core.clusters.rules.ingresses import list_service_routes
from interlock.core.formats.placeholders import is_known

_SECRET_NAME_PATHS = {
    "ExternalSecret": ("spec", "target", "name"),
    "SealedSecret": ("spec", "template", "metadata", "name"),
    "Certificate": ("spec", "secretName"),
}
_POD_INPUT_KINDS = ("ConfigMap", "Secret", "ServiceAccount", "PersistentVolumeClaim")
_USER_KINDS = {
    "Service": ("Ingress", "HTTPRoute"),
    "Secret": ("Ingress",),
    "Deployment": ("HorizontalPodAutoscaler",),
    "StatefulSet": ("HorizontalPodAutoscaler",),
    "Role": ("RoleBinding",),
}
_BUILT_IN_OBJECTS = (("ServiceAccount", "default"), ("ConfigMap", "kube-root-ca.crt"))
Link = tuple[ObjectRef, str]
"""An object, and the key or port that is needed of it, or ''."""


def check_references(change: ClusterChange) -> Iterator[Harm]:
    changed_targets = change.refs | {
        _get_generated_secret(before) for _, before, _ in change.iter_versions(*_SECRET_NAME_PATHS) if before
    }
    users = {ref: after for ref, _, after in change.iter_versions() if after}
    for target in sorted(changed_targets):
        if target.kind in _POD_INPUT_KINDS:
            users.update(change.after.list_workloads(target.namespace))
        for kind in _USER_KINDS.get(target.kind, ()):
            users.update(change.after.list_objects(kind, target.namespace))
    for ref, user in users.items():
        old_links = set(_iter_links(change.before.find_object(ref) or KubeObject({})))
        for link in dict.fromkeys(_iter_links(user)):
            target, key = link
            if not target.name or (target.kind, target.name) in _BUILT_IN_OBJECTS:
                continue
            if link in old_links and (
                target not in changed_targets or _describe_fault(change.before, target, key)
            ):
                continue
            if fault := _describe_fault(change.after, target, key):
                yield Harm("missing-reference", ref, fault)


def _describe_fault(state: ClusterState, ref: ObjectRef, key: str) -> str:
    target = state.find_object(ref)
    keys = _list_keys(target) if target else None
    if ref.kind == "Secret" and (generator := _find_secret_generator(state, ref)):
        keys = _list_generated_keys(generator) or keys
        if key and keys is None:
            state.live.gaps.append(f"the keys of {ref}, which a controller writes")
    elif state.is_missing(ref) or (target and _has_removed_owner(state, target)):
        return f"needs {ref}, which would not exist"
    if not key or keys is None or key in keys:
        return ""
    if not all(map(is_known, keys)):
        state.live.gaps.append(f"the keys of {ref} are unknown before deployment")
        return ""
    return f"needs {'port' if ref.kind == 'Service' else 'key'} {key} of {ref}, which would not have it"


def _has_removed_owner(state: ClusterState, target: KubeObject) -> bool:
    kind, name = target.controller or ("", "")
    owner = ObjectRef(kind, target.namespace, name)
    return owner in state.changed_refs and owner not in state.rendered


def _list_keys(target: KubeObject) -> set[str] | None:
    if target.kind == "Service":
        ports = target.get_children("spec", "ports")
        return {port.get_text(field) for port in ports for field in ("name", "port")} or None
    fields = ("data", "stringData", "binaryData")
    hidden_mappings = {text for field in fields if (text := target.get_text(field))}
    return hidden_mappings | {key for field in fields for key in target.get_child(field).raw}


def _get_generated_secret(generator: KubeObject) -> ObjectRef:
    name = generator.get_text(*_SECRET_NAME_PATHS[generator.kind]) or generator.name
    return ObjectRef("Secret", generator.namespace, name)


def _find_secret_generator(state: ClusterState, secret: ObjectRef) -> KubeObject | None:
    generators = [entry for ref, entry in state.rendered.items() if ref.kind in _SECRET_NAME_PATHS]
    if state.live.list_objects("Secret", secret.namespace) is None:
        generators += state.list_objects("ExternalSecret", secret.namespace).values()
    return next((entry for entry in generators if _get_generated_secret(entry) == secret), None)


def _list_generated_keys(generator: KubeObject) -> set[str]:
    """Return the declared keys, or none if the Secret can have others too."""
    spec = generator.get_child("spec")
    is_merged = spec.get_text("target", "creationPolicy") == "Merge"
    if is_merged or spec.get_value("dataFrom") or spec.get_value("target", "template"):
        return set()
    keys = {entry.get_text("secretKey") for entry in spec.get_children("data")}
    return keys.union(spec.get_child("encryptedData").raw, spec.get_child("template", "data").raw)


def _iter_links(user: KubeObject) -> Iterator[Link]:
    yield from _iter_pod_links(user)
    for claim in (
        [user] if user.kind == "PersistentVolumeClaim" else user.get_children("spec", "volumeClaimTemplates")
    ):
        if not claim.get_text("spec", "volumeName"):
            yield ObjectRef("StorageClass", "", claim.get_text("spec", "storageClassName")), ""
    if user.kind == "Ingress":
        yield from _iter_ingress_links(user)
    elif user.kind == "HorizontalPodAutoscaler":
        yield get_scale_target(user), ""
    elif user.get_text("roleRef", "kind") == "Role":
        yield ObjectRef("Role", user.namespace, user.get_text("roleRef", "name")), ""
    elif user.kind == "HTTPRoute":
        for rule in user.get_children("spec", "rules"):
            for backend in rule.get_children("backendRefs"):
                if backend.get_text("kind") in ("", "Service"):
                    namespace = backend.get_text("namespace") or user.namespace
                    yield ObjectRef("Service", namespace, backend.get_text("name")), backend.get_text("port")


def _iter_pod_links(workload: KubeObject) -> Iterator[Link]:
    spec = get_pod_spec(workload)
    for reference in list_pod_spec_references(spec):
        if not reference.optional:
            yield ObjectRef(reference.kind, workload.namespace, reference.name), reference.key
    yield ObjectRef("PriorityClass", "", spec.get_text("priorityClassName")), ""
    yield ObjectRef("RuntimeClass", "", spec.get_text("runtimeClassName")), ""
    mounts = [
        mount for entry in spec.get_children("containers") for mount in entry.get_children("volumeMounts")
    ]
    for volume in spec.get_children("volumes"):
        subpaths = [
            mount.get_text("subPath") for mount in mounts if mount.get_text("name") == volume.get_text("name")
        ]
        for kind, source in (
            ("ConfigMap", volume.get_child("configMap")),
            ("Secret", volume.get_child("secret")),
        ):
            if source and not source.get_bool("optional"):
                ref = ObjectRef(
                    kind, workload.namespace, source.get_text("secretName") or source.get_text("name")
                )
                keys = [entry.get_text("key") for entry in source.get_children("items")]
                yield from ((ref, key) for key in keys or subpaths)


def _iter_ingress_links(ingress: KubeObject) -> Iterator[Link]:
    yield ObjectRef("IngressClass", "", ingress.get_text("spec", "ingressClassName")), ""
    for route in list_service_routes(ingress):
        if route.port != "use-annotation":  # an action of the AWS load balancer controller
            yield ObjectRef("Service", ingress.namespace, route.service), route.port
    if not any(
        name.startswith(("cert-manager.io/", "kubernetes.io/tls-acme")) for name in ingress.annotations
    ):
        for entry in ingress.get_children("spec", "tls"):
            yield ObjectRef("Secret", ingress.namespace, entry.get_text("secretName")), ""
