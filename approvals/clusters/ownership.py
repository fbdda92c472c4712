"""Detects objects that are managed by GitOps, which would revert a direct change.

Changes to them are refused unless the policy allows them. With `approvals.edits.ownership_by_field`, only
the changes that would be reverted are.

This module reads the object's own labels and annotations, so a missing or broken `ObjectRelations` cannot
make a managed object look unmanaged. Indirect ownership (owners of owners, code) comes from
`ObjectRelations`.
"""

from __future__ import annotations

from dataclasses import replace

from interlock.approvals.clusters.field_ownership import list_reverted_fields
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import ManagedByGitOps
from interlock.approvals.contract.writes import Create, Patch, Write, predict_object_after_write
from interlock.core.clusters.gitops import (
    ARGO_APPLICATIONS,
    ARGO_TRACKING_KEYS,
    FLUX_LABEL_PREFIXES,
    FLUX_NAME_LABELS,
    get_flux_owner,
    is_auto_sync_enabled,
)
from interlock.core.clusters.gitops_site import DEFAULT_TRACKING_LABEL, GitOpsSite
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, Forbidden, NotServed, PolicyDenied

PAUSE_ACTION = "gitops-pause"
RESUME_ACTION = "gitops-resume"
_RESOURCE_SET_LABEL = "resourceset.fluxcd.controlplane.io/name"
"""Flux Operator sets it on the objects of a ResourceSet, and corrects their drift."""


def is_pause(write: Patch) -> bool:
    """Return whether a write with an end pauses or resumes a deployer. No other such write goes to these kinds."""
    return write.kind in (ARGO_APPLICATIONS, *FLUX_LABEL_PREFIXES)


def is_paused(deployer: KubeObject) -> bool:
    """Return whether an Application or a Flux object does not sync by itself."""
    if deployer.kind == "Application":
        return not is_auto_sync_enabled(deployer)
    return bool(deployer.get_bool("spec", "suspend"))


def is_deployer_paused(context: ActionContext, subject: KubeObject) -> bool:
    """Return whether an earlier step of this change has paused what deploys the object."""
    for resource, namespace, name in context.paused_deployers:
        deployer = context.cluster.get(resource, name, namespace)
        if resource == ARGO_APPLICATIONS:
            site = GitOpsSite(context.cluster)
            is_deployer = site.is_destination_of(deployer, context.cluster) and bool(
                site.select_managing_applications(subject, [deployer], context.cluster)
            )
        else:
            is_deployer = get_flux_owner(subject.labels, resource) == (namespace, name)
        if is_deployer and is_paused(deployer):
            return True
    return False


def find_managing_system(context: ActionContext, subject: KubeObject) -> ManagedBy | None:
    """Return the system that manages the object, or None if none is known."""
    owner = find_gitops_owner_in_metadata(subject) or context.relations.find_manager(
        context.cluster.name, subject
    )
    site = context.gitops_site
    if (owner and owner.reverts) or site is None or site.open_hub is None or not subject.kind:
        return owner
    try:
        hub = site.open_hub()
        applications = site.select_managing_applications(
            subject, hub.list_objects(ARGO_APPLICATIONS).objects, hub
        )
    except NotServed:
        return owner
    except BadInput, Forbidden, PolicyDenied:
        name = subject.labels.get(DEFAULT_TRACKING_LABEL)
        if not name or subject.controller or (owner and owner.system == "helm"):
            return owner
        evidence = f"{subject} has {DEFAULT_TRACKING_LABEL}, and the hub's Applications may not be read"
        return ManagedBy("argocd", name, f"{evidence} (add the hub to approvals.clusters)", reverts=True)
    for application in applications:
        return ManagedBy(
            "argocd", application.name, f"{application} on the hub lists {subject}", reverts=True
        )
    return owner


def find_gitops_owner_in_metadata(subject: KubeObject) -> ManagedBy | None:
    """Return the GitOps owner that is named in the object's own labels or annotations, or None."""
    metadata = {**subject.labels, **subject.annotations}
    for key in ARGO_TRACKING_KEYS:
        if key in metadata:
            return ManagedBy("argocd", metadata[key].partition(":")[0], f"{subject} has {key}", reverts=True)
    for key in FLUX_NAME_LABELS:
        if key in metadata:
            return ManagedBy("flux", metadata[key], f"{subject} has {key}", reverts=True)
    if name := metadata.get(_RESOURCE_SET_LABEL):
        return ManagedBy(
            "operator", f"ResourceSet {name}", f"{subject} has {_RESOURCE_SET_LABEL}", reverts=True
        )
    return None


def narrow_owner_to_write(
    owner: ManagedBy, subject: KubeObject, write: Write
) -> tuple[ManagedBy, tuple[str, ...]]:
    """Return the owner with `reverts` decided for this write, and the fields that it would set back.

    What an operator reverts is not known, and a deleted object always comes back.
    """
    if not owner.reverts or owner.system not in ("argocd", "flux"):
        return owner, ()
    if isinstance(write, Patch):
        after = predict_object_after_write(write, subject.raw) or {}
        if reverted_fields := list_reverted_fields(subject, after, owner.system):
            return owner, reverted_fields
    elif not isinstance(write, Create) or write.has_exact_name:
        return owner, ()
    return replace(owner, reverts=False, evidence=f"{owner.evidence}; a sync leaves this change in place"), ()


def reject_gitops_managed_object(
    owner: ManagedBy | None, *, allow: bool, fields: tuple[str, ...] = ()
) -> None:
    """Raise PolicyDenied if `owner` is a GitOps tool that would revert a direct change.

    `allow` says that the policy permits the change anyway.
    """
    if owner and owner.reverts and not allow:
        raise ManagedByGitOps(owner, fields)
