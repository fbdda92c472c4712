"""Links a change and its undo, for display. A link authorizes nothing.

Threat: a request calls itself an undo, to persuade its approvers.
Mechanism: a link counts only if the request is exactly the undo that the executor stored for that change.
"""

from __future__ import annotations

from collections.abc import Mapping
from contextlib import suppress
from datetime import datetime

from pydantic import JsonValue
from sqlalchemy import Text, bindparam, cast, select

from interlock.approvals.contract.model import BINDING_ARG, UndoRequest, WriteIntent
from interlock.approvals.contract.undo_binding import bind_undo_request
from interlock.approvals.gate.proposal import ChangeRequest, parse_and_verify_proposal, parse_stored_request
from interlock.approvals.gate.store import ChangeRow, ChangeStore, parse_write_intent
from interlock.approvals.registry import find_action
from interlock.core.clock import format_stored_time
from interlock.core.errors import BadInput, NotFound, PolicyDenied
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.store.tables import change

WIDER_UNDO_FIELD = "wider_inverse"
"""The key in a stored outcome of the undo that still has the fields which later changes have set for good."""
_INVALID_ROW_ERRORS = (BadInput, NotFound, PolicyDenied, ValueError)
_MAX_SEARCHED_CHANGES = 200
_SELECT_NEWEST_OUTCOMES = (
    select(change.c.id, change.c.outcome)
    .where(change.c.state.in_(("SUCCEEDED", "FAILED")), change.c.cluster == bindparam("cluster"))
    .order_by(change.c.requested_at.desc())
    .limit(_MAX_SEARCHED_CHANGES)
)


def find_undone_change(change_store: ChangeStore, request: ChangeRequest, cluster: str) -> str:
    """Return the id of the newest executed change that a new request takes back, or ''."""
    with change_store.store.read() as connection:
        rows = connection.execute(_SELECT_NEWEST_OUTCOMES, {"cluster": cluster}).all()
    for row in rows:
        has_same_action = view_json(row.outcome).get_text("inverse", "action") == request.action
        if has_same_action and is_undo_of(change_store, request, row.id):
            return str(row.id)
    return ""


def list_claimed_originals(change_store: ChangeStore, since: datetime) -> set[str]:
    """Return the ids that finished changes claim to undo. No other change of that time has an undo chain."""
    query = select(change.c.request).where(
        change.c.state == "SUCCEEDED",
        change.c.requested_at >= format_stored_time(since),
        cast(change.c.request, Text).contains('"undoes"'),
    )
    with change_store.store.read() as connection:
        return {view_json(request).get_text("undoes") for request in connection.scalars(query)}


def list_undo_chain(change_store: ChangeStore, row: ChangeRow) -> list[str]:
    """Return the ids of a change's undo, of that undo's undo, and so on. An even number leaves it in effect."""
    undo_ids: list[str] = []
    while (undo_id := _find_finished_undo(change_store, row)) and undo_id not in undo_ids:
        undo_ids.append(undo_id)
        try:
            row = change_store.read_row(undo_id)
        except _INVALID_ROW_ERRORS:
            break
    return undo_ids


def _find_finished_undo(change_store: ChangeStore, row: ChangeRow) -> str:
    """Return the id of the change that has taken this one back, or ''. An open pull request has not."""
    query = select(change.c.id, change.c.request, change.c.outcome).where(
        change.c.state == "SUCCEEDED",
        change.c.requested_at >= format_stored_time(row.requested_at),
        cast(change.c.request, Text).contains(row.id, autoescape=True),
    )
    with change_store.store.read() as connection:
        later_rows = connection.execute(query).all()
    for later_row in later_rows:
        with suppress(BadInput):
            request = parse_stored_request(later_row.request)
            is_waiting = view_json(later_row.outcome).get_text("pull_request", "state") == "open"
            if request.undoes == row.id and not is_waiting and is_undo_of(change_store, request, row.id):
                return str(later_row.id)
    return ""


def is_undo_of(change_store: ChangeStore, request: ChangeRequest, change_id: str) -> bool:
    with suppress(*_INVALID_ROW_ERRORS):
        row = change_store.read_row(change_id)
        undos = (load_bound_undo_request(row, parse_write_intent(row.intent)), parse_wider_undo(row))
        has_changed = bool(view_json(row.outcome).get_bool("changed"))
        return has_changed and any(undo and _has_same_args(undo, request) for undo in undos)
    return False


def _has_same_args(undo: UndoRequest, request: ChangeRequest) -> bool:
    if undo.action != request.action:
        return False
    parse_args = find_action(request.action).parse_args
    undo_args = parse_args(omit_copied_args(request.action, undo.args))
    return bool(undo_args == parse_args(omit_copied_args(request.action, request.args)))


def parse_wider_undo(row: ChangeRow) -> UndoRequest | None:
    undo = view_json(row.outcome).get_child(WIDER_UNDO_FIELD)
    if not undo.get_text("action"):
        return None
    return UndoRequest(undo.get_text("action"), undo.get_child("args").raw, undo.get_text("reason"))


def omit_copied_args(action: str, args: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
    """Return the arguments without those that `request_change` reads itself."""
    copied_name = {"restore-version": "content", "run-task": "seen_target"}.get(action)
    given_args = {name: value for name, value in args.items() if name != copied_name}
    if action == "steps":
        given_args["steps"] = [
            {**step.raw, "args": omit_copied_args(step.get_text("action"), step.get_child("args").raw)}
            for step in JsonView(args).get_children("steps")
        ]
    return given_args


def load_bound_undo_request(row: ChangeRow, intent: WriteIntent) -> UndoRequest:
    """Return the stored undo. Earlier releases stored it without its object, which the proposal names."""
    if BINDING_ARG in intent.inverse.args:
        return intent.inverse
    proposal = parse_and_verify_proposal(row.proposal, row.digest)
    if intent.verb == "create" and proposal.action != "create-object":
        return intent.inverse
    return bind_undo_request(
        intent.inverse, intent.verb, uid=proposal.preconditions.uid, digest=intent.digest
    )
