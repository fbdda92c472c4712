"""Extracts the queryable attributes of each kind of object.

This is the only place where fields get their everyday names.

A value is a string, a number, a boolean or a list of strings. An attribute that an object does not have is
omitted, never guessed. To support a new kind, add one function and one line in `_ATTRIBUTE_EXTRACTORS`.
"""

from __future__ import annotations

from collections.abc import Callable, Mapping
from datetime import datetime

from pydantic import JsonValue

from interlock.core.clock import format_short_age, format_time
from interlock.core.clusters.objects import KubeObject, get_owning_workload_name
from interlock.core.clusters.pod_status import TERMINAL_PHASES, compute_pod_status
from interlock.core.clusters.pod_template import get_pod_template
from interlock.core.clusters.rules.ingresses import list_service_routes
from interlock.core.clusters.rules.placement import format_node_status
from interlock.core.clusters.rules.pod_resources import sum_pod_amount
from interlock.core.formats.image_names import split_image_name
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.kubernetes.claimed_gpus import ClaimedGpus, count_devices
from interlock.tools.sources.kubernetes.columns import (
    build_config_map_cells,
    build_service_cells,
    get_job_status,
    list_container_images,
    list_node_pressure_conditions,
    list_node_roles,
    list_node_taints,
)
from interlock.tools.sources.kubernetes.features import list_missing_container_settings
from interlock.tools.sources.kubernetes.objects import list_secret_key_names

GPU_RESOURCE_NAMES = ("nvidia.com/gpu", "amd.com/gpu", "gpu.intel.com/i915")
Attributes = dict[str, JsonValue]
_DEFAULT_CLASS_ANNOTATION = "storageclass.kubernetes.io/is-default-class"


def extract_object_attributes(kube_object: KubeObject, now: datetime) -> Attributes:
    """Return all attributes of an object that have a value."""
    kind_attributes = _ATTRIBUTE_EXTRACTORS.get(kube_object.resource, _extract_generic_attributes)(
        kube_object
    )
    return {
        key: value
        for key, value in {**extract_metadata_attributes(kube_object, now), **kind_attributes}.items()
        if value is not None
    }


def add_claimed_gpus(
    attributes: Attributes, kube_object: KubeObject, claimed_gpus: ClaimedGpus
) -> Attributes:
    """Count the GPUs of claims too. A node may offer the same GPUs through a device plugin."""
    count = attributes.get("gpus")
    count = count if isinstance(count, int) else 0
    if kube_object.resource == "pods":
        count += count_devices(claimed_gpus.find_pod_devices(kube_object))
    elif kube_object.resource == "nodes":
        count = max(count, count_devices(claimed_gpus.find_node_devices(kube_object.name)))
    return {**attributes, "gpus": count} if count else attributes


def list_attribute_names(resource: str) -> list[str]:
    """Return the attributes that an object of this resource can have."""
    extract_attributes = _ATTRIBUTE_EXTRACTORS.get(resource, _extract_generic_attributes)
    names = ["name", "namespace", "created", "age", "minutes", *extract_attributes(KubeObject({}, resource))]
    return [*names, "endpoints"] if resource == "services" else names


def extract_metadata_attributes(kube_object: KubeObject, now: datetime) -> Attributes:
    """Return the attributes that come from any object's metadata: name, namespace, creation time and age."""
    attributes: Attributes = {"name": kube_object.name, "namespace": kube_object.namespace}
    if kube_object.created_at:
        age_minutes = int((now - kube_object.created_at).total_seconds() // 60)
        attributes |= {
            "created": format_time(kube_object.created_at),
            "age": format_short_age(now, kube_object.created_at),
            "minutes": age_minutes,
        }
    return attributes


def extract_image_tags(image_names: list[str]) -> list[str]:
    """Return the tags of the images.

    An image without a tag gives `latest`, and an image with a digest is skipped.
    """
    return [name.version for name in map(split_image_name, image_names) if not name.digest]


def _extract_pod_attributes(pod: KubeObject) -> Attributes:
    status = compute_pod_status(pod)
    termination_reasons = [
        container_status.get_text("lastState", "terminated", "reason")
        for container_status in pod.get_children("status", "containerStatuses")
    ]
    termination_reasons += [
        container_status.get_text("state", "terminated", "reason")
        for container_status in pod.get_children("status", "containerStatuses")
    ]
    phase = pod.get_text("status", "phase")
    all_ready = status.ready == status.total and status.total > 0
    return {
        "status": status.status_text,
        "phase": phase,
        "finished": phase in TERMINAL_PHASES,
        "ready": None if phase == "Succeeded" else all_ready and phase != "Failed",
        "containers ready": f"{status.ready}/{status.total}",
        "restarts": status.restarts,
        "node": pod.get_text("spec", "nodeName") or None,
        "owner": get_owning_workload_name(pod) or None,
        "ended by": [reason for reason in dict.fromkeys(termination_reasons) if reason],
        "gpus": int(
            sum(sum_pod_amount(pod.get_child("spec"), f"requests.{name}") for name in GPU_RESOURCE_NAMES)
        )
        or None,
        **_extract_pod_template_attributes(pod),
    }


def _count_gpus(resources: JsonView) -> int:
    """Count the NVIDIA, AMD and Intel GPUs in a resource map.

    For an extended resource, the limit is also the request.
    """
    return sum(int(text) for name in GPU_RESOURCE_NAMES if (text := resources.get_text(name)).isdecimal())


def _extract_pod_template_attributes(pod_or_template: JsonView) -> Attributes:
    image_names = list_container_images(pod_or_template)
    service_account = pod_or_template.get_text("spec", "serviceAccountName")
    return {
        "image": list(image_names),
        "tag": list(extract_image_tags(image_names)),
        "service account": service_account or None,
        "missing": list(list_missing_container_settings(pod_or_template)),
    }


def _extract_workload_attributes(workload: KubeObject) -> Attributes:
    desired_count = workload.get_int("spec", "replicas")
    desired_count = 1 if desired_count is None else desired_count
    ready_count = workload.get_int("status", "readyReplicas") or 0
    if workload.resource == "daemonsets.apps":
        desired_count = workload.get_int("status", "desiredNumberScheduled") or 0
        ready_count = workload.get_int("status", "numberReady") or 0
    return {
        "replicas": desired_count,
        "ready replicas": ready_count,
        "ready": ready_count >= desired_count,
        **_extract_pod_template_attributes(workload.get_child("spec", "template")),
    }


def _extract_node_attributes(node: KubeObject) -> Attributes:
    return {
        "status": format_node_status(node),
        "ready": node.has_condition("Ready"),
        "cordoned": bool(node.get_bool("spec", "unschedulable")),
        "version": node.get_text("status", "nodeInfo", "kubeletVersion") or None,
        "kernel": node.get_text("status", "nodeInfo", "kernelVersion") or None,
        "roles": list(list_node_roles(node)),
        "pressure": list(list_node_pressure_conditions(node)),
        "gpus": _count_gpus(node.get_child("status", "allocatable")) or None,
        "taint": list_node_taints(node),
    }


def _extract_job_attributes(job: KubeObject) -> Attributes:
    completion_time = job.get_time("status", "completionTime")
    return {
        "status": get_job_status(job),
        "owner": get_owning_workload_name(job) or None,
        "completed at": format_time(completion_time) if completion_time else None,
        **_extract_pod_template_attributes(job.get_child("spec", "template")),
    }


def _extract_cron_job_attributes(cron_job: KubeObject) -> Attributes:
    return {
        "schedule": cron_job.get_text("spec", "schedule"),
        "time zone": cron_job.get_text("spec", "timeZone") or None,
        "suspended": bool(cron_job.get_bool("spec", "suspend")),
        "last run": cron_job.get_text("status", "lastScheduleTime") or None,
        **_extract_pod_template_attributes(get_pod_template(cron_job)),
    }


def _extract_service_attributes(service: KubeObject) -> Attributes:
    cells = build_service_cells(service)
    return {"type": cells["type"] or None, "ports": cells["ports"], "selector": cells["selector"]}


def _extract_ingress_attributes(ingress: KubeObject) -> Attributes:
    routes = sorted(list_service_routes(ingress), key=lambda route: route.is_default)
    return {
        "hosts": [rule.get_text("host") or "*" for rule in ingress.get_children("spec", "rules")],
        "backend": [*dict.fromkeys(f"{ingress.namespace}/{route.service}" for route in routes)],
    }


def _extract_volume_claim_attributes(claim: KubeObject) -> Attributes:
    size = claim.get_text("status", "capacity", "storage") or claim.get_text(
        "spec", "resources", "requests", "storage"
    )
    return {
        "status": claim.get_text("status", "phase"),
        "bound": claim.get_text("status", "phase") == "Bound",
        "size": size or None,
        "storage class": claim.get_text("spec", "storageClassName") or None,
        "volume": claim.get_text("spec", "volumeName") or None,
    }


def _extract_persistent_volume_attributes(volume: KubeObject) -> Attributes:
    claim = volume.get_child("spec", "claimRef")
    return {
        "status": volume.get_text("status", "phase"),
        "bound": volume.get_text("status", "phase") == "Bound",
        "size": volume.get_text("spec", "capacity", "storage") or None,
        "storage class": volume.get_text("spec", "storageClassName") or None,
        "claim": f"{claim.get_text('namespace')}/{claim.get_text('name')}" if claim else None,
    }


def _extract_autoscaler_attributes(autoscaler: KubeObject) -> Attributes:
    max_replicas, current_replicas = (
        autoscaler.get_int("spec", "maxReplicas"),
        autoscaler.get_int("status", "currentReplicas"),
    )
    target = autoscaler.get_child("spec", "scaleTargetRef")
    return {
        "target": f"{target.get_text('kind')} {target.get_text('name')}",
        "minimum": autoscaler.get_int("spec", "minReplicas"),
        "maximum": max_replicas,
        "replicas": current_replicas,
        "at maximum": current_replicas is not None
        and max_replicas is not None
        and current_replicas >= max_replicas,
    }


def _extract_quota_attributes(quota: KubeObject) -> Attributes:
    used = quota.get_string_map("status", "used")
    hard_limits = quota.get_string_map("status", "hard") or quota.get_string_map("spec", "hard")
    return {
        "used": [
            f"{name} {used.get(name, '?')} of {hard_limit}"
            for name, hard_limit in sorted(hard_limits.items())
        ]
    }


def _extract_secret_attributes(secret: KubeObject) -> Attributes:
    return {"type": secret.get_text("type") or None, "keys": list(list_secret_key_names(secret))}


def _extract_storage_class_attributes(storage_class: KubeObject) -> Attributes:
    return {
        "default": storage_class.annotations.get(_DEFAULT_CLASS_ANNOTATION) == "true",
        "type": storage_class.get_text("provisioner"),
    }


def _extract_generic_attributes(kube_object: KubeObject) -> Attributes:
    return {"status": kube_object.get_text("status", "phase") or None}


_ATTRIBUTE_EXTRACTORS: Mapping[str, Callable[[KubeObject], Attributes]] = {
    "pods": _extract_pod_attributes,
    "deployments.apps": _extract_workload_attributes,
    "statefulsets.apps": _extract_workload_attributes,
    "daemonsets.apps": _extract_workload_attributes,
    "jobs.batch": _extract_job_attributes,
    "cronjobs.batch": _extract_cron_job_attributes,
    "nodes": _extract_node_attributes,
    "services": _extract_service_attributes,
    "ingresses.networking.k8s.io": _extract_ingress_attributes,
    "persistentvolumeclaims": _extract_volume_claim_attributes,
    "persistentvolumes": _extract_persistent_volume_attributes,
    "horizontalpodautoscalers.autoscaling": _extract_autoscaler_attributes,
    "resourcequotas": _extract_quota_attributes,
    "secrets": _extract_secret_attributes,
    "configmaps": build_config_map_cells,
    "storageclasses.storage.k8s.io": _extract_storage_class_attributes,
}
