"""Serves the tables that the engine asks for, and puts the result of one query together.

Threat: SQL can cut, reverse and compare text, so nothing can be hidden after it has run.
Mechanism: the engine gets only rows that the asker may read, and only after their redaction.
"""

from __future__ import annotations

import inspect
import re
import zlib
from collections.abc import Callable
from contextlib import ExitStack
from dataclasses import replace
from functools import partial

from interlock.core.errors import BadInput, UnknownName
from interlock.core.evidence.gaps import list_current_gaps
from interlock.core.redaction.marker_numbers import PERSONAL_MARKER_PATTERN
from interlock.tools.analysis.sql.advice import extract_advice, format_whole_note
from interlock.tools.analysis.sql.batches import ReadBudget, RowWriter, mask_markers, restore_markers
from interlock.tools.analysis.sql.inputs import QueryInputs
from interlock.tools.analysis.sql.messages import Scan, TableCall, TableSchema
from interlock.tools.analysis.sql.process import QueryLimit, run_engine
from interlock.tools.analysis.sql.result import Cell, ResultColumn, SqlResult, TableRead
from interlock.tools.analysis.sql.tables import cluster, evidence, files, log_counts, logs, records, spans
from interlock.tools.analysis.sql.tables.table import Coverage, Table
from interlock.tools.sources.traces.store import TraceSources
from interlock.tools.tool import Context

TABLES: dict[str, Callable[..., Table]] = {
    "pods": cluster.open_pods,
    "containers": cluster.open_containers,
    "nodes": cluster.open_nodes,
    "events": cluster.open_events,
    "objects": cluster.open_objects,
    "logs": logs.open_logs,
    "log_counts": log_counts.open_log_counts,
    "spans": spans.open_spans,
    "metrics": evidence.open_metrics,
    "plan": evidence.open_plan,
    "file": files.open_file,
    "evidence": evidence.open_evidence,
    "versions": records.open_versions,
    **{
        name: partial(records.open_own_records, name) for name in ("incidents", "changes", "threads", "usage")
    },
}
"""Each function takes the context and then the table's arguments, as text."""
MAX_TABLES = 12
_CARD_SIZED_NUMBER = 10**11
_TABLE_OPENERS = QueryLimit(2)
_LOG_READERS = QueryLimit(1)
_OTHER_READERS = QueryLimit(2)
"""A reader keeps its place until its query ends, because its rows wait in memory for the engine."""


class QuerySession:
    """One query. The engine calls `open_table` and `read_tables`."""

    def __init__(self, context: Context) -> None:
        self._context = context
        self._tables: dict[str, Table] = {}
        self._reads: list[TableRead] = []
        self._notes: list[str] = []
        self._scopes: list[str] = []
        self._use_recorders: list[Callable[[], None]] = []
        self._written_values: dict[str, str] = {}
        self._readers = _OTHER_READERS
        self._held_places = ExitStack()

    def run_query(self, query: str) -> SqlResult:
        context = self._context
        question_text = (context.get_backend(QueryInputs) or QueryInputs()).question_text
        self._written_values = dict(context.redaction.hidden_values.redactor.iter_personal_values(query))
        answer = None
        try:
            answer = run_engine(
                self.open_table,
                self.read_tables,
                query=mask_markers(context.redaction.hidden_values.mark_personal_values(query)),
                now=context.clock.now().isoformat(),
                asked_numbers=re.findall(r"[0-9]+(?:\.[0-9]+)?", question_text),
            )
        finally:
            self._held_places.close()
            context.redaction.redactor.take_copy_hider()  # a result that hid a copy would confirm a guess
            if answer is None or answer.row_count:  # An error can quote rows too.
                for record_use in self._use_recorders:
                    record_use()
        if self._use_recorders and not answer.row_count:
            answer = replace(answer, notes=[])  # They name values that the rows have.
        has_no_input = not self._reads
        notes = [*self._notes, *map(restore_markers, answer.notes)]
        return SqlResult(
            columns=tuple(
                ResultColumn(
                    name=restore_markers(column.name),
                    type=column.type,
                    constants=("no table",) if has_no_input else column.constants,
                )
                for column in answer.columns
            ),
            rows=tuple(tuple(map(self._restore_cell, row)) for row in answer.rows),
            row_count=answer.row_count,
            reads=tuple(self._reads),
            missing=_list_missing_inputs(),
            notes=tuple(dict.fromkeys(map(format_whole_note, notes))),
            advice=tuple(filter(None, map(extract_advice, [*notes, *self._scopes]))),
            absent_values=tuple(map(restore_markers, answer.absent_values)),
        )

    def open_table(self, name: str, call: TableCall) -> TableSchema:
        if len(self._tables) >= MAX_TABLES:
            raise BadInput(f"a query reads at most {MAX_TABLES} tables")
        if call.name not in TABLES:
            stores = self._context.get_backend(TraceSources)
            names = [table for table in TABLES if table != "spans" or (stores and stores.names)]
            hint = f"the tables are {', '.join(names)}; any kind is objects('KIND')"
            raise UnknownName("table", call.name, (), fallback_hint=hint)
        open_rows = TABLES[call.name]
        signature = inspect.signature(open_rows)
        arguments = [self._context, *map(restore_markers, call.arguments)]
        try:
            signature.bind(*arguments, **call.options)
        except TypeError as error:
            usage = f"{call.name}({', '.join(list(signature.parameters)[1:])})"
            raise BadInput(
                f"{usage}: {error}",
                hint="write an option as name := 'value'; a condition on a column goes into WHERE",
            ) from None
        if open_rows is logs.open_logs:
            self._readers = _LOG_READERS
        with _TABLE_OPENERS.hold_place():
            self._tables[name] = open_rows(*arguments, **call.options)
        return self._tables[name].schema

    def read_tables(self, scans: dict[str, Scan]) -> dict[str, list[bytes]]:
        self._held_places.enter_context(self._readers.hold_place())
        budget = ReadBudget()
        writers: dict[str, RowWriter] = {}
        for name in filter(scans.__contains__, self._tables):
            table = self._tables[name]
            writer, coverage = self._read_table(table, self._check_scan(scans[name], table), budget)
            writers[name] = writer
            scope = format_whole_note(coverage.scope)
            self._reads.append(TableRead(table=table.title, rows=writer.row_count, scope=scope))
            self._scopes.append(coverage.scope)
            self._notes += coverage.notes
            if coverage.record_use:
                self._use_recorders.append(coverage.record_use)
        if hide_copies := self._context.redaction.redactor.take_copy_hider():
            for name, writer in writers.items():
                if self._tables[name].is_source:
                    writer.rewrite_batches(hide_copies)
        return {name: writer.batches for name, writer in writers.items()}

    def _read_table(self, table: Table, scan: Scan, budget: ReadBudget) -> tuple[RowWriter, Coverage]:
        """Read again if a text may have matched the copy of a secret, because the row count would confirm a guess."""

        def read_rows() -> tuple[RowWriter, Coverage]:
            writer = RowWriter(budget)
            coverage = table.read_rows(scan, writer)
            writer.pack_rows()
            return writer, coverage

        writer, coverage = read_rows()
        contents = map(zlib.decompress, coverage.matched_batches)
        with self._context.redaction.redactor.hide_copies_found_in(contents) as has_copies:
            return read_rows() if has_copies else (writer, coverage)

    def _check_scan(self, scan: Scan, table: Table) -> Scan:
        """A source gets only plain names. The engine may have put one together that the call's checks never saw."""
        if not table.schema.types.keys() >= set(scan.columns):
            raise BadInput(f"the engine asked for a column that {table.title} lacks")
        redactor = self._context.redaction.hidden_values.redactor
        values = {
            column: texts
            for column, texts in scan.values.items()
            if all(re.fullmatch(r"[\w.:/@-]+", text) for text in texts)
            and redactor.clean_texts(texts) == [*texts]
        }
        patterns = {
            column: tuple(map(self._resolve_pattern, texts)) for column, texts in scan.patterns.items()
        }
        return replace(scan, values=values, patterns=patterns)

    def _resolve_pattern(self, pattern: str) -> str:
        """Return the address or IBAN that a pattern names, because a reader cannot search for its marker."""
        marker = PERSONAL_MARKER_PATTERN.search(restore_markers(pattern))
        if marker is None:
            return pattern
        spellings = self._context.redaction.hidden_values.list_typed_spellings(marker[0])
        return spellings[0] if spellings else self._written_values.get(marker[0], pattern)

    def _restore_cell(self, cell: Cell) -> Cell:
        """A computed number can pass for a card number. No card was in the rows, so it gets separators instead."""
        if isinstance(cell, str):
            return restore_markers(cell)
        is_long = cell is not None and abs(cell) >= _CARD_SIZED_NUMBER
        return f"{cell:,}" if is_long and self._context.redact_value(str(cell)) != str(cell) else cell


def _list_missing_inputs() -> tuple[str, ...]:
    """A reader and a table can both report one failure, and the longer text then quotes the shorter."""
    texts = dict.fromkeys(gap.subject for gap in list_current_gaps() if gap.is_needed)
    return tuple(text for text in texts if not any(f"({text})" in other_text for other_text in texts))
