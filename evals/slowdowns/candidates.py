"""Asks without a model about Cloud-OpsBench's performance faults, and counts the faulty service among the candidates."""

from __future__ import annotations

import re
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.cloudopsbench.checkout import REPOSITORY, Checkout, Part, cases_of
from evals.cloudopsbench.recording import recording_of
from evals.product import Product, asks_product, brief

_CANDIDATES_PATTERN = re.compile(r"Candidates by their metrics, not a cause: ([^.]*)\.")


@click.command("candidates")
@click.option(
    "--data",
    required=True,
    envvar="CLOUDOPSBENCH",
    show_envvar=True,
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    help=f"A clone of {REPOSITORY}.",
)
@click.option(
    "--part",
    type=click.Choice(["look", "figure"]),
    default="look",
    show_default=True,
    help="The half for development, or the half that is only counted.",
)
@asks_product
def main(data: Path, part: Part, product: Product) -> None:
    """Read the candidates from the first 400 characters of the answer to the benchmark's own question."""
    checkout, ranks = Checkout(data), []
    for case in (case for case in cases_of(part) if "/performance/" in case):
        incident = checkout.incident(case)
        question = checkout.question().format(namespace=incident.namespace, query=incident.symptom)
        (answer,) = product.ask(question, replay=recording_of(checkout, case))
        sentence = _CANDIDATES_PATTERN.search(brief(answer))
        names = re.split(r", | and ", sentence[1]) if sentence else []
        ranks.append(names.index(incident.name) + 1 if incident.name in names else 0)
        if part == "look":
            click.echo(f"{case}: {incident.name} has rank {ranks[-1] or 'none'}. {brief(answer)}")
    among_three, first = sum(0 < rank <= 3 for rank in ranks) / len(ranks), ranks.count(1) / len(ranks)
    unit = f"of {len(ranks)} faults"
    report(
        [
            Figure(f"among three candidates, {part}", among_three, unit, ">= 0.7", "", among_three >= 0.7),
            Figure(f"first candidate, {part}", first, unit, "none", "", True),
        ]
    )
