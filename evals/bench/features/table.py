"""The form of the bench's table: inputs, each with the cases that run on it."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from evals.bench.features.site import Site
from evals.bench.features.steps import Step


@dataclass(frozen=True)
class Case:
    """A feature. Each of its `steps` gives a row, and its output must match the pattern `answer`."""

    feature: str
    steps: Sequence[Step[Any]]
    answer: str
    peer: Step[Any]


@dataclass(frozen=True)
class Input:
    """`usual_size` counts the `unit`. The cases run in their order, so a later one finds the caches filled."""

    open_site: Callable[[Path, ExitStack, int], Site]
    usual_size: int
    unit: str
    cases: Sequence[Case]
