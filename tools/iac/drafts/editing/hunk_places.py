"""Chooses how much context a patch needs, so that each hunk fits only its own block.

Threat: Git moves a hunk to the nearest place where it fits. After a nearby edit, that can be another environment.
Mechanism: the context reaches back to the top-level line that names the block, to a document's `metadata`, or to the
start of the file. Settings and inner blocks name nothing, because a colleague can copy them to a twin.
If a hidden line stands in between, the visible lines around the edit must hold a name that occurs once,
or have no twin today. If that hidden line has a twin, they must hold the line that names the twin's block.
"""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence, Set

from interlock.tools.iac.drafts.editing.lines import LineChange

_NAME_PATTERN = re.compile(r"""\s*+(?:-\s++)?["']?name\b""")
_SETTING_PATTERN = re.compile(r"""[\s-]*+[\w."'/-]++\s*+[:=](?=\s*+[^\s{\[#&])""")
_TEXT_PATTERN = re.compile(r"\s*+(?!#|//|;).*\w")
_CONTEXTS = (3, 5, 8, 13, 21, 1)
_MAX_TRAILING_LINES = 100
_MIN_CONTEXT_LINES = 2


def iter_safe_contexts(
    lines: list[str], changes: Sequence[LineChange], hidden_indexes: Set[int]
) -> Iterator[tuple[int, int]]:
    """Yield the numbers of leading and trailing lines that tell every hunk's place, the best first."""
    outline = _Outline(lines)
    lead = trail = 0
    for change in changes:
        start = outline.find_block_start(change)
        end = change.end
        if hidden_before := [index for index in hidden_indexes if start <= index < change.start]:
            start = max(hidden_before) + 1
            stops = (*hidden_indexes, *(index + 1 for index in outline.name_indexes))
            end = min(len(lines), end + _MAX_TRAILING_LINES, *(index for index in stops if index >= end))
            context_count = change.start - start + end - change.end
            twin_indexes = outline.list_twins(start - 1, hidden_indexes)
            if context_count < _MIN_CONTEXT_LINES or not outline.has_one_place(start, end, twin_indexes):
                return
        lead = max(lead, change.start - start)
        trail = max(trail, end - change.end)
    yield from ((max(lead, context), max(trail, context)) for context in _CONTEXTS)


class _Outline:
    """The keys of a file's lines, and the top-level lines that name a block."""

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
        self.name_indexes = [index for index in self._top_indexes if self._can_name_block(index)]

    def find_block_start(self, change: LineChange) -> int:
        """Return the index of the first line that a hunk needs. Git does not move a hunk from the start of a file."""
        top_indexes = [index for index in self._top_indexes if index <= change.start]
        if self._has_documents:
            # An edit inside `metadata` can come before the name.
            return max((index for index in top_indexes[:-1] if self._keys[index] == "metadata:"), default=0)
        is_flat = all(_SETTING_PATTERN.match(self._lines[index]) for index in top_indexes)
        if is_flat and change.start in top_indexes and self._key_counts[self._keys[change.start]] == 1:
            return change.start
        return max((index for index in self.name_indexes if index < change.end), default=0)

    def list_twins(self, index: int, candidate_indexes: Set[int]) -> list[int]:
        """Return the candidates that set the same as this line."""
        setting = self._identify_setting(index)
        return [other for other in candidate_indexes - {index} if self._identify_setting(other) == setting]

    def has_one_place(self, start: int, end: int, twin_indexes: Sequence[int]) -> bool:
        """Return whether these lines hold a name that occurs once, or most of their keys occur nowhere else."""
        if any(start <= index < end for index in self.name_indexes):
            return True
        if twin_indexes:  # All else can be copied to the twin.
            unique_indexes = (
                index for index in range(start, end) if self._key_counts[self._keys[index]] == 1
            )
            return any(self._names_twin(index, twin_indexes) for index in unique_indexes)
        keys = self._keys[start:end]
        counts = Counter(keys)
        own_keys = [key for key in keys if counts[key] == self._key_counts[key]]
        return any(map(_NAME_PATTERN.match, own_keys)) or 2 * len(own_keys) > len(keys)

    def _identify_setting(self, index: int) -> tuple[str, str]:
        """In an `env` list, the line before has the name."""
        has_name = index > 0 and _NAME_PATTERN.match(self._lines[index - 1])
        is_value = self._keys[index].strip() == "value"
        return self._keys[index - 1] if has_name and is_value else "", self._keys[index]

    def _names_twin(self, index: int, twin_indexes: Sequence[int]) -> bool:
        top_index = max((top_index for top_index in self._top_indexes if top_index <= index), default=0)
        names_document = self._keys[top_index] == "metadata:" and _NAME_PATTERN.match(self._lines[index])
        return bool(names_document) or any(self._encloses_line(index, twin) for twin in twin_indexes)

    def _encloses_line(self, header_index: int, index: int) -> bool:
        indent = _measure_indent(self._lines[header_index])
        inner_lines = filter(_TEXT_PATTERN.match, self._lines[header_index + 1 : index + 1])
        return header_index < index and all(_measure_indent(line) > indent for line in inner_lines)

    def _can_name_block(self, index: int) -> bool:
        line = self._lines[index].lstrip()
        if self._has_documents or self._key_counts[self._keys[index]] > 1:
            return False
        return bool(_NAME_PATTERN.match(line)) if line.startswith("- ") else not _SETTING_PATTERN.match(line)


def _remove_value(line: str) -> str:
    setting = None if _NAME_PATTERN.match(line) else _SETTING_PATTERN.match(line)
    return setting[0].rstrip(" :=") if setting else line.rstrip()


def _measure_indent(line: str) -> int:
    return len(line) - len(line.lstrip())
