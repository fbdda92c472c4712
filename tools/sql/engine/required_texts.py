"""Reads from DuckDB's plan the texts that a cell must contain, in some letter case, for its row to be used."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.tools.sql.engine.syntax import Node
from interlock.tools.sql.messages import TEXT

_TEXT_TESTS = ("~~", "~~*", "contains", "prefix", "suffix", "starts_with", "ends_with", "=")
_TEXT_KEEPERS = ("lower", "upper", "->>", "json_extract_string")


def iter_filter_texts(condition: Node) -> Iterator[str]:
    """Yield the texts of a filter on one column."""
    children = condition.get("child_filters", ())
    if condition["filter_type"].endswith("CONJUNCTION_AND"):
        for child in children:
            yield from iter_filter_texts(child)
        yield from _iter_range_prefix(children)
    elif condition.get("comparison_type") == "COMPARE_EQUAL":
        yield _read_text(condition["constant"])
    elif "expr" in condition:
        yield from (text for _, text in iter_expression_texts(condition["expr"]))


def iter_expression_texts(expression: Node) -> Iterator[tuple[int, str]]:
    """Yield the position of a column and its text."""
    if _get_function_name(expression) not in _TEXT_TESTS:
        return
    operand, constant = expression["children"]
    while _get_function_name(operand) in _TEXT_KEEPERS:
        operand = operand["children"][0]
    if operand["type"] == "BOUND_REF" and constant["type"] == "VALUE_CONSTANT":
        yield operand["index"], _read_text(constant["value"])


def _iter_range_prefix(conditions: list[Node]) -> Iterator[str]:
    """The planner turns `LIKE 'ab%'` into the range from 'ab' to 'ac'."""
    bounds = {
        condition["comparison_type"]: _read_text(condition["constant"])
        for condition in conditions
        if "constant" in condition
    }
    low = bounds.get("COMPARE_GREATERTHANOREQUALTO", "")
    high = bounds.get("COMPARE_LESSTHAN", "")
    if low and high and low[:-1] == high[:-1] and ord(high[-1]) == ord(low[-1]) + 1:
        yield low


def _get_function_name(expression: Node) -> str:
    return str(expression["qname"]["path"][-1]) if "qname" in expression else ""


def _read_text(constant: Node) -> str:
    return str(constant["value"]) if constant["type"]["id"] == TEXT and not constant["is_null"] else ""
