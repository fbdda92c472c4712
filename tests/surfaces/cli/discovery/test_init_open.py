"""`init --open` and `--open-cluster` open only what they name, and the doctor reports groups that come later."""

import json

import pytest
import yaml

from interlock.surfaces.cli.settings_insertion import extend_list_setting
from tests.fakes.http_service import Reply, served

TEAM = (
    "init",
    "--team=ops.example.com",
    "--image=interlock:1",
    "--issuer=https://id.example.com",
    "--approvers=sre",
)
SPLIT_TEAM = (*TEAM, "--postgres=postgresql://interlock@db/interlock", "--force")
WRITABLE = ["create", "delete", "get", "list", "patch"]
ROLES_PATH = "/apis/rbac.authorization.k8s.io/v1/clusterroles"
DEFINITIONS_PATH = "/apis/apiextensions.k8s.io/v1/customresourcedefinitions"
SOLO_SETTINGS = """\
clusters: {named: {prod: {context: prod}}}
approvals:
  enabled: true
  solo: true
  clusters: {prod: {write: {context: prod}}}
  edits:
    open:
      - prod/blog  # ours
"""


def serve_kind(documents, name, *, is_namespaced=True, is_custom=False):
    plural, _, group = name.partition(".")
    path = f"/apis/{group}/v1" if group else "/api/v1"
    if path not in documents and group:
        version = {"groupVersion": f"{group}/v1", "version": "v1"}
        documents["/apis"]["groups"].append(
            {"name": group, "versions": [version], "preferredVersion": version}
        )
    resource = {"name": plural, "kind": plural.title(), "namespaced": is_namespaced, "verbs": WRITABLE}
    documents.setdefault(path, {"resources": []})["resources"].append(resource)
    documents[f"{path}/{plural}"] = {"items": []}
    if is_custom:
        documents[DEFINITIONS_PATH]["items"].append({"metadata": {"name": name}})


@pytest.fixture
def documents(interlock, tmp_path):
    """What the cluster `prod` serves, by path."""
    documents = {"/version": {"gitVersion": "v1.33.0"}, "/api": {"versions": ["v1"]}, "/apis": {"groups": []}}
    for name in (
        *("namespaces", "customresourcedefinitions.apiextensions.k8s.io"),
        *("clusterroles.rbac.authorization.k8s.io", "ingressclasses.networking.k8s.io"),
    ):
        serve_kind(documents, name, is_namespaced=False)
    for name in ("services", "deployments.apps", "consoles.aggregated.example.com"):
        serve_kind(documents, name)
    for name in (
        "inferenceservices.serving.kserve.io",
        "applications.argoproj.io",
        "buckets.source.toolkit.fluxcd.io",
    ):
        serve_kind(documents, name, is_custom=True)
    serve_kind(documents, "clusterissuers.cert-manager.io", is_namespaced=False, is_custom=True)
    documents["/api/v1/namespaces"]["items"] = [
        {"metadata": {"name": "shop"}},
        {"metadata": {"name": "kube-system"}},
        {"metadata": {"name": "blog", "labels": {"pod-security.kubernetes.io/enforce": "baseline"}}},
    ]

    def answer_request(request):
        return Reply.of(documents[request.path]) if request.path in documents else Reply.of({}, 404)

    with served(answer_request) as url:
        kubeconfig = {
            "current-context": "prod",
            "clusters": [{"name": "c", "cluster": {"server": url}}],
            "contexts": [{"name": "prod", "context": {"cluster": "c"}}],
        }
        (tmp_path / ".kube").mkdir()
        (tmp_path / ".kube/config").write_text(json.dumps(kubeconfig))
        yield documents


def read_edits(path):
    return yaml.safe_load(path.read_text())["approvals"]["edits"]


def read_bindings(path):
    manifests = yaml.safe_load_all(path.read_text())
    return {
        (manifest["kind"], manifest["metadata"].get("namespace"))
        for manifest in manifests
        if manifest.get("roleRef", {}).get("name") == "interlock-edits-open"
    }


def test_a_team_opens_a_namespace_and_a_repeated_init_opens_nothing_more(interlock, documents, tmp_path):
    output = interlock(*SPLIT_TEAM, "--open=shop", "--open=blog", "--open=shpo").out
    edits = read_edits(tmp_path / "values.yaml")
    assert edits["open"] == ["prod/shop", "prod/blog", "prod/shpo"]
    assert edits["api_groups"] == ["serving.kserve.io"]
    assert ["df", "-h"] in edits["low_risk_commands"] and "low-risk commands in a pod: df -h" in output
    assert "whatever the namespace's accounts and operators can do" in output
    assert "no label enforces Pod Security in shop," in output
    assert "the namespace shpo does not exist" in output
    assert "may skip admission policies: aggregated.example.com" in output
    serve_kind(documents, "rayjobs.ray.io", is_custom=True)
    interlock(*SPLIT_TEAM)
    assert read_edits(tmp_path / "values.yaml") == edits
    interlock(*SPLIT_TEAM, "--open-cluster")
    additions = {"open": [*edits["open"], "prod/*"], "api_groups": ["serving.kserve.io", "ray.io"]}
    assert read_edits(tmp_path / "values.yaml") == edits | additions


@pytest.mark.usefixtures("documents")
@pytest.mark.parametrize(
    ("options", "advice"),
    [
        ((*TEAM, "--pilot=shop", "--open-cluster"), "split installation or solo mode"),
        ((*TEAM, "--pilot=shop", "--open=blog"), "may change only shop"),
        ((*SPLIT_TEAM, "--open=kube-system"), "protected"),
        ((*SPLIT_TEAM, "--open=test/shop"), "--open 'prod/shop'"),
        ((*SPLIT_TEAM, "--open=shop,blog"), "repeat it"),
        (("init", "--edits", "--open-cluster"), "split installation or solo mode"),
        (("init", "--open=shop"), "go with --team or --edits"),
    ],
)
def test_a_place_that_cannot_be_opened_is_refused_and_nothing_is_written(
    interlock, tmp_path, options, advice
):
    assert advice in interlock(*options).err
    assert not [*tmp_path.glob("*.yaml")]


def test_a_cluster_without_admission_policies_is_not_opened(interlock, documents):
    documents["/version"] = {"gitVersion": "v1.29.9"}
    assert "needs Kubernetes 1.30" in interlock("init", "--edits", "--open=shop").err


@pytest.mark.usefixtures("documents")
def test_a_file_with_edits_keeps_its_comments_and_init_names_a_binding_that_must_go(interlock, tmp_path):
    settings_file = tmp_path / "interlock.yaml"
    settings_file.write_text(SOLO_SETTINGS)
    interlock("init", "--edits", "--open=shop")
    assert read_edits(settings_file)["open"] == ["prod/shop", "prod/blog"]
    assert "# ours" in settings_file.read_text() and "kinds" not in read_edits(settings_file)
    assert read_bindings(tmp_path / "interlock-edits.yaml") == {
        ("RoleBinding", "shop"),
        ("RoleBinding", "blog"),
    }
    settings_file.write_text(SOLO_SETTINGS)
    assert (
        "kubectl delete rolebinding/interlock-edits-open --namespace shop" in interlock("init", "--edits").out
    )
    assert settings_file.read_text() == SOLO_SETTINGS
    interlock("init", "--edits", "--open-cluster")
    assert read_bindings(tmp_path / "interlock-edits.yaml") == {("ClusterRoleBinding", None)}


@pytest.mark.usefixtures("documents")
def test_each_of_several_clusters_gets_only_its_own_namespaces(interlock, tmp_path):
    settings = SOLO_SETTINGS.replace("clusters: {prod:", "clusters: {test: {write: {context: prod}}, prod:")
    (tmp_path / "interlock.yaml").write_text(settings)
    assert "--open 'test/shop'" in interlock("init", "--edits", "--open=shop").err
    assert "next, in test: kubectl apply" in interlock("init", "--edits", "--open=test/shop").out
    assert read_bindings(tmp_path / "interlock-edits.test.yaml") == {("RoleBinding", "shop")}
    assert read_bindings(tmp_path / "interlock-edits.prod.yaml") == {("RoleBinding", "blog")}


def test_the_doctor_names_a_served_group_that_the_role_lacks(interlock, documents, tmp_path):
    def list_warnings():
        findings = map(json.loads, interlock("doctor", "--json").out.splitlines())
        return [entry for entry in findings if (entry["name"], entry["state"]) == ("open namespaces", "warn")]

    (tmp_path / "interlock.yaml").write_text(SOLO_SETTINGS)
    interlock("init", "--edits", "--open=shop")
    manifests = yaml.safe_load_all((tmp_path / "interlock-edits.yaml").read_text())
    documents[ROLES_PATH]["items"] = [role for role in manifests if role["kind"] == "ClusterRole"]
    assert list_warnings() == []
    serve_kind(documents, "rayjobs.ray.io", is_custom=True)
    [warning] = list_warnings()
    assert warning["detail"] == "prod serves groups that the role lacks: ray.io"
    assert warning["hint"].startswith("add ray.io to approvals.edits.api_groups")


@pytest.mark.parametrize(
    ("text", "old_entries"),
    [
        ("a: {b: []}", []),
        ("a: {b: [c]}", ["c"]),
        ("a:\n  b:\n  - c\n", ["c"]),
        ("a:\n  b:\n    - c\n", ["c"]),
        ("a: {}", []),
    ],
)
def test_a_list_is_extended_in_each_layout(text, old_entries):
    assert yaml.safe_load(extend_list_setting(text, ["a", "b"], ["x/*", "y"])) == {
        "a": {"b": ["x/*", "y", *old_entries]}
    }
