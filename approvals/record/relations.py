"""Defines who started a change, and what it says about the changes next to it. None of this authorizes anything."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from pydantic import JsonValue

SCHEDULE_SURFACE = "schedule"
"""The surface of the return that Interlock requests at a change's end."""


@dataclass(frozen=True)
class Starter:
    """Who or what started a change. The schedule has no `principal`."""

    kind: Literal["person", "schedule", "alert", "automation"]
    principal: str = ""


@dataclass(frozen=True)
class EarlierRequest:
    """The request whose writes a change undoes, returns or keeps. Its arguments are redacted."""

    id: str
    action: str
    args: Mapping[str, JsonValue]
    is_undo: bool = False


@dataclass(frozen=True)
class Rerun:
    """A Job that a change runs again, and the change that started that Job, if one did."""

    job: str
    change: str = ""
