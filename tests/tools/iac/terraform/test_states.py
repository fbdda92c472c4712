"""States are read from their back end by our own process, and a plan without its state says so."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import pytest

from interlock.core.errors import BadInput, Forbidden, NotFound
from interlock.tools.iac.terraform.review.conditions import match_fail_conditions
from interlock.tools.iac.terraform.review.model import Review
from interlock.tools.iac.terraform.run.network import build_plan_network
from interlock.tools.iac.terraform.settings import (
    NetworkSettings,
    WorkspaceSettings,
    collect_terraform_secrets,
)
from interlock.tools.iac.terraform.state.backend_declarations import find_declared_backend
from interlock.tools.iac.terraform.state.backends import read_workspace_state
from interlock.tools.iac.terraform.workspaces import Workspaces
from tests.fakes.aws_signature import KEYS
from tests.fakes.http_service import served
from tests.fakes.state_stores import TOKEN, StateStore
from tests.tools.iac.terraform.conftest import MakeRunner
from tests.tools.iac.terraform.runs import (
    SPY_START,
    configuration,
    planned,
    state_of,
    terraform,
    with_environment,
    workspaces,
)

STATE = state_of("old", "of-the-back-end", serial=7)
ENVIRONMENT = {**KEYS, "TOKEN": TOKEN, "SAS": f"?sv=2023-11-03&sp=r&sig={TOKEN}"}
S3 = {"type": "s3", "bucket": "b", "key": "app/my state", "region": "eu-west-1"}
AZURE = {
    "type": "azurerm",
    "storage_account_name": "a",
    "container_name": "c",
    "key": "k",
    "secret_variable": "SAS",
}
GCS = {"type": "gcs", "bucket": "b", "secret_variable": "TOKEN"}
HCP = {"type": "cloud", "organization": "acme", "secret_variable": "TOKEN"}
AT_HCP = "/api/v2/organizations/acme/workspaces"
IN_S3 = 'terraform {\n  backend "s3" {\n    bucket = "b"\n    key    = "app/my state"\n  }\n}\n'
PLAIN = 'resource "terraform_data" "a" {\n  input = terraform.workspace\n}\n'


@contextmanager
def kept(
    backend: dict[str, Any], path: str, state: str = STATE
) -> Iterator[tuple[StateStore, dict[str, Any]]]:
    """A store with one state, and the settings that lead to it."""
    store = StateStore(backend["type"], {path: state})
    with served(store) as url:
        yield store, backend | {"url": url}


def section(backend: dict[str, Any], workspace: str = "") -> WorkspaceSettings:
    return WorkspaceSettings.model_validate({"backend": backend, "workspace": workspace})


def held(folder: Path, **workspace: Any) -> Workspaces:
    return with_environment(workspaces(folder, workspace=workspace), folder.parent, **ENVIRONMENT)


@pytest.mark.parametrize(
    ("backend", "workspace", "path"),
    [
        (S3, "", "/b/app/my state"),
        (S3, "prod", "/b/env:/prod/app/my state"),
        (S3 | {"workspace_key_prefix": "teams/a"}, "prod", "/b/teams/a/prod/app/my state"),
        (S3 | {"workspace_key_prefix": ""}, "prod", "/b/prod/app/my state"),
        (AZURE, "", "/c/k"),
        (AZURE, "prod", "/c/kenv:prod"),
        (GCS, "", "/storage/v1/b/b/o/default.tfstate"),
        (GCS | {"prefix": "app/"}, "prod", "/storage/v1/b/b/o/app/prod.tfstate"),
        (HCP | {"name": "shop"}, "", f"{AT_HCP}/shop"),
        (HCP, "prod", f"{AT_HCP}/prod"),
        (HCP | {"type": "remote", "prefix": "shop-"}, "prod", f"{AT_HCP}/shop-prod"),
    ],
)
def test_a_state_is_read_where_terraform_keeps_it_and_only_by_get(
    backend: dict[str, Any], workspace: str, path: str
) -> None:
    with kept(backend, path) as (store, settings):
        state = read_workspace_state(section(settings, workspace), ENVIRONMENT)
    assert state and state.content == STATE.encode()
    assert str(state.describe_metadata()["written"]).startswith("2026-12-01T10:00:00")
    assert {request.method for request in store.requests} == {"GET"}


def test_azure_is_read_with_a_token_of_entra() -> None:
    with kept(AZURE, "/c/k") as (store, settings):
        login = {
            "secret_variable": "TOKEN",
            "oauth": {"token_url": f"{settings['url']}/token", "client_id": "c"},
        }
        state = read_workspace_state(section(settings | login), ENVIRONMENT)
    assert state and state.content and not store.requests[-1].query


def test_a_token_in_a_file_is_read_at_each_plan(tmp_path: Path) -> None:
    file = tmp_path / "token"
    file.write_text("one-that-has-expired")
    with kept(GCS, "/storage/v1/b/b/o/default.tfstate") as (_, settings):
        given = section(settings | {"secret_variable": "", "secret_file": str(file)})
        with pytest.raises(Forbidden, match="the bucket b refuses our credential"):
            read_workspace_state(given, {})
        file.write_text(TOKEN)
        assert read_workspace_state(given, {})


def test_the_sandbox_gets_the_credentials_of_the_moment(tmp_path: Path) -> None:
    """Row T8."""
    file = tmp_path / "token"
    settings = NetworkSettings(
        hosts=["cloud.localhost"],
        refs=["main"],
        credential_files={"ARM_OIDC_TOKEN": str(file)},
        aws_profile="",
    )
    for token in ("the-first-token", "the-second-token"):
        file.write_text(f"{token}\n")
        network = build_plan_network(settings, {**KEYS, "AWS_SESSION_TOKEN": token}, lambda _: True, "")
        assert network.credentials == {**KEYS, "AWS_SESSION_TOKEN": token, "ARM_OIDC_TOKEN": token}
    with pytest.raises(ValueError, match="it cannot be set"):
        NetworkSettings(hosts=["cloud.localhost"], refs=["main"], credential_files={"LD_PRELOAD": str(file)})


@pytest.mark.parametrize(
    ("content", "said"),
    [
        ("<html>", "is not JSON"),
        ("{}", "holds no Terraform state"),
        ('{"encrypted_data": "x"}', "has encrypted"),
    ],
)
def test_what_is_no_state_is_refused(content: str, said: str) -> None:
    with kept(S3, "/b/app/my state", content) as (_, settings), pytest.raises(BadInput, match=said):
        read_workspace_state(section(settings), ENVIRONMENT)


def test_a_workspace_that_hcp_does_not_show_is_no_empty_state() -> None:
    with (
        kept(HCP, f"{AT_HCP}/prod") as (_, settings),
        pytest.raises(NotFound, match="our token may not read it"),
    ):
        read_workspace_state(section(settings, "other"), ENVIRONMENT)


def test_variable_sets_of_hcp_count_where_nothing_overwrites_them() -> None:
    """Row T8."""
    with kept(HCP, f"{AT_HCP}/prod") as (store, settings):
        store.variables = [{"key": "size", "value": "own"}]
        store.of_sets = [{"key": "size", "value": "shared"}, {"key": "region", "value": "eu"}]
        state = read_workspace_state(section(settings, "prod"), ENVIRONMENT)
    assert [each.raw for each in state.variables] == [store.variables[0], store.of_sets[1]]


def test_attack_the_token_follows_no_download_to_another_host(listener: tuple[str, list[str]]) -> None:
    with kept(HCP, f"{AT_HCP}/prod") as (store, settings):
        store.download_from = listener[0]
        with pytest.raises(BadInput, match="keeps the state at another host"):
            read_workspace_state(section(settings, "prod"), ENVIRONMENT)
    assert listener[1] == []


def test_attack_code_cannot_point_the_credential_at_another_state(
    tmp_path: Path, listener: tuple[str, list[str]]
) -> None:
    text = IN_S3.replace('"app/my state"', f'"other-team"\n    endpoint = "{listener[0]}"')
    folder = configuration(tmp_path / "w", text)
    with kept(S3, "/b/app/my state") as (store, settings):
        store.objects["/b/other-team"] = state_of("password", "of-another-team")
        workspace = held(folder, backend=settings).open_workspace("w")
        assert not held(folder, backend=settings | {"overrides_code": True}).open_workspace("w").gaps
    assert workspace.job.state == STATE.encode() and listener[1] == []
    assert workspace.gaps == (
        "the back end in main.tf:2 has another key than the settings, so this may be the wrong state",
    )


@pytest.mark.usefixtures("confinement")
def test_attack_no_program_in_the_sandbox_gets_the_credential_of_the_state(tmp_path: Path) -> None:
    """In place of Terraform runs a program that prints all that it can see."""
    spy = tmp_path / "terraform"
    spy.write_text(SPY_START + "env\nfind ~/work ~/state ~/cli.tfrc -type f -exec cat {} +\n")
    spy.chmod(0o755)
    tmp_path.chmod(0o755)
    folder = configuration(tmp_path / "w", PLAIN)
    configuration(folder, f"token: {TOKEN}", "interlock.yaml")
    with kept(GCS, "/storage/v1/b/b/o/default.tfstate") as (_, settings):
        spied = with_environment(
            workspaces(folder, workspace={"backend": settings}, binary=str(spy)), tmp_path, **ENVIRONMENT
        )
        seen = spied.create_runner().make_plan(spied.open_workspace("w").job).document.decode()
    assert "of-the-back-end" in seen and "TF_IN_AUTOMATION" in seen
    assert TOKEN not in seen and KEYS["AWS_SECRET_ACCESS_KEY"] not in seen
    assert TOKEN in collect_terraform_secrets(spied.settings, ENVIRONMENT)


@pytest.mark.sandbox
def test_a_plan_without_its_state_says_so_first_and_never_passes(tmp_path: Path, tools: MakeRunner) -> None:
    """Row T4."""
    terraform()
    evidence = tools(workspaces(configuration(tmp_path / "w", IN_S3 + PLAIN))).call_tool(
        "terraform_plan", {"about": "database"}
    )
    assert evidence.text.startswith("[REVIEW] This plan was made without its state, so it cannot show")
    assert "main.tf:2 stores it in s3" in evidence.text.splitlines()[0]
    assert isinstance(evidence.data, dict)
    assert match_fail_conditions(Review.model_validate(evidence.data["review"]), ["stop"]) == ("stop",)


def test_a_state_that_is_not_there_or_not_named_is_missed(tmp_path: Path) -> None:
    folder = configuration(tmp_path / "w", PLAIN)
    with kept(S3, "/b/app/my state") as (_, settings):
        assert (
            held(folder, backend=settings, workspace="new").open_workspace("w").missing_state_reason
            == "s3://b/env:/new/app/my state holds no state"
        )
    first = held(folder).open_workspace("w")
    assert (
        not first.missing_state_reason and "terraform.workspace, which is `default` here" in first.remarks[0]
    )
    configuration(folder, STATE, "terraform.tfstate")
    assert "it is a local file" in held(folder).open_workspace("w").missing_state_reason


@pytest.mark.parametrize(
    ("name", "text", "kind"),
    [
        ("a.tf", 'terraform {\n  cloud {\n    workspaces { name = "k" }\n  }\n}\n', "cloud"),
        ("a.tf", 'terraform {\n  backend "consul" {}\n}\n', "consul"),
        ("a.tf", 'terraform {\n  backend "s3" {', "unknown"),
        ("a.tf.json", '{"terraform": [{"backend": {"gcs": {"bucket": "b"}}}]}', "gcs"),
        ("terragrunt.hcl", 'remote_state {\n  backend = get_env("B")\n}\n', "unknown"),
        ("terragrunt.hcl", f'generate "b" {{\n  path = "b.tf"\n  contents = <<EOF\n{IN_S3}EOF\n}}\n', "s3"),
        (
            "terragrunt.hcl",
            'generate "b" {\n  path = "b.tf"\n  contents = <<EOF\nterraform {\n backend "s3" {\n key = "${get_env("K")}"\n}\n}\nEOF\n}\n',
            "unknown",
        ),
    ],
)
def test_a_back_end_is_seen_however_it_is_declared(name: str, text: str, kind: str) -> None:
    declared = find_declared_backend({f"w/{name}": text.encode()}, "w")
    assert declared and declared.type == kind


def test_terraform_workspace_has_the_value_of_the_settings(engine: str, tmp_path: Path) -> None:
    """Row T1, with a state and without one."""
    folder = configuration(tmp_path / "w", 'output "name" {\n  value = "orders-${terraform.workspace}"\n}\n')
    (tmp_path / "copy").write_text(state_of("name", "orders-prod"))
    for state, action in ((str(tmp_path / "copy"), "no-op"), ("", "create")):
        change = json.loads(planned(folder, workspace={"state": state, "workspace": "prod"}).document)[
            "output_changes"
        ]["name"]
        assert (change["after"], change["actions"]) == ("orders-prod", [action])


@pytest.mark.sandbox
def test_the_variables_of_hcp_terraform_are_planned_with(tmp_path: Path, tools: MakeRunner) -> None:
    """Row T8."""
    terraform()
    text = 'terraform {\n  cloud {\n    organization = "acme"\n    workspaces { name = "shop" }\n  }\n}\n'
    text += 'variable "a" {}\nvariable "b" {}\nvariable "c" {\n  default = ""\n}\n'
    text += 'output "x" {\n  value = "${var.a} ${var.b[1]} ${terraform.workspace}"\n}\n'
    with kept(HCP | {"name": "shop"}, f"{AT_HCP}/shop") as (store, settings):
        store.variables = [
            {"key": "a", "value": "${text}", "category": "terraform"},
            {"key": "b", "value": "[1, 2]", "category": "terraform", "hcl": True},
            {"key": "c", "value": None, "category": "terraform", "sensitive": True},
            {"key": "TF_CLI_ARGS", "value": "-destroy", "category": "env"},
        ]
        said = (
            tools(held(configuration(tmp_path / "w", text), backend=settings))
            .call_tool("terraform_plan", {})
            .text
        )
        (tmp_path / "c").write_text("planted-value-of-c")
        supplied = held(tmp_path / "w", backend=settings, secret_variables={"c": str(tmp_path / "c")})
        assert "does not give out" not in tools(supplied).call_tool("terraform_plan", {}).text
    assert (
        "${text} 2 shop" in said
        and "On state serial 7 of lineage x, read from app.terraform.io/acme/shop, written 2026-12-01" in said
    )
    assert said.startswith("[REVIEW]") and "does not give out the sensitive c" in said.splitlines()[0]


@pytest.mark.parametrize(
    "secret", ["aW52ZW50ZWQta2V5==", "AccountName=a;AccountKey=aW52ZW50ZWQta2V5==", "aW52ZW50ZWQta2V5"]
)
def test_an_account_key_is_not_put_into_the_url(secret: str) -> None:
    with kept(AZURE, "/c/k") as (_, backend), pytest.raises(BadInput, match="not a shared access") as refusal:
        read_workspace_state(section(backend), {"SAS": secret})
    assert "aW52" not in f"{refusal.value.message} {refusal.value.hint}"
