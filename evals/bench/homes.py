"""Prepares a checkout and a home folder in which to start the product."""

from __future__ import annotations

import json
import os
import subprocess  # noqa: TID251 - the bench starts the product as a user does
from pathlib import Path
from typing import Any

import click

from evals.places import ROOT

START_PROGRAM = "from interlock.surfaces.cli.main import main; main()"


def export_commit(commit: str, folder: Path) -> Path:
    folder.mkdir()
    command = ["git", "-C", str(ROOT), "archive", commit, ":!evals", ":!tests"]
    export = subprocess.run(command, capture_output=True, check=False)
    if export.returncode:
        raise click.ClickException(f"this checkout lacks commit {commit}; run `git fetch --unshallow`")
    subprocess.run(["tar", "-xC", str(folder)], input=export.stdout, check=True)
    return folder


def prepare_home(home: Path, checkout: Path, settings: dict[str, Any]) -> dict[str, str]:
    """Write the settings into a new home folder, and return the environment that runs the checkout there."""
    home.mkdir()
    settings_file = home / "interlock.yaml"
    settings_file.write_text(json.dumps(settings), encoding="utf-8")
    return {
        "PATH": os.environ["PATH"],
        "HOME": str(home),
        "PYTHONPATH": str(checkout / "src"),
        "KUBECONFIG": os.devnull,
        "STUB_KEY": "not-a-key",
        "INTERLOCK_CONFIG": str(settings_file),
        "INTERLOCK_STATE_DIR": str(home / "state"),
    }
