"""Reads the configured repositories on GitHub, Gitea, GitLab and Azure DevOps.

It sends only GET requests, and uses the read token if one is configured.
"""

from __future__ import annotations

import base64
import binascii
from abc import ABC, abstractmethod
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from functools import cached_property
from typing import Literal, override
from urllib.parse import quote

from cachetools.func import ttl_cache
from pydantic import JsonValue

from interlock.approvals.gate.forge_permits import build_repository_api_path
from interlock.approvals.pull_requests.forges.archive_cache import ArchiveCache
from interlock.approvals.pull_requests.forges.endpoints import build_forge_read_service
from interlock.approvals.pull_requests.forges.push_rules import iter_github_rules, iter_gitlab_rules
from interlock.approvals.pull_requests.repositories import PullRequest, PushRule, RepositoryArchive, Snapshot
from interlock.approvals.settings import ForgeSettings
from interlock.core.drafts.model import MAX_REVERT_FILES
from interlock.core.errors import BadInput, Forbidden, InterlockError, NotFound, Unreachable
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.http import azure_devops
from interlock.core.http.service_reader import ServiceReader, ServiceRefused
from interlock.core.process.confined_calls import CONFINED_CALLER, ConfinedCaller

_GITLAB_PAGE_SIZE = 100
_EXECUTABLE_PATHS_SECONDS = 300
_ARCHIVE_MODULE = "interlock.approvals.pull_requests.forges.archive"


class ForgeRepository(ABC):
    """Base class for the implementations of `Repository`. It connects on the first read."""

    _sends_zip = False

    def __init__(
        self,
        forge: str,
        name: str,
        settings: ForgeSettings,
        environment: Mapping[str, str],
        archives: ArchiveCache,
        *,
        caller: ConfinedCaller,
    ) -> None:
        self.forge = forge
        self.name = name
        self.settings = settings
        self._environment = environment
        self._archives = archives
        self._caller = caller
        self._get_executable_paths = ttl_cache(ttl=_EXECUTABLE_PATHS_SECONDS)(self._list_executable_paths)
        self._api_path = build_repository_api_path(settings.kind, name)

    @cached_property
    def _reader(self) -> ServiceReader:
        return ServiceReader(build_forge_read_service(self.forge, self.settings, self._environment))

    def close(self) -> None:
        """Close the connections."""
        if "_reader" in self.__dict__:
            self._reader.close()

    def fetch_default_branch(self) -> str:
        return self._fetch_repository_metadata().get_text("default_branch")

    def is_private(self) -> bool:
        metadata = self._fetch_repository_metadata()
        if visibility := metadata.get_text("visibility"):
            return visibility == "private"
        return bool(metadata.get_bool("private"))

    def fetch_push_rules(self, branch: str) -> Sequence[PushRule]:
        return ()

    def _fetch_published_rules(self, path: str, params: Mapping[str, str] | None = None) -> JsonValue:
        """Return None if the forge's plan has no rules, or the token may not read them."""
        try:
            return self._fetch_json(path, params)
        except BadInput, Forbidden:
            return None

    @contextmanager
    def open_archive(self, commit: str) -> Iterator[RepositoryArchive]:
        key = f"{self.forge}:{self.name}@{commit}"
        try:
            archive = self._archives.get_archive(key) or self._download_archive(commit)
        except ServiceRefused as error:
            raise _translate_forge_error(error) from None
        self._archives.store_archive(key, archive)
        try:
            yield RepositoryArchive(self.name, archive, is_zip=self._sends_zip)
        except Unreachable:
            self._archives.drop_archive(key)
            raise

    def fetch_snapshot(self, commit: str) -> Snapshot:
        with self.open_archive(commit) as archive:
            return self._caller.call_function(f"{_ARCHIVE_MODULE}:unpack_snapshot", Snapshot, archive=archive)

    def fetch_executable_paths(self, commit: str) -> frozenset[str]:
        return self._get_executable_paths(commit)

    def _list_executable_paths(self, commit: str) -> frozenset[str]:
        with self.open_archive(commit) as archive:
            return self._caller.call_function(
                f"{_ARCHIVE_MODULE}:list_executable_paths", frozenset[str], archive=archive
            )

    def fetch_file(self, commit: str, path: str) -> bytes | None:
        response = self._fetch_json(self._build_file_api_path(path), {"ref": commit})
        if response is None:
            return None
        file_info = view_json(response)
        try:
            if file_info.get_text("encoding") == "base64":
                return base64.b64decode(file_info.get_text("content"))
        except binascii.Error:
            pass
        raise BadInput(f"{path} of {self.name} is no file, or too large for the forge's API")

    @abstractmethod
    def fetch_branch_head(self, branch: str) -> str | None:
        """Return the latest commit of a branch, or None if the branch does not exist."""

    @abstractmethod
    def fetch_commit_parents_and_paths(self, commit: str) -> tuple[Sequence[str], Sequence[str]]:
        """Return the parents of a commit and the paths that it changes."""

    @abstractmethod
    def find_pull_request(self, branch: str, base: str) -> PullRequest | None:
        """Return the pull request from `branch` of this repository into `base`, in any state, or None."""

    @abstractmethod
    def list_open_pull_requests(self) -> Sequence[PullRequest]:
        """Return the newest open pull requests from branches of this repository."""

    @abstractmethod
    def _download_archive(self, commit: str) -> bytes: ...

    @abstractmethod
    def _build_file_api_path(self, path: str) -> str: ...

    def _fetch_repository_metadata(self) -> JsonView:
        metadata = self._fetch_json("")
        if metadata is None:
            raise NotFound(
                f"the forge {self.forge} shows no repository {self.name}",
                hint="check its name, and that the token may read it",
            )
        return view_json(metadata)

    def _fetch_json(self, path: str, params: Mapping[str, str] | None = None) -> JsonValue:
        """Fetch the JSON at a path below the repository's API path. Return None for a 404."""
        try:
            return self._reader.parse_json_body(self._reader.get(self._api_path + path, params))
        except ServiceRefused as error:
            if error.status == 404:
                return None
            raise _translate_forge_error(error) from None

    def _fetch_json_list(self, path: str, params: Mapping[str, str]) -> list[JsonView]:
        response = self._fetch_json(path, params)
        if not isinstance(response, list):
            raise NotFound(
                f"the forge {self.forge} shows no {path[1:]} of {self.name}",
                hint="the token has to read them",
            )
        return [view_json(element) for element in response]


class GitHubRepository(ForgeRepository):
    """A repository on github.com or GitHub Enterprise."""

    _commits_path = "/commits"

    @override
    def fetch_push_rules(self, branch: str) -> Sequence[PushRule]:
        rules = self._fetch_published_rules(f"/rules/branches/{quote(branch)}", {"per_page": "100"})
        if not isinstance(rules, list):
            return ()
        return list(iter_github_rules([view_json(rule) for rule in rules]))

    @override
    def fetch_branch_head(self, branch: str) -> str | None:
        return (
            view_json(self._fetch_json(f"/git/ref/heads/{quote(branch)}")).get_text("object", "sha") or None
        )

    @override
    def fetch_commit_parents_and_paths(self, commit: str) -> tuple[Sequence[str], Sequence[str]]:
        commit_info = view_json(self._fetch_json(f"{self._commits_path}/{commit}"))
        path_keys = ("filename", "previous_filename")
        paths = [
            path
            for changed_file in commit_info.get_children("files")
            for path_key in path_keys
            if (path := changed_file.get_text(path_key))
        ]
        return [parent.get_text("sha") for parent in commit_info.get_children("parents")], paths

    @override
    def find_pull_request(self, branch: str, base: str) -> PullRequest | None:
        owner = self.name.partition("/")[0]
        pulls = self._fetch_json_list("/pulls", {"head": f"{owner}:{branch}", "state": "all"})
        return _find_pull_request_by_branches(self._parse_non_fork_pull_requests(pulls), branch, base)

    @override
    def list_open_pull_requests(self) -> Sequence[PullRequest]:
        return self._parse_non_fork_pull_requests(
            self._fetch_json_list("/pulls", {"state": "open", "per_page": "100"})
        )

    @override
    def _download_archive(self, commit: str) -> bytes:
        host = self.settings.base_url.partition("://")[2].partition("/")[0].removeprefix("api.")
        return self._reader.download(f"{self._api_path}/tarball/{commit}", [f"codeload.{host}"])

    @override
    def _build_file_api_path(self, path: str) -> str:
        return f"/contents/{quote(path)}"

    def _parse_non_fork_pull_requests(self, pulls: Sequence[JsonView]) -> list[PullRequest]:
        """Parse the pull requests and drop those from forks, because anyone can choose the branch names in a
        fork.
        """
        return [
            PullRequest(
                self.forge,
                self.name,
                pull.get_int("number") or 0,
                pull.get_text("html_url"),
                self._get_source_branch(pull),
                pull.get_text("base", "ref"),
                _parse_pull_request_state(pull),
                pull.get_text("title"),
            )
            for pull in pulls
            if pull.get_text("head", "repo", "full_name").casefold() == self.name.casefold()
        ]

    def _get_source_branch(self, pull: JsonView) -> str:
        return pull.get_text("head", "ref")


def _parse_pull_request_state(pull: JsonView) -> Literal["open", "merged", "closed"]:
    if pull.get_text("merged_at"):
        return "merged"
    return "open" if pull.get_text("state") == "open" else "closed"


class GiteaRepository(GitHubRepository):
    """A repository on Gitea, whose API is modelled on GitHub's."""

    _commits_path = "/git/commits"

    @override
    def fetch_push_rules(self, branch: str) -> Sequence[PushRule]:
        return ()

    @override
    def fetch_branch_head(self, branch: str) -> str | None:
        # Do not use /branches: it reads a table that a queue fills some time after a push. This endpoint
        # lists every ref with the given prefix.
        response = self._fetch_json(f"/git/refs/heads/{quote(branch)}")
        refs = map(view_json, response if isinstance(response, list) else [response])
        return next(
            (ref.get_text("object", "sha") for ref in refs if ref.get_text("ref") == f"refs/heads/{branch}"),
            None,
        )

    @override
    def find_pull_request(self, branch: str, base: str) -> PullRequest | None:
        pull = self._fetch_json(f"/pulls/{quote(base, safe='')}/{branch}")
        return next(iter(self._parse_non_fork_pull_requests([view_json(pull)])), None)

    @override
    def list_open_pull_requests(self) -> Sequence[PullRequest]:
        return self._parse_non_fork_pull_requests(
            self._fetch_json_list("/pulls", {"state": "open", "limit": "50"})
        )

    @override
    def _download_archive(self, commit: str) -> bytes:
        return self._reader.download(f"{self._api_path}/archive/{commit}.tar.gz")

    @override
    def _get_source_branch(self, pull: JsonView) -> str:
        return pull.get_text("head", "label")  # `ref` becomes refs/pull/N/head when the branch is deleted


class GitLabRepository(ForgeRepository):
    """A project on GitLab."""

    @override
    def fetch_push_rules(self, branch: str) -> Sequence[PushRule]:
        return list(iter_gitlab_rules(view_json(self._fetch_published_rules("/push_rule"))))

    @override
    def fetch_branch_head(self, branch: str) -> str | None:
        return (
            view_json(self._fetch_json(f"/repository/branches/{quote(branch, safe='')}")).get_text(
                "commit", "id"
            )
            or None
        )

    @override
    def fetch_commit_parents_and_paths(self, commit: str) -> tuple[Sequence[str], Sequence[str]]:
        parents = view_json(self._fetch_json(f"/repository/commits/{commit}")).get_string_list("parent_ids")
        diffs: list[JsonView] = []
        # One page more than the largest draft fills, so that a further file is seen.
        for page in range(1, MAX_REVERT_FILES // _GITLAB_PAGE_SIZE + 2):
            params = {"per_page": str(_GITLAB_PAGE_SIZE), "page": str(page)}
            diffs += self._fetch_json_list(f"/repository/commits/{commit}/diff", params)
            if len(diffs) < page * _GITLAB_PAGE_SIZE:
                break
        return parents, sorted(
            {diff.get_text(path_key) for diff in diffs for path_key in ("old_path", "new_path")}
        )

    @override
    def find_pull_request(self, branch: str, base: str) -> PullRequest | None:
        return _find_pull_request_by_branches(
            self._fetch_non_fork_merge_requests({"source_branch": branch, "state": "all"}), branch, base
        )

    @override
    def list_open_pull_requests(self) -> Sequence[PullRequest]:
        return self._fetch_non_fork_merge_requests({"state": "opened"})

    @override
    def _download_archive(self, commit: str) -> bytes:
        return self._reader.get(
            f"{self._api_path}/repository/archive.tar.gz", {"sha": commit, "include_lfs_blobs": "false"}
        )

    @override
    def _build_file_api_path(self, path: str) -> str:
        return f"/repository/files/{quote(path, safe='')}"

    def _fetch_non_fork_merge_requests(self, params: Mapping[str, str]) -> list[PullRequest]:
        final_states: dict[str, Literal["merged", "closed"]] = {"merged": "merged", "closed": "closed"}
        return [
            PullRequest(
                self.forge,
                self.name,
                merge_request.get_int("iid") or 0,
                merge_request.get_text("web_url"),
                merge_request.get_text("source_branch"),
                merge_request.get_text("target_branch"),
                final_states.get(merge_request.get_text("state")) or "open",
                merge_request.get_text("title"),
            )
            for merge_request in self._fetch_json_list("/merge_requests", {**params, "per_page": "100"})
            if merge_request.get_int("source_project_id") == merge_request.get_int("target_project_id")
        ]


class AzureDevOpsRepository(ForgeRepository):
    """A repository in Azure Repos."""

    _sends_zip = True

    @override
    def fetch_default_branch(self) -> str:
        return self._fetch_repository_metadata().get_text("defaultBranch").removeprefix("refs/heads/")

    @override
    def is_private(self) -> bool:
        return self._fetch_repository_metadata().get_text("project", "visibility") == "private"

    @override
    def fetch_file(self, commit: str, path: str) -> bytes | None:
        params = {**azure_devops.build_item_params(commit, path), "$format": "octetStream"}
        try:
            return self._reader.get(self._api_path + self._build_file_api_path(path), params)
        except ServiceRefused as error:
            if error.status == 404:
                return None
            raise _translate_forge_error(error) from None

    @override
    def fetch_branch_head(self, branch: str) -> str | None:
        # The filter is a prefix, and the exact name is the first in order.
        refs = self._fetch_values("/refs", {"filter": f"heads/{branch}", "$top": "100"})
        return next(
            (ref.get_text("objectId") for ref in refs if ref.get_text("name") == f"refs/heads/{branch}"), None
        )

    @override
    def fetch_commit_parents_and_paths(self, commit: str) -> tuple[Sequence[str], Sequence[str]]:
        # The folders above a file are listed too. A full page counts them, so that it never looks like one file.
        commit_info = view_json(self._fetch_json(f"/commits/{commit}", {"changeCount": "1000"}))
        changes = commit_info.get_children("changes")
        paths = {
            path.removeprefix("/")
            for change in changes
            if len(changes) == 1000 or not change.get_bool("item", "isFolder")
            for path in (change.get_text("item", "path"), change.get_text("sourceServerItem"))
            if path
        }
        return commit_info.get_string_list("parents"), sorted(paths)

    @override
    def find_pull_request(self, branch: str, base: str) -> PullRequest | None:
        criteria = {"searchCriteria.sourceRefName": f"refs/heads/{branch}", "searchCriteria.status": "all"}
        return _find_pull_request_by_branches(self._fetch_non_fork_pull_requests(criteria), branch, base)

    @override
    def list_open_pull_requests(self) -> Sequence[PullRequest]:
        return self._fetch_non_fork_pull_requests({"searchCriteria.status": "active"})

    @override
    def _download_archive(self, commit: str) -> bytes:
        params = {**azure_devops.build_item_params(commit, ""), "$format": "zip", "zipForUnix": "true"}
        params["scopePath"] = params.pop("path")
        return self._reader.get(f"{self._api_path}/items", params)

    @override
    def _build_file_api_path(self, path: str) -> str:
        return "/items"

    @override
    def _fetch_json(self, path: str, params: Mapping[str, str] | None = None) -> JsonValue:
        return super()._fetch_json(path, {**azure_devops.API_VERSION_PARAMS, **(params or {})})

    def _fetch_values(self, path: str, params: Mapping[str, str]) -> list[JsonView]:
        response = view_json(self._fetch_json(path, params))
        if not isinstance(response.get_value("value"), list):
            raise NotFound(
                f"the forge {self.forge} shows no {path[1:]} of {self.name}",
                hint="the token has to read them",
            )
        return response.get_children("value")

    def _fetch_non_fork_pull_requests(self, criteria: Mapping[str, str]) -> list[PullRequest]:
        final_states: dict[str, Literal["merged", "closed"]] = {"completed": "merged", "abandoned": "closed"}
        return [
            PullRequest(
                self.forge,
                self.name,
                number,
                azure_devops.build_pull_request_url(self.settings.base_url, self.name, number),
                pull.get_text("sourceRefName").removeprefix("refs/heads/"),
                pull.get_text("targetRefName").removeprefix("refs/heads/"),
                final_states.get(pull.get_text("status")) or "open",
                pull.get_text("title"),
            )
            for pull in self._fetch_values("/pullrequests", {**criteria, "$top": "100"})
            if (number := pull.get_int("pullRequestId")) and not pull.get_child("forkSource")
        ]


def create_repository_readers(
    forges: Mapping[str, ForgeSettings],
    environment: Mapping[str, str],
    caller: ConfinedCaller = CONFINED_CALLER,
) -> list[ForgeRepository]:
    """Create a reader for every configured repository. Nothing is read yet."""
    repository_classes: dict[str, type[GitHubRepository | GitLabRepository | AzureDevOpsRepository]] = {
        "github": GitHubRepository,
        "gitea": GiteaRepository,
        "gitlab": GitLabRepository,
        "azuredevops": AzureDevOpsRepository,
    }
    archives = ArchiveCache()
    return [
        repository_classes[settings.kind](forge, name, settings, environment, archives, caller=caller)
        for forge, settings in forges.items()
        for name in settings.repositories
    ]


def _find_pull_request_by_branches(
    pull_requests: Sequence[PullRequest], branch: str, base: str
) -> PullRequest | None:
    """Return the pull request from `branch` into `base`, or None.

    The base must match too, because anyone can open a pull request from Interlock's branch into another base.
    """
    return next(
        (
            pull_request
            for pull_request in pull_requests
            if (pull_request.branch, pull_request.base) == (branch, base)
        ),
        None,
    )


def _translate_forge_error(error: ServiceRefused) -> InterlockError:
    """Convert a server error (5xx) to Unreachable, which is retried later.

    Convert any other status to BadInput, which refuses the request.
    """
    return Unreachable(error.message) if error.status >= 500 else BadInput(error.message)
