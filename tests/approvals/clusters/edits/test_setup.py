"""`interlock init --edits` and the chart grant edits only on request, and generate the same manifests."""

import json

import pytest
import yaml
from click.testing import CliRunner

from interlock.approvals.clusters.edits.manifests import (
    build_edit_manifests,
    render_chart_file,
)
from interlock.approvals.clusters.field_merge import merge_fields
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import BadInput
from interlock.surfaces.cli.commands.init import init
from tests.support.chart import TEAM, render_release, run_helm


def build_values(edits):
    return json.dumps(merge_fields(yaml.safe_load(TEAM), {"approvals": {"edits": edits}}))


def run_init(settings_file):
    CliRunner().invoke(
        init, ["--edits", "--account=ops/writer", f"--output={settings_file}"], catch_exceptions=False
    )
    return list(yaml.safe_load_all(settings_file.with_name("interlock-edits.yaml").read_text()))


@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
@pytest.mark.parametrize(
    "text", ["# ours", "approvals: # ours\r\n\r\n    enabled: true\r\nserve: {port: 1}\r\n"]
)
def test_init_adds_the_starting_set_and_keeps_the_comments(tmp_path, text, encoding):
    settings_file = tmp_path / "interlock.yaml"
    settings_file.write_bytes(text.encode(encoding))
    manifests = run_init(settings_file)
    edits = ApprovalsSettings.model_validate(yaml.safe_load(settings_file.read_text())["approvals"]).edits
    assert (
        edits.ownership_by_field
        and "ops" in edits.protected_namespaces
        and "# ours" in settings_file.read_text()
    )
    assert manifests == build_edit_manifests(edits, "ops", "writer")


def test_init_generates_the_role_from_a_teams_own_list(tmp_path):
    settings_file = tmp_path / "interlock.yaml"
    settings_file.write_text(
        "approvals: {edits: {kinds: {pools.example.com: {}}, protected_namespaces: [ops]}}"
    )
    assert run_init(settings_file)[2]["rules"] == [
        {"apiGroups": ["example.com"], "resources": ["pools"], "verbs": ["get", "list", "patch"]}
    ]
    settings_file.write_text("history: &shared {enabled: true}\napprovals: *shared")
    with pytest.raises(BadInput, match="layout"):
        run_init(settings_file)


def test_the_charts_copy_of_the_rules_is_current(repo_root):
    assert (repo_root / "deploy/chart/files/edits.yaml").read_text() == render_chart_file()


@pytest.mark.system
def test_the_chart_grants_edits_only_on_request_and_as_init_does():
    assert "edits" not in json.dumps(render_release(TEAM).objects)
    release = render_release(
        build_values({"startingSet": True, "kinds": {"pools.example.com": {}}, "secrets": ["shop/*"]})
    )
    section = yaml.safe_load(release.settings("approvals"))["approvals"]["edits"]
    assert yaml.safe_load(release.settings("chat"))["approvals"]["edits"] == section
    edits = EditSettings.model_validate(section)
    assert {"services", "pools.example.com"} <= edits.kinds.keys() and "ops" in edits.protected_namespaces
    policy, _, role, _ = build_edit_manifests(edits, "ops", "interlock-approvals")
    assert release.one("ValidatingAdmissionPolicy", "-edits")["spec"] == policy["spec"]
    assert release.one("ClusterRole", "-edits")["rules"] == role["rules"]
    for kind in ("secrets", "pods", "roles.rbac.authorization.k8s.io"):
        assert (
            "never be granted"
            in run_helm("template", "interlock", values=build_values({"kinds": {kind: {}}})).stderr
        )
