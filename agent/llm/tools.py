"""Defines what the agent graph needs beyond the registry's tools."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

from interlock.core.evidence.model import Evidence
from interlock.core.messaging.events import Event
from interlock.tools.tool import Args


@dataclass(frozen=True)
class ToolArtifact:
    """The evidence attached to a tool message, with its display id."""

    display_id: str
    evidence: Evidence


@dataclass(frozen=True)
class CompositeTool:
    """A tool that makes several reads in one round. Each read passes the tool runner, and is evidence of its own.

    `run` gets the validated arguments and a receiver of progress events, and returns the text for the model.
    """

    name: str
    description: str
    args: type[Args]
    run: Callable[[Any, Callable[[Event], None]], str]
