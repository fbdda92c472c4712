"""The bench `all-clears`: asks each recorded namespace whether anything is wrong, and names no symptom."""

from __future__ import annotations

import re
import tempfile
from collections import Counter
from collections.abc import Iterator
from pathlib import Path
from typing import Literal

import click

from evals.bench.report import Figure, report
from evals.lab.scenarios import Scenario, load_app
from evals.product import Answer, Product, asks_product
from evals.result import current_result
from interlock.core.formats.json_view import JsonView
from interlock.replay.replay_input import unpack_archive

AnswerKind = Literal["all-clear", "qualified", "alarm"]
PARTS = ("develop", "comparison", "answers")
MAX_FALSE_ALL_CLEARS = 2
_NO_FAULT_PATTERN = re.compile(r"No check finds|The checks (?:could not read|reached no result)")


def classify_answer(answer: Answer) -> AnswerKind:
    """Classify what a person reads first. A report without a fault is an all-clear if its verdict is `healthy`."""
    if not _NO_FAULT_PATTERN.match(str(answer["brief"])):
        return "alarm"
    return "all-clear" if JsonView(answer).get_text("verdict", "state") == "healthy" else "qualified"


def ask_namespaces(product: Product, part: str) -> Iterator[tuple[Scenario, Answer]]:
    """Yield the answer about each namespace of a recorded part of `payments`."""
    app = load_app("payments")
    scenarios = app.select_part(part)
    archive = app.recording(scenarios[0])
    with tempfile.TemporaryDirectory(prefix="lab-") as folder:
        unpack_archive(archive, Path(folder))
        with product.asker(replay=Path(folder, archive.name.removesuffix(".tar.xz"))) as ask_questions:
            for scenario in scenarios:
                (answer,) = ask_questions([f"is anything wrong in namespace {scenario.name}?"])
                yield scenario, answer


def compute_figures(
    fault_counts: Counter[AnswerKind], healthy_counts: Counter[AnswerKind]
) -> Iterator[Figure]:
    """Yield the number of each kind of answer. Only the false all-clears have a target of their own."""
    fault_unit = f"of {fault_counts.total()} faults"
    healthy_unit = f"of {healthy_counts.total()} healthy"
    yield Figure(
        name="false all-clears",
        value=fault_counts["all-clear"],
        unit=fault_unit,
        target=f"<= {MAX_FALSE_ALL_CLEARS}",
        peer="",
        holds=fault_counts["all-clear"] <= MAX_FALSE_ALL_CLEARS,
    )
    for name, count, unit in (
        ("qualified, with a fault", fault_counts["qualified"], fault_unit),
        ("false alarms", healthy_counts["alarm"], healthy_unit),
        ("qualified, healthy", healthy_counts["qualified"], healthy_unit),
        ("plain all-clears", healthy_counts["all-clear"], healthy_unit),
    ):
        yield Figure(name, count, unit, target="", peer="", holds=True)


@click.command()
@click.option("--part", "parts", multiple=True, type=click.Choice(PARTS), default=PARTS, help="Default: all.")
@asks_product
def main(product: Product, parts: tuple[str, ...]) -> None:
    """Count the fixed reports. Only the answers of the part `develop` are printed."""
    if product.model:
        raise click.UsageError("this bench judges only the fixed report; leave --model out")
    fault_counts: Counter[AnswerKind] = Counter()
    healthy_counts: Counter[AnswerKind] = Counter()
    for part in parts:
        for scenario, answer in ask_namespaces(product, part):
            counts = fault_counts if scenario.cause else healthy_counts
            counts[classify_answer(answer)] += 1
            if part == "develop":
                click.echo(f"{scenario.name}: {answer['brief']}")
        click.echo(f"up to {part}: faults {dict(fault_counts)}, healthy {dict(healthy_counts)}")
    current_result().cases = f"payments, recorded: {', '.join(parts)}"
    report(list(compute_figures(fault_counts, healthy_counts)))
