"""`interlock doctor` says for each repository which of values, history, previews and plans work."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from tests.support.planners import KEY, KEY_VARIABLE, run_planner
from tests.tools.iac.terraform.servers import written

pytestmark = pytest.mark.sandbox
Doctor = Callable[..., dict[str, str]]
CODE = 'resource "terraform_data" "db" {\n  input = "large"\n}\n'
WORKSPACES = {"staging": {"path": "infra/staging"}}


def commit_folder(folder: Path) -> None:
    identity = ["-c", "user.name=Ana", "-c", "user.email=ana@example.com"]
    for arguments in (["init", "-q", "-b", "main"], ["add", "."], ["commit", "-qm", "Add"]):
        subprocess.run(["git", *identity, *arguments], cwd=folder, check=True)


@pytest.fixture
def check_repository(
    interlock: Callable[..., Any], tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> Doctor:
    """Run the doctor with a `terraform` section, and return its finding about the clone `infra`."""
    commit_folder(written(tmp_path / "infra", {"staging/main.tf": CODE}))
    monkeypatch.setenv(KEY_VARIABLE, KEY)

    def run_doctor(**section: object) -> dict[str, str]:
        settings = {"knowledge": {"folders": ["infra"]}, "terraform": section}
        (tmp_path / "settings.yaml").write_text(json.dumps(settings))
        output = interlock("doctor", "--config", "settings.yaml", "--json").out
        [finding] = [row for row in map(json.loads, output.splitlines()) if row["name"] == "repository"]
        return finding

    return run_doctor


def test_each_ability_is_named_with_what_was_tried(check_repository: Doctor) -> None:
    finding = check_repository(workspaces=WORKSPACES)
    assert finding["state"] == "ok"
    assert finding["detail"].startswith(
        "infra: values work (tried: terraform in staging); history works; previews work"
    )
    assert "plans are ready for staging" in finding["detail"]
    assert "neither state nor cloud" in finding["detail"]


def test_what_is_not_set_up_is_off_and_gets_its_next_step(check_repository: Doctor, tmp_path: Path) -> None:
    (tmp_path / "infra/.git").rename(tmp_path / "moved")
    finding = check_repository()
    assert finding["state"] == "ok"
    assert "history is off" in finding["detail"]
    assert "plans are off" in finding["detail"]
    assert "planner.enabled" in finding["hint"]


def test_a_shallow_clone_is_not_said_to_have_its_history(check_repository: Doctor, tmp_path: Path) -> None:
    (tmp_path / "infra/.git/shallow").write_text((tmp_path / "infra/.git/refs/heads/main").read_text())
    finding = check_repository()
    assert "history is cut short" in finding["detail"]
    assert "historyMb" in finding["hint"]


def test_without_the_programs_nothing_is_said_to_work(
    check_repository: Doctor, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    (tmp_path / "git").symlink_to(shutil.which("git"))
    monkeypatch.setenv("PATH", str(tmp_path))
    finding = check_repository(workspaces=WORKSPACES)
    assert finding["state"] == "warn"
    for ability in ("values fail", "previews fail", "plans fail"):
        assert ability in finding["detail"]


def test_without_git_a_clone_is_not_said_to_be_empty(check_repository, interlock, tmp_path, monkeypatch):
    monkeypatch.setenv("PATH", str(tmp_path))
    finding = check_repository()
    assert finding["state"] == "warn"
    assert "values, history and previews fail (Git cannot say" in finding["detail"]
    lookup = interlock("values", "size", "--config", "settings.yaml")
    assert lookup.code != 0
    assert "Git cannot say which files it ignores" in lookup.err


@pytest.mark.parametrize(
    ("code", "workspace", "problem", "remedy"),
    [
        ('resource "aws_vpc" "a" {}\n', {}, "hashicorp/aws is needed", "planner.providers"),
        ('terraform {\n  backend "gcs" {}\n}\n', {}, "stores it in gcs", "`backend`"),
        ("", {"state": "lost.json"}, "no state file", "planner.extra"),
        (
            "",
            {"network": {"hosts": ["a.test"], "refs": ["main"]}},
            "nobody may plan",
            "policy.access.connect",
        ),
    ],
    ids=["provider", "backend", "state file", "policy"],
)
def test_a_workspace_that_cannot_be_planned_is_named_with_the_remedy(
    check_repository: Doctor,
    tmp_path: Path,
    code: str,
    workspace: dict[str, object],
    problem: str,
    remedy: str,
) -> None:
    (tmp_path / "infra/staging/more.tf").write_text(code)
    finding = check_repository(workspaces={"staging": WORKSPACES["staging"] | workspace})
    assert finding["state"] == "warn"
    assert problem in finding["detail"].partition("plans of staging fail")[2]
    assert remedy in finding["hint"]


def test_plans_are_ready_only_while_the_planner_answers(check_repository: Doctor) -> None:
    with run_planner({"workspaces": WORKSPACES}) as planner:
        address = {"url": f"http://127.0.0.1:{planner.port}", "secret_variable": KEY_VARIABLE}
        assert (
            "trial plan in the planner" in check_repository(workspaces=WORKSPACES, planner=address)["detail"]
        )
    finding = check_repository(workspaces=WORKSPACES, planner=address)
    assert finding["state"] == "warn"
    assert "values work" in finding["detail"]
    assert "previews lack" in finding["detail"]
    assert "plans fail" in finding["detail"]


@pytest.mark.parametrize("has_planner", [True, False])
def test_a_missing_sandbox_turns_plans_off_only_without_a_planner(has_planner: bool) -> None:
    planner = {"url": "http://127.0.0.1:1", "secret_variable": KEY_VARIABLE} if has_planner else {}
    settings = {"terraform": {"workspaces": WORKSPACES, "planner": planner}}
    code = (
        "from interlock.agent.setup.doctor.checks import check_sandbox_health\n"
        "from interlock.core.settings import Settings\n"
        f"print(check_sandbox_health(Settings({settings!r})).detail)"
    )
    denials = Path(__file__).parents[3] / "support/container_denials.py"
    command = [sys.executable, "-IS", str(denials), sys.executable, "-c", code]
    environment = {**os.environ, "INTERLOCK_LANDLOCK_MAX_VERSION": "0"}
    detail = subprocess.run(command, env=environment, capture_output=True, text=True, check=True).stdout
    assert "refused" in detail
    assert ("Terraform plans are off" in detail) is not has_planner


def test_an_unlisted_upstream_prefix_is_named(check_repository: Doctor, tmp_path: Path) -> None:
    written(
        tmp_path / "infra",
        {"prod/main.tf": 'module "a" {\n  source = "git::https://git.test/ops/a.git"\n}\n'},
    )
    assert "add to upstream.prefixes: git.test/ops" in check_repository()["hint"]


@pytest.mark.parametrize(
    ("unit", "statement", "state"),
    [
        (
            'inputs = yamldecode(file("${get_env("SITE")}.yaml"))',
            "values are incomplete for terragrunt in db",
            "warn",
        ),
        ('terraform { source = get_env("CODE") }', "values are incomplete for terragrunt in db", "warn"),
        ('inputs = { size = get_env("SIZE") }', "values work unless they depend on $SIZE", "ok"),
    ],
)
def test_values_are_said_to_work_only_where_terragrunt_is_computed(
    check_repository: Doctor, tmp_path: Path, unit: str, statement: str, state: str
) -> None:
    files = {
        "app/terragrunt.hcl": "",
        "app/main.tf": CODE,
        "db/terragrunt.hcl": f"{unit}\n",
        "db/main.tf": CODE,
    }
    commit_folder(written(tmp_path / "infra", files))
    finding = check_repository(workspaces=WORKSPACES)
    assert statement in finding["detail"]
    assert finding["state"] == state
