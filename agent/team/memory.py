"""Assembles earlier faults from the stored turns, timelines, changes and notes.

Nothing is copied, so erasure and retention of those rows apply at once. Each part needs its own readers' rights.
Memory holds summaries and confirmed words, and never evidence or offers.

An incident is recalled once it has ended, or has a fix, a change or a note. A fault from a chat is recalled
once it has a confirmed note or an executed change, or after 30 minutes if it has a symptom or an offered fix.
Each recurrence has its own cause and fix.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass, field, replace
from datetime import UTC, datetime
from itertools import chain, islice, pairwise
from operator import attrgetter
from typing import Protocol

from sqlalchemy import ColumnElement, exists, select

from interlock.agent.access.visibility.audience import can_all_see_call_results
from interlock.agent.access.visibility.call_records import build_namespace_call, compact_call_records
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.citations.sentences import strip_citations
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.answers import (
    MAX_TURNS,
    IncidentServices,
    find_hidden_findings,
    join_briefs,
    select_standing_findings,
)
from interlock.agent.incidents.fix import NOTE_PREFIX, describe_fix, describe_fix_change
from interlock.agent.incidents.fix_readers import list_change_calls
from interlock.agent.incidents.incident import Incident, list_fix_change_ids
from interlock.agent.incidents.memory_index import list_chat_conversations
from interlock.agent.incidents.record import list_conversation_changes
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.incidents.store import IncidentStore
from interlock.agent.incidents.view import HIDDEN_REVISION_TEXT, IncidentViewer, list_incident_calls
from interlock.agent.intake.model import read_stored_question
from interlock.agent.intake.speakers import is_service_id, list_answer_authors
from interlock.agent.team.conversation_access import IS_OPEN_TO_ALL, build_reader_condition
from interlock.agent.team.feedback import FeedbackServices
from interlock.agent.team.notes.model import parse_note_basis
from interlock.agent.team.notes.reader import NoteReader
from interlock.approvals.record.changes import Change
from interlock.approvals.record.request_phrases import PULL_REQUEST_DRAFT
from interlock.core.clock import SystemClock, parse_time
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.identity.display_names import load_display_names
from interlock.core.policy.egress import Origins
from interlock.core.store import tables
from interlock.core.store.erasure import PRIVATE_FINDING_TEXT
from interlock.core.text.excerpts import shorten_middle

_EARLIEST = datetime.min.replace(tzinfo=UTC)
_LATEST = datetime.max.replace(tzinfo=UTC)
_MAX_LISTED_INCIDENTS = 5_000
_MAX_ARGS_LENGTH = 600


class MemoryServices(IncidentServices, FeedbackServices, Protocol):
    """What reading incidents together with notes needs."""


@dataclass
class Occurrence:
    """One recurrence of an incident, or a fault from a chat. Whatever repeats it inherits `calls` and `origins`."""

    incident: str
    conversation: str
    at: datetime
    title: str
    cluster: str
    ended_at: datetime | None = None
    cause: str = ""
    fix: str = ""
    changes: list[str] = field(default_factory=list)
    corrections: list[str] = field(default_factory=list)
    calls: list[CallRecord] = field(default_factory=list)
    origins: Origins = field(default_factory=Origins)
    is_private: bool = False
    """Whether it comes from turns that not everybody may open. `calls` do not say that."""
    spoken_turns: list[Turn] = field(default_factory=list, repr=False)
    """The findings in `cause` that people's words could have shaped."""
    triage_cause: str = ""
    """`cause` without those findings."""

    @property
    def has_lesson(self) -> bool:
        return bool(self.fix or self.changes or self.corrections)


class IncidentMemory:
    """One reader's view, for one request. `can_open` selects turns, and `can_use` may refuse further parts."""

    def __init__(
        self,
        runtime: MemoryServices,
        reader: Principal,
        can_open: ColumnElement[bool] | None = None,
        can_use: Callable[[Sequence[CallRecord], Origins], bool] = lambda _calls, _origins: True,
    ) -> None:
        self._runtime = runtime
        self._reader = reader
        self._can_open = build_reader_condition(reader) if can_open is None else can_open
        self._can_use = can_use
        self._incidents = IncidentStore(runtime.store, SystemClock())
        self._triaged_by = runtime.settings.get_section(AlertsSettings).principal
        self._is_usable_by_sources: dict[tuple[str, Origins], bool] = {}
        self._notes = NoteReader(runtime, reader)
        self._viewer = IncidentViewer(
            runtime,
            reader,
            lambda calls: self._is_usable(compact_call_records(calls), Origins()),
            self._can_use_namespace,
        )

    def list_occurrences(self, since: datetime | None = None, limit: int = 200) -> list[Occurrence]:
        """Return the newest occurrences, including those that have not ended."""
        incidents = self._incidents.list(since=since, limit=_MAX_LISTED_INCIDENTS)
        if len(incidents) == _MAX_LISTED_INCIDENTS:
            report_gap("records", "cut", f"incidents before the newest {_MAX_LISTED_INCIDENTS:,}")
        incident_conversations = {incident.thread_conversation: incident.joined_at for incident in incidents}
        with self._runtime.store.read() as connection:
            conversations = list_chat_conversations(connection, self._can_open, since)
        chat_conversations = [name for name in conversations if name not in incident_conversations]
        occurrences = list(islice(chain.from_iterable(map(self.iter_occurrences, chat_conversations)), limit))
        for conversation, last_alert_at in incident_conversations.items():
            occurrences.sort(key=attrgetter("at"), reverse=True)
            if len(occurrences) >= limit and last_alert_at <= occurrences[limit - 1].at:
                break  # No occurrence begins after its incident's last alert.
            occurrences += islice(self.iter_occurrences(conversation), limit)
        return sorted(occurrences, key=attrgetter("at"), reverse=True)[:limit]

    def find_occurrences(self, conversations: Sequence[str]) -> list[Occurrence]:
        """Return the occurrences of these conversations, newest first. Merged incidents count once."""
        occurrences = chain.from_iterable(map(self.iter_occurrences, conversations))
        occurrence_by_key = {
            (occurrence.at, occurrence.conversation): occurrence for occurrence in occurrences
        }
        return [occurrence_by_key[key] for key in sorted(occurrence_by_key, reverse=True)]

    def iter_occurrences(self, conversation: str) -> Iterator[Occurrence]:
        """Yield the occurrences of one conversation, newest first."""
        if incident_id := self._incidents.find_id_by_conversation(conversation):
            yield from self._iter_recurrences(self._incidents.get_with_timeline(incident_id))
        elif occurrence := self._build_chat_fault(conversation):
            yield occurrence

    def _iter_recurrences(self, stored_incident: Incident) -> Iterator[Occurrence]:
        conversation = stored_incident.thread_conversation
        turns = self._runtime.conversations.list_turns_of_any_owner(conversation, max_turns=MAX_TURNS)
        findings = [turn for turn in turns if turn.principal == self._triaged_by or _is_revision(turn)]
        incident = self._viewer.restrict_incident(stored_incident, findings)
        if incident is None:
            return
        changes = list_conversation_changes(self._runtime, self._reader, conversation)
        incident_calls = list_incident_calls(incident.cluster, incident.namespaces)
        starts = [event.at for event in incident.events if event.kind == "again"]
        for start, end in reversed(list(pairwise([_EARLIEST, *starts, _LATEST]))):
            occurrence = _build_recurrence(incident, start, end)
            if not self._admit(occurrence, incident_calls, _build_origins(incident.cluster)):
                return
            self._add_fix(occurrence, incident, findings, start, end)
            triages = [turn for turn in findings if start <= parse_time(turn.at) < end]
            events = [event for event in incident.events if start <= event.at < end]
            if find_hidden_findings(triages, self._viewer.can_see):
                occurrence.corrections.append(PRIVATE_FINDING_TEXT)
            elif any(_is_revision(turn) and turn.number in incident.hidden_turns for turn in triages):
                occurrence.corrections.append(HIDDEN_REVISION_TEXT)
            standing_findings = select_standing_findings(
                triages, events, self._triaged_by, incident.hidden_turns
            )
            if standing_findings:
                self._add_cause(occurrence, standing_findings)
            self._add_changes(
                occurrence, [change for change in changes if start <= change.requested_at < end]
            )
            self._add_notes(occurrence, [turn for turn in turns if start <= parse_time(turn.at) < end])
            yield occurrence

    def _add_fix(
        self,
        occurrence: Occurrence,
        incident: Incident,
        findings: Sequence[Turn],
        start: datetime,
        end: datetime,
    ) -> None:
        """A fix inherits the readers of its changes, or else those of the last finding."""
        earlier_fixes = [
            event for event in incident.events if event.kind == "earlier_fix" and start < event.at <= end
        ]
        if earlier_fixes:
            text = earlier_fixes[-1].text
            change_ids = earlier_fixes[-1].change_ids
        elif end == _LATEST and incident.fix and "note" not in incident.fix:
            text = describe_fix(incident.fix)
            change_ids = list_fix_change_ids(incident.fix)
        else:
            return
        if change_ids:
            calls = list_change_calls(self._runtime, change_ids)
            is_admitted = self._admit(occurrence, calls, _build_origins(incident.cluster))
        else:
            shown_findings = [turn for turn in findings if turn.number not in incident.hidden_turns]
            is_admitted = not incident.conversation or any(
                self._admit_turn(occurrence, turn) for turn in shown_findings[-1:]
            )
        if is_admitted:
            occurrence.fix = text

    def _build_chat_fault(self, conversation: str) -> Occurrence | None:
        columns = tables.turn.c
        is_indexed = exists().where(tables.turn_subject.c.turn == columns.id)
        query = select(columns.id, is_indexed).where(columns.conversation == conversation, self._can_open)
        with self._runtime.store.read() as connection:
            is_indexed_by_number: dict[int, bool] = dict(connection.execute(query).all())
            private_turn = connection.execute(query.where(IS_OPEN_TO_ALL.is_not(True))).first()
        turns = self._runtime.conversations.list_turns_of_any_owner(conversation, max_turns=MAX_TURNS)
        open_turns = [turn for turn in turns if turn.number in is_indexed_by_number]
        answers = [turn for turn in open_turns if is_indexed_by_number[turn.number] or _is_revision(turn)]
        if not answers:
            return None
        cluster = read_stored_question(answers[0]).cluster or self._runtime.clusters.default
        occurrence = Occurrence("", conversation, parse_time(answers[0].at), "reported in chat", cluster)
        occurrence.is_private = private_turn is not None
        findings = [turn for turn in answers if _is_revision(turn) or not turn.answer.note]
        if findings and not self._add_cause(occurrence, _select_chat_findings(findings)):
            return None
        self._add_changes(occurrence, list_conversation_changes(self._runtime, self._reader, conversation))
        self._add_notes(occurrence, turns)
        has_symptom = any(_read_finding(turn).symptom or turn.answer.offers for turn in findings)
        is_fault = occurrence.fix or (findings and (has_symptom or occurrence.has_lesson))
        return occurrence if is_fault else None

    def _add_cause(self, occurrence: Occurrence, findings: Sequence[Turn]) -> bool:
        """Add the findings that the reader may use. Return False if the first is hidden."""
        if not self._admit_turn(occurrence, findings[0]):
            return False
        quoted_turns = [findings[0]]
        for turn in findings[1:]:
            if _read_brief(turn) != _read_brief(quoted_turns[-1]) and self._admit_turn(occurrence, turn):
                quoted_turns.append(turn)
        occurrence.cause = strip_citations(join_briefs(quoted_turns))
        if any(map(_is_revision, quoted_turns)):
            subject = "The first finding" if _is_revision(findings[0]) else "A finding"
            occurrence.corrections.append(f"{subject} was revised after a person's reply.")
        occurrence.spoken_turns = list(filter(self._is_shaped_by_people, quoted_turns))
        unspoken_turns = [turn for turn in quoted_turns if turn not in occurrence.spoken_turns]
        occurrence.triage_cause = strip_citations(join_briefs(unspoken_turns))
        return True

    def _is_shaped_by_people(self, turn: Turn) -> bool:
        """A triage reads its thread, so it can repeat whoever spoke before it."""
        if turn.principal != self._triaged_by:
            return True
        return not all(map(is_service_id, list_answer_authors(self._runtime, turn) - {self._triaged_by}))

    def _add_changes(self, occurrence: Occurrence, changes: Sequence[Change]) -> None:
        for change in reversed(changes):
            if (
                change.outcome is None or change.action == PULL_REQUEST_DRAFT
            ):  # a draft has its repository's readers
                continue
            calls = [build_namespace_call(change.cluster, namespace) for namespace in change.namespaces]
            if self._admit(occurrence, calls, _build_origins(change.cluster)):
                verdict = (change.follow_up.verdict_text if change.follow_up else "") or "none"
                occurrence.changes.append(
                    f"{describe_fix_change(change)}, {change.state}; verdict: {verdict}{format_card_args(change)}"
                )

    def _add_notes(self, occurrence: Occurrence, turns: Sequence[Turn]) -> None:
        """Add what people confirmed in these turns. They agreed that it is seen outside the conversation."""
        proposals = [turn.answer.note for turn in turns]
        for proposal in filter(None, proposals):
            note = self._notes.find_note(proposal.id)
            if note is None:
                continue
            is_unchanged = note.text == proposal.text
            basis = parse_note_basis(note.basis)
            is_confirmed = is_unchanged or proposal.action == "save"
            if is_confirmed and self._admit(occurrence, basis.calls, basis.origins):
                author = load_display_names(self._runtime.store, self._runtime.people).format_name(
                    note.principal
                )
                line = f"{note.text} ({author}, {note.id})"
                if is_unchanged and proposal.is_fix:
                    occurrence.fix = f"{NOTE_PREFIX}{line}"
                else:
                    occurrence.corrections.append(line)

    def _admit_turn(self, occurrence: Occurrence, turn: Turn) -> bool:
        origins = OriginTracker(self._runtime, "")
        origins.add_turn_origins([turn])
        return self._admit(occurrence, turn.answer.calls, origins.get_origins())

    def _admit(self, occurrence: Occurrence, calls: Sequence[CallRecord], origins: Origins) -> bool:
        """Return whether a part with these sources may be used. If so, the occurrence inherits them."""
        calls = compact_call_records(calls)
        if not self._is_usable(calls, origins):
            return False
        occurrence.calls += [replace(call, ref="") for call in calls]
        occurrence.origins |= origins
        return True

    def _can_use_namespace(self, cluster: str, namespace: str) -> bool:
        return self._is_usable(list_incident_calls(cluster, [namespace]), _build_origins(cluster))

    def _is_usable(self, calls: Sequence[CallRecord], origins: Origins) -> bool:
        sources = repr(calls), origins
        if sources not in self._is_usable_by_sources:
            is_visible = can_all_see_call_results(self._runtime, [self._reader], calls)
            self._is_usable_by_sources[sources] = is_visible and self._can_use(calls, origins)
        return self._is_usable_by_sources[sources]


def format_card_args(change: Change) -> str:
    """Quote the card's arguments, which are redacted. Its diff stays out, because it may quote other sources."""
    lines = change.card.args if change.card else ()
    return f"; arguments: {shorten_middle(', '.join(lines), _MAX_ARGS_LENGTH)}" if lines else ""


def _select_chat_findings(findings: Sequence[Turn]) -> list[Turn]:
    """Return the first finding or its last revision, and the newest finding."""
    return [next(filter(_is_revision, reversed(findings)), findings[0]), findings[-1]]


def _build_recurrence(incident: Incident, start: datetime, end: datetime) -> Occurrence:
    event_by_kind = {event.kind: event for event in incident.events if start < event.at <= end}
    began_at = max(start, incident.opened_at)
    occurrence = Occurrence(
        incident.id, incident.thread_conversation, began_at, incident.title, incident.cluster
    )
    if "resolved" in event_by_kind:
        occurrence.ended_at = event_by_kind["resolved"].at
    return occurrence


def _build_origins(cluster: str) -> Origins:
    return Origins(frozenset({cluster} - {""}))


def _read_finding(turn: Turn) -> Finding:
    return turn.answer.finding or Finding()


def _is_revision(turn: Turn) -> bool:
    return _read_finding(turn).is_revision


def _read_brief(turn: Turn) -> str:
    return strip_citations(turn.answer.brief)
