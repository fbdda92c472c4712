"""Turns stored changes into their redacted form for display. It checks only who may see a reason."""

from __future__ import annotations

import json
from collections.abc import Callable, Sequence
from dataclasses import replace
from functools import cache
from typing import Any, cast, get_args

from pydantic import TypeAdapter

from interlock.approvals.clusters.actions.end_change import KEEP_ACTION
from interlock.approvals.contract.action import Action
from interlock.approvals.gate.decisions import SignedDecision, parse_unverified_decision
from interlock.approvals.gate.proposal import ChangeRequest, parse_stored_request
from interlock.approvals.gate.states import OPEN_STATES, has_ended_without_write
from interlock.approvals.gate.store import WITHDRAW_EVENT, ChangeRow, ChangeStore
from interlock.approvals.record.card import parse_stored_card
from interlock.approvals.record.card_restriction import parse_card_restriction
from interlock.approvals.record.changes import HIDDEN_REASON_NOTICE, Change, omit_guarded_args
from interlock.approvals.record.earlier_rows import add_followed_jobs, add_steps_and_jobs, infer_cause
from interlock.approvals.record.follow_ups import FollowUp, FollowUpStore
from interlock.approvals.record.night_approvals import NightApproval, find_night_approval
from interlock.approvals.record.outcome import CAUSE_FIELD, Cause, Outcome
from interlock.approvals.record.related_changes import add_relations
from interlock.approvals.record.sent_writes import SentWrite, list_sent_writes
from interlock.approvals.record.withdrawals import list_leavers
from interlock.approvals.registry import find_action
from interlock.core.clock import parse_time
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.policy.restricted_text import ReaderCheck
from interlock.core.policy.source_access import SourceAccess
from interlock.core.redaction import Redactor


class ChangeReader:
    """Reads changes for display, without checking the reader's permissions."""

    def __init__(
        self, change_store: ChangeStore, redactor: Redactor, can_all_read: ReaderCheck = lambda *_: False
    ) -> None:
        self._can_all_read = can_all_read
        self._change_store = change_store
        self._redactor = redactor

    def get_redacted_change(self, change_id: str) -> Change:
        """Return a change, redacted for display."""
        return self._build_redacted_change(*self._change_store.follow_join(change_id))

    def reveal_reason(self, change: Change, readers: Sequence[Principal]) -> Change:
        """Return the change with its reason as all these readers may see it."""
        if change.restricted_reason is None:
            return change
        reason = change.restricted_reason.reveal(readers, self._can_all_read)
        return replace(change, reason=reason or HIDDEN_REASON_NOTICE, is_reason_hidden=reason is None)

    def _build_redacted_change(
        self,
        row: ChangeRow,
        decisions: Sequence[SignedDecision],
        can_read_source: Callable[[SourceAccess], bool] = lambda _: False,
        *,
        shows_addresses: bool = False,
        may_be_undone: bool = True,
    ) -> Change:
        change = build_displayable_change(row, decisions)
        restriction = parse_card_restriction(row.card)
        if change.card and restriction:
            is_reader = all(map(can_read_source, restriction.sources))
            card = restriction.select_view(change.card, is_reader=is_reader, shows_addresses=shows_addresses)
            change = replace(change, card=card)
        args, _ = self._redactor.clean_value(dict(change.args))
        request = parse_stored_request(row.request)
        change = add_relations(change, row, self._change_store, self._redactor, may_be_undone=may_be_undone)
        writes = self._list_writes(row, change.action)
        return replace(
            change,
            args=args if isinstance(args, dict) else {},
            target=self._redactor.clean_text(change.target),
            writes=writes,
            written_at=writes[0].at if writes else None,
            follow_up=self._load_change_follow_up(change),
            night_approval=self._load_night_approval(change),
            stopped_by=self._find_stopper(row),
            cancelled_by=self._find_canceller(row),
            left_by=list_leavers(self._change_store, row.id) if request.requesters[1:] else (),
        )

    def _list_writes(self, row: ChangeRow, action: str) -> tuple[SentWrite, ...]:
        # A keep writes nothing. Its intent is a copy of the kept change's.
        if row.intent is None or action == KEEP_ACTION or has_ended_without_write(row.state, row.outcome):
            return ()
        with self._change_store.store.read() as connection:
            writes = list_sent_writes(connection, row.id)
        if writes:
            return writes
        # Earlier releases stored only the claim, which came seconds before the first write.
        history = self._change_store.read_history(row.id)
        return tuple(SentWrite(parse_time(entry.at)) for entry in history if entry.event == "claim")[:1]

    def _find_stopper(self, row: ChangeRow) -> str:
        if row.state != "FAILED":
            return ""
        history = self._change_store.read_history(row.id)
        withdrawer_ids = (entry.principal for entry in history if entry.event == WITHDRAW_EVENT)
        return row.cancelled_by or next(filter(str.isprintable, withdrawer_ids), "")

    def _find_canceller(self, row: ChangeRow) -> str:
        history = self._change_store.read_history(row.id) if row.state in ("REVOKED", *OPEN_STATES) else ()
        actor_ids = (entry.principal for entry in history if entry.event in (WITHDRAW_EVENT, "revoke"))
        return next((id for id in actor_ids if id != "interlock" and id.isprintable()), "")

    def _load_night_approval(self, change: Change) -> NightApproval | None:
        if not any(decision.night_alert for decision in change.decisions):
            return None
        with self._change_store.store.read() as connection:
            approval = find_night_approval(connection, change.id)
        if approval is None:
            return None
        return replace(approval, is_overdue=approval.is_overdue_at(self._change_store.clock.now()))

    def _load_change_follow_up(self, change: Change) -> FollowUp | None:
        """Return the follow-up of an executed change, or None if it is not executed or has no milestone yet.

        The chat side writes follow-ups, so one must not appear next to a change that people are still
        reviewing.
        """
        is_unsettled_task = change.state == "OUTCOME_UNKNOWN" and change.action == "run-task"
        if change.state not in ("SUCCEEDED", "FAILED") and not is_unsettled_task:
            return None
        progress, _ = FollowUpStore(self._change_store.store, self._change_store.clock).get(change.id)
        return add_followed_jobs(progress.to_follow_up()) if progress.milestones else None


def build_displayable_change(row: ChangeRow, decisions: Sequence[SignedDecision]) -> Change:
    """Convert a stored row to a change with unredacted arguments.

    The decisions are not verified, so use the result only for display.

    Raises BadInput if the row is invalid or cannot be serialised again. Anyone who may add rows can add any
    content.
    """
    try:
        change = _parse_change_row(row, decisions)
        # An infinite number or a lone surrogate parses without error, but would later break the whole
        # response that contains it.
        json.dumps(change.to_json(), ensure_ascii=False, allow_nan=False).encode()
        if change.restricted_reason:
            change.restricted_reason.transform(lambda text: text.encode().decode())
    except ValueError, OverflowError, RecursionError:
        raise BadInput(f"{row.id} holds no change that can be shown") from None
    return change


def _parse_change_row(row: ChangeRow, decisions: Sequence[SignedDecision]) -> Change:
    request = parse_stored_request(row.request)
    return Change(
        id=row.id,
        state=row.state,
        action=request.action,
        args=omit_guarded_args(request.args),
        cluster=row.cluster,
        namespace=row.namespace,
        target=_describe_change_target(request, row),
        requesters=request.requesters,
        automated=request.automated,
        surface=request.surface,
        conversation=row.conversation,
        reason=HIDDEN_REASON_NOTICE if request.restricted_reason else request.reason,
        restricted_reason=request.restricted_reason,
        is_reason_hidden=request.restricted_reason is not None,
        break_glass=request.break_glass,
        requested_at=row.requested_at,
        digest=row.digest,
        expires_at=row.expires_at,
        card=parse_stored_card(row.card) if row.card else None,
        decisions=tuple(map(parse_unverified_decision, decisions)),
        note=row.note,
        ending=row.ending,
        cause=_parse_cause(row),
        outcome=_parse_change_outcome(row),
    )


def _describe_change_target(request: ChangeRequest, row: ChangeRow) -> str:
    """Describe the target of a request.

    If this version of Interlock cannot parse the request, use the target in the stored approval card.
    """
    try:
        action: Action[Any] = find_action(request.action)
        return str(action.resolve_target(action.parse_args(request.args)))
    except BadInput:
        return str((row.card or {}).get("target") or "what this version does not know")


def _parse_cause(row: ChangeRow) -> Cause:
    stored_cause = view_json(row.outcome).get_text(CAUSE_FIELD)
    if not stored_cause:
        return infer_cause(row)
    return cast("Cause", stored_cause) if stored_cause in get_args(Cause) else "other"


def _parse_change_outcome(row: ChangeRow) -> Outcome | None:
    stored_keys = set(view_json(row.outcome).raw)
    if not row.outcome or stored_keys == {CAUSE_FIELD}:
        return None
    outcome = _get_outcome_type_adapter().validate_python(row.outcome)
    return outcome if CAUSE_FIELD in stored_keys else add_steps_and_jobs(outcome, row)


@cache
def _get_outcome_type_adapter() -> TypeAdapter[Outcome]:
    return TypeAdapter(Outcome)
