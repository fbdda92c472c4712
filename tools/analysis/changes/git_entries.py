"""Links cluster changes to the syncs and commits that caused them, and adds the changes that only Git shows.

A sync is one deployment by a tool such as Argo CD or Flux. For a ConfigMap or Service, the cluster stores
only the time of the last edit and no earlier value. It stores nothing about deleted objects.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import replace
from datetime import datetime
from functools import cache, partial

from interlock.core.cancellation import map_in_threads
from interlock.core.clock import format_time
from interlock.core.clusters.object_diff import TextChange
from interlock.core.clusters.objects import ObjectRef
from interlock.core.evidence.gaps import report_gap
from interlock.core.formats.file_tree import is_in_folder
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.analysis.changes import commits as git
from interlock.tools.analysis.changes.commits import CommitEdits
from interlock.tools.analysis.changes.edits import build_change, join_field_descriptions
from interlock.tools.analysis.changes.manifests import ObjectEdit
from interlock.tools.analysis.changes.model import GIT_ACTOR, Change, ChangeKind, FieldChange, Provenance
from interlock.tools.analysis.changes.provenance import Commits, SyncedCommits
from interlock.tools.analysis.changes.source_files import MAX_FOLDERS, SourceFiles
from interlock.tools.analysis.changes.time_budget import PlatformTimeBudget
from interlock.tools.analysis.changes.timeline import TimelineEntry
from interlock.tools.sources.platforms.forge import Forge
from interlock.tools.sources.platforms.gitops import Application, GitRange, Sync
from interlock.tools.sources.platforms.shapes import Commit

_MAX_SYNCS, _MAX_NAMED_COMMITS, _MAX_COMMITS_READ, _MAX_TEXT_LENGTH = 6, 3, 120, 240


class GitJoiner:
    """Links cluster changes to syncs and commits.

    At most 120 commits are read in total.
    """

    def __init__(self, time_budget: PlatformTimeBudget, limits: list[str]) -> None:
        self._time_budget, self._limits = time_budget, limits
        self._read_hashes: set[str] = set()
        self._get_cached_synced_commits = cache(self._read_synced_commits)

    def link_changes_to_syncs(
        self,
        application: Application,
        changes: Sequence[Change],
        refs: Collection[ObjectRef],
        since: datetime,
        focus_time: datetime,
    ) -> tuple[list[TimelineEntry], list[Change]]:
        """Return timeline entries for an application's syncs from `since` on, and the changes they did not
        make.

        Commits are read only for the `_MAX_SYNCS` syncs that are closest to `focus_time`.
        """
        application_changes = [
            change
            for change in changes
            if change.subject in application.objects and change.at and not change.automatic
        ]
        syncs = sorted(
            (candidate_sync for candidate_sync in application.syncs if candidate_sync.ended_at >= since),
            key=lambda candidate_sync: abs(candidate_sync.ended_at - focus_time),
        )
        if any(skipped_sync.sources for skipped_sync in syncs[_MAX_SYNCS:]):
            self._limits.append(
                report_gap(
                    "code",
                    "budget",
                    f"commits of {len(syncs) - _MAX_SYNCS} more syncs of {application.ref.name}",
                )
            )
        entries: list[TimelineEntry] = []
        explained_changes: list[Change] = []
        for index, sync in enumerate(syncs):
            sync_changes = [
                change
                for change in application_changes
                if change.at and application.find_sync_running_at(change.at) is sync
            ]
            synced_commits = self._get_cached_synced_commits(
                application, sync if index < _MAX_SYNCS else replace(sync, sources=())
            )
            entries += self._build_sync_entries(application, sync, synced_commits, sync_changes, refs)
            explained_changes += sync_changes
        return self._attach_pull_requests(entries), [
            change for change in changes if change not in explained_changes
        ]

    def get_commit_forge(self, commit: Commit) -> Forge:
        """Return the forge that a commit was read from."""
        return next(forge for forge in self.forges if forge.name == commit.source)

    @property
    def forges(self) -> list[Forge]:
        """The connected forges, which are Git hosting services."""
        return [
            platform
            for platform in self._time_budget.platforms.find_platforms_providing("commits")
            if isinstance(platform, Forge)
        ]

    def _build_sync_entries(
        self,
        application: Application,
        sync: Sync,
        synced_commits: SyncedCommits,
        changes: Sequence[Change],
        refs: Collection[ObjectRef],
    ) -> Iterator[TimelineEntry]:
        def build_timeline_entry(change: Change, commits: Commits) -> TimelineEntry:
            if len(commits) > _MAX_NAMED_COMMITS:
                self._limits.append(f"one of {len(commits)} commits changed {change.subject}; none is named")
            origin = _build_sync_provenance(
                application, sync, commits if len(commits) <= _MAX_NAMED_COMMITS else ()
            )
            return TimelineEntry(
                at=change.at or sync.ended_at,
                subject=change.subject,
                text=change.lines[0],
                change=change,
                origin=origin,
            )

        applied_refs = [ref for ref in refs if ref not in sync.rejected_objects and sync.version]
        git_changes = [
            (change, commit)
            for ref in applied_refs
            for commit, edit in _iter_net_edits(list(synced_commits.iter_manifest_edits(ref)))
            if (ref in application.objects) != edit.is_removed
            or (edit.is_removed and ref.namespace == application.namespace)
            if (change := _convert_git_edit_to_change(ref, edit, sync.started_at))
        ]
        yield from (build_timeline_entry(change, (commit,)) for change, commit in git_changes)
        covered_by_git = {(change.subject, change.kind) for change, _ in git_changes}
        for change in (
            cluster_change
            for cluster_change in changes
            if (cluster_change.subject, cluster_change.kind) not in covered_by_git
        ):
            fields_by_commits = synced_commits.group_fields_by_commit(change.subject, change.fields)
            for commits, fields in fields_by_commits.items():
                yield build_timeline_entry(
                    change if len(fields_by_commits) == 1 else _restrict_change_to_fields(change, fields),
                    commits,
                )
        if sync.failure:
            text = f"{format_time(sync.ended_at)} {_build_sync_provenance(application, sync, ()).sync_line}"
            refused_commits = tuple(
                dict.fromkeys(
                    commit
                    for ref in sorted(sync.rejected_objects)
                    for commit, _ in synced_commits.iter_manifest_edits(ref)
                )
            )
            yield TimelineEntry(
                at=sync.ended_at,
                subject=application.ref,
                text=text,
                origin=Provenance(commits=refused_commits[:_MAX_NAMED_COMMITS]) if refused_commits else None,
            )

    def _read_synced_commits(self, application: Application, sync: Sync) -> SyncedCommits:
        sources = [git_range for git_range in sync.sources if git_range.has_commits]

        @cache
        def read_commits_outside_folder() -> list[CommitEdits]:
            return self._read_range_commits(
                [included for source in sources for included in self._find_included_ranges(source)]
            )

        return SyncedCommits(application, self._read_range_commits(sources), read_commits_outside_folder)

    def _find_source_forge(self, source: GitRange) -> Forge | None:
        for forge in self.forges:
            if forge.find_repository_by_clone_url(source.repository_url):
                return forge
        self._limits.append(
            report_gap("code", "absent", "commits and pull requests, since that repository is not connected")
        )
        return None

    def _find_included_ranges(self, source: GitRange) -> list[GitRange]:
        """Return a range for each Kustomize base or local chart outside the source's folder."""
        if not (
            source.path and source.can_include_other_paths and (forge := self._find_source_forge(source))
        ):
            return []
        paths, is_complete = self._time_budget.read_within_budget(
            forge, "included folders", SourceFiles(forge, source).find_included_paths
        ) or ([], True)
        if not is_complete:
            self._limits.append(
                report_gap(
                    "code", "cut", f"folders that {source.path} includes, after the first {MAX_FOLDERS}"
                )
            )
        return [replace(source, path=path) for path in paths]

    def _read_range_commits(self, sources: Sequence[GitRange]) -> list[CommitEdits]:
        """Read the commits of several ranges, newest first. A commit that is in more than one is listed once."""
        edits_by_commit: dict[Commit, CommitEdits] = {}
        for source in sources:
            for commit_edits in self._read_source_commit_edits(source):
                known_edits = edits_by_commit.get(commit_edits.commit)
                files = (*(known_edits.files if known_edits else ()), *commit_edits.files)
                edits_by_commit[commit_edits.commit] = replace(commit_edits, files=files)
        commits = list(edits_by_commit.values())
        if len(sources) > 1:
            commits.sort(
                key=lambda edits: edits.commit.at.timestamp() if edits.commit.at else 0, reverse=True
            )
        return commits

    def _read_source_commit_edits(self, source: GitRange) -> list[CommitEdits]:
        """Read the commits of a Git range, each with its changed files in that range.

        Markdown files are left out. If the commits cannot be read, note that in the limits and return an
        empty list.
        """
        forge = self._find_source_forge(source)
        if forge is None:
            return []
        source_files = SourceFiles(forge, source)

        def is_relevant_file(file: git.FileEdit) -> bool:
            if file.path.endswith(".md") or (file.path and not is_in_folder(file.path, source.path)):
                return False
            return not source.declared_objects or source_files.declares_any_object(
                file, source.declared_objects
            )

        def fetch_commit_edits() -> list[CommitEdits]:
            commits = git.list_synced_commits(forge, source, source.path)
            if len(commits) == git.MAX_COMMITS:
                self._limits.append(
                    report_gap("code", "budget", f"commits before the last {git.MAX_COMMITS} of a sync")
                )
            hashes = self._read_hashes | {commit.sha for commit in commits}
            if len(hashes) > _MAX_COMMITS_READ:
                self._limits.append(
                    report_gap(
                        "code", "budget", f"more than {_MAX_COMMITS_READ} commits; ask for one workload"
                    )
                )
                return []
            self._read_hashes = hashes
            return [
                replace(commit_edits, files=tuple(filter(is_relevant_file, commit_edits.files)))
                for commit_edits in git.read_commit_edits(forge, commits, source.path)
            ]

        commits = self._time_budget.read_within_budget(forge, "commits", fetch_commit_edits) or []
        self._limits += [limit for commit_edits in commits for limit in commit_edits.limits]
        return commits

    def _attach_pull_requests(self, entries: Sequence[TimelineEntry]) -> list[TimelineEntry]:
        commits = list(
            dict.fromkeys(commit for entry in entries if entry.origin for commit in entry.origin.commits)
        )
        commits_with_pull_requests: dict[Commit, Commit] = {}
        for forge in self.forges:
            if forge_commits := [commit for commit in commits if commit.source == forge.name]:
                commits_with_pull_requests |= (
                    self._time_budget.read_within_budget(
                        forge,
                        "pull requests",
                        partial(_fetch_pull_requests_for_commits, forge, forge_commits),
                    )
                    or {}
                )
        return [
            update_entry_origin(
                entry,
                commits=tuple(
                    commits_with_pull_requests.get(commit, commit) for commit in entry.origin.commits
                ),
            )
            if entry.origin
            else entry
            for entry in entries
        ]


def update_entry_origin(entry: TimelineEntry, **origin_fields: object) -> TimelineEntry:
    """Return a copy of the timeline entry with the given fields set on its origin."""
    return entry.model_copy(
        update={"origin": (entry.origin or Provenance()).model_copy(update=origin_fields)}
    )


def _fetch_pull_requests_for_commits(forge: Forge, commits: Sequence[Commit]) -> dict[Commit, Commit]:
    linked_commits = map_in_threads(partial(git.attach_pull_request, forge), commits, git.MAX_PARALLEL_READS)
    return dict(zip(commits, linked_commits, strict=True))


def _build_sync_provenance(application: Application, sync: Sync, commits: Commits) -> Provenance:
    failure = truncate_words_with_ellipsis(" ".join(sync.failure.split()), _MAX_TEXT_LENGTH)
    return Provenance(
        tool=application.tool,
        application=application.ref,
        version=sync.version,
        by=sync.initiated_by,
        failure=failure,
        commits=commits,
    )


def _iter_net_edits(edits: Sequence[tuple[Commit, ObjectEdit]]) -> Iterator[tuple[Commit, ObjectEdit]]:
    """Yield the net effect of each commit of one sync. `edits` are ordered newest first.

    Only the last value of a field reaches the cluster. A moved file does not count as a removal.
    """
    overwritten_paths: set[str] = set()
    for commit, edit in edits:
        fields = (
            _restore_oldest_old_value(field, edits)
            for field in edit.fields
            if field.path not in overwritten_paths
        )
        changed_fields = tuple(field for field in fields if field.old != field.new or not field.known)
        yield (
            commit,
            replace(
                edit,
                fields=changed_fields,
                is_removed=edit.is_removed and not any(other_edit.is_added for _, other_edit in edits),
            ),
        )
        overwritten_paths |= {field.path for field in edit.fields}


def _restore_oldest_old_value(field: FieldChange, edits: Sequence[tuple[Commit, ObjectEdit]]) -> FieldChange:
    oldest_change = [
        field_change for _, edit in edits for field_change in edit.fields if field_change.path == field.path
    ][-1]
    return field.model_copy(update={"old": oldest_change.old, "known": field.known and oldest_change.known})


def _convert_git_edit_to_change(ref: ObjectRef, edit: ObjectEdit, at: datetime) -> Change | None:
    if edit.is_removed:
        return build_change("removal", ref, at, "was removed from Git", actor=GIT_ACTOR)
    kind: ChangeKind = "scaling" if [field.path for field in edit.fields] == ["spec.replicas"] else "edit"
    description = f"edited in Git: {_format_field_changes(edit.fields)}"
    return (
        build_change(kind, ref, at, description, fields=edit.fields, actor=GIT_ACTOR) if edit.fields else None
    )


def _restrict_change_to_fields(change: Change, fields: Sequence[FieldChange]) -> Change:
    verb_phrase = f"rolled out revision {change.revision}" if change.revision else "edited"
    line = (
        f"{format_time(change.at)} {change.subject} {verb_phrase}: {_format_field_changes(fields)}"
        if change.at
        else ""
    )
    return change.model_copy(update={"fields": tuple(fields), "lines": (line,)})


def _format_field_changes(fields: Sequence[FieldChange]) -> str:
    descriptions = [
        truncate_words_with_ellipsis(str(TextChange(field.path, field.old, field.new)), _MAX_TEXT_LENGTH)
        if field.known
        else field.path
        for field in fields
    ]
    return join_field_descriptions(descriptions)
