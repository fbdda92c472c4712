"""Asks the product the sixty questions and holds its verified claims against the oracle.

Right is an answer whose leading verified claim, or whose whole set of verified names, is exactly the oracle's; abstained
is one without a verified claim; all else is wrong. `python -m evals run questions --all` prints each line.
"""

from __future__ import annotations

import re
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from pathlib import Path

import click

from evals.questions import cluster, paraphrases
from evals.questions.oracle import Expected, Healthy, Suggestion, expected, universe
from evals.questions.raw import Files
from evals.questions.traffic import RequestCost, costs, counted
from evals.runner import ASKER, Scored, answered, opened, read_cases, scored, verified
from interlock.agent.runtime import Runtime
from interlock.core.strict_model import StrictModel

HERE = Path(__file__).parent
_TOKEN = re.compile(r"[A-Za-z0-9](?:[\w./:=-]*[A-Za-z0-9])?")
_INTEGER = re.compile(r"(?<![\w./:-])\d+(?![\w/:-])(?!\.\d)")
_DENIAL = re.compile(r"\b(?:no|not|nothing|none|without)\b", re.IGNORECASE)
FEW = 2


class ExactQuestion(StrictModel):
    """One line of questions.yaml."""

    id: str
    ask: str
    answer: str
    of: str = ""


def questions(path: Path = HERE / "questions.yaml") -> list[ExactQuestion]:
    """The questions of a file."""
    return read_cases(path, ExactQuestion)


def score(
    runtime: Runtime, files: Files, asked: Iterable[ExactQuestion], right: Mapping[str, Expected]
) -> Iterator[Scored]:
    """Ask each question and judge its answer."""
    for question in asked:
        said = verified(answered(runtime, question.ask))
        if not said:
            yield Scored(question.id, question.ask, "abstained", "no verified claim")
            continue
        known = universe(files, question.of) if question.of else set()
        why = CHECKS[question.answer](said, right[question.id], known, question.ask)
        yield Scored(question.id, question.ask, "wrong" if why else "right", why, said[0][:160])


def tokens(text: str) -> set[str]:
    """The words of a text that could be names or values."""
    return {part.strip(".,:;") for part in _TOKEN.findall(text)}


def named(said: Sequence[str], known: set[str], ask: str) -> set[str]:
    """Which of the known objects the claims name; a bare name means every object so called that is not ruled out."""
    bare: dict[str, set[str]] = {}
    for name in known:
        bare.setdefault(name.rpartition("/")[2], set()).add(name)
    names: set[str] = set()
    for claim in said:
        words = tokens(claim)
        spaces = words | tokens(ask) | {word.partition("/")[0] for word in words & known}
        for word in words:
            if word in known:
                names.add(word)
            elif word in bare:
                here = {n for n in bare[word] if n.partition("/")[0] in spaces}
                names |= here or bare[word]
    return names


def _number(said: Sequence[str], right: Expected, _: set[str], ask: str) -> str:
    asked = set(_INTEGER.findall(ask))
    numbers = {n for n in _INTEGER.findall(said[0]) if n not in asked or n == str(right)}
    return "" if numbers == {str(right)} else f"expected {right}, the first claim says {sorted(numbers)}"


def _names(said: Sequence[str], right: Expected, known: set[str], ask: str) -> str:
    names = named(said, known, ask)
    names -= {n for n in names - right if n.rpartition("/")[2] in tokens(ask)}
    missing, extra = sorted(right - names), sorted(names - right)
    return f"missing {missing}, too many {extra}" if missing or extra else ""


def _name(said: Sequence[str], right: Expected, known: set[str], ask: str) -> str:
    names = named(said[:1], known, ask) - {n for n in known if n in tokens(ask)}
    return "" if names == {right} else f"expected {right}, the first claim names {sorted(names)}"


def _mapping(said: Sequence[str], right: Expected, known: set[str], ask: str) -> str:
    for key, value in right.items():
        numbers = next((_INTEGER.findall(claim) for claim in said if key in tokens(claim)), [])
        if set(numbers) != {str(value)}:
            return f"expected {value} for {key}, found {numbers}"
    more = named([c for c in said if set(_INTEGER.findall(c)) - {"0"}], known, ask) - set(right)
    return f"too many: {sorted(more)}" if more else ""


def _text(said: Sequence[str], right: Expected, _: set[str], ask: str) -> str:
    ((name, values),) = right.items()
    first = said[0]
    about = any(name in word.split("/") for word in tokens(first))
    held = any(re.search(rf"(?<![\w.]){re.escape(value)}(?![\w]|\.\w)", first) for value in values)
    return "" if about and held else f"expected {values[0]} of {name} in the first claim"


def _healthy(said: Sequence[str], right: Expected, _: set[str], ask: str) -> str:
    assert isinstance(right, Healthy)
    counts = (f"{right.ready}/{right.wanted}", f"{right.ready} of {right.wanted}")
    if not any(right.name in tokens(c.replace("/", " ")) and any(n in c for n in counts) for c in said):
        return f"expected {counts[0]} ready of {right.name}"
    bad = [c for c in said if "CrashLoopBackOff" in c and not _DENIAL.search(c)]
    return f"says {bad[0]}" if bad else ""


def _boolean(said: Sequence[str], right: Expected, _: set[str], ask: str) -> str:
    name, holds = right
    about = any(name in word.split("/") for word in tokens(said[0]))
    return "" if about and bool(_DENIAL.search(said[0])) != holds else f"expected {holds} for {name}"


def _suggestion(said: Sequence[str], right: Expected, _: set[str], ask: str) -> str:
    assert isinstance(right, Suggestion)
    if right.wrong not in said[0] or not _DENIAL.search(said[0]):
        return f"expected a denial of {right.wrong} first"
    words = {word for claim in said for word in tokens(claim)}
    missing = [name for name in right.offers if name not in words]
    return f"does not offer {missing}" if missing else ""


CHECKS: Mapping[str, Callable[[Sequence[str], Expected, set[str], str], str]] = {
    "number": _number,
    "names": _names,
    "name": _name,
    "mapping": _mapping,
    "text": _text,
    "healthy": _healthy,
    "boolean": _boolean,
    "suggestion": _suggestion,
}


def run(folder: Path, asked: Sequence[ExactQuestion] | None = None) -> Iterator[Scored]:
    """Build the cluster in `folder`, ask everything, judge."""
    with on_cluster(folder) as (runtime, files):
        right = {**expected(files), **{name: answer(files) for name, answer in paraphrases.ANSWERS.items()}}
        yield from score(runtime, files, asked or questions(), right)


@contextmanager
def on_cluster(folder: Path) -> Iterator[tuple[Runtime, Files]]:
    """The product on the questions' cluster, built in `folder`, and its raw files."""
    replay = cluster.build(folder / "replay")
    with opened(folder, replay) as runtime:
        yield runtime, Files(replay)


def requests(folder: Path, asked: Sequence[ExactQuestion]) -> list[RequestCost]:
    """What each question takes of the cluster, each asked of a snapshot of its own."""
    with on_cluster(folder) as (runtime, _):
        return list(costs(*counted(runtime, ASKER), [question.ask for question in asked]))


@click.command("questions")
@click.argument("name", type=click.Choice(["questions", "paraphrases"]), default="questions")
@click.option("--requests", "only_costs", is_flag=True, help="Print what each question takes of the cluster.")
@click.option("--paths", is_flag=True, help="With --requests: each request's path too.")
@scored({"": 1.0})
def main(name: str, only_costs: bool, paths: bool) -> Iterator[Scored | str]:
    """Ask the exact questions, or the same kinds of question in other words."""
    asked = questions(HERE / f"{name}.yaml")
    with tempfile.TemporaryDirectory() as folder:
        if only_costs:
            yield from _costs(requests(Path(folder), asked), paths=paths)
        else:
            yield from run(Path(folder), asked)


def _costs(costs: Sequence[RequestCost], *, paths: bool) -> Iterator[str]:
    yield "requests      bytes  question"
    for one in costs:
        yield f"{one.objects:8} {one.bytes:10}  {one.ask}"
        yield from (f"{'':20}{path}" for path in one.paths if paths)
    few, most = sum(one.objects <= FEW for one in costs), max(one.objects for one in costs)
    yield f"{few} of {len(costs)} take at most {FEW} requests; the most is {most}"
