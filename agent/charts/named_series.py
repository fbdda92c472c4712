"""Reads which series a language model wants drawn. It names each in a line such as `Chart: E3 checkout-api`."""

from __future__ import annotations

import re

CHART_PROMPT = """
If a curve that you read makes your point, end with a line `Chart: E3` (in English), or `Chart: E3 NAME` for one of its \
series or workloads. No other is drawn.
"""
_CHART_LINE_PATTERN = re.compile(r"(?m)^[*`]{0,2}Chart:\*{0,2} \[?(E\d{1,4})\b\]?(.{0,120})$\n?")


def parse_named_series(text: str) -> dict[str, str]:
    """Map the display id of each named piece of evidence to the name of its series, or to '' for all of them."""
    return {display_id: name.strip(" *`.") for display_id, name in _CHART_LINE_PATTERN.findall(text)}


def remove_chart_lines(text: str) -> str:
    return _CHART_LINE_PATTERN.sub("", text).rstrip()
