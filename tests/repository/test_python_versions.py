"""Installation chooses a supported Python, or names it."""

from __future__ import annotations

import os
import subprocess
import sys
import tomllib

import pytest


@pytest.mark.system
def test_make_passes_over_a_python_that_is_too_new_or_names_the_version(repo_root, tmp_path):
    too_new = tmp_path / "python3"
    too_new.write_text(
        f'#!/bin/sh\nexec {sys.executable} -c "import sys; sys.version_info = (3, 15, 0); $2"\n'
    )
    too_new.chmod(0o755)
    (tmp_path / "python3.14").symlink_to(sys.executable)

    def run_make(argument):
        command = ["make", argument, f"VENV={tmp_path}/venv", f"{tmp_path}/venv/base.done"]
        environment = {"PATH": f"{tmp_path}:{os.environ['PATH']}"}
        return subprocess.run(
            command, cwd=repo_root, env=environment, capture_output=True, text=True, check=False
        )

    assert "python3.14 -m venv" in run_make("--dry-run").stdout
    assert "needs Python 3.14" in run_make("PY=python3").stderr


def test_the_install_command_asks_for_the_version_of_the_package(repo_root):
    version = (repo_root / ".python-version").read_text().strip()
    project = tomllib.loads((repo_root / "pyproject.toml").read_text())["project"]
    assert project["requires-python"] == f"=={version}.*"
    assert f"--python {version} " in (repo_root / "README.md").read_text()
