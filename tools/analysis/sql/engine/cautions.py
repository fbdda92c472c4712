"""Says what a count may have passed over: empty cells, and a condition on text that no row meets."""

from __future__ import annotations

from collections.abc import Iterator, Mapping
from contextlib import suppress
from copy import deepcopy

import duckdb

from interlock.tools.analysis.sql.advice import mark_as_advice
from interlock.tools.analysis.sql.engine.syntax import (
    Node,
    format_select,
    get_operation,
    iter_nodes,
    list_column_names,
    parse_select,
    quote_name,
)

_PARSED_COLUMNS = ("ts", "level", "status", "duration_ms")
"""Their cell is also empty if a log line has the value in a form that is not known."""
_TEXT_TESTS = ("compare_equal", "compare_in", "~~", "~~*", "contains", "starts_with", "ends_with", "list_contains", "regexp_matches", "regexp_full_match")  # fmt: skip
_TableTypes = Mapping[str, Mapping[str, str]]


def iter_empty_cell_notes(
    connection: duckdb.DuckDBPyConnection, tree: Node, tables: _TableTypes
) -> Iterator[str]:
    used_names = list_column_names(tree)
    for table, types in tables.items():
        for name in sorted(used_names.intersection(types)):
            query = f"SELECT count(*), count({quote_name(name)}) FROM {quote_name(table)}"
            ((row_count, value_count),) = connection.execute(query).fetchall()
            if not value_count:
                yield mark_as_advice(
                    f"No row that was read has a value in {name}, so comparing it proves nothing."
                )
            elif value_count < row_count and name in _PARSED_COLUMNS:
                yield mark_as_advice(
                    f"No {name} was found in {row_count - value_count} of the {row_count} rows that were read."
                )


def iter_unmet_conditions(
    connection: duckdb.DuckDBPyConnection, tree: Node, tables: _TableTypes
) -> Iterator[tuple[str, str]]:
    """Try each condition on one column alone. Yield its text and a note, if no row meets it."""
    for node in iter_nodes(tree):
        if get_operation(node) not in _TEXT_TESTS:
            continue
        condition = deepcopy(node)
        parts = list(iter_nodes(condition))
        texts = [part["text"] for part in parts if part.get("kind") == "STRING"]
        for part in parts:
            if "column_names" in part:
                del part["column_names"][:-1]
        names = list_column_names(condition)
        holders = [table for table, types in tables.items() if names <= set(map(str.lower, types))]
        if (
            texts
            and len(names) == 1
            and holders
            and not any(_is_met(connection, condition, table) for table in holders)
        ):
            yield (
                texts[-1],
                f"No row that was read meets the condition with {texts[-1]!r} on {names.pop()}. "
                "Check its spelling and letter case.",
            )


def _is_met(connection: duckdb.DuckDBPyConnection, condition: Node, table: str) -> bool:
    probe = parse_select(connection, f"SELECT 1 FROM {quote_name(table)} LIMIT 1")
    probe["statements"][0]["node"]["where_clause"] = condition
    with suppress(duckdb.Error):  # it makes sense only in its own place
        return bool(connection.execute(format_select(connection, probe)).fetchall())
    return True
