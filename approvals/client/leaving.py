"""Lets a person who joined a colleague's request leave it, without ending it for the others.

Threat: somebody asks for a change, leaves, and then signs it as "somebody else".
Mechanism: leaving is only an event in the history, which no check of a signature reads.
Guarantee: the requesters on the sealed card, the votes and the state stay as they are.
"""

from __future__ import annotations

from contextlib import suppress

from interlock.approvals.gate.proposal import parse_stored_request
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.states import OPEN_STATES
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.core.errors import PolicyDenied


def can_only_leave(
    change_store: ChangeStore, row: ChangeRow, person_id: str, effective_policy: EffectivePolicy
) -> bool:
    """Return whether the change is open, and this person joined it after somebody else had requested it."""
    request = parse_stored_request(row.request)
    own_ids = effective_policy.collect_linked_ids(person_id)
    first_ids = effective_policy.collect_linked_ids(request.requester, *request.own_aliases)
    if row.state not in OPEN_STATES or own_ids & first_ids:
        return False
    joiner_ids = {entry.principal for entry in change_store.read_history(row.id) if entry.event == "join"}
    with suppress(PolicyDenied):  # It has no proposal yet.
        joiner_ids.update(row.load_proposal().joiners)
    # The chat's role can add events, which must not take an approver's Cancel away.
    return bool(own_ids & effective_policy.collect_linked_ids(*joiner_ids.intersection(request.requesters)))
