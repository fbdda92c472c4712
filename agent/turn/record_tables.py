"""Serves Interlock's incidents, changes, answers and usage as tables of `sql_query`. `record_access` decides who gets each row.

The tables copy nothing, so retention and erasure apply at once. Neither deletes the record of a change.
`changes` has no reasons, and `usage` no text of a question. `cost_usd` uses the prices of the answer's time.
A triage gets the rows of public channels and shared pages, and cannot read `usage`.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator, Sequence
from dataclasses import replace
from functools import partial
from itertools import islice
from typing import cast

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.intake.speakers import LEFT_OUT_TEXT, is_service_id
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.record_access import RecordAccess
from interlock.agent.turn.record_backend import RecordBackend
from interlock.agent.turn.record_rows import RECORD_KINDS, RecordRow
from interlock.core.authorization import TRIAGE_SURFACE
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import format_time
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_gap
from interlock.core.identity import Principal
from interlock.core.redaction.marker_numbers import remove_counted_numbers
from interlock.tools.analysis.sql.advice import mark_as_advice
from interlock.tools.analysis.sql.batches import RowWriter
from interlock.tools.analysis.sql.messages import TIME, TIME_COLUMN, Scan, TableSchema
from interlock.tools.analysis.sql.result import TOOL_NAME
from interlock.tools.analysis.sql.tables.table import Coverage, Table
from interlock.tools.tool import Context

_ID_COLUMNS = ("id", "conversation", "cluster")
"""Only these are compared before the redaction."""
_SPOKEN_COLUMNS = frozenset({"question", "brief", "answer", "cause", "request", "details"})


class RecordTable:
    """One table of one query."""

    def __init__(self, runtime: SourceServices, asker: Principal, name: str, context: Context) -> None:
        self._asker = asker
        self._name = name
        self._kind = RECORD_KINDS[name]
        self._access = RecordAccess(runtime, asker, name, (TOOL_NAME, *self._kind.tools), context)
        self._context = context
        self._backend = context.get_backend(RecordBackend)

    def open_table(self, *, feeds_model: bool) -> Table:
        if feeds_model and self._backend is None:  # only a turn checks and tracks the rows' origins
            raise BadInput(f"only a question can read the table {self._name}")
        if self._name == "usage" and self._asker.surface == TRIAGE_SURFACE:
            raise BadInput("a triage cannot read usage, because only operators could see its finding")
        self._access.require_tools()
        return Table(self._name, TableSchema({TIME_COLUMN: TIME, **self._kind.types}), self._read_rows)

    def _read_rows(self, scan: Scan, writer: RowWriter) -> Coverage:
        view = self._access.open_view(scan)
        wanted_rows = self._select_wanted_rows(self._kind.iter_rows(view), scan)
        rows = list(islice(self._access.select_rows(wanted_rows), self._kind.max_rows + 1))
        if len(rows) > self._kind.max_rows:
            cut_time = format_time(rows.pop().at)
            report_gap("records", "cut", f"{self._name} of {cut_time} and earlier (limit ts in WHERE)")
        self._access.inherit_sources(rows)
        record_use = None
        if self._backend and _SPOKEN_COLUMNS.intersection(scan.columns):
            if self._asker.surface == TRIAGE_SURFACE:
                rows = [*map(_remove_spoken_cells, rows)]
            else:
                record_use = partial(_record_authors, self._backend.destination, rows)
        writer.add_rows(self._redact_cells(rows, scan.columns))
        return replace(self._describe_coverage(view.notes, is_empty=not rows), record_use=record_use)

    def _describe_coverage(self, notes: list[str], *, is_empty: bool) -> Coverage:
        """The readers' rights are the table's scope, and no gap."""
        if len(self._access.readers) > 1 or self._asker.surface == TRIAGE_SURFACE:
            notes.append(mark_as_advice("Only rows that everybody in this channel may see."))
        scope = "only those that you may see and that retention has kept"
        if self._kind.omissions and is_empty:
            notes.append(self._kind.omissions)
        elif self._kind.omissions:
            scope += f". {self._kind.omissions}"
        return Coverage(scope, notes)

    def _select_wanted_rows(self, rows: Iterable[RecordRow], scan: Scan) -> Iterator[RecordRow]:
        for row in rows:
            raise_if_stopped()
            if scan.start and row.at < scan.start:
                return
            is_wanted = all(scan.allows_value(column, str(row.cells.get(column))) for column in _ID_COLUMNS)
            if is_wanted and row.at <= (scan.end or row.at):
                yield row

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


def _record_authors(destination: Destination, rows: Sequence[RecordRow]) -> None:
    spoken_turns = (spoken for row in rows for spoken in row.spoken_turns)
    requester_ids = (author_id for row in rows for author_id in row.author_ids)
    destination.record_quoted_authors(destination.find_uncounted_authors(spoken_turns, requester_ids))
