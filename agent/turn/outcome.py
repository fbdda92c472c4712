"""Holds what a language model, the fixed report or a note command replied."""

from __future__ import annotations

from dataclasses import dataclass, field

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.tools.analysis.fleet.report import FleetReport


@dataclass(frozen=True)
class Outcome:
    """`mode` names the reply's author. `single_cluster` is the cluster that the reply is about, or ''."""

    reply: CheckedReply
    single_cluster: str
    mode: str = BUILT_IN_MODEL
    fleet_report: FleetReport | None = None
    named_series: dict[str, str] = field(default_factory=dict)
    step_marks: set[str] = field(default_factory=set)
    revises_finding: bool = False

    @property
    def is_from_model(self) -> bool:
        return self.mode != BUILT_IN_MODEL
