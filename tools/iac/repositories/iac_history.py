"""The `iac_history` tool, which finds commits and shows their messages and differences."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from dataclasses import replace
from datetime import date
from itertools import islice, product
from typing import TYPE_CHECKING

from pydantic import Field, JsonValue

from interlock.core.clock import format_time
from interlock.core.errors import BadInput, NotFound, NotServed, Unreachable
from interlock.core.evidence.gaps import report_partial_read
from interlock.core.evidence.model import FileLocator
from interlock.tools.iac.repositories.history_report import (
    SHORT_SHA_LENGTH,
    CommitEntry,
    HistoryReport,
    build_commit_entry,
    build_related_commit,
    iter_commit_lines,
)
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.pages import require_knowledge_base
from interlock.tools.knowledge.repositories import add_source_locators, qualify_bare_path
from interlock.tools.tool import HIDDEN_TEXT_NOTE, Args, Context, Result, Tool

if TYPE_CHECKING:
    from interlock.index.chunks import RedactText
    from interlock.index.git.commit_search import CommitDiff, CommitFilter, CommitSearch
    from interlock.index.git.merges import Merge
    from interlock.tools.iac.repositories.git_locations import GitLocation

_SEARCH_SECONDS = 30.0
_MAX_CHARS = 14_000
_MAX_LINES_OF_ONE_COMMIT = 200
_MAX_VALUE_FILES = 200
_MAX_MOVES = 5
_MAX_RELATED_COMMITS = 8
_MAX_READ_RELATED_COMMITS = 30
_MAX_MOVED_FILES = 500


class IacHistoryArgs(Args):
    """Filters that select commits."""

    path: str = Field("", description="a repository, folder or file, also a deleted one; empty: all")
    start_line: int | None = Field(None, ge=1, description="only commits that changed these lines: the first")
    end_line: int | None = Field(None, ge=1, description="and the last; empty: the first alone")
    query: str = Field(
        "", max_length=200, description="only commits that changed a line with this exact text, or its value"
    )
    message: str = Field("", max_length=200, description="text in the commit message, such as #412")
    author: str = Field("", max_length=200)
    since: date | None = None
    until: date | None = None
    deleted: bool = Field(False, description="only deleted files")
    commit: str = Field("", max_length=400, description="show this commit or tag, or the difference OLD..NEW")
    limit: int = Field(5, ge=1, le=20, description="commits at most")


class IacHistory(Tool[IacHistoryArgs]):
    """Reads the Git history of infrastructure code."""

    name = "iac_history"
    title = "Read the history of infrastructure code"
    description = (
        "Like git log, show and diff: commits, newest first, with time, author, message, and the lines that were added "
        "and removed, each as `path:LINE@COMMIT`."
    )
    systems = ("knowledge", "git")
    argument_uses = (("query", "redacted"), ("message", "redacted"))
    cost = "moderate"
    args = IacHistoryArgs

    def run(self, args: IacHistoryArgs, context: Context) -> Result:
        """Return the matching commits, newest first."""
        from interlock.tools.iac.repositories.git_locations import locate_in_git

        _validate_history_args(args)
        library = require_knowledge_base(context)
        sources = library.list_named_sources()
        locations = locate_in_git(sources, qualify_bare_path(sources, args.path))
        log, limits = _search_all_spellings(library, locations, args, context)
        if len(log) > args.limit:
            limits.insert(0, "older commits are not shown")
        log = log[: args.limit]
        topic = " ".join(
            filter(None, (args.path, args.commit, args.message, args.query and f"with {args.query!r}"))
        )
        if not log and (args.query or args.message or "@" in args.author):
            topic += f" (hidden text: {HIDDEN_TEXT_NOTE})"
        report = HistoryReport(about=topic or "all folders", commits=[])
        locators: list[FileLocator] = []
        merges = _find_log_merges(log, limits)
        listed_shas = {commit.revision.sha for _, commit in log}
        for location, commit in log:
            repository = library.get_path_prefix(str(location.named.source.path))
            entry = build_commit_entry(
                location, commit, repository=repository, max_chars=_MAX_CHARS // len(log)
            )
            if merge := merges.get(entry.sha):
                entry.merged_at = format_time(merge.when)
                redact = _build_merge_redactor(library, location, merge)
                entry.merge_subject = redact(merge.subject)
                related_shas = [sha for sha in merge.shas if sha not in listed_shas]
                listed_shas.update(related_shas)
                room = _MAX_RELATED_COMMITS - sum(len(earlier.related) for earlier in report.commits)
                _add_related_commits(entry, location, related_shas, redact, room=room)
            report.commits.append(entry)
            locators += _iter_hunk_locators(location, entry)
            if not entry.whole:
                limits.append(f"{entry.sha[:SHORT_SHA_LENGTH]} changed more than could be read")
        return Result(
            kind="document",
            subject="",
            data=report.model_dump(mode="json"),
            locators=add_source_locators(locators, (location.named for location in locations)),
            limits=(*dict.fromkeys(limits), *library.unread()),
            summary=f"{len(log)} commits",
            says_none_found=not log,
        )

    def render_text(self, data: JsonValue) -> str:
        """Render each commit with its message, and its changes as `path:LINE@COMMIT +text` or `-text`."""
        report = HistoryReport.model_validate(data)
        lines = [line for commit in report.commits for line in iter_commit_lines(commit)]
        return "\n".join(lines) or f"no commit found: {report.about}"


def _find_log_merges(log: list[tuple[GitLocation, CommitDiff]], limits: list[str]) -> dict[str, Merge]:
    from interlock.index.git.merges import find_merges

    shas = {commit.revision.sha for _, commit in log}
    merges = {}
    for repository in {location.repository for location, _ in log}:
        try:
            merges.update(find_merges(repository, shas))
        except (NotServed, Unreachable) as error:
            limits.append(f"merges were not read: {error.message}")
    return merges


def _build_merge_redactor(library: KnowledgeBase, location: GitLocation, merge: Merge) -> RedactText:
    from interlock.index.git.past_secrets import add_earlier_values

    redactor = location.named.source.build_redactor(library.means.clean)
    add_earlier_values(redactor, location.repository, merge.shas[:1], location.is_visible)
    return redactor


def _add_related_commits(
    entry: CommitEntry, location: GitLocation, shas: list[str], redact: RedactText, *, room: int
) -> None:
    """Add the other commits of the entry's merge that changed a visible file. The longest messages say most."""
    from interlock.index.git.revisions import read_revisions

    if len(shas) > _MAX_READ_RELATED_COMMITS:  # a release branch, whose commits share no reason
        return
    with suppress(NotServed, Unreachable):
        messages = {
            revision.sha: redact(revision.message)
            for revision in read_revisions(location.repository, shas, ())
            if any(location.is_visible(change.path) for change in revision.changes)
        }
        commits = [build_related_commit(sha, message) for sha, message in messages.items()]
        entry.related = sorted(commits, key=lambda commit: -len(commit.message))[:room]
        entry.more_related = len(commits) - len(entry.related)


def _validate_history_args(args: IacHistoryArgs) -> None:
    has_commit_filter = bool(args.message or args.author or args.since or args.until or args.deleted)
    if args.start_line and not args.path:
        raise BadInput("iac_history: start_line without a path", hint="name the file")
    if args.start_line and (args.query or args.commit or has_commit_filter):
        raise BadInput(
            "iac_history: either lines or other filters", hint="leave out start_line or the filters"
        )
    if args.commit and has_commit_filter:
        raise BadInput("iac_history: commit goes only with path and query")
    if args.end_line and (not args.start_line or args.end_line < args.start_line):
        raise BadInput("iac_history: end_line comes before start_line")
    if set(args.query + args.message + args.author) & {"\0", "\n"}:
        raise BadInput("iac_history: a search text is one line")


def _search_all_spellings(
    library: KnowledgeBase, locations: list[GitLocation], args: IacHistoryArgs, context: Context
) -> tuple[list[tuple[GitLocation, CommitDiff]], list[str]]:
    """Search for an address both as its marker and as itself, and return the commits, newest first."""
    list_spellings = context.redaction.hidden_values.list_spellings
    entries: dict[tuple[int, str], tuple[GitLocation, CommitDiff]] = {}
    all_limits: list[str] = []
    for query, message in product(list_spellings(args.query), list_spellings(args.message)):
        spelled_args = args.model_copy(update={"query": query, "message": message})
        log, limits = _search_locations(library, locations, spelled_args)
        all_limits += limits
        for location, commit in log:
            key = (id(location), commit.revision.sha)
            if key not in entries or not entries[key][1].lines:
                entries[key] = (location, commit)
    return sorted(entries.values(), key=lambda entry: entry[1].revision.when, reverse=True), all_limits


def _search_locations(
    library: KnowledgeBase, locations: list[GitLocation], args: IacHistoryArgs
) -> tuple[list[tuple[GitLocation, CommitDiff]], list[str]]:
    """Return the commits and the limits of the search. It fails only if it fails in every repository."""
    from interlock.index.git.commit_search import CommitSearch

    log: list[tuple[GitLocation, CommitDiff]] = []
    limits: list[str] = []
    failure_count = 0
    for location in locations:
        redactor = location.named.source.build_redactor(library.means.clean)
        search = CommitSearch(
            location.repository, redactor, location.is_visible, _SEARCH_SECONDS / len(locations)
        )
        try:
            for commit in islice(_iter_commits(library, location, search, args), args.limit + 1):
                log.append((location, commit))
        except (NotFound, NotServed, Unreachable) as error:
            failure_count += 1
            if failure_count == len(locations) and not log:
                raise
            if not (args.commit and isinstance(error, NotFound)):
                search.notes.append(error.message)
        if (location.repository.common_dir / "shallow").exists():
            search.notes.append("the clone is shallow, so its oldest commit seems to add every file")
        limits += (f"{location.named.qualify_path(location.nested_folder)}: {note}" for note in search.notes)
        if search.hidden_count:
            limits.append(f"{search.hidden_count} commits to files outside the source are not shown")
        if location.has_uncommitted_changes():
            sha = location.repository.commit[:SHORT_SHA_LENGTH]
            limits.append(
                f"{args.path} has changes that are not committed: lines are counted as of commit {sha}"
            )
    return log, limits


def _iter_commits(
    library: KnowledgeBase, location: GitLocation, search: CommitSearch, args: IacHistoryArgs
) -> Iterator[CommitDiff]:
    from interlock.index.git.commit_search import CommitFilter

    if args.commit:
        return _iter_named_commit(location, search, args)
    if args.start_line:
        return search.iter_line_commits(location.path, args.start_line, args.end_line, args.limit + 1)
    commit_filter = CommitFilter(
        paths=location.pathspecs,
        text=args.query,
        value_files=tuple(islice(_iter_value_files(library, location, args.query), _MAX_VALUE_FILES)),
        message=args.message,
        author=_enclose_address(args.author),
        since=args.since,
        until=args.until,
        deleted_only=args.deleted,
    )
    return _follow_renames(location, search, commit_filter)


def _enclose_address(author: str) -> str:
    """Git matches any part of the author's address, which is hidden. Its brackets leave only the whole one."""
    address = next((word for word in author.split() if "@" in word), "")
    return f"<{address.strip('<>')}>" if address else author


def _follow_renames(
    location: GitLocation, search: CommitSearch, commit_filter: CommitFilter
) -> Iterator[CommitDiff]:
    from interlock.index.git.revisions import list_former_paths

    if (location.repository.root / location.path).is_file():
        try:
            former_paths = list_former_paths(location.repository, location.path)
            commit_filter = replace(commit_filter, paths=(location.path, *former_paths))
        except NotServed, Unreachable:
            search.notes.append("earlier names of the file could not be followed")
    elif location.to_source_path(location.path) and commit_filter.paths:
        commit_filter = replace(commit_filter, paths=_add_moved_paths(location, search))
    return search.iter_commits(commit_filter)


def _add_moved_paths(location: GitLocation, search: CommitSearch) -> tuple[str, ...]:
    """Return a folder with the visible names that its files had before they were moved into it."""
    from interlock.index.git.revisions import list_moved_paths

    paths = location.pathspecs
    with suppress(NotServed, Unreachable):
        for _ in range(_MAX_MOVES):
            moved_paths = tuple(filter(location.is_visible, list_moved_paths(location.repository, paths)))
            if not moved_paths:
                return paths
            if len(paths) + len(moved_paths) > _MAX_MOVED_FILES:
                break
            paths += moved_paths
    note = "files that were moved into the folder could not all be followed: name one file"
    search.notes.append(report_partial_read("code", note))
    return paths


def _iter_named_commit(
    location: GitLocation, search: CommitSearch, args: IacHistoryArgs
) -> Iterator[CommitDiff]:
    from interlock.index.git.revisions import compare_commits, read_revisions, resolve_revision

    repository = location.repository
    base_name, _, name = args.commit.replace("...", "..").rpartition("..")
    sha = resolve_revision(repository, name or "HEAD")
    if base_name:
        base = resolve_revision(repository, base_name)
        changes = compare_commits(repository, base, sha, location.pathspecs)
        message = f"all changes since {base[:SHORT_SHA_LENGTH]}"
        newest = read_revisions(repository, [sha], ())[0]
        revisions = [replace(newest, parent=base, author="(range)", message=message, changes=changes)]
    else:
        revisions = read_revisions(repository, [sha], location.pathspecs)
    commits = (
        search.describe_commit(revision, args.query, _MAX_LINES_OF_ONE_COMMIT) for revision in revisions
    )
    return (commit for commit in commits if commit.revision.changes)


def _iter_value_files(library: KnowledgeBase, location: GitLocation, name: str) -> Iterator[str]:
    """Yield today's files in which the name and its value are on different lines."""
    from interlock.index.git.commit_search import is_value_line_of

    if not name:
        return
    folder = f"{location.to_source_path(location.path)}/".lstrip("/")
    for path, text in library.read_redacted_files(location.named.source).texts.items():
        if f"{path}/".startswith(folder) and name.encode() in text:
            lines = text.decode().split("\n")
            if any(is_value_line_of(name, lines, index) for index in range(len(lines))):
                yield location.to_repository_path(path)


def _iter_hunk_locators(location: GitLocation, commit: CommitEntry) -> Iterator[FileLocator]:
    for hunk in commit.hunks:
        sha = commit.sha if hunk.sign == "+" else commit.parent
        yield location.named.build_locator(hunk.path, hunk.start, hunk.start + hunk.text.count("\n"), sha)


TOOL = IacHistory()
