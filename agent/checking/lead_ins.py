"""Finds the lines that a statement stands under, because `In prod:` changes what the next lines say."""

from __future__ import annotations

import re
from dataclasses import dataclass

from interlock.agent.citations.sentences import strip_citations_and_emphasis

_HEADING_PATTERN = re.compile(r" *+(#{1,6}) ")
_LIST_ITEM_PATTERN = re.compile(r"([ \t]*+)(?:[-*+•]|\d{1,3}[.)]) ")
_EMPHASISED_LINE_PATTERN = re.compile(r"[*_]{1,3}+[^*]++\*{1,3}|_[^*]+_")
_TITLE_LEVEL = 7
_LABEL_LEVEL = 8
_PARAGRAPH_LEVEL = 9
_LIST_LEVEL = 10


@dataclass(frozen=True)
class _LeadIn:
    """A line that applies until the next line of the same or a lower level."""

    level: int
    text: str


def list_lead_ins_by_line(prose: str) -> list[tuple[str, ...]]:
    """Return, for each line, its headings, its label, the line that opens its list, and its parent items."""
    lead_ins_by_line = []
    open_lead_ins: list[_LeadIn] = []
    for line in prose.split("\n"):
        lead_in = _parse_lead_in(line)
        if lead_in:
            open_lead_ins = [earlier for earlier in open_lead_ins if earlier.level < lead_in.level]
        lead_ins_by_line.append(tuple(earlier.text for earlier in open_lead_ins))
        if lead_in:
            open_lead_ins.append(lead_in)
    return lead_ins_by_line


def _parse_lead_in(line: str) -> _LeadIn | None:
    text = strip_citations_and_emphasis(line)
    if not text:
        return None
    if heading := _HEADING_PATTERN.match(line):
        return _LeadIn(len(heading[1]), text.lstrip("# "))
    if list_item := _LIST_ITEM_PATTERN.match(line):
        return _LeadIn(_LIST_LEVEL + len(list_item[1]), text.partition(" ")[2])
    if line[0].isspace():
        return None
    if _EMPHASISED_LINE_PATTERN.fullmatch(line.strip()):
        return _LeadIn(_TITLE_LEVEL, text)
    return _LeadIn(_LABEL_LEVEL if text.endswith(":") else _PARAGRAPH_LEVEL, text)
