"""Closes the open changes that may no longer run: halted, expired, withdrawn, replaced or under other rules."""

from __future__ import annotations

from collections.abc import Callable
from contextlib import suppress
from typing import Any

from pydantic import JsonValue

from interlock.approvals.contract.action import Action
from interlock.approvals.gate.proposal import (
    Proposal,
    parse_stored_request,
)
from interlock.approvals.gate.rules.checks import (
    ProposalInvalid,
    has_same_terms,
    require_requester_still_authorized,
)
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy, PolicyLoader
from interlock.approvals.gate.states import OPEN_STATES, Event, TransitionNotAllowed
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.outcome import CAUSE_FIELD, Cause
from interlock.approvals.record.withdrawals import revoke_withdrawn_changes
from interlock.approvals.registry import find_action
from interlock.core.errors import (
    PolicyDenied,
    Unreachable,
)

SYSTEM_ACTOR = "interlock"
"""The actor that is recorded for a state change that no person made."""


def close_invalid_changes(change_store: ChangeStore, load_policy: PolicyLoader) -> int:
    """Return the number of closed changes. Halts and expiries apply also while no policy can be loaded."""
    now = change_store.clock.now()
    closed_count = revoke_open_changes_if_halted(change_store) + _close_matching_changes(
        change_store, "expire", "its time is over", lambda row: row.expires_at <= now
    )
    closed_count += revoke_withdrawn_changes(change_store)
    effective_policy = load_policy()
    closed_count += _close_matching_changes(
        change_store,
        "revoke",
        change_store.add_restart_advice("the policy changed after this was proposed"),
        lambda row: bool(row.proposal) and _has_other_terms(row, effective_policy),
    )
    return closed_count + _close_matching_changes(
        change_store,
        "revoke",
        change_store.add_restart_advice("the person who first asked for it may no longer do so"),
        lambda row: bool(row.proposal) and _has_lost_requester(row, effective_policy),
    )


def revoke_open_changes_if_halted(change_store: ChangeStore) -> int:
    """Revoke every open change if a halt is active, no matter who set it.

    Return the number of revoked changes.
    """
    halt_reason = change_store.read_halt_reason()
    return revoke_open_changes(change_store, f"halted: {halt_reason}", cause="halted") if halt_reason else 0


def revoke_open_changes(change_store: ChangeStore, note: str, *, cause: Cause = "other") -> int:
    """Revoke every open change, and return their number."""
    revoked_count = 0
    # Repeat until none is left. A change whose state changed while the pages were read may have been
    # skipped.
    while revoked_in_pass := _close_matching_changes(
        change_store, "revoke", note, lambda row: True, outcome={CAUSE_FIELD: cause}
    ):
        revoked_count += revoked_in_pass
    return revoked_count


def revoke_replaced_proposals(change_store: ChangeStore, proposal: Proposal) -> None:
    """Cancel the open proposals that this one corrects, if the two have a requester in common."""
    action: Action[Any] = find_action(proposal.action)
    digests = action.list_replaced_proposals(action.parse_args(proposal.args))
    if not digests:
        return
    for row in change_store.list_changes_in_states({"PROPOSED", "APPROVED"}):
        if row.digest in digests and _has_common_requester(row, proposal):
            with (
                suppress(TransitionNotAllowed),
                change_store.open_transaction(row.id) as transaction,
            ):
                transaction.apply_transition(
                    "revoke",
                    actor=SYSTEM_ACTOR,
                    note=f"replaced by {proposal.id}",
                    outcome={CAUSE_FIELD: "replaced"},
                )


def _close_matching_changes(
    change_store: ChangeStore,
    event: Event,
    note: str,
    should_close: Callable[[ChangeRow], bool],
    *,
    outcome: JsonValue = None,
) -> int:
    closed_count = 0
    for row in change_store.list_changes_in_states(OPEN_STATES, limit=None):
        if not should_close(row):
            continue
        with change_store.open_transaction(row.id) as transaction:
            # Check again under the row's lock, because the change may have been updated meanwhile.
            if transaction.row.state == row.state and should_close(transaction.row):
                transaction.apply_transition(event, actor=SYSTEM_ACTOR, note=note, outcome=outcome)
                closed_count += 1
    return closed_count


def _has_common_requester(row: ChangeRow, proposal: Proposal) -> bool:
    request = parse_stored_request(row.request)
    return request.requester in proposal.requesters or proposal.requesters[0] in request.requesters


def _has_other_terms(row: ChangeRow, effective_policy: EffectivePolicy) -> bool:
    try:
        proposal = row.load_proposal()
    except PolicyDenied:
        return True
    return proposal.policy != effective_policy.version and not has_same_terms(proposal, effective_policy)


def _has_lost_requester(row: ChangeRow, effective_policy: EffectivePolicy) -> bool:
    try:
        proposal = row.load_proposal()
        if proposal.returns:
            effective_policy = effective_policy.adapt_to_return()
        if proposal.policy != effective_policy.version:
            require_requester_still_authorized(proposal, effective_policy)
    except PolicyDenied, Unreachable:  # The next pass asks again, and so does every vote.
        return False
    except ProposalInvalid:
        return True
    return False
