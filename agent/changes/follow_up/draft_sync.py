"""Finds out whether Argo CD or Flux has deployed a merged draft.

A draft has no single value to compare. It counts as synced when each application that reads its files is in sync
with the merge commit or a later one. Only the cluster of the change and its hub are read.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from typing import TYPE_CHECKING

from interlock.approvals.pull_requests.repositories import matches_repository_name
from interlock.core.clusters.directory import ClusterDirectory
from interlock.core.clusters.flux_sources import (
    ARTIFACT_KIND,
    FluxSource,
    get_applied_commit,
    resolve_git_source,
)
from interlock.core.clusters.gitops import (
    ARGO_APPLICATIONS,
    GIT_REPOSITORIES,
    HELM_RELEASES,
    KUSTOMIZATIONS,
    list_sync_revisions,
)
from interlock.core.errors import Forbidden, NotServed
from interlock.core.policy import AuthzRequest
from interlock.tools.iac.rendering.kubernetes.deliveries import (
    Delivery,
    parse_argocd_deliveries,
    parse_flux_delivery,
)

if TYPE_CHECKING:
    from interlock.approvals.pull_requests.repositories import PullRequest
    from interlock.approvals.record.changes import Change
    from interlock.core.clusters.objects import KubeObject
    from interlock.core.clusters.reader import ClusterReads
    from interlock.core.drafts.preview import ChangePreview
    from interlock.tools.registry import ToolRunner
    from interlock.tools.sources.platforms.forge import Forge

_MAX_LATER_COMMITS = 100


@dataclass(frozen=True)
class ApplicationStatus:
    """An Argo CD Application or a Flux Kustomization, and the commits that it is in sync with."""

    system: str
    name: str
    deliveries: Sequence[Delivery]
    synced_commits: Collection[str]
    has_failed: bool
    kube_object: KubeObject
    flux_source: FluxSource | None = None
    gap: str = ""
    """Why it is unknown what the application deploys. It then has no deliveries."""


def list_affected_applications(
    tool_runner: ToolRunner, change: Change, pull: PullRequest, preview: ChangePreview
) -> list[ApplicationStatus]:
    """Return the applications that deploy a changed file or a previewed folder. Raises if they cannot be read.

    If there is none, return those with a `gap`.
    """
    directory = tool_runner.get_backend(ClusterDirectory)
    settings = directory.get_settings(change.cluster) if directory else None
    applications: list[ApplicationStatus] = []
    for cluster in dict.fromkeys(filter(None, (change.cluster, settings.gitops_hub if settings else ""))):
        tool_runner.require_permission(AuthzRequest("platform_endpoints", cluster))
        applications += list_application_statuses(tool_runner.get_cluster_reader(cluster))
    paths = {file.path for file in preview.files} | {
        effect.folder for effect in preview.effects if effect.folder
    }
    affected_applications = [
        application
        for application in applications
        if any(_is_affected(delivery, pull, paths, change.namespace) for delivery in application.deliveries)
    ]
    return affected_applications or [application for application in applications if application.gap]


def list_application_statuses(reader: ClusterReads, *, with_charts: bool = False) -> list[ApplicationStatus]:
    """`with_charts` adds the HelmReleases whose chart is in Git. Their status names no commit."""
    argo_statuses = map(_parse_argo_status, list_served_objects(reader, ARGO_APPLICATIONS))
    return [*argo_statuses, *_iter_flux_statuses(reader, with_charts=with_charts)]


def follows_branch(delivery: Delivery, repository: str, branch: str) -> bool:
    is_same_branch = delivery.revision in ("", "HEAD", branch)
    return is_same_branch and matches_repository_name(delivery.repository_url, repository)


def list_commits_since_merge(forge: Forge, pull: PullRequest, merge_commit: str) -> set[str]:
    """Return the merge commit, and those of the base's newest commits that follow it."""
    commits = [
        commit.sha for commit in forge.fetch_commits(pull.repository, pull.base, "", _MAX_LATER_COMMITS)
    ]
    later_count = commits.index(merge_commit) if merge_commit in commits else 0
    return {merge_commit, *commits[:later_count]}


def _is_affected(delivery: Delivery, pull: PullRequest, paths: set[str], namespace: str) -> bool:
    if not follows_branch(delivery, pull.repository, pull.base):
        return False
    if namespace and delivery.namespace not in ("", namespace):
        return False
    if paths.intersection(delivery.value_files) or delivery.path == "":
        return True
    return delivery.path is not None and any(f"{path}/".startswith(f"{delivery.path}/") for path in paths)


def _parse_argo_status(application: KubeObject) -> ApplicationStatus:
    status = application.get_child("status")
    sync = status.get_child("sync")
    has_error = any(
        condition.get_text("type").endswith("Error") for condition in status.get_children("conditions")
    )
    has_failed_sync = status.get_text("operationState", "phase") in ("Failed", "Error")
    return ApplicationStatus(
        system="Argo CD",
        name=application.name,
        deliveries=parse_argocd_deliveries(application),
        synced_commits=list_sync_revisions(sync) if sync.get_text("status") == "Synced" else (),
        has_failed=has_error or has_failed_sync or status.get_text("health", "status") == "Degraded",
        kube_object=application,
    )


def _iter_flux_statuses(reader: ClusterReads, *, with_charts: bool) -> Iterator[ApplicationStatus]:
    @cache
    def list_resource(resource: str) -> Sequence[KubeObject]:
        return list_served_objects(reader, resource)

    def list_sources(resource: str, namespace: str) -> list[KubeObject]:
        try:
            return [source for source in list_resource(resource) if source.namespace == namespace]
        except Forbidden:
            if resource == GIT_REPOSITORIES:
                raise
            return []  # an older role lacks the generators, which leaves a gap for their users alone

    kustomizations = list_served_objects(reader, KUSTOMIZATIONS)
    has_charts = with_charts and list_resource(GIT_REPOSITORIES)
    releases = list_served_objects(reader, HELM_RELEASES) if has_charts else ()
    for flux_object in (*kustomizations, *releases):
        source = resolve_git_source(flux_object, list_sources)
        gap = source.describe_commit_gap()
        if flux_object.kind == "HelmRelease":
            if source.gap and source.ref.kind != ARTIFACT_KIND:  # an upstream chart
                continue
            gap = source.gap
        yield ApplicationStatus(
            system="Flux",
            name=flux_object.name,
            deliveries=[] if gap else [parse_flux_delivery(flux_object, source)],
            synced_commits=[get_applied_commit(flux_object)],
            has_failed=flux_object.get_condition("Ready").get_text("status") == "False",
            kube_object=flux_object,
            flux_source=source,
            gap=gap and f"whether {flux_object} deploys these files, since {gap}",
        )


def list_served_objects(reader: ClusterReads, kind: str) -> Sequence[KubeObject]:
    try:
        return reader.list_objects(kind).objects
    except NotServed:
        return ()
