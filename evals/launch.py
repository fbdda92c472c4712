"""Runs one entry of the table and makes the row of that run."""

from __future__ import annotations

import runpy
import subprocess  # noqa: TID251 - these children keep the terminal
import sys
import time
from collections.abc import Iterator, Sequence
from contextlib import contextmanager
from datetime import UTC, datetime
from importlib import import_module
from pathlib import Path

import click

from evals.commits import commit_of_checkout
from evals.entries import Entry
from evals.places import ROOT
from evals.result import collecting
from evals.rows import Row, machine


def launch(entry: Entry, arguments: Sequence[str]) -> int:
    """Run an entry as a program of its own would run, and return its exit code."""
    words = [*entry.arguments, *arguments]
    if entry.target == "pytest":
        return subprocess.run([sys.executable, "-m", "pytest", *words], cwd=ROOT, check=False).returncode
    try:
        with _command_line(entry, words):
            return _call(entry, words)
    except SystemExit as ended:
        if isinstance(ended.code, str):
            click.echo(ended.code, err=True)
            return 1
        return ended.code or 0


def measure(entry: Entry, arguments: Sequence[str], *, unseen: bool) -> tuple[int, Row | None]:
    """The exit code and the row. A tool has no row, and neither has a run that measured nothing."""
    fetched = entry.fetch() if entry.fetch else []
    commit, begun = commit_of_checkout(ROOT), time.monotonic()
    with collecting() as result:
        code = launch(entry, [*fetched, *arguments])
    if entry.kind == "proof" and not all(figure.holds for figure in result.figures):
        code = code or 1  # click drops what a command returns
    judged_by_exit_code = entry.kind == "proof" and code in (0, 1)
    if entry.kind == "tool" or not (result.counts or result.figures or result.timings or judged_by_exit_code):
        return code, None
    return code, Row(
        suite=entry.name,
        cases=result.cases,
        arguments=tuple(map(without_location, arguments)),
        commit=result.commit or commit,
        date=datetime.now(UTC).date().isoformat(),
        machine=machine(),
        model=result.model,
        counts=result.counts,
        interval=result.counts.interval if result.counts else None,
        unseen=unseen or result.unseen,
        written_by=entry.written_by,
        judged_by=entry.judged_by,
        figures=tuple(result.figures),
        timings=tuple(result.timings),
        passed=None if result.counts else code == 0 and all(figure.holds for figure in result.figures),
        seconds=round(time.monotonic() - begun, 1),
    )


def without_location(argument: str) -> str:
    """An argument as a row may hold it: a path keeps its last part, an address nothing."""
    option, equals, value = argument.partition("=") if argument.startswith("--") else ("", "", argument)
    if "://" in value:
        value = "URL"
    elif value.startswith(("/", "~", "..")):
        value = Path(value).name
    return option + equals + value


def _call(entry: Entry, words: list[str]) -> int:
    if entry.target.endswith(".py"):
        runpy.run_path(str(ROOT / entry.target), run_name="__main__")
        return 0
    main = import_module(entry.target).main
    if isinstance(main, click.Command):
        return int(main.main(words, prog_name=sys.argv[0]))
    return int(main() or 0)


@contextmanager
def _command_line(entry: Entry, words: list[str]) -> Iterator[None]:
    """Set `sys.argv` as the entry expects it."""
    argv = sys.argv
    sys.argv = [f"python -m evals run {entry.name}", *words]
    try:
        yield
    finally:
        sys.argv = argv
