"""The interface of a table, and the table of rows that are already at hand."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass, field, replace
from datetime import datetime, timedelta

from interlock.core.clock import format_time
from interlock.core.errors import BadInput
from interlock.tools.sql.batches import RowWriter
from interlock.tools.sql.messages import FLAG, JSON, REAL, TEXT, WHOLE, Scan, TableSchema

MAX_COLUMNS = 300
_CLOCK_MARGIN = timedelta(minutes=1)


@dataclass
class Coverage:
    """What a read covered, for people. What it missed is reported as gaps."""

    scope: str = ""
    notes: list[str] = field(default_factory=list)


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
    schema: TableSchema | None = None,
    scope: str = "",
    notes: Sequence[tuple[str, str]] = (),
) -> Table:
    """Without a schema, each key is a column, with the type of its values.

    Each of `notes` names the column that it is about, or '' for the whole table.
    """
    if schema is None:
        names = dict.fromkeys(name for record in records for name in record)
        require_few_columns(title, len(names))
        schema = TableSchema({name: _infer_type(record.get(name) for record in records) for name in names})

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


def require_few_columns(title: str, count: int) -> None:
    if not 0 < count <= MAX_COLUMNS:
        raise BadInput(f"{title} has {count} columns, and a table has 1 to {MAX_COLUMNS}")


def number_repeated_names(names: Iterable[str]) -> list[str]:
    unique_names: dict[str, str] = {}
    for position, name in enumerate(names, 1):
        unique_name = name or f"column_{position}"
        while unique_name.lower() in unique_names:
            unique_name += f"_{position}"
        unique_names[unique_name.lower()] = unique_name
    return list(unique_names.values())


def _infer_type(values: Iterable[object]) -> str:
    kinds = {type(value) for value in values if value is not None} or {str}
    candidates = (({bool}, FLAG), ({int}, WHOLE), ({int, float}, REAL), ({dict, list}, JSON))
    return next((column_type for allowed_kinds, column_type in candidates if kinds <= allowed_kinds), TEXT)
