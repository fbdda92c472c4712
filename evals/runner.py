"""Runs a suite of `evals/`: reads its cases, asks the product, counts the outcomes and prints them.

A suite is its cases and its judge. It yields a `Scored` for each case, and lines of text for what else is worth
printing; `scored` makes a command of it. Measurements that have a unit in place of a right answer are `evals/bench`.
"""

from __future__ import annotations

import json
import os
import sys
import time
from collections import Counter
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from dataclasses import dataclass
from functools import wraps
from pathlib import Path
from typing import Literal

import click
import yaml
from pydantic import JsonValue, TypeAdapter

from evals.result import current_result
from evals.rows import Counts
from interlock.agent.answers.events import AnswerEvent
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.core.strict_model import StrictModel

Outcome = Literal["right", "partly", "wrong", "abstained", "unjudged"]
COUNTED: tuple[Outcome, ...] = ("right", "partly", "wrong", "abstained")
UNKNOWN = ("I do not know", "I cannot tell", "No known cause", "I found no answer", "The best passages")
ASKER = Principal(id="local:eval")


@dataclass(frozen=True)
class Scored:
    """How the product did on one case. `why` says what is not right; cases of a `group` are also counted by themselves.

    An answer that people have to judge is `unjudged`; its `why` is then the true answer. A `hidden` case is
    counted and never printed, so that it stays unseen.
    """

    id: str
    asked: str
    outcome: Outcome
    why: str = ""
    said: str = ""
    group: str = ""
    hidden: bool = False

    def __str__(self) -> str:
        below = [self.why, f"said: {self.said}" if self.said else ""] if self.why else []
        return "\n".join(
            [f"{self.outcome:9} {self.id:32} {self.asked}", *(f"{'':10}{b}" for b in below if b)]
        )


Suite = Callable[..., Iterable[Scored | str]]


def read_cases[Case: StrictModel](path: Path, case: type[Case], *, under: str = "") -> list[Case]:
    """The cases of a file: JSON lines, or a YAML list, which may stand `under` a key."""
    text = path.read_text(encoding="utf-8")
    if path.suffix == ".jsonl":
        rows = [json.loads(line) for line in text.splitlines() if line.strip()]
    else:
        loaded = yaml.safe_load(text)
        rows = loaded[under] if under else loaded
    return TypeAdapter(list[case]).validate_python(rows)  # type: ignore[valid-type]


@contextmanager
def opened(
    scratch: Path,
    replay: Path | None = None,
    *,
    knowledge: Sequence[Path] = (),
    cache: Path | None = None,
    environment: Mapping[str, str] | None = None,
    settings: Settings | None = None,
) -> Iterator[Runtime]:
    """The product with its defaults, and no language model without other `settings`; what it keeps goes to `scratch`."""
    with open_runtime(
        settings or Settings({}),
        principal=ASKER,
        replay=replay,
        knowledge=list(knowledge),
        state_dir=scratch / "state",
        cache_dir=cache or scratch / "cache",
        environment=environment or {},
    ) as runtime:
        yield runtime


def answered(runtime: Runtime, question: str | Question) -> Mapping[str, JsonValue]:
    """The answer to a question."""
    return next(
        event.answer.model_dump(mode="json")
        for event in runtime.ask(question)
        if isinstance(event, AnswerEvent)
    )


def verified(answer: Mapping[str, JsonValue]) -> list[str]:
    """The verified claims of an answer, in its order."""
    claims = answer["claims"]
    assert isinstance(claims, list)
    return [str(claim["text"]) for claim in claims if isinstance(claim, dict) and claim["verified"]]


def says_unknown(text: str) -> bool:
    """Whether an answer begins by saying that it does not know, and offers no unrelated problem instead."""
    return text.startswith(UNKNOWN) and "perhaps unrelated" not in text


def totals(scores: Sequence[Scored]) -> Iterator[str]:
    """A line for each group, when there are several, and one for all."""
    groups = dict.fromkeys(score.group for score in scores)
    for group in groups if len(groups) > 1 else ():
        yield f"{group}, {_counted([score for score in scores if score.group == group])}"
    yield _counted(scores)


def count(scores: Sequence[Scored]) -> None:
    """Put the counts of the outcomes into the row of the run."""
    if scores:
        current_result().counts = Counts(**Counter(str(score.outcome) for score in scores))


def _counted(scores: Sequence[Scored]) -> str:
    counts = Counter(score.outcome for score in scores)
    if counts["unjudged"]:
        return f"of {len(scores)}: {counts['unjudged']} answers to be judged"
    return f"of {len(scores)}: " + ", ".join(
        f"{name} {counts[name]} ({counts[name] / len(scores):.1%})" for name in COUNTED
    )


def enough(scores: Sequence[Scored], least: Mapping[str, float]) -> bool:
    """Whether the share that is right reaches what `least` wants of each group; '' is all cases."""
    for group, share in least.items():
        among = [score for score in scores if group in ("", score.group)]
        if sum(score.outcome == "right" for score in among) < share * len(among):
            return False
    return True


def scored(least: Mapping[str, float] | None = None) -> Callable[[Suite], Callable[..., None]]:
    """Make a suite the body of a command, with `--all`; it ends with 1 when less than `least` is right."""

    def body(suite: Suite) -> Callable[..., None]:
        @click.option("--all", "everything", is_flag=True, help="Print the cases that are right too.")
        @wraps(suite)
        def run(everything: bool, **options: object) -> None:
            scores: list[Scored] = []
            for line in _lines(suite(**options), scores, everything=everything):
                click.echo(line)
            count(scores)
            click.get_current_context().exit(0 if enough(scores, least or {}) else 1)

        return run

    return body


def _lines(items: Iterable[Scored | str], scores: list[Scored], *, everything: bool) -> Iterator[str]:
    """What is printed, as it comes; each score is added to `scores`."""
    cpu, last, slowest = _cpu_seconds(), time.monotonic(), 0.0
    for item in items:
        slowest, last = max(slowest, time.monotonic() - last), time.monotonic()
        if isinstance(item, Scored):
            scores.append(item)
            if sys.stderr.isatty():
                click.echo(f"\r{len(scores)} cases\r", nl=False, err=True)
        if isinstance(item, str) or (not item.hidden and (everything or item.outcome != "right")):
            yield str(item)
    if scores:
        yield from totals(scores)
        yield f"{_cpu_seconds() - cpu:.1f} CPU-seconds; the slowest case took {slowest:.1f} s"


def _cpu_seconds() -> float:
    """Of this process and of the children that have ended."""
    return sum(os.times()[:4])
