"""Traces a live object to the repository, branch and folder that define it, through Argo CD, Flux or the
Terraform settings.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass, replace
from functools import cache, partial

from interlock.approvals.clusters.ownership import find_gitops_owner_in_metadata
from interlock.approvals.pull_requests.repositories import (
    Forges,
    Repository,
    matches_repository_name,
)
from interlock.core.clusters.flux_sources import ARTIFACT_KIND, resolve_git_source, resolve_source
from interlock.core.clusters.gitops import (
    ARGO_APPLICATIONS,
    HELM_RELEASES,
    KUSTOMIZATIONS,
    get_argo_tracking_name,
    get_flux_owner,
)
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.object_diff import FieldChange
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput, Forbidden, InterlockError, NotFound, NotServed, UnknownName
from interlock.tools.analysis.relations.owners import find_object_manager, list_custom_owners
from interlock.tools.iac.edits.chart_values import map_change_to_helm_value
from interlock.tools.iac.edits.fields import EditRefused
from interlock.tools.iac.edits.model import EditSearch
from interlock.tools.iac.edits.value_owners import (
    OwnerChanges,
    map_changes_to_application,
    map_changes_to_application_set,
    map_changes_to_custom_resource,
    map_changes_to_helm_release,
)
from interlock.tools.iac.rendering.kubernetes.deliveries import (
    Delivery,
    parse_argocd_deliveries,
    parse_flux_delivery,
)

_MAX_HOPS = 5
"""Maximum number of objects between a workload and its file, such as an Application and its ApplicationSet."""


@dataclass(frozen=True)
class EditJob:
    """A prepared search for an edit.

    `inputs_key` describes everything that the edit depends on, apart from the commit.
    """

    repository: Repository
    base_branch: str
    commit: str
    inputs_key: str
    search: EditSearch
    gaps: tuple[str, ...] = ()

    @property
    def cache_key(self) -> str:
        """A key that is equal for jobs that produce the same edit."""
        return repr(
            (
                self.repository.forge,
                self.repository.name,
                self.base_branch,
                self.commit,
                self.inputs_key,
                self.gaps,
            )
        )


def build_edit_job_for_object(
    site: GitOpsSite, subject: KubeObject, changes: Sequence[FieldChange], forges: Forges, hop: int = 1
) -> EditJob:
    """Trace an object to its repository and return the edit job for the current commit of its branch.

    Raises BadInput if the object does not come from a branch of a listed repository.
    """
    if hop > _MAX_HOPS:
        raise EditRefused(
            f"{changes[0].dotted_path} passes through more than {_MAX_HOPS} objects before it reaches a file"
        )

    def trace_owner(holder: ClusterReads, owner_changes: OwnerChanges) -> EditJob:
        owner_site = site if holder is site.cluster else GitOpsSite(holder, frozenset({holder.name}))
        job = build_edit_job_for_object(
            owner_site, owner_changes.owner, owner_changes.changes, forges, hop + 1
        )
        return replace(job, gaps=tuple(dict.fromkeys((*owner_changes.gaps, *job.gaps))))

    cluster = site.cluster
    if resource := _find_generating_resource(site, subject):
        if resource.kind == "ApplicationSet":
            return trace_owner(cluster, map_changes_to_application_set(cluster, resource, subject, changes))
        return trace_owner(cluster, map_changes_to_custom_resource(resource, subject, changes))
    owner = find_object_manager(cluster, subject, None)
    if owner and owner.system == "flux" and owner.reverts:
        if get_flux_owner(subject.labels, HELM_RELEASES)[1]:
            release, holder = _fetch_flux_owner(site, HELM_RELEASES, subject)
            return trace_owner(holder, map_changes_to_helm_release(holder, release, subject, changes))
        return _build_flux_edit_job(
            *_fetch_flux_owner(site, KUSTOMIZATIONS, subject), subject, changes, forges
        )
    if application_and_holder := _find_argocd_application(site, subject):
        application, holder = application_and_holder
        delivery = _require_single_delivery(application, subject)
        if delivery.path is None and (
            not delivery.value_files or _has_inline_value(delivery, subject, changes[0])
        ):
            return trace_owner(holder, map_changes_to_application(application, subject, changes))
        other_deliveries = [
            other_delivery
            for other_application in _list_applications(holder)
            if str(other_application) != str(application)
            for other_delivery in _list_deliveries_or_empty(other_application)
        ]
        return _build_delivery_edit_job(delivery, other_deliveries, subject, changes, forges)
    if owner and owner.reverts:
        raise _build_untraced_owner_error(site, owner)
    return _build_terraform_edit_job(cluster.name, subject, changes, forges)


def _build_untraced_owner_error(site: GitOpsSite, owner: ManagedBy) -> InterlockError:
    if owner.system == "argocd":
        return NotFound(
            f"{owner.evidence}, but no Application {owner.name} that deploys it to {site.cluster.name} was found",
            hint=site.hub_hint,
        )
    return EditRefused(
        f"{owner.evidence}, which cannot be read or is managed by neither Argo CD nor Flux",
        hint="change that object instead",
    )


def _find_generating_resource(site: GitOpsSite, subject: KubeObject) -> KubeObject | None:
    """Return the custom resource in Git from which a controller creates the object, or None.

    The outermost owner is tried first, because controllers copy GitOps marks to the objects that they create.
    """
    if get_argo_tracking_name(subject):
        return None
    for resource in reversed(list_custom_owners(site.cluster, subject)):
        if find_gitops_owner_in_metadata(resource) or _find_argocd_application(site, resource):
            return resource
    return None


def _has_inline_value(delivery: Delivery, subject: KubeObject, change: FieldChange) -> bool:
    """Return whether the Application itself sets the value, which then wins over its values files."""
    try:
        map_change_to_helm_value(delivery.values, subject, change, (delivery.release, delivery.chart), "")
    except EditRefused:
        return False
    return True


def _fetch_flux_owner(
    site: GitOpsSite, resource: str, subject: KubeObject
) -> tuple[KubeObject, ClusterReads]:
    namespace, name = get_flux_owner(subject.labels, resource)
    for holder in site.iter_controller_clusters():
        with suppress(NotFound, NotServed, UnknownName):
            owner = holder.get(resource, name, namespace or None)
            # Flux deploys to another cluster only with a kubeconfig.
            if holder is site.cluster or owner.get_child("spec", "kubeConfig"):
                return owner, holder
    raise NotFound(
        f"{subject} is managed by Flux, but {resource} {namespace}/{name} was not found", hint=site.hub_hint
    )


def _build_flux_edit_job(
    kustomization: KubeObject,
    cluster: ClusterReads,
    subject: KubeObject,
    changes: Sequence[FieldChange],
    forges: Forges,
) -> EditJob:
    list_objects = cache(partial(_list_served_objects, cluster))
    source = resolve_git_source(kustomization, list_objects)
    if source.gap:
        raise EditRefused(f"{kustomization} cannot be traced to Git: {source.gap}")
    source = replace(source, revision=source.revision or "master")  # Flux's default
    other_deliveries = []
    gaps = []
    for other in cluster.list_objects(KUSTOMIZATIONS).objects:
        if str(other) == str(kustomization):
            continue
        try:
            other_source = resolve_source(other, list_objects)
        except Forbidden:
            gaps.append(f"whether {other} reads the same file: its ArtifactGenerator may not be read")
            continue
        if other_source.ref == source.ref:
            other_deliveries.append(parse_flux_delivery(other, replace(source, folder=other_source.folder)))
        elif other_source.ref.kind == ARTIFACT_KIND:
            gaps.append(f"whether {other} reads the same file: {other_source.gap}")
    delivery = parse_flux_delivery(kustomization, source)
    job = _build_delivery_edit_job(delivery, other_deliveries, subject, changes, forges)
    return replace(job, gaps=tuple(gaps))


def _build_delivery_edit_job(
    delivery: Delivery,
    other_deliveries: Sequence[Delivery],
    subject: KubeObject,
    changes: Sequence[FieldChange],
    forges: Forges,
) -> EditJob:
    repository = forges.get_repository_by_clone_url(delivery.repository_url)
    base_branch, commit = _resolve_branch_and_commit(repository, delivery.revision, delivery.declared_by)
    revisions = {base_branch, *(("", "HEAD") if base_branch == repository.fetch_default_branch() else ())}
    same_branch_deliveries = [
        other_delivery
        for other_delivery in other_deliveries
        if matches_repository_name(other_delivery.repository_url, repository.name)
        and other_delivery.revision in revisions
    ]
    inputs_key = repr(
        (delivery, same_branch_deliveries, str(subject), [change.to_json() for change in changes])
    )
    search = EditSearch(subject, changes, deliveries=(delivery, *same_branch_deliveries))
    return EditJob(repository, base_branch, commit, inputs_key, search)


def _build_terraform_edit_job(
    cluster: str, subject: KubeObject, changes: Sequence[FieldChange], forges: Forges
) -> EditJob:

    for repository in forges.repositories:
        root = repository.settings.terraform.get(cluster)
        if root and root.repository == repository.name:
            base_branch, commit = _resolve_branch_and_commit(repository, root.branch, "approvals.forges")
            inputs_key = repr((root, str(subject), [change.to_json() for change in changes]))
            search = EditSearch(subject, changes, terraform=root)
            return EditJob(repository, base_branch, commit, inputs_key, search)
    raise BadInput(
        f"neither Argo CD nor Flux manages {subject}, and no Terraform folder is configured for {cluster}",
        hint=f"request the change directly, or set approvals.forges.NAME.terraform.{cluster}",
    )


def _resolve_branch_and_commit(repository: Repository, revision: str, declared_by: str) -> tuple[str, str]:
    branch = repository.fetch_default_branch() if revision in ("", "HEAD") else revision
    commit = repository.fetch_branch_head(branch)
    if commit is None:
        repository.fetch_default_branch()  # raises a more accurate error if the whole repository is inaccessible
        raise EditRefused(
            f"{declared_by} follows {branch}, which is no branch of {repository.name}",
            hint="a tag or a commit is moved by hand",
        )
    return branch, commit


def _find_argocd_application(site: GitOpsSite, subject: KubeObject) -> tuple[KubeObject, ClusterReads] | None:
    """Return the Application that manages the object, with the cluster that holds it, or None."""
    # A mark that names another object still leads to an Application, whose rendering must then make this one.
    marked_owner = find_gitops_owner_in_metadata(subject)
    marked_name = marked_owner.name if marked_owner and marked_owner.system == "argocd" else ""
    for holder in site.iter_controller_clusters():
        applications = site.select_managing_applications(
            subject, _list_applications(holder), holder, marked_name
        )
        if len(applications) > 1:
            raise EditRefused(f"{len(applications)} Applications in {holder.name} claim {subject}")
        if applications:
            return applications[0], holder
    return None


def _list_applications(cluster: ClusterReads) -> Sequence[KubeObject]:
    return _list_served_objects(cluster, ARGO_APPLICATIONS)


def _list_served_objects(
    cluster: ClusterReads, resource: str, namespace: str | None = None
) -> Sequence[KubeObject]:
    try:
        return cluster.list_objects(resource, namespace).objects
    except NotServed, UnknownName:
        return ()


def _require_single_delivery(app: KubeObject, subject: KubeObject) -> Delivery:
    deliveries = parse_argocd_deliveries(app)
    if len(deliveries) != 1:
        raise EditRefused(
            f"{app} has {len(deliveries)} sources that make objects: any of them may set {subject}"
        )
    return deliveries[0]


def _list_deliveries_or_empty(app: KubeObject) -> list[Delivery]:
    try:
        return parse_argocd_deliveries(app)
    except BadInput:  # values that are not valid YAML deploy nothing
        return []
