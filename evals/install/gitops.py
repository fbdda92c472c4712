"""The proof `install-gitops`: the chart's image beside real Gitea and Argo CD, in a monorepo that never stands still."""

from __future__ import annotations

import itertools
import threading
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from urllib.parse import urlsplit

import click
import yaml

from evals.bench.report import Figure, report
from evals.install import browser, page
from evals.install.client import Client
from evals.install.company import APPROVALS, CHAT, TEAM, Company, open_company
from evals.install.lab import cache_option, fact, measured, open_lab, until
from evals.install.team import APPROVER, REQUESTER, check_health_page
from evals.lab.gitops import MAINTAINERS, READER, WRITER, GitOps, open_gitops
from evals.lab.scenarios import LabError
from interlock.core.formats.json_view import JsonView

COMMIT_INTERVAL_SECONDS = 10
VALUES_FILE = "apps/prices/values.yaml"
VALUES = "replicas: 1\nresources:\n  limits:\n    memory: 192Mi\n"
_DEPLOYMENT = """\
apiVersion: apps/v1
kind: Deployment
metadata: {name: NAME}
spec:
  replicas: REPLICAS
  strategy: {type: Recreate}
  selector: {matchLabels: {app: NAME}}
  template:
    metadata: {labels: {app: NAME}}
    spec:
      terminationGracePeriodSeconds: 1
      containers:
        - name: app
          image: registry.example.com/shop/app:1.4.0
          command: [python3, -c, "import time; prices = b'x' * 60_000_000; time.sleep(86400)"]
          resources: RESOURCES
"""
_FILES = {
    "charts/service/Chart.yaml": "apiVersion: v2\nname: service\nversion: 1.0.0\n",
    "charts/service/templates/deployment.yaml": _DEPLOYMENT.replace("NAME", "{{ .Release.Name }}")
    .replace("REPLICAS", "{{ .Values.replicas }}")
    .replace("RESOURCES", "{{ toJson .Values.resources }}"),
    VALUES_FILE: VALUES,
    "base/reports.yaml": _DEPLOYMENT.replace("NAME", "reports")
    .replace("REPLICAS", "0")
    .replace("RESOURCES", "{limits: {memory: 128Mi}}"),
    "base/kustomization.yaml": "resources: [reports.yaml]\n",
    "apps/reports/kustomization.yaml": "resources: [../../base]\n",
}
_CONFINEMENT_PROBE = """
from interlock.core.process import Sandbox, run, sandbox_problem
script = ["/bin/bash", "-c", "read token < /etc/interlock/secrets/forge-gitea; echo ${#token}"]
print(sandbox_problem(), int(run(script).out), int(run(script, sandbox=Sandbox(only_reads=True)).out), sep=";")
"""


@dataclass(frozen=True)
class Monorepo:
    """The repository. Gitea refuses concurrent commits to one branch, so writers take the lock."""

    gitops: GitOps
    lock: threading.Lock = field(default_factory=threading.Lock)
    unrelated_commits: list[str] = field(default_factory=list)

    def merge_pull_request(self, path: str, text: str, title: str, maintainer: str) -> int:
        """Change one file by a pull request, and return its number."""
        branch = title.lower().replace(" ", "-")
        with self.lock:
            self.gitops.commit({path: text}, title, branch=branch)
            number = self.gitops.open_pull_request(branch, title)
            self.gitops.merge(number, by=maintainer)
        return number

    def list_interlock_pull_requests(self) -> list[JsonView]:
        """Return the pull requests that Interlock opened."""
        pulls = map(JsonView, self.gitops.api("GET", "pulls?state=all"))
        return [pull for pull in pulls if pull.get_text("user", "login") == WRITER]


@click.command()
@cache_option
@click.option("--wait", default=300, show_default=True, help="Seconds between the proposal and its approval.")
def main(cache: Path | None, wait: int) -> int:
    """Blame and fix a Helm values change in a busy repository. Needs root, buildah, debootstrap and Chromium."""
    with open_lab(cache) as lab, open_company(lab) as company:
        company.make_database()
        company.install()
        figures = list(prove_gitops(company, wait))
    report(figures)
    return int(not all(figure.holds for figure in figures))


def prove_gitops(company: Company, wait_seconds: int) -> Iterator[Figure]:
    """Break a workload by a pull request, ask who did it, and fix it by another."""
    with open_gitops(company.lab.cluster, "mono") as gitops:
        monorepo = Monorepo(gitops)
        deploy_applications(company, gitops, gitops.clone_url)
        _connect_gitea(company, gitops)
        requester = company.client()
        requester.sign_in(CHAT, REQUESTER)
        with _commit_for_other_teams(monorepo):
            yield from _check_blame(company, monorepo, requester)
            yield from _check_fix(company, monorepo, requester, wait_seconds)
        yield _check_confinement(company)
        yield check_health_page(company)


def deploy_applications(company: Company, gitops: GitOps, clone_url: str) -> None:
    """Let Argo CD deploy a chart and an overlay from this address of the repository."""
    gitops.commit(_FILES, "Add prices and reports")
    repository = {"repoURL": clone_url, "targetRevision": "main"}
    chart = {**repository, "path": "charts/service", "helm": {"valueFiles": [f"$values/{VALUES_FILE}"]}}
    gitops.add_application("prices", "", "pricing", sources=[chart, {**repository, "ref": "values"}])
    gitops.add_application("reports", "apps/reports", "reporting", clone_url=clone_url)
    gitops.sync("reports")
    wait_for_memory_limit(company, "192Mi")
    company.lab.kubectl("-n", "pricing", "rollout", "status", "deployment/prices", "--timeout=180s")


def _connect_gitea(company: Company, gitops: GitOps) -> None:
    """Add the Helm values for Gitea from docs/connect/delivery.md to the installation."""
    company.publish("git", urlsplit(gitops.url).port or 0)
    company.lab.variables |= {"READ_TOKEN": gitops.token(READER), "WRITE_TOKEN": gitops.token(WRITER)}
    values = yaml.safe_load(page.block(TEAM, "yaml"))
    gitea_values = yaml.safe_load(
        page.read_helm_values("connect/delivery.md", "Gitea").replace("acme/gitops", gitops.repository)
    )
    values["platforms"] = gitea_values["platforms"]
    values["approvals"] |= gitea_values["approvals"]
    (company.lab.home / "values.yaml").write_text(yaml.safe_dump(values), encoding="utf-8")
    company.lab.shell(
        'kubectl -n interlock create secret generic gitea --from-literal=read-token="$READ_TOKEN" --from-literal=write-token="$WRITE_TOKEN"\n'
        "helm upgrade interlock deploy/chart -n interlock -f values.yaml --wait"
    )
    company.wait_for_ingress()


@contextmanager
def _commit_for_other_teams(monorepo: Monorepo) -> Iterator[None]:
    """Commit the faulty value to another team's file every ten seconds."""
    stop = threading.Event()

    def commit_until_stopped() -> None:
        start = time.monotonic()
        for number in itertools.count(1):
            with monorepo.lock:
                files = {f"teams/{number}/values.yaml": VALUES.replace("192Mi", "48Mi")}
                monorepo.unrelated_commits.append(monorepo.gitops.commit(files, f"Size service {number}"))
            if stop.wait(start + number * COMMIT_INTERVAL_SECONDS - time.monotonic()):
                return

    with ThreadPoolExecutor(1) as pool:
        committer = pool.submit(commit_until_stopped)
        try:
            yield
        finally:
            stop.set()
        committer.result()


def _check_blame(company: Company, monorepo: Monorepo, requester: Client) -> Iterator[Figure]:
    smaller = VALUES.replace("192Mi", "48Mi")
    with monorepo.gitops.paused():
        culprit = monorepo.merge_pull_request(VALUES_FILE, smaller, "Save memory in prices", MAINTAINERS[0])
        monorepo.merge_pull_request(
            "apps/ledger/values.yaml", smaller, "Save memory in ledger", MAINTAINERS[1]
        )
    wait_for_memory_limit(company, "48Mi")
    until(
        "the crash", lambda: "OOMKilled" in company.lab.kubectl("-n", "pricing", "get", "pods", "-o", "yaml")
    )
    answer = requester.post(f"{CHAT}/api/v1/ask", {"question": "why does prices fail in pricing?"})
    brief = answer.json().get_text("brief") or answer.text[:600]
    is_right = (
        f"pull request {culprit} " in brief and MAINTAINERS[0] in brief and MAINTAINERS[1] not in answer.text
    )
    yield fact("the right PR is blamed", is_right, f"answer: {brief}")


def _check_fix(
    company: Company, monorepo: Monorepo, requester: Client, wait_seconds: int
) -> Iterator[Figure]:
    fix = propose_memory_limit(company, requester, "pricing", "prices", "192Mi")
    proposed_at, commits_before = time.monotonic(), len(monorepo.unrelated_commits)
    other_fix = propose_memory_limit(company, requester, "pricing", "prices", "256Mi")
    overlay_fix = propose_memory_limit(company, requester, "reporting", "reports", "256Mi")
    time.sleep(max(0, proposed_at + wait_seconds - time.monotonic()))
    yield measured("approved after", time.monotonic() - proposed_at, "s")
    yield measured("commits meanwhile", len(monorepo.unrelated_commits) - commits_before, "commits")
    with browser.chromium(*company.browser_arguments()) as chromium:
        tab = chromium.tab()
        outcome, pulls = approve_and_wait(company, tab, fix), monorepo.list_interlock_pull_requests()
        is_right = (
            len(pulls) == 1 and monorepo.gitops.read(VALUES_FILE, pulls[0].get_text("head", "ref")) == VALUES
        )
        is_rendered = is_right and "rendered with Helm" in pulls[0].get_text("body")
        yield fact("the fix opens once", outcome.startswith("SUCCEEDED") and is_rendered, f"fix: {outcome}")

        values = f"{monorepo.gitops.read(VALUES_FILE)}logLevel: debug\n"
        monorepo.merge_pull_request(VALUES_FILE, values, "Log more in prices", MAINTAINERS[1])
        outcome = approve_and_wait(company, tab, other_fix)
        is_stale = outcome.startswith("STALE") and len(monorepo.list_interlock_pull_requests()) == 1
        yield fact("same values: stale", is_stale, f"after a commit to the values: {outcome}")

        outcome, pulls = approve_and_wait(company, tab, overlay_fix), monorepo.list_interlock_pull_requests()
        is_rendered = len(pulls) == 2 and any(
            "rendered with Kustomize" in pull.get_text("body") for pull in pulls
        )
        yield fact(
            "an overlay is edited", outcome.startswith("SUCCEEDED") and is_rendered, f"overlay: {outcome}"
        )


def _check_confinement(company: Company) -> Figure:
    output = company.lab.kubectl("exec", "interlock-approvals-0", "--", "python", "-c", _CONFINEMENT_PROBE)
    problem, plain_length, confined_length = output.strip().split(";")
    is_confined = not problem and int(plain_length) > 0 and int(confined_length) == 0
    return fact("a renderer gets no token", is_confined, problem)


def propose_memory_limit(company: Company, requester: Client, namespace: str, name: str, memory: str) -> str:
    arguments = {
        "namespace": namespace,
        "kind": "Deployment",
        "name": name,
        "container": "app",
        "limits": {"memory": memory},
    }
    values = yaml.safe_load((company.lab.home / "values.yaml").read_text(encoding="utf-8"))
    args = {"cluster": values["cluster"], "change": "set-resources", "arguments": arguments}
    response = requester.post(
        f"{CHAT}/api/v1/changes", {"action": "pull-request", "args": args, "reason": "it needs memory"}
    )
    change_id = response.json().get_text("id")
    outcome = _wait_for_state_after(company, change_id, "REQUESTED") if change_id else response.text
    if not outcome.startswith("PROPOSED"):
        raise LabError(f"the pull request for {name} was not proposed: {outcome}")
    return change_id


def approve_and_wait(company: Company, tab: browser.Tab, change_id: str) -> str:
    browser.open_change(tab, f"{APPROVALS}/changes/{change_id}", APPROVER)
    if not browser.approve(tab):
        raise LabError(f"{change_id} cannot be approved: {tab.text()[:600]}")
    return _wait_for_state_after(company, change_id, "PROPOSED", "APPROVED", "CLAIMED")


def _wait_for_state_after(company: Company, change_id: str, *passing_states: str) -> str:
    """Return the state and the note of a change, once it has left these states."""

    def read_outcome() -> str:
        rows = company.sql("SELECT id, state, note FROM change")
        outcome = next(row for row in rows if row.startswith(change_id)).partition("|")[2]
        return "" if outcome.startswith(passing_states) else outcome

    return until(f"the change {change_id}", read_outcome)


def wait_for_memory_limit(company: Company, memory: str) -> None:
    def refresh_and_compare() -> bool:
        company.lab.kubectl(
            "-n",
            "argocd",
            "annotate",
            "--overwrite",
            "application/prices",
            "argocd.argoproj.io/refresh=normal",
        )
        containers = company.lab.get("-n", "pricing", "deployment/prices").get_children(
            "spec", "template", "spec", "containers"
        )
        return containers[0].get_text("resources", "limits", "memory") == memory

    until(f"Argo CD to set {memory}", refresh_and_compare, 300)
