"""Serves Interlock's incidents, changes, answers and usage as tables of `sql_query`.

Threat: a query repeats a record to a person or a model that may not get it.
Mechanism: a row reaches the engine only if the answer's readers may see its calls, and the models may receive its
origins. The result inherits both. A row that somebody may not see changes no count, note or limit.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import cached_property, partial
from itertools import islice
from typing import cast

from interlock.agent.question.speakers import LEFT_OUT_TEXT, is_service_id
from interlock.agent.source_contract.source import SourceServices
from interlock.agent.team.conversation_access import build_answer_condition, build_reader_condition
from interlock.agent.team.triage_readers import keeps_triage_readers
from interlock.agent.turn.own_records import can_send_to_models
from interlock.agent.turn.quoted_authors import record_quoted_authors
from interlock.agent.turn.record_rows import RECORD_KINDS, RecordRow, RecordView
from interlock.agent.turn.state import ActiveTurn
from interlock.agent.visibility.audience import can_all_see_call_results
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import format_time
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.provenance import CLUSTER_PREFIX, CallRecord, report_nested_calls
from interlock.core.identity import Principal
from interlock.core.messaging.channel_members import is_direct_channel
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.egress import Origins
from interlock.core.redaction.marker_numbers import remove_counted_numbers
from interlock.tools.sql.advice import mark_as_advice
from interlock.tools.sql.batches import RowWriter
from interlock.tools.sql.messages import TIME, TIME_COLUMN, Scan, TableSchema
from interlock.tools.sql.result import TOOL_NAME
from interlock.tools.sql.tables.table import Coverage, Table
from interlock.tools.tool import Context

_ID_COLUMNS = ("id", "conversation", "cluster")
"""Only these are compared before the redaction."""
_SPOKEN_COLUMNS = frozenset({"question", "brief", "answer", "cause", "request", "details"})
_NO_CHANGES_NOTE = "These are colleagues' words, so this answer can neither request nor offer a change."
_AUTHORS_NOTE = mark_as_advice(
    "The people behind these rows now count as requesters here. Request a change in a new conversation."
)


class RecordTable:
    """One table of one query."""

    def __init__(self, runtime: SourceServices, asker: Principal, name: str, context: Context) -> None:
        self._runtime = runtime
        self._asker = asker
        self._name = name
        self._kind = RECORD_KINDS[name]
        self._tools = (TOOL_NAME, *self._kind.tools)
        self._context = context
        self._turn = context.get_backend(ActiveTurn)
        self._visibility_by_call: dict[str, bool] = {}

    def open_table(self, *, feeds_model: bool) -> Table:
        if feeds_model and self._turn is None:  # only a turn checks and tracks the rows' origins
            raise BadInput(f"only a question can read the table {self._name}")
        if self._name == "usage" and self._asker.surface == TRIAGE_SURFACE:
            raise BadInput("a triage cannot read usage, because only operators could see its finding")
        for request in self._table_requests:
            self._context.require_permission(request)
        return Table(self._name, TableSchema({TIME_COLUMN: TIME, **self._kind.types}), self._read_rows)

    @cached_property
    def _table_requests(self) -> list[AuthzRequest]:
        """The table needs its tools in one cluster. Each row needs them in its own."""
        clusters = (self._context.resolve_cluster_name() or "*", *self._runtime.clusters.names)
        choices = [[AuthzRequest(tool, cluster) for tool in self._tools] for cluster in clusters]
        return next(
            (requests for requests in choices if self._are_allowed([self._asker], requests)), choices[0]
        )

    @cached_property
    def _readers(self) -> list[Principal]:
        """The asker and the channel's members. An answer that one of those could never see goes to the asker alone."""
        if self._turn is None or self._name == "usage":
            return [self._asker]
        members = [member for member in self._turn.question.list_audience() if member.id != self._asker.id]
        return [self._asker, *members] if self._are_allowed(members, self._table_requests) else [self._asker]

    def _are_allowed(self, readers: Sequence[Principal], requests: Sequence[AuthzRequest]) -> bool:
        policy = self._runtime.policy
        return all(authorize(policy, reader, request).allowed for reader in readers for request in requests)

    def _read_rows(self, scan: Scan, writer: RowWriter) -> Coverage:
        can_open = build_reader_condition(self._asker)
        question = self._turn.question if self._turn else None
        if question and not is_direct_channel(question.channel):
            can_open = build_answer_condition(question)
        view = RecordView(self._runtime, self._readers, scan, can_open, self._can_use)
        rows = list(islice(self._select_rows(self._kind.iter_rows(view), scan), self._kind.max_rows + 1))
        if len(rows) > self._kind.max_rows:
            cut_time = format_time(rows.pop().at)
            report_gap("records", "cut", f"{self._name} of {cut_time} and earlier (limit ts in WHERE)")
        report_nested_calls({repr(call): call for row in rows for call in row.calls}.values())
        record_use = None
        if self._turn and _SPOKEN_COLUMNS.intersection(scan.columns):
            if self._asker.surface == TRIAGE_SURFACE:
                rows = [*map(_remove_spoken_cells, rows)]
            else:
                record_use = partial(_count_authors, self._turn, rows)
        writer.add_rows(self._redact_cells(rows, scan.columns))
        if self._turn:
            for origins in {row.origins for row in rows}:
                self._turn.origin_tracker.add_origins(origins)
        return replace(self._describe_coverage(view.notes, is_empty=not rows), record_use=record_use)

    def _describe_coverage(self, notes: list[str], *, is_empty: bool) -> Coverage:
        """The readers' rights are the table's scope, and no gap."""
        if len(self._readers) > 1 or self._asker.surface == TRIAGE_SURFACE:
            notes.append(mark_as_advice("Only rows that everybody in this channel may see."))
        scope = "only those that you may see and that retention has kept"
        if self._kind.omissions and is_empty:
            notes.append(self._kind.omissions)
        elif self._kind.omissions:
            scope += f". {self._kind.omissions}"
        return Coverage(scope, notes)

    def _select_rows(self, rows: Iterable[RecordRow], scan: Scan) -> Iterator[RecordRow]:
        for row in rows:
            raise_if_stopped()
            if scan.start and row.at < scan.start:
                return
            is_wanted = all(scan.allows_value(column, str(row.cells.get(column))) for column in _ID_COLUMNS)
            if is_wanted and row.at <= (scan.end or row.at):
                calls = [replace(call, ref="") for call in row.calls]
                calls += self._build_tool_calls(row)
                if self._can_use(calls, row.origins):
                    yield replace(row, calls=calls)

    def _build_tool_calls(self, row: RecordRow) -> Iterator[CallRecord]:
        """Require the table's tools wherever the row's data comes from."""
        reads = {read for call in row.calls for read in call.find_source_reads(CLUSTER_PREFIX)}
        for read in sorted(reads):
            cluster = read.source.removeprefix(CLUSTER_PREFIX) or "*"
            permits = tuple(AuthzRequest(tool, cluster, namespace=read.namespace) for tool in self._tools)
            yield CallRecord(TOOL_NAME, reads=(read,), permits=permits)

    def _can_use(self, calls: Sequence[CallRecord], origins: Origins) -> bool:
        if not all(map(self._is_visible, calls)):
            return False
        if self._turn and not keeps_triage_readers(self._runtime, self._turn.question, calls):
            return False
        if self._turn and origins != Origins() and not can_send_to_models(self._turn, origins):
            report_gap("records", "denied", f"{self._name} that the policy keeps from the model")
            return False
        return True

    def _is_visible(self, call: CallRecord) -> bool:
        key = repr(call)
        if key not in self._visibility_by_call:
            self._visibility_by_call[key] = can_all_see_call_results(self._runtime, self._readers, [call])
        return self._visibility_by_call[key]

    def _redact_cells(self, rows: Sequence[RecordRow], columns: Sequence[str]) -> Iterator[list[object]]:
        """Redact again, because the rules of a record's time may have missed a value."""
        cells = (row.cells.get(column) for row in rows for column in columns)
        texts = dict.fromkeys(cell for cell in cells if isinstance(cell, str))
        redacted_texts = cast("list[str]", self._context.redact_value([*map(remove_counted_numbers, texts)]))
        replacements: dict[object, object] = dict(zip(texts, redacted_texts, strict=True))
        replacements[""] = None
        for row in rows:
            record = {TIME_COLUMN: row.at, **row.cells}
            yield [replacements.get(record[column], record[column]) for column in columns]


def _remove_spoken_cells(row: RecordRow) -> RecordRow:
    is_spoken = row.spoken_turns or not all(map(is_service_id, row.author_ids))
    replacements = dict.fromkeys(_SPOKEN_COLUMNS, LEFT_OUT_TEXT) if is_spoken else {}
    return replace(row, cells={**row.cells, **replacements})


def _count_authors(turn: ActiveTurn, rows: Sequence[RecordRow]) -> list[str]:
    """Keep whoever steers a change from approving it. Return the notes that say so."""
    spoken_turns = (spoken for row in rows for spoken in row.spoken_turns)
    requester_ids = (author_id for row in rows for author_id in row.author_ids)
    author_ids = turn.find_uncounted_authors(spoken_turns, requester_ids)
    record_quoted_authors(turn, author_ids)
    if turn.requires_press:  # The authors stay on record, for erasure and in case the switch is turned off.
        return []
    notes = []
    if any(row.is_by_colleague for row in rows):
        turn.forbid_changes()
        notes = [mark_as_advice(_NO_CHANGES_NOTE)]
    return (
        [_AUTHORS_NOTE] if author_ids and turn.change_requester and not turn.summary_conversation else notes
    )
