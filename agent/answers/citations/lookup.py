"""Looks up the values of a statement in evidence, regardless of spelling, unit or rounding.

A statement can combine correct values in a wrong way, so this is only the first half of a check. For the
second half, a model reads the statement and the evidence again.

Text that a model typed into a call, such as a search word or `vector(4711)`, is no evidence. It supports only
a statement that may deny it.
"""

from __future__ import annotations

import math
import re
from collections import defaultdict
from collections.abc import Sequence
from functools import cached_property, lru_cache

from interlock.agent.answers.citations.arithmetic import Amount, extract_amounts, matches_any_amount
from interlock.agent.answers.citations.dates import DATE_PATTERN, Date, parse_date_readings
from interlock.agent.answers.citations.file_lines import unwrap_lines
from interlock.agent.answers.citations.values import (
    CLOCK_PATTERN,
    Value,
    extract_checkable_values,
    extract_word_stems,
    format_time_of_day,
)

_VALUE_WEIGHT = 2
_ELLIPSIS_PATTERN = re.compile(r"\.\.\.|…")
_TOKEN_PATTERN = re.compile(r"[^\W_](?:[\w.-]*[^\W_])?")
_STATUS_CLASS_PATTERN = re.compile(r"([1-5])xx")
_LINE_RANGE_PATTERN = re.compile(r"(?:([\w./-]+)(?::L?|#L)|L)(\d+)(?:[-–]L?(\d+))?")
_CRON_PATTERN = re.compile(r"(?<![\w*/,-])([0-5]?\d) ([01]?\d|2[0-3]) [\d*?] \* [\w*?]")
_FROM_TO_PATTERN = re.compile(r"\bfrom (\S+) to (\S+?)(?=[;,.)]*(?:\s|$))")


class IndexedText:
    """A piece of evidence, or one line of it, prepared for lookups. Each index is built on first use.

    `wraps_lines` says that a sentence can continue on the next line, as in a document but not in a log.
    `echoes` are typed text that the evidence repeats. They support only a value that may be denied.
    """

    def __init__(self, text: str, *, wraps_lines: bool = False, echoes: tuple[str, ...] = ()) -> None:
        self.text = remove_echoes(text, echoes)
        self._with_echoes = IndexedText(text, wraps_lines=wraps_lines) if echoes else None
        self._wraps_lines = wraps_lines
        self._line_indexes_by_value: dict[Value, set[int]] = {}

    @cached_property
    def _paragraphs(self) -> IndexedText:
        return IndexedText(unwrap_lines(self.text))

    @cached_property
    def folded_text(self) -> str:
        """The text in lower case, with single spaces and with JSON-escaped quotation marks unescaped."""
        return "\n".join(map(normalize_line_for_comparison, self.text.split("\n")))

    @cached_property
    def lines(self) -> tuple[IndexedText, ...]:
        """The non-blank lines."""
        return tuple(IndexedText(line) for line in self.text.split("\n") if line.strip())

    @cached_property
    def stems(self) -> frozenset[str]:
        """The stems of the content words."""
        return extract_word_stems(self.folded_text)

    @cached_property
    def _text_without_times(self) -> str:
        return CLOCK_PATTERN.sub(" ", self.text)

    @cached_property
    def dates(self) -> frozenset[Date]:
        """The dates in the text. A time may stand before the year, as in `Aug 16 20:49:01 2026`."""
        spellings = {match[0] for match in DATE_PATTERN.finditer(self._text_without_times)}
        return frozenset(date for spelling in spellings for date in parse_date_readings(spelling))

    @cached_property
    def clock_times(self) -> frozenset[str]:
        """The times of day in the text, each with and without seconds, and those of daily cron schedules."""
        clocks = set(map(format_time_of_day, CLOCK_PATTERN.finditer(self.text)))
        if "*" in self.text:
            clocks.update(f"{hour:0>2}:{minute:0>2}" for minute, hour in _CRON_PATTERN.findall(self.text))
        return frozenset({*clocks, *(clock[:5] for clock in clocks)})

    @cached_property
    def amounts(self) -> frozenset[Amount]:
        """The numbers in the text, excluding the digits of dates and times."""
        return extract_amounts(DATE_PATTERN.sub(" ", self._text_without_times))

    def has_value(self, value: Value) -> bool:
        """Return whether the text contains a value."""
        if value.may_be_denied and self._with_echoes:
            return self._with_echoes.has_value(value)
        if value.kind in ("code", "name") and self._has_line_range(value.text):
            return True
        match value.kind:
            case "quote":
                return self.has_quotation(value.text)
            case "code":
                return self.has_quotation(value.text) or self._has_all_code_tokens(value.text)
            case "name":
                return self._has_name(value.text)
            case "day":
                stated_dates = parse_date_readings(value.text)
                return any(date.supports_date(stated) for date in self.dates for stated in stated_dates)
            case "clock":
                return value.text in self.clock_times
            case "number":
                return self._has_number(value)

    def find_line_indexes(self, value: Value) -> set[int]:
        """Return the positions in `lines` of the lines that contain a value."""
        if value not in self._line_indexes_by_value:
            indexes = {index for index, line in enumerate(self.lines) if line.has_value(value)}
            self._line_indexes_by_value[value] = indexes
        return self._line_indexes_by_value[value]

    def _has_number(self, number: Value) -> bool:
        """A number may also be a part of a date, or the start of a version."""
        if matches_any_amount(number, self.amounts):
            return True
        if "." in number.text:
            return self._has_whole_word(rf"(?<!\.)v?{re.escape(number.text)}\.\d+")
        date_parts = [date.year for date in self.dates]
        if number.may_be_day:
            date_parts += [date.day for date in self.dates]
        return number.text in map(str, filter(None, date_parts))

    def has_quotation(self, quotation: str) -> bool:
        """Return whether one line or paragraph contains the quotation, ignoring case and spacing.

        An ellipsis matches any omitted text within a line.
        """
        fragments = [
            normalize_line_for_comparison(fragment).strip(" .,")
            for fragment in _ELLIPSIS_PATTERN.split(quotation)
        ]
        if not all(fragment in self.folded_text for fragment in fragments):
            return self._wraps_lines and len(fragments) == 1 and self._paragraphs.has_quotation(quotation)
        return len(fragments) == 1 or any(
            _has_fragments_in_order(line, fragments) for line in self.folded_text.split("\n")
        )

    def _has_line_range(self, location: str) -> bool:
        """Return whether the text shows both ends of a range such as `main.tf:41-44`, as `FILE:LINE`."""
        range_match = _LINE_RANGE_PATTERN.fullmatch(location)
        if range_match is None:
            return False
        path, *numbers = range_match.groups("")
        path_pattern = re.escape(path.lower()) or "[a-z]+"
        return all(self._has_whole_word(f"{path_pattern}:{number}") for number in numbers if number)

    def _has_all_code_tokens(self, code: str) -> bool:
        """Return whether the text contains every token of a code span, in any layout.

        The evidence may show `POOL_SIZE=6` as `POOL_SIZE: 6`, and `shop/web` as two table columns.
        """
        tokens = _TOKEN_PATTERN.findall(code)
        return bool(tokens) and all(
            self._has_name(token) or self._has_dotted_path_parts(token) for token in tokens
        )

    def _has_dotted_path_parts(self, token: str) -> bool:
        """Return whether the text contains every part of a dotted path.

        A path such as `payments.id` names a table column or an object field, and the evidence may show its
        parts separately.
        """
        parts = token.split(".")
        return len(parts) > 1 and all(
            part[:1].isalpha() and self._has_whole_word(re.escape(part.lower())) for part in parts
        )

    def _has_name(self, name: str) -> bool:
        lower_name = name.lower()
        if status_class := _STATUS_CLASS_PATTERN.fullmatch(lower_name):
            return self._has_whole_word(f"{status_class[1]}(?:xx|[0-9][0-9])")
        if name.isalpha():  # Accept `Postgres` for `postgresql`, and `INSERTs` for `INSERT`.
            return lower_name.removesuffix("s") in self.folded_text
        if ":" in lower_name:
            return all(map(self._has_name, filter(None, name.split(":"))))
        if re.match(r"v?\d+\.\d", lower_name):
            return self._has_whole_word("v?" + re.escape(lower_name.removeprefix("v")))
        if re.fullmatch(r"v\d+", lower_name):
            return self._has_whole_word(rf"(?:{lower_name}|version[\"' :=]{{1,4}}{lower_name[1:]}(?!\.\d))")
        # The substring test is far faster than the pattern, and most evidence does not contain the name.
        return lower_name in self.folded_text and self._has_whole_word(re.escape(lower_name))

    def _has_whole_word(self, pattern: str) -> bool:
        return re.search(rf"(?<![a-z0-9]){pattern}(?![a-z0-9])", self.folded_text) is not None


@lru_cache(maxsize=64)
def build_text_index(text: str, *, wraps_lines: bool = False, echoes: tuple[str, ...] = ()) -> IndexedText:
    """Return the index of a text. The index is cached, so the statements of one answer share it."""
    return IndexedText(text, wraps_lines=wraps_lines, echoes=echoes)


def remove_echoes(text: str, echoes: Sequence[str]) -> str:
    """Blank each echo, in any case and with any punctuation. A longer name or number that has it stays."""
    for echo in sorted(echoes, key=len, reverse=True):
        if pattern := r"[^\w\n]+".join(re.findall(r"\w+", echo)):
            text = re.sub(rf"(?i)(?<!\w)(?<!\w[.-]){pattern}(?![.-]?\w)", " ", text)
    return text


def normalize_line_for_comparison(text: str) -> str:
    """Return a line in lower case, with normalized whitespace and quotation marks."""
    return " ".join(text.lower().replace('\\"', '"').replace("’", "'").split())


def find_missing_values(values: Sequence[Value], sources: Sequence[IndexedText]) -> list[Value]:
    """Return the values that none of the sources contains."""
    return [value for value in values if not any(source.has_value(value) for source in sources)]


def is_reversed_change(statement: str, sources: Sequence[IndexedText]) -> bool:
    """Return whether a statement says `from A to B` while the evidence shows only a change from B to A.

    Only the first such phrase is checked, and only if it contains a digit.
    """
    change_match = _FROM_TO_PATTERN.search(statement)
    if change_match is None or not any(character.isdigit() for character in change_match[0]):
        return False
    old, new = (re.escape(word.strip("\"'`.,;").lower()) for word in change_match.groups())

    def has_change(first: str, second: str) -> bool:
        pattern = re.compile(rf"(?<![\w.:-]){first}\"? ?(?:->|→|to) ?\"?{second}(?!\w)")
        return any(pattern.search(source.folded_text) for source in sources)

    return has_change(new, old) and not has_change(old, new)


def select_related_lines(statement: str, source: IndexedText, limit: int) -> list[str]:
    """Return up to `limit` lines that have most in common with a statement, in their original order.

    A word or value counts more if few lines have it. For each value of the statement, the best line with that
    value is added, even beyond `limit`. The reader then sees the values in context.
    """
    value_groups = _group_lines_by_value(statement, source)
    word_groups = [
        {index for index, line in enumerate(source.lines) if stem in line.stems}
        for stem in sorted(extract_word_stems(statement) & source.stems)
    ]
    scores: dict[int, float] = defaultdict(float)
    for group in filter(None, [*word_groups, *value_groups * _VALUE_WEIGHT]):
        weight = math.log(1 + len(source.lines) / len(group))
        for index in group:
            scores[index] += weight
    ranking = sorted(scores, key=lambda index: (-scores[index], index))
    best_indexes = [next(filter(group.__contains__, ranking)) for group in value_groups if group]
    return [source.lines[index].text for index in sorted({*ranking[:limit], *best_indexes})]


def _group_lines_by_value(statement: str, source: IndexedText) -> list[set[int]]:
    """Return the lines of each value. A value that no single line holds has a group for each of its words."""
    groups = []
    for value in filter(source.has_value, extract_checkable_values(statement)):
        parts = [value]
        if not source.find_line_indexes(value):
            parts = [Value("code", word) for word in re.findall(r"[^\W_]+", value.text)]
        groups += [source.find_line_indexes(part) for part in parts]
    return groups


def _has_fragments_in_order(line: str, fragments: Sequence[str]) -> bool:
    position = 0
    for fragment in fragments:
        position = line.find(fragment, position)
        if position < 0:
            return False
        position += len(fragment)
    return True
