"""Describes how a workload uses a ConfigMap, a Secret, a PersistentVolumeClaim or a ServiceAccount."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.pod_template import Usage, get_pod_spec, list_pod_spec_references

POD_TEMPLATE_KINDS = (
    "deployments.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "cronjobs.batch",
    "jobs.batch",
)
OTHER_SECRET_USERS = ("ingresses.networking.k8s.io", "gateways.gateway.networking.k8s.io", "serviceaccounts")
"""The kinds without pods whose references to a Secret are read."""
_USAGE_PHRASES: dict[Usage, str] = {
    "service_account": "to run under",
    "volume": "as a volume",
    "image_pull": "to pull images",
    "environment": "in the environment",
}


def has_listed_owner(kube_object: KubeObject, listed_keys: set[tuple[str, str]]) -> bool:
    """Return whether the object's owner is in `listed_keys`, a set of (kind, name) pairs.

    If the owner is a ReplicaSet, its Deployment counts too.
    """
    owner = kube_object.controller
    if owner is None:
        return False
    kind, name = owner
    return owner in listed_keys or (
        kind == "ReplicaSet" and ("Deployment", name.rpartition("-")[0]) in listed_keys
    )


def describe_object_usage(referrer: KubeObject, kind: str, name: str) -> str:
    """Describe how the referrer refers to an object of its namespace. Return '' if it does not."""
    if referrer.resource in OTHER_SECRET_USERS:
        return dict(_iter_secret_usages(referrer)).get(name, "") if kind == "Secret" else ""
    pod_spec = referrer.get_child("spec") if referrer.resource == "pods" else get_pod_spec(referrer)
    usages = {
        reference.usage
        for reference in list_pod_spec_references(pod_spec)
        if (reference.kind, reference.name) == (kind, name)
    }
    if kind == "PersistentVolumeClaim" and _is_claim_from_template(referrer, name):
        usages.add("volume")
    return " and ".join(phrase for usage, phrase in _USAGE_PHRASES.items() if usage in usages)


def _iter_secret_usages(referrer: KubeObject) -> Iterator[tuple[str, str]]:
    """Yield the name and the usage of each Secret that an Ingress, Gateway or ServiceAccount names."""
    yield from ((entry.get_text("secretName"), "for TLS") for entry in referrer.get_children("spec", "tls"))
    for listener in referrer.get_children("spec", "listeners"):
        for reference in listener.get_children("tls", "certificateRefs"):
            if reference.get_text("kind") in ("", "Secret") and reference.get_text("namespace") in (
                "",
                referrer.namespace,
            ):
                yield reference.get_text("name"), "for TLS"
    for key, usage in (("secrets", "for its pods"), ("imagePullSecrets", "to pull images")):
        yield from ((entry.get_text("name"), usage) for entry in referrer.get_children(key))


def _is_claim_from_template(referrer: KubeObject, claim_name: str) -> bool:
    """Return whether Kubernetes gives this name to a claim of a StatefulSet, or of a pod's ephemeral volume."""
    prefix, _, ordinal = claim_name.rpartition("-")
    return any(
        ordinal.isdigit() and prefix == f"{template.get_text('metadata', 'name')}-{referrer.name}"
        for template in referrer.get_children("spec", "volumeClaimTemplates")
    ) or any(
        "ephemeral" in volume.raw and claim_name == f"{referrer.name}-{volume.get_text('name')}"
        for volume in referrer.get_children("spec", "volumes")
    )
