"""Asks questions as people type them in chat and prints each answer's first words beside the true answer, to be judged.

A file of questions has one JSON object a line: `replay` (a folder beside the file, `clusters/NAME.tar.xz`, or one of ours),
`question`, `follows` (the question, or its `id`, that this one continues) and `truth`. Whether an answer is useful is read,
not computed: `--judged` counts the verdicts in a table of `id<TAB>useful|partly|wrong|unhelpful`.
"""

from __future__ import annotations

import tempfile
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import click

from evals.invented_sets import file_of_set
from evals.product import Asker, Product, asks_product, brief
from evals.result import current_result
from evals.runner import Outcome, Scored, read_cases, scored
from interlock.core.strict_model import StrictModel
from interlock.replay.replay_input import unpack_archive

OURS = Path(__file__).parent.parent / "replay" / "incidents"
VERDICTS: Mapping[str, Outcome] = {
    "useful": "right",
    "partly": "partly",
    "unhelpful": "abstained",
    "wrong": "wrong",
}
"""How the words of those who judge are counted."""


class EverydayQuestion(StrictModel):
    """A question and its true answer. `verdict` is what somebody once said of an answer to it; nothing reads it."""

    id: str = ""
    replay: str
    question: str
    follows: str | None = None
    truth: str
    verdict: str = ""


def answers(path: Path, product: Product | None = None, at_once: int = 1) -> Iterator[Scored]:
    """Ask every question of a file, `at_once` conversations at a time, follow-ups in the one that they continue."""
    rows = [
        row.model_copy(update={"id": row.id or str(number)})
        for number, row in enumerate(read_cases(path, EverydayQuestion), 1)
    ]
    with ExitStack() as stack:
        askers = {
            replay: _asker(stack, product or Product(), path, replay)
            for replay in dict.fromkeys(row.replay for row in rows)
        }
        pool = stack.enter_context(ThreadPoolExecutor(at_once))
        asked = [pool.submit(_conversation, askers[talk[0].replay], talk) for talk in conversations_of(rows)]
        said = {scored.id: scored for each in asked for scored in each.result()}
        yield from (said[row.id] for row in rows)


def conversations_of(rows: Sequence[EverydayQuestion]) -> list[list[EverydayQuestion]]:
    """The questions of each conversation, in their order."""
    found: dict[str, list[EverydayQuestion]] = {}
    talks: list[list[EverydayQuestion]] = []
    for row in rows:
        talk = found.get(f"{row.replay} {row.follows}", [])
        if not talk:
            talks.append(talk)
        talk.append(row)
        found[f"{row.replay} {row.id}"] = found[f"{row.replay} {row.question}"] = talk
    return talks


def folder_of(path: Path, replay: str, scratch: Path) -> Path:
    """The recording beside the questions, packed or not, or one of this project's own."""
    packed = path.parent / "clusters" / f"{replay}.tar.xz"
    if packed.exists():
        unpack_archive(packed, scratch)
        return scratch / replay
    beside = path.parent / replay
    return beside if beside.is_dir() else OURS / replay


def _asker(stack: ExitStack, product: Product, path: Path, replay: str) -> Asker:
    scratch = Path(stack.enter_context(tempfile.TemporaryDirectory()))
    return stack.enter_context(product.asker(replay=folder_of(path, replay, scratch)))


def _conversation(ask: Asker, rows: Sequence[EverydayQuestion]) -> list[Scored]:
    scores = []
    for row, answer in zip(rows, ask([row.question for row in rows]), strict=True):
        after = f"  (after: {row.follows})" if row.follows else ""
        scores.append(Scored(row.id, row.question + after, "unjudged", f"truth: {row.truth}", brief(answer)))
    return scores


def verdicts(judged: Path) -> Iterator[Scored]:
    """What was said of each answer."""
    for line in judged.read_text(encoding="utf-8").splitlines():
        id_, _, verdict = line.partition("\t")
        if outcome := VERDICTS.get(verdict.partition("\t")[0].strip()):
            yield Scored(id_, "", outcome)


@click.command("everyday")
@click.argument("questions", required=False, type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option("--set", "name", default="", help="An invented set, such as cn, in place of QUESTIONS.")
@click.option(
    "--judged",
    type=click.Path(exists=True, dir_okay=False, path_type=Path),
    help="Ask nothing and count these verdicts; give the --model and --program that answered.",
)
@click.option("--at-once", default=1, type=click.IntRange(1, 64), help="Conversations at a time.")
@scored()
@asks_product
def main(
    questions: Path | None, name: str, judged: Path | None, at_once: int, product: Product
) -> Iterator[Scored | str]:
    """Print the question, its true answer and the first words of the answer, for each line of QUESTIONS."""
    if bool(questions) == bool(name):
        raise click.UsageError("name either a file of questions or a set, as in --set cn")
    path = questions or file_of_set(name)
    current_result().cases = f"set {path.stem}"
    if judged:
        yield "useful counts as right, unhelpful as abstained"
        yield from verdicts(judged)
    else:
        yield from answers(path, product, at_once)
