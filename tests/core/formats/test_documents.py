"""Documents from outside are parsed, or refused with the line of the fault; depth ends nothing."""

from __future__ import annotations

from datetime import date

import pytest

from interlock.core.errors import BadInput
from interlock.core.formats.documents import MAX_NESTING_DEPTH, parse_json, parse_yaml

DEEP = [MAX_NESTING_DEPTH + 1, 10_000, 300_000]


def test_json_and_yaml_are_read() -> None:
    assert parse_json('{"a": [1, "\u2028"]}', "the alert") == {"a": [1, "\u2028"]}
    assert parse_yaml("a: [1, 2026-01-31]\n", "the policy") == {"a": [1, date(2026, 1, 31)]}


@pytest.mark.parametrize("depth", DEEP)
@pytest.mark.parametrize(("opening", "closing"), [("[", "]"), ('{"a":', "}")])
def test_json_nested_too_deeply_is_refused(depth: int, opening: str, closing: str) -> None:
    with pytest.raises(BadInput, match="the alert is nested deeper than 200 levels"):
        parse_json(opening * depth + "1" + closing * depth, "the alert")


@pytest.mark.parametrize("depth", DEEP)
@pytest.mark.parametrize("opening", ["[", "{a: ", "- ", "? "])
def test_yaml_nested_too_deeply_is_refused(depth: int, opening: str) -> None:
    with pytest.raises(
        BadInput, match=r"the policy is not valid YAML: .*(nested deeper than 200|nesting depth)"
    ):
        parse_yaml(opening * depth + "1", "the policy")


def test_the_deepest_document_is_read() -> None:
    text = "[" * MAX_NESTING_DEPTH + "]" * MAX_NESTING_DEPTH
    assert parse_yaml(text, "x") == parse_json(text, "x")


def test_a_fault_is_named_with_its_line() -> None:
    with pytest.raises(BadInput, match="the alert is not JSON: line 2: Expecting value"):
        parse_json('{"a":\n}', "the alert")
    with pytest.raises(BadInput, match="the policy is not valid YAML: line 2: "):
        parse_yaml("a: [1\nb: 2\n", "the policy")
    with pytest.raises(BadInput, match="the alert is empty"):
        parse_json(b"\n", "the alert")
