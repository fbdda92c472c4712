"""Finds the people whose request for an equal change was denied within the last day.

Threat: a person's request is denied, a colleague files it again, and that person approves their own wish.
Mechanism: the new proposal signs their ids. Only authors count, so the bar does not spread from request to request.
A barred person can still deny or request the change.

Solo mode and a requester's own approval under the night rule are not affected.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime

from pydantic import JsonValue
from sqlalchemy import bindparam, select

from interlock.approvals.gate.proposal import (
    ChangeRequest,
    Proposal,
    parse_and_verify_proposal,
    parse_stored_request,
)
from interlock.approvals.gate.store import ChangeStore
from interlock.approvals.gate.targets import (
    RECORD_PERIOD,
    Operation,
    list_operations,
    list_requested_operations,
)
from interlock.approvals.registry import find_action
from interlock.approvals.sequences.arguments import APPLY_ACTION, SequenceArgs, parse_steps
from interlock.core.clock import format_stored_time
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import parse_json_or_none, view_json
from interlock.core.store.tables import change

INCIDENTAL_ARGS = {"parameters", "seen_at", "seen_target", "bound_to"}
"""Equal requests may differ in these. A task's parameters are part of its target."""
_SELECT_DENIED_PROPOSALS = select(change.c.request, change.c.proposal, change.c.digest).where(
    change.c.cluster == bindparam("cluster"),
    change.c.namespace.in_(bindparam("namespaces", expanding=True)),
    change.c.requested_at >= bindparam("since"),
    change.c.state == "DENIED",
    change.c.digest != "",  # A request that the preview refused is DENIED too, but has no digest.
)


def list_earlier_authors(
    change_store: ChangeStore, request: ChangeRequest, proposal: Proposal
) -> tuple[str, ...]:
    """Return the authors of denied requests with an equal step or an equal difference."""
    if proposal.solo:
        return ()
    steps = _list_comparable_steps(request, proposal.args, proposal.made_at)
    namespaces = {"", *(operation.target.namespace for operation, _ in steps)}
    parameters = {
        "cluster": proposal.target.cluster,
        "namespaces": list(namespaces),
        "since": format_stored_time(proposal.made_at - RECORD_PERIOD),
    }
    with change_store.store.read() as connection:
        rows = connection.execute(_SELECT_DENIED_PROPOSALS, parameters).all()
    known_ids = set(proposal.requesters)
    for row in rows:
        with suppress(BadInput, PolicyDenied):  # Anyone who can insert rows can store any content.
            earlier_request = parse_stored_request(row.request)
            if known_ids.issuperset(earlier_request.authors):
                continue
            signed_args = view_json(parse_json_or_none(bytes(row.proposal or b""))).get_child("args").raw
            earlier_steps = _list_comparable_steps(earlier_request, signed_args, proposal.made_at)
            has_equal_step = any(step in steps for step in earlier_steps)
            if has_equal_step or _has_same_difference(proposal, bytes(row.proposal or b""), row.digest):
                known_ids.update(filter(str.isprintable, earlier_request.authors))
    return tuple(sorted(known_ids.difference(proposal.requesters)))


def _list_comparable_steps(
    request: ChangeRequest, signed_args: Mapping[str, JsonValue], now: datetime
) -> list[tuple[Operation, JsonValue]]:
    action = find_action(request.action)
    raw_args = (
        signed_args if request.action == APPLY_ACTION else request.args
    )  # Its request has no steps yet.
    args = action.resolve_time_args(action.parse_args(raw_args), now)
    step_args = [step.args for step in parse_steps(args)] if isinstance(args, SequenceArgs) else [args]
    documents = [arguments.model_dump(exclude={*INCIDENTAL_ARGS, "until"}) for arguments in step_args]
    return list(zip(list_requested_operations(request.action, args), documents, strict=True))


def _has_same_difference(proposal: Proposal, document: bytes, digest: str) -> bool:
    if proposal.diff.encode() not in document:  # This saves parsing most proposals.
        return False
    earlier_proposal = parse_and_verify_proposal(document, digest)
    earlier_targets = {operation.target for operation in list_operations(earlier_proposal)}
    targets = {operation.target for operation in list_operations(proposal)}
    return earlier_proposal.diff == proposal.diff and earlier_targets == targets
