"""Chooses how much context a patch needs, so that each hunk fits only its own block.

Threat: Git moves a hunk to the nearest place where it fits. After a nearby edit, that can be another environment.
Mechanism: if the edited key occurs twice, the context reaches back to a line that names the block and occurs once,
or to the start of the file. Settings and comments name no block, because a colleague can copy them to its twin.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Callable, Iterator
from itertools import takewhile

from interlock.tools.iac.drafts.editing.lines import split_lines

_HUNK_PATTERN = re.compile(r"^@@ -(\d+),.*\n((?:[ +\\-].*\n)*)", re.MULTILINE)
_NAME_PATTERN = re.compile(r"""\s*+(?:-\s|["']?name\b)""")
"""A `name`, and the first line of a list's entry, say which block follows."""
_SETTING_PATTERN = re.compile(r"""\s*+[\w."'/-]++\s*+[:=](?=\s*+[^\s{\[#&])""")
_NEAR_CONTEXTS = (3, 5, 8, 13, 21)
_MIN_CONTEXT_LINES = 2


def iter_safe_contexts(format_hunks: Callable[[int], str], old_lines: list[str]) -> Iterator[int]:
    """Yield the numbers of context lines that tell every hunk's place, the best first."""
    key_counts = Counter(map(_remove_value, old_lines))
    far_contexts = (_NEAR_CONTEXTS[-1] << step for step in range(1, len(old_lines).bit_length() - 2))
    for context in (*_NEAR_CONTEXTS, 1, *far_contexts):
        hunks = _HUNK_PATTERN.findall(format_hunks(context))
        # Git does not move a hunk from the start of a file.
        if all(int(number) <= 1 or _has_clear_place(split_lines(body), key_counts) for number, body in hunks):
            yield context


def _has_clear_place(hunk_lines: list[str], key_counts: Counter[str]) -> bool:
    if sum(line.startswith(" ") for line in hunk_lines) < _MIN_CONTEXT_LINES:
        return False
    leading_lines = [line[1:] for line in takewhile(lambda line: line.startswith(" "), hunk_lines)]
    edited_lines = [line[1:] for line in hunk_lines if line.startswith("-")] or leading_lines[-1:]
    edit_indent = _measure_indent(hunk_lines[len(leading_lines)][1:])
    naming_lines = [line for line in leading_lines if _can_name_block(line, edit_indent)]
    return any(key_counts[_remove_value(line)] == 1 for line in (*edited_lines, *naming_lines))


def _can_name_block(line: str, edit_indent: int) -> bool:
    if _NAME_PATTERN.match(line):
        return _measure_indent(line) <= edit_indent
    is_text = any(map(str.isalnum, line)) and not line.lstrip().startswith(("#", "//", ";"))
    return is_text and not _SETTING_PATTERN.match(line) and _measure_indent(line) < max(edit_indent, 1)


def _remove_value(line: str) -> str:
    setting = None if _NAME_PATTERN.match(line) else _SETTING_PATTERN.match(line)
    return setting[0].rstrip(" :=") if setting else line.rstrip()


def _measure_indent(line: str) -> int:
    return len(line) - len(line.lstrip())
