"""Chooses how much context a patch needs, so that each hunk fits only its own block.

Threat: Git moves a hunk to the nearest place where it fits. After a nearby edit, that can be another environment.
Guard: a hunk shows every line from the name of its top-level block or document down to the edit, or there is no hunk.
Nothing inside a block can stand in for that name, because a colleague can copy it, also to a block that is new.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence, Set

from interlock.tools.iac.drafts.editing.lines import LineChange

_NAME_PATTERN = re.compile(r"""\s*+(?:-\s++)?["']?name\b""")
_KEY_PATTERN = re.compile(r"""[\s-]*+[\w."'/-]++\s*+[:=]""")
_SETTING_PATTERN = re.compile(_KEY_PATTERN.pattern + r"(?=\s*+[^\s{\[#&])")
_TEXT_PATTERN = re.compile(r"\s*+(?!#|//|;).*\w")
_CONTEXTS = (3, 5, 8, 13, 21, 1)


def iter_safe_contexts(
    lines: list[str], changes: Sequence[LineChange], hidden_indexes: Set[int]
) -> Iterator[tuple[int, int]]:
    """Yield the numbers of leading and trailing lines that tell every hunk's place, the best first."""
    outline = _Outline(lines)
    leads = [range(outline.find_block_start(change), change.start) for change in changes]
    if all(map(hidden_indexes.isdisjoint, leads)):
        yield from ((max([context, *map(len, leads)]), context) for context in _CONTEXTS)


class _Outline:
    """The top-level lines of a file, and those of them that name a block."""

    def __init__(self, lines: list[str]) -> None:
        self._lines = lines
        self._keys = [_remove_value(line) for line in lines]
        self._key_counts = Counter(self._keys)
        indents = {
            index: _measure_indent(line) for index, line in enumerate(lines) if _TEXT_PATTERN.match(line)
        }
        top_indent = min(indents.values(), default=0)
        self._top_indexes = [index for index, indent in indents.items() if indent == top_indent]
        self._has_documents = "kind" in self._key_counts or "---" in self._keys[min(indents, default=0) :]
        self._has_sections = not all(_KEY_PATTERN.match(lines[index]) for index in self._top_indexes)
        self._name_indexes = [index for index in self._top_indexes if self._can_name_block(index)]

    def find_block_start(self, change: LineChange) -> int:
        """Return the index of the first line that a hunk needs. Git does not move a hunk from the start of a file."""
        if self._has_documents:
            # An edit inside `metadata` can come before the name.
            top_indexes = [index for index in self._top_indexes if index <= change.start][:-1]
            return max((index for index in top_indexes if self._keys[index] == "metadata:"), default=0)
        return max((index for index in self._name_indexes if index < change.end), default=0)

    def _can_name_block(self, index: int) -> bool:
        line = self._lines[index].lstrip()
        if self._key_counts[self._keys[index]] > 1:
            return False
        if line.startswith("- "):
            return bool(_NAME_PATTERN.match(line))
        return not (self._has_sections and _SETTING_PATTERN.match(line))


def _remove_value(line: str) -> str:
    setting = None if _NAME_PATTERN.match(line) else _SETTING_PATTERN.match(line)
    return setting[0].rstrip(" :=") if setting else line.rstrip()


def _measure_indent(line: str) -> int:
    return len(line) - len(line.lstrip())
