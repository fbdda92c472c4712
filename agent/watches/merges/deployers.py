"""Finds what deploys a merge, and how far it is: Argo CD, a Flux Kustomization or HelmRelease, or a pipeline.

Argo CD or a Kustomization must read a changed file, and have applied the commit or a later one. A HelmRelease
must have changed values or a changed chart, and be upgraded since and ready.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from functools import cache
from posixpath import basename
from typing import Literal

from interlock.agent.changes.follow_up.draft_sync import (
    ApplicationStatus,
    follows_branch,
    list_application_statuses,
    list_served_objects,
)
from interlock.agent.watches.merges.commits import Merge
from interlock.core.clusters.flux_sources import parse_commit
from interlock.core.clusters.gitops import HELM_RELEASES
from interlock.core.clusters.gitops_site import GitOpsSite
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.reader import ClusterReads
from interlock.core.evidence.gaps import report_gap
from interlock.core.formats.deployment_files import CHART_FILE_NAME
from interlock.core.formats.file_tree import is_in_folder
from interlock.tools.analysis.changes.commits import FileEdit, parse_commit_from_image_tag
from interlock.tools.analysis.changes.finders import WORKLOAD_RESOURCES, ChangeReader, find_changes_in_window
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.changes.source_files import SourceFiles
from interlock.tools.sources.platforms import flux, gitops

CLOCK_SKEW = timedelta(seconds=10)
_SYNC_DURATION = timedelta(minutes=5)
_SETTLING_TIME = timedelta(minutes=1)
_PIPELINE_TITLE = "your pipeline"
_REVISION_KEY = "deployment.kubernetes.io/revision"
_MAX_SEARCHED_APPLICATIONS = 100
DeployState = Literal["pending", "failed", "deployed", "elsewhere"]


@dataclass(frozen=True)
class Deployer:
    """One way of a merge into the cluster. `started_at` is None until it has tried to apply the merge."""

    title: str
    state: DeployState
    started_at: datetime | None
    objects: frozenset[ObjectRef]
    paths: Sequence[str]
    """The folders and files of the repository that it reads."""
    syncs: Sequence[tuple[datetime, str]] = ()
    """The start and the commit of each recorded sync since the merge."""
    is_guessed: bool = False
    """Whether only a name and a value suggest that it deployed this merge."""
    reports_failure: bool = False
    is_syncing: bool = False
    unsynced_objects: frozenset[ObjectRef] = frozenset()
    release: ObjectRef | None = None
    has_failed_upgrade: bool = False
    """Whether the first recorded upgrade of the HelmRelease since the merge has failed."""

    def select_files(self, files: Sequence[FileEdit]) -> list[FileEdit]:
        return [file for file in files if _is_under_any(file, self.paths)]


def is_declared_by(ref: ObjectRef, manifest_ref: ObjectRef) -> bool:
    """A manifest may leave its namespace to the deployer."""
    return manifest_ref in (ref, ObjectRef(ref.kind, "", ref.name))


class DeployerFinder:
    """Reads the cluster and its hub for one check of a merge."""

    def __init__(self, site: GitOpsSite, merge: Merge, now: datetime) -> None:
        self._site = site
        self._merge = merge
        self._now = now
        self._since = merge.merged_at - CLOCK_SKEW
        self.list_changes = cache(self._read_changes)
        self.list_workloads = cache(self._read_workloads)

    def list_deployers(self) -> list[Deployer]:
        deployers: list[Deployer] = []
        unknown_statuses: list[ApplicationStatus] = []
        for holder in self._site.iter_controller_clusters():
            statuses = list_application_statuses(holder, with_charts=True)
            unknown_statuses += [status for status in statuses if status.gap]
            for status, paths in self._iter_affected_applications(statuses):
                deployer = self._build_deployer(status, paths, holder)
                deployers += [deployer, *self._iter_changed_releases(deployer, holder)]
        deployers = deployers or list(self._iter_plain_rollouts())
        for status in unknown_statuses:
            if self._may_deploy_merge(status, deployers):
                report_gap("code", "failed", status.gap)
        return deployers

    def select_changed_objects(self, deployer: Deployer, files: Sequence[FileEdit]) -> set[ObjectRef]:
        """Return the objects that the files declare. For values, the cluster tells which have changed."""
        changed_objects: set[ObjectRef] = set()
        for file in deployer.select_files(files):
            declared_objects = {
                ref for ref in deployer.objects for edit in file.objects if is_declared_by(ref, edit.ref)
            }
            changed_objects |= declared_objects or self._select_rewritten_objects(deployer, file)
        return changed_objects

    def has_traced_change(self, deployer: Deployer, files: Sequence[FileEdit], ref: ObjectRef) -> bool:
        """Return whether more than its timing ties the change of an object to the files."""
        if deployer.is_guessed or deployer.release or deployer.title == _PIPELINE_TITLE:
            return not deployer.is_guessed
        changes = self.list_changes(ref.namespace) if ref.namespace else []
        fields = [field for change in changes if change.subject == ref for field in change.fields]
        return any(
            any(is_declared_by(ref, edit.ref) for edit in file.objects)
            or any(map(file.contains_field_change, fields))
            or (fields and _changes_chart_version(file))
            for file in deployer.select_files(files)
        )

    def was_failing(self, workload: KubeObject, changed_at: datetime) -> bool:
        """Ask a Deployment's records, because a rollout first deletes the pods that already fail."""
        if workload.kind != "Deployment":
            return False
        settled_at = changed_at - _SETTLING_TIME
        available = workload.get_condition("Available")
        if available.get_text("status") == "False":
            return (available.get_time("lastTransitionTime") or changed_at) < settled_at
        replica_sets = [
            replica_set
            for replica_set in self._site.cluster.list_objects("replicasets", workload.namespace).objects
            if any(
                owner.get_text("name") == workload.name
                for owner in replica_set.get_children("metadata", "ownerReferences")
            )
        ]
        replica_sets.sort(
            key=lambda entry: entry.get_text("metadata", "annotations", _REVISION_KEY).zfill(12)
        )
        if not any(older.get_int("spec", "replicas") for older in replica_sets[:-2]):
            return False
        previous = replica_sets[-2]
        created_at = previous.get_time("metadata", "creationTimestamp") or changed_at
        return created_at < settled_at and not previous.get_int("status", "readyReplicas")

    def _select_rewritten_objects(self, deployer: Deployer, file: FileEdit) -> set[ObjectRef]:
        """Return the objects that changed with the file. Without such a change, any may have."""
        namespaces = {ref.namespace for ref in deployer.objects} - {""}
        changes = [change for namespace in namespaces for change in self.list_changes(namespace)]
        changes = [change for change in changes if change.subject in deployer.objects]
        value_times = [
            change.at
            for change in changes
            if change.at and any(map(file.contains_field_change, change.fields))
        ]
        if value_times:
            changes = [
                change
                for change in changes
                if change.at and abs(change.at - min(value_times)) <= _SYNC_DURATION
            ]
        return {change.subject for change in changes} or set(deployer.objects)

    def _read_changes(self, namespace: str, lead_time: timedelta = timedelta()) -> list[Change]:
        reader = ChangeReader(self._site.cluster, namespace, [])
        changes = find_changes_in_window(reader, self._since - lead_time, self._now)
        return [change for change in changes if not change.automatic]

    def list_all_rollouts(self, ref: ObjectRef) -> list[Change]:
        """Return a workload's rollouts since the merge. `list_changes` may have only the newest."""
        reader = ChangeReader(self._site.cluster, ref.namespace, [], target_refs=frozenset({ref}))
        return find_changes_in_window(reader, self._since, self._now, ("rollout",))

    def _read_workloads(self, namespace: str) -> list[KubeObject]:
        listings = (self._site.cluster.list_objects(kind, namespace) for kind in WORKLOAD_RESOURCES)
        return [workload for listing in listings for workload in listing.objects]

    def _may_deploy_merge(self, status: ApplicationStatus, deployers: Sequence[Deployer]) -> bool:
        """An unknown source matters if nothing else deploys the merge, or if it has an object of the merge."""
        edits = [edit for file in self._merge.files for edit in file.objects]
        refs = flux.iter_inventory_objects(status.kube_object)
        return not deployers or any(is_declared_by(ref, edit.ref) for ref in refs for edit in edits)

    def _iter_affected_applications(
        self, statuses: Sequence[ApplicationStatus]
    ) -> Iterator[tuple[ApplicationStatus, list[str]]]:
        merge = self._merge
        searched_count = 0
        for status in statuses:
            paths: list[str] = []
            for delivery in status.deliveries:
                if not follows_branch(delivery, merge.repository, merge.branch):
                    continue
                paths += delivery.value_files
                if delivery.path is None:
                    continue
                paths.append(delivery.path)
                is_plain_folder = status.kube_object.get_text("status", "sourceType") == "Directory"
                if is_plain_folder or all(_is_under_any(file, paths) for file in merge.files):
                    continue
                searched_count += 1
                if searched_count <= _MAX_SEARCHED_APPLICATIONS:
                    paths += self._read_included_paths(delivery.repository_url, delivery.path)
            if any(_is_under_any(file, paths) for file in merge.files):
                yield status, paths
        if searched_count > _MAX_SEARCHED_APPLICATIONS:
            report_gap("code", "cut", f"the bases of more than {_MAX_SEARCHED_APPLICATIONS} applications")

    def _read_included_paths(self, repository_url: str, folder: str) -> list[str]:
        source = gitops.GitRange(repository_url, folder, self._merge.commits[0].sha, "")
        paths, is_complete = SourceFiles(self._merge.forge, source).find_included_paths()
        if not is_complete:
            report_gap("code", "cut", f"some folders that {folder} includes")
        return paths

    def _build_deployer(self, status: ApplicationStatus, paths: list[str], holder: ClusterReads) -> Deployer:
        kube_object = status.kube_object
        title = f"{status.system} ({status.name})"
        if not self._site.is_destination_of(kube_object, holder):
            return Deployer(title, "elsewhere", None, frozenset(), paths)
        if kube_object.kind == "HelmRelease":
            return self._build_release_deployer(kube_object, paths)
        if status.flux_source:
            application = flux.parse_flux_kustomization(kube_object, (), status.flux_source)
        else:
            application = gitops.parse_argo_application(kube_object, ())
        hashes = self._merge.containing_hashes
        syncs = [
            (max(sync.started_at, self._merge.merged_at), source.revision)
            for sync in application.syncs
            for source in sync.sources
            if source.revision in hashes
        ]
        started_at = min((at for at, _ in syncs), default=self._merge.merged_at)
        last_sync = application.syncs[-1] if application.syncs else None
        # An Application can be out of sync for another reason, although its last sync has applied the merge.
        has_applied = kube_object.get_text("status", "operationState", "phase") == "Succeeded" and any(
            source.revision in hashes for source in (last_sync.sources if last_sync else ())
        )
        is_partial = kube_object.get_value("status", "operationState", "operation", "sync", "resources")
        if hashes.intersection(status.synced_commits) or (has_applied and not is_partial):
            unsynced_objects = frozenset(
                ObjectRef(entry.get_text("kind"), entry.get_text("namespace"), entry.get_text("name"))
                for entry in kube_object.get_children("status", "resources")
                if not status.synced_commits and entry.get_text("status") != "Synced"
            )
            deployer = Deployer(title, "deployed", started_at, application.objects, paths, syncs=syncs)
            is_syncing = kube_object.get_text("status", "operationState", "phase") in (
                "Running",
                "Terminating",
            )
            return replace(
                deployer,
                reports_failure=status.has_failed,
                is_syncing=is_syncing,
                unsynced_objects=unsynced_objects,
            )
        attempted_commit = parse_commit(kube_object.get_text("status", "lastAttemptedRevision"))
        has_started = bool(syncs) or attempted_commit in hashes
        state: DeployState = "failed" if last_sync and last_sync.failure else "pending"
        return Deployer(title, state, started_at if has_started else None, application.objects, paths)

    def _iter_changed_releases(self, parent: Deployer, holder: ClusterReads) -> Iterator[Deployer]:
        """Yield the HelmReleases whose settings, values or chart the parent has changed."""
        if parent.started_at is None or all(ref.kind != "HelmRelease" for ref in parent.objects):
            return
        files = parent.select_files(self._merge.files)
        source = gitops.GitRange(self._merge.repository, "", self._merge.commits[0].sha, "")
        source_files = SourceFiles(self._merge.forge, source)
        for release in list_served_objects(holder, HELM_RELEASES):
            if build_ref(release) not in parent.objects:
                continue
            chart = release.get_child("spec", "chartRef")
            chart_namespace = chart.get_text("namespace") or release.namespace
            chart_ref = ObjectRef(chart.get_text("kind"), chart_namespace, chart.get_text("name"))
            inputs = {*flux.list_release_inputs(release), chart_ref}
            if paths := [file.path for file in files if source_files.declares_any_object(file, inputs)]:
                yield self._build_release_deployer(release, paths)

    def _build_release_deployer(self, release: KubeObject, paths: Sequence[str]) -> Deployer:
        namespace = release.get_text("spec", "targetNamespace") or release.namespace
        application = flux.parse_flux_helm_release(release, self.list_workloads(namespace))
        upgrade_times = [sync.started_at for sync in application.syncs if sync.started_at >= self._since]
        ready_status = release.get_condition("Ready").get_text("status")
        is_seen = release.get_int("status", "observedGeneration") == release.get_int("metadata", "generation")
        state: DeployState = "failed" if ready_status == "False" else "pending"
        if upgrade_times and is_seen and ready_status == "True":
            state = "deployed"
        started_at = min(upgrade_times, default=None)
        if ready_status == "Unknown":  # the history gets an upgrade only when Helm has stopped waiting
            started_at = started_at or self._merge.merged_at
        upgrades = (sync for sync in application.syncs if sync.started_at == started_at)
        has_failed = state == "failed" and any(upgrade.failure for upgrade in upgrades)
        title = f"Flux (HelmRelease {release.name})"
        return Deployer(
            title,
            state,
            started_at,
            application.objects,
            paths,
            release=build_ref(release),
            has_failed_upgrade=has_failed,
        )

    def _iter_plain_rollouts(self) -> Iterator[Deployer]:
        """Yield each object that has got a value of the merge, or an image of its commit."""
        files = self._merge.files
        first_changes = {change.subject: change for change in self.list_changes("") if self._is_ours(change)}
        for subject, change in first_changes.items():
            paths = [file.path for file in files]
            is_declared = any(edit.ref == subject for file in files for edit in file.objects)
            is_placed = is_declared or any(subject.namespace in path.split("/") for path in paths)
            is_guessed = not (is_placed or self._has_own_image(change))
            yield Deployer(
                _PIPELINE_TITLE, "deployed", change.at, frozenset({subject}), paths, is_guessed=is_guessed
            )
        for ref in [edit.ref for file in files for edit in file.objects if first_changes]:
            if not any(is_declared_by(subject, ref) for subject in first_changes):
                yield Deployer(f"your pipeline ({ref})", "pending", None, frozenset(), ())

    def _has_own_image(self, change: Change) -> bool:
        images = [field for field in change.fields if field.path.endswith(".image")]
        for prefix in filter(None, (parse_commit_from_image_tag(field.new or "") for field in images)):
            if any(commit_hash.startswith(prefix) for commit_hash in self._merge.containing_hashes):
                return True
        return False

    def _is_ours(self, change: Change) -> bool:
        if self._has_own_image(change):
            return True
        for file in self._merge.files:
            edits = [edit for edit in file.objects if is_declared_by(change.subject, edit.ref)]
            if change.kind == "creation" and any(edit.is_added for edit in edits):
                return True
            is_named = change.subject.name in file.path.rpartition(".")[0].split("/")
            is_about_subject = bool(edits) or (is_named and not file.objects)
            if is_about_subject and any(map(file.contains_field_change, change.fields)):
                return True
        return False


def _changes_chart_version(file: FileEdit) -> bool:
    return basename(file.path) == CHART_FILE_NAME and any(
        "version:" in line.lower() for line in file.added_lines
    )


def _is_under_any(file: FileEdit, paths: Sequence[str]) -> bool:
    return any(is_in_folder(file.path, path) for path in paths)
