"""Defines the state machine of a change: which event leads from which state to which.

This module is pure; the change store persists the state.

Guarantee: only the transitions in the table can happen. No transition leads back to APPROVED from CLAIMED or
a later state, so a digest is claimed only once.

`resume` continues work that an executor left unfinished. It continues a run of steps from the run's journal,
or verifies an effect that was found. `reopen` follows when an approver joins the requesters.
"""

from __future__ import annotations

from collections.abc import Mapping
from typing import Literal, get_args

from interlock.core.errors import InterlockError

State = Literal[
    "REQUESTED",
    "PROPOSED",
    "APPROVED",
    "CLAIMED",
    "SUCCEEDED",
    "FAILED",
    "OUTCOME_UNKNOWN",
    "DENIED",
    "EXPIRED",
    "REVOKED",
    "STALE",
]
Event = Literal[
    "propose",
    "refuse",
    "vote",
    "approve",
    "deny",
    "expire",
    "revoke",
    "stale",
    "claim",
    "succeed",
    "fail",
    "lose",
    "resume",
    "reopen",
]
STATES: tuple[State, ...] = get_args(State)
EVENTS: tuple[Event, ...] = get_args(Event)
OPEN_STATES: frozenset[State] = frozenset({"REQUESTED", "PROPOSED", "APPROVED"})
"""The states from which a change can still be executed."""
TRANSITIONS: Mapping[tuple[State, Event], State] = {
    ("REQUESTED", "propose"): "PROPOSED",
    ("REQUESTED", "refuse"): "DENIED",
    ("REQUESTED", "expire"): "EXPIRED",
    ("REQUESTED", "revoke"): "REVOKED",
    ("PROPOSED", "vote"): "PROPOSED",
    ("PROPOSED", "approve"): "APPROVED",
    ("PROPOSED", "deny"): "DENIED",
    ("PROPOSED", "expire"): "EXPIRED",
    ("PROPOSED", "revoke"): "REVOKED",
    ("PROPOSED", "stale"): "STALE",
    ("APPROVED", "reopen"): "PROPOSED",
    ("APPROVED", "claim"): "CLAIMED",
    ("APPROVED", "deny"): "DENIED",
    ("APPROVED", "expire"): "EXPIRED",
    ("APPROVED", "revoke"): "REVOKED",
    ("APPROVED", "stale"): "STALE",
    ("CLAIMED", "succeed"): "SUCCEEDED",
    ("CLAIMED", "fail"): "FAILED",
    ("CLAIMED", "stale"): "STALE",
    ("CLAIMED", "lose"): "OUTCOME_UNKNOWN",
    ("OUTCOME_UNKNOWN", "succeed"): "SUCCEEDED",
    ("OUTCOME_UNKNOWN", "fail"): "FAILED",
    ("OUTCOME_UNKNOWN", "resume"): "CLAIMED",
}


class TransitionNotAllowed(InterlockError):
    """The event is not allowed in the current state of the change."""

    def __init__(self, state: State, event: Event) -> None:
        super().__init__(
            f"the change is {state}: it cannot {_EVENT_PHRASES[event]} now",
            hint="its history says what became of it: interlock history ID",
        )
        self.state = state


_EVENT_PHRASES: Mapping[Event, str] = {
    "propose": "be proposed",
    "refuse": "be refused",
    "vote": "be decided",
    "approve": "be approved",
    "deny": "be denied",
    "expire": "expire",
    "revoke": "be revoked",
    "stale": "become stale",
    "claim": "be executed",
    "succeed": "succeed",
    "fail": "fail",
    "lose": "be lost",
    "resume": "be gone on with",
    "reopen": "be reopened",
}


def get_next_state(state: State, event: Event) -> State:
    """Return the state that a change enters when `event` happens in `state`.

    Raises TransitionNotAllowed if the event is not allowed in that state.
    """
    try:
        return TRANSITIONS[state, event]
    except KeyError:
        raise TransitionNotAllowed(state, event) from None


def has_ended_without_write(state: State, outcome: object) -> bool:
    """Return whether a change with this state and stored outcome is known to have changed nothing."""
    if state == "FAILED":
        return isinstance(outcome, dict) and outcome.get("changed") is False
    return state in ("DENIED", "EXPIRED", "REVOKED", "STALE")
