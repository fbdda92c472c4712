"""The read behind each check of a merge: its state, its deployers, and the workloads that it changes.

It is a tool call, so the policy, the audit log, redaction and the record of its sources apply. No model is offered it.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from interlock.agent.intake.watches import WATCH_TOOL_NAME
from interlock.agent.watches.merges.commits import Merge, find_pull_request, read_changed_files, read_merge
from interlock.agent.watches.merges.deployers import CLOCK_SKEW, Deployer, DeployerFinder, DeployState
from interlock.approvals.clusters.rollouts import (
    build_unreplaced_pod_warnings,
    check_rollout_status,
)
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.pod_template import get_pod_spec, list_pod_spec_references
from interlock.tools.analysis.changes.commits import FileEdit, attach_pull_request
from interlock.tools.analysis.changes.gitops_sites import build_gitops_site
from interlock.tools.analysis.changes.model import Change
from interlock.tools.sources.platforms.sources import Platforms, build_platform_locators
from interlock.tools.tool import Args, Context
from interlock.tools.typed_tool import ToolData, TypedResult, TypedTool

_WORKLOAD_KINDS = ("Deployment", "StatefulSet", "DaemonSet", "CronJob")
_OTHER_CHANGE_LEAD = timedelta(minutes=10)
_RELOADER_VARIABLE_PREFIX = "STAKATER_"
_CONFIG_KINDS = ("ConfigMap", "Secret")
_DEPLOYER_KINDS = ("Application", "ApplicationSet", "Kustomization")


class Subject(ToolData):
    """A workload or Service to judge. `caveat` says why its health would not prove the merge harmless."""

    ref: ObjectRef
    changed_at: datetime
    caveat: str = ""
    is_rolled_out: bool = True
    is_traced: bool = True
    """Whether more than its timing ties its change to the merge."""
    was_failing: bool = False


class Neighbour(ToolData):
    """Another commit that changes some of the same subjects. `at` is None until it is deployed."""

    title: str
    at: datetime | None
    is_later: bool
    refs: tuple[ObjectRef, ...]


class MergeStatus(ToolData):
    """How far a pull request has come. `revisions` is the range of its commits."""

    state: str = ""
    title: str = ""
    merged_at: datetime | None = None
    revisions: str = ""
    has_code: bool = True
    deployers: tuple[tuple[str, DeployState], ...] = ()
    subjects: tuple[Subject, ...] = ()
    neighbours: tuple[Neighbour, ...] = ()
    caveats: tuple[str, ...] = ()
    failed_releases: tuple[ObjectRef, ...] = ()
    other_changed_refs: tuple[ObjectRef, ...] = ()
    """What else has changed in the subjects' namespaces since shortly before the merge."""
    foreign_changes: tuple[tuple[ObjectRef, int | None, datetime], ...] = ()
    """The object, revision and time of each change in that period that is not the merge's."""

    def is_foreign_change(self, change: Change) -> bool:
        """Compare by revision, because a history and the cluster can date a rollout differently."""
        return any(
            revision == change.revision if revision else change.at and abs(at - change.at) <= CLOCK_SKEW
            for subject, revision, at in self.foreign_changes
            if subject == change.subject
        )

    def name_deployers(self, *states: DeployState) -> list[str]:
        return sorted({title for title, state in self.deployers if state in states})


class MergeStatusArgs(Args):
    """The pull request, and the cluster in which it is followed."""

    repository: str
    number: int
    cluster: str = ""


class ReadMergeStatus(TypedTool[MergeStatusArgs, MergeStatus]):
    """Reads a pull request's way into one cluster."""

    name = WATCH_TOOL_NAME
    title = "Follow a merge"
    description = "How far a pull request is deployed."
    systems = ("watches",)
    runs_fixed_checks = True
    args = MergeStatusArgs
    data = MergeStatus

    def read_data(self, args: MergeStatusArgs, context: Context) -> TypedResult[MergeStatus]:
        platforms = context.get_backend(Platforms) or Platforms(())
        forge, repository, pull = find_pull_request(platforms, str(args.number), args.repository)
        status = MergeStatus()
        if pull.state == "merged":
            merge = platforms.query_platform(forge, lambda _: read_merge(forge, repository, pull))
            site = build_gitops_site(context.get_cluster_reader(args.cluster), context, self.name)
            status = _read_deployment(DeployerFinder(site, merge, context.clock.now()), merge)
        status = status.model_copy(update={"state": pull.state, "title": " ".join(pull.title.split())})
        locators = build_platform_locators([forge], f"pull request {args.number}")
        return TypedResult(kind="report", subject="", data=status, locators=locators)

    def render_data(self, status: MergeStatus) -> str:
        lines = [f"{status.state}: {status.title} {status.revisions}"]
        lines += [f"{title}: {state}" for title, state in status.deployers]
        lines += [f"{subject.ref} changed at {subject.changed_at}" for subject in status.subjects]
        lines += [f"also changed by {neighbour.title}" for neighbour in status.neighbours]
        return "\n".join([*lines, *status.caveats])


def _read_deployment(finder: DeployerFinder, merge: Merge) -> MergeStatus:
    deployers = finder.list_deployers() if merge.files else []
    subjects = _map_subjects(finder, deployers, merge.files)
    changes = [
        change
        for name in {ref.namespace for ref in subjects}
        for change in finder.list_changes(name, _OTHER_CHANGE_LEAD)
    ]
    return MergeStatus(
        merged_at=merge.merged_at,
        revisions=f"{merge.commits[-1].sha[:12]}^..{merge.commits[0].sha[:12]}",
        has_code=bool(merge.files),
        deployers=tuple((deployer.title, deployer.state) for deployer in deployers),
        subjects=tuple(subjects[ref] for ref in sorted(subjects)),
        neighbours=tuple(_iter_neighbours(finder, deployers, merge, set(subjects)) if subjects else ()),
        caveats=(
            *_iter_deployer_doubts(finder, deployers, merge.files),
            *_iter_unfollowed_parts(deployers, merge.files),
        ),
        failed_releases=tuple(_iter_failed_releases(deployers, merge)),
        other_changed_refs=tuple(
            sorted({change.subject for change in changes if change.kind != "creation"}.difference(subjects))
        ),
        foreign_changes=tuple(_iter_foreign_changes(finder, deployers, merge, changes)),
    )


def _iter_foreign_changes(
    finder: DeployerFinder, deployers: Sequence[Deployer], merge: Merge, changes: Sequence[Change]
) -> Iterator[tuple[ObjectRef, int | None, datetime]]:
    """The merge owns a change with one of its values, and the first change of each object that it deploys.

    A restart may only have brought the merge's settings into effect.
    """
    own_refs = {ref for deployer in deployers for ref in finder.select_changed_objects(deployer, merge.files)}
    for change in changes:
        if change.at is None or _is_only_restart(change):
            continue
        if change.at >= merge.merged_at - CLOCK_SKEW:
            has_own_value = any(any(map(file.contains_field_change, change.fields)) for file in merge.files)
            if has_own_value or (change.subject in own_refs and _is_first_since_merge(finder, change)):
                continue
        yield change.subject, change.revision, change.at


def _is_only_restart(change: Change) -> bool:
    """Return whether a rollout changed nothing but a marker, whoever set it."""
    return change.kind == "rollout" and all(
        field.path.startswith("metadata.annotations")
        or RESTARTED_AT_ANNOTATION in field.path
        or field.name.startswith(_RELOADER_VARIABLE_PREFIX)
        for field in change.fields
    )


def _is_first_since_merge(finder: DeployerFinder, change: Change) -> bool:
    if change.revision:
        rollouts = [
            rollout for rollout in finder.list_all_rollouts(change.subject) if not _is_only_restart(rollout)
        ]
        return not any(rollout.revision and rollout.revision < change.revision for rollout in rollouts)
    return not any(
        other.at and change.at and other.at < change.at - CLOCK_SKEW
        for other in finder.list_changes(change.subject.namespace)
        if other.subject == change.subject
    )


def _iter_failed_releases(deployers: Sequence[Deployer], merge: Merge) -> Iterator[ObjectRef]:
    """Flux prunes its history, so after a later commit for the same release the failure may be that one's."""
    for deployer in deployers:
        if deployer.release and deployer.has_failed_upgrade:
            later_files = read_changed_files(merge.forge, merge.later_commits)
            if not deployer.select_files(later_files):
                yield deployer.release


def _iter_deployer_doubts(
    finder: DeployerFinder, deployers: Sequence[Deployer], files: Sequence[FileEdit]
) -> Iterator[str]:
    for deployer in deployers:
        if deployer.reports_failure:
            yield f"{deployer.title} reports a failure."
        if deployer.is_syncing:
            yield f"{deployer.title} has not finished its sync."
        if deployer.is_guessed:
            yield f"Only a name and a value suggest that {min(deployer.objects)} runs this merge."
        if deployer.unsynced_objects:
            for ref in sorted(deployer.unsynced_objects & finder.select_changed_objects(deployer, files)):
                yield f"{ref} is out of sync, so it may not run this merge."


def _iter_unfollowed_parts(deployers: Sequence[Deployer], files: Sequence[FileEdit]) -> Iterator[str]:
    for file in files:
        if deployers and not any(deployer.select_files([file]) for deployer in deployers):
            yield f"I see nothing here that deploys {file.path}."
        for edit in file.objects:
            if edit.is_removed:
                yield f"It removes {edit.ref}; I do not know who else needed that."
            elif edit.ref.kind in _DEPLOYER_KINDS:
                yield f"It changes {edit.ref}, whose own objects I do not follow."


def _map_subjects(
    finder: DeployerFinder, deployers: Sequence[Deployer], files: Sequence[FileEdit]
) -> dict[ObjectRef, Subject]:
    subjects: dict[ObjectRef, Subject] = {}
    for deployer in deployers:
        if deployer.started_at is None:
            continue
        changed_objects = finder.select_changed_objects(deployer, files)
        for ref in sorted(changed_objects):
            is_direct = ref.kind in (*_WORKLOAD_KINDS, *_CONFIG_KINDS, "Service")
            is_traced = is_direct and finder.has_traced_change(deployer, files, ref)
            if ref.kind == "Service":
                subjects[ref] = Subject(ref=ref, changed_at=deployer.started_at, is_traced=is_traced)
            for workload in _list_dependent_workloads(finder, deployer, ref):
                workload_ref = build_ref(workload)
                is_rolled_out = (
                    workload.kind == "CronJob" or check_rollout_status(workload).state == "verified"
                )
                changed_refs = {change.subject for change in finder.list_changes(ref.namespace)}
                has_other_change = ref.kind == "Service" and workload_ref in changed_refs
                was_traced = workload_ref in subjects and subjects[workload_ref].is_traced
                subjects[workload_ref] = Subject(
                    ref=workload_ref,
                    changed_at=deployer.started_at,
                    caveat=_describe_caveat(finder, workload, changed_objects, deployer.started_at),
                    is_rolled_out=is_rolled_out,
                    is_traced=was_traced or (is_traced and not has_other_change),
                    was_failing=not is_rolled_out and finder.was_failing(workload, deployer.started_at),
                )
    return subjects


def _list_dependent_workloads(finder: DeployerFinder, deployer: Deployer, ref: ObjectRef) -> list[KubeObject]:
    """A Service or a policy may bear on any workload that is deployed with it."""
    if not ref.namespace or ref.kind == "HelmRelease":
        return []
    workloads = finder.list_workloads(ref.namespace)
    if ref.kind in _WORKLOAD_KINDS:
        return [workload for workload in workloads if build_ref(workload) == ref]
    if ref.kind in _CONFIG_KINDS:
        return [workload for workload in workloads if ref in _list_config_refs(workload)]
    return [workload for workload in workloads if build_ref(workload) in deployer.objects]


def _list_config_refs(workload: KubeObject) -> set[ObjectRef]:
    references = list_pod_spec_references(get_pod_spec(workload))
    refs = {ObjectRef(reference.kind, workload.namespace, reference.name) for reference in references}
    return {ref for ref in refs if ref.kind in _CONFIG_KINDS}


def _describe_caveat(
    finder: DeployerFinder, workload: KubeObject, changed_objects: set[ObjectRef], changed_at: datetime
) -> str:
    if workload.kind == "CronJob":
        scheduled_at = workload.get_time("status", "lastScheduleTime")
        succeeded_at = workload.get_time("status", "lastSuccessfulTime")
        has_run = scheduled_at and succeeded_at and changed_at <= scheduled_at <= succeeded_at
        return "" if has_run else f"{workload} has not finished a run since."
    if workload.get_int("spec", "replicas") == 0:
        return f"{workload} has no replicas."
    if build_unreplaced_pod_warnings(workload):
        return f"Some pods of {workload} may keep the old template."
    changes = finder.list_changes(workload.namespace)
    change_kinds = [change.kind for change in changes if change.subject == build_ref(workload)]
    rollout_count = change_kinds.count("rollout") + change_kinds.count("rollback")
    if rollout_count > 1:
        return f"{workload} was rolled out {rollout_count} times since the merge."
    if changed_objects & _list_config_refs(workload) and not (rollout_count or "creation" in change_kinds):
        return f"{workload} was not restarted, so it may still use its old configuration."
    return ""


def _iter_neighbours(
    finder: DeployerFinder, deployers: Sequence[Deployer], merge: Merge, refs: set[ObjectRef]
) -> Iterator[Neighbour]:
    for position, commit in enumerate((*merge.later_commits, *merge.earlier_commits)):
        files = read_changed_files(merge.forge, [commit])
        if shared_refs := refs.intersection(_map_subjects(finder, deployers, files)):
            origin = attach_pull_request(merge.forge, commit)
            deployed_at = origin.merged_at or commit.at
            syncs = [
                sync for deployer in deployers if deployer.select_files(files) for sync in deployer.syncs
            ]
            if syncs and commit in merge.later_commits:
                hashes = {later.sha for later in merge.later_commits[: position + 1]}
                deployed_at = min((at for at, revision in syncs if revision in hashes), default=None)
            yield Neighbour(
                title=f"pull request {origin.pull_request}"
                if origin.pull_request
                else f"commit {commit.sha[:10]}",
                at=deployed_at,
                is_later=commit in merge.later_commits,
                refs=tuple(sorted(shared_refs)),
            )
