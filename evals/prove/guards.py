"""Takes guards away, one at a time, in a copy of the tree: the tests that hold them have to fail.

A table of guards (`mcp_guards`, `terraform_guards`) calls `prove`.
"""

from __future__ import annotations

import argparse
import os
import shutil
import subprocess  # noqa: TID251 - a proof on a copy of the tree has to run that copy's tests
import sys
import tempfile
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path

import click

LEFT_OUT = shutil.ignore_patterns(
    ".venv", "__pycache__", ".git", "node_modules", ".pytest_cache", ".hypothesis"
)
Edit = tuple[str, str, str]
"""A file, text in it, and what stands there without the guard."""


@dataclass(frozen=True)
class Gone:
    """A guard: its point, the file of tests that holds it, which of them (`-k`), and the edits that take it away."""

    point: str
    tests: str
    chosen: str
    edits: tuple[Edit, ...]


def prove(guards: Sequence[Gone], about: str | None) -> None:
    """Take them away, one after the other; exit 1 when one is not missed."""
    parser = argparse.ArgumentParser(description=about)
    parser.add_argument("--only", default="", help="points that begin with this")
    only = parser.parse_args().only
    with tempfile.TemporaryDirectory() as place:
        tree = Path(place) / "tree"
        shutil.copytree(_root(), tree, symlinks=True, ignore=LEFT_OUT)
        missed = [gone.point for gone in _told(guards, tree, only)]
    click.echo(f"{len(missed)} not missed{': ' + ', '.join(missed) if missed else ''}")
    sys.exit(1 if missed else 0)


def _told(guards: Sequence[Gone], tree: Path, only: str) -> Iterator[Gone]:
    for gone in guards:
        if not gone.point.startswith(only):
            continue
        failed = without(gone, tree)
        click.echo(f"{gone.point}: {', '.join(failed) or 'NOT MISSED'}")
        if not failed:
            yield gone


def without(gone: Gone, tree: Path) -> list[str]:
    """The tests that fail without a guard; the tree is as before afterwards.

    Raises:
        ValueError: when the guard is no longer written as it is here.
    """
    before = {file: (tree / file).read_text() for file, _, _ in gone.edits}
    try:
        for file, old, new in gone.edits:
            text = (tree / file).read_text()
            if old not in text:
                raise ValueError(f"point {gone.point}: {file} does not hold {old.strip()!r}")
            (tree / file).write_text(text.replace(old, new, 1))
        return _failures(gone, tree)
    finally:
        for file, text in before.items():
            (tree / file).write_text(text)


def _failures(gone: Gone, tree: Path) -> list[str]:
    command = [sys.executable, "-m", "pytest", "-q", "-p", "no:cacheprovider", "--tb=no", "-k", gone.chosen]
    ran = subprocess.run(
        [*command, "--whole-matrices", gone.tests],
        cwd=tree,
        env={**os.environ, "PYTHONPATH": str(tree / "src"), "TMPDIR": str(tree.parent)},
        capture_output=True,
        text=True,
        check=False,
    )
    named = [
        line.split("::")[1].split(" ")[0] for line in ran.stdout.splitlines() if line.startswith("FAILED")
    ]
    return named if ran.returncode == 1 else []


def _root() -> Path:
    import interlock

    return Path(interlock.__file__).resolve().parents[2]
