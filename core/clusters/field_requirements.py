"""Parses field selectors as a Kubernetes API server does: `a=b,c!=d`. Only the server knows a kind's fields."""

from __future__ import annotations

import re
from dataclasses import dataclass

from interlock.core.errors import BadInput

_TERM_PATTERN = re.compile(r"(?P<field>(?:\\.|[^=!\\])*?)(?P<op>!=|==|=)(?P<value>.*)", re.DOTALL)
_TERM_SPLIT_PATTERN = re.compile(r"((?:\\.|[^,\\]|\\$)*)(?:,|$)", re.DOTALL)


@dataclass(frozen=True)
class FieldRequirement:
    """One term of a field selector."""

    field: str
    value: str
    is_negated: bool = False

    def __str__(self) -> str:
        operator = "!=" if self.is_negated else "="
        escaped_value = re.sub(r"([\\,=])", r"\\\1", self.value)
        return f"{self.field}{operator}{escaped_value}"


def parse_field_requirements(selector: str) -> tuple[FieldRequirement, ...]:
    """Parse a field selector. Raises BadInput, with the server's message, if its syntax is wrong."""
    term_texts = filter(None, _TERM_SPLIT_PATTERN.findall(selector))
    return tuple(_parse_term(selector, term_text) for term_text in term_texts)


def _parse_term(selector: str, term_text: str) -> FieldRequirement:
    match = _TERM_PATTERN.fullmatch(term_text)
    if not match:
        raise BadInput(f"invalid selector: '{selector}'; can't understand '{term_text}'")
    value = _unescape_selector_value(match["value"])
    return FieldRequirement(match["field"], value, is_negated=match["op"] == "!=")


def _unescape_selector_value(value: str) -> str:
    invalid_escape = re.search(r"\\([^\\,=]|$)", value.replace("\\\\", ""))
    if invalid_escape:
        raise BadInput(f"invalid field selector: invalid escape sequence: {invalid_escape[0]}")
    without_escapes = re.sub(r"\\.", "", value)
    if "=" in without_escapes or "," in without_escapes:
        raise BadInput(
            f"invalid field selector: unescaped character in value: {ord('=' if '=' in without_escapes else ',')}"
        )
    return re.sub(r"\\(.)", r"\1", value)
