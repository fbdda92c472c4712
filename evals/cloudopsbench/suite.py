"""Asks about cases of Cloud-OpsBench and grades the answers. Answers of the figure part are never printed."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import click

from evals.cloudopsbench.checkout import REPOSITORY, Checkout, Part, cases_of, sample_of
from evals.cloudopsbench.grading import grade
from evals.cloudopsbench.recording import recording_of
from evals.product import Product, asks_product, brief
from evals.result import current_result
from evals.runner import Scored, scored

PLAIN_QUESTION = "what is wrong in {namespace}?"


@click.command("cloudopsbench")
@click.argument("prefixes", nargs=-1)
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
@click.option("--sample", type=click.IntRange(1), help="Ask only so many cases, drawn by --seed.")
@click.option("--seed", default=1, show_default=True)
@click.option(
    "--plain", is_flag=True, help="Ask 'what is wrong in NAMESPACE?' in place of the benchmark's question."
)
@click.option("--recordings", is_flag=True, help="Ask nothing; print the replay folder of each case.")
@scored()
@asks_product
def main(
    prefixes: tuple[str, ...],
    data: Path,
    part: Part,
    sample: int | None,
    seed: int,
    product: Product,
    *,
    plain: bool,
    recordings: bool,
) -> Iterator[Scored | str]:
    """Ask about a part's cases, or those below PREFIXES such as boutique/service or boutique/service/23."""
    hidden = part == "figure"
    if hidden and (prefixes or recordings):
        raise click.UsageError("single cases of the figure part stay unseen; use --part look")
    cases = _chosen(part, prefixes)
    cases = sample_of(cases, sample, seed) if sample else cases
    checkout = Checkout(data)
    template = PLAIN_QUESTION if plain else checkout.question()
    result = current_result()
    result.cases = f"{part} part at {checkout.commit()}, {'plain' if plain else 'own'} question"
    result.unseen = hidden
    for case in cases:
        incident, replay = checkout.incident(case), recording_of(checkout, case)
        if recordings:
            yield f"{case} {replay}"
            continue
        (answer,) = product.ask(
            template.format(namespace=incident.namespace, query=incident.symptom), replay=replay
        )
        truth = f"truth: {incident.kind}/{incident.name}, {incident.cause}"
        outcome = grade(brief(answer), incident)
        yield Scored(case, incident.symptom, outcome, truth, brief(answer), case.split("/")[0], hidden)


def _chosen(part: Part, prefixes: tuple[str, ...]) -> list[str]:
    cases = cases_of(part)
    below = {
        prefix: [case for case in cases if f"{case}/".startswith(f"{prefix.rstrip('/')}/")]
        for prefix in prefixes
    }
    if missing := [prefix for prefix, matching in below.items() if not matching]:
        raise click.UsageError(
            f"the part {part} has no case {', '.join(missing)}; --recordings lists its cases"
        )
    return sorted({case for matching in below.values() for case in matching}) or cases
