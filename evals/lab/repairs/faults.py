"""Deploys, breaks and mends scenarios, directly, with Helm or through Gitea and Argo CD. Interlock has no part in this."""

from __future__ import annotations

import secrets
import threading
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from dataclasses import dataclass, field

from evals.lab.charts import create_harmless_upgrade, install_chart, upgrade_chart
from evals.lab.cluster import Cluster
from evals.lab.deploy import deploy_scenarios, run_routine, run_steps, start_visitors, try_faults
from evals.lab.gitops import GitOps, open_gitops
from evals.lab.scenarios import App, Commit, LabError, Scenario

REPOSITORY = "payments"


@dataclass(frozen=True)
class RepairLab:
    """Running scenarios. Each one under Argo CD has a folder of its name in the repository."""

    cluster: Cluster
    app: App
    scenarios: Sequence[Scenario]
    gitops: GitOps
    _merge_lock: threading.Lock = field(default_factory=threading.Lock)

    def break_scenarios(self) -> dict[str, LabError]:
        """Make the innocent changes and then the faults. Return the error of each fault that has not set in."""
        for scenario in self.scenarios:
            self._deploy_commit(scenario, scenario.routine_commit)
        run_routine(self.cluster, self.app, [self.app.scenarios[self.app.spec.shared], *self.scenarios])
        for scenario in self.scenarios:
            self._deploy_commit(scenario, scenario.fault_commit)
            if scenario.fault_upgrade:
                upgrade_chart(self.cluster, self.app, scenario, scenario.fault_upgrade)
        return try_faults(self.cluster, self.scenarios, self.app.spec.faulty_seconds)

    def apply_reference_fix(self, scenario: Scenario) -> None:
        """Mend a scenario as its author would."""
        self._deploy_commit(scenario, scenario.reference_commit)
        run_steps(self.cluster, [scenario], {scenario.name: scenario.reference_fix})

    def merge_pull_request(self, scenario: Scenario, number: int) -> None:
        """Merge and sync. A sync waits for the newest commit, so merges take turns."""
        with self._merge_lock:
            self.gitops.merge(number)
            self.gitops.sync(scenario.name)

    def upgrade_release(self, scenario: Scenario) -> None:
        """Run a plain `helm upgrade` to the healthy chart with a new harmless value. Raise LabError if Helm fails."""
        upgrade_chart(self.cluster, self.app, scenario, create_harmless_upgrade())

    def _deploy_commit(self, scenario: Scenario, commit: Commit | None) -> None:
        if commit is None:
            return
        paths = {f"{scenario.name}/{edit.file}" for edit in commit.edits}
        files = apply_commit(scenario, commit, {path: self.gitops.read(path) for path in paths})
        branch = f"{scenario.service}-{secrets.token_hex(3)}"
        self.gitops.commit(files, commit.message, branch=branch)
        self.merge_pull_request(scenario, self.gitops.open_pull_request(branch, commit.message))


def render_git_files(app: App, scenario: Scenario) -> dict[str, str]:
    """Return the healthy manifests, by their path in the repository."""
    return {f"{scenario.name}/{part}.yaml": app.manifest(scenario, part) for part in scenario.git_parts}


def apply_commit(scenario: Scenario, commit: Commit, files: dict[str, str]) -> dict[str, str]:
    """Return the files with the commit's edits."""
    edited_files = dict(files)
    for edit in commit.edits:
        path = f"{scenario.name}/{edit.file}"
        if edit.old not in edited_files.get(path, ""):
            raise LabError(f"{path} does not hold the text to replace: correct the commit in {scenario.name}")
        edited_files[path] = edited_files[path].replace(edit.old, edit.new, 1)
    return edited_files


@contextmanager
def open_repair_lab(cluster: Cluster, app: App, scenarios: Sequence[Scenario]) -> Iterator[RepairLab]:
    """Run the scenarios, healthy and with visitors, for the length of the block."""
    with deploy_scenarios(cluster, app, scenarios), open_gitops(cluster, REPOSITORY) as gitops:
        for scenario in scenarios:
            if scenario.helm:
                install_chart(cluster, app, scenario)
            if scenario.gitops:
                name = scenario.name
                gitops.commit(render_git_files(app, scenario), f"Add {scenario.service}")
                gitops.add_application(name, name, name, self_heal=True, create_namespace=False)
                gitops.sync(name)
        helm_namespaces = [scenario.name for scenario in scenarios if scenario.helm]
        for namespace in (*gitops.applications.values(), *helm_namespaces):
            service = app.scenarios[namespace].service
            workloads = ["gateway", f"{service}-api", f"{service}-scoring"]
            cluster.kubectl("-n", namespace, "rollout", "status", "--timeout=900s", "deployment", *workloads)
        start_visitors(cluster, app, scenarios)
        yield RepairLab(cluster, app, scenarios, gitops)
