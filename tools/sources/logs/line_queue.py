"""Holds log lines back until a `LineFilter` can redact many at once, because each redaction has a fixed cost."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from interlock.tools.sources.logs.backend import (
    LineFilter,
    LogLine,
    StoreLine,
    UnparsedLine,
    parse_store_line,
)
from interlock.tools.sources.logs.lines import may_have_envelope
from interlock.tools.sources.logs.neighbours import (
    NARROW_GAP,
    WIDE_GAP,
    can_be_row,
    count_neighbours,
    needs_neighbours,
)

BATCH_LINES = 250
"""The redactor hides the copies of at most 500 secrets in one call."""


def list_secret_copies(line: LogLine, spellings: set[str]) -> list[str]:
    if not spellings:
        return []
    text = " ".join([line.text, line.service, line.host, *line.tags])
    return [spelling for spelling in spellings if spelling in text]


def _parse_for_row_test(line: StoreLine) -> LogLine:
    """A text without an envelope is the message. If that alone is no row, no field or level makes it one."""
    if isinstance(line, UnparsedLine) and line.text.isprintable() and not may_have_envelope(line.text):
        bare_line = LogLine(None, "", "", "", line.text, (), "", 0)
        if not can_be_row(bare_line):
            return bare_line
    return parse_store_line(line)


class LineQueue[NoteT]:
    """The recent lines of one search, in the order of their source. Each candidate carries the caller's note."""

    def __init__(
        self, line_filter: LineFilter, *, is_newest_first: bool = False, gap: int = NARROW_GAP
    ) -> None:
        self._gap = gap
        self._added_count = 0
        self._has_skipped_line = False
        self._line_filter = line_filter
        self._is_newest_first = is_newest_first
        self._lines: list[StoreLine] = []
        self._notes: dict[int, NoteT] = {}
        self._secrets: set[str] = set()
        self._previous_secrets: set[str] = set()

    @property
    def is_due(self) -> bool:
        """Whether enough lines are new. In a long document, that keeps the work linear."""
        return self._added_count >= max(BATCH_LINES, len(self._lines) // 2)

    def add_line(self, line: StoreLine, note: NoteT | None) -> None:
        """Add the next line. Without a note, it is only a neighbour."""
        if note is not None:
            self._notes[len(self._lines)] = note
        else:
            self._has_skipped_line = True
        self._lines.append(line)
        self._added_count += 1

    def _has_rows(self) -> bool:
        """Return whether a document may be open, which moves the end of the batch."""
        return any(map(can_be_row, self._parse_lines()))

    def count_missing_lines(self) -> int:
        """Count the lines that complete the current batch."""
        return BATCH_LINES - self._added_count % BATCH_LINES

    def try_pass_batch(self, lines: Sequence[LogLine], spellings: set[str]) -> bool:
        """Keep a whole batch only as neighbours, if it hides nothing but addresses. `spellings` are secrets near it."""
        if self._added_count or self._notes or len(lines) != BATCH_LINES or self._has_rows():
            return False
        spellings = spellings | self._secrets | self._previous_secrets
        if spellings and any(list_secret_copies(line, spellings) for line in lines):
            return False
        if not self._line_filter.hides_only_addresses(lines):
            return False
        self._lines = [*lines[-self._gap :]]
        self._previous_secrets, self._secrets = self._secrets, set()
        return True

    def add_secrets(self, spellings: Iterable[str]) -> None:
        """Hide these in the waiting lines and in the next batch."""
        self._secrets.update(spellings)

    def take_matches(self, *, is_end: bool = False) -> list[tuple[LogLine, NoteT]]:
        """Return the candidates that match, in order. One that waits for its neighbours stays, with all later ones."""
        line_count = len(self._lines)
        self._added_count = 0
        stop = line_count if is_end else self._find_first_waiting_index()
        indexes = [index for index in self._notes if index < stop]
        self._learn_skipped_secrets()
        lines_by_index = self._select_lines(indexes)
        if indexes or not self._notes:
            self._previous_secrets, self._secrets = self._secrets, set()
        matches = [
            (lines_by_index[index], self._notes[index]) for index in indexes if index in lines_by_index
        ]
        dropped_count = line_count if is_end else stop - self._count_neighbours_before(stop)
        del self._lines[:dropped_count]
        self._notes = {index - dropped_count: note for index, note in self._notes.items() if index >= stop}
        return matches

    def _parse_lines(self) -> list[LogLine]:
        return [*map(parse_store_line, self._lines)]

    def _count_neighbours_before(self, stop: int) -> int:
        return count_neighbours(map(_parse_for_row_test, reversed(self._lines[:stop])), self._gap)

    def _learn_skipped_secrets(self) -> None:
        line_filter = self._line_filter
        has_skipped_lines = line_filter.learns_from_skipped_lines and self._has_skipped_line
        if not (has_skipped_lines and (self._notes or line_filter.learns_without_hit)):
            return
        lines = self._parse_lines()
        if self._is_newest_first:
            lines.reverse()
        # One container's rows stay together, so that its documents are whole.
        ordered_lines = sorted(lines, key=lambda line: line.host if line.native_id else "")
        texts = [line.text for line in ordered_lines]
        texts += [line.message for line in ordered_lines if line.fields and needs_neighbours(line)]
        self.add_secrets(line_filter.learn_secrets("\n".join(texts)))

    def _find_first_waiting_index(self) -> int:
        """Find the first candidate whose document may go on after the last line."""
        if not self._notes:
            return len(self._lines)
        lines = self._parse_lines()
        open_start = len(lines) - count_neighbours(reversed(lines), self._gap)
        open_indexes = (index for index in self._notes if index >= open_start)
        waiting_indexes = (
            index for index in open_indexes if self._gap == WIDE_GAP or can_be_row(lines[index])
        )
        return next(waiting_indexes, len(lines))

    def _select_lines(self, indexes: list[int]) -> dict[int, LogLine]:
        if not indexes:
            return {}
        lines = self._parse_lines()
        secrets = self._secrets | self._previous_secrets
        unchecked_lines: dict[int, LogLine] = {}
        if not self._line_filter.has_criteria:  # these are redacted later, if they are among the newest
            unchecked_lines = {
                index: lines[index]
                for index in indexes
                if not (can_be_row(lines[index]) or list_secret_copies(lines[index], secrets))
            }
            indexes = [index for index in indexes if index not in unchecked_lines]
        if not indexes:
            return unchecked_lines
        if not self._is_newest_first:
            return unchecked_lines | self._line_filter.select_lines(lines, indexes, self._gap, secrets)
        last_index = len(lines) - 1
        reversed_indexes = [last_index - index for index in reversed(indexes)]
        selected_lines = self._line_filter.select_lines(lines[::-1], reversed_indexes, self._gap, secrets)
        return unchecked_lines | {last_index - index: line for index, line in selected_lines.items()}
