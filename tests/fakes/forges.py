"""GitHub, GitLab, Gitea and Azure DevOps on loopback: one repository with branches, commits and pull requests.

The routes and shapes are those of GitHub's OpenAPI description, GitLab's API pages and Gitea's swagger. As on the real servers, the
token that writes can also push to the base and merge, and GitLab runs the quick actions in a description.
"""

from __future__ import annotations

import base64
import hashlib
import io
import re
import tarfile
import threading
import zipfile
from collections.abc import Callable, Iterator, Mapping
from contextlib import contextmanager
from dataclasses import dataclass, field
from typing import Any

from tests.fakes.http_service import Reply, Request, served

REPOSITORY = "release/gitops"
WRITE_TOKEN, READ_TOKEN = "only-a-fake-write-token", "only-a-fake-read-token"
KINDS = ("azuredevops", "gitea", "github", "gitlab")
_ROOTS = {"gitea": "/api/v1/repos/", "github": "/api/v3/repos/", "gitlab": "/api/v4/projects/"}
_AZURE_ROOT = "/release/_apis/git/repositories/gitops"
_ANY_BLOB = "any"
_MISSING = Reply.of({"message": "Not Found"}, 404)


@dataclass(frozen=True)
class Commit:
    parents: tuple[str, ...]
    files: Mapping[str, bytes]
    message: str = ""


@dataclass
class Pull:
    number: int
    branch: str
    base: str
    title: str
    text: str
    state: str = "open"
    fork: bool = False
    base_was: str = ""
    """The base's commit when it was opened."""


@dataclass
class Forge:
    """`around` is given each write with the function that carries it out, and makes the reply.

    `instead` is given each request first; a reply of its own replaces the forge's.
    """

    kind: str
    url: str = ""
    private: bool = True
    commits: dict[str, Commit] = field(default_factory=dict)
    branches: dict[str, str] = field(default_factory=dict)
    links: dict[str, str] = field(default_factory=dict)
    """Symbolic links and their targets, which every tar archive contains."""
    executable_paths: set[str] = field(default_factory=set)
    name_rules: dict[str, str] = field(default_factory=dict)
    """The regular expressions for `branch` and `commit` that GitHub and GitLab publish."""
    pulls: list[Pull] = field(default_factory=list)
    requests: list[Request] = field(default_factory=list)
    around: Callable[[Request, Callable[[], Reply]], Reply] = lambda _, write: write()
    instead: Callable[[Request], Reply | None] = lambda _: None
    lock: threading.RLock = field(default_factory=threading.RLock)

    @property
    def writes(self) -> list[Request]:
        return [each for each in self.requests if each.method != "GET"]

    def settings(self, **more: Any) -> dict[str, Any]:
        """An entry of `approvals.forges`."""
        tokens = {"token_variable": "FORGE_WRITE", "read_token_variable": "FORGE_READ"}
        return {"kind": self.kind, "url": self.url, "repositories": [REPOSITORY], **tokens, **more}

    def files(self, branch: str = "main") -> Mapping[str, bytes]:
        return self.commits[self.branches[branch]].files

    def push(self, files: Mapping[str, str | bytes | None], branch: str = "main", message: str = "") -> str:
        """Add a commit to a branch. None deletes a file."""
        with self.lock:
            parents = (self.branches[branch],) if branch in self.branches else ()
            new = {path: text.encode() if isinstance(text, str) else text for path, text in files.items()}
            name = hashlib.sha1(f"commit {len(self.commits)}".encode(), usedforsecurity=False).hexdigest()
            tree = {**(self.files(branch) if parents else {}), **new}
            self.commits[name] = Commit(
                parents, {path: content for path, content in tree.items() if content is not None}, message
            )
            self.branches[branch] = name
            return name

    def merge(self, number: int) -> None:
        """A person squashes and merges, and the branch is deleted."""
        pull = self.pulls[number - 1]
        head = self.branches.pop(pull.branch)
        self.push({path: self.commits[head].files.get(path) for path in self.changed(head)}, pull.base)
        pull.state = "merged"

    def changed(self, commit: str) -> list[str]:
        held = self.commits[commit]
        before = self.commits[held.parents[0]].files if held.parents else {}
        return [path for path in {**before, **held.files} if before.get(path) != held.files.get(path)]

    def read_token(self, request: Request) -> str:
        scheme, _, credential = request.headers.get("authorization", "").partition(" ")
        if self.kind == "azuredevops":
            return base64.b64decode(credential).decode().removeprefix(":") if scheme == "Basic" else ""
        return credential if scheme == "Bearer" else ""

    def build_pull_url(self, number: int) -> str:
        path = "release/_git/gitops/pullrequest" if self.kind == "azuredevops" else f"{REPOSITORY}/pulls"
        return f"{self.url}/{path}/{number}"

    def answer(self, request: Request) -> Reply:
        self.requests.append(request)
        if reply := self.instead(request):
            return reply
        if request.path.startswith("/codeload/"):
            return self._archive(request.path.rpartition("/")[2])
        token = self.read_token(request)
        if token not in (WRITE_TOKEN, READ_TOKEN):
            return Reply.of({"message": "Bad credentials"}, 401)
        root = _AZURE_ROOT if self.kind == "azuredevops" else _ROOTS[self.kind] + REPOSITORY
        if not request.path.startswith((root, "/api/graphql")):
            return _MISSING
        if request.method != "GET" and token != WRITE_TOKEN:
            return Reply.of({"message": "the token has no such scope"}, 403)

        def routed() -> Reply:
            with self.lock:
                for pattern, handle in self._routes(request).items():
                    if match := re.fullmatch(pattern, f"{request.method} {request.path.removeprefix(root)}"):
                        return handle(*match.groups())
            return _MISSING

        return routed() if request.method == "GET" else self.around(request, routed)

    def _routes(self, request: Request) -> dict[str, Callable[..., Reply]]:
        query, body = request.query, request.json if request.body else {}
        visibility = {"visibility": "private" if self.private else "public"} if self.kind != "gitea" else {}
        described = {
            "GET ": lambda: Reply.of({"default_branch": "main", "private": self.private, **visibility})
        }
        if self.kind == "azuredevops":
            return self._list_azure_routes(query, body) if query.get("api-version") == "7.1" else {}
        if self.kind == "gitlab":
            return described | self._of_gitlab(query, body)
        hub: dict[str, Callable[..., Reply]] = {
            "GET /contents/(.+)": lambda path: self._file(query["ref"], path),
            "GET /pulls": lambda: self._listed(query["state"], query.get("head", "").partition(":")[2]),
            "POST /pulls": lambda: self._open(body["head"], body["base"], body["title"], body["body"]),
            r"PATCH /pulls/(\d+)": self._close,
        }
        if self.kind == "github":
            return described | hub | {
                "GET /git/ref/heads/(.+)": lambda name: Reply.of(self._ref(name)) if name in self.branches else _MISSING,
                "GET /commits/(.+)": self._described_commit,
                "GET /rules/branches/.+": self._list_github_rules,
                "GET /tarball/(.+)": lambda commit: Reply(302, headers={"location": f"{self.url}/codeload/{commit}"}),
                "POST /api/graphql": lambda: self._commit_on_github(body["variables"]["input"]),
                "POST /git/refs": lambda: self._branch(body["ref"].removeprefix("refs/heads/"), body["sha"]),
            }  # fmt: skip
        return described | hub | {
            "GET /git/refs/heads/(.+)": self._refs,
            "GET /git/commits/(.+)": self._described_commit,
            r"GET /archive/(.+)\.tar\.gz": self._archive,
            "GET /pulls/([^/]+)/(.+)": self._by_branches,
            "POST /branches": lambda: self._branch(body["new_branch_name"], body["old_ref_name"]),
            "POST /contents/(.+)": lambda path: self._commit(body["branch"], body["message"], [(path, None, body["content"])]),
            "POST /contents": lambda: self._commit(body["branch"], body["message"], [(file["path"], file.get("sha"), file.get("content")) for file in body["files"]]),
        }  # fmt: skip

    def _of_gitlab(self, query: Mapping[str, str], body: Any) -> dict[str, Callable[..., Reply]]:
        def commit() -> Reply:
            files = [
                (
                    action["file_path"],
                    None if action["action"] == "create" else _ANY_BLOB,
                    action.get("content"),
                )
                for action in body["actions"]
            ]
            return self._commit(body["branch"], body["commit_message"], files)

        return {
            "GET /repository/branches/(.+)": lambda name: Reply.of({"commit": {"id": self.branches[name]}}) if name in self.branches else _MISSING,
            "GET /repository/commits/([0-9a-f]+)": lambda name: Reply.of({"parent_ids": self.commits[name].parents}),
            "GET /repository/commits/(.+)/diff": lambda name: Reply.of([{"old_path": path, "new_path": path} for path in self.changed(name)]),
            r"GET /repository/archive\.tar\.gz": lambda: self._archive(query["sha"]),
            "GET /push_rule": lambda: Reply.of({"branch_name_regex": self.name_rules.get("branch"), "commit_message_regex": self.name_rules.get("commit")}),
            "GET /repository/files/(.+)": lambda path: self._file(query["ref"], path),
            "GET /merge_requests": lambda: self._listed(query["state"], query.get("source_branch", "")),
            "POST /repository/branches": lambda: self._branch(body["branch"], body["ref"]),
            "POST /repository/commits": commit,
            "POST /merge_requests": lambda: self._open(body["source_branch"], body["target_branch"], body["title"], body["description"]),
            r"PUT /merge_requests/(\d+)": self._close,
        }  # fmt: skip

    def _list_azure_routes(self, query: Mapping[str, str], body: Any) -> dict[str, Callable[..., Reply]]:
        def get_branch(ref: str) -> str:
            return ref.removeprefix("refs/heads/")

        def read_items() -> Reply:
            files = self.commits[query["versionDescriptor.version"]].files
            if query["$format"] == "octetStream":
                return Reply(200, files[query["path"][1:]]) if query["path"][1:] in files else _MISSING
            packed = io.BytesIO()
            with zipfile.ZipFile(packed, "w", zipfile.ZIP_DEFLATED) as archive:
                for path, content in files.items():
                    archive.writestr(path, content)
            return Reply(200, packed.getvalue())

        def describe_commit(name: str) -> Reply:
            files = [{"item": {"path": f"/{path}"}} for path in self.changed(name)]
            return Reply.of(
                {
                    "parents": self.commits[name].parents,
                    "changes": [{"item": {"path": "/apps", "isFolder": True}}, *files],
                }
            )

        def update_ref() -> Reply:
            is_made = self._branch(get_branch(body[0]["name"]), body[0]["newObjectId"]).status == 201
            return Reply.of(
                {
                    "value": [
                        {
                            "success": is_made,
                            "updateStatus": "succeeded" if is_made else "unresolvableToCommit",
                        }
                    ]
                }
            )

        def push() -> Reply:
            (update,), (commit,) = body["refUpdates"], body["commits"]
            branch = get_branch(update["name"])
            if self.branches.get(branch) != update["oldObjectId"]:
                return Reply.of(
                    {"message": "TF401028: The reference has already been updated by another client"}, 409
                )
            files = [
                (
                    change["item"]["path"][1:],
                    None if change["changeType"] == "add" else _ANY_BLOB,
                    change.get("newContent", {}).get("content"),
                )
                for change in commit["changes"]
            ]
            return self._commit(branch, commit["comment"], files)

        def list_pulls() -> Reply:
            pulls = self._listed(
                query["searchCriteria.status"], get_branch(query.get("searchCriteria.sourceRefName", ""))
            )
            return Reply(200, b'{"value": %s}' % pulls.body)

        return {
            "GET ": lambda: Reply.of({"defaultBranch": "refs/heads/main", "project": {"visibility": "private" if self.private else "public"}}),
            "GET /refs": lambda: Reply.of({"value": [{"name": f"refs/heads/{name}", "objectId": head} for name, head in sorted(self.branches.items()) if f"heads/{name}".startswith(query["filter"])]}),
            "GET /items": read_items,
            "GET /commits/(.+)": describe_commit,
            "GET /pullrequests": list_pulls,
            "POST /refs": update_ref,
            "POST /pushes": push,
            "POST /pullrequests": lambda: self._open(get_branch(body["sourceRefName"]), get_branch(body["targetRefName"]), body["title"], body["description"]),
            r"PATCH /pullrequests/(\d+)": self._close,
        }  # fmt: skip

    def _list_github_rules(self) -> Reply:
        types = {"branch": "branch_name_pattern", "commit": "commit_message_pattern"}
        return Reply.of(
            [
                {"type": types[subject], "parameters": {"operator": "regex", "pattern": pattern}}
                for subject, pattern in self.name_rules.items()
            ]
        )

    def _ref(self, name: str) -> dict[str, Any]:
        return {"ref": f"refs/heads/{name}", "object": {"type": "commit", "sha": self.branches[name]}}

    def _refs(self, prefix: str) -> Reply:
        refs = [self._ref(name) for name in self.branches if name.startswith(prefix)]
        return Reply.of(refs) if refs else _MISSING

    def _described_commit(self, name: str) -> Reply:
        parents = [{"sha": each} for each in self.commits[name].parents]
        return Reply.of(
            {"sha": name, "parents": parents, "files": [{"filename": each} for each in self.changed(name)]}
        )

    def _file(self, commit: str, path: str) -> Reply:
        content = self.commits[commit].files.get(path)
        if content is None:
            return _MISSING
        return Reply.of(
            {"encoding": "base64", "content": base64.encodebytes(content).decode(), "sha": _blob(content)}
        )

    def _archive(self, commit: str) -> Reply:
        packed = io.BytesIO()
        with tarfile.open(fileobj=packed, mode="w:gz") as archive:
            for path, content in self.commits[commit].files.items():
                entry = tarfile.TarInfo(f"gitops-{commit[:7]}/{path}")
                entry.size = len(content)
                entry.mode = 0o775 if path in self.executable_paths else 0o664
                archive.addfile(entry, io.BytesIO(content))
            for path, target in self.links.items():
                entry = tarfile.TarInfo(f"gitops-{commit[:7]}/{path}")
                entry.type = tarfile.SYMTYPE
                entry.linkname = target
                archive.addfile(entry)
        return Reply(200, packed.getvalue())

    def _shown(self, pull: Pull) -> dict[str, Any]:
        url = self.build_pull_url(pull.number)
        if self.kind == "azuredevops":
            return {
                "pullRequestId": pull.number, "title": pull.title, "status": {"open": "active", "merged": "completed", "closed": "abandoned"}[pull.state],
                "sourceRefName": f"refs/heads/{pull.branch}", "targetRefName": f"refs/heads/{pull.base}",
                **({"forkSource": {"name": f"refs/heads/{pull.branch}"}} if pull.fork else {}),
            }  # fmt: skip
        if self.kind == "gitlab":
            return {
                "iid": pull.number, "web_url": url, "title": pull.title, "state": pull.state.replace("open", "opened"),
                "source_branch": pull.branch, "target_branch": pull.base, "source_project_id": 7 + pull.fork, "target_project_id": 7,
            }  # fmt: skip
        gone = self.kind == "gitea" and pull.branch not in self.branches
        head = {
            "ref": f"refs/pull/{pull.number}/head" if gone else pull.branch,
            "label": pull.branch if self.kind == "gitea" else f"release:{pull.branch}",
            "repo": {"full_name": "other/gitops" if pull.fork else REPOSITORY},
        }
        return {
            "number": pull.number, "html_url": url, "title": pull.title, "head": head, "base": {"ref": pull.base},
            "state": "open" if pull.state == "open" else "closed",
            "merged_at": "2026-11-23T12:30:00Z" if pull.state == "merged" else None,
        }  # fmt: skip

    def _listed(self, state: str, branch: str) -> Reply:
        wanted = [
            each
            for each in self.pulls
            if (state == "all" or each.state == "open") and branch in ("", each.branch)
        ]
        return Reply.of([self._shown(each) for each in reversed(wanted)])

    def _by_branches(self, base: str, branch: str) -> Reply:
        own = [each for each in self.pulls if (each.base, each.branch, each.fork) == (base, branch, False)]
        return Reply.of(self._shown(own[0])) if own else _MISSING

    def _branch(self, name: str, commit: str) -> Reply:
        if name in self.branches or commit not in self.commits:
            return Reply.of({"message": "Reference already exists"}, 422)
        self.branches[name] = commit
        return Reply.of({"name": name}, 201)

    def _commit(self, branch: str, message: str, files: list[tuple[str, str | None, str | None]]) -> Reply:
        """Commit files, each given as its path, the blob that it must have and its content in base64."""
        if branch not in self.branches:
            return Reply.of({"message": "the branch does not exist"}, 422)
        tree = self.files(branch)
        for path, blob, _ in files:
            matching_blobs = (_blob(tree[path]), _ANY_BLOB) if path in tree else (None,)
            if blob not in matching_blobs:
                return Reply.of({"message": "sha does not match"}, 422)
        contents = {
            path: None if content is None else base64.b64decode(content) for path, _, content in files
        }
        return Reply.of({"id": self.push(contents, branch, message)}, 201)

    def _commit_on_github(self, commit: Any) -> Reply:
        branch = commit["branch"]["branchName"]
        if self.branches.get(branch) != commit["expectedHeadOid"]:
            return Reply.of(
                {"errors": [{"type": "STALE_DATA", "message": "Expected branch to point to another commit"}]}
            )
        contents = {file["path"]: None for file in commit["fileChanges"].get("deletions", [])}
        contents |= {
            file["path"]: base64.b64decode(file["contents"])
            for file in commit["fileChanges"].get("additions", [])
        }
        commit_hash = self.push(contents, branch, commit["message"]["headline"])
        return Reply.of({"data": {"createCommitOnBranch": {"commit": {"oid": commit_hash}}}})

    def _open(self, branch: str, base: str, title: str, text: str) -> Reply:
        same = (branch, base, "open", False)
        if any((each.branch, each.base, each.state, each.fork) == same for each in self.pulls):
            return Reply.of({"message": "A pull request already exists"}, 409)
        pull = Pull(len(self.pulls) + 1, branch, base, title, text, base_was=self.branches[base])
        self.pulls.append(pull)
        if self.kind == "gitlab" and re.search(r"(?m)^/merge\b", text):
            self.merge(pull.number)
        return Reply.of(self._shown(pull), 201)

    def _close(self, number: str) -> Reply:
        pull = self.pulls[int(number) - 1]
        pull.state = "closed" if pull.state == "open" else pull.state
        return Reply.of(self._shown(pull))


def _blob(content: bytes) -> str:
    return hashlib.sha1(f"blob {len(content)}\0".encode() + content, usedforsecurity=False).hexdigest()


ENVIRONMENT = {"FORGE_WRITE": WRITE_TOKEN, "FORGE_READ": READ_TOKEN}


@contextmanager
def forge_server(kind: str, files: Mapping[str, str | bytes]) -> Iterator[Forge]:
    """A forge whose repository `release/gitops` has these files on `main`."""
    forge = Forge(kind)
    forge.push(files)
    with served(forge.answer) as forge.url:
        yield forge
