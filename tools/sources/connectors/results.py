"""Truncates and renders the result of a connector function.

Flat rows become a table; other data becomes one record per line.
"""

from __future__ import annotations

import json
from collections.abc import Collection, Iterator

from pydantic import JsonValue

from interlock.tools.sources.kubernetes.tables import build_table_data, render_table

MAX_ROWS = 1_000
_MAX_VALUES = 50_000
_MAX_COLUMNS, _MAX_CELL_LENGTH = 20, 200


def truncate_rows(value: JsonValue) -> tuple[JsonValue, tuple[str, ...]]:
    """Cut every list and mapping, at any depth, to `MAX_ROWS` entries, and all nested ones to `_MAX_VALUES`.

    Return the value, and a limit message that counts what was left out.
    """
    remaining_values = _MAX_VALUES
    omitted_count = 0

    def iter_kept_entries[EntryT](entries: Collection[EntryT], depth: int) -> Iterator[EntryT]:
        nonlocal remaining_values, omitted_count
        for index, entry in enumerate(entries):
            # The few fields of a row or of the envelope stay together.
            is_record = isinstance(entries, dict) and len(entries) <= _MAX_COLUMNS
            if index >= MAX_ROWS or (remaining_values <= 0 and not is_record):
                omitted_count += len(entries) - index
                return
            if depth > 1:
                remaining_values -= 1
            yield entry

    def truncate_node(node: JsonValue, depth: int) -> JsonValue:
        if isinstance(node, list):
            return [truncate_node(row, depth + 1) for row in iter_kept_entries(node, depth)]
        if isinstance(node, dict):
            return {key: truncate_node(node[key], depth + 1) for key in iter_kept_entries(node, depth)}
        return node

    truncated_value = truncate_node(value, 0)
    if omitted_count:
        return truncated_value, (f"{omitted_count} more rows were left out: ask for less",)
    return value, ()


def render_connector_result(value: JsonValue) -> str:
    """Render a connector's result as text."""
    if isinstance(value, str):
        return value or "(the answer is empty)"
    if value == []:
        return "0 found"
    if isinstance(value, list) and (columns := _find_table_columns(value)):
        return render_table(build_table_data(columns, (row for row in value if isinstance(row, dict)), ""))
    return "\n".join(_iter_record_lines(value)) or "(the answer is empty)"


def _find_table_columns(rows: list[JsonValue]) -> list[str]:
    """Return the column names, or an empty list if the rows would be hard to read as a table."""
    columns: dict[str, None] = {}
    for row in rows:
        if not isinstance(row, dict):
            return []
        for column, cell in row.items():
            if isinstance(cell, dict | list) or max(len(column), len(str(cell))) > _MAX_CELL_LENGTH:
                return []
            columns[column] = None
    return list(columns) if len(columns) <= _MAX_COLUMNS else []


def _iter_record_lines(value: JsonValue) -> Iterator[str]:
    if not isinstance(value, dict):
        yield from map(_format_record_line, value if isinstance(value, list) else [value])
        return
    for key, child in value.items():
        if isinstance(child, list) and child:
            yield f"{key}:"
            yield from (f"  {_format_record_line(record)}" for record in child)
        else:
            yield f"{key}: {_format_record_line(child)}"


def _format_record_line(value: JsonValue) -> str:
    return " ".join(value.split()) if isinstance(value, str) else json.dumps(value, ensure_ascii=False)
