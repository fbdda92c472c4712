"""Decides whether a postmortem may repeat what the automatic diagnosis ruled out.

That list depends on the diagnosis's own cause: it sets other findings aside, and a check can miss a fault. So
it counts only if the incident confirmed that cause. Otherwise the real cause may be on it.
"""

from __future__ import annotations

from collections.abc import Sequence
from typing import TYPE_CHECKING

from interlock.agent.answers.offers import Offer, parse_answer_offers
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.core.formats.json_view import JsonView

if TYPE_CHECKING:
    from interlock.agent.incidents.incident import Incident
    from interlock.approvals.state.changes import Change
    from interlock.core.store.conversations import Turn


def list_confirmed_exclusions(
    incident: Incident, triage_turn: Turn, later_turns: Sequence[Turn], changes: Sequence[Change]
) -> list[str]:
    """Return what the triage ruled out, if its own fix alone ended the symptom and no later answer differs."""
    triage_answer = JsonView(triage_turn.answer)
    if incident.fix and incident.fix["source"] != "change":
        return []
    if not _is_ended_by_diagnosed_fix(triage_turn, changes):
        return []
    if any(_may_name_another_cause(JsonView(turn.answer), triage_answer) for turn in later_turns):
        return []
    return list(triage_answer.get_string_list("verdict", "ruled_out"))


def _is_ended_by_diagnosed_fix(triage_turn: Turn, changes: Sequence[Change]) -> bool:
    # Only the diagnosis gives an offer its subjects. A model's own fix may rest on another cause.
    diagnosed_offers = [offer for offer in parse_answer_offers(triage_turn.answer) if offer.subjects]
    executed_changes = [change for change in changes if _may_have_written(change)]
    if not executed_changes:
        return False
    return all(
        _has_ended_symptom(change) and _is_offered(change, diagnosed_offers) for change in executed_changes
    )


def _may_have_written(change: Change) -> bool:
    if change.outcome:
        return change.outcome.changed is not False
    return change.state in ("CLAIMED", "OUTCOME_UNKNOWN")


def _has_ended_symptom(change: Change) -> bool:
    return change.follow_up is not None and change.follow_up.stage in ("gone", "held")


def _is_offered(change: Change, offers: Sequence[Offer]) -> bool:
    return any(offer.action == change.action and offer.args == change.args for offer in offers)


def _may_name_another_cause(answer: JsonView, triage_answer: JsonView) -> bool:
    if answer.get_text("mode") != BUILT_IN_MODEL:  # prose cannot be compared with a diagnosis
        return True
    if answer.get_text("verdict", "state") != "active":
        return False
    if answer.get_text("verdict", "category") != triage_answer.get_text("verdict", "category"):
        return True
    return not set(answer.get_string_list("about")).issubset(triage_answer.get_string_list("about"))
