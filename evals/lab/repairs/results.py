"""The record of one attempt to end a fault, and the figures of a run."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, field
from statistics import median

from evals.bench.report import Figure

_SUCCESS_STAGES = ("gone", "held")
_MOST_MESSAGES = 3


@dataclass
class Attempt:
    """What came of one question or alert. `stages` are the follow-up's; `problem` says why the attempt stopped early.

    `people_count` includes the requester. `next_upgrade` is "succeeds" or Helm's error, for an ended fault of a release.
    """

    scenario: str
    is_useless: bool = False
    actions: list[str] = field(default_factory=list)
    state: str = ""
    stages: list[str] = field(default_factory=list)
    people_count: int = 1
    message_count: int = 0
    has_ended: bool = False
    regressions: list[str] = field(default_factory=list)
    next_upgrade: str = ""
    problem: str = ""

    @property
    def verdict(self) -> str:
        return self.stages[-1] if self.stages else ""

    @property
    def is_verdict_right(self) -> bool:
        """Whether the follow-up says what the scenario's check says. "Cannot tell" and silence do not."""
        if self.has_ended:
            return self.verdict in _SUCCESS_STAGES
        return self.verdict == "not_helped"

    @property
    def is_verdict_false(self) -> bool:
        """Whether the follow-up says the opposite of the scenario's check."""
        if self.has_ended:
            return self.verdict == "not_helped"
        return self.verdict in _SUCCESS_STAGES


def compute_figures(attempts: Sequence[Attempt], *, is_night: bool = False) -> list[Figure]:
    """Count a run. A fault that did not set in or got no offer counts as not ended."""
    fixes = [attempt for attempt in attempts if not attempt.is_useless]
    useless_changes = [attempt for attempt in attempts if attempt.is_useless]
    made_fixes = [fix for fix in fixes if fix.state in ("SUCCEEDED", "FAILED")]
    ended_fixes = [fix for fix in made_fixes if fix.has_ended]
    people_name, most_people, least_share = ("one person", 1, 1.0) if is_night else ("two people", 2, 0.75)
    small_team_outcomes = [fix in ended_fixes and fix.people_count <= most_people for fix in fixes]
    upgrade_outcomes = [fix.next_upgrade == "succeeds" for fix in fixes if fix.next_upgrade]
    outcomes_and_shares = {
        "ended with one button": ([fix in ended_fixes for fix in fixes], 0.8),
        f"ended by at most {people_name}": (small_team_outcomes, least_share),
        "not worse": ([not fix.regressions for fix in fixes], 1),
        "no false verdict": ([not fix.is_verdict_false for fix in made_fixes], 1),
        "follow-up agrees, fixes made": ([fix.is_verdict_right for fix in made_fixes], 0.9),
        "the next helm upgrade succeeds": (upgrade_outcomes, 1),
        "useless: never a success": (["gone" not in change.stages for change in useless_changes], 1),
        "useless: did not help": ([change.verdict == "not_helped" for change in useless_changes], 1),
    }
    figures = [
        _count_share(name, outcomes, share)
        for name, (outcomes, share) in outcomes_and_shares.items()
        if outcomes
    ]
    if made_fixes:
        count = median(fix.message_count for fix in made_fixes)
        figures.append(
            Figure("channel messages", count, "median", f"<={_MOST_MESSAGES}", "", count <= _MOST_MESSAGES)
        )
    return figures


def _count_share(name: str, outcomes: Sequence[bool], least_share: float) -> Figure:
    return Figure(
        name=name,
        value=sum(outcomes),
        unit=f"of {len(outcomes)}",
        target=f">={least_share:.0%}",
        peer="",
        holds=sum(outcomes) >= least_share * len(outcomes),
    )
