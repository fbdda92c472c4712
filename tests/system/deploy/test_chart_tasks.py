"""The chart and `interlock tasks manifests` generate the same objects for tasks."""

from __future__ import annotations

import pytest
import yaml
from click.testing import CliRunner

from evals.places import ROOT
from interlock.surfaces.cli.commands.tasks import tasks
from tests.approvals.tasks.gate import IMAGE, SETTINGS
from tests.support.chart import TEAM, render_release, run_helm
from tests.support.declared_requests import build_request_task

pytestmark = pytest.mark.system


def test_the_chart_generates_what_the_command_prints(tmp_path):
    values = yaml.safe_load(TEAM)
    shipped_task = {"uses": "postgres-end-session", "namespace": "data", "secret": "orders"}
    helm_task = {"uses": "helm-rollback", "namespace": "shop"}
    values["approvals"]["tasks"] = {**SETTINGS["tasks"], "end-session": shipped_task, "rollback": helm_task}
    declaration = yaml.safe_load(
        (ROOT / "approvals/tasks/requests/shipped/databricks-repair-run.yaml").read_text()
    )
    declaration["description"] = "Répare <a> & $(TOKEN)"
    declaration["parameters"]["job"]["maximum"] = declaration["parameters"]["run"]["maximum"] = 2**53 - 1
    own_request = build_request_task(
        "http://jobs.example.com", declaration=declaration, choices={"job": ["7"]}
    )
    del own_request["request"]["uses"]
    values["approvals"]["tasks"] |= {
        "retry": build_request_task("http://airflow:8080"),
        "repair": own_request,
    }
    assert (
        "set approvals.taskImage" in run_helm("template", "interlock", values=yaml.safe_dump(values)).stderr
    )
    values["approvals"]["taskImage"] = IMAGE
    release = render_release(yaml.safe_dump(values))
    config = tmp_path / "interlock.yaml"
    config.write_text(yaml.safe_dump({"approvals": yaml.safe_load(release.settings("chat"))["approvals"]}))
    output = (
        CliRunner()
        .invoke(tasks, ["manifests", f"--config={config}", "--namespace=ops"], catch_exceptions=False)
        .output
    )
    manifests = list(yaml.safe_load_all(output))
    assert len(manifests) == 21
    assert [manifest for manifest in manifests if manifest not in release.objects] == []


def test_an_upgrade_enables_neither_tasks_nor_steps():
    values = yaml.safe_load(TEAM)
    del values["approvals"]["steps"]  # the manual's values are those of a new team
    settings = yaml.safe_load(render_release(yaml.safe_dump(values)).settings("approvals"))
    assert not {"tasks", "steps"} & set(settings["approvals"])
