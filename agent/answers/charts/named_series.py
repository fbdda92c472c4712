"""Reads what a language model wants shown. It names each in a line such as `Chart: E3 checkout-api` or `Table: E4`."""

from __future__ import annotations

import re

CHART_PROMPT = """
If a curve that you read makes your point, end with a line `Chart: E3` (in English), or `Chart: E3 NAME` for one of its \
series or workloads. No other is drawn. Retype at most 20 SQL rows. For more, or for a file, select only the columns that a reader needs, and \
end with `Table: E3`, `Chart: E3` or `CSV: E3`.
"""
_DISPLAY_LINE_PATTERN = re.compile(
    r"(?m)^[*`]{0,2}(Chart|Table|CSV):\*{0,2} \[?(E\d{1,4})\b\]?(.{0,120})$\n?"
)


def parse_named_series(text: str) -> dict[str, str]:
    """Map the display id of each named piece of evidence to the name of its series, or to '' for all of them."""
    lines = _DISPLAY_LINE_PATTERN.findall(text)
    return {display_id: name.strip(" *`.") for form, display_id, name in lines if form == "Chart"}


def parse_named_forms(text: str) -> dict[str, set[str]]:
    """Map the display id of each named piece of evidence to its forms: `Chart`, `Table` or `CSV`."""
    forms_by_id: dict[str, set[str]] = {}
    for form, first_id, remainder in _DISPLAY_LINE_PATTERN.findall(text):
        for display_id in (first_id, *re.findall(r"\bE\d{1,4}\b", remainder)):
            forms_by_id.setdefault(display_id, set()).add(form)
    return forms_by_id


def remove_display_lines(text: str) -> str:
    return _DISPLAY_LINE_PATTERN.sub("", text).rstrip()
