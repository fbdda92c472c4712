"""Finds out whether what deploys an object waits for a person to sync it. A change with an end then needs no pause."""

from collections.abc import Iterator
from dataclasses import replace

from interlock.approvals.clusters.ownership import is_paused
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.errors import ManagedByGitOps
from interlock.approvals.contract.model import Target
from interlock.core.clusters.gitops import ARGO_APPLICATIONS, FLUX_LABEL_PREFIXES, get_flux_owner
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, Forbidden, NotFound, NotServed, PolicyDenied


def excuse_manual_sync(
    owner: ManagedBy, subject: KubeObject, context: ActionContext, *, has_end: bool
) -> ManagedBy:
    """Return the owner as one that reverts nothing, if a pause would have allowed the change and is not needed.

    Raises ManagedByGitOps for a lasting change, which the next sync would undo.
    """
    if not context.edits.gitops_pause or owner.system not in ("argocd", "flux"):
        return owner
    if not _is_synced_manually(context, subject, owner.system):
        return owner
    if not (has_end or context.has_end):
        refusal = ManagedByGitOps(owner)
        refusal.hint = (
            "it syncs only when asked: for a while, add `until`; for good, change it in its repository"
        )
        raise refusal
    evidence = f"{owner.evidence}; it syncs only when asked, and such a sync would undo this change early"
    return replace(owner, reverts=False, evidence=evidence)


def _is_synced_manually(context: ActionContext, subject: KubeObject, system: str) -> bool:
    """Return whether the team itself has turned automated sync off. A deployer that cannot be read may sync."""
    iter_deployers = _iter_applications if system == "argocd" else _iter_flux_objects
    try:
        deployers = list(iter_deployers(context, subject))
    except BadInput, Forbidden, NotFound, NotServed, PolicyDenied:
        return False
    for target, deployer in deployers:
        if not is_paused(deployer) or is_own_pause(context, target, deployer):
            return False
    return bool(deployers)


def is_own_pause(context: ActionContext, target: Target, deployer: KubeObject) -> bool:
    """Return whether Interlock has paused a deployer that does not sync by itself."""
    own_writes = context.own_writes
    return own_writes is not None and own_writes.has_paused(target.cluster, target.kind, deployer)


def _iter_applications(context: ActionContext, subject: KubeObject) -> Iterator[tuple[Target, KubeObject]]:
    site = context.gitops_site or GitOpsSite(context.cluster)
    for holder in site.iter_controller_clusters():
        try:
            applications = holder.list_objects(ARGO_APPLICATIONS).objects
        except NotServed:  # Argo CD may run only on the hub.
            continue
        for application in site.select_managing_applications(subject, applications, holder):
            yield Target(holder.name, ARGO_APPLICATIONS, application.namespace, application.name), application


def _iter_flux_objects(context: ActionContext, subject: KubeObject) -> Iterator[tuple[Target, KubeObject]]:
    for resource in FLUX_LABEL_PREFIXES:
        namespace, name = get_flux_owner(subject.labels, resource)
        if name:
            target = Target(context.cluster.name, resource, namespace, name)
            yield target, context.cluster.get(resource, name, namespace)
