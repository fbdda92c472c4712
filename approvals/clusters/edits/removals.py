"""Rates an edit that makes an object go: a deletion, the removal of the last finalizer, or a new owner.

Guarantee: a proposal signs each lasting object that goes with the deleted one, so it is stale once there is another.
"""

from __future__ import annotations

from dataclasses import dataclass, replace

from interlock.approvals.clusters.assessment import add_findings
from interlock.approvals.clusters.blast_radius import BlastRadius, build_blast_radius
from interlock.approvals.clusters.edits.field_rules import WORKLOADS, assess_deletion
from interlock.approvals.clusters.edits.grants import reject_gitops_setting
from interlock.approvals.clusters.edits.inventory import Inventory
from interlock.approvals.clusters.workloads import list_pods_matching_selector
from interlock.approvals.contract.context import ObservedState
from interlock.approvals.contract.model import Assessment, Target
from interlock.approvals.edit_settings import is_closed_kind
from interlock.core.assessment.checks.storage import describe_loss
from interlock.core.assessment.cluster import name_object
from interlock.core.assessment.model import ChangeFinding
from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.core.clusters.own_objects import has_own_labels
from interlock.core.errors import PolicyDenied
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.text.wording import format_name_list

DELETE_ACTION = "delete-object"
_MAX_NAMES_IN_SENTENCE = 6


@dataclass(frozen=True, kw_only=True)
class ObservedRemoval(ObservedState):
    """An object that is to go, and what goes with it."""

    inventory: Inventory


def assess_removal(target: Target, inventory: Inventory) -> Assessment:
    """Rate the end of an object with all that goes with it. Raises PolicyDenied if any of that is closed."""
    for entry in inventory.objects:
        if is_closed_kind(entry.resource) or has_own_labels(entry):
            raise PolicyDenied(
                f"this would also delete {entry}, which no edit may touch",
                rule="edit-protected",
                hint="delete that first, in Git or by hand",
            )
        reject_gitops_setting(entry, inventory.context.edits)
    implied_actions = set(assess_deletion(target).implied_actions)
    for entry in inventory.lasting_objects:
        entry_target = replace(target, kind=entry.resource, namespace=entry.namespace, name=entry.name)
        implied_actions.update(assess_deletion(entry_target).implied_actions)
    assessment = Assessment("high", tuple(sorted(implied_actions)), has_gaps=bool(inventory.unread_kinds))
    return add_findings(assessment, _list_losses(inventory))


def compute_removal_radius(target: Target, inventory: Inventory) -> BlastRadius:
    subject, context = inventory.subject, inventory.context
    pods = tuple(entry for entry in inventory.objects if entry.resource == "pods")
    if target.kind == "pods":
        pods = (subject,)
    elif target.kind in (*WORKLOADS, "jobs.batch", "replicasets.apps"):
        pods = list_pods_matching_selector(context, subject)
    return build_blast_radius(context, subject, pods, notes=inventory.format_lines())


def imply_deletion(assessment: Assessment, target: Target, removal: Assessment) -> Assessment:
    """Return a patch's assessment with the rules and the findings of the deletion that it amounts to."""
    deletion = ImpliedAction(DELETE_ACTION, "high", target.namespace)
    implied_actions = {*assessment.implied_actions, *removal.implied_actions, deletion}
    assessment = replace(
        assessment,
        risk="high",
        implied_actions=tuple(sorted(implied_actions)),
        has_gaps=assessment.has_gaps or removal.has_gaps,
    )
    return add_findings(assessment, removal.findings)


def assess_new_owners(target: Target, before: KubeObject, after: KubeObject) -> Assessment | None:
    """Rate other owners as a deletion, because the garbage collector deletes an object whose owners are gone."""
    owners = after.get_value("metadata", "ownerReferences")
    if not owners or owners == before.get_value("metadata", "ownerReferences"):
        return None
    text = f"Kubernetes deletes {after} as soon as its new owners do not exist."
    harm = ChangeFinding(rule="removed", level="review", subject=str(after), text=text, key="owners")
    return add_findings(assess_deletion(target), [harm])


def _list_losses(inventory: Inventory) -> list[ChangeFinding]:
    # The sentence is cut, so what holds data comes first.
    lost_objects = sorted(inventory.lasting_objects, key=lambda entry: (not describe_loss(entry), str(entry)))
    if not lost_objects:
        return []
    names = format_name_list([f"{entry.kind} {entry.name}" for entry in lost_objects], _MAX_NAMES_IN_SENTENCE)
    return [
        ChangeFinding(
            rule="data-lost" if describe_loss(lost_objects[0]) else "removed",
            level="review",
            subject=str(inventory.subject),
            text=f"With {name_object(build_ref(inventory.subject))}, deletes {names}.",
            is_final=True,
            key="contents",
            affected_names=tuple(entry.uid for entry in lost_objects),
        )
    ]
