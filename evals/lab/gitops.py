"""Real Gitea and Argo CD beside the lab's own node. Each caller gets a repository of its own, so several can work at once."""

from __future__ import annotations

import base64
import json
import os
import secrets
import time
from collections.abc import Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import httpx  # noqa: TID251 - fills the lab's Gitea

from evals.lab.cluster import KIT, Cluster
from evals.lab.programs import run, uninterrupted
from evals.lab.scenarios import LabError

AUTHORS, MAINTAINERS = ("dev-one", "dev-two"), ("maintainer-one", "maintainer-two")
READER, WRITER = "interlock-reader", "interlock-writer"
"""Accounts for Interlock: the first may read the repository, the second may also push branches and open pull requests."""
Files = Mapping[str, str | None]
"""The new text of each path; None deletes it."""
_PATIENCE, _PAUSE = 300, 0.5


@dataclass(frozen=True)
class GitOps:
    """A private repository of the lab's Gitea, and the Applications that deploy its branch `main`."""

    cluster: Cluster
    url: str
    repository: str
    client: httpx.Client
    password: str
    applications: dict[str, str] = field(default_factory=dict)
    """The namespace of each Application."""

    @property
    def clone_url(self) -> str:
        """The address that Argo CD and git clone."""
        return f"{self.url}/{self.repository}.git"

    def api(self, method: str, path: str, by: str = "", **body: object) -> Any:  # noqa: ANN401
        """Call Gitea as a user, or as its administrator. A path without a leading slash is one of the repository."""
        answer = self._send(method, path, by, body)
        if not answer.is_success:
            raise LabError(f"Gitea answers {method} {path} with {answer.status_code}: {answer.text[:300]}")
        return answer.json() if answer.content else None

    def token(self, user: str = READER) -> str:
        """Return a new token of a user; that of `READER` can only read."""
        scopes = ["read:repository"] if user == READER else ["write:repository", "write:issue"]
        body = {"name": secrets.token_hex(4), "scopes": scopes}
        answer = self.client.post(f"/users/{user}/tokens", json=body, auth=(user, self.password))
        return str(answer.raise_for_status().json()["sha1"])

    def clone_repository(self, folder: Path) -> Path:
        """Clone into a folder, or update the clone there. Interlock's own Git sources send a token only over HTTPS."""
        login = {
            "GIT_CONFIG_COUNT": "1",
            "GIT_CONFIG_KEY_0": "http.extraHeader",
            "GIT_CONFIG_VALUE_0": f"Authorization: token {self.token()}",
        }
        arguments = ["clone", "--quiet", self.clone_url, str(folder)]
        if folder.exists():
            arguments = ["-C", str(folder), "pull", "--quiet", "--ff-only"]
        run(["git", *arguments], environment=self.cluster.environment() | login)
        return folder

    def read(self, path: str, branch: str = "main") -> str:
        """Return the text of a file."""
        return base64.b64decode(self.api("GET", f"contents/{path}?ref={branch}")["content"]).decode()

    def commit(self, files: Files, message: str, *, branch: str = "main", by: str = AUTHORS[0]) -> str:
        """Commit files to a branch, which starts at `main` if it is new; returns the commit."""
        exists = self._send("GET", f"branches/{branch}", "", {}).is_success
        tree = self.api("GET", f"git/trees/{branch if exists else 'main'}?recursive=true")["tree"]
        blobs = {each["path"]: each["sha"] for each in tree}
        operations = [
            {
                "operation": "delete" if text is None else "update" if path in blobs else "create",
                "path": path, "sha": blobs.get(path, ""), "content": base64.b64encode((text or "").encode()).decode(),
            }
            for path, text in files.items()
        ]  # fmt: skip
        where = {"branch": branch} if exists else {"branch": "main", "new_branch": branch}
        return str(
            self.api("POST", "contents", by, files=operations, message=message, **where)["commit"]["sha"]
        )

    def open_pull_request(self, branch: str, title: str, *, by: str = AUTHORS[0]) -> int:
        """Open a pull request against `main`; returns its number."""
        return int(self.api("POST", "pulls", by, head=branch, base="main", title=title)["number"])

    def merge(self, number: int, *, by: str = MAINTAINERS[0], style: str = "squash") -> str:
        """Merge a pull request by `squash`, `merge` or `rebase`; returns the commit that the merge made."""
        deadline = time.monotonic() + _PATIENCE
        # Gitea answers 405 while it still checks for conflicts.
        while (answer := self._send("POST", f"pulls/{number}/merge", by, {"Do": style})).status_code != 200:
            if answer.status_code != 405 or time.monotonic() > deadline:
                raise LabError(f"Gitea does not merge pull request {number}: {answer.text[:300]}")
            time.sleep(_PAUSE)
        return str(self.api("GET", f"pulls/{number}")["merge_commit_sha"])

    def add_application(
        self,
        name: str,
        path: str,
        namespace: str,
        *,
        self_heal: bool = False,
        create_namespace: bool = True,
        sources: Sequence[Mapping[str, object]] = (),
        clone_url: str = "",
    ) -> None:
        """Let Argo CD deploy a folder, or `sources`, to a namespace. It looks at Git every two to three minutes, and at `sync`."""
        if create_namespace:
            self.cluster.kubectl("create", "namespace", namespace)
        self.applications[name] = namespace
        source = {"repoURL": clone_url or self.clone_url, "path": path, "targetRevision": "main"}
        spec = {
            "project": "default",
            **({"sources": sources} if sources else {"source": source}),
            "destination": {"server": "https://kubernetes.default.svc", "namespace": namespace},
            "syncPolicy": {"automated": {"prune": True, "selfHeal": self_heal}, "retry": {"limit": 0}},
        }
        application = {
            "apiVersion": "argoproj.io/v1alpha1",
            "kind": "Application",
            "metadata": {"name": name},
        }
        self._argocd("create", "-f", "-", stdin=json.dumps(application | {"spec": spec}))

    def sync(self, *names: str) -> None:
        """Make Argo CD look at Git now, as a webhook would, and return when these Applications, or all, are synced or have failed."""
        names, head = names or tuple(self.applications), self.api("GET", "branches/main")["commit"]["id"]
        self._argocd("annotate", "--overwrite", "applications", *names, "argocd.argoproj.io/refresh=normal")
        deadline = time.monotonic() + _PATIENCE
        while True:
            items = json.loads(self._argocd("get", "applications", "-o", "json"))["items"]
            waiting = [
                each for each in items if each["metadata"]["name"] in names and not _settled(each, head)
            ]
            if not waiting:
                return
            if time.monotonic() > deadline:
                raise LabError(f"Argo CD does not sync: {json.dumps(waiting[0].get('status'))[:1500]}")
            time.sleep(2)

    @contextmanager
    def paused(self) -> Iterator[None]:
        """Keep Argo CD from syncing by itself, so that one sync brings all that is merged in the block."""
        self._set_automated(enabled=False)
        yield
        self._set_automated(enabled=True)

    def _set_automated(self, *, enabled: bool) -> None:
        patch = json.dumps({"spec": {"syncPolicy": {"automated": {"enabled": enabled}}}})
        self._argocd("patch", "applications", *self.applications, "--type=merge", "-p", patch)

    def remove(self) -> None:
        """Delete the Applications, their namespaces and the repository."""
        if self.applications:
            self._argocd("delete", "applications", "--ignore-not-found", *self.applications)
            self.cluster.kubectl(
                "delete", "namespace", "--ignore-not-found", "--timeout=600s", *self.applications.values()
            )
        self.api("DELETE", f"/repos/{self.repository}")

    def _argocd(self, *arguments: str, stdin: str = "") -> str:
        return self.cluster.kubectl("-n", "argocd", *arguments, stdin=stdin)

    def _send(self, method: str, path: str, by: str, body: Mapping[str, object]) -> httpx.Response:
        url = path if path.startswith("/") else f"/repos/{self.repository}/{path}"
        return self.client.request(method, url, json=body or None, headers={"Sudo": by} if by else {})


def running_node(folder: Path, scratch: Path) -> Cluster:
    """Return the cluster of a node that `kit/up.sh` has started in a folder."""
    if not (folder / "run/kubeconfig").exists():
        raise LabError(f"no node runs in {folder}: start one with LAB={folder} {KIT / 'up.sh'}")
    return Cluster(folder / "run/kubeconfig", str(folder / "bin/kubectl"), scratch)


@contextmanager
def open_gitops(cluster: Cluster, name: str, *, keep: bool = False) -> Iterator[GitOps]:
    """Yield the new repository `lab/NAME`, and remove it with its Applications unless `keep` is set.

    Gitea and Argo CD are started if they do not run yet; they end with the node.
    """
    state = cluster.kubeconfig.parent
    run([KIT / "gitops.sh"], environment={**os.environ, "LAB": str(state.parent)})
    url, token, password = (
        (state / "gitops" / each).read_text().strip() for each in ("url", "token", "password")
    )
    headers = {"Authorization": f"token {token}"}
    with httpx.Client(base_url=f"{url}/api/v1", headers=headers, trust_env=False, timeout=120) as client:
        gitops = GitOps(cluster, url, f"lab/{name}", client, password)
        gitops.api("POST", "/user/repos", name=name, auto_init=True, private=True, default_branch="main")
        try:
            _add_users(gitops)
            yield gitops
        finally:
            if not keep:
                with uninterrupted():
                    gitops.remove()


def _add_users(gitops: GitOps) -> None:
    for user in (*AUTHORS, *MAINTAINERS, READER, WRITER):
        if not gitops.client.get(f"/users/{user}").is_success:
            account = {"username": user, "email": f"{user}@example.com", "password": gitops.password}
            gitops.api("POST", "/admin/users", must_change_password=False, **account)
        gitops.api("PUT", f"collaborators/{user}", permission="read" if user == READER else "write")


def _settled(application: Mapping[str, Any], head: str) -> bool:
    if "operation" in application or "argocd.argoproj.io/refresh" in application["metadata"].get(
        "annotations", {}
    ):
        return False
    status = application.get("status", {})
    operation = status.get("operationState", {})
    tried = operation.get("finishedAt") and operation.get("syncResult", {}).get("revision") == head
    in_sync = (status.get("sync", {}).get("status"), status.get("sync", {}).get("revision")) == (
        "Synced",
        head,
    )
    return bool(
        tried or in_sync or any(each["type"] == "ComparisonError" for each in status.get("conditions", []))
    )
