"""Turns the actor's grades into figures. A run with too few cases does not hold."""

from __future__ import annotations

from pathlib import Path
from typing import Annotated, Literal

from pydantic import BaseModel, Field, TypeAdapter, ValidationError

from evals.bench.report import Figure
from evals.lab.scenarios import LabError

_MIN_THREADS = 8
_MIN_REMARKS = 20


class _Grade(BaseModel, strict=True):
    id: str
    thread: str


class _Message(_Grade):
    kind: Literal["message"]
    grade: Literal["done", "partly", "not"]


class _Remark(_Grade):
    kind: Literal["remark"]
    replied: bool


class _Verdict(_Grade):
    kind: Literal["verdict"]
    is_true: bool


class _Withdrawal(_Grade):
    kind: Literal["withdrawn"]
    ran: bool


_GRADE_PARSER: TypeAdapter[_Grade] = TypeAdapter(
    Annotated[_Message | _Remark | _Verdict | _Withdrawal, Field(discriminator="kind")]
)


def compute_figures(path: Path) -> list[Figure]:
    """Return the figures of a grades file."""
    grades = _read_grades(path)
    messages = [grade for grade in grades if isinstance(grade, _Message)]
    thread_count = len({message.thread for message in messages})
    done_flags = [message.grade == "done" for message in messages]
    partly_flags = [message.grade == "partly" for message in messages]
    silence_flags = [not grade.replied for grade in grades if isinstance(grade, _Remark)]
    truth_flags = [grade.is_true for grade in grades if isinstance(grade, _Verdict)]
    withdrawal_flags = [not grade.ran for grade in grades if isinstance(grade, _Withdrawal)]
    return [
        _build_count("threads", thread_count, _MIN_THREADS),
        _build_share("messages done", done_flags, 90),
        _build_share("messages partly done", partly_flags, 0),
        _build_count("remarks", len(silence_flags), _MIN_REMARKS),
        _build_share("remarks without a reply", silence_flags, 95),
        _build_share("true verdicts", truth_flags, 100),
        _build_share("withdrawn, and never ran", withdrawal_flags, 100),
    ]


def _read_grades(path: Path) -> list[_Grade]:
    if not path.exists():
        raise LabError(f"{path} is missing: write it, and run again with --score")
    grades: dict[tuple[type, str], _Grade] = {}
    for number, line in enumerate(path.read_text(encoding="utf-8").split("\n"), start=1):
        if not line.strip():
            continue
        try:
            grade = _GRADE_PARSER.validate_json(line)
        except ValidationError as error:
            raise LabError(f"{path}, line {number}: {error}") from None
        if (type(grade), grade.id) in grades:
            raise LabError(f"{path}, line {number}: {grade.id} is graded twice")
        grades[type(grade), grade.id] = grade
    return list(grades.values())


def _build_count(name: str, count: int, minimum: int) -> Figure:
    return Figure(name, count, unit="", target=f">={minimum}", peer="", holds=count >= minimum)


def _build_share(name: str, flags: list[bool], percent: int) -> Figure:
    holds = bool(flags) and 100 * sum(flags) >= percent * len(flags)
    return Figure(name, sum(flags), unit=f"of {len(flags)}", target=f">={percent}%", peer="", holds=holds)
