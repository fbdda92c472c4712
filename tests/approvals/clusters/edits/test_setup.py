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

PILOT = {"pilot": {"namespaces": ["shop"]}, "postgres": None, "replicas": 1}


def drop_labels(manifests):
    manifests = [merge_fields(manifest, {"metadata": {"labels": None}}) for manifest in manifests]
    return sorted(json.dumps(manifest, sort_keys=True) for manifest in manifests)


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


@pytest.mark.system
@pytest.mark.parametrize("places", [["prod/shop", "prod/blog"], ["prod/*", "prod/shop"]])
def test_the_chart_opens_what_init_opens(places):
    given = {"open": places, "api_groups": ["ray.io"], "debug_images": ["a:1"], "low_risk_commands": [["df"]]}
    release = render_release(build_values(given))
    section = yaml.safe_load(release.settings("approvals"))["approvals"]["edits"]
    assert given.items() <= section.items()
    edits = EditSettings.model_validate(section).select_cluster("prod")
    name = "ops.interlock-edits"
    chart_objects = [
        manifest for manifest in release.objects if manifest["metadata"]["name"].startswith(name)
    ]
    init_objects = build_edit_manifests(edits, "ops", "interlock-approvals", name=name)
    assert drop_labels(chart_objects) == drop_labels(init_objects)


@pytest.mark.system
@pytest.mark.parametrize(
    ("values", "fix"),
    [
        ({"approvals": {"edits": {"open": ["mian/shop"]}}}, "write one of prod"),
        ({"approvals": {"edits": {"open": ["prod/ops"]}}}, "is protected"),
        ({"approvals": {"edits": {"open": ["prod/*"]}, "namespaces": ["shop"]}}, "widen that limit"),
        ({"approvals": {"edits": {"api_groups": ["helm.toolkit.fluxcd.io"]}}}, "never be granted"),
        (PILOT | {"approvals": {"host": "", "edits": {"open": ["prod/*"]}}}, "needs the split installation"),
    ],
)
def test_the_chart_refuses_a_place_that_cannot_be_opened(values, fix):
    merged_values = json.dumps(merge_fields(yaml.safe_load(TEAM), values))
    assert fix in run_helm("template", "interlock", values=merged_values).stderr
