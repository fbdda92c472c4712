"""Reads and rewrites a query in the form that DuckDB's own parser gives it."""

from __future__ import annotations

import json
from collections.abc import Iterator
from typing import TYPE_CHECKING, Any

from interlock.core.errors import BadInput
from interlock.tools.analysis.sql.messages import TableCall

if TYPE_CHECKING:
    from duckdb import DuckDBPyConnection

type Node = dict[str, Any]
ROW_FUNCTIONS = ("unnest", "json_each", "json_tree", "range", "generate_series")
"""DuckDB's table functions that only turn their arguments into rows."""


def parse_select(connection: DuckDBPyConnection, query: str) -> Node:
    connection.extract_statements(query)  # its error shows the place
    tree: Node = json.loads(fetch_text(connection, "json_serialize_sql(?)", query))
    if len(tree.get("statements", ())) != 1:
        raise BadInput("a query is one SELECT", hint="use WITH for several steps; a PIVOT needs IN (...)")
    return tree


def format_select(connection: DuckDBPyConnection, tree: Node) -> str:
    return fetch_text(connection, "json_deserialize_sql(?)", json.dumps(tree))


def fetch_text(connection: DuckDBPyConnection, expression: str, argument: str) -> str:
    return str(connection.execute(f"SELECT {expression}", [argument]).fetchall()[0][0])


def quote_name(name: str) -> str:
    return '"' + name.replace('"', '""') + '"'


def iter_nodes(tree: object) -> Iterator[Node]:
    if isinstance(tree, dict):
        yield tree
        tree = list(tree.values())
    if isinstance(tree, list):
        for child in tree:
            yield from iter_nodes(child)


def list_operands(node: Node) -> list[Node]:
    if node.get("class") == "LAMBDA":  # the parser takes `a->'b'` for one
        return [node["lhs"], node["expr"]]
    if node.get("class") == "BETWEEN":
        return [node["input"]]
    if "null_order" in node:  # a term of ORDER BY
        return [node["expression"]]
    if node.get("class") == "COMPARISON":
        return [node["left"], node["right"]]
    return [argument["expression"] for argument in node.get("arguments", ())] or node.get("children", [])


def get_operation(node: Node) -> str:
    return str(node.get("function_name") or node.get("type")).lower()


def get_literal(node: Node) -> str | None:
    return node["literal"]["text"] if node.get("class") == "CONSTANT" else None


def list_column_names(tree: object) -> set[str]:
    names = (node.get("column_names") or node.get("using_columns") or () for node in iter_nodes(tree))
    return {name.lower() for path in names for name in path}


def replace_table_calls(tree: Node) -> dict[str, TableCall]:
    """Give each call of one of our tables a plain name. Return all tables by their names in the changed tree."""
    calls: dict[str, TableCall] = {}
    for node in list(_iter_table_nodes(tree, frozenset())):
        if node["type"] == "BASE_TABLE":
            call = TableCall(".".join(node["qualified_name"]["path"]).lower())
        else:
            call = _parse_table_call(node["function"])
        new_name = f"{call.name}_{len(calls) + 1}" if call.arguments or call.options else call.name
        name = next((name for name in calls if calls[name] == call), new_name)
        calls[name] = call
        node.pop("function", None)
        node.update(type="BASE_TABLE", table_name=name, schema_name="", catalog_name="")
        node.update(qualified_name={"path": [name]}, alias=node["alias"] or call.name)
    return calls


def _iter_table_nodes(tree: object, step_names: frozenset[str]) -> Iterator[Node]:
    """Yield the references to tables. `step_names` are the names that a WITH has defined at this place."""
    if isinstance(tree, list):
        for child in tree:
            yield from _iter_table_nodes(child, step_names)
    if not isinstance(tree, dict):
        return
    step_names |= {tree.get("cte_name", "").lower()}
    for step in tree.get("cte_map", {}).get("map", ()):
        yield from _iter_table_nodes(step["value"], step_names)
        step_names |= {step["key"].lower()}
    is_table = tree.get("type") == "BASE_TABLE" and tree["table_name"].lower() not in step_names
    is_call = tree.get("type") == "TABLE_FUNCTION" and get_operation(tree["function"]) not in ROW_FUNCTIONS
    if is_table or is_call:
        yield tree
    else:
        yield from _iter_table_nodes([child for key, child in tree.items() if key != "cte_map"], step_names)


def _parse_table_call(function: Node) -> TableCall:
    name = get_operation(function)
    arguments = []
    options = {}
    for argument in function["arguments"]:
        option, expression = argument["name"], argument["expression"]
        if expression["type"] == "COMPARE_EQUAL" and "column_names" in expression["left"]:
            option = expression["left"]["column_names"][-1]
            expression = expression["right"]
        value = get_literal(expression)
        if value is None:
            raise BadInput(f"{name}(...) takes only plain numbers and texts in single quotes")
        if option:
            options[option.lower()] = value
        else:
            arguments.append(value)
    return TableCall(name, tuple(arguments), options)
