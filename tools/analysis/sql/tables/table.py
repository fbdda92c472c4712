"""The interface of a table, and the table of rows that are already at hand."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from interlock.core.clock import format_time
from interlock.core.errors import BadInput
from interlock.tools.analysis.sql.batches import RowWriter
from interlock.tools.analysis.sql.messages import Scan, TableSchema

_CLOCK_MARGIN = timedelta(minutes=1)


@dataclass
class Coverage:
    """What a read covered, for people. What it missed is reported as gaps."""

    scope: str = ""
    notes: list[str] = field(default_factory=list)
    matched_batches: Sequence[bytes] = ()
    """The packed lines that the reader has chosen or counted by a text of the query."""
    record_use: Callable[[], None] | None = None
    """Is called unless the result is empty. An empty result then quotes no row."""


@dataclass(frozen=True)
class Table:
    """`is_source` says that the asker cannot have written its rows."""

    title: str
    schema: TableSchema
    read_rows: Callable[[Scan, RowWriter], Coverage]
    is_source: bool = False


def build_record_table(
    title: str,
    records: Sequence[Mapping[str, object]],
    schema: TableSchema,
    scope: str = "",
    notes: Sequence[tuple[str, str]] = (),
) -> Table:
    """Each of `notes` names the column that it is about, or '' for the whole table."""

    def read_rows(scan: Scan, writer: RowWriter) -> Coverage:
        writer.add_rows([record.get(column) for column in scan.columns] for record in records)
        return Coverage(scope, [note for column, note in notes if column in ("", *scan.columns)])

    return Table(title, schema, read_rows)


def limit_to_window(table: Table, start: datetime) -> Table:
    """Refuse a query that asks for times before the table's own window, which would count too little."""

    def read_rows(scan: Scan, writer: RowWriter) -> Coverage:
        if scan.start and scan.start < start - _CLOCK_MARGIN:
            message = f"the query asks from {format_time(scan.start)}, and {table.title} start later"
            raise BadInput(message, hint="raise `minutes :=`, or start the condition on ts later")
        return table.read_rows(scan, writer)

    return replace(table, read_rows=read_rows)


def number_repeated_names(names: Iterable[str]) -> list[str]:
    unique_names: dict[str, str] = {}
    for position, name in enumerate(names, 1):
        unique_name = name or f"column_{position}"
        while unique_name.lower() in unique_names:
            unique_name += f"_{position}"
        unique_names[unique_name.lower()] = unique_name
    return list(unique_names.values())
