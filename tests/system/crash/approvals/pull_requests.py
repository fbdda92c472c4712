"""Deaths while a pull request is opened. The trials are the same; what counts the writes stands before a Gitea.

The repository `release/gitops` describes the scene's Deployment in Terraform, which needs no custom resource in the cluster.
"""

from __future__ import annotations

import base64
import json
import random
import secrets
import tempfile
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from pathlib import Path

import httpx

from interlock.approvals.pull_requests.actions.pull_request import build_pull_request_args
from tests.fakes.forges import REPOSITORY
from tests.support.cluster.harness import KubeCluster
from tests.support.database.postgres import Postgres
from tests.support.gate.drafts import CONFIG_MAP, build_draft
from tests.system.crash.approvals.counting import counting_plain
from tests.system.crash.approvals.databases import fresh
from tests.system.crash.approvals.scenario import NAME, ChangeCase, Scenario
from tests.system.crash.approvals.spots import POINTS, Spot, spot_of
from tests.system.crash.approvals.trials import Bench, TrialResult
from tests.system.crash.approvals.victim import Orders

STEPS = 3
SPOTS = (
    *(spot for point in ("before claim", "after claim", "before record") for spot in POINTS[point]),
    Spot("store", "change.intend", "after"),
    *(spot for spot in POINTS["in mid-drain"] if spot.nth <= STEPS),
)
"""Around the claim, around each step's two records and its write, and before the end."""
MOVED = tuple(spot for spot in SPOTS if spot.what == "change.step:started" and spot.moment == "after")
_CODE = 'resource "kubernetes_deployment" "web" {{\n  metadata {{\n    name = "web"\n    namespace = "{}"\n  }}\n  spec {{\n    replicas = 0\n  }}\n}}\n'
_DRAFT_BASE = {f"drafts/{name}.yaml": (CONFIG_MAP % name).encode() for name in ("web", "old")}
_DRAFT_TEXTS = {
    "drafts/web.yaml": CONFIG_MAP % "web" + "  POOL: large\n",
    "drafts/new.yaml": CONFIG_MAP % "new",
    "drafts/old.yaml": None,
}
_DRAFT = build_draft(_DRAFT_BASE, _DRAFT_TEXTS)


@dataclass
class ForgeBench:
    """`owner` is a client of the Gitea's API, past the product and past the counting."""

    bench: Bench
    owner: httpx.Client
    count: int = 0
    uses_drafts: bool = False

    def push(self, path: str, text: str) -> None:
        """A new file on main."""
        body = {
            "content": base64.b64encode(text.encode()).decode(),
            "message": f"Add {path}",
            "branch": "main",
        }
        self.owner.post(f"/repos/{REPOSITORY}/contents/{path}", json=body).raise_for_status()

    def asked(self) -> ChangeCase:
        """The Deployment to another size each time."""
        self.count += 1
        namespace = self.bench.scene.namespace
        if self.uses_drafts:
            args = {
                "cluster": NAME,
                "namespace": namespace,
                "title": f"Draft {self.count}",
                "draft": _DRAFT.model_dump(mode="json"),
            }
            return ChangeCase("pull-request-draft", args, STEPS, lambda digest: sum(self.there(digest)))
        scale = {
            "cluster": NAME,
            "namespace": namespace,
            "kind": "Deployment",
            "name": "web",
            "replicas": self.count,
        }
        return ChangeCase(
            "pull-request",
            build_pull_request_args("scale", scale),
            STEPS,
            lambda digest: sum(self.there(digest)),
        )

    def there(self, digest: str) -> tuple[int, int, int]:
        """How many branches, commits and pull requests a proposal has."""
        root, branch = f"/repos/{REPOSITORY}", f"interlock/{digest[:16]}"
        refs = self.owner.get(f"{root}/git/refs/heads/{branch}")
        heads = [each["object"]["sha"] for each in (refs.json() if refs.is_success else [])]
        commits = sum(map(self._has_requested_edit, heads))
        pulls = self.owner.get(f"{root}/pulls", params={"state": "all"}).json()
        return len(heads), commits, sum(each["head"]["label"] == branch for each in pulls)

    def _has_requested_edit(self, commit: str) -> bool:
        if self.uses_drafts:
            return all(self.read_text(commit, path) == text for path, text in _DRAFT_TEXTS.items())
        return "replicas = 0" not in self.read_text(commit, f"{self.bench.scene.namespace}/main.tf")

    def read_text(self, commit: str, path: str) -> str | None:
        response = self.owner.get(f"/repos/{REPOSITORY}/contents/{path}", params={"ref": commit})
        return base64.b64decode(response.json()["content"]).decode() if response.is_success else None

    def killed(
        self, spot: Spot, rng: random.Random, *, again: bool = False, halt: bool = False
    ) -> TrialResult:
        """The executor is killed at a spot; with `again`, so is the one that takes over."""
        second = spot_of("while recovering", 0, rng) if again else None
        return self.bench.trial(self.asked(), spot, "executor", second, halt=halt)

    def killed_and_base_moved(self, spot: Spot) -> TrialResult:
        """Somebody changes the same Terraform folder while the executor is dead."""
        bench = self.bench
        change, told = bench._begun(self.asked(), spot, "executor")
        told.died = bench._struck(Orders(bench.url, bench.scene.folder, change.id, "run", spot), "executor")
        self.push(f"{bench.scene.namespace}/{secrets.token_hex(4)}.tf", "# Meanwhile\n")
        bench._recovered(change, told)
        told.state = bench.gate.change_client.get_redacted_change(change.id).state
        if self.there(change.digest)[2] or told.state not in ("FAILED", "STALE"):
            told.faults.append(("wrong", f"{told.state} on a base that moved"))
        return told


@contextmanager
def forge_bench(
    cluster: KubeCluster, owner: httpx.Client, token: str, server: Postgres | None = None
) -> Iterator[ForgeBench]:
    """A store and a scenario before the Gitea of `owner`; `token` is the product's."""
    with ExitStack() as stack:
        folder = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="interlock-crash-")))
        wire = stack.enter_context(counting_plain(owner.base_url.port or 80))
        scene = Scenario(cluster, cluster.add_namespace("forge"), folder)
        scene.build(cluster.url)
        stack.callback(scene.clear)
        (folder / "token").write_text(token)
        settings = json.loads((folder / "settings.json").read_text())
        code = {NAME: {"repository": REPOSITORY, "folder": scene.namespace}}
        forge = {
            "kind": "gitea",
            "url": wire.url,
            "repositories": [REPOSITORY],
            "token_file": str(folder / "token"),
            "terraform": code,
            "editable": [
                {"repository": REPOSITORY, "paths": ["drafts"], "cluster": NAME, "namespace": scene.namespace}
            ],
        }
        approvals = settings["approvals"]
        # No credential that writes to the cluster: a pull request needs none.
        approvals |= {
            "forges": {"git": forge},
            "clusters": {NAME: {"preview": approvals["clusters"][NAME]["write"]}},
        }
        (folder / "settings.json").write_text(json.dumps(settings))
        bench = Bench(scene, wire, fresh(server) if server else f"sqlite:///{folder / 'own.db'}", server)
        stack.callback(bench.close)
        held = ForgeBench(bench, owner)
        held.push(f"{scene.namespace}/main.tf", _CODE.format(scene.namespace))
        base_commit = owner.get(f"/repos/{REPOSITORY}/git/refs/heads/main").json()[0]["object"]["sha"]
        for path, content in _DRAFT_BASE.items():
            if held.read_text(base_commit, path) is None:  # an earlier bench may have used the repository
                held.push(path, content.decode())
        yield held
