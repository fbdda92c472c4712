"""Shows a model the record of its conversation: the changes as evidence, and the offered fixes as text."""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass, replace
from functools import partial

from interlock.agent.access.visibility.changes import can_all_read_namespaces
from interlock.agent.answers.markers import wrap_in_evidence_markers
from interlock.agent.incidents.record import IncidentRecord, load_incident_record
from interlock.agent.intake.quotes import ChatRead
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.turn.change_request import ChangeRequester
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.own_records import build_change_record
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
from interlock.approvals.record.changes import Change
from interlock.approvals.record.request_phrases import PULL_REQUEST_DRAFT
from interlock.approvals.record.view import build_change_view
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import QueryLocator
from interlock.core.identity.display_names import load_display_names
from interlock.core.messaging.events import ProposalEvent
from interlock.core.store.conversations import LAST_CONTEXT_TURNS
from interlock.core.text.wording import shorten_with_ellipsis

_CHANGES_SUBJECT = "Interlock's record of the changes of this conversation, as they stand now"
_HIDDEN_ANSWER_NOTICE = (
    "This conversation has an answer that you do not get. It may replace every offer that you see. "
    "If the person may mean that answer, offer nothing, and refer them to it and its button."
)
_MAX_CHANGES = 10
_MAX_LINE_LENGTH = 1_000


@dataclass(frozen=True)
class ConversationRecord:
    """The record as one asker and the turn's models may get it."""

    runtime: TurnServices
    inquiry: Inquiry
    models: TurnModels
    reads: TurnReads
    remarks: Remarks
    requester: ChangeRequester | None

    def format_record(self, change_events: Sequence[ProposalEvent]) -> str:
        """Return what the asker may see of the record, marked as data, or '' if it is empty."""
        if self.requester is None:
            return ""
        try:
            record = load_incident_record(self.runtime, self.requester.principal, self.inquiry.conversation)
        except InterlockError as error:
            self.remarks.unread_notices.append(
                f"Not read: the changes of this conversation ({error.message})."
            )
            return self.remarks.unread_notices[-1]
        has_hidden_answer = _has_hidden_answer_since_offer(self.inquiry, record)
        record = replace(
            record, turns=self.inquiry.previous_turns
        )  # The policy for models knows only these turns' origins.
        changes = self._select_changes(record.changes)
        change_ids = {change.id for change in changes}
        event_lines = [
            f"{event.change} is {event.state}: {event.text}"
            for event in change_events
            if event.change in change_ids
        ]
        omitted_lines = [
            f"{change.id} is {change.state}"
            for change in record.changes
            if change.id not in change_ids and (change.is_open or change.is_running)
        ]
        offer_block = _format_block("The fix that was last offered", _format_newest_offers(record))
        blocks = [
            _HIDDEN_ANSWER_NOTICE if has_hidden_answer else offer_block,
            _format_block(
                "Changes that can be withdrawn, newest first, without their details", omitted_lines
            ),
            _format_block("What became of the changes since the last answer", event_lines),
            _add_change_evidence(self.runtime, self.reads, changes) if changes else "",
        ]
        return "\n\n".join(filter(None, blocks))

    def _select_changes(self, changes: Sequence[Change]) -> list[Change]:
        """Select the changes that the models may receive. Those that need a person come first."""
        allowed_changes = [
            change for change in changes if self.models.can_receive(build_change_record(change).origins)
        ]
        if group_reader := self.inquiry.question.group_reader:
            can_group_read = partial(can_all_read_namespaces, self.runtime, [group_reader])
            allowed_changes = list(filter(can_group_read, allowed_changes))
        allowed_changes.sort(
            key=lambda change: not (build_change_view(change).is_open or change.awaits_review)
        )
        selected_changes = allowed_changes[:_MAX_CHANGES]
        if omitted_count := len(changes) - len(selected_changes):
            self.remarks.unread_notices.append(f"Not read: {omitted_count} of this conversation's changes.")
        return selected_changes


def _has_hidden_answer_since_offer(inquiry: Inquiry, record: IncidentRecord) -> bool:
    """It ignores what a hidden answer holds, so the reply cannot depend on that."""
    shown_numbers = {earlier.number for earlier in inquiry.previous_turns}
    for earlier in reversed(record.turns[-LAST_CONTEXT_TURNS:]):
        if earlier.number not in shown_numbers:
            return not inquiry.is_about_alert
        if earlier.answer.offers:
            break
    return False


def _format_newest_offers(record: IncidentRecord) -> list[str]:
    lines = []
    newest_time = None
    for offer, offered_at in record.iter_current_offers():
        newest_time = newest_time or offered_at
        if offered_at < newest_time:
            break
        if offer.action != PULL_REQUEST_DRAFT:
            lines.append(f"{offer.action} {json.dumps(offer.args)}")
    return lines


def _format_block(title: str, lines: Sequence[str]) -> str:
    text = "\n".join(f"- {shorten_with_ellipsis(line, _MAX_LINE_LENGTH)}" for line in lines)
    return wrap_in_evidence_markers(title, text) if lines else ""


def _add_change_evidence(runtime: TurnServices, reads: TurnReads, changes: Sequence[Change]) -> str:
    """The locators restrict an answer that uses this evidence to the readers of each change."""
    names = load_display_names(runtime.store, runtime.people)
    change_records = [build_change_record(change, names.format_name_with_id) for change in changes]
    for change_record in change_records:
        reads.origin_tracker.add_origins(change_record.origins)
    tool = ChatRead("thread", [change_record.quote for change_record in change_records], _CHANGES_SUBJECT)
    locators = tuple(QueryLocator(system="changes", query=change.id) for change in changes)
    evidence = reads.tool_runner.store_user_input_as_evidence(tool, replace(tool.result, locators=locators))
    return format_evidence_for_model(reads.evidence.assign_display_id(evidence), evidence)
