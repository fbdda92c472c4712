"""The checks that belong to a field, whether a named action or an edit changes it."""

from __future__ import annotations

from collections.abc import Sequence

from interlock.approvals.clusters.label_grants import list_policy_peers
from interlock.approvals.clusters.rollouts import has_on_delete_strategy
from interlock.approvals.contract.context import ActionContext
from interlock.core.assessment.checks.replicas import MAX_REPLICAS
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.revisions import list_revisions
from interlock.core.clusters.selectors import list_selector_label_keys
from interlock.core.errors import BadInput, NotServed
from interlock.core.formats.json_view import JsonView

_POD_SELECTING_RESOURCES = (
    "services",
    "replicasets.apps",
    "statefulsets.apps",
    "daemonsets.apps",
    "jobs.batch",
    "poddisruptionbudgets.policy",
    "networkpolicies.networking.k8s.io",
)


def get_desired_replicas(workload: JsonView) -> int:
    """Return the replica count, or the server's default."""
    replicas = workload.get_int("spec", "replicas")
    return 1 if replicas is None else replicas


def require_settable_replicas(workload: KubeObject, replicas: int, context: ActionContext) -> None:
    """Raise BadInput if the count is too high, or an autoscaler would set it back."""
    if not 0 <= replicas <= MAX_REPLICAS:
        raise BadInput(f"{workload} may have 0 to {MAX_REPLICAS} replicas")
    autoscalers = context.cluster.list_objects("horizontalpodautoscalers.autoscaling", workload.namespace)
    for autoscaler in autoscalers.objects:
        scale_target = autoscaler.get_child("spec", "scaleTargetRef")
        is_target = (
            scale_target.get_text("kind") == workload.kind and scale_target.get_text("name") == workload.name
        )
        # An autoscaler ignores a workload with 0 replicas, but reverts any other count.
        if is_target and replicas and get_desired_replicas(workload):
            raise BadInput(f"{autoscaler} scales {workload}", hint="request hpa-limits in place of it")


def get_replica_limits(autoscaler: JsonView) -> tuple[int, int]:
    """Return an autoscaler's minimum, which is 1 by default, and its maximum."""
    minimum = autoscaler.get_int("spec", "minReplicas")
    return 1 if minimum is None else minimum, autoscaler.get_int("spec", "maxReplicas") or 0


def require_valid_replica_limits(autoscaler: KubeObject, minimum: int, maximum: int) -> None:
    """Raise BadInput unless the new limits are in order and in range."""
    if minimum > maximum:
        current_min, current_max = get_replica_limits(autoscaler)
        raise BadInput(
            f"{autoscaler}: the least would be more than the most",
            hint=f"it is {current_min} to {current_max} now",
        )
    if minimum < 1:
        raise BadInput(f"{autoscaler} needs at least 1 replica")
    if maximum > max(MAX_REPLICAS, get_replica_limits(autoscaler)[1]):
        raise BadInput(f"{autoscaler} may have at most {MAX_REPLICAS} replicas")


def map_images_by_container(template: JsonView) -> dict[str, str]:
    """Return the images of a pod template's containers and init containers."""
    containers = (
        *template.get_children("spec", "initContainers"),
        *template.get_children("spec", "containers"),
    )
    return {container.get_text("name"): container.get_text("image") for container in containers}


def collect_former_images(revision_objects: Sequence[KubeObject], container: str) -> set[str]:
    """Return the images that the kept revisions have for a container."""
    return {
        map_images_by_container(JsonView(revision.template)).get(container, "")
        for revision in list_revisions(revision_objects)
        if revision.number
    } - {""}


def require_former_image(
    workload: KubeObject, revision_objects: Sequence[KubeObject], container: str, image: str
) -> None:
    """Raise BadInput unless a kept revision has this image for the container."""
    former_images = collect_former_images(revision_objects, container)
    if image not in former_images:
        raise BadInput(
            f"no kept revision of {workload} has {image!r} for {container}",
            hint=f"kept: {', '.join(sorted(former_images)) or 'none'}; a new image comes by your pipeline, "
            "or by patch-object if the setting approvals.edits.image_prefixes allows it",
        )


def require_restartable_workload(workload: KubeObject) -> None:
    """Raise BadInput if a restart would replace no pod."""
    if has_on_delete_strategy(workload):
        raise BadInput(
            f"{workload} replaces no pod by itself (updateStrategy OnDelete)",
            hint="request delete-pod or restart-statefulset-pod for each",
        )


def require_labels_unused_by_selectors(pod: KubeObject, label_keys: set[str], context: ActionContext) -> None:
    """Raise BadInput if an object of the pod's namespace selects pods by one of these keys."""
    for kind in _POD_SELECTING_RESOURCES:
        try:
            selecting_objects = context.cluster.list_objects(kind, pod.namespace).objects
        except NotServed:
            continue
        for selecting_object in selecting_objects:
            conflicting_keys = label_keys & _collect_selector_keys(selecting_object)
            if conflicting_keys:
                raise BadInput(
                    f"{selecting_object} selects pods by {', '.join(sorted(conflicting_keys))}",
                    hint="use another key, or request patch-object in an open namespace",
                )


def _collect_selector_keys(selecting_object: KubeObject) -> set[str]:
    selectors = [
        selecting_object.get_child("spec", "selector"),
        selecting_object.get_child("spec", "podSelector"),
        *(peer.get_child("podSelector") for peer in list_policy_peers(selecting_object)),
    ]
    return _get_service_selector_keys(selecting_object).union(*map(list_selector_label_keys, selectors))


def _get_service_selector_keys(selecting_object: KubeObject) -> set[str]:
    """Return the selector keys of a Service, whose selector is a plain mapping.

    Return an empty set for other kinds.
    """
    return (
        set(selecting_object.get_string_map("spec", "selector"))
        if selecting_object.kind == "Service"
        else set()
    )
