"""The chart's pilot: whatever the values, the chat writes only if a pilot is chosen, and only where it says."""

import json
import random
import subprocess

import pytest
import yaml

from interlock.agent.setup.doctor.pilot import check_pilot
from interlock.approvals.clusters.access_review import Access, NamespaceAccessReviewer, NoOpAccessReviewer
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.errors import PolicyDenied
from interlock.core.formats.mappings import merge_mappings
from tests.support.chart import TEAM, Release, list_secret_files, render_release, run_helm

pytestmark = [pytest.mark.system, pytest.mark.xdist_group("chart")]
SPLIT = yaml.safe_load(TEAM)
SIGN_IN = {key: SPLIT[key] for key in ("host", "oidc", "access")}
PILOT = SIGN_IN | {"pilot": {"namespaces": ["shop"]}}
TASK = {"uses": "helm-rollback", "namespace": "elsewhere"}
FORGE = {"kind": "github", "repositories": ["acme/gitops"], "secret": "team"}
MOVE = {"restoring": True, "pilot": {"moving": True, "namespaces": ["shop", "billing"]}}
LIMIT = {"approvals": {"namespaces": ["shop"], "strictNamespaces": True}}
EXTRAS = (
    {"approvals": {"edits": {"startingSet": True}}},
    {"approvals": {"namespaces": ["elsewhere"]}},
    {"approvals": {"steps": True}},
    {"approvals": {"tasks": {"undo": TASK}, "taskImage": f"interlock@sha256:{'a' * 64}"}},
    {"approvals": {"forges": {"code": FORGE}}},
    {"pilot": {"namespaces": ["ops"]}},
    {"pilot": {"namespaces": ["shop", "billing"]}},
    {"pilot": {"moving": True}},
    {"restoring": True},
    {"slack": {"secret": "team"}},
)


def list_writable_namespaces(release, account):
    """Where the account holds a role with a verb that writes; '' is the whole cluster."""
    roles = release.all("ClusterRole") + release.all("Role")
    writing_roles = {
        role["metadata"]["name"]
        for role in roles
        if any({*rule["verbs"]} - {"get", "list", "watch"} for rule in role["rules"])
    }
    return {
        binding["metadata"].get("namespace", "")
        for binding in release.all("ClusterRoleBinding") + release.all("RoleBinding")
        if binding["subjects"][0]["name"] == account and binding["roleRef"]["name"] in writing_roles
    }


@pytest.mark.parametrize("seed", range(30))
def test_the_chat_writes_only_in_the_namespaces_of_a_pilot(seed):
    generator = random.Random(seed)
    values = generator.choice([{}, SIGN_IN, SPLIT, PILOT, PILOT])
    for extra in generator.sample(EXTRAS, generator.randint(0, 3)):
        values = merge_mappings(values, extra)
    result = run_helm("template", "interlock", values=json.dumps(values))
    if result.returncode:
        assert "pilot" in values
        assert "checks.yaml" in result.stderr
        return
    release = Release([document for document in yaml.load_all(result.stdout, yaml.CSafeLoader) if document])
    pilot_namespaces = values.get("pilot", {}).get("namespaces", [])
    assert list_writable_namespaces(release, "interlock-chat") == {*pilot_namespaces} - {"ops"}
    chat_secrets = list_secret_files(release.pods()["chat"])
    assert not [key for key in chat_secrets if key.startswith("approvals-")]
    approvals = ApprovalsSettings(**yaml.safe_load(release.settings("chat")).get("approvals", {}))
    assert [
        name for cluster in approvals.clusters.values() for name in cluster.namespaces
    ] == pilot_namespaces
    assert not approvals.solo
    if "approvals" in release.pods():
        assert "pilot-key" not in list_secret_files(release.pods()["approvals"])


@pytest.mark.parametrize(("values", "services"), [(PILOT, ["chat"]), (SPLIT, ["chat", "approvals"])])
def test_each_service_gets_the_namespaces_of_a_group(values, services):
    access = {"ask": [], "approve": ["sre"], "namespaces": {"dev": ["shop"]}}
    release = render_release(json.dumps(values | {"access": access}))
    for service in services:
        assert yaml.safe_load(release.settings(service))["policy"]["access"] == access
    del access["ask"]
    assert "ask" in run_helm("template", "interlock", values=json.dumps(values | {"access": access})).stderr


def test_a_move_adds_no_task_even_in_the_pilots_namespace():
    task_values = merge_mappings(EXTRAS[3], {"approvals": {"tasks": {"undo": {"namespace": "shop"}}}})
    values = merge_mappings(merge_mappings(SPLIT | MOVE, LIMIT), task_values)
    result = run_helm("template", "interlock", values=json.dumps(values))
    assert "a move adds no place to write" in result.stderr


@pytest.mark.parametrize("seed", range(16))
def test_a_move_never_widens_where_interlock_writes(seed):
    generator = random.Random(seed)
    edits = (
        *EXTRAS[:5],
        {"approvals": {"namespaces": []}},
        {"approvals": {"strictNamespaces": False}},
        {"pilot": {"namespaces": []}},
    )
    values = merge_mappings(SPLIT | MOVE, LIMIT)
    for edit in (edits[seed % len(edits)], *generator.sample(edits, seed // len(edits))):
        values = merge_mappings(values, edit)
    result = run_helm("template", "interlock", values=json.dumps(values))
    if result.returncode:
        assert "checks.yaml" in result.stderr
        return
    release = Release([document for document in yaml.load_all(result.stdout, yaml.CSafeLoader) if document])
    assert not list_writable_namespaces(release, "interlock-chat")
    bindings = release.roles("interlock-approvals")
    assert {namespace for role, namespace in bindings if role not in ("reads", "reviews")} == {"shop"}
    approvals = ApprovalsSettings(**yaml.safe_load(release.settings("approvals"))["approvals"])
    assert not approvals.forges
    reviewer = NamespaceAccessReviewer(approvals.clusters["prod"].namespaces, NoOpAccessReviewer())
    with pytest.raises(PolicyDenied, match="changes only shop") as refusal:
        reviewer.require_access("ana", [], [Access("patch", "deployments.apps", "data", "web")])
    assert "approvals.namespaces" in refusal.value.hint


def test_a_pilot_does_not_start_beside_its_moved_database(tmp_path):
    [container] = render_release(json.dumps(PILOT)).pods()["chat"]["initContainers"]
    command = [word.replace("/state", str(tmp_path)) for word in container["command"]]
    assert subprocess.run(command, check=False).returncode == 0
    (tmp_path / "interlock.moved").touch()
    assert subprocess.run(command, check=False).returncode == 1


def test_a_pilot_is_one_pod_whose_edits_pass_the_admission_policy():
    release = render_release(json.dumps(PILOT | EXTRAS[0]))
    assert [workload["spec"]["replicas"] for workload in release.all("StatefulSet")] == [1]
    [condition] = release.one("ValidatingAdmissionPolicy", "edits")["spec"]["matchConditions"]
    assert condition["expression"].endswith(':ops:interlock-chat"')


@pytest.mark.parametrize(
    ("values", "advice"),
    [
        (PILOT | {"pilot": {"namespaces": ["ops"]}}, "cannot name ops"),
        (PILOT | {"pilot": {"namespaces": ["argocd"]}}, "cannot name argocd"),
        (SPLIT | {"pilot": {"namespaces": ["shop"]}}, "remove pilot.namespaces"),
        (PILOT | {"oidc": {}}, "needs host and oidc.issuer"),
        (PILOT | {"access": {}}, "nobody could approve"),
        (PILOT | {"persistence": {"enabled": False}}, "persistence.enabled"),
        (SPLIT | {"pilot": {"moving": True}}, "restoring=true"),
        (SPLIT | MOVE, "set approvals.namespaces to [shop, billing]"),
        (SPLIT | {"restoring": True, "pilot": {"moving": True}}, "needs pilot.namespaces"),
        (SPLIT | {"ingress": {"tlsSecret": "a", "clusterIssuer": "b"}}, "not both"),
    ],
)
def test_values_that_do_not_fit_name_their_fix(values, advice):
    assert advice in run_helm("template", "interlock", values=json.dumps(values)).stderr


def test_a_move_leaves_one_idle_pod_on_the_pilots_volume():
    release = render_release(json.dumps(merge_mappings(SPLIT | MOVE, LIMIT)))
    chat = release.one("StatefulSet", "chat")
    assert (chat["spec"]["replicas"], release.one("StatefulSet", "approvals")["spec"]["replicas"]) == (1, 0)
    assert chat["metadata"]["annotations"] == {"interlock.io/pilot": "shop,billing"}
    assert "initContainers" not in release.pods()["chat"]
    assert release.pods()["chat"]["containers"][0]["command"] == ["sleep", "infinity"]
    assert "pilot" not in json.dumps(render_release(TEAM).objects)


def test_the_doctor_and_the_gate_know_a_pilots_namespaces():
    approvals = ApprovalsSettings(
        **yaml.safe_load(render_release(json.dumps(PILOT | EXTRAS[0])).settings("chat"))["approvals"]
    )
    [health] = check_pilot(approvals)
    assert "the chat holds the write credential for shop" in health.detail
    reviewer = NamespaceAccessReviewer(approvals.clusters["local"].namespaces, NoOpAccessReviewer())
    inside = Access("patch", "deployments.apps", "shop", "web")
    reviewer.require_access("ana", [], [inside])
    for outside in (Access("patch", "deployments.apps", "billing", "web"), Access("patch", "nodes", "", "a")):
        with pytest.raises(PolicyDenied, match="changes only shop"):
            reviewer.require_access("ana", [], [inside, outside])


def test_cert_manager_gets_a_secret_for_each_host():
    ingresses = render_release(json.dumps(SPLIT | {"ingress": {"clusterIssuer": "acme"}})).all("Ingress")
    assert len({ingress["spec"]["tls"][0]["secretName"] for ingress in ingresses}) == 2
    for ingress in ingresses:
        assert ingress["metadata"]["annotations"]["cert-manager.io/cluster-issuer"] == "acme"
