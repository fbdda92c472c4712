"""Gives a summary of a channel, or a link to a thread, what Interlock itself answered and changed there.

Threat: a summary repeats an answer or a change to a reader or a model that may not get it.
Mechanism: a record is used only if the asker may see it and every model may receive it. The summary then inherits
its call records and origins, whether it cites the record or not.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from datetime import datetime
from typing import TYPE_CHECKING

from interlock.agent.access.visibility.call_records import build_namespace_call
from interlock.agent.access.visibility.changes import can_all_see_change
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.access.visibility.thread_answers import load_thread_answers
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.record import list_conversation_changes
from interlock.agent.intake.quotes import Quote
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
from interlock.approvals.record.change_text import list_relation_lines
from interlock.approvals.record.request_phrases import PULL_REQUEST_DRAFT
from interlock.approvals.record.titles import DRAFT_TITLE, format_title
from interlock.approvals.record.view import build_change_view
from interlock.core.clock import parse_time
from interlock.core.errors import InterlockError
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity.display_names import load_display_names
from interlock.core.policy.egress import Origins
from interlock.core.text.wording import format_count, format_time_of_day, shorten_with_ellipsis

if TYPE_CHECKING:
    from interlock.approvals.record.changes import Change

OWN_RECORDS_SUBJECT = "Interlock's own answers and changes"
OWN_RECORDS_PROMPT = (
    "A change's state and verdict are current, and an "
    "answer shows only what was true at its time. Name each change with where it stands; one that awaits approval or its return is open."
)
_MAX_RECORDS = 40
_MAX_RECORD_LENGTH = 2_000
_CITATION_PATTERN = re.compile(r" ?\[E\d+(?:, ?E\d+)*\]")


@dataclass(frozen=True)
class _Record:
    at: datetime
    quote: Quote
    calls: tuple[CallRecord, ...]
    origins: Origins


@dataclass(frozen=True)
class OwnRecords:
    """Reads the records for one asker."""

    runtime: TurnServices
    inquiry: Inquiry
    models: TurnModels
    reads: TurnReads
    remarks: Remarks

    def collect_quotes(self, conversations: Iterable[str]) -> list[Quote]:
        """Return the answers and changes of these conversations, oldest first. Report what is left out."""
        records: list[_Record] = []
        withheld_count = 0
        for conversation in dict.fromkeys(conversations):
            try:
                candidates = list(self._iter_records(conversation))
            except InterlockError as error:
                self.remarks.unread_notices.append(
                    f"Not read: Interlock's records of one thread ({error.message})."
                )
                continue
            allowed_records = [
                record for record in candidates if record and self.models.can_receive(record.origins)
            ]
            withheld_count += len(candidates) - len(allowed_records)
            records += allowed_records
        records.sort(key=lambda record: record.at)
        if withheld_count:
            self.remarks.unread_notices.append(
                f"Not read: {withheld_count} of {OWN_RECORDS_SUBJECT} (the policy)."
            )
        if older_records := records[:-_MAX_RECORDS]:
            count_text = format_count(len(older_records), "older record")
            self.remarks.unread_notices.append(f"Not read: {count_text} of Interlock (too much text).")
        newest_records = records[-_MAX_RECORDS:]
        for record in newest_records:
            self.reads.origin_tracker.add_origins(record.origins)
            self.reads.uncited_calls += record.calls
        return [record.quote for record in newest_records]

    def _iter_records(self, conversation: str) -> Iterator[_Record | None]:
        """Yield None for each record that the asker may not see."""
        runtime = self.runtime
        asker = self.inquiry.asker
        answers = load_thread_answers(runtime, conversation, asker)
        for _ in range(answers.hidden_count):
            yield None
        for answer_turn in answers.turns:
            yield _build_answer_record(self.runtime, answer_turn)
        if runtime.approvals is None:
            return
        client = runtime.approvals.change_client
        names = load_display_names(runtime.store, runtime.people)
        for change in list_conversation_changes(runtime, asker, conversation):
            if can_all_see_change(runtime, [asker], change):
                yield build_change_record(
                    client.add_waiting_details(change, shows_names=False), names.format_name
                )
            else:
                yield None


def _build_answer_record(runtime: TurnServices, answer_turn: Turn) -> _Record:
    origin_tracker = OriginTracker(runtime, "")
    origin_tracker.add_turn_origins([answer_turn])
    answered_at = parse_time(answer_turn.at)
    # The ids of that answer's evidence mean something else in this turn.
    text = _CITATION_PATTERN.sub("", answer_turn.answer.answer)
    label = f"Interlock's answer, {answered_at:%Y-%m-%d %H:%M:%S} UTC"
    return _Record(
        at=answered_at,
        quote=Quote("thread", label, shorten_with_ellipsis(text, _MAX_RECORD_LENGTH)),
        calls=tuple(answer_turn.answer.calls),
        origins=origin_tracker.get_origins(),
    )


def build_change_record(change: Change, format_person: Callable[[str], str] = str) -> _Record:
    """Describe the request and its progress. A card or an outcome may quote other sources, so both stay out."""
    view = build_change_view(change, format_person)
    lines = [f"{change.id} is {change.state}: {describe_request(change)}", view.summary]
    if change.written_at:
        lines.append(f"Written at {change.written_at:%Y-%m-%d %H:%M:%S} UTC.")
    if change.returns:
        lines.append("It needed no approval: the approvers of the change that it ends had signed it.")
    lines += list_relation_lines(change)
    if change.state == "PROPOSED":
        lines.append(
            f"It awaits approval until {format_time_of_day(change.expires_at, change.requested_at)}."
        )
    lines += [
        f"{format_time_of_day(decision.at, change.requested_at)}  {format_person(decision.principal)}: {decision.verdict}"
        for decision in change.decisions
    ]
    lines += [change.format_cap_warning(), change.note]
    if change.night_approval:
        lines.append(change.night_approval.format_status())
    if change.follow_up:
        lines += change.follow_up.format_lines(change.requested_at)
    text = "\n".join(shorten_with_ellipsis(line, _MAX_RECORD_LENGTH // 4) for line in lines if line)
    origin = f"return ({view.origin})" if change.returns else f"change {view.origin}"
    label = f"{origin}, {change.requested_at:%Y-%m-%d %H:%M:%S} UTC"
    return _Record(
        at=change.requested_at,
        quote=Quote("thread", label, text),
        calls=tuple(build_namespace_call(change.cluster, namespace) for namespace in change.namespaces),
        origins=Origins(frozenset({change.cluster})),
    )


def describe_request(change: Change) -> str:
    if change.action == PULL_REQUEST_DRAFT:
        return DRAFT_TITLE
    return f"{format_title(change)} ({change.target})"
