"""Measures a warm question's CPU with many team notes, beside the same question with none."""

from __future__ import annotations

import statistics
import tempfile
import time
from collections.abc import Iterator
from contextlib import ExitStack
from dataclasses import replace
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.runner import answered, opened
from evals.scripted import Says, ScriptedModel
from evals.team.notes import DEMO_REPLAY, insert_generated_notes
from interlock.agent.runtime import Runtime

MAX_RATIO = 1.1
QUESTIONS = {
    "incident": "why is feature-store not ready?",
    "changes": "what changed in checkout in the last hour?",
    "look-up": "which image does ledger-api run?",
}


@click.command()
@click.option("--runs", default=7, show_default=True)
@click.option("--notes", "note_count", type=click.IntRange(1, 18_000), default=10_000, show_default=True)
def main(runs: int, note_count: int) -> None:
    """Ask about the demo recording, without a model and with a scripted one that answers at once."""
    with ExitStack() as stack:
        scratch = Path(stack.enter_context(tempfile.TemporaryDirectory()))
        empty = stack.enter_context(opened(scratch / "empty", DEMO_REPLAY))
        full = stack.enter_context(opened(scratch / "full", DEMO_REPLAY))
        insert_generated_notes(full, note_count)
        figures = list(_compare_runtimes("built-in", empty, full, runs))
        figures += _compare_runtimes(
            "model", replace(empty, model=_open_model), replace(full, model=_open_model), runs
        )
    report(figures)


def _open_model() -> ScriptedModel:
    return ScriptedModel(script=lambda _messages, _tools: Says("The deployment exists [E1]."))


def _compare_runtimes(mode: str, empty: Runtime, full: Runtime, runs: int) -> Iterator[Figure]:
    for name, question in QUESTIONS.items():
        # A look-up is short, so its time varies more.
        run_count = runs * 6 if name == "look-up" else runs
        samples = [
            (_measure_question(empty, question), _measure_question(full, question))
            for _ in range(run_count + 1)
        ]
        seconds_without = statistics.median(seconds for seconds, _ in samples[1:])
        seconds_with = statistics.median(seconds for _, seconds in samples[1:])
        ratio = seconds_with / seconds_without
        peer = f"{seconds_with * 1000:.1f} ms beside {seconds_without * 1000:.1f} ms"
        yield Figure(
            f"{mode} {name}", ratio, "times without notes, CPU", f"<= {MAX_RATIO}", peer, ratio <= MAX_RATIO
        )


def _measure_question(runtime: Runtime, question: str) -> float:
    started_at = time.process_time()
    answered(runtime, question)
    return time.process_time() - started_at
