"""Makes a chart of a scenario's manifests, and installs and upgrades it with the `helm` on PATH."""

from __future__ import annotations

import secrets
import tempfile
from pathlib import Path

import yaml

from evals.lab.cluster import Cluster
from evals.lab.programs import run
from evals.lab.scenarios import App, LabError, Scenario, Upgrade

_RELEASE_INFO = """\
apiVersion: v1
kind: ConfigMap
metadata: {name: release-info}
data:
  build: {{ .Values.build | quote }}
"""


def run_helm(cluster: Cluster, namespace: str, *arguments: str, stdin: str = "") -> str:
    """Run Helm in a namespace and return its output."""
    command = ["helm", f"--kubeconfig={cluster.kubeconfig}", f"--namespace={namespace}", *arguments]
    return run(command, environment=cluster.environment(), stdin=stdin)


def install_chart(cluster: Cluster, app: App, scenario: Scenario) -> None:
    """Install the healthy chart as a release with the name of the scenario's service."""
    _deploy_chart(cluster, app, scenario, "install", Upgrade())


def upgrade_chart(cluster: Cluster, app: App, scenario: Scenario, upgrade: Upgrade) -> None:
    """Upgrade the release to the healthy chart plus the upgrade's edits and values."""
    _deploy_chart(cluster, app, scenario, "upgrade", upgrade)


def create_harmless_upgrade() -> Upgrade:
    """Return an upgrade that sets only a new build number, which no pod reads."""
    return Upgrade(values={"build": f"ci-{secrets.token_hex(3)}"})


def _deploy_chart(cluster: Cluster, app: App, scenario: Scenario, verb: str, upgrade: Upgrade) -> None:
    files = _render_chart(app, scenario, upgrade)
    values = yaml.safe_dump(dict(upgrade.values))
    with tempfile.TemporaryDirectory(dir=cluster.scratch) as folder:
        Path(folder, "templates").mkdir()
        for path, text in files.items():
            Path(folder, path).write_text(text, encoding="utf-8")
        run_helm(cluster, scenario.name, verb, scenario.service, folder, "--values=-", stdin=values)


def _render_chart(app: App, scenario: Scenario, upgrade: Upgrade) -> dict[str, str]:
    files = {f"templates/{part}.yaml": app.manifest(scenario, part) for part in scenario.chart_parts}
    for edit in upgrade.edits:
        path = f"templates/{edit.file}"
        if edit.old not in files.get(path, ""):
            raise LabError(f"{path} does not hold {edit.old!r}: correct the upgrade in {scenario.name}")
        files[path] = files[path].replace(edit.old, edit.new, 1)
    version = "1.5.0" if upgrade.edits else "1.4.0"
    files["Chart.yaml"] = yaml.safe_dump({"apiVersion": "v2", "name": scenario.service, "version": version})
    files["values.yaml"] = yaml.safe_dump({"build": "ci-000000", **scenario.helm_values})
    files["templates/release-info.yaml"] = _RELEASE_INFO
    return files
