"""Asks a team's questions about invented platforms. World, questions and patterns are model-labelled."""

from __future__ import annotations

import re
import tempfile
from collections.abc import Iterator
from pathlib import Path

import click
from pydantic import ConfigDict

from evals.places import SHIPPED_RECORDINGS
from evals.platforms.world import write_replay
from evals.product import Product, asks_product, brief
from evals.result import current_result
from evals.runner import UNKNOWN, Outcome, Scored, read_cases, scored
from interlock.core.strict_model import StrictModel

CASES = Path(__file__).with_name("cases")


class PlatformCase(StrictModel):
    """A useful answer matches every pattern of `must`, and none of `never`."""

    model_config = ConfigDict(extra="ignore")
    id: str | int
    question: str
    truth: str
    must: tuple[str, ...] = ()
    never: tuple[str, ...] = ()

    def outcome(self, said: str) -> Outcome:
        """Grade a brief. An answer that lacks a pattern and does not decline counts as wrong."""
        declines = said.startswith(UNKNOWN)
        if any(re.search(each, said, re.IGNORECASE) for each in self.never):
            return "abstained" if declines else "wrong"
        if all(re.search(each, said, re.IGNORECASE) for each in self.must) and "unverified" not in said:
            return "right"
        return "abstained" if declines else "wrong"


@click.command("platforms")
@click.argument("folder", default=CASES, type=click.Path(exists=True, file_okay=False, path_type=Path))
@click.option("--set", "name", default="*", help="One file of questions, without .jsonl (default: all).")
@click.option(
    "--beside", default="", help="A shipped recording whose cluster is connected too, such as demo."
)
@scored()
@asks_product
def main(folder: Path, name: str, beside: str, product: Product) -> Iterator[Scored]:
    """Ask the questions of FOLDER, which holds world.json and files of JSON lines."""
    if not product.model:
        raise click.UsageError("these questions need a language model; name one with --model")
    files = sorted(folder.glob(f"{name}.jsonl"))
    if not files or not (folder / "world.json").is_file():
        raise click.UsageError(f"{folder} needs world.json and {name}.jsonl")
    current_result().cases = ", ".join(each.stem for each in files) + (
        f", beside the cluster of {beside}" if beside else ""
    )
    with tempfile.TemporaryDirectory(prefix="interlock-eval-") as scratch:
        replay = write_replay(
            folder / "world.json",
            Path(scratch) / "replay",
            SHIPPED_RECORDINGS / beside / "cluster" if beside else None,
        )
        with product.asker(replay=replay) as ask:
            for file in files:
                for case in read_cases(file, PlatformCase):
                    said = brief(*ask([case.question]))
                    yield Scored(str(case.id), case.question, case.outcome(said), case.truth, said, file.stem)
