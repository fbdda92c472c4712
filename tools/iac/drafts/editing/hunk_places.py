"""Chooses how much context a patch needs, so that each hunk fits only one place.

Threat: Git moves a hunk to the nearest place where it fits. After a nearby edit, that can be another environment.
Mechanism: the context grows until the hunk's keys and block names occur only once in the file. Other values do
not count, because a colleague can copy them to the twin block.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator

from interlock.tools.iac.drafts.editing.lines import split_lines

_HUNK_PATTERN = re.compile(r"^@@ -(\d+),.*\n((?:[ +\\-].*\n)*)", re.MULTILINE)
_SETTING_PATTERN = re.compile(r"""\s*+(?!["']?name\b)[\w."'/]++[\w."'/-]*+\s*+[:=]""")
"""A `name`, and the first line of a list's entry, say which block follows."""
_NEAR_CONTEXTS = (3, 5, 8, 13, 21)
_MIN_CONTEXT_LINES = 2


def iter_safe_contexts(format_hunks: Callable[[int], str], old_lines: list[str]) -> Iterator[int]:
    """Yield the numbers of context lines that tell every hunk's place, the best first."""
    lines = [line.removesuffix("\n") for line in old_lines]
    keys = [setting[0] if (setting := _SETTING_PATTERN.match(line)) else line for line in lines]
    yield from (context for context in (*_NEAR_CONTEXTS, 1) if _has_clear_places(format_hunks(context), keys))
    # Where no near key tells the blocks apart, their values must.
    far_contexts = (_NEAR_CONTEXTS[-1] << step for step in range(len(lines).bit_length()))
    for context in (*far_contexts, _NEAR_CONTEXTS[0], 1):
        if _has_clear_places(format_hunks(context), lines):
            yield context


def _has_clear_places(hunks: str, lines: list[str]) -> bool:
    text = "\n".join(["", *lines, ""])
    for first_number, body in _HUNK_PATTERN.findall(hunks):
        start = int(first_number) - 1
        if start <= 0:
            continue  # Git does not move a hunk from the start of a file.
        signs = [line[0] for line in split_lines(body)]
        end = start + signs.count(" ") + signs.count("-")
        expected_text = "\n".join(["", *lines[start:end], ""])
        if signs.count(" ") < _MIN_CONTEXT_LINES or text.find(expected_text) != text.rfind(expected_text):
            return False
    return True
