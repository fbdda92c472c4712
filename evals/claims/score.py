"""Holds sentences that a language model wrote, and a false twin of each, against the lines that they cite.

Without a model only their facts are looked for, which tells but a part of the false ones: `--model` gives what is left to
a second reading, as the product does. A sentence is right when it passes, a twin when it does not.
"""

from __future__ import annotations

import os
import random
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

import click
from langchain_core.messages import HumanMessage, SystemMessage

from evals.result import current_result
from evals.runner import Scored, read_cases, scored
from interlock.agent.answers.citations.lookup import IndexedText, find_missing_values, is_reversed_change
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.intake.language import detect_language
from interlock.agent.llm.checking.second_reading import (
    REVIEW_SYSTEM_PROMPT,
    Reader,
    ReadingItem,
    review_statements_with_model,
)
from interlock.agent.llm.models import open_chat_model
from interlock.agent.settings import AgentSettings
from interlock.core.strict_model import StrictModel

SENTENCES = Path(__file__).parent / "sentences.jsonl"
AT_ONCE = 3
"""Sentences of one answer."""


class CitedSentence(StrictModel):
    """A true sentence, a false one like it, what makes that false, and the lines that both cite."""

    id: str
    sentence: str
    twin: str
    kind: str
    lines: list[str]


def passes(text: str, lines: list[str]) -> bool:
    """Whether the facts of a sentence stand in the lines."""
    sources = [IndexedText("\n".join(lines))]
    values = extract_checkable_values(text, english=detect_language(text) == "english")
    return not find_missing_values(values, sources) and not is_reversed_change(text, sources)


def judged(rows: list[CitedSentence], read: Reader | None, at_once: int = 1) -> Iterator[Scored]:
    """Every sentence and every twin; of those whose facts stand there, `read` has the last word."""
    texts = [(row, true) for true in (True, False) for row in rows]
    doubts = [(row, true) for row, true in texts if passes(_text(row, true), row.lines)]
    random.Random(7).shuffle(
        doubts
    )  # who reads them one after the other must not tell the false ones by their place
    kept = _read_again(doubts, read, at_once) if read else {(row.id, true) for row, true in doubts}
    for row, true in texts:
        group = "true sentences" if true else f"false: {row.kind}"
        right = ((row.id, true) in kept) == true
        yield Scored(row.id, _text(row, true), "right" if right else "wrong", group=group)


def _text(row: CitedSentence, true: bool) -> str:
    return row.sentence if true else row.twin


def _read_again(
    doubts: list[tuple[CitedSentence, bool]], read: Reader, at_once: int
) -> set[tuple[str, bool]]:
    """Those that hold, read some at a time like the sentences of one answer."""

    def kept(group: list[tuple[CitedSentence, bool]]) -> set[tuple[str, bool]]:
        reading = review_statements_with_model(
            [ReadingItem(_text(row, true), evidence_lines=row.lines) for row, true in group], read
        )
        pairs = zip(group, reading.verdicts, strict=True)
        return {(row.id, true) for (row, true), verdict in pairs if verdict and verdict.is_accepted}

    groups = [doubts[at : at + AT_ONCE] for at in range(0, len(doubts), AT_ONCE)]
    with ThreadPoolExecutor(at_once) as pool:
        return set().union(*pool.map(kept, groups))


@click.command("claims")
@click.option("--model", default="", help="A language model, as in agent.model, for the second reading.")
@click.option("--base-url", default="", help="Where an OpenAI-compatible server of your own is.")
@click.option("--at-once", default=1, type=click.IntRange(1, 100), help="Readings at a time.")
@scored()
def main(model: str, base_url: str, at_once: int) -> Iterator[Scored | str]:
    """Count the true sentences that pass and the false ones that do not."""
    read: Reader | None = None
    if model:
        current_result().model = model
        asked = open_chat_model(model, AgentSettings(base_url=base_url), os.environ)
        read = lambda text: str(asked.invoke([SystemMessage(REVIEW_SYSTEM_PROMPT), HumanMessage(text)]).text)  # noqa: E731
    yield from judged(read_cases(SENTENCES, CitedSentence), read, at_once)
