"""A cluster and a forge on loopback, five minutes after pull request 7 changed the Deployment shop/api."""

import base64
import random
import subprocess
from contextlib import contextmanager
from dataclasses import dataclass, field
from datetime import UTC, datetime, timedelta

from tests.fakes.http_service import Reply, served
from tests.fakes.memory_kube import MemoryKube, describe_kind, group_objects_by_plural, shift_times_to_now
from tests.fakes.small_cluster import SmallCluster, ago, crashing
from tests.support.git_files import commit_files, run_git

REPOSITORY = "team/gitops"
CLONE_URL = f"https://git.example/{REPOSITORY}.git"
LINK = f"https://git.example/{REPOSITORY}/pulls/7"
DEPLOYERS = ("argo", "flux", "helm", "pipeline")
PATH = "apps/shop/api.yaml"
DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: api, namespace: shop}
spec:
  selector: {matchLabels: {app: api}}
  template:
    metadata: {labels: {app: api}}
    spec:
      containers:
        - name: api
          image: registry.test/api:%s
"""
RELEASE = "apiVersion: helm.toolkit.fluxcd.io/v2\nkind: HelmRelease\nmetadata: {name: api}\nspec:\n  values:\n    tag: v%s\n"
CUSTOM_KINDS = {
    "applications": ("Application", "argoproj.io"),
    "kustomizations": ("Kustomization", "kustomize.toolkit.fluxcd.io"),
    "helmreleases": ("HelmRelease", "helm.toolkit.fluxcd.io"),
    "gitrepositories": ("GitRepository", "source.toolkit.fluxcd.io"),
    "artifactgenerators": ("ArtifactGenerator", "source.extensions.fluxcd.io"),
}


@dataclass
class SteppedClock:
    ahead: timedelta = timedelta()

    def now(self):
        return datetime.now(UTC) + self.ahead


@dataclass
class MergeWorld(MemoryKube):
    """Serves both. A request whose path contains `failing_path` is refused."""

    commits: dict = field(default_factory=dict)
    failing_path: str = "\0"
    forge_url: str = ""

    def arrange(
        self,
        deployer="argo",
        fault="",
        *,
        is_deployed=True,
        later_sync=0,
        has_bystander=False,
        onset=4,
    ):
        """`fault` is `crash` or `errors`, and began `onset` minutes ago. So did a `later_sync`, of pull request 8."""
        self.history = self.commits[deployer == "helm"][: 3 if later_sync else 2]
        self.pull_state = "merged"
        self.failing_path = "\0"
        self.error_onset = onset if fault == "errors" else -1
        cluster = SmallCluster()
        pods = crashing(minutes=onset) | {"restarts": [3]} if fault == "crash" else {}
        image = {"image": "registry.test/api:2.0"}
        cluster.workload("api", "shop", 1, age=5 if is_deployed else 900, container=image, before={}, **pods)
        cluster.objects["shop", "deployments"][0]["metadata"]["labels"] = {
            "helm.toolkit.fluxcd.io/name": "api", "helm.toolkit.fluxcd.io/namespace": "shop",
        } if deployer == "helm" else {}  # fmt: skip
        if has_bystander:
            cluster.workload("mail", "shop", 1, age=5, before={}, restarts=[3], **crashing(minutes=4))
        self._add_deployer(cluster, deployer, is_deployed, later_sync)
        self._objects = group_objects_by_plural(cluster)

    def _add_deployer(self, cluster, deployer, is_deployed, later_sync):
        revision = self.history[-1 if is_deployed or deployer == "helm" else 0]["sha"]
        names = ("api", "mail")
        if deployer == "argo":
            resources = [{"kind": "Deployment", "namespace": "shop", "name": name} for name in names]
            status = {"sync": {"status": "Synced", "revision": revision}, "resources": resources}
            spec = {"source": {"repoURL": CLONE_URL, "path": "apps/shop"}}
            status["history"] = [
                spec | {"revision": commit["sha"], "deployStartedAt": ago(age), "deployedAt": ago(age)}
                for commit, age in zip(
                    self.history, (900, 5, later_sync) if is_deployed else (900,), strict=False
                )
            ]
            cluster.add("Application", "applications", "shop", "cd", {"spec": spec, "status": status})
        if deployer in ("flux", "helm"):
            kind = "HelmRelease" if deployer == "helm" else "Deployment"
            entries = [{"id": f"shop_{name}_group_{kind}"} for name in names]
            status = {"lastAppliedRevision": f"main@sha1:{revision}", "inventory": {"entries": entries}}
            spec = {"path": "./apps/shop", "sourceRef": {"kind": "GitRepository", "name": "main"}}
            cluster.add("GitRepository", "gitrepositories", "main", "cd", {"spec": {"url": CLONE_URL}})
            cluster.add("Kustomization", "kustomizations", "shop", "cd", {"spec": spec, "status": status})
        if deployer == "helm":
            history = [{"version": 2, "lastDeployed": ago(5 if is_deployed else 900)}]
            status = {"history": history, "conditions": [{"type": "Ready", "status": "True"}]}
            cluster.add("HelmRelease", "helmreleases", "api", "shop", {"status": status})

    def respond(self, path, query):
        status, document = super().respond(path, query)
        plural = path.rpartition("/")[2]
        if self.failing_path in path:
            return 403, {"kind": "Status", "message": "refused"}
        if path == "/apis":
            for resource, (kind, group) in CUSTOM_KINDS.items():
                versions = [{"version": "v1", "resources": [describe_kind(kind) | {"resource": resource}]}]
                document["items"].append({"metadata": {"name": group}, "versions": versions})
        if plural in CUSTOM_KINDS:
            return 200, {"kind": "List", "items": self._objects.get(plural, [])}
        return (200, self._write_log()) if plural == "log" and "/api-" in path else (status, document)

    def _write_log(self):
        generator = random.Random(7)
        lines = []
        for age in (step / 10 for step in range(120, 0, -1)):
            status = 500 if age <= self.error_onset and generator.random() < 0.7 else 200
            lines.append(f"{ago(age)} level=info msg=request method=GET path=/price status={status}\n")
        return shift_times_to_now("".join(lines))

    def answer_forge_request(self, request):
        documents = {"commits": []}
        for number, (commit, age) in enumerate(zip(self.history, (2000, 5.5, 4.5), strict=False), 6):
            sha = commit["sha"]
            is_merged = number != 7 or self.pull_state == "merged"
            pull = {"number": number, "title": "Upgrade", "html_url": LINK, "base": {"ref": "main"}}
            pull |= {
                "state": self.pull_state,
                "merged": is_merged,
                "merged_at": ago(age),
                "merge_commit_sha": sha,
            }
            documents |= {
                f"pulls/{number}": pull,
                f"commits/{sha}/pull": pull,
                f"git/commits/{sha}.diff": commit["diff"],
            }
            if is_merged:
                documents["commits"].insert(0, {"sha": sha, "commit": {"committer": {"date": ago(age)}}})
            if request.query.get("ref") == sha:
                documents[f"contents/{PATH}"] = {
                    "content": base64.b64encode(commit["text"].encode()).decode()
                }
        document = documents.get(request.path.removeprefix(f"/api/v1/repos/{REPOSITORY}/"))
        if self.failing_path in request.path:
            return Reply(403)
        return Reply.from_document(200, shift_times_to_now(document)) if document else Reply(404)

    def build_settings(self):
        forge = {"kind": "gitea", "url": self.forge_url, "repositories": [REPOSITORY]}
        return {"clusters": {"named": {"toy": {"url": self.url}}}, "platforms": {"sources": {"git": forge}}}


def commit_versions(folder, template):
    """Commit three versions, and leave the clone at the second."""
    commits = []
    for version in ("1.0", "2.0", "3.0"):
        commit_files(folder, {PATH: template % version})
        sha, diff = subprocess.check_output(["git", "-C", folder, "show", "--format=%H"], text=True).split(
            "\n", 1
        )
        commits.append({"sha": sha, "diff": diff, "text": template % version})
    run_git(folder, "reset", "-q", "--hard", "HEAD^")
    run_git(folder, "remote", "add", "origin", CLONE_URL)
    return commits


@contextmanager
def open_merge_world(folder):
    commits = {
        False: commit_versions(folder / "gitops", DEPLOYMENT),
        True: commit_versions(folder / "helm", RELEASE),
    }
    with (
        MergeWorld(SmallCluster(), commits=commits) as world,
        served(world.answer_forge_request) as world.forge_url,
    ):
        world.arrange()
        yield world
