"""Asks questions as people type them in chat and prints each answer's first words beside the true answer, to be judged.

A file of questions has one JSON object a line: `replay` (a folder beside the file, `clusters/NAME.tar.xz`, or one of ours),
`question`, `follows` (the question, or its `id`, that this one continues) and `truth`. Whether an answer is useful is read,
not computed: `--judged` counts the verdicts in a table of `id<TAB>useful|wrong|unhelpful`.
"""

from __future__ import annotations

import os
import tarfile
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path

import click
from pydantic import JsonValue

from evals.runner import ASKER, Outcome, Scored, answered, opened, read_cases, scored
from interlock.agent.question import Question
from interlock.agent.runtime import Runtime
from interlock.core.settings import Settings
from interlock.core.settings.load import cache_dir
from interlock.core.store.conversations import new_conversation_id
from interlock.core.strict_model import StrictModel

OURS = Path(__file__).parent.parent / "replay" / "incidents"
FIRST_CHARACTERS = 400
VERDICTS: Mapping[str, Outcome] = {"useful": "right", "unhelpful": "abstained", "wrong": "wrong"}
"""How the words of those who judge are counted."""


class EverydayQuestion(StrictModel):
    """A question and its true answer. `verdict` is what somebody once said of an answer to it; nothing reads it."""

    id: str = ""
    replay: str
    question: str
    follows: str | None = None
    truth: str
    verdict: str = ""


def answers(path: Path, settings: Settings | None = None, at_once: int = 1) -> Iterator[Scored]:
    """Ask every question of a file, `at_once` conversations at a time, follow-ups in the one that they continue."""
    rows = [
        row.model_copy(update={"id": row.id or str(number)})
        for number, row in enumerate(read_cases(path, EverydayQuestion), 1)
    ]
    with ExitStack() as stack:
        runtimes: dict[str, Runtime] = {}
        for replay in dict.fromkeys(row.replay for row in rows):
            scratch = Path(stack.enter_context(tempfile.TemporaryDirectory()))
            folder = folder_of(path, replay, scratch)
            runtimes[replay] = stack.enter_context(
                opened(
                    scratch, folder, cache=cache_dir(os.environ), environment=os.environ, settings=settings
                )
            )
        pool = stack.enter_context(ThreadPoolExecutor(at_once))
        asked = [
            pool.submit(_conversation, runtimes[talk[0].replay], talk) for talk in conversations_of(rows)
        ]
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
        with tarfile.open(packed) as archive:
            archive.extractall(scratch, filter="data")
        return scratch / replay
    beside = path.parent / replay
    return beside if beside.is_dir() else OURS / replay


def _conversation(runtime: Runtime, rows: Sequence[EverydayQuestion]) -> list[Scored]:
    conversation = new_conversation_id()
    said = []
    for row in rows:
        answer = answered(runtime, Question(row.question, ASKER, conversation=conversation))
        after = f"  (after: {row.follows})" if row.follows else ""
        brief = str(answer["brief"])[:FIRST_CHARACTERS]
        said.append(Scored(row.id, row.question + after, "unjudged", f"truth: {row.truth}", brief))
    return said


def verdicts(judged: Path) -> Iterator[Scored]:
    """What was said of each answer."""
    for line in judged.read_text(encoding="utf-8").splitlines():
        id_, _, verdict = line.partition("\t")
        if outcome := VERDICTS.get(verdict.partition("\t")[0].strip()):
            yield Scored(id_, "", outcome)


@click.command("everyday")
@click.argument("questions", type=click.Path(exists=True, dir_okay=False, path_type=Path))
@click.option(
    "--judged", type=click.Path(exists=True, dir_okay=False, path_type=Path), help="Count verdicts."
)
@click.option(
    "--model", default="", help="A language model, as in agent.model; without one the built-in model."
)
@click.option("--base-url", default="", help="Where an OpenAI-compatible server of your own is.")
@click.option("--at-once", default=1, type=click.IntRange(1, 64), help="Conversations at a time.")
@scored()
def main(
    questions: Path, judged: Path | None, model: str, base_url: str, at_once: int
) -> Iterator[Scored | str]:
    """Print the question, its true answer and the first words of the answer, for each line of QUESTIONS."""
    if judged:
        yield "useful counts as right, unhelpful as abstained"
        yield from verdicts(judged)
    else:
        agent: dict[str, JsonValue] = {"model": model, "base_url": base_url, "max_seconds": 3600}
        yield from answers(questions, Settings({"agent": agent} if model else {}), at_once)


if __name__ == "__main__":
    main()
