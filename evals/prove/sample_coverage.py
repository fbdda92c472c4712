"""Checks that the cases which CI leaves out reach no line or branch of the guards that CI misses.

Child processes are not measured.
"""

from __future__ import annotations

import json
import subprocess  # noqa: TID251 - pytest keeps the terminal
import sys
from pathlib import Path
from tempfile import TemporaryDirectory

import click

from evals.places import ROOT

GUARD_PACKAGES = ("approvals", "core/policy", "core/redaction", "core/process")
_OWN_TESTS = tuple(f"tests/{package}" for package in GUARD_PACKAGES)
_WITHOUT_OWN_TESTS = tuple(f"--ignore={folder}" for folder in _OWN_TESTS)
CI_PARTS = (
    _OWN_TESTS,
    (*_WITHOUT_OWN_TESTS, "-m", "matrix and not prove"),
    (*_WITHOUT_OWN_TESTS, "-m", "not matrix and not prove"),
)
"""The tests of CI, with those first that reach the most in the least time. A part runs only if something is missing."""


def measure_coverage(*pytest_arguments: str) -> set[str]:
    """Run the tests, and return the lines and branches that they reach."""
    with TemporaryDirectory() as folder:
        report_file = Path(folder) / "coverage.json"
        command = [sys.executable, "-m", "pytest", "-q", "-n", "2", "--dist", "loadgroup", "--cov-branch"]
        command += [f"--cov={package}" for package in GUARD_PACKAGES]
        command += [f"--cov-report=json:{report_file}", *pytest_arguments]
        if subprocess.run(command, cwd=ROOT, check=False).returncode:
            raise click.ClickException("the tests must pass, and include one that is marked `matrix`")
        report = json.loads(report_file.read_text())
    locations: set[str] = set()
    for path, file_report in report["files"].items():
        locations.update(f"{path}:{line}" for line in file_report["executed_lines"])
        locations.update(f"{path}:{start}->{end}" for start, end in file_report["executed_branches"])
    if not locations:
        raise click.ClickException("no line was measured; name tests that use the guards")
    return locations


@click.command(context_settings={"ignore_unknown_options": True})
@click.argument("pytest_arguments", nargs=-1)
def main(pytest_arguments: tuple[str, ...]) -> None:
    """Compare the tests of CI with the whole matrices. Name test files to compare only those."""
    matrix_locations = measure_coverage("--whole-matrices", "-m", "matrix and not prove", *pytest_arguments)
    lost_locations = set(matrix_locations)
    for ci_part in [pytest_arguments] if pytest_arguments else CI_PARTS:
        lost_locations -= measure_coverage(*ci_part)
        click.echo(
            f"{len(lost_locations)} of the matrices' {len(matrix_locations)} lines and branches are missing"
        )
        if not lost_locations:
            return
        click.echo("\n".join(sorted(lost_locations)))
    raise click.ClickException("add tests that reach the lines and branches above")
