"""Defines one line of the report of `interlock doctor`."""

from __future__ import annotations

from dataclasses import dataclass
from typing import Literal

State = Literal["ok", "warn", "fail"]


@dataclass(frozen=True)
class Health:
    """The result of one health check. `hint` is the next step to take, or '' if there is none."""

    name: str
    state: State
    detail: str
    hint: str = ""
    cause: str = ""
    """The kind of failure, as a name from our code. A bug report has it instead of `detail`."""
