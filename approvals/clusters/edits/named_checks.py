"""Runs the checks of the named actions on the fields that an edit changes.

In an open namespace, what such a check would refuse is a harm on the card instead.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from functools import partial

from interlock.approvals.clusters.edits.field_rules import WORKLOADS
from interlock.approvals.clusters.field_checks import (
    get_desired_replicas,
    get_replica_limits,
    require_former_image,
    require_labels_unused_by_selectors,
    require_restartable_workload,
    require_settable_replicas,
    require_valid_replica_limits,
)
from interlock.approvals.clusters.workloads import reject_paused_rollout
from interlock.approvals.contract.context import ActionContext, ObservedState
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.assessment.checks.replicas import iter_surge
from interlock.core.assessment.documents import get_image, list_all_containers, list_pod_specs
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.core.clusters.pod_template import get_pod_spec, get_pod_template
from interlock.core.errors import BadInput, NotFound

_AUTOSCALERS = "horizontalpodautoscalers.autoscaling"
_RESTART_PATH = ("metadata", "annotations", RESTARTED_AT_ANNOTATION)
Check = Callable[[], None]
"""Raises BadInput as the named action does."""


def run_field_checks(
    resource: str, observed: ObservedState, after: KubeObject, context: ActionContext
) -> None:
    """Raise BadInput if a check refuses the edit. In an open namespace, only a list of images can."""
    if not context.edits.is_open(after.namespace):
        for _, check in _iter_checks(resource, observed.object, after, context):
            check()
    elif not context.edits.image_prefixes:
        return
    _require_known_images(observed, after, context)


def list_check_harms(
    resource: str, before: KubeObject, after: KubeObject, context: ActionContext
) -> tuple[ChangeFinding, ...]:
    """Return a harm for each check that would refuse the edit, if its namespace is open."""
    if not context.edits.is_open(after.namespace):
        return ()
    harms = _list_surge_harms(resource, before, after)
    for name, check in _iter_checks(resource, before, after, context):
        if name == "replicas" and not before.uid:  # A first count may lie beside an autoscaler.
            continue
        try:
            check()
        except BadInput as error:
            text = f"This may not work as asked: {error.message}."
            harms.append(
                ChangeFinding(rule="no-effect", level="review", subject=str(after), text=text, key=name)
            )
    return tuple(harms)


def _list_surge_harms(resource: str, before: KubeObject, after: KubeObject) -> list[ChangeFinding]:
    """Rate the pods of a new object, a Job or a ReplicaSet as `scale` would be rated, from at least one pod."""
    if before.uid and resource in WORKLOADS:  # The assessment compares these with their running pods.
        return []
    text = f"Makes {after} run {count_declared_pods(after):,} pods at once."
    surges = iter_surge(build_ref(after), count_declared_pods(before) or 1, count_declared_pods(after))
    return [
        ChangeFinding(rule=surge.rule, level=surge.level, subject=str(after), text=text, key=surge.key)
        for surge in surges
    ]


def count_declared_pods(subject: KubeObject) -> int:
    """Return how many pods a workload, a Job or an autoscaler asks for at once."""
    spec = subject.get_child("spec", "jobTemplate", "spec") or subject.get_child("spec")
    for key in ("replicas", "parallelism", "minReplicas"):
        if (count := spec.get_int(key)) is not None:
            return count
    return len(list_pod_specs(subject))


def _iter_checks(
    resource: str, before: KubeObject, after: KubeObject, context: ActionContext
) -> Iterator[tuple[str, Check]]:
    """Yield the checks of the fields that differ, each with its name."""
    replicas = get_desired_replicas(after)
    if get_desired_replicas(before) != replicas:
        yield "replicas", partial(require_settable_replicas, before, replicas, context)
    if resource == _AUTOSCALERS and get_replica_limits(before) != get_replica_limits(after):
        yield "limits", partial(require_valid_replica_limits, before, *get_replica_limits(after))
    old_template = get_pod_template(before)
    new_template = get_pod_template(after)
    if resource in WORKLOADS and old_template.raw != new_template.raw:
        yield "paused", partial(reject_paused_rollout, after)
        if old_template.get_text(*_RESTART_PATH) != new_template.get_text(*_RESTART_PATH):
            yield "restart", partial(require_restartable_workload, before)
    if resource == "pods" and before.uid and before.labels != after.labels:
        changed_keys = {key for key, _ in before.labels.items() ^ after.labels.items()}
        yield "labels", partial(require_labels_unused_by_selectors, before, changed_keys, context)
    account = get_pod_spec(after).get_text("serviceAccountName")
    if account and account != get_pod_spec(before).get_text("serviceAccountName"):
        yield "account", partial(_require_existing_account, after.namespace, account, context)


def _require_existing_account(namespace: str, name: str, context: ActionContext) -> None:
    """A dry run accepts a template whose pods can never be created."""
    try:
        context.cluster.get("serviceaccounts", name, namespace)
    except NotFound:
        raise BadInput(f"there is no ServiceAccount {namespace}/{name}, so no pod could start") from None


def _require_known_images(observed: ObservedState, after: KubeObject, context: ActionContext) -> None:
    """Raise BadInput for an image, at any depth, that the object neither has nor had, and no prefix allows."""
    current_images = {
        get_image(container.spec) for container in list_all_containers(observed.object).values()
    }
    for container in list_all_containers(after).values():
        image = get_image(container.spec)
        if not image or image in current_images or image.startswith(tuple(context.edits.image_prefixes)):
            continue
        try:
            require_former_image(observed.object, observed.related_objects, container.name, image)
        except BadInput as error:
            if context.edits.is_open(after.namespace):
                error.hint = (
                    f"approvals.edits.image_prefixes allows only {', '.join(context.edits.image_prefixes)}; "
                    "add this image's prefix, or empty the list so that the signers judge each image"
                )
            raise
