"""Decides which other lines a log line is redacted with.

The redactor knows some secrets only by an earlier or later line: a YAML value, a cell of a table, a line of a key.
So a line that can be a row of such a document is redacted together with the whole document.
In a file, a row with its own level is redacted alone.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Iterator, Sequence

from interlock.tools.sources.logs.backend import LogLine
from interlock.tools.sources.logs.levels import detect_line_level

NARROW_GAP = 4
"""A document ends after this many lines that are no rows."""
WIDE_GAP = 64
"""The same where every line counts as a possible row. It spans a key whose lines are wrapped in JSON."""
MAX_NEIGHBOURS = 5_000
KEY_LINE_PATTERN = re.compile(r"(?=.*[G-Z])(?=.*[g-z])(?=.*[0-9+/=])[A-Za-z0-9+/]{6,70}={0,2}")
_LONG_BASE64_PATTERN = re.compile(r'"(?![0-9a-f]+")[A-Za-z0-9+/]{64,70}"')
_ROW_START_PATTERN = re.compile(r"""[-#"'<}\]]|[\w.-]++(?::(?: |$)| += )|[^\s,;]*+[,;]|\{[^,]*+$""")
_QUOTED_WORD_PATTERN = re.compile(r'[ "]((?:[A-Za-z0-9+/=]{4})++|[A-Za-z0-9+/]{70})(?="(?!:))')
_EVENT_NAME_PATTERN = re.compile(r"[A-Za-z][a-z_.]*|")
_CELL_SEPARATOR_PATTERN = re.compile(r"[|\t]|(?<!:\d\d)[,;]\S")


def can_be_row(line: LogLine) -> bool:
    """Return whether the line can belong to a document of several lines. A sentence cannot."""
    message = line.message
    if (
        line.trace_row_count
        or message.startswith((" ", "\t"))
        or KEY_LINE_PATTERN.fullmatch(message.rpartition(" ")[2])
    ):
        return True
    if message.startswith("{") and _LONG_BASE64_PATTERN.search(message):
        return True
    is_one_word = " " not in message and not line.fields
    has_cells = "|" in message or "\t" in message
    if not (is_one_word or has_cells or _ROW_START_PATTERN.match(message) or message.count('"') == 1):
        return False
    return not (line.level and detect_line_level(message)[1])


def needs_neighbours(line: LogLine) -> bool:
    """Return whether a store's line can be a row, also after a logger's prefix or inside its quotes."""
    if any(map(KEY_LINE_PATTERN.fullmatch, _QUOTED_WORD_PATTERN.findall(line.message))):
        return True
    if line.message.startswith('{"') and line.message.endswith("}"):
        return False
    if " " not in line.message and not _EVENT_NAME_PATTERN.fullmatch(line.message):
        return True  # its fields can be those of a shipper
    return can_be_row(line) or bool(_CELL_SEPARATOR_PATTERN.search(line.message))


def count_neighbours(
    lines: Iterable[LogLine], gap: int, is_row: Callable[[LogLine], bool] = can_be_row
) -> int:
    """Count the lines, nearest first, up to the end of the document and the gap after it."""
    count = 0
    remaining_count = gap
    for line in lines:
        count += 1
        remaining_count = gap if is_row(line) else remaining_count - 1
        if not remaining_count or count == MAX_NEIGHBOURS:
            break
    return count


def iter_index_runs(lines: Sequence[LogLine], indexes: Sequence[int], gap: int) -> Iterator[list[int]]:
    """Yield the indexes that are redacted together: those of one log around a row, or one index alone."""
    windows: list[range] = []
    single_runs = []
    for index in indexes:
        if gap != WIDE_GAP and not can_be_row(lines[index]):
            single_runs.append([index])
        elif not windows or windows[-1].stop < min(index + gap + 1, len(lines)):
            _add_window(windows, lines, index, gap)
    for window in windows:
        runs_by_log: dict[tuple[str, str], list[int]] = {}
        for index in window:
            line = lines[index]
            # In a file, only some rows name their host.
            runs_by_log.setdefault((line.path, line.host if line.native_id else ""), []).append(index)
        yield from runs_by_log.values()
    # Last, so that a line has the same redaction whether or not it is the neighbour of another.
    yield from single_runs


def _add_window(windows: list[range], lines: Sequence[LogLine], index: int, gap: int) -> None:
    last_stop = windows[-1].stop if windows else 0
    start = index - count_neighbours(map(lines.__getitem__, range(index - 1, last_stop - 1, -1)), gap)
    stop = index + 1 + count_neighbours(map(lines.__getitem__, range(index + 1, len(lines))), gap)
    if windows and start <= last_stop:
        start = windows.pop().start
    windows.append(range(start, max(stop, last_stop)))
