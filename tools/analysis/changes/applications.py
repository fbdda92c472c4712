"""Finds the applications that deploy given objects: Argo CD Applications, Flux Kustomizations and
HelmReleases, and Helm releases.

A GitOps mark that leads to no application or to no Git history is reported as a limit.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from functools import partial

from interlock.core.clusters.flux_sources import resolve_git_source
from interlock.core.clusters.gitops import (
    ARGO_APPLICATION_SETS,
    ARGO_APPLICATIONS,
    HELM_RELEASES,
    KUSTOMIZATIONS,
    get_argo_tracking_name,
    get_flux_owner,
    matches_argo_tracking_name,
)
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError, NotServed, UnknownName
from interlock.core.evidence.gaps import report_error_gap, report_gap
from interlock.tools.sources.platforms import flux, gitops, helm
from interlock.tools.sources.platforms.gitops import Application


class ApplicationReader:
    """Reads the applications that deploy objects.

    Flux and Helm are read only if an object has their labels or annotations, and the hub only if the cluster
    itself does not explain every object. Failed reads are added to `limits`.
    """

    def __init__(self, site: GitOpsSite, limits: list[str]) -> None:
        self._site, self._limits = site, limits

    def find_deploying_applications(
        self, refs: Collection[ObjectRef], live_objects: Sequence[KubeObject]
    ) -> list[Application]:
        """Return the applications that deploy any of `refs`.

        `live_objects` are the cluster's current objects for those refs that still exist.
        """
        applications = (
            *self._iter_argo_applications(refs, live_objects),
            *self._iter_flux_kustomizations(live_objects),
            *self._iter_flux_helm_releases(live_objects),
            *self._iter_plain_helm_releases(live_objects),
        )
        return [application for application in applications if not application.objects.isdisjoint(refs)]

    def _iter_argo_applications(
        self, refs: Collection[ObjectRef], live_objects: Sequence[KubeObject]
    ) -> Iterator[Application]:
        namespaces, unmatched_objects = {ref.namespace for ref in refs}, list(live_objects)
        tracking_names = set(map(get_argo_tracking_name, live_objects))
        for holder in self._iter_controller_clusters():
            argo_objects = [
                argo_object
                for argo_object in self._list_objects_or_empty(holder, ARGO_APPLICATIONS)
                if _has_resources_in(argo_object, namespaces)
                or any(matches_argo_tracking_name(argo_object, name) for name in tracking_names)
            ]
            managed_objects: dict[ObjectRef, list[KubeObject]] = {}
            for live_object in tuple(unmatched_objects):
                managers = self._site.select_managing_applications(live_object, argo_objects, holder)
                if len(managers) == 1:
                    managed_objects.setdefault(build_ref(managers[0]), []).append(live_object)
                    unmatched_objects.remove(live_object)
            for argo_object in argo_objects:
                own_objects = managed_objects.get(build_ref(argo_object), [])
                if own_objects or (
                    self._site.is_destination_of(argo_object, holder)
                    and _has_resources_in(argo_object, namespaces)
                ):
                    application = gitops.parse_argo_application(argo_object, own_objects)
                    application = self._attach_declaring_application(application, argo_object, holder)
                    yield replace(application, cluster=holder.name)
            if not unmatched_objects and live_objects:
                return
        for name in sorted(set(filter(None, map(get_argo_tracking_name, unmatched_objects)))):
            self._report_missing_owner(f"Argo CD Application {name}")

    def _attach_declaring_application(
        self, application: Application, argo_object: KubeObject, holder: ClusterReads
    ) -> Application:
        """Add the commits that changed the Application itself, or its ApplicationSet, through another Application."""
        if not any(sync.has_new_settings for sync in application.syncs):
            return application
        declared_object = next(self._iter_application_sets(argo_object, holder), argo_object)
        argo_objects = self._list_objects_or_empty(holder, ARGO_APPLICATIONS)
        parents = GitOpsSite(holder).select_managing_applications(declared_object, argo_objects, holder)
        if len(parents) != 1:
            return application
        parent = gitops.parse_argo_application(parents[0], ())
        return gitops.attach_parent_commits(application, parent, {build_ref(declared_object)})

    def _iter_application_sets(self, argo_object: KubeObject, holder: ClusterReads) -> Iterator[KubeObject]:
        for owner in argo_object.get_children("metadata", "ownerReferences"):
            if owner.get_text("kind") == "ApplicationSet":
                application_sets = self._list_objects_or_empty(
                    holder, ARGO_APPLICATION_SETS, argo_object.namespace
                )
                yield from (
                    candidate for candidate in application_sets if candidate.name == owner.get_text("name")
                )

    def _iter_flux_kustomizations(self, live_objects: Sequence[KubeObject]) -> Iterator[Application]:
        for kustomization, holder in self._iter_flux_owners(KUSTOMIZATIONS, live_objects, self._site.cluster):
            yield self._parse_flux_kustomization(kustomization, holder, live_objects)

    def _parse_flux_kustomization(
        self, kustomization: KubeObject, holder: ClusterReads, live_objects: Sequence[KubeObject]
    ) -> Application:
        source = resolve_git_source(kustomization, partial(self._list_objects_or_empty, holder))
        if reason := source.describe_commit_gap():
            self._limits.append(
                report_gap("changes", "absent", f"commits of {kustomization}, since {reason}")
            )
        if gap := flux.describe_history_gap(kustomization):
            self._limits.append(report_gap("changes", "failed", gap))
        return replace(
            flux.parse_flux_kustomization(kustomization, live_objects, source), cluster=holder.name
        )

    def _iter_flux_helm_releases(self, live_objects: Sequence[KubeObject]) -> Iterator[Application]:
        for helm_release, holder in self._iter_flux_owners(HELM_RELEASES, live_objects, self._site.cluster):
            application = replace(
                flux.parse_flux_helm_release(helm_release, live_objects), cluster=holder.name
            )
            for kustomization, parent_holder in self._iter_flux_owners(
                KUSTOMIZATIONS, [helm_release], holder
            ):
                parent = self._parse_flux_kustomization(kustomization, parent_holder, ())
                application = gitops.attach_parent_commits(
                    application, parent, flux.list_release_inputs(helm_release)
                )
            yield application

    def _iter_flux_owners(
        self, resource: str, live_objects: Sequence[KubeObject], first_holder: ClusterReads
    ) -> Iterator[tuple[KubeObject, ClusterReads]]:
        """Yield each Flux object that the labels name, with the cluster that holds it."""
        for namespace, name in sorted(
            {get_flux_owner(live_object.labels, resource) for live_object in live_objects}
        ):
            if not (namespace and name):
                continue
            holders = (
                self._iter_controller_clusters() if first_holder is self._site.cluster else [first_holder]
            )
            owners = (
                (owner, holder)
                for holder in holders
                for owner in self._list_objects_or_empty(holder, resource, namespace)
                # Flux deploys to another cluster only with a kubeconfig.
                if owner.name == name and (holder is first_holder or owner.get_child("spec", "kubeConfig"))
            )
            if owner_and_holder := next(owners, None):
                yield owner_and_holder
            else:
                kind = "Kustomization" if resource == KUSTOMIZATIONS else "HelmRelease"
                self._report_missing_owner(f"Flux {kind} {namespace}/{name}")

    def _iter_plain_helm_releases(self, live_objects: Sequence[KubeObject]) -> Iterator[Application]:
        non_flux_objects = (
            live_object
            for live_object in live_objects
            if not any(get_flux_owner(live_object.labels, HELM_RELEASES))
        )
        for release in sorted(set(filter(None, map(helm.get_helm_release_ref, non_flux_objects)))):
            try:
                records = helm.read_release_revisions(self._site.cluster, release.namespace).get(release, [])
            except InterlockError as error:
                self._limits.append(
                    report_error_gap("changes", error, f"revisions of the Helm release {release.name}")
                )
                continue
            yield helm.build_release_application(release, records, live_objects)

    def _report_missing_owner(self, owner: str) -> None:
        self._limits.append(
            report_gap(
                "changes",
                "absent",
                f"syncs and commits, since the {owner} was not found ({self._site.hub_hint})",
            )
        )

    def _iter_controller_clusters(self) -> Iterator[ClusterReads]:
        try:
            yield from self._site.iter_controller_clusters()
        except InterlockError as error:
            self._limits.append(report_error_gap("changes", error, "the GitOps hub"))

    def _list_objects_or_empty(
        self, cluster: ClusterReads, resource: str, namespace: str | None = None
    ) -> Sequence[KubeObject]:
        try:
            return cluster.list_objects(resource, namespace).objects
        except NotServed, UnknownName:
            return ()
        except InterlockError as error:
            self._limits.append(report_error_gap("changes", error))
            return ()


def _has_resources_in(application: KubeObject, namespaces: Collection[str]) -> bool:
    return any(
        resource.get_text("namespace") in namespaces
        for resource in application.get_children("status", "resources")
    )
