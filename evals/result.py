"""How a running suite, bench or proof hands its result to the command that writes the row."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from contextvars import ContextVar
from dataclasses import dataclass, field

from evals.rows import BUILT_IN, Counts, Measurement, Timing


@dataclass
class RunResult:
    """What a run knows about itself. Empty fields are filled from the table of suites and this checkout."""

    counts: Counts | None = None
    figures: list[Measurement] = field(default_factory=list)
    timings: list[Timing] = field(default_factory=list)
    cases: str = ""
    unseen: bool = False
    model: str = BUILT_IN
    commit: str = ""


_CURRENT: ContextVar[RunResult | None] = ContextVar("result", default=None)


def current_result() -> RunResult:
    """The result of the run in progress. Outside `python -m evals run` nobody reads it."""
    return _CURRENT.get() or RunResult()


@contextmanager
def collecting() -> Iterator[RunResult]:
    """Collect the result of what runs inside."""
    result = RunResult()
    token = _CURRENT.set(result)
    try:
        yield result
    finally:
        _CURRENT.reset(token)
