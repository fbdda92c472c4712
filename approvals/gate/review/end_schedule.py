"""Looks after the changes that have an end: reminds, requests the return, and tells people how it went.

Each step runs under the lock of the change's row, so that several processes take it once. A return that was cut off
is requested again, with a back-off, until it is an hour late. A pause that outlives its end is announced daily.
"""

from __future__ import annotations

from collections.abc import Collection
from contextlib import suppress
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from pydantic import JsonValue

from interlock.approvals.clusters.actions.end_change import END_ACTION
from interlock.approvals.clusters.ownership import is_pause, is_paused
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.connector import ClusterConnector
from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.endings import Ending
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.review.closing import SYSTEM_ACTOR
from interlock.approvals.gate.review.remaining_undo import build_undo_columns
from interlock.approvals.gate.review.returns import (
    TOO_LATE,
    ReturnSurvey,
    describe_held_rollouts,
    survey_return,
)
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.rules.end_order import find_nested_end
from interlock.approvals.gate.rules.signed_return import (
    MAX_LATENESS,
    RESTORED,
    SignedEnd,
    compute_retry_delay,
    list_made_reversals,
    list_sent_numbers,
    load_signed_end,
    predates_restore,
    read_step_stages,
)
from interlock.approvals.gate.states import OPEN_STATES, has_ended_without_write
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.changes import generate_change_id
from interlock.approvals.record.reader import build_displayable_change
from interlock.core.errors import InterlockError, NotFound
from interlock.core.redaction import Redactor

_MAX_REMINDER_LEAD = timedelta(hours=2)
_PAUSE_CHECK_INTERVAL = timedelta(minutes=5)
_PAUSE_NOTICE_INTERVAL = timedelta(days=1)
_RUNNING_STATES = ("CLAIMED", "OUTCOME_UNKNOWN")


@dataclass(frozen=True)
class _Step:
    """The next record of an end, and when to look at it again."""

    ending: Ending | None
    due_at: datetime | None
    is_news: bool = False
    starts_return: bool = False
    undo_columns: dict[str, JsonValue] = field(default_factory=dict)
    back_numbers: Collection[int] = ()
    """The steps of a skipped return that are back."""


@dataclass(frozen=True)
class EndSchedule:
    """Advances the ends that are due."""

    change_store: ChangeStore
    connector: ClusterConnector
    signer: Signer
    redactor: Redactor

    def advance_due_ends(self, cluster: str | None = None) -> None:
        """Take the next step for each end that is due, in one cluster or in all."""
        now = self.change_store.clock.now()
        for row in self.change_store.list_ending_changes(due_by=now):
            if cluster not in (None, row.cluster):
                continue
            try:
                signed_end = load_signed_end(self.change_store, self.signer, row.id)
            except ProposalInvalid as invalid:
                step = (
                    _Step(_mark_skipped(row.ending, invalid.message), None, is_news=True)
                    if row.ending
                    else None
                )
                self._store_step(row, step or _Step(None, None), now)
                continue
            if step := self._decide_step(signed_end, now):
                self._store_step(signed_end.row, step, now)

    def _decide_step(self, signed_end: SignedEnd, now: datetime) -> _Step | None:
        """Return None while the change or its return runs."""
        row = signed_end.row
        ending = row.ending
        if ending is None or has_ended_without_write(row.state, row.outcome):
            return _Step(None, None)
        if ending.is_awaited:
            step = self._follow_return(signed_end, ending, now)
            if (
                step
                and step.ending
                and step.ending.is_awaited
                and step.ending.cancelled_by != ending.cancelled_by
            ):
                return replace(step, undo_columns=self._build_undo_columns(signed_end, back_numbers=()))
            return step
        if not ending.is_paused:
            return _Step(ending, None)
        if not self._is_still_paused(signed_end):
            return _Step(ending.model_copy(update={"is_paused": False}), None)
        is_news = now - (ending.announced_at or now) >= _PAUSE_NOTICE_INTERVAL
        return _Step(ending, now + _PAUSE_CHECK_INTERVAL, is_news)

    def _follow_return(self, signed_end: SignedEnd, ending: Ending, now: datetime) -> _Step | None:
        audit = self.change_store.audit
        cancellations = read_cancellations(audit, signed_end.end)
        ending = ending.model_copy(update={"cancelled_by": cancellations.change_ids})
        is_late = now >= signed_end.end.at + MAX_LATENESS
        if cancellations.change_ids and self._is_wholly_cancelled(signed_end):
            fields = {"state": "kept", "by": cancellations.change_ids[-1], "reason": ""}
            return _Step(ending.model_copy(update=fields), None, is_news=True)
        if cancellations.back_id and self._is_wholly_cancelled(signed_end):
            fields = {"state": "returned", "by": cancellations.back_id, "reason": ""}
            return _Step(ending.model_copy(update=fields), None, is_news=True)
        if predates_restore(audit, signed_end.end):
            is_running = signed_end.row.state in _RUNNING_STATES
            return None if is_running and not is_late else self._close_restored_end(signed_end, ending, now)
        if cancellations.undecided_id:
            reason = f"it is not known whether {cancellations.undecided_id} has set its fields for good"
            return self._skip_return(signed_end, ending, reason, now) if is_late else None
        if ending.state == "pending":
            return self._await_end(signed_end, ending, now)
        return self._judge_return(signed_end, ending, now)

    def _is_wholly_cancelled(self, signed_end: SignedEnd) -> bool:
        audit = self.change_store.audit
        try:
            return not (
                list_made_reversals(audit, signed_end) or list_sent_numbers(audit, signed_end.proposal)
            )
        except ProposalInvalid:
            return False

    def _close_restored_end(self, signed_end: SignedEnd, ending: Ending, now: datetime) -> _Step:
        """The return may have run after the backup. Only the cluster can tell."""
        survey = self._survey_return(signed_end)
        if survey and not (survey.due or survey.obstacle):
            return _Step(ending.model_copy(update={"state": "returned", "reason": ""}), None, is_news=True)
        return self._skip_return(signed_end, ending, RESTORED, now)

    def _await_end(self, signed_end: SignedEnd, ending: Ending, now: datetime) -> _Step | None:
        end_time = signed_end.end.at
        if now >= end_time + MAX_LATENESS:
            reason = f"{TOO_LATE}; the last attempt: {ending.reason}" if ending.reason else TOO_LATE
            if signed_end.row.state == "OUTCOME_UNKNOWN":
                reason = "it is not known whether it was made"
            return self._skip_return(signed_end, ending, reason, now)
        if signed_end.row.state in _RUNNING_STATES:
            return None
        if now < end_time:
            duration = timedelta(seconds=signed_end.end.seconds) or end_time - signed_end.proposal.made_at
            reminder_time = end_time - min(duration / 6, _MAX_REMINDER_LEAD)
            if now < reminder_time:
                return _Step(ending, reminder_time)
            return _Step(ending, end_time, is_news=ending.announced_at is None)
        # A later change of the same field, or one that needs this pause, goes back first.
        nested_end = find_nested_end(self.change_store, signed_end.row.cluster, signed_end.end)
        if nested_end and nested_end.at <= end_time:
            return None
        fields = {"state": "returning", "by": generate_change_id(), "attempt_count": ending.attempt_count + 1}
        return _Step(ending.model_copy(update=fields), now, starts_return=True)

    def _judge_return(self, signed_end: SignedEnd, ending: Ending, now: datetime) -> _Step | None:
        try:
            attempt = self.change_store.read_row(ending.by)
        except NotFound:
            return self._skip_return(signed_end, ending, "the record of its return is gone", now)
        if attempt.state == "OUTCOME_UNKNOWN" and now >= attempt.expires_at:
            return self._skip_return(signed_end, ending, f"the outcome of {attempt.id} is not known", now)
        if attempt.state in (*OPEN_STATES, *_RUNNING_STATES):
            return None
        survey = self._survey_return(signed_end)
        if survey and not (survey.due or survey.obstacle):
            stages = read_step_stages(self.change_store.audit, signed_end.proposal, attempt.digest)
            reason = attempt.note if "failed" in stages.values() else ""
            held_rollouts = self._describe_held_rollouts(signed_end)
            if held_rollouts is None:
                reason = reason or "its workloads could not be read afterwards"
            fields = {"state": "returned", "reason": reason, "held_rollouts": held_rollouts or ""}
            return _Step(ending.model_copy(update=fields), None, is_news=True)
        is_unwritten = has_ended_without_write(attempt.state, attempt.outcome)
        # Another write came between, or the executor died. What is still due was never sent.
        was_cut_off = attempt.state in ("SUCCEEDED", "FAILED", "STALE") and (
            survey is None or bool(survey.due)
        )
        # An early end that has expired leaves the hour after the signed end.
        has_time_left = attempt.state == "EXPIRED" and now < signed_end.end.at + MAX_LATENESS
        was_early = has_time_left or (is_unwritten and now < signed_end.end.at)
        # A later change's value looks like a colleague's, until that change is known to have written it.
        has_new_cancellation = (
            signed_end.row.ending and signed_end.row.ending.cancelled_by != ending.cancelled_by
        )
        was_overtaken = has_new_cancellation and not attempt.digest
        if was_early or was_cut_off or was_overtaken:
            fields = {"state": "pending", "by": "", "reason": "" if was_early else attempt.note}
            return _Step(ending.model_copy(update=fields), now + compute_retry_delay(ending.attempt_count))
        reason = TOO_LATE if attempt.state == "EXPIRED" else attempt.note
        if survey and not survey.due:
            reason = self.redactor.clean_text(survey.obstacle)
        return self._skip_return(signed_end, ending, reason, now)

    def _survey_return(self, signed_end: SignedEnd) -> ReturnSurvey | None:
        """Return None if the objects cannot be read."""
        try:
            context = self.connector.open_connection(signed_end.row.cluster).context
            return survey_return(self.change_store.audit, signed_end, context)
        except InterlockError:
            return None

    def _describe_held_rollouts(self, signed_end: SignedEnd) -> str | None:
        """Return None if the workloads cannot be read."""
        try:
            context = self.connector.open_connection(signed_end.row.cluster).context
            reversals = list_made_reversals(self.change_store.audit, signed_end)
            return self.redactor.clean_text(describe_held_rollouts(reversals, context))
        except InterlockError:
            return None

    def _skip_return(self, signed_end: SignedEnd, ending: Ending, reason: str, now: datetime) -> _Step:
        stays_paused = self._is_still_paused(signed_end)
        survey = self._survey_return(signed_end)
        read_numbers = list_sent_numbers(self.change_store.audit, signed_end.proposal, is_read_back=True)
        back_numbers = survey.back_numbers if survey else read_numbers
        undo_columns = self._build_undo_columns(signed_end, back_numbers)
        ending = _mark_skipped(ending, reason).model_copy(
            update={
                "is_paused": stays_paused,
                "is_partial": bool(read_numbers),
                "has_foreign_values": bool(survey and survey.has_foreign_values),
            }
        )
        due_at = now + _PAUSE_CHECK_INTERVAL if stays_paused else None
        return _Step(ending, due_at, is_news=True, undo_columns=undo_columns, back_numbers=back_numbers)

    def _build_undo_columns(
        self, signed_end: SignedEnd, back_numbers: Collection[int]
    ) -> dict[str, JsonValue]:
        with suppress(InterlockError, ValueError):  # The row may hold anything.
            origin = self.change_store.read_row(signed_end.end.origin)
            cancellations = read_cancellations(self.change_store.audit, signed_end.end)
            return build_undo_columns(signed_end.row, origin, back_numbers, cancellations)
        return {}

    def _is_still_paused(self, signed_end: SignedEnd) -> bool:
        """A deployer that cannot be read counts as paused."""
        for write in (reversal.write for reversal in signed_end.end.reversals if is_pause(reversal.write)):
            try:
                cluster = self.connector.open_connection(signed_end.row.cluster).context.cluster
                with suppress(NotFound):
                    if is_paused(cluster.get(write.kind, write.name, write.namespace)):
                        return True
            except InterlockError:
                return True
        return False

    def _store_step(self, row: ChangeRow, step: _Step, now: datetime) -> None:
        ending = step.ending
        with self.change_store.open_transaction(row.id) as transaction:
            if transaction.row.ending != row.ending:  # Another process took this step.
                return
            if ending and step.is_news:
                ending = ending.model_copy(update={"announced_at": now})
            transaction.store_ending(ending, due_at=step.due_at)
            if step.undo_columns:
                transaction.update_columns(**step.undo_columns)
            if ending and step.is_news:
                audit_fields = {"ending": ending.state, "return": ending.by}
                if step.back_numbers:
                    audit_fields["back"] = " ".join(map(str, sorted(step.back_numbers)))
                transaction.record_event(
                    "end", actor=SYSTEM_ACTOR, note=ending.format_status(), audit_fields=audit_fields
                )
                transaction.ensure_notifiers_are_told()
            if ending and step.starts_return:
                transaction.add_related_request(
                    ending.by, _build_return_request(row), expires_at=ending.at + MAX_LATENESS
                )


def _mark_skipped(ending: Ending, reason: str) -> Ending:
    return ending.model_copy(update={"state": "skipped", "reason": reason})


def _build_return_request(row: ChangeRow) -> ChangeRequest:
    change = build_displayable_change(row, ())
    return ChangeRequest(
        action=END_ACTION,
        args={"cluster": row.cluster, "change": row.id, "namespaces": [*change.namespaces]},
        requesters=change.requesters,
        reason=f"{row.id} has reached its end",
        surface="schedule",
        automated=True,
    )
