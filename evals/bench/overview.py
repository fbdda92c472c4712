"""The CPU time of "what is broken?" at 10,000 pods, beside another version, on the stand-in of `large_cluster`."""

from __future__ import annotations

import tempfile
from pathlib import Path
from statistics import median

import click

from evals.bench.large_cluster import PROGRAM, build_ratio_figure, serve_stand_in
from evals.bench.large_questions import measure_question
from evals.bench.report import report

MAX_CPU_RATIO = 1.5


@click.command()
@click.argument("program", type=click.Path(exists=True, dir_okay=False, executable=True, resolve_path=True))
@click.option("--runs", "run_count", default=3, type=click.IntRange(min=1), show_default=True)
def main(program: str, run_count: int) -> None:
    """Ask this checkout and the installed PROGRAM in turns, each time in a new process."""
    programs = {"checkout": PROGRAM, "other": program}
    cpu_seconds: dict[str, list[float]] = {name: [] for name in programs}
    is_right = True
    with tempfile.TemporaryDirectory() as scratch, serve_stand_in(10_000) as url:
        for name in list(programs) * run_count:
            folder = Path(scratch, name)
            folder.mkdir(exist_ok=True)
            row = measure_question(programs[name], url, "broken", folder)
            click.echo(f"{name}: {row}")
            cpu_seconds[name].append(row.cpu_seconds)
            is_right = is_right and row.is_right
    figure = build_ratio_figure(
        "broken, of the other version",
        value=median(cpu_seconds["checkout"]),
        reference=median(cpu_seconds["other"]),
        ceiling=MAX_CPU_RATIO,
        peer=f"CPU-s: {cpu_seconds['checkout']} beside {cpu_seconds['other']}",
        is_right=is_right,
    )
    report([figure])
