"""Turns stored incidents, changes and answers into rows, newest first. `record_tables` decides who gets each.

A condition on `id` or `conversation` finds an incident of any age.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Callable, Iterator, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cached_property

from sqlalchemy import ColumnElement, func, select

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.access.visibility.named_readers import build_readers_call, is_operator
from interlock.agent.access.visibility.places import build_place_call
from interlock.agent.answers.citations.sentences import strip_citations
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.settings import AlertsSettings
from interlock.agent.intake.model import read_stored_question
from interlock.agent.team.conversation_access import IS_OPEN_TO_ALL
from interlock.agent.team.feedback import format_turn_question
from interlock.agent.team.memory import IncidentMemory
from interlock.agent.turn.own_records import build_change_record, describe_request
from interlock.approvals.record.changes import Change
from interlock.approvals.record.view import build_change_view
from interlock.core.clock import format_time, parse_time
from interlock.core.errors import NotServed
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.provenance import CallRecord, report_nested_calls
from interlock.core.formats.json_view import view_json
from interlock.core.identity import Principal
from interlock.core.identity.display_names import DisplayNames, load_display_names
from interlock.core.policy.egress import Origins
from interlock.core.store import tables
from interlock.core.store.conversations import INCIDENT_CONVERSATION_PREFIX
from interlock.tools.analysis.sql.advice import add_advice
from interlock.tools.analysis.sql.messages import FLAG, REAL, TEXT, TIME, WHOLE, Scan

_TURN = tables.turn.c
_MAX_USAGE_ROWS = 50_000
_MAX_ROWS, _MAX_OCCURRENCES = 500, 2_000
_USAGE_COUNTS = ("model_calls", "tool_calls", "input_tokens", "cached_input_tokens", "output_tokens")
_COST_NOTE = add_advice(
    "Costs leave out stopped questions, and models without a price.",
    "cost_usd is NULL for a model without agent.prices. Calls that left no stored answer, as of a stopped question, "
    "are only in the metric interlock_model_cost_usd_total.",
)


@dataclass(frozen=True)
class RecordRow:
    """Whatever repeats the cells inherits `calls` and `origins`."""

    at: datetime
    cells: Mapping[str, object]
    calls: Sequence[CallRecord] = ()
    origins: Origins = field(default_factory=Origins)
    spoken_turns: Sequence[Turn] = ()
    author_ids: Sequence[str] = ()
    """The requesters of a change that was not approved."""


@dataclass
class RecordView:
    """The first of `readers` asks. `can_open` selects the turns that all may open, and `can_use` checks a row's part."""

    runtime: SourceServices
    readers: Sequence[Principal]
    scan: Scan
    can_open: ColumnElement[bool]
    can_use: Callable[[Sequence[CallRecord], Origins], bool]
    notes: list[str] = field(default_factory=list)

    def iter_incidents(self) -> Iterator[RecordRow]:
        memory = IncidentMemory(self.runtime, self.readers[0], self.can_open, self.can_use)
        id_conversations = [INCIDENT_CONVERSATION_PREFIX + id for id in self.scan.values.get("id", ())]
        is_filtered = self.scan.end or self.scan.values.get("cluster")
        limit = _MAX_OCCURRENCES if is_filtered else _MAX_ROWS + 1
        if conversations := id_conversations or self.scan.values.get("conversation"):
            occurrences = memory.find_occurrences(conversations)
        else:
            occurrences = memory.list_occurrences(self.scan.start, limit)
        for occurrence in occurrences:
            cells = {
                **vars(occurrence),
                "id": occurrence.incident,
                "changes": "\n".join(occurrence.changes),
                "corrections": "\n".join(occurrence.corrections),
            }
            if occurrence.is_private:
                occurrence.calls.append(self._readers_call)
            yield RecordRow(
                occurrence.at, cells, occurrence.calls, occurrence.origins, occurrence.spoken_turns
            )
        if len(occurrences) == limit:
            report_gap("records", "cut", f"incidents before the newest {limit:,}")

    def iter_changes(self) -> Iterator[RecordRow]:
        return map(self.build_change_row, self.iter_visible_changes())

    def iter_visible_changes(self) -> Iterator[Change]:
        if self.runtime.approvals is None:
            raise NotServed(
                "changes are not enabled", hint="`versions` and recent_changes show a cluster's edits"
            )
        client = self.runtime.approvals.change_client
        seen_ids: set[str] = set()
        limit = 50
        while True:
            changes = client.list_visible_changes(self.readers[0], limit=limit)
            new_changes = [change for change in changes if change.id not in seen_ids]
            if not new_changes:
                return
            yield from new_changes
            seen_ids.update(change.id for change in new_changes)
            limit *= 4

    def build_change_row(self, change: Change) -> RecordRow:
        """The reason stays out, because it has readers and origins of its own."""
        format_person = self._names.format_name_with_id
        record = build_change_record(change, format_person)
        decisions = (
            f"{format_time(vote.at)} {format_person(vote.principal)}: {vote.verdict}"
            for vote in change.decisions
        )
        view = build_change_view(change, format_person)
        requester_ids = () if change.is_scheduled else change.requesters
        cells = {
            **vars(change),
            "status": view.status,
            "started_by": change.starter.kind,
            "origin": build_change_view(change, self._names.format_name).origin,
            "request": describe_request(change),
            "requesters": ", ".join(requester_ids),
            "requester_names": self._names.format_names(requester_ids),
            "decisions": "\n".join(decisions),
            "verdict": change.follow_up.stage if change.follow_up else None,
            "details": record.quote.text,
        }
        locator = {"system": "changes", "query": change.id}
        calls = [replace(call, locators=(locator,)) for call in record.calls]
        is_approved = change.outcome is not None or change.state in ("APPROVED", "CLAIMED")
        author_ids = () if is_approved else change.requesters
        return RecordRow(record.at, cells, calls, record.origins, author_ids=author_ids)

    def iter_threads(self) -> Iterator[RecordRow]:
        can_open = self.can_open | _TURN.question_fields["is_for_members"].as_boolean()
        query = select(_TURN.id, IS_OPEN_TO_ALL).where(can_open, *self._list_time_conditions())
        if conversations := self.scan.values.get("conversation"):
            query = query.where(_TURN.conversation.in_(conversations))
        with self.runtime.store.read() as connection:
            candidates = connection.execute(query.order_by(_TURN.at.desc())).all()
        for number, is_open_to_all in candidates:
            turn = self.runtime.conversations.find_turn_by_number(number)
            if turn is None or turn.answer.note:
                continue
            question = read_stored_question(turn)
            cells = {
                "conversation": turn.conversation,
                "channel": question.channel,
                "person": turn.principal,
                "person_name": self._names.format_name(turn.principal),
                "question": format_turn_question(turn),
                "brief": strip_citations(turn.answer.brief),
                "answer": strip_citations(turn.answer.answer),
            }
            calls = list(turn.answer.calls)
            if not is_open_to_all:
                calls.append(self._readers_call)
            origins = OriginTracker(self.runtime, "")
            origins.add_turn_origins([turn])
            yield RecordRow(parse_time(turn.at), cells, calls, origins.get_origins(), [turn])

    def iter_usage(self) -> Iterator[RecordRow]:
        """Rows have no text, place or conversation, because an operator may not open what others asked."""
        asker = self.readers[0]
        sees_all = is_operator(self.runtime, asker)
        report_nested_calls(
            [build_readers_call(self.runtime, [] if sees_all else [asker], admits_operators=True)]
        )
        paths = [("usage", "model_calls"), ("advice", "usage", "model_calls")]
        model_calls = func.coalesce(*(_TURN.answer[path].as_integer() for path in paths))
        answer_fields = [_TURN.answer[name] for name in ("mode", "usage", "advice")]
        query = select(_TURN.id, _TURN.at, _TURN.principal, *answer_fields)
        query = query.where(model_calls.is_not(None), *self._list_time_conditions())
        ratings_query = select(tables.feedback.c.turn, tables.feedback.c.rating)
        if not sees_all:
            query = query.where(_TURN.principal == asker.id)
            ratings_query = ratings_query.where(tables.feedback.c.principal == asker.id)
            report_gap("records", "restricted", "other people's usage and ratings (policy.access.operate)")
        if "cost_usd" in self.scan.columns:
            self.notes.append(_COST_NOTE)
        triaged_by = self.runtime.settings.get_section(AlertsSettings).principal
        with self.runtime.store.read() as connection:
            rating_counts = Counter(map(tuple, connection.execute(ratings_query)))
            turns = connection.execute(query.order_by(_TURN.at.desc()).limit(_MAX_USAGE_ROWS + 1)).all()
        for number, at, person, model, answer_usage, advice in turns:
            usage = view_json(answer_usage) or view_json(advice).get_child("usage")
            kind = "triage" if person == triaged_by else "question"
            cells = {
                **{name: usage.get_int(name) or 0 for name in _USAGE_COUNTS},
                **{name: usage.get_value(name) for name in ("cost_usd", "seconds", "tokens_estimated")},
                "kind": "advice" if advice else kind,
                "person": person,
                "person_name": self._names.format_name(person),
                "model": model or view_json(advice).get_text("model"),
                "rated_up": rating_counts[number, "up"],
                "rated_down": rating_counts[number, "down"],
            }
            yield RecordRow(parse_time(at), cells)

    @cached_property
    def _names(self) -> DisplayNames:
        return load_display_names(self.runtime.store, self.runtime.people)

    @cached_property
    def _readers_call(self) -> CallRecord:
        """Keeps a private conversation with the people who may open it here and now."""
        asker = self.readers[0]
        if asker.channel:
            return build_place_call(self.runtime, asker.channel, asker.id)
        return build_readers_call(self.runtime, self.readers)

    def _list_time_conditions(self) -> list[ColumnElement[bool]]:
        conditions = [_TURN.at >= self.scan.start.isoformat()] if self.scan.start else []
        return [*conditions, _TURN.at <= self.scan.end.isoformat()] if self.scan.end else conditions


@dataclass(frozen=True)
class RecordKind:
    """A table. Reading it needs the right to the `tools` that show the same."""

    iter_rows: Callable[[RecordView], Iterator[RecordRow]]
    types: Mapping[str, str]
    tools: tuple[str, ...] = ()
    max_rows: int = _MAX_ROWS
    omissions: str = ""
    """What the table never has. The text must not depend on rows that a reader may not see."""


def _declare_texts(names: str) -> dict[str, str]:
    return dict.fromkeys(names.split(), TEXT)


RECORD_KINDS = {
    "incidents": RecordKind(
        RecordView.iter_incidents,
        {"ended_at": TIME} | _declare_texts("id cluster title cause fix changes corrections conversation"),
        tools=("past_incidents",),
    ),
    "changes": RecordKind(
        RecordView.iter_changes,
        _declare_texts(
            "id cluster namespace state action request requesters decisions verdict details conversation requester_names"
            " status started_by"
        )
        | {"written_at": TIME},
        tools=("list_changes",),
    ),
    "threads": RecordKind(
        RecordView.iter_threads,
        _declare_texts("conversation channel person question brief answer person_name"),
        omissions="Not in threads: triages (see incidents), and others' turns in private places elsewhere "
        "or from before the upgrade that added this table.",
    ),
    "usage": RecordKind(
        RecordView.iter_usage,
        _declare_texts("kind person model")
        | {"cost_usd": REAL, "seconds": REAL, "tokens_estimated": FLAG}
        | dict.fromkeys((*_USAGE_COUNTS, "rated_up", "rated_down"), WHOLE)
        | _declare_texts("person_name"),
        max_rows=_MAX_USAGE_ROWS,
    ),
}
