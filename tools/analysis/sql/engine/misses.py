"""Finds the slips that SQL answers without complaint: a key or a value that no row has, and numbers sorted as text."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from difflib import SequenceMatcher
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput
from interlock.tools.analysis.sql.engine.syntax import (
    Node,
    get_literal,
    get_operation,
    iter_nodes,
    list_operands,
    quote_name,
)
from interlock.tools.analysis.sql.messages import JSON, TEXT

if TYPE_CHECKING:
    from duckdb import DuckDBPyConnection

_PATH_OPERATIONS = (
    *("->>", "lambda", "array_extract", "json_extract", "json_extract_string"),
    *("json_each", "json_array_length", "json_keys", "json_value"),
)
_ORDERING_PATTERN = re.compile(
    r"(arg_?)?(min|max)(_by)?|greatest|least|median|quantile\w*|compare_(less|greater)\w+|compare_between|ascending|descending|order_default"
)
_PATH_KEY_PATTERN = re.compile(r'\."([^"]+)"|\.([^.\[*]+)')
_MAX_CHOICES = 8
_SAMPLED_ROWS = 50_000


@dataclass(frozen=True)
class _Access:
    """A column, or a place in its JSON."""

    column: str
    paths: tuple[str | int, ...] = ()

    def __str__(self) -> str:
        return "->".join([self.column, *map(repr, self.paths)])


class MissFinder:
    """`types_by_table` has the columns that were read, of the tables that have rows."""

    def __init__(
        self, connection: DuckDBPyConnection, types_by_table: Mapping[str, Mapping[str, str]]
    ) -> None:
        self._connection = connection
        self._columns = [
            (table, name.lower(), column_type)
            for table, types in types_by_table.items()
            for name, column_type in types.items()
            if column_type in (JSON, TEXT)
        ]

    def check_query(self, tree: Node) -> dict[str, str]:
        """Raise BadInput for a slip. Return a note for each key or value that no row has, which may be the answer."""
        nodes = list(iter_nodes(tree))
        aliases = {node["alias"].lower(): node for node in nodes if "class" in node and node["alias"]}
        accesses = [
            access for node in reversed(nodes) if (access := self._parse_access(node)) and access.paths
        ]
        notes: dict[str, str] = {}
        for access in dict.fromkeys(accesses):
            if self._list_tables(access, JSON) and access.column not in aliases:
                notes |= self._describe_absent_path(access)
            else:
                notes |= self._describe_absent_keys(access)
        for operand in _iter_ordered_operands(nodes):
            if access := self._resolve_access(operand, aliases):
                self._reject_numbers_as_text(access)
        for node in nodes:
            if get_operation(node) in ("compare_equal", "compare_notequal", "compare_in", "compare_not_in"):
                first_operand, *other_operands = list_operands(node)
                if access := self._resolve_access(first_operand, aliases):
                    notes |= self._describe_absent_values(access, other_operands)
        return notes

    def iter_hidden_value_notes(self, tree: Node) -> Iterator[str]:
        """Name each used value that holds markers. A document counts only if it is used as a whole."""
        accesses = [(node, access) for node in iter_nodes(tree) if (access := self._parse_access(node))]
        parent_ids = {id(operand) for node, _ in accesses for operand in list_operands(node)}
        # A marker's letters are the full-width ones; see `batches`.
        query = "SELECT '' FROM found WHERE regexp_matches(value, '<[\uff41-\uff5a]{4}') LIMIT 1"
        for access in dict.fromkeys(access for node, access in accesses if id(node) not in parent_ids):
            if self._select_values(access, query):
                yield f"{access} holds hidden values. No part of one can match, those without a number all look equal, and an attached file's secrets match only within it."

    def _resolve_access(self, node: Node, aliases: Mapping[str, Node]) -> _Access | None:
        access = self._parse_access(node)
        if access and access.column in aliases and not access.paths:
            return self._parse_access(aliases[access.column])
        return access

    def _parse_access(self, node: Node) -> _Access | None:
        if node.get("class") == "COLUMN_REF":
            names = node["column_names"]
            for index, name in enumerate(names):
                if self._list_tables(_Access(name.lower()), JSON):
                    return _Access(name.lower(), tuple(names[index + 1 :]))
            return _Access(names[-1].lower())
        operands = list_operands(node)
        if get_operation(node) not in _PATH_OPERATIONS or len(operands) != 2:
            return None
        parent = self._parse_access(operands[0]) or _Access("")
        path = get_literal(operands[1])
        if path is None:
            return None
        step = int(path) if operands[1]["literal"]["kind"] == "INTEGER" else path
        return _Access(parent.column, (*parent.paths, step))

    def _list_tables(self, access: _Access, column_type: str) -> list[str]:
        return [table for table, *column in self._columns if column == [access.column, column_type]]

    def _select_values(self, access: _Access, outer_query: str, *arguments: str) -> list[str]:
        """Run a query on `found(value)`: the values of the access as text, from every table that has its column."""
        expression = quote_name(access.column)
        for path in access.paths:
            literal = path if isinstance(path, int) else "'" + path.replace("'", "''") + "'"
            expression = f"json_extract({expression}, {literal})"
        if access.paths:
            expression = f"to_json({expression})->>'$'"
        tables = self._list_tables(access, JSON) or ([] if access.paths else self._list_tables(access, TEXT))
        if not tables:
            return []
        selects = (f"SELECT {expression} FROM {quote_name(table)}" for table in tables)
        query = f"WITH found(value) AS ({' UNION ALL '.join(selects)}) {outer_query}"
        return [value for (value,) in self._connection.execute(query, arguments).fetchall()]

    def _describe_absent_path(self, access: _Access) -> Iterator[tuple[str, str]]:
        last_path = str(access.paths[-1])
        test = "value <> '[]'" if "*" in last_path else "value IS NOT NULL"
        if self._select_values(access, f"FROM found WHERE {test} LIMIT 1"):
            return
        sample = f"SELECT DISTINCT json_structure(value) AS shape FROM (FROM found WHERE json_valid(value) LIMIT {_SAMPLED_ROWS})"
        paths_query = rf"SELECT DISTINCT replace(fullkey, '[0]', '[*]') FROM ({sample} LIMIT 300), json_tree(shape) WHERE atom IS NOT NULL"
        known_paths = self._select_values(_Access(access.column, access.paths[:-1]), paths_query)
        choices = _format_choices(known_paths, last_path)
        yield last_path, f"No row that was read has {access}: it is unset or misspelt. They have {choices}."

    def _describe_absent_keys(self, access: _Access) -> Iterator[tuple[str, str]]:
        """The JSON is a part of a row or is parsed from a text, so only the keys themselves can be looked for."""
        path = access.paths[-1]
        if isinstance(path, int) or path.startswith("/") or not self._columns:
            return
        keys = map("".join, _PATH_KEY_PATTERN.findall(path)) if path.startswith("$") else [path]
        for key in keys:
            quoted_key = json.dumps(key, ensure_ascii=False)[:-1]
            pattern = re.escape(quoted_key) + r'\\?"'
            query = "SELECT '' FROM found WHERE regexp_matches(value, ?) LIMIT 1"
            if not any(self._select_values(_Access(name), query, pattern) for _, name, _ in self._columns):
                yield key, f"No row that was read has the key {key!r}: it is unset or misspelt."

    def _reject_numbers_as_text(self, access: _Access) -> None:
        values = self._select_values(access, "FROM found WHERE value IS NOT NULL LIMIT 5000")
        numbers = [value for value in values if re.fullmatch(r"-?\d+(\.\d+)?[A-Za-z]{0,2}", value)]
        has_one_width = len({re.sub(r"\d", "0", number) for number in numbers}) < 2
        if not has_one_width and 2 * len(numbers) > len(values):
            raise BadInput(
                f"{access} is text, in which 9 comes after 10",
                hint="write (...)::DOUBLE or quantity(...) for a number, or (...)::VARCHAR to keep the text",
            )

    def _describe_absent_values(self, access: _Access, operands: list[Node]) -> Iterator[tuple[str, str]]:
        for operand in operands:
            text = get_literal(operand)
            if not text or operand["literal"]["kind"] != "STRING":
                continue
            if self._select_values(access, "FROM found WHERE value::VARCHAR = ? LIMIT 1", text):
                continue
            query = "SELECT DISTINCT left(value, 60) FROM found WHERE value IS NOT NULL ORDER BY 1 LIMIT 1000"
            if values := self._select_values(access, query):
                yield (
                    text,
                    f"No row that was read has {access} = {text!r}. They have {_format_choices(values, text)}.",
                )


def _iter_ordered_operands(nodes: list[Node]) -> Iterator[Node]:
    for node in nodes:
        operation = get_operation(node)
        if _ORDERING_PATTERN.fullmatch(operation):
            is_picking = operation.startswith("arg") or operation.endswith("_by")
            yield from list_operands(node)[is_picking:]
        for order in (
            order for modifier in node.get("modifiers", ()) for order in modifier.get("orders", ())
        ):
            columns = node.get("select_list", [])
            position = get_literal(order["expression"]) or ""
            if position.isdigit():
                yield from columns[int(position) - 1 : int(position)]
            elif order["expression"]["class"] == "STAR":  # ORDER BY ALL
                yield from columns


def _format_choices(choices: list[str], typed_text: str, limit: int = _MAX_CHOICES) -> str:
    def rate_difference(choice: str) -> float:
        return -SequenceMatcher(None, choice.lower(), typed_text.lower()).ratio()

    nearest_choices = sorted(sorted(choices)[:2000], key=rate_difference)[:limit]
    rest = f" and {len(choices) - limit} more" if len(choices) > limit else ""
    return ", ".join(nearest_choices) + rest or "none"
