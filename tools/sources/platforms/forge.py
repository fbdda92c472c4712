"""Provides the base class for Git hosting platforms.

The jobs of such a platform are its configured repositories. It also reports where a commit came from.
"""

from __future__ import annotations

import base64
from collections.abc import Callable, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime

from interlock.core.cancellation import map_in_threads
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.evidence.gaps import report_gap
from interlock.core.formats.git_address import GitAddress
from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_reader import ServiceRefused
from interlock.tools.sources.platforms.current_checks import select_current_runs
from interlock.tools.sources.platforms.failure_log import extract_plain_log_tail
from interlock.tools.sources.platforms.partial_reads import wrap_parsing_errors
from interlock.tools.sources.platforms.platform import Platform
from interlock.tools.sources.platforms.run_filter import ALL_RUNS, RunFilter
from interlock.tools.sources.platforms.shapes import Commit, Found, Job, PullRequest, Run
from interlock.tools.sources.platforms.sources import merge_platform_results
from interlock.tools.sources.platforms.unread_notes import UnreadNote

MAX_COMMIT_FILES = 3_000


@dataclass(frozen=True)
class CommitPeriod:
    """The period in which commits were made. Without `since`, it has no start."""

    since: datetime | None
    until: datetime

    def to_query(self) -> dict[str, str]:
        """Return the query parameters, which GitHub, GitLab and Gitea name alike."""
        bounds = {"since": self.since, "until": self.until}
        return {name: f"{at.astimezone(UTC):%Y-%m-%dT%H:%M:%SZ}" for name, at in bounds.items() if at}

    def includes(self, at: datetime | None) -> bool:
        """Return whether a commit time is in the period. An unknown time is."""
        return at is None or (self.since or at) <= at <= self.until


@dataclass(frozen=True)
class Patch:
    """The change that a commit makes to one file, as a unified diff."""

    path: str
    text: str
    deleted: bool = False


class Forge(Platform):
    """The base class for a Git hosting platform: GitHub, GitLab, Gitea or Azure DevOps."""

    shapes = frozenset({"runs", "commits"})

    def list_jobs(self) -> Found[Job]:
        """Return the configured repositories as jobs."""
        return Found(tuple(Job(repository, repository) for repository in self.settings.repositories))

    def search_runs(self, job: Job | None, run_filter: RunFilter) -> Found[Run]:
        """Return the selected runs of one repository, or of all configured repositories."""
        if job:
            return self.fetch_repository_runs(job.key, run_filter=run_filter)
        return self.read_repositories(
            lambda repository: self.fetch_repository_runs(repository, run_filter=run_filter)
        )

    def read_repositories[T](self, read: Callable[[str], Found[T]]) -> Found[T]:
        """Call `read` for each repository. One that is refused becomes a limit, unless all are."""
        errors: dict[str, InterlockError] = {}

        def read_repository(repository: str) -> Found[T]:
            try:
                with wrap_parsing_errors():
                    return read(repository)
            except Unreachable:
                raise
            except InterlockError as error:
                errors[repository] = error
                return Found((), (UnreadNote.from_error(f"{self.name}: {repository}", error),))

        repositories = self.settings.repositories
        listing = merge_platform_results(map_in_threads(read_repository, repositories, 4))
        if errors and errors.keys() == set(repositories):
            raise errors[repositories[0]]
        return listing

    def find_repository_by_clone_url(self, clone_url: str) -> str:
        """Return the configured repository that an HTTPS or SSH clone URL refers to, or '' if there is none.

        The host is not compared, because a cluster often reaches its Git server under another name. The
        commit hash decides the match in the end.
        """
        address = GitAddress.from_text(clone_url)
        return next(filter(address.matches_repository, self.settings.repositories), "")

    def attach_run_log(self, run: Run, path: str, hosts: Sequence[str] = ()) -> Run:
        """Download the log at `path` and return the run with that log.

        Logs expire before their runs do; the run then gets a note instead.
        """
        try:
            return run.model_copy(update={"log": extract_plain_log_tail(self.reader.download(path, hosts))})
        except ServiceRefused as error:
            if error.status not in (404, 410):
                raise
            return run.model_copy(update={"note": f"{self.title} no longer has its log"})

    def fetch_repository_runs(
        self, repository: str, commit: str = "", run_filter: RunFilter = ALL_RUNS
    ) -> Found[Run]:
        """Fetch the selected runs of a repository, or the runs of one commit."""
        raise NotImplementedError

    def fetch_commits(
        self, repository: str, revision: str, path: str, max_count: int, period: CommitPeriod | None = None
    ) -> list[Commit]:
        """Fetch the newest commits up to a revision that change a path. An empty path matches all commits."""
        raise NotImplementedError

    def attach_pull_request(self, commit: Commit) -> Commit:
        """Return the commit with the merged pull request that introduced it, if there is one."""
        raise NotImplementedError

    def fetch_pull_request(self, repository: str, number: int) -> PullRequest:
        """Fetch the current state of a pull request."""
        raise NotImplementedError

    def fetch_pull_request_checks(self, repository: str, pull: PullRequest) -> Found[Run]:
        """Fetch the current run of each check of a pull request. Two checks can have the same name."""
        runs = self.fetch_repository_runs(repository, pull.head_commit)
        return Found(select_current_runs(runs.items), runs.limits)

    def fetch_commit_patches(self, commit: Commit) -> Found[Patch]:
        """Fetch the changes of a commit, with one patch for each file."""
        raise NotImplementedError

    def collect_commit_patches(
        self, commit: Commit, patches: Sequence[Patch], *, is_truncated: bool
    ) -> Found[Patch]:
        """Return the patches of a commit, with a limit if the commit has more files."""
        if not is_truncated:
            return Found(tuple(patches))
        limit = report_gap(
            "platform", "cut", f"files of commit {commit.sha[:10]} after the first {len(patches)}"
        )
        return Found(tuple(patches), (limit,))

    def fetch_file_at_revision(self, repository: str, path: str, revision: str) -> str:
        """Fetch the text of a file at a commit."""
        raise NotImplementedError


def is_other_repository(head_id: str, base_id: str) -> bool | None:
    """Return None if an id is missing, as that of a deleted fork is."""
    return head_id != base_id if head_id and base_id else None


def decode_base64_file_content(file: JsonView) -> str:
    """Return the text of a file whose `content` is base64, as GitHub, GitLab and Gitea send it.

    Return '' if the content cannot be decoded.
    """
    try:
        return base64.b64decode(file.get_text("content")).decode(errors="replace")
    except ValueError:
        return ""
