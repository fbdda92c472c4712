"""The row that a run writes: what was measured, on which commit, and how far the figure can be trusted.

The committed rows are in `evals/results/SUITE.jsonl`, one JSON object a line, oldest first.
"""

from __future__ import annotations

import math
import os
import platform
from collections.abc import Iterable
from pathlib import Path

from pydantic import Field

from evals.commits import find_release
from interlock.core.strict_model import StrictModel

BUILT_IN = "built-in"
UNRELEASED = "unreleased"
VERSION_BY_RELEASE = {
    "35b23e1a": "0.1.0",
    "10d21f2b": "0.1.0",
    "82ca05ea": "0.1.0",
    "140b97ea": "0.2.0",
    "9d8add9e": "0.3.0",
}
"""The releases that rows name by their commit. Later rows name the version."""
Z_95 = 1.96
GROWTH_OF_INPUT = 10


class Counts(StrictModel):
    """How many answers had each outcome. An `unjudged` answer still needs a reader."""

    right: int = 0
    partly: int = 0
    wrong: int = 0
    abstained: int = 0
    unjudged: int = 0

    @property
    def total(self) -> int:
        """The number of cases."""
        return self.right + self.partly + self.wrong + self.abstained + self.unjudged

    @property
    def interval(self) -> tuple[float, float] | None:
        """Wilson's 95 % interval of the share that is right; None while answers are unjudged."""
        if not self.total or self.unjudged:
            return None
        share, spread = self.right / self.total, Z_95**2 / self.total
        middle = share + spread / 2
        half = math.sqrt(spread * (share * (1 - share) + spread / 4))
        return abs(round((middle - half) / (1 + spread), 3)), round((middle + half) / (1 + spread), 3)


def pooled(counts: Iterable[Counts]) -> Counts:
    """The sum of several runs."""
    runs = [each.model_dump() for each in counts]
    return Counts(**{name: sum(run[name] for run in runs) for name in Counts.model_fields})


class Measurement(StrictModel):
    """One figure of a bench or proof, with its target."""

    name: str
    value: float
    unit: str
    target: str
    holds: bool
    peer: str = ""


class Timing(StrictModel):
    """One line of the bench's table, in CPU seconds. A wrong answer has no time. The peer had the tenfold input."""

    feature: str
    interface: str
    usual_input: str
    usual_seconds: float | None
    tenfold_seconds: float | None
    peer: str
    peer_seconds: float

    @property
    def growth(self) -> float | None:
        if self.usual_seconds is None or self.tenfold_seconds is None:
            return None
        return self.tenfold_seconds / self.usual_seconds

    @property
    def holds(self) -> bool:
        """Both answers are right, and the cost grows no faster than the input."""
        return self.growth is not None and self.growth <= GROWTH_OF_INPUT


class Row(StrictModel):
    """One run of a suite, bench or proof."""

    suite: str
    cases: str = Field(default="", description="Which of the suite's cases were asked.")
    arguments: tuple[str, ...] = ()
    commit: str = Field(description="Of the product that answered; `+` marks uncommitted changes.")
    release: str = Field(default="", description="The first release that holds that commit.")
    date: str
    machine: str
    model: str = BUILT_IN
    counts: Counts | None = None
    interval: tuple[float, float] | None = None
    unseen: bool = Field(default=False, description="Nobody had used these cases to develop that commit.")
    written_by: str = ""
    judged_by: str = ""
    figures: tuple[Measurement, ...] = ()
    timings: tuple[Timing, ...] = ()
    passed: bool | None = Field(
        default=None, description="A bench or proof ended with 0 and met its targets."
    )
    seconds: float | None = None
    note: str = Field(default="", description="What else a reader of the figures has to know.")

    @property
    def version(self) -> str:
        """The first version that holds the measured commit."""
        release = self.commit if self.commit in VERSION_BY_RELEASE else self.release
        return VERSION_BY_RELEASE.get(release, release) or UNRELEASED

    def line(self) -> str:
        """The row as one line of JSON, without empty fields."""
        empty = {name for name, value in self if value in (None, "", ())}
        return self.model_dump_json(exclude=empty)


def machine() -> str:
    """This machine, without its name."""
    return f"{platform.machine()}, {os.cpu_count()} cores, Python {platform.python_version()}"


def append_row(row: Row, folder: Path) -> Path:
    """Add a row to its suite's file in `folder`, with the release of its commit, and return that file."""
    release = row.release or find_release(row.commit)
    row = row.model_copy(update={"release": release})
    folder.mkdir(parents=True, exist_ok=True)
    path = folder / f"{row.suite}.jsonl"
    with path.open("a", encoding="utf-8") as file:
        file.write(row.line() + "\n")
    return path


def read_rows(folder: Path) -> list[Row]:
    """All rows in `folder`, by suite and then in the order in which they were written."""
    return [
        Row.model_validate_json(line)
        for path in sorted(folder.glob("*.jsonl"))
        for line in path.read_text(encoding="utf-8").splitlines()
    ]
