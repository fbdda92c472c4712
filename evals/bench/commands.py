"""The CPU of six commands, and the time until a cold `ask` reaches the model, beside another installation.

    python -m evals run bench-commands --beside OTHER/bin/interlock [--part commands] [--runs 3]

The programs run by turns, each in its own home folder, with the team settings of `bench-question-cost`. A first
run is not counted: it writes bytecode, creates the database and fills the caches on disk. For `ask`, every read of a
cluster or another source takes 100 ms longer. Its figure is wall time, so it needs an idle machine.
"""

from __future__ import annotations

import statistics
import tempfile
import time
from collections.abc import Callable, Sequence
from contextlib import chdir
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import Any

import click

from evals.bench.question_cost import (
    QUESTIONS,
    StandIn,
    capture_first_request,
    prepare_home,
    serve_team_systems,
)
from evals.bench.report import Figure, report
from evals.bench.startup import measure
from evals.lab.programs import this_interlock
from evals.places import ROOT

ARGUMENTS_BY_COMMAND = {
    "logs": ["logs", "checkout-api", "--replay", "demo"],
    "search": ["search", "pod crash looping"],
    "values": ["values", "replicas"],
    "review": ["review", "--demo"],
    "proposals": ["proposals"],
    "demo": ["ask", "--demo", "why are all payments in wisteria declined?"],
}
_PARTS = ("commands", "ask")
_READ_DELAY_SECONDS = 0.1


@dataclass(frozen=True)
class _Installation:
    program: str
    environment: dict[str, str]


@click.command(help=__doc__)
@click.option(
    "--beside", type=click.Path(exists=True, path_type=Path), required=True, help="The other `interlock`."
)
@click.option("--part", "parts", type=click.Choice(_PARTS), multiple=True, default=_PARTS)
@click.option(
    "--runs", "run_count", type=click.IntRange(1), default=3, help="The counted runs of each command."
)
def main(beside: Path, parts: tuple[str, ...], run_count: int) -> None:
    """Measure and report."""
    other_program = beside.absolute()
    figures: list[Figure] = []
    with tempfile.TemporaryDirectory() as folder, chdir(folder), serve_team_systems() as (stand_in, settings):
        own = _prepare_installation(this_interlock(), Path(folder, "own"), settings)
        other = _prepare_installation(other_program, Path(folder, "other"), settings)
        compare_costs = partial(_compare_by_turns, own, other, run_count=run_count)
        if "commands" in parts:
            for name, arguments in ARGUMENTS_BY_COMMAND.items():
                figures.append(compare_costs(f"{name}: CPU", partial(_measure_cpu, arguments), target=1))
            median_ratio = statistics.median(figure.value for figure in figures)
            figures.append(_build_figure("median command: CPU", median_ratio, target=0.7))
        if "ask" in parts:
            stand_in.read_delay_seconds = _READ_DELAY_SECONDS
            measure_time = partial(_measure_time_to_model, stand_in)
            figures.append(compare_costs("cold ask: time to the model", measure_time, target=0.75))
    report(figures)


def _prepare_installation(program: Path, home: Path, settings: dict[str, Any]) -> _Installation:
    environment = prepare_home(home, ROOT, settings)
    del environment["PYTHONPATH"]  # each program must run its own code
    return _Installation(str(program), environment)


def _measure_cpu(arguments: Sequence[str], installation: _Installation) -> float:
    return measure([installation.program, *arguments], installation.environment).cpu


def _measure_time_to_model(stand_in: StandIn, installation: _Installation) -> float:
    command = [installation.program, "ask", QUESTIONS["incident"]]
    started_at = time.monotonic()
    request = capture_first_request(command, installation.environment, stand_in)
    return request.received_at - started_at


def _compare_by_turns(
    own: _Installation,
    other: _Installation,
    name: str,
    measure_seconds: Callable[[_Installation], float],
    *,
    run_count: int,
    target: float,
) -> Figure:
    runs = [(measure_seconds(own), measure_seconds(other)) for _ in range(run_count + 1)]
    own_seconds = statistics.median(seconds for seconds, _ in runs[1:])
    other_seconds = statistics.median(seconds for _, seconds in runs[1:])
    peer = f"{name}, {own_seconds:.2f} s beside {other_seconds:.2f} s"
    return _build_figure(name, own_seconds / other_seconds, target=target, peer=peer)


def _build_figure(name: str, ratio: float, *, target: float, peer: str = "") -> Figure:
    return Figure(name, ratio, "times", f"<= {target:.2f}", peer=peer, holds=ratio <= target)
