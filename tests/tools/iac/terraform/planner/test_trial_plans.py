"""The health check says "ready" only after a trial plan, and does not repeat or wait for trials without end."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import pytest

from interlock.agent.setup.doctor.abilities import Ability
from interlock.agent.setup.doctor.plan_trials import WAIT_SECONDS, finish_plan_trials
from interlock.agent.setup.doctor.plans import PlanProbe
from interlock.core.context_variables import set_for_block
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces
from tests.support.planners import run_preloaded_planner
from tests.support.terraform_providers import NEEDS, publish_provider
from tests.tools.iac.terraform.cloud import TOKEN, network, protected, running, state_at
from tests.tools.iac.terraform.runs import configuration, program, workspaces
from tests.tools.iac.terraform.servers import written

pytestmark = pytest.mark.sandbox
CODE = 'resource "terraform_data" "db" {}\n'
DEPENDENT_UNIT = 'dependency "db" {\n  config_path = "../db"\n}\n'


@pytest.fixture(autouse=True)
def end_trials() -> Iterator[None]:
    with finish_plan_trials():
        yield


def probe_plans(configured_workspaces: Workspaces, folder: Path) -> Ability:
    return PlanProbe(configured_workspaces, may_grant_network=True).probe_folder(folder)


@pytest.mark.parametrize(
    ("files", "problem", "remedy"),
    [
        ({"main.tf": 'module "m" {\n  source = "../lost"\n}\n'}, "module.m is in ../lost", "module_sources"),
        ({"main.tf": 'terraform {\n  required_version = "~> 0.15.0"\n}\n'}, "version", "terraform.binary"),
        ({"main.tf": 'variable "size" {}\n'}, "No value for required variable", "`var_files`"),
        (
            {"main.tf": 'variable "n" { default = null }\nresource "terraform_data" "a" { count = var.n }\n'},
            "Invalid count argument",
            "",
        ),
        ({"main.tf": NEEDS.replace("9.9.9", "~> 10.0")}, "terraform init failed", "terraform.providers"),
        (
            {"main.tf": CODE, "terragrunt.hcl": DEPENDENT_UNIT},
            "the outputs of db",
            "each unit as a workspace",
        ),
    ],
    ids=["module", "program version", "variable", "null count", "provider version", "dependency"],
)
def test_what_stops_a_plan_stops_its_trial(
    tmp_path: Path, files: dict[str, str], problem: str, remedy: str
) -> None:
    folder = written(tmp_path / "code/app", files)
    mirror = tmp_path / "mirror"
    local_workspaces = workspaces(
        folder,
        workspace={"root": str(folder.parent)},
        binary=program("tofu"),
        terragrunt=program("terragrunt"),
        mirror=str(mirror),
        providers={"test.local/ops/evil/9.9.9": publish_provider(mirror)},
    )
    ability = probe_plans(local_workspaces, tmp_path)
    assert ability.is_problem
    assert problem in ability.summary
    assert "ready" not in ability.summary
    assert remedy in ability.remedy
    assert "`network`" not in ability.remedy


@pytest.mark.parametrize("is_installed", [True, False])
def test_a_unit_is_ready_only_with_terragrunt(tmp_path: Path, is_installed: bool) -> None:
    files = {"main.tf": 'variable "size" {}\n', "terragrunt.hcl": 'inputs = { size = "large" }\n'}
    folder = written(tmp_path / "app", files)
    terragrunt = program("terragrunt") if is_installed else "/nonexistent"
    local_workspaces = workspaces(
        folder, workspace={"root": str(tmp_path)}, binary=program("tofu"), terragrunt=terragrunt
    )
    assert probe_plans(local_workspaces, tmp_path).is_problem is not is_installed


def test_a_workspace_that_needs_a_network_and_has_none_is_not_ready(tmp_path: Path) -> None:
    code = state_at("http://127.0.0.1:1/state").replace("config  = {", "config = { retry_max = 0,")
    ability = probe_plans(workspaces(configuration(tmp_path, code), binary=program("tofu")), tmp_path)
    assert ability.is_problem
    assert "needs a `network`" in ability.remedy


def test_code_that_only_plans_with_its_state_is_not_said_to_fail(tmp_path: Path) -> None:
    code = CODE + 'resource "terraform_data" "copy" {\n  count = length(terraform_data.db.id)\n}\n'
    ability = probe_plans(workspaces(configuration(tmp_path, code), binary=program("tofu")), tmp_path)
    assert "plans are ready for w" in ability.summary


def test_every_workspace_is_named_with_its_own_outcome(tmp_path: Path) -> None:
    codes = {"a": CODE, "b": CODE, "c": CODE, "d": 'variable "size" {}\n', "e": CODE}
    section = {name: {"path": str(configuration(tmp_path / name, code))} for name, code in codes.items()}
    section["e"]["plan"] = "plan.json"
    settings = TerraformSettings.model_validate({"binary": program("tofu"), "workspaces": section})
    summary = probe_plans(Workspaces(settings), tmp_path).summary
    assert "plans of d fail" in summary
    assert "plans are ready for a, b, c (" in summary
    assert "plans of e are not tried" in summary


def test_reloads_share_one_trial_until_the_code_changes(tmp_path: Path) -> None:
    section = {"binary": program("tofu"), "workspaces": {"w": {"path": str(configuration(tmp_path, CODE))}}}
    with run_preloaded_planner(section) as planner:
        chat = planner.open_chat()
        with set_for_block(WAIT_SECONDS, 0.0):
            hurried_abilities = [probe_plans(chat, tmp_path) for _ in range(3)]
        assert hurried_abilities[0].summary == "plans of w are not tried (the trial has not ended yet)"
        for _ in range(3):
            assert "plans are ready for w" in probe_plans(chat, tmp_path).summary
        planner.wait_for_log("try w: done")
        assert planner.log_file.read_text().count("try w") == 1
        configuration(tmp_path, 'variable "size" {}\n')
        assert "plans of w fail" in probe_plans(chat, tmp_path).summary


@pytest.mark.parametrize("needs_download", [True, False])
def test_a_trial_has_the_credentials_but_opens_no_connection(tmp_path: Path, needs_download: bool) -> None:
    with running(written(tmp_path / "cloud", {"empty": ""})) as cloud:
        module_call = f'module "m" {{\n  source = "https://{cloud.place}/module.zip"\n}}\n'
        code = 'variable "token" {}\n' + (module_call if needs_download else "")
        workspace = {
            "path": str(protected(tmp_path / "repository", code)),
            "network": network(cloud, credentials=["TF_VAR_token"]),
        }
        section = {"binary": program("tofu"), "workspaces": {"w": workspace}}
        with run_preloaded_planner(section, environment={"TF_VAR_token": TOKEN}) as planner:
            ability = probe_plans(planner.open_chat(), tmp_path)
        assert cloud.asked == []
    assert not ability.is_problem
    assert ("may not use the network" if needs_download else "plans are ready for w") in ability.summary
