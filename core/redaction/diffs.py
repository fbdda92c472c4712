"""Restores the old and the new side of each diff in a text, so that the rules see the lines as their files have them.

Threat: the signs of a diff break the indentation, and put old lines between a name and its new value.
Mechanism: each side is scanned as a text of its own, and its matches are moved back to the diff.
A secret stays visible if only lines outside the diff identify it.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections.abc import Iterable, Iterator, Sequence
from itertools import accumulate, chain
from typing import NamedTuple

from interlock.core.formats.secret_files import find_file_refusal_reason
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_STRUCTURE, SecretMatch

_DIFF_MARK_PATTERN = rb"(?m)@@+ -\d+(?:,\d+)? [-+]\d|^\+|^\d+(?:,\d+)?[acd]\d+(?:,\d+)?\r?$"
"""A hunk's header, an added line of a diff without headers, or a command of `diff` without options."""
_HUNK_HEADER_PATTERN = re.compile(rb"(@@++) [-+\d, ]++@@++ ?|\d++(?:,\d++)?[acd]\d++(?:,\d++)?(?=\r?$)", re.M)
_FILE_HEADER_PATTERN = re.compile(rb'(?:---|\+\+\+) "?([^\t\r\n"]++)')
_DIGITS_TO_ZERO = bytes.maketrans(b"123456789", b"0" * 9)
_MAX_MARGIN_BYTES = 256


class _Line(NamedTuple):
    """`start` and `end` enclose what the file has, with the line break."""

    signs: bytes
    start: int
    end: int


class DiffSide:
    """The lines that one version of a file has in a diff. `raw` is their text."""

    def __init__(self, source: bytes, lines: Sequence[_Line], *, is_secret_file: bool) -> None:
        self.raw = b"".join(source[line.start : line.end] for line in lines)
        self._lines = lines
        self._starts = list(accumulate((line.end - line.start for line in lines), initial=0))
        self._is_secret_file = is_secret_file

    def locate_matches(self, matches: Iterable[SecretMatch]) -> Iterator[SecretMatch]:
        """Yield the matches with the offsets of the diff, line by line, so that the signs and the other side stay."""
        if self._is_secret_file:
            matches = [SecretMatch(0, len(self.raw), "secret-data", RANK_STRUCTURE)]
        for match in matches:
            index = bisect_right(self._starts, match.start) - 1
            while index < len(self._lines) and self._starts[index] < match.end:
                start = max(match.start, self._starts[index])
                hidden_part = self.raw[start : min(match.end, self._starts[index + 1])]
                start += self._lines[index].start - self._starts[index]
                end = start + len(hidden_part.rstrip())
                if hidden_part.strip():
                    yield match._replace(start=end - len(hidden_part.strip()), end=end)
                index += 1


def iter_diff_sides(raw: bytes) -> Iterator[DiffSide]:
    """Yield both sides of each file, whole and hunk by hunk.

    An earlier hunk can say what a later one means. But it can also mislead, because lines are missing between them.
    """
    position = 0
    while mark := compile_re2_pattern(_DIFF_MARK_PATTERN).search(raw, position):
        line_start = max(raw.rfind(b"\n", position, mark.start()) + 1, position)
        margin = raw[line_start : mark.start()]
        line_end = _find_next_line(raw, mark.start())
        if len(margin) > _MAX_MARGIN_BYTES or raw.startswith(b"+++ ", line_start):
            position = line_end
            continue
        if mark.group() == b"+":
            line_start = _find_first_signed_line(raw, line_start, position)
        hunks, hunks_end = _read_hunks(raw, line_start, margin)
        position = max(hunks_end, line_end)
        is_secret_file = _follows_secret_file_name(raw, line_start)
        excerpts = [list(chain.from_iterable(hunks)), *hunks] if len(hunks) > 1 else hunks
        for lines in excerpts:
            old_lines = [line for line in lines if b"+" not in line.signs and b">" not in line.signs]
            new_lines = [line for line in lines if b"-" not in line.signs and b"<" not in line.signs]
            for side_lines in filter(None, (old_lines, new_lines)):
                yield DiffSide(raw, side_lines, is_secret_file=is_secret_file)


def _read_hunks(raw: bytes, position: int, margin: bytes) -> tuple[list[list[_Line]], int]:
    """Return the hunks of one file, and where they end.

    `margin` is what a log or a quotation puts before each line. The counts in a header are ignored, because people
    shorten the diffs that they paste.
    """
    hunks: list[list[_Line]] = [[]]
    margin_shape = margin.translate(_DIGITS_TO_ZERO)
    allowed_signs = b" +-"
    sign_count = 1
    while position < len(raw):
        line_end = _find_next_line(raw, position)
        start = min(position + len(margin), line_end)
        signs = raw[start : min(start + sign_count, line_end)]
        if not raw[start:line_end].strip():  # editors remove the space of an empty line
            hunks[-1].append(_Line(b"", line_end - 1, line_end))
        elif raw[position:start].translate(_DIGITS_TO_ZERO) != margin_shape:
            break
        elif header := _HUNK_HEADER_PATTERN.match(raw, start, line_end):
            # A merge has one sign for each parent. Git puts the enclosing line after the header.
            sign_count = len(header[1]) - 1 if header[1] else 2
            allowed_signs = b" +-" if header[1] else b" <>-"
            hunks.append([_Line(b"", header.end(), line_end)])
        elif raw.startswith(b"--- ", start) and raw.startswith(b"+++ ", line_end + len(margin)):
            break
        elif not signs.strip(allowed_signs):
            if signs != b"--" or b"+" in allowed_signs:  # `---` parts the sides of a plain diff
                hunks[-1].append(_Line(signs, start + len(signs), line_end))
        elif not signs.startswith(b"\\"):  # "\ No newline at end of file"
            break
        position = line_end
    return [hunk for hunk in hunks if hunk], position


def _find_next_line(raw: bytes, position: int) -> int:
    return raw.find(b"\n", position) + 1 or len(raw)


def _find_previous_line(raw: bytes, line_start: int) -> int:
    return raw.rfind(b"\n", 0, max(line_start - 1, 0)) + 1


def _find_first_signed_line(raw: bytes, line_start: int, earliest_start: int) -> int:
    while line_start > earliest_start:
        previous_start = _find_previous_line(raw, line_start)
        if raw[previous_start] not in b" -\r\n":
            break
        line_start = previous_start
    return line_start


def _follows_secret_file_name(raw: bytes, line_start: int) -> bool:
    """Return whether the two lines above name a file that is never read, such as a key."""
    headers_start = _find_previous_line(raw, _find_previous_line(raw, line_start))
    paths = _FILE_HEADER_PATTERN.findall(raw, headers_start, line_start)
    return any(find_file_refusal_reason(path.decode(errors="replace")) for path in paths)
