"""Tells the tools that read Interlock's own records who gets their result."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.intake.model import Question
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.models import TurnModels


@dataclass(frozen=True)
class RecordBackend:
    """Only a tool call within a turn has this backend."""

    question: Question
    models: TurnModels
    origin_tracker: OriginTracker
    destination: Destination
