"""Time each feature on a usual input and on ten times that, beside a peer.

A row fails if its answer is wrong, or if its cost grows more than tenfold. The peer runs on the larger input.
It needs Linux, PostgreSQL, git, helm, jq, kubectl, rg, sqlite3 and terraform.
"""

from __future__ import annotations

import re
import shutil
import statistics
import tempfile
from collections.abc import Iterator, Sequence
from contextlib import ExitStack, contextmanager
from dataclasses import replace
from pathlib import Path
from typing import Any

import click

from evals.bench.features.cases import INPUTS
from evals.bench.features.site import Site, WrongAnswerError, adopt_orphans
from evals.bench.features.steps import Step, fill_facts
from evals.bench.features.table import Case, Input
from evals.result import current_result
from evals.rows import GROWTH_OF_INPUT, Timing
from evals.tables import render_timings

_ENOUGH_SECONDS = 0.3
"""Linux counts a server's CPU in hundredths of a second, so a short call is repeated."""
_MAX_CALLS = 5
_MIN_SECONDS = 0.001

_PROGRAMS = ("git", "helm", "jq", "kubectl", "rg", "sqlite3", "terraform")


@click.command(help=__doc__)
@click.option(
    "--only", "word", default="", help="Only the rows whose feature, interface or input has this text."
)
@click.option("--scale", default=1.0, help="Multiply the size of every input.")
def main(word: str, scale: float) -> None:
    """Measure the selected rows, and print the table of each input."""
    inputs = select_rows(INPUTS, word)
    if not inputs:
        raise click.UsageError(f"no row has the text {word!r}")
    if not word and (missing := [name for name in _PROGRAMS if not shutil.which(name)]):
        raise click.UsageError(f"put {', '.join(missing)} on PATH")
    adopt_orphans()
    timings = current_result().timings
    for bench_input in inputs:
        input_timings = list(time_input(bench_input, scale))
        click.echo(render_timings(input_timings))
        timings += input_timings
    if not all(timing.holds for timing in timings):
        raise SystemExit(1)


def select_rows(inputs: Sequence[Input], word: str) -> list[Input]:
    selected_inputs = []
    for bench_input in inputs:
        cases = [_select_steps(case, bench_input.unit, word) for case in bench_input.cases]
        selected_inputs.append(replace(bench_input, cases=[case for case in cases if case.steps]))
    return [bench_input for bench_input in selected_inputs if bench_input.cases]


def time_input(bench_input: Input, scale: float = 1) -> Iterator[Timing]:
    size = max(2, round(bench_input.usual_size * scale))
    rows = [(case, step) for case in bench_input.cases for step in case.steps]
    with _open_site(bench_input, size) as site:
        usual_seconds = [_time_answer(site, case, step) for case, step in rows]
    with _open_site(bench_input, size * GROWTH_OF_INPUT) as site:
        tenfold_seconds = [_time_answer(site, case, step) for case, step in rows]
        peers = {case.peer for case in bench_input.cases}
        seconds_by_peer = {peer: _time_calls(site, peer, repeats=True) for peer in peers}
    for (case, step), usual, tenfold in zip(rows, usual_seconds, tenfold_seconds, strict=True):
        yield Timing(
            feature=case.feature,
            interface=step.name,
            usual_input=f"{size:,} {bench_input.unit}",
            usual_seconds=usual,
            tenfold_seconds=tenfold,
            peer=case.peer.name,
            peer_seconds=seconds_by_peer[case.peer],
        )


def _select_steps(case: Case, unit: str, word: str) -> Case:
    steps = [step for step in case.steps if word.lower() in f"{case.feature}, {step.name}, {unit}".lower()]
    return replace(case, steps=steps)


@contextmanager
def _open_site(bench_input: Input, size: int) -> Iterator[Site]:
    click.echo(f"{size:,} {bench_input.unit}", err=True)
    with tempfile.TemporaryDirectory() as home, ExitStack() as stack:
        folder = Path(home, "input")
        folder.mkdir()
        site = bench_input.open_site(folder, stack, size)
        site.facts["size"] = size
        yield site


def _time_answer(site: Site, case: Case, step: Step[Any]) -> float | None:
    """Return None for a wrong answer, and print what was wrong."""
    try:
        return _time_calls(site, step, case.answer, repeats=step.is_warm)
    except WrongAnswerError as error:
        click.echo(f"{case.feature}, {step.name}: {error}", err=True)
        return None


def _time_calls(site: Site, step: Step[Any], answer: str = "", *, repeats: bool) -> float:
    """Return the mean CPU seconds of a call."""
    if step.is_warm:
        _time_call(site, step, answer)
    call_seconds = [_time_call(site, step, answer)]
    while repeats and sum(call_seconds) < _ENOUGH_SECONDS and len(call_seconds) < _MAX_CALLS:
        call_seconds.append(_time_call(site, step, answer))
    return max(_MIN_SECONDS, round(statistics.mean(call_seconds), 4))


def _time_call(site: Site, step: Step[Any], answer: str) -> float:
    sample = step.take_sample(site)
    pattern = fill_facts(answer, site)
    if not re.search(pattern, sample.output):
        raise WrongAnswerError(f"the answer lacks {pattern!r}, and ends: {sample.output[-1000:]}")
    return sample.cpu_seconds
