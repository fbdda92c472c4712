"""Asks the product the forty questions about public code and holds its verified claims against the answers.

Right is an answer whose verified claims name the places and words that answers.yaml lists, and no other place where it
says so. `python -m evals run code --repos DIR` prints each miss; DIR holds the four checkouts.
"""

from __future__ import annotations

import re
import tempfile
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass
from pathlib import Path

import click
import yaml

from evals.code import cluster
from evals.runner import Outcome, Scored, answered, opened, read_cases, scored, verified
from interlock.core.strict_model import StrictModel

HERE = Path(__file__).parent
TARGET = 0.9
_PLACE = re.compile(r"(?<![\w/.-])((?:[\w.@-]+/)+[\w.@-]+):(\d+)(?:-(\d+))?")
Span = tuple[str, int, int]


class QuestionAboutCode(StrictModel):
    """One question; `object` and `also` are what the cluster shows when it is asked."""

    id: str
    ask: str
    object: cluster.LiveObjectSpec | None = None
    also: tuple[cluster.LiveObjectSpec, ...] = ()

    @property
    def live(self) -> tuple[cluster.LiveObjectSpec, ...]:
        """All of these objects."""
        return (self.object, *self.also) if self.object else self.also


@dataclass(frozen=True)
class ExpectedAnswer:
    """What an answer must name."""

    first: tuple[Span, ...] = ()
    all: tuple[Span, ...] = ()
    may: tuple[Span, ...] = ()
    says: tuple[str, ...] = ()
    only: bool = False
    abstains: bool = False


def answers(path: Path) -> dict[str, ExpectedAnswer]:
    """What is expected, by question."""
    return {key: _answer(item) for key, item in yaml.safe_load(path.read_text()).items()}


def _answer(item: Mapping[str, object]) -> ExpectedAnswer:
    spans = {key: tuple(_span(str(text)) for text in _texts(item, key)) for key in ("first", "all", "may")}
    return ExpectedAnswer(
        **spans,
        says=tuple(_texts(item, "says")),
        only=bool(item.get("only")),
        abstains=bool(item.get("abstains")),
    )


def _texts(item: Mapping[str, object], key: str) -> list[str]:
    texts = item.get(key, [])
    return [str(text) for text in texts] if isinstance(texts, list) else []


def _span(text: str) -> Span:
    path, _, lines = text.rpartition(":")
    start, _, end = lines.partition("-")
    return path, int(start), int(end or start)


def wrong(claims: Sequence[str], expected: ExpectedAnswer) -> str:
    """Why these verified claims are not the answer; '' when they are."""
    named = [_match(m) for claim in claims for m in _PLACE.finditer(claim)]
    if expected.abstains:
        sure = [claim for claim in claims if "is the code of" in claim or "may be" in claim]
        return f"names an owner: {sure[0]}" if sure else ""
    if not claims:
        return "no verified claim"
    if expected.first and not (named and any(_meets(named[0], span) for span in expected.first)):
        return f"the first place is {_shown(named[0]) if named else 'none'}"
    for span in expected.all:
        if not any(_meets(place, span) for place in named):
            return f"does not name {_shown(span)}"
    allowed = (*expected.all, *expected.may, *expected.first)
    extra = [place for place in named if expected.only and not any(_meets(place, span) for span in allowed)]
    if extra:
        return f"names {_shown(extra[0])} as well"
    text = " ".join(claims)
    return next((f"does not say {word!r}" for word in expected.says if word not in text), "")


def _match(match: re.Match[str]) -> Span:
    return match[1], int(match[2]), int(match[3] or match[2])


def _meets(one: Span, other: Span) -> bool:
    return one[0] == other[0] and one[1] <= other[2] and other[1] <= one[2]


def _shown(span: Span) -> str:
    return f"{span[0]}:{span[1]}" + (f"-{span[2]}" if span[2] != span[1] else "")


def score(
    repos: Path, asked: Sequence[QuestionAboutCode], expected: Mapping[str, ExpectedAnswer]
) -> Iterator[Scored]:
    """Ask every question: those about live objects with the cluster that shows them, the others without one."""
    with tempfile.TemporaryDirectory() as folder:
        scratch = Path(folder)
        replay = cluster.write(scratch / "replay", [item for q in asked for item in q.live])
        # No configuration of the user's and no programs: what is read is in the checkouts alone.
        alone = {"HOME": folder, "PATH": ""}
        for live in (True, False):
            with opened(scratch, replay if live else None, knowledge=[repos], environment=alone) as runtime:
                for question in (q for q in asked if bool(q.live) == live):
                    yield _judged(question, verified(answered(runtime, question.ask)), expected[question.id])


def _judged(question: QuestionAboutCode, claims: Sequence[str], expected: ExpectedAnswer) -> Scored:
    why = wrong(claims, expected)
    outcome: Outcome = "right" if not why else "wrong" if claims else "abstained"
    return Scored(question.id, question.ask, outcome, why, "; ".join(claims[:6]))


def pinned(repos: Path) -> Iterator[str]:
    """What is not the checkout that the answers were found in."""
    held = yaml.safe_load((HERE / "questions.yaml").read_text())["repositories"]
    for name, about in held.items():
        head = _head(repos / name / ".git")
        if head != about["commit"]:
            yield f"{name} is at {head or 'nothing'}, not at {about['commit']}"


def _head(git: Path) -> str:
    """The commit that is checked out, as Git wrote it down."""
    try:
        head = (git / "HEAD").read_text().strip()
        ref = head.removeprefix("ref: ")
        if ref == head:
            return head
        if (git / ref).is_file():
            return (git / ref).read_text().strip()
        packed = (git / "packed-refs").read_text().splitlines()
    except OSError:
        return ""
    return next((line.split()[0] for line in packed if line.endswith(f" {ref}")), "")


@click.command("code")
@click.option(
    "--repos",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    required=True,
    help="The folder with the four checkouts.",
)
@click.option("--heldout", is_flag=True, help="Ask the held-out questions instead.")
@scored({"": TARGET})
def main(repos: Path, heldout: bool) -> Iterator[Scored | str]:
    """Ask the questions about public infrastructure code."""
    yield from (f"note: {problem}" for problem in pinned(repos))
    of = ("heldout", "heldout_answers") if heldout else ("questions", "answers")
    asked = read_cases(HERE / f"{of[0]}.yaml", QuestionAboutCode, under="questions")
    yield from score(repos, asked, answers(HERE / f"{of[1]}.yaml"))
