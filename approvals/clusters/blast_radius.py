"""Computes the blast radius of a change: affected pods, remaining replicas, disruption budgets and
dependants.

All of it is read, never guessed.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.approvals.contract.context import ActionContext
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import Dependant
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.errors import NotServed
from interlock.core.text.wording import format_name_list


@dataclass(frozen=True)
class DisruptionBudget:
    """A PodDisruptionBudget that covers affected pods, and the number of disruptions that it allows now."""

    name: str
    allowed: int


@dataclass(frozen=True)
class BlastRadius:
    """The objects that a change affects.

    `replicas_left` is the number of pods that stay ready during the change in the worst case, or None if that
    does not apply.
    """

    pods: tuple[str, ...] = ()
    replicas_left: int | None = None
    budgets: tuple[DisruptionBudget, ...] = ()
    dependants: tuple[Dependant, ...] = ()
    notes: tuple[str, ...] = ()
    ended_count: int | None = None
    """How many of `pods` end, if a controller chooses which ones."""

    @property
    def pod_count(self) -> int:
        """The number of pods that end or are replaced, which the policy caps."""
        return len(self.pods) if self.ended_count is None else self.ended_count


def build_blast_radius(
    context: ActionContext,
    subject: KubeObject,
    pods: Sequence[KubeObject],
    *,
    replicas_left: int | None = None,
    notes: tuple[str, ...] = (),
) -> BlastRadius:
    """Build the blast radius of removing or replacing `pods`, which belong to `subject`."""
    cluster_name = context.cluster.name
    return BlastRadius(
        tuple(sorted(f"{pod.namespace}/{pod.name}" for pod in pods)),
        replicas_left,
        _find_matching_disruption_budgets(context, pods),
        tuple(context.relations.list_dependants(cluster_name, subject)),
        (*_describe_empty_dir_loss(pods), *notes),
    )


def _describe_empty_dir_loss(pods: Sequence[KubeObject]) -> tuple[str, ...]:
    """Name the emptyDir volumes on disk. No mount path proves that one is only scratch space."""
    volume_names = {
        volume.get_text("name")
        for pod in pods
        for volume in pod.get_children("spec", "volumes")
        if volume.get_value("emptyDir") is not None and not volume.get_text("emptyDir", "medium")
    }
    if not volume_names:
        return ()
    return (f"a pod that ends loses the files in its emptyDir: {format_name_list(sorted(volume_names))}",)


def is_pod_ready(pod: KubeObject) -> bool:
    """Return whether a pod is Ready and not terminating."""
    if pod.get_text("metadata", "deletionTimestamp"):
        return False
    return pod.has_condition("Ready")


def _find_matching_disruption_budgets(
    context: ActionContext, pods: Sequence[KubeObject]
) -> tuple[DisruptionBudget, ...]:
    budgets = []
    for namespace in sorted({pod.namespace for pod in pods}):
        label_sets = [pod.labels for pod in pods if pod.namespace == namespace]
        for budget in list_disruption_budgets(context, namespace):
            if any(
                matches_label_selector(budget.get_child("spec", "selector"), pod_labels)
                for pod_labels in label_sets
            ):
                allowed = budget.get_int("status", "disruptionsAllowed") or 0
                budgets.append(DisruptionBudget(f"{namespace}/{budget.name}", allowed))
    return tuple(budgets)


def list_disruption_budgets(context: ActionContext, namespace: str) -> Sequence[KubeObject]:
    try:
        return context.cluster.list_objects("poddisruptionbudgets.policy", namespace).objects
    except NotServed:
        return ()
