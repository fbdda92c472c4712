"""Decides whether a postmortem may repeat what the automatic diagnosis ruled out.

That list depends on the diagnosis's own cause: it sets other findings aside, and a check can miss a fault. So
it counts only if the incident confirmed that cause. Otherwise the real cause may be on it.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.offers import Offer
from interlock.agent.incidents.fix import select_changes_before

if TYPE_CHECKING:
    from interlock.agent.answers.turns import Turn
    from interlock.agent.incidents.incident import Incident
    from interlock.approvals.record.changes import Change


def list_confirmed_exclusions(
    incident: Incident, triage_turn: Turn, later_turns: Sequence[Turn], changes: Sequence[Change]
) -> list[str]:
    """Return what the triage ruled out, if only its own fix was changed before the end, and no later answer differs."""
    triage_answer = triage_turn.answer
    if incident.fix and incident.fix["source"] != "change":
        return []
    if not _has_only_diagnosed_changes(triage_turn, changes):
        return []
    if any(_may_name_another_cause(turn.answer, triage_answer) for turn in later_turns):
        return []
    return triage_answer.verdict.ruled_out if triage_answer.verdict else []


def _has_only_diagnosed_changes(triage_turn: Turn, changes: Sequence[Change]) -> bool:
    # Only the diagnosis gives an offer its subjects. A model's own fix may rest on another cause.
    diagnosed_offers = [offer for offer in triage_turn.answer.offers if offer.subjects]
    executed_changes = [change for change in changes if _may_have_written(change)]
    if not executed_changes:
        return False
    return all(
        _is_alone_before_end(change) and _is_offered(change, diagnosed_offers) for change in executed_changes
    )


def _may_have_written(change: Change) -> bool:
    if change.outcome:
        return change.outcome.changed is not False
    return change.state in ("CLAIMED", "OUTCOME_UNKNOWN")


def _is_alone_before_end(change: Change) -> bool:
    follow_up = change.follow_up
    if follow_up is None or follow_up.stage not in ("gone", "held") or follow_up.may_have_foreign_changes:
        return False
    if follow_up.first_bad_verdict_at:
        return False
    return follow_up.symptom_ended_at is None or bool(
        select_changes_before([change], follow_up.symptom_ended_at)
    )


def _is_offered(change: Change, offers: Sequence[Offer]) -> bool:
    return any(offer.action == change.action and offer.args == change.args for offer in offers)


def _may_name_another_cause(answer: Answer, triage_answer: Answer) -> bool:
    if not answer.is_built_in:  # prose cannot be compared with a diagnosis
        return True
    if answer.verdict is None or answer.verdict.state != "active":
        return False
    if triage_answer.verdict is None or answer.verdict.category != triage_answer.verdict.category:
        return True
    return not set(answer.about).issubset(triage_answer.about)
