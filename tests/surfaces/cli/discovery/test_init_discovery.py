"""`interlock init` finds a cluster's stores, servers and repositories, under the names that their charts use."""

import io
import json
import random
import re
import subprocess
import sys
from base64 import b64encode
from urllib.parse import unquote

import pytest
import yaml
from click.testing import CliRunner

from interlock.agent.setup.doctor.starting_policy import check_team_rights
from interlock.approvals.settings import AlertmanagerAccess
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import BadInput
from interlock.core.settings import Settings
from interlock.surfaces.cli.discovery.opening import OpeningLimits
from interlock.surfaces.cli.discovery.repositories import group_repositories
from interlock.surfaces.cli.discovery.servers import describe_servers
from interlock.surfaces.cli.discovery.starting_policy import choose_starting_policy
from interlock.surfaces.cli.discovery.stores import choose_working_store, group_store_candidates
from interlock.surfaces.cli.discovery.team_rights import TeamRights, ask_for_rights
from interlock.surfaces.slack.manifest import build_app_manifest
from interlock.tools.sources.logs.settings import LogsSettings
from tests.fakes.http_service import Reply, served
from tests.support.chart import render_release
from tests.support.git_files import commit_files, commit_unfetched_submodule, run_git
from tests.tools.iac.terraform.servers import written

PORTS = {
    "kube-prometheus-stack-prometheus": 9090,
    "kube-prometheus-stack-alertmanager": 9093,
    "kube-prometheus-stack-grafana": 80,
    "prometheus-operated": 9090,
    "loki": 3100,
    "loki-gateway": 80,
    "tempo": 3200,
    "jaeger-query": 16686,
    "orders-rw": 5432,
}
STORE_RESPONSES = {
    "kube-prometheus-stack-prometheus:9090": {"status": "success", "data": {}},
    "kube-prometheus-stack-alertmanager:9093": {"versionInfo": {"version": "0.28.0"}},
    "loki:3100": {"status": "success", "data": ["namespace", "pod"]},
    "tempo:3200": {"traces": [], "metrics": {}},
}
EMPTY_READS = {
    "/loki/api/v1/query_range": {"status": "success", "data": {"resultType": "streams", "result": []}},
    "/api/v1/query": {"status": "success", "data": {"resultType": "vector", "result": []}},
    "/api/v1/rules": {"status": "success", "data": {"groups": []}},
    "/api/v2/alerts": [],
    "/api/v2/silences": [],
}
SPECS = {
    ("v1", "services", "Service"): {name: {"ports": [{"port": port}]} for name, port in PORTS.items()},
    ("argoproj.io/v1alpha1", "applications", "Application"): {
        "shop": {
            "sources": [
                {"repoURL": "https://bot:planted@github.com/acme/shop.git"},
                {"repoURL": "https://charts.test/a/b", "chart": "redis"},
            ]
        }
    },
    ("source.toolkit.fluxcd.io/v1", "gitrepositories", "GitRepository"): {
        "fleet": {"url": "ssh://git@github.com/acme/fleet"}
    },
    ("networking.k8s.io/v1", "ingressclasses", "IngressClass"): {"alb": {}},
}
TEAM_OPTIONS = (
    *("--team", "ops.example.com", "--image", "interlock:1", "--issuer", "https://id.example.com"),
    *("--approvers", "sre", "--slack", "--postgres"),
)


def build_api_documents():
    documents = {"/version": {"gitVersion": "v1.33.0"}, "/api": {"versions": ["v1"]}, "/apis": {"groups": []}}
    for (api_version, plural, kind), specs in SPECS.items():
        group, _, version_name = api_version.rpartition("/")
        path = f"/apis/{api_version}" if group else "/api/v1"
        if group:
            version = {"groupVersion": api_version, "version": version_name}
            documents["/apis"]["groups"].append(
                {"name": group, "versions": [version], "preferredVersion": version}
            )
        resource = {"name": plural, "kind": kind, "namespaced": True, "verbs": ["get", "list"]}
        documents[path] = {"groupVersion": api_version, "resources": [resource]}
        items = [
            {"metadata": {"name": name, "namespace": "ops"}, "spec": spec} for name, spec in specs.items()
        ]
        documents[f"{path}/{plural}"] = {"items": items}
    return documents


@pytest.fixture
def requested_paths(interlock, tmp_path, monkeypatch):
    monkeypatch.delenv("GITHUB_TOKEN", raising=False)
    documents = build_api_documents()
    paths = []

    def answer_request(request):
        paths.append(request.path)
        service = request.path.partition("/services/")[2].partition("/proxy/")[0]
        if service == "loki-gateway:80" and request.headers.get("x-scope-orgid") == "shop":
            service = "loki:3100"
        store_path = request.path.partition("/proxy")[2]
        if service in STORE_RESPONSES and store_path in EMPTY_READS:
            return Reply.of(EMPTY_READS[store_path])
        document = STORE_RESPONSES.get(service) or documents.get(request.path)
        return Reply.of(document) if document else Reply.of({}, 404)

    with served(answer_request) as url:
        kubeconfig = {
            "current-context": "prod",
            "clusters": [{"name": "c", "cluster": {"server": url}}],
            "contexts": [{"name": "prod", "context": {"cluster": "c"}}],
        }
        (tmp_path / ".kube").mkdir()
        (tmp_path / ".kube/config").write_text(json.dumps(kubeconfig))
        yield paths


def test_working_stores_become_settings_and_the_rest_is_explained(interlock, requested_paths, tmp_path):
    result = interlock("init")
    text = (tmp_path / "interlock.yaml").read_text()
    settings = yaml.safe_load(text)
    assert result.code == 0, result.out
    assert settings["logs"]["sources"] == {
        "loki": {"kind": "loki", "url": "http://loki.ops.svc:3100", "via_cluster": "prod"}
    }
    assert list(settings["metrics"]["sources"]) == ["prometheus"]
    assert list(settings["metrics"]["alertmanagers"]) == ["alertmanager"]
    assert list(settings["traces"]["sources"]) == ["tempo"]
    assert "jaeger-query.ops.svc:16686 is left out" in result.out
    assert "IN ROLE pg_monitor" in result.out
    assert "https://github.com: acme/shop, acme/fleet" in result.out
    assert "planted" not in text + result.out
    assert not [path for path in requested_paths if "secrets" in path or "grafana" in path]


@pytest.mark.usefixtures("requested_paths")
def test_a_team_gets_values_and_a_script_that_creates_their_secrets(interlock, tmp_path):
    assert interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock").code == 0
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    script = (tmp_path / "install-interlock.sh").read_text()
    assert "via_cluster" not in values["settings"]["logs"]["sources"]["loki"]
    assert values["platforms"]["github"]["secretKey"] == "github-read-token"
    assert values["approvals"]["forges"]["github"]["secretKey"] == "github-write-token"
    assert values["ingress"]["className"] == "alb"
    assert values["settings"]["slack"] == {"hear_replies": True}
    for key in ("github-read-token", "github-write-token", "slack-app-token"):
        assert f"--from-file={key}=" in script


@pytest.mark.usefixtures("requested_paths")
def test_only_a_new_team_gets_the_starting_policy(interlock, tmp_path):
    values_file = tmp_path / "values.yaml"
    for is_new in (True, False):
        interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--force")
        values = yaml.safe_load(values_file.read_text())
        assert values["changes"] == {
            "one_approver_for_routine": is_new,
            **({} if is_new else {"requesters_per_change": True}),
            "urgent_fixes": is_new,
            "rate_by_effect": is_new,
            "requester_may_sign": is_new,
        }
        assert values["approvals"]["steps"] is is_new
        assert values["approvals"].get("edits") == ({"startingSet": True} if is_new else None)
        values_file.write_text("{access: {approve: [sre]}, changes: {requesters_per_change: true}}")


@pytest.mark.usefixtures("requested_paths")
def test_further_rights_come_only_from_their_options_and_stay(interlock, tmp_path):
    def run_init(*options):
        result = interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--force", *options)
        return result, yaml.safe_load((tmp_path / "values.yaml").read_text())

    for _ in range(2):
        result, values = run_init()
        assert "(one person signs there), --gitops-pause" in result.out
        assert "not_production" not in values["changes"]
        assert values["approvals"]["edits"] == {"startingSet": True}
    run_init(
        "--not-production=staging", "--image-prefix=registry.example.com/", "--rerun-jobs", "--gitops-pause"
    )
    result, _ = run_init("--not-production=staging=dev", "--not-production=staging=qa")
    assert "add --askers dev" in result.out
    assert "the namespace staging" in result.out
    assert "no cluster is named tset" in run_init("--not-production=tset/*")[0].err
    run_init(f"--not-production={values['cluster']}/*=dev")
    result, values = run_init()
    assert "the option: --open NAMESPACE (any change can be signed there)\n" in result.out
    assert values["changes"]["not_production"] == [
        {"cluster": values["cluster"], "namespace": "staging", "groups": ["sre", "dev", "qa"]},
        {"cluster": values["cluster"], "groups": ["sre", "dev"]},
    ]
    values["changes"]["not_production"][1]["cluster"] = "test"
    for side in ("chat", "approvals"):
        settings = Settings(yaml.safe_load(render_release(json.dumps(values)).settings(side)))
        assert [health.detail for health in check_team_rights(settings)] == [
            f"in {values['cluster']}/staging, one of sre, dev, qa signs alone",
            "test lies in no configured cluster",
            "off: approvals.edits.open",
        ]


@pytest.mark.parametrize(
    "place", ["*", "main/", "staging-*", "*/staging", "kube-system", "staging=", "staging=dev,qa", ""]
)
def test_a_place_that_could_mean_more_than_it_says_is_refused(place):
    with pytest.raises(BadInput):
        TeamRights(places=[place])


def test_an_empty_answer_grants_nothing_and_a_malformed_one_is_asked_again():
    limits = OpeningLimits({"prod": ()}, ["kube-system"], can_open_cluster=False)
    with CliRunner().isolation(input="\n" * 3):
        assert ask_for_rights(TeamRights(), limits, has_gitops=True) == TeamRights([], open_names=[])
    with CliRunner().isolation(input="kube-system\nshop\nstaging qa=dev\n"):
        rights = ask_for_rights(TeamRights(), limits, has_gitops=False)
    assert rights == TeamRights(["staging", "qa=dev"], open_names=["shop"])


@pytest.mark.parametrize(
    ("version", "note"),
    [("v1.30.2-eks-1552ad0", "edits: on"), ("v1.29.9", "this cluster has 1.29"), ("", "was not read")],
)
def test_edits_start_only_where_their_admission_policy_works(version, note):
    policy = choose_starting_policy(None, version)
    assert note in policy.edits_note
    assert ("edits" in policy.approvals) == (note == "edits: on")


@pytest.mark.usefixtures("requested_paths")
def test_helm_rollback_needs_a_digest_and_becomes_a_task(interlock, tmp_path):
    options = (*TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--helm-rollback=shop")
    assert "add --build" in interlock("init", *options).err
    assert "protected namespace" in interlock("init", *options, "--helm-rollback=kube-system").err
    assert interlock("init", *options, "--build").code == 0
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    assert values["approvals"]["tasks"] == {
        "helm-rollback-shop": {"uses": "helm-rollback", "namespace": "shop"}
    }


@pytest.mark.usefixtures("requested_paths")
def test_values_that_are_written_again_keep_every_restriction(interlock, tmp_path):
    options = (*TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--force")
    values_file = tmp_path / "values.yaml"
    old_approvals = {"namespaces": ["shop"], "edits": {"kinds": {"configmaps": {}}}}
    old_values = {"approvals": old_approvals, "access": {"request": ["sre"]}, "image": "old:1"}
    restrictions = {"policyBundle": "signed", "networkPolicy": {"from": [{"podSelector": {}}]}}
    values_file.write_text(yaml.safe_dump(old_values | restrictions))
    output = interlock("init", *options).out
    values = yaml.safe_load(values_file.read_text())
    assert values.items() >= restrictions.items()
    assert values["approvals"].items() >= old_approvals.items()
    assert values["access"] == {"request": ["sre"]}
    assert "approvals.host" in output.partition("added to ")[2]
    assert "changes: now on" in output
    assert "forges" not in values["approvals"]
    assert "values.yaml: image\n" in output
    values_file.write_text("approvals: {namespaces: [shop]")
    assert interlock("init", *options).code == 2
    assert values_file.read_text() == "approvals: {namespaces: [shop]"


@pytest.mark.usefixtures("requested_paths")
def test_a_team_on_entra_id_gets_the_claim_that_approvals_need(interlock, tmp_path):
    issuer = "https://login.microsoftonline.com/tenant/v2.0"
    interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--issuer", issuer)
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    assert values["settings"]["identity"] == {"oidc": {"subject_claim": "oid"}}


@pytest.mark.usefixtures("requested_paths")
def test_a_team_on_entra_id_gets_commands_and_learns_that_a_name_matches_nobody(interlock, tmp_path):
    options = (*TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--force")
    options += ("--issuer", "https://login.microsoftonline.com/tenant/v2.0")
    result = interlock("init", *options)
    assert "export APPROVALS_CLIENT_SECRET=$(az ad app credential reset" in result.out
    assert "az ad group show --group sre" in result.err
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    values["settings"]["identity"]["oidc"]["groups_claim"] = "roles"
    (tmp_path / "values.yaml").write_text(yaml.safe_dump(values))
    assert "az ad group show" not in interlock("init", *options).err


@pytest.mark.usefixtures("requested_paths")
def test_a_team_is_told_the_steps_of_the_install_page(interlock, repo_root):
    options = ("--postgres-admin=postgres", "--loki=https://logs.test")
    output = interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", *options).out
    install_page = (repo_root / "docs/start/install.md").read_text().partition("\n## For a team")[2]
    step_pattern = re.compile(r"(?m)^ ?(\d+)\. ")
    assert ["1", *step_pattern.findall(output)] == step_pattern.findall(install_page)
    assert "CREATE DATABASE" not in output
    assert "https://approvals.ops.example.com/login/callback" in output
    assert json.loads(unquote(re.search(r"manifest_json=(\S+)", output)[1])) == build_app_manifest()


@pytest.mark.usefixtures("requested_paths")
def test_without_an_administrator_the_team_gets_the_statements(interlock, tmp_path):
    output = interlock("init", *TEAM_OPTIONS, "postgresql://ops-bot@db/a%22b").out
    assert 'CREATE DATABASE "a""b" OWNER "ops-bot";' in output
    assert "admin" not in yaml.safe_load((tmp_path / "values.yaml").read_text())["postgres"]


@pytest.mark.parametrize(
    ("url", "problem"),
    [
        ("postgresql://postgres@db/interlock", "must not be the database's owner"),
        ("postgresql://interlock@db/interlock?login=aws", "a cloud's token"),
    ],
)
def test_an_owner_that_cannot_be_created_is_refused_before_the_other_steps(interlock, tmp_path, url, problem):
    result = interlock("init", *TEAM_OPTIONS, url, "--postgres-admin=postgres")
    assert result.code == 2
    assert problem in result.err
    assert not (tmp_path / "values.yaml").exists()


@pytest.mark.usefixtures("requested_paths")
def test_a_tenant_goes_only_to_stores_that_have_tenants(interlock, tmp_path):
    interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--tenant", "shop")
    settings = yaml.safe_load((tmp_path / "values.yaml").read_text())["settings"]
    assert settings["logs"]["sources"]["loki"]["url"] == "http://loki-gateway.ops.svc:80"
    assert settings["logs"]["sources"]["loki"]["tenant"] == "shop"
    assert "tenant" not in settings["metrics"]["sources"]["prometheus"]


@pytest.mark.usefixtures("requested_paths")
def test_a_knowledge_repository_gets_only_the_token_of_its_host(interlock, tmp_path):
    options = (
        "--knowledge=https://GitHub.com/acme/docs.git",
        "--knowledge=https://github.com.test/acme/docs",
    )
    interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", *options)
    entries = yaml.safe_load((tmp_path / "values.yaml").read_text())["knowledge"]["git"]
    assert entries["docs"]["tokenKey"] == "github-read-token"
    assert entries["docs-2"]["tokenKey"] != "github-read-token"
    assert entries["docs-2"]["tokenKey"] in (tmp_path / "install-interlock.sh").read_text()


@pytest.mark.usefixtures("requested_paths")
def test_only_the_named_loki_gets_its_login(interlock, tmp_path):
    interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--loki=https://reader@logs.test")
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    [source] = LogsSettings.model_validate(values["settings"]["logs"]).sources.values()
    [variable] = values["extra"]["env"]
    service = source.build_service("loki", {variable["name"]: "password"})
    assert service.url == "https://logs.test"
    assert f"Basic {b64encode(b'reader:password').decode()}" in service.headers().values()
    key = variable["valueFrom"]["secretKeyRef"]["key"]
    assert f"--from-file={key}=" in (tmp_path / "install-interlock.sh").read_text()


def test_a_database_source_is_not_given_the_login_of_our_own_database():
    service = KubeObject(
        {"metadata": {"name": "postgres", "namespace": "data"}, "spec": {"ports": [{"port": 5432}]}}
    )
    *_, settings_line = describe_servers([service], for_chart=True)
    entry = yaml.safe_load(settings_line)["databases"]["postgres"]
    assert entry["user"] == "interlock_monitor"
    assert entry["secretKey"] == "postgres.data.svc-password"


@pytest.mark.parametrize(
    "option",
    [
        "--postgres=postgresql://interlock:planted@db/interlock",
        "--postgres=postgresql://interlock@[planted/interlock",
        "--postgres-admin=postgres:planted",
        "--knowledge=https://bot:planted@github.com/acme/docs",
        "--loki=https://reader:planted@logs.test",
        "--model-url=https://models.test/v1?key=planted",
    ],
)
def test_a_secret_in_an_address_is_neither_written_nor_repeated(interlock, tmp_path, option):
    result = interlock(
        "init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--model=openai:a", option
    )
    assert result.code == 2
    assert "planted" not in result.err
    assert not (tmp_path / "values.yaml").exists()


def test_a_jaeger_with_only_the_newer_api_is_found():
    service = KubeObject(
        {"metadata": {"name": "jaeger", "namespace": "ops"}, "spec": {"ports": [{"port": 16686}]}}
    )
    [candidates] = group_store_candidates("prod", [service])
    with served(lambda request: Reply.of({"services": []}, 200 if "/v3/" in request.path else 404)) as url:
        clusters = ClustersSettings(named={"prod": {"url": url}})
        assert not choose_working_store(candidates, clusters, {}).problem


def test_an_azure_project_with_a_space_is_found():
    deployer = KubeObject({"spec": {"url": "https://dev.azure.com/acme/ML%20Platform/_git/infra"}})
    [forge] = group_repositories([deployer], "")
    assert forge.repositories == ("acme/ML Platform/infra",)


def test_hosts_never_share_a_token():
    urls = (
        "git@gitlab.com:a/b.git",
        "http://gitlab.com/a/b",
        "https://gitlab.com.test/a/b",
        "https://gitlab-com.test/a/b",
    )
    forges = group_repositories([KubeObject({"spec": {"url": url}}) for url in urls], "")
    origins = {forge.token_variable: forge.origin for forge in forges}
    assert len(origins) == len(urls)
    assert origins["GITLAB_TOKEN"] == "https://gitlab.com"


@pytest.fixture(autouse=True)
def forbid_package_fetches(monkeypatch):
    """The clones name modules on public hosts, and the socket guard does not cover Git."""
    monkeypatch.setenv("INTERLOCK_UPSTREAM__OFFLINE", "true")


def create_terraform_clone(folder, origin, registry):
    lock = f'provider "{registry}/hashicorp/aws" {{\n  version = "6.0.0"\n  hashes = ["zh:{"a" * 64}"]\n}}\n'
    backend = 'terraform {\n  backend "gcs" {\n    bucket = "states"\n  }\n}\n'
    modules = (
        'module "a" {\n  source = "git@github.com:acme/modules.git"\n}\n'
        'module "b" {\n  source = "git::https://github.com.test/acme/modules.git"\n}\n'
    )
    files = {"code/staging/main.tf": backend + modules, "code/staging/.terraform.lock.hcl": lock}
    written(folder, files | {"code/dns/main.tf": "", "code/dns/terraform.tfstate": "{}"})
    identity = ["-c", "user.name=Ana", "-c", "user.email=ana@example.com"]
    for arguments in (
        ["init", "-q"],
        ["add", "."],
        ["commit", "-qm", "Add"],
        ["remote", "add", "origin", origin],
    ):
        subprocess.run(["git", *identity, *arguments], cwd=folder, check=True)


@pytest.mark.sandbox
@pytest.mark.usefixtures("requested_paths")
def test_a_team_gets_a_planner_for_the_workspaces_of_a_clone(interlock, tmp_path):
    create_terraform_clone(
        tmp_path / "clone", "https://ana:planted@github.com/acme/infra.git", "registry.opentofu.org"
    )
    output = interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--workspaces=clone").out
    values_text = (tmp_path / "values.yaml").read_text()
    values = yaml.safe_load(values_text)
    settings = yaml.safe_load(render_release(values_text).settings("chat"))["terraform"]
    assert values["knowledge"]["git"]["infra"]["url"] == "https://github.com/acme/infra"
    assert settings["workspaces"]["staging"] == {
        "path": "/knowledge/infra/code/staging",
        "root": "/knowledge/infra/code",
        "backend": {"type": "gcs", "bucket": "states"},
    }
    assert settings["providers"] == {"registry.opentofu.org/hashicorp/aws/6.0.0": ["a" * 64]}
    assert settings["binary"] == "tofu"
    assert [source.get("secretKey") for source in values["planner"]["moduleSources"]] == [
        "github-read-token",
        None,
    ]
    assert "not followed" not in output
    assert "to do: the state of dns is a file on this machine" in output
    assert "planted" not in values_text + output
    assert str(tmp_path) not in values_text


@pytest.mark.sandbox
@pytest.mark.usefixtures("requested_paths")
def test_a_team_whose_lock_files_are_terraforms_gets_an_image_with_terraform(interlock, tmp_path):
    create_terraform_clone(tmp_path / "clone", "git@github.com:acme/infra.git", "registry.terraform.io")
    options = ("--workspaces=clone", "--build", "--knowledge=https://github.com/acme/infra.git")
    interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", *options)
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    assert list(values["knowledge"]["git"]) == ["infra"]
    assert values["planner"]["binary"] == "terraform"
    assert "\nprograms=terraform\n" in (tmp_path / "install-interlock.sh").read_text()


def test_workspaces_outside_a_clone_are_refused_before_anything_is_written(interlock, tmp_path):
    written(tmp_path / "code", {"main.tf": ""})
    result = interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--workspaces=code")
    assert result.code == 2
    assert "is not in a clone" in result.err
    assert not (tmp_path / "values.yaml").exists()


@pytest.fixture
def pushed_clone(tmp_path):
    folder = tmp_path / "clone"
    code = 'variable "size" { default = "small" }\n'
    files = {f"{name}/main.tf": code for name in ("app", "db", "dns")}
    commit_files(folder, files | {".gitignore": "terraform.tfvars\n", "app/a.auto.tfvars": 'size = "a"\n'})
    run_git(folder, "remote", "add", "origin", "https://github.com/acme/infra.git")
    run_git(folder, "update-ref", "refs/remotes/origin/main", "HEAD")
    run_git(folder, "symbolic-ref", "refs/remotes/origin/HEAD", "refs/remotes/origin/main")
    return folder


@pytest.fixture
def init_team(interlock, tmp_path, requested_paths):
    def run_init():
        result = interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--workspaces=clone")
        return yaml.safe_load((tmp_path / "values.yaml").read_text()), result.out

    return run_init


@pytest.mark.sandbox
def test_a_clean_clone_of_the_default_branch_gets_no_ref_and_no_warning(pushed_clone, init_team):
    written(pushed_clone, {"notes.txt": "", "app/.terraform.lock.hcl": "", "app/.terraform/a.tf": ""})
    values, output = init_team()
    assert "ref" not in values["knowledge"]["git"]["infra"]
    assert list(values["planner"]["workspaces"]) == ["app", "db", "dns"]
    assert "origin/main" not in output


@pytest.mark.sandbox
def test_an_ignored_variable_file_is_required_in_its_order(pushed_clone, init_team):
    written(pushed_clone, {"app/terraform.tfvars": 'size = "large"\n'})
    values, output = init_team()
    assert values["planner"]["workspaces"]["app"]["var_files"] == ["terraform.tfvars", "a.auto.tfvars"]
    assert "var_files" not in values["planner"]["workspaces"]["db"]
    assert "to do: origin/main lacks app/terraform.tfvars, so plans of app are refused" in output


@pytest.mark.sandbox
def test_a_workspace_with_code_that_is_not_pushed_is_left_out(pushed_clone, init_team):
    commit_files(pushed_clone, {"unpushed/main.tf": "", "dns/main.tf": "# edited\n"})
    written(pushed_clone, {"untracked/main.tf": "", "db/override.tf": ""})
    values, output = init_team()
    assert list(values["planner"]["workspaces"]) == ["app", "dns"]
    assert "db is left out, because origin/main lacks db/override.tf" in output
    assert "unpushed is left out" in output
    assert "untracked is left out" in output
    assert "dns is planned with dns/main.tf as in origin/main" in output


@pytest.mark.sandbox
@pytest.mark.parametrize("is_pushed", [True, False])
def test_the_pods_pull_the_branch_of_the_clone_if_the_origin_has_it(pushed_clone, init_team, is_pushed):
    run_git(pushed_clone, "checkout", "-qb", "production")
    commit_files(pushed_clone, {"cache/main.tf": ""})
    if is_pushed:
        run_git(pushed_clone, "update-ref", "refs/remotes/origin/production", "HEAD")
    values, output = init_team()
    assert values["knowledge"]["git"]["infra"].get("ref") == ("production" if is_pushed else None)
    assert ("cache" in values["planner"]["workspaces"]) == is_pushed
    assert "to do: knowledge.git.infra: the clone is on production" in output


@pytest.mark.sandbox
def test_only_a_workspace_that_reads_a_submodule_is_told_about_it(pushed_clone, init_team):
    commit_files(pushed_clone, {"db/main.tf": 'locals { names = fileset("../vendor/mods", "*") }\n'})
    commit_unfetched_submodule(pushed_clone, "vendor/mods")
    written(pushed_clone, {"vendor/mods/a.json": "{}"})
    run_git(pushed_clone, "update-ref", "refs/remotes/origin/main", "HEAD")
    _, output = init_team()
    assert "db can read vendor/mods, which in the pods is a Git submodule" in output
    assert output.count("submodule") == 1


@pytest.mark.usefixtures("requested_paths")
def test_a_team_names_its_alert_channel_and_audience(interlock, tmp_path):
    command = ("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock")
    for options in (
        ("--alert-audience", "sre"),
        ("--alert-channel", "#alerts"),
        ("--alert-channel", "C1", "--alert-channel-public"),
        ("--alert-channel", "C1", "--alert-audience", "strangers"),
    ):
        assert interlock(*command, *options).code == 2
    result = interlock(*command, "--alert-channel", "C1", "--alert-audience", "sre")
    assert "answers and cards that sre may read" in " ".join(result.out.split())
    alerts = yaml.safe_load((tmp_path / "values.yaml").read_text())["settings"]["alerts"]
    assert alerts == {
        "channel": "C1",
        "audiences": {"C1": {"group": "sre", "allow_public": False, "all_posts": True}},
    }
    values = yaml.safe_load((tmp_path / "values.yaml").read_text())
    del values["settings"]["alerts"]["audiences"]["C1"]["all_posts"]
    (tmp_path / "values.yaml").write_text(yaml.safe_dump(values))
    result = interlock(*command, "--force", "--alert-channel", "C1", "--alert-audience", "sre")
    assert "the findings that sre may read" in " ".join(result.out.split())
    assert yaml.safe_load((tmp_path / "values.yaml").read_text()) == values


PILOT_OPTIONS = ("init", *TEAM_OPTIONS[:-1], "--pilot=shop", "--cert-manager=acme")


class Terminal(io.StringIO):
    def isatty(self):
        return True


@pytest.mark.usefixtures("requested_paths")
def test_a_pilot_takes_the_seven_steps_of_the_install_page_and_four_secrets(interlock, tmp_path, repo_root):
    output = interlock(*PILOT_OPTIONS, "--model=anthropic:claude-sonnet-5-6").out
    install_page = (repo_root / "docs/start/install.md").read_text().partition("\n## For a team")[0]
    step_pattern = re.compile(r"(?m)^ ?(\d+)\. ")
    assert ["1", *step_pattern.findall(output)] == step_pattern.findall(install_page) == [*"1234567"]
    assert (tmp_path / "install-interlock.sh").read_text().count("--from-file=") == 4 + 2  # CA, administrator
    assert "the chat holds the write credential for shop, and the key" in output
    assert output.endswith("interlock doctor --test-alert\n")
    release = render_release((tmp_path / "values.yaml").read_text())
    assert release.roles("interlock-chat") == {("reads", ""), ("writes", "shop"), ("edits", "shop")}


@pytest.mark.usefixtures("requested_paths")
def test_a_pilot_moves_without_wider_rights_and_never_back(interlock, tmp_path):
    values_file = tmp_path / "values.yaml"
    interlock(*PILOT_OPTIONS)
    values_file.write_text(values_file.read_text().replace("clientId: interlock", "clientId: assigned"))
    output = interlock("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--force").out
    release = render_release(values_file.read_text())
    assert release.roles("interlock-chat") == {("reads", "")}
    assert {role for role in release.roles("interlock-approvals") if role[1]} == {
        ("writes", "shop"),
        ("edits", "shop"),
    }
    assert "client_id: assigned" in release.settings("chat")
    assert "cert-manager makes the certificate" in output
    assert "Slack app" not in output
    assert "write-token" not in (tmp_path / "install-interlock.sh").read_text()
    assert "leave out --pilot" in interlock(*PILOT_OPTIONS, "--force").err
    assert "namespaces:\n      - shop" in release.settings("approvals")


def list_team_keys(document):
    """The keys of the Secret `team` that rendered objects refer to."""
    if isinstance(document, list):
        return {key for child in document for key in list_team_keys(child)}
    if not isinstance(document, dict):
        return set()
    if "team" in (document.get("name"), document.get("secretName")):
        return {reference["key"] for reference in document.get("items", [document])}
    return list_team_keys([*document.values()])


@pytest.mark.usefixtures("requested_paths")
@pytest.mark.parametrize("seed", range(3))
def test_the_script_stores_each_secret_of_the_merged_values(interlock, tmp_path, seed):
    generator = random.Random(seed)
    options = ["--model=anthropic:claude-sonnet-5-6", "--loki=https://logs.test", "--ca=ca.crt"]
    options += ["--knowledge=https://git.test/ops/docs.git"]
    edits = {
        "platforms": {"github": {"kind": "github", "repositories": ["a/b"], "secret": "team"}},
        "databases": {"orders": {"kind": "postgres", "host": "db", "user": "a", "secret": "team"}},
        "upstream": {"prefixes": [{"url": "ghcr.io/acme", "secret": "team", "secretKey": "oci.login"}]},
        "slack": {"secret": "team", "clientId": "1.2", "botTokenKey": "bot"},
    }
    (tmp_path / "ca.crt").touch()
    values_file = tmp_path / "values.yaml"
    interlock(*PILOT_OPTIONS, *options)
    values = yaml.safe_load(values_file.read_text()) | dict(generator.sample([*edits.items()], seed * 2))
    values_file.write_text(yaml.safe_dump(values))
    move_options = [option for option in TEAM_OPTIONS if option != "--slack"]
    interlock("init", *move_options, "postgresql://interlock@db/interlock", "--force")
    script = (tmp_path / "install-interlock.sh").read_text()
    variables = dict(re.findall(r"(?m)^  read_secret (\S+) (\w+) '", script))
    assert variables.keys() == list_team_keys(render_release(values_file.read_text()).objects)
    assert (variables["model-key"], variables["slack-app-token"]) == ("MODEL_KEY", "SLACK_APP_TOKEN")
    assert "GITHUB_TOKEN" not in variables.values()
    assert "\nca_config_map=company-ca\n" in script


@pytest.mark.usefixtures("requested_paths")
@pytest.mark.parametrize(
    ("options", "advice"),
    [
        (["--pilot=interlock"], "protected namespace"),
        (["--pilot="], "one namespace"),
        (["--postgres=postgresql://a@db/a"], "leave out --pilot"),
        (["--tls-secret=ours"], "use one of them"),
        (["--follow-merges=acme/shop"], "add --alert-channel"),
        (["--follow-merges=acme/shoop", "--alert-channel=C1"], "name one of acme/shop"),
    ],
)
def test_options_that_do_not_fit_a_pilot_write_nothing(interlock, tmp_path, options, advice):
    assert advice in interlock(*PILOT_OPTIONS, *options).err
    assert not (tmp_path / "values.yaml").exists()


@pytest.mark.usefixtures("requested_paths")
def test_answers_about_alerts_and_merges_equal_their_flags(interlock, tmp_path, monkeypatch):
    options = (*PILOT_OPTIONS, "--model=ollama:qwen3", "--model-url=https://models.test")
    flags = (
        "--alert-channel=C1",
        "--alert-audience=sre",
        "--follow-merges=acme/shop",
        "--follow-merges=acme/fleet",
        "--not-production=staging",
    )
    interlock(*options, *flags, "--output=flags.yaml")
    monkeypatch.setattr(sys, "stdin", Terminal("\n\n\n#alerts\nC1\nsre\n\ny\n\nstaging\n\n\n"))
    output = interlock(*options).out
    assert (tmp_path / "values.yaml").read_text() == (tmp_path / "flags.yaml").read_text(), output
    slack = yaml.safe_load((tmp_path / "values.yaml").read_text())["settings"]["slack"]
    assert slack == {"hear_replies": True, "channels": {"C1": {"follow_merges": ["acme/shop", "acme/fleet"]}}}


@pytest.mark.usefixtures("requested_paths")
def test_a_new_team_gets_silences_and_older_values_do_not(interlock, tmp_path):
    values_file = tmp_path / "values.yaml"
    options = ("init", *TEAM_OPTIONS, "postgresql://interlock@db/interlock", "--force")
    assert "silences: on" in interlock(*options).out
    release = render_release(values_file.read_text())
    for side in ("chat", "approvals"):
        alertmanager = AlertmanagerAccess(
            **yaml.safe_load(release.settings(side))["approvals"]["alertmanager"]
        )
        assert alertmanager.url.endswith(":9093") and alertmanager.plain_http
    values = yaml.safe_load(values_file.read_text())
    del values["approvals"]["alertmanager"]
    values_file.write_text(yaml.safe_dump(values))
    interlock(*options)
    assert "alertmanager" not in yaml.safe_load(values_file.read_text())["approvals"]
