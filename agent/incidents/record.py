"""The record of a conversation's trouble, whether an alert or a person reported it.

Each fact is stored once: the finding and the offered fixes with their turn, and the requesters and the verdict with
their change. A record holds only what one reader may see, and reads nothing from a cluster.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import TYPE_CHECKING

from interlock.agent.access.visibility.audience import can_see_answer
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.offers import Offer
from interlock.agent.answers.stored import StoredAnswer
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.intake.model import read_stored_question
from interlock.approvals.record.request_phrases import PULL_REQUEST, PULL_REQUEST_UNDO, list_request_targets
from interlock.core.clock import SystemClock, parse_time

if TYPE_CHECKING:
    from interlock.agent.access.visibility.changes import ChangeVisibilityServices
    from interlock.agent.answers.turns import Turn
    from interlock.approvals.record.changes import Change
    from interlock.core.identity import Principal

OFFER_MAX_AGE = timedelta(hours=12)
"""How long an offer stays valid. The evidence behind an older offer says little about the current state."""
_MAX_TURNS = 200


@dataclass(frozen=True)
class IncidentRecord:
    """One reader's view of a conversation. `changes` are newest first, and `turns` are not filtered yet."""

    runtime: ChangeVisibilityServices
    reader: Principal
    conversation: str
    changes: Sequence[Change]
    turns: Sequence[Turn]

    def iter_current_offers(self) -> Iterator[tuple[Offer, datetime]]:
        """Yield each offer with its time, newest first. An offer from before a change whose symptom is gone, or a recurrence, is outdated."""
        fix_times = [
            change.requested_at
            for change in self.changes
            if change.follow_up and change.follow_up.is_symptom_gone
        ]
        since = max([SystemClock().now() - OFFER_MAX_AGE, *fix_times])
        incidents = IncidentStore(self.runtime.store, SystemClock())
        since = max(since, incidents.find_recurrence_start(self.conversation) or since)
        for turn in self._iter_visible_turns(lambda answer: answer.offers):
            offered_at = parse_time(turn.at)
            if offered_at < since:
                return
            yield from ((offer, offered_at) for offer in turn.answer.offers)

    def find_change_finding(self, change: Change) -> tuple[Finding, Turn | None]:
        """Return the last finding before a request that blames its object or offers a fix for it, and that turn."""
        targets = list_request_targets(change.action, change.args)
        for turn in self._iter_visible_turns(lambda answer: answer.finding):
            finding = turn.answer.finding or Finding()
            age = change.requested_at - parse_time(turn.at)
            is_same_cluster = read_stored_question(turn).cluster in ("", change.cluster)
            offers = turn.answer.offers
            is_offered = any(targets & list_request_targets(offer.action, offer.args) for offer in offers)
            is_related = is_same_cluster and (is_offered or _changes_origin(change, finding))
            if finding.symptom and is_related and timedelta() <= age <= OFFER_MAX_AGE:
                return finding, turn
            if finding.is_revision:
                break
        return Finding(), None

    def _iter_visible_turns(self, get_field: Callable[[StoredAnswer], object]) -> Iterator[Turn]:
        for turn in reversed(self.turns):
            if not get_field(turn.answer):
                continue
            if turn.principal == self.reader.id or can_see_answer(self.runtime, self.reader, turn.answer):
                yield turn


def load_incident_record(
    runtime: ChangeVisibilityServices, reader: Principal, conversation: str
) -> IncidentRecord:
    """Load what the policy lets the reader see. Show people's and models' words only to the conversation's members."""
    changes = list_conversation_changes(runtime, reader, conversation)
    turns = runtime.conversations.list_turns_of_any_owner(conversation, max_turns=_MAX_TURNS)
    return IncidentRecord(runtime, reader, conversation, changes, turns)


def list_conversation_changes(
    runtime: ChangeVisibilityServices, reader: Principal, conversation: str
) -> list[Change]:
    """Return the visible changes. A withdrawn one counts as revoked before the worker has closed it."""
    if not (runtime.approvals and conversation):
        return []
    client = runtime.approvals.change_client
    return [
        replace(change, state="REVOKED") if change.is_open and client.is_change_withdrawn(change) else change
        for change in client.list_visible_changes(reader, conversation=conversation)
    ]


def describe_remaining_work(finding: Finding, change: Change) -> str:
    """Say what a change leaves to do, or return ''. A pull request corrects the code itself."""
    is_direct = change.action not in (PULL_REQUEST, PULL_REQUEST_UNDO)
    return finding.remaining_work if is_direct and _changes_origin(change, finding) else ""


def _changes_origin(change: Change, finding: Finding) -> bool:
    origin = finding.origin
    return origin is not None and (origin.namespace, origin.name) in list_request_targets(
        change.action, change.args
    )
