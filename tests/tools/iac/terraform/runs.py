"""Runs the product's own runner on small configurations, and a bare Terraform beside it to show what a guard is for."""

from __future__ import annotations

import json
import os
import shutil
import subprocess
from collections.abc import Mapping
from dataclasses import replace
from pathlib import Path
from typing import Any

import pytest

from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.policy import AuthzDecision, AuthzRequest
from interlock.core.process import sandbox_problem
from interlock.core.vendor_calls import OPT_OUT_VARIABLES
from interlock.tools.iac.terraform.run.model import PlanResult
from interlock.tools.iac.terraform.settings import TerraformSettings
from interlock.tools.iac.terraform.workspaces import Workspaces
from tests.support.lanes import missing

CONDA = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "interlock" / "conda" / "bin"

SPY_START = """#!/bin/sh
case " $* " in *" plan "*) printf '\\n{"format_version"\\n';; esac
"""
"""Starts a program in place of Terraform. The runner returns what it prints, as if that were the plan."""


def terraform() -> str:
    """The real one; tests that need it are skipped without it."""
    return program("terraform")


def program(name: str) -> str:
    """The real program, from PATH or as `tests/conda-programs.sh` installs it.

    A test without it is skipped, and fails in CI where it could have been installed.
    """
    if problem := sandbox_problem():
        missing(f"no sandbox for {name}: {problem}")
    if path := shutil.which(name) or shutil.which(name, path=str(CONDA)):
        return path
    said = f"not run: there is no {name} here (conda-forge)"
    if os.environ.get("CI") == "true" and shutil.which("micromamba"):
        pytest.fail(said)
    pytest.skip(said)


def workspaces(folder: Path, *, workspace: Mapping[str, Any] | None = None, **settings: Any) -> Workspaces:
    """One workspace `w` in `folder`."""
    section = {"path": str(folder), **(workspace or {})}
    return Workspaces(TerraformSettings.model_validate({"workspaces": {"w": section}, **settings}))


def planned(folder: Path, **settings: Any) -> PlanResult:
    """A plan by the product."""
    terraform()
    held = workspaces(folder, **settings)
    return held.create_runner().make_plan(held.open_workspace("w").job)


def with_environment(held: Workspaces, folder: Path, **variables: str) -> Workspaces:
    """The workspaces of a process with these variables, and with its cache in `folder`."""
    return replace(held, environment={"INTERLOCK_CACHE_DIR": str(folder / "cache"), **variables})


def outcome(folder: Path, **settings: Any) -> str:
    """What a caller gets of a plan by the product: its JSON, or the reason why there is none."""
    try:
        return planned(folder, **settings).document.decode()
    except InterlockError as refused:
        return refused.message


def bare(folder: Path, **environment: str) -> subprocess.CompletedProcess[str]:
    """`terraform init` and `plan` without any guard, as somebody would type them. Only for what stays on this machine."""
    bare_command(folder, "init", **environment)
    return bare_command(folder, "plan", "-lock=false", **environment)


def bare_command(folder: Path, *arguments: str, **environment: str) -> subprocess.CompletedProcess[str]:
    """One command of a Terraform without any guard."""
    options = [] if arguments[0] in ("init", "state") else ["-no-color"]
    return subprocess.run(
        [terraform(), arguments[0], *options, *arguments[1:]],
        cwd=folder,
        env={
            "PATH": os.environ["PATH"],
            "HOME": str(folder),
            "GOGC": "400",
            **OPT_OUT_VARIABLES,
            **environment,
        },
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        check=False,
        timeout=120,
    )


def state_of(output: str, value: str, serial: int = 1) -> str:
    """A state that holds one output."""
    outputs = {output: {"value": value, "type": "string"}}
    state = {"version": 4, "terraform_version": "1.0.0", "serial": serial, "lineage": "x", "resources": []}
    return json.dumps({**state, "outputs": outputs})


def configuration(folder: Path, text: str, name: str = "main.tf") -> Path:
    """A folder with one file."""
    folder.mkdir(parents=True, exist_ok=True)
    (folder / name).write_text(text, encoding="utf-8")
    return folder


class PermissivePolicy:
    """Permits all that is asked, and remembers it."""

    by_namespace = False

    def __init__(self) -> None:
        self.asked: list[AuthzRequest] = []

    def rule(self, principal: Principal, ask: AuthzRequest) -> AuthzDecision:
        self.asked.append(ask)
        return AuthzDecision(True, "everything")
