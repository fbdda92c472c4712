"""Asks the team's questions about the recordings that ship with Interlock."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

import click

from evals.places import SHIPPED_RECORDINGS
from evals.product import Product, asks_product
from evals.runner import Scored, read_cases, scored
from evals.team.grading import TeamQuestion, grade


@click.command("team")
@scored()
@asks_product
def main(product: Product) -> Iterator[Scored]:
    """Ask about runbooks, logs, changes and platforms that are not connected."""
    cases = list(enumerate(read_cases(Path(__file__).with_name("team.jsonl"), TeamQuestion), 1))
    for replay in dict.fromkeys(case.replay for _, case in cases):
        with product.asker(replay=SHIPPED_RECORDINGS / replay) as ask:
            yield from (
                grade(number, case, *ask([case.question])) for number, case in cases if case.replay == replay
            )
