"""Finds the lines that a statement stands under, because `In prod:` changes what the next lines say.

Indentation decides what belongs to a list item. A Markdown parser would also give it the next unindented line,
which a model means as a new label.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass, replace
from itertools import takewhile

from interlock.agent.answers.citations.sentences import strip_citations, strip_citations_and_emphasis
from interlock.agent.llm.checking.blocks import Block

_HEADING_PATTERN = re.compile(r"(#{1,6}) ")
_LIST_ITEM_PATTERN = re.compile(r"(?:[-*+•]|\d{1,3}[.)]) ")
_TITLE_PATTERN = re.compile(r"[*_]{1,3}+[^*]++(?<!\.)\*{1,3}:?|_[^*]+_")
"""Matches a bold line that does not end with a period."""
_BOLD_STEP_PATTERN = re.compile(r"[*_]{1,3}+\d\d?[*_]*+[.)][ *_]")
_ITEM_LEVEL = 0
_TITLE_LEVEL = 7
_LABEL_LEVEL = 8
_LABELLED_STEP_LEVEL = 9
_PARAGRAPH_LEVEL = 10


@dataclass(frozen=True)
class _LeadIn:
    """A line that applies until one of the same or a lower level, or with less than `indent`."""

    level: int
    text: str
    indent: int
    is_step: bool = False


def list_lead_ins_by_line(text: str, blocks: Sequence[Block]) -> list[tuple[str, ...]]:
    """Return, for each line, its headings, its label, the line that opens its list, and its parent items."""
    lead_ins_by_line = []
    open_lead_ins: list[_LeadIn] = []
    for line in _replace_blocks_with_markers(text, blocks).expandtabs(4).split("\n"):
        lead_in = None
        if strip_citations(line).strip():
            open_lead_ins, lead_in = _place_line(line, open_lead_ins)
        lead_ins_by_line.append(tuple(earlier.text for earlier in open_lead_ins if earlier.text))
        if lead_in:
            open_lead_ins.append(lead_in)
    return lead_ins_by_line


def _replace_blocks_with_markers(text: str, blocks: Sequence[Block]) -> str:
    """Turn each code block or table into an empty list item with the same indent and number of lines."""
    for block in reversed(blocks):
        source = text[block.start : block.end]
        indent = source.removesuffix(source.lstrip())
        text = f"{text[: block.start]}{indent}- " + "\n" * source.count("\n") + text[block.end :]
    return text


def _place_line(line: str, open_lead_ins: Sequence[_LeadIn]) -> tuple[list[_LeadIn], _LeadIn]:
    """Return the lead-ins that stay open above a line, and the one that the line opens."""
    body = strip_citations(line).lstrip()
    indent = len(line) - len(line.lstrip())
    parents = [earlier for earlier in open_lead_ins if earlier.indent <= indent]
    if list_item := _LIST_ITEM_PATTERN.match(body):
        # A label has now got its list, so the next paragraph ends it.
        parents = [
            replace(parent, level=_PARAGRAPH_LEVEL) if parent.level == _LABEL_LEVEL else parent
            for parent in parents
        ]
        return parents, _LeadIn(
            _ITEM_LEVEL, strip_citations_and_emphasis(body[list_item.end() :]), indent + 1
        )
    is_step = bool(_BOLD_STEP_PATTERN.match(body))
    if is_step:
        parents = list(takewhile(_applies_to_next_step, parents))
        has_label = any(parent.level == _LABEL_LEVEL for parent in parents)
        level = _LABELLED_STEP_LEVEL if has_label else _TITLE_LEVEL
    else:
        level = _rate_line_level(body.rstrip())
        while parents and parents[-1].level >= level:
            parents.pop()
    text = strip_citations_and_emphasis(body).lstrip("# ") if any(map(str.isalnum, body)) else ""
    return parents, _LeadIn(level, text, parents[-1].indent if parents else 0, is_step)


def _applies_to_next_step(lead_in: _LeadIn) -> bool:
    return not lead_in.is_step and lead_in.level < _PARAGRAPH_LEVEL


def _rate_line_level(line: str) -> int:
    if heading := _HEADING_PATTERN.match(line):
        return len(heading[1])
    if _TITLE_PATTERN.fullmatch(line) or line == "---":
        return _TITLE_LEVEL
    return _LABEL_LEVEL if line.rstrip("*_").endswith(":") else _PARAGRAPH_LEVEL
