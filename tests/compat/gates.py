"""Runs the gates of `interlock review` on planted changes, and records the exit codes of a release.

The release's code must come first on PYTHONPATH: see the README.
"""

from __future__ import annotations

import os
import sys
import tempfile
from collections.abc import Iterable
from contextlib import chdir
from pathlib import Path
from unittest import mock

import yaml

from interlock.surfaces.cli.main import run_cli
from tests.support.planted_changes import CHANGES, commit_change


def run_gates(change_name: str, gates: Iterable[str], home: Path) -> dict[str, int]:
    """Return the exit code for each value of `--fail-on`."""
    commit_change(home / "infra", CHANGES[change_name])
    environment = {
        "HOME": str(home),
        "PATH": os.environ["PATH"],
        "LOGNAME": "ana",
        "ORT_DISABLE_TELEMETRY": "1",
    }
    with chdir(home / "infra"), mock.patch.dict(os.environ, environment, clear=True):
        return {gate: run_cli(["review", "HEAD^..HEAD", "--code-only", "--fail-on", gate]) for gate in gates}


def record_gates(commit: str) -> None:
    codes_by_change = {}
    for name in CHANGES:
        with tempfile.TemporaryDirectory() as home:
            codes_by_change[name] = run_gates(name, ("stop", "review"), Path(home))
    path = Path(__file__).parent / "releases" / commit / "gates.yaml"
    path.write_text(yaml.safe_dump(codes_by_change, default_flow_style=None))


if __name__ == "__main__":
    record_gates(sys.argv[1])
