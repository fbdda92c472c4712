"""Runs one query on the rows that the parent process hands over.

Threat: a query reads a file, opens a connection, or never ends. DuckDB's own switches and limits have holes.
Mechanism: they are set, but this process is also confined and has limits of the kernel; see `tools.analysis.sql.process`.
"""

from __future__ import annotations

import math
import os
import re
import signal
import zlib
from collections.abc import Mapping
from dataclasses import replace
from datetime import datetime
from decimal import Decimal
from typing import Literal

import duckdb

from interlock.core.errors import BadInput
from interlock.core.process.confined_calls import ask_parent
from interlock.tools.analysis.sql.advice import mark_as_advice
from interlock.tools.analysis.sql.engine.cautions import iter_empty_cell_notes, iter_unmet_conditions
from interlock.tools.analysis.sql.engine.column_types import (
    CELL,
    Conversion,
    choose_conversions,
    iter_column_notes,
)
from interlock.tools.analysis.sql.engine.constants import ConstantTracer
from interlock.tools.analysis.sql.engine.misses import MissFinder
from interlock.tools.analysis.sql.engine.scans import plan_scans
from interlock.tools.analysis.sql.engine.syntax import (
    Node,
    format_select,
    list_column_names,
    parse_select,
    quote_name,
    replace_table_calls,
)
from interlock.tools.analysis.sql.engine.total_rows import find_total_rows
from interlock.tools.analysis.sql.messages import (
    ENGINE_MEGABYTES,
    MAX_CPU_SECONDS,
    MAX_RESULT_CHARS,
    MAX_ROWS,
    EngineAnswer,
    EngineColumn,
    Scan,
    TableSchema,
)

_CONFIG: dict[str, str | bool | int | float | list[str]] = {
    "enable_external_access": False,
    "autoinstall_known_extensions": False,
    "autoload_known_extensions": False,
    "python_enable_replacements": False,
    "temp_directory": "",
    "threads": 1,
    "memory_limit": f"{ENGINE_MEGABYTES}MB",
}
MACHINE_SIZE = {"SLURM_CPUS_ON_NODE": "1", "SLURM_MEM_PER_NODE": str(ENGINE_MEGABYTES)}
"""Without these, DuckDB reads the machine's size from /proc, and fails because Landlock refuses that."""
_SET_UP = r"""
SET TimeZone = 'UTC';
CREATE MACRO now() AS TIMESTAMPTZ '{now}';
CREATE MACRO get_current_timestamp() AS now();
CREATE MACRO current_localtimestamp() AS now()::TIMESTAMP;
CREATE MACRO "current_date"() AS now()::DATE;
CREATE MACRO age(since) AS system.main.age(now(), since), (until, since) AS system.main.age(until, since);
CREATE MACRO today() AS now()::DATE;
CREATE MACRO quantity(amount) AS
    regexp_replace(trim(amount::VARCHAR, '"'), '([KMGTPE]i|[numkMGTPE])$', '')::DOUBLE * CASE
        WHEN regexp_matches(amount::VARCHAR, 'i"?$') THEN 1024 ** instr('KMGTPE', trim(amount::VARCHAR, '"')[-2])
        ELSE 1000 ** coalesce(nullif(instr('num_kMGTPE', trim(amount::VARCHAR, '"')[-1]), 0) - 4, 0) END;
"""
_MAX_WAIT_SECONDS = 6 * MAX_CPU_SECONDS
_SIGNIFICANT_DIGITS = 12
_LOCAL_TIME_PATTERN = re.compile(r"""(?i)\btimezone"?\((?!'UTC')""")
"""DuckDB writes `AT TIME ZONE` as this function."""
_ColumnType = Literal["number", "time", "boolean", "text"]


def run_query(query: str, now: str, asked_numbers: list[float], max_cpu_seconds: float) -> EngineAnswer:
    os.environ.update(MACHINE_SIZE)
    connection = duckdb.connect(config=_CONFIG)
    connection.execute(_SET_UP.format(now=now))
    schemas: dict[str, TableSchema] = {}
    conversions: dict[str, dict[str, Conversion]] = {}
    totals: dict[str, set[int]] = {}
    total_notes: list[str] = []
    try:
        tree = parse_select(connection, query)
        for name, call in replace_table_calls(tree).items():
            schema = ask_parent("open_table", TableSchema, name=name, call=call)
            conversions[name] = {}
            if cells := schema.untyped_cells:
                conversions[name] = choose_conversions(connection, cells)
                totals[name], table_notes = find_total_rows(connection, cells, conversions[name])
                total_notes += table_notes
            chosen_types = {column: conversion.type for column, conversion in conversions[name].items()}
            schemas[name] = replace(schema, types=schema.types | chosen_types, untyped_cells=None)
            connection.execute(f"CREATE TABLE {_format_table(name, schemas[name])}")
        select = format_select(connection, tree)
        _start_time_limit(max_cpu_seconds)
        column_names = connection.sql(select).columns
        spans_clusters = "cluster" in list_column_names(tree)
        scans = plan_scans(connection, select, schemas)
        scans = {name: replace(scan, spans_clusters=spans_clusters) for name, scan in scans.items()}
        filled_tables = _fill_tables(connection, schemas, scans, conversions)
        for name in filter(totals.get, totals):
            delete = f"DELETE FROM {quote_name(f'{name} rows')} WHERE rowid IN (SELECT unnest(?))"
            connection.execute(delete, [sorted(totals[name])])
        connection.execute("SET lock_configuration = true")
        _start_time_limit(max_cpu_seconds)
        notes, absent_values = _check_query(connection, tree, filled_tables, max_cpu_seconds)
        for name, types in filled_tables.items():
            read_conversions = {
                column: conversions[name][column] for column in types if column in conversions[name]
            }
            notes[:0] = iter_column_notes(
                connection, name, read_conversions, has_known_totals=bool(totals.get(name))
            )
        notes[:0] = total_notes
        tracer = ConstantTracer(schemas.values(), asked_numbers)
        constants = tracer.trace_columns(tree["statements"][0]["node"], column_names)
        _start_time_limit(max_cpu_seconds)
        return replace(_fetch_answer(connection, select, constants), notes=notes, absent_values=absent_values)
    except duckdb.OutOfMemoryException, MemoryError:
        raise BadInput(
            f"the query needs more than {ENGINE_MEGABYTES} MB",
            hint="check the conditions of its joins, or read fewer columns, namespaces or minutes",
        ) from None
    except RecursionError:
        raise BadInput("the query is nested too deeply") from None
    except duckdb.Error as error:
        tables = "; ".join(_format_table(name, schema).replace('"', "") for name, schema in schemas.items())
        doubts = [
            f"{column} {conversion.doubt}"
            for by_column in conversions.values()
            for column, conversion in by_column.items()
            if conversion.doubt and column.lower() in list_column_names(tree)
        ]
        raise BadInput("\n".join([*doubts, str(error)[:1000]]), hint=tables or None) from None


def _check_query(
    connection: duckdb.DuckDBPyConnection,
    tree: Node,
    tables: Mapping[str, Mapping[str, str]],
    max_cpu_seconds: float,
) -> tuple[list[str], list[str]]:
    """Return the notes, and the texts of the query that no row has."""
    finder = MissFinder(connection, tables)
    notes_by_value = finder.check_query(tree)
    _start_time_limit(max_cpu_seconds)
    notes_by_value = dict(iter_unmet_conditions(connection, tree, tables)) | notes_by_value
    # The readers of an answer do not see the query, so a note about its own texts is for its author.
    notes = [*iter_empty_cell_notes(connection, tree, tables), *map(mark_as_advice, notes_by_value.values())]
    _start_time_limit(max_cpu_seconds)
    return [*notes, *map(mark_as_advice, finder.iter_hidden_value_notes(tree))], list(notes_by_value)


def _start_time_limit(max_cpu_seconds: float) -> None:
    """Let the kernel end this process, because a single call of a function can ignore an interruption."""
    signal.setitimer(signal.ITIMER_PROF, max_cpu_seconds)
    signal.setitimer(signal.ITIMER_REAL, _MAX_WAIT_SECONDS)


def _format_table(name: str, schema: TableSchema) -> str:
    columns = (f"{quote_name(column)} {column_type}" for column, column_type in schema.types.items())
    return f"{quote_name(name)}({', '.join(columns)})"


def _fill_tables(
    connection: duckdb.DuckDBPyConnection,
    schemas: Mapping[str, TableSchema],
    scans: Mapping[str, Scan],
    conversions: Mapping[str, Mapping[str, Conversion]],
) -> dict[str, dict[str, str]]:
    """Store only the columns that are read. Return their types, for each table that has rows."""
    signal.setitimer(signal.ITIMER_PROF, 0)
    signal.setitimer(signal.ITIMER_REAL, 0)
    filled_tables = {}
    for name, batches in ask_parent("read_tables", dict[str, list[bytes]], scans=scans).items():
        all_types = schemas[name].types
        types = {column: all_types[column] for column in scans[name].columns}
        stored_name = f"{name} rows"
        connection.execute(f"CREATE TABLE {_format_table(stored_name, TableSchema(types or {'_': 'BOOL'}))}")
        expressions = [conversions[name].get(column, Conversion()).expression for column in types] or [CELL]
        cells = ", ".join(
            text.replace(CELL, f"cells[{number}]") for number, text in enumerate(expressions, 1)
        )
        insert = f"""INSERT INTO {quote_name(stored_name)} SELECT {cells} FROM (SELECT unnest(from_json(?, '[["VARCHAR"]]')) AS cells)"""
        while batches:
            connection.execute(insert, [zlib.decompress(batches.pop(0)).decode()])
            filled_tables[name] = types
        columns = ", ".join(
            quote_name(column) if column in types else f"NULL::{column_type} AS {quote_name(column)}"
            for column, column_type in all_types.items()
        )
        connection.execute(f"DROP TABLE {quote_name(name)}")
        connection.execute(
            f"CREATE VIEW {quote_name(name)} AS SELECT {columns} FROM {quote_name(stored_name)}"
        )
    return filled_tables


def _fetch_answer(
    connection: duckdb.DuckDBPyConnection,
    select: str,
    constants: list[tuple[str, ...]],
) -> EngineAnswer:
    relation = connection.sql(select)
    has_local_times = bool(_LOCAL_TIME_PATTERN.search(select))
    types = [
        _classify_type(str(column_type.id), has_local_times=has_local_times) for column_type in relation.types
    ]
    casts = {"time": "::TIMESTAMP", "text": "::VARCHAR"}
    cells = ", ".join(f"#{number}{casts.get(kind, '')}" for number, kind in enumerate(types, 1))
    cursor = connection.execute(f"SELECT {cells} FROM ({select})")
    rows = []
    row_count = char_count = 0
    while page := cursor.fetchmany(1000):
        for row in page[: max(MAX_ROWS - row_count, 0)]:
            char_count += len(str(row))
            if char_count <= MAX_RESULT_CHARS:
                rows.append([_convert_cell(cell) for cell in row])
        row_count += len(page)
    return EngineAnswer(
        list(map(EngineColumn, relation.columns, types, constants, strict=False)), rows, row_count
    )


def _classify_type(type_id: str, *, has_local_times: bool) -> _ColumnType:
    """A time in a result is in UTC, so a local time becomes text."""
    if has_local_times and type_id in ("timestamp", "date"):
        return "text"
    if type_id.endswith(("int", "integer", "float", "double", "decimal")):
        return "number"
    if type_id.startswith(("timestamp", "date")):
        return "time"
    return "boolean" if type_id == "boolean" else "text"


def _convert_cell(cell: float | str | Decimal | datetime | None) -> bool | int | float | str | None:
    """A fraction loses the digits that only binary arithmetic gave it."""
    if isinstance(cell, datetime):
        return f"{cell.isoformat()}Z"
    if not isinstance(cell, float | Decimal):
        return cell
    if not math.isfinite(cell):
        return str(cell)
    whole_digits = math.floor(math.log10(math.fabs(cell) or 1)) + 1
    number = float(cell)
    if isinstance(cell, float):
        number = round(cell, max(_SIGNIFICANT_DIGITS - whole_digits, 2))
    return int(number) if number.is_integer() and abs(number) < 2**53 else number
