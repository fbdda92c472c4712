"""Builds what somebody sees of a change that they may request or cancel, but not read.

Threat: a field that was read from a cluster or a repository, such as an earlier value, reaches such a person.
Mechanism: the outline is built anew from the fields that this module names, and nothing else is copied.
Guarantee: a new field of a change, card, outcome, decision or ending is hidden until it is added here.
"""

from __future__ import annotations

from interlock.approvals.gate.decisions import Decision
from interlock.approvals.gate.endings import Ending
from interlock.approvals.record.card import Card
from interlock.approvals.record.changes import HIDDEN_REASON_NOTICE, Change
from interlock.approvals.record.outcome import Outcome

UNREADABLE_NOTE = "the details are left out: you may not read every namespace and source of this change"
FOREIGN_CHANGE_NAME = "another change"


def build_change_outline(change: Change, *, is_requester: bool) -> Change:
    """Return the state, risk and quorum of a change. Its requester also gets back what they wrote."""
    target = change.target if is_requester else ""
    return Change(
        id=change.id,
        state=change.state,
        action=change.action,
        args=change.args if is_requester else {},
        cluster=change.cluster,
        namespace=change.namespace,
        target=target,
        requesters=change.requesters,
        automated=change.automated,
        surface=change.surface,
        conversation=change.conversation,
        reason=change.reason if is_requester else HIDDEN_REASON_NOTICE,
        is_reason_hidden=change.is_reason_hidden or not is_requester,
        break_glass=change.break_glass,
        requested_at=change.requested_at,
        digest=change.digest,
        expires_at=change.expires_at,
        card=_outline_card(change.card, target) if change.card else None,
        decisions=tuple(map(_outline_decision, change.decisions)),
        note=UNREADABLE_NOTE,
        outcome=_outline_outcome(change.outcome) if change.outcome else None,
        ending=_outline_ending(change.ending) if change.ending else None,
        stopped_by=change.stopped_by,
        cancelled_by=change.cancelled_by,
        is_held=change.is_held,
        left_by=change.left_by,
        is_scheduled=change.is_scheduled,
        ended_by=change.ended_by,
    )


def _outline_card(card: Card, target: str) -> Card:
    return Card(
        title=card.title,
        target=target,
        risk=card.risk,
        source=card.source,
        requesters=card.requesters,
        automated=card.automated,
        break_glass=card.break_glass,
        solo=card.solo,
        quorum=card.quorum,
        need=card.need,
        expires_at=card.expires_at,
        digest=card.digest,
        ends_at=card.ends_at,
        ends_after=card.ends_after,
        # A card cannot be built without these fields, so they stay empty.
        args=(),
        differences=(),
        radius=(),
        owner="",
        warnings=(),
        undone_by="",
    )


def _outline_decision(decision: Decision) -> Decision:
    return Decision(
        change=decision.change,
        digest=decision.digest,
        principal=decision.principal,
        verdict=decision.verdict,
        at=decision.at,
        channel=decision.channel,
        reason="",
        login_at=None,
        acr="",
    )


def _outline_outcome(outcome: Outcome) -> Outcome:
    return Outcome(changed=outcome.changed, verified=outcome.verified, evidence="")


def _outline_ending(ending: Ending) -> Ending:
    return Ending(
        at=ending.at,
        state=ending.state,
        by=FOREIGN_CHANGE_NAME if ending.by else "",
        is_partial=ending.is_partial,
        settlement=ending.settlement,
    )
