"""Extracts the checkable values of a statement: numbers, times, dates, names, code spans and quotations."""

from __future__ import annotations

import calendar
import re
from collections.abc import Iterator
from dataclasses import dataclass, field, replace
from typing import Literal

from interlock.agent.answers.citations import lexicon
from interlock.agent.answers.citations.dates import DATE_PATTERN, MONTH_REGEX, split_day_ranges
from interlock.agent.answers.citations.quantities import QUANTITY_PATTERN, Reading, parse_readings

ValueKind = Literal["quote", "code", "day", "clock", "number", "name"]

# An offset has no seconds, and follows a time that has seconds or a `T`. Anything else ends a range.
_RANGE_END_REGEX = r"(?<=(?<![\d:T])\d\d:\d\d-)|(?<=(?<![\d:T])\d:\d\d-)|(?<=\dZ-)|(?<=:\d\d-)(?=\d\d?:\d\d:)"
CLOCK_PATTERN = re.compile(
    rf"(?=\d\d?:)(?:(?<=\d{{4}}:)|(?<![\d:.+-])|{_RANGE_END_REGEX})"
    r"([01]?\d|2[0-3]):([0-5]\d)(?::([0-5]\d))?(?:[.,]\d+(?!:))?(?!\d)(?:Z|\+\d\d:\d\d)?"
)
"""Matches a time of day, but not an offset such as `+02:00`.

It also matches a time after a year and a colon, as access logs write it.
"""
_TIMESTAMP_DATE_PATTERN = re.compile(r"(\d{4}-\d\d-\d\d)T(?=\d\d:\d\d)")
_QUOTE_PATTERN = re.compile(r"`(?P<code>[^`]+)`|\"(?P<plain>[^\"]+)\"|“(?P<curly>[^”]+)”")
_COMMAND_PATTERN = re.compile(r"(?:kubectl|helm|terraform|git) ")
"""Matches a command. Commands are not treated as quotations, because they have their own check."""
_WORD_PATTERN = re.compile(r"\w(?:[\w./:@-]*\w)?")
_IDENTIFIER_PATTERN = re.compile(
    r"[A-Za-z0-9]+(?:[-_.:@]+[A-Za-z0-9]+)+|\w*[a-z][A-Z]\w*|(?=\w*\d)(?=\w*[A-Za-z])\w+|[A-Z]{2,}"
)
_COMPOUND_WORD_PATTERN = re.compile(
    r"[a-z]+(?:-[a-z]+)*-(?:\w+ly|\w+ing|\w+ed|time|wide|free|term|day|hour|minute|level|side|up|off)"
    r"|[a-z]+(?:ed|ing|ilt)-(?:out|in|on|over|down|back|through)|[a-z]+-(?:specific|like|aware)"
    r"|(?:anti|non|re|un|in|out-of|not|per|cross|self|pre|post|on)-[a-z]+|e\.g|i\.e",
    re.IGNORECASE,
)
"""Matches an ordinary English word that is spelled like an identifier, such as `half-hourly`."""
_APPROXIMATION_PATTERN = re.compile(
    r"(?:\b(?:about|nearly|almost|around|roughly|approx\w*\.?|over|more than|under|some)|[~≈<>])\s*$",
    re.IGNORECASE,
)
_RANGE_PATTERN = re.compile(
    r"(?<![\w.:/-])(\d[\d:.]*[a-z]{0,2})[-–](\d[\d:.]*)(?![\d.:]*-\d)(?=[a-z%]{0,2}(?![\w-]))"
)
_RATE_PATTERN = re.compile(r"(?<=\d)/(?=(?:s|sec|min|h|hour|day)\b)|(?<=\d)[×→](?=\d)")
_RATIO_PATTERN = re.compile(r"(?<![\w./-])(\d+)\s?/\s?(?=\d+(?![\w/]))| of(?= )")
"""Matches the middle of a ratio. Each of its numbers is looked up alone."""
_ORDINAL_PATTERN = re.compile(r"(?<![\w.-])(\d+)(?:st|nd|rd|th)\b")
_HYPHEN_AFTER_NUMBER_PATTERN = re.compile(r"(?<=\d,\d{3})-(?=[A-Za-z])")
"""Matches the hyphen of `600,000-row`. A name has no comma, so this is a number and its unit."""
_REQUEST_LABEL_PATTERN = re.compile(r"\b[PM]R-?(?=\d+\b)")
_SENTENCE_START_PATTERN = re.compile(r"(?:^|[.:;!?–—|-])\W*$")

_LOOK_BEHIND_LENGTH = 20
_COMMON_NAMES = frozenset(
    {"i", "utc", "ok", "cpu", "gpu", "api", "http", "https", "url", "id", "ip", "dns", "tls", "sql", "json"}
    | {"yaml", "eur", "usd", "kubernetes", "git", "gb", "mb", "db", "pr", "mr"}
)


@dataclass(frozen=True)
class Value:
    """One value that the evidence must contain. A value of the kind "number" has `readings`."""

    kind: ValueKind
    text: str
    readings: tuple[Reading, ...] = ()
    is_approximate: bool = False
    may_be_day: bool = False
    """Whether the number may be a day of the month: an ordinal, or any number in another language."""
    may_be_denied: bool = field(default=False, compare=False)
    """Whether the statement may say that the value was not found. Only a reviewer can tell that it does."""


def extract_checkable_values(statement: str, *, english: bool = True) -> tuple[Value, ...]:
    """Return the numbers, times, names and quotations of a statement, without duplicates.

    Capitalized words count as names only if `english` is set, because other languages capitalize ordinary
    nouns. Identifiers always count.
    """
    values = tuple(dict.fromkeys(_scan_checkable_values(statement, english=english)))
    if english and not _has_negation(statement):
        return values
    return tuple(replace(value, may_be_denied=not english or _may_deny(statement, value)) for value in values)


def _may_deny(statement: str, value: Value) -> bool:
    """A number is denied only after the negation: "4711 pods are not ready" claims it."""
    return value.kind != "number" or _has_negation(statement.partition(value.text)[0])


def _has_negation(statement: str) -> bool:
    own_text = _QUOTE_PATTERN.sub(" ", statement).lower()
    words = _WORD_PATTERN.findall(re.sub("n['’]t", " not", own_text))
    return "0" in words or not lexicon.NEGATORS.isdisjoint(words)


def _scan_checkable_values(text: str, *, english: bool) -> Iterator[Value]:
    for match in _QUOTE_PATTERN.finditer(text):
        if not match["code"]:
            yield Value("quote", match["plain"] or match["curly"])
        elif not _COMMAND_PATTERN.match(match["code"]):
            yield Value("code", match["code"])
    # A placeholder keeps the next word from looking like the start of a sentence.
    text = _TIMESTAMP_DATE_PATTERN.sub(r"\1 ", _QUOTE_PATTERN.sub(" it ", text))
    text = _REQUEST_LABEL_PATTERN.sub("#", text)
    text = _HYPHEN_AFTER_NUMBER_PATTERN.sub(" ", text)
    text = split_day_ranges(text)
    yield from (Value("day", match[0]) for match in DATE_PATTERN.finditer(text))
    text = DATE_PATTERN.sub(" ¤ ", text)
    day_numbers = _ORDINAL_PATTERN.findall(text)
    text = _RANGE_PATTERN.sub(r"\1 to \2", _ORDINAL_PATTERN.sub(r"\1 ,", text))
    yield from (Value("clock", format_time_of_day(match)) for match in CLOCK_PATTERN.finditer(text))
    text = _RATIO_PATTERN.sub(r"\1 , ", _RATE_PATTERN.sub(" ; ", CLOCK_PATTERN.sub(" ", text)))
    for match in QUANTITY_PATTERN.finditer(text):
        number = match[0].strip().lstrip("+-x×")
        if number[:1].isdigit():
            preceding_text = text[max(match.start() - _LOOK_BEHIND_LENGTH, 0) : match.start()]
            is_approximate = bool(_APPROXIMATION_PATTERN.search(preceding_text)) or "+" in number
            may_be_day = number in day_numbers or not english
            yield Value("number", number, parse_readings(match), is_approximate, may_be_day=may_be_day)
    text = QUANTITY_PATTERN.sub(" it ", text).replace("/", " , ")
    for match in _WORD_PATTERN.finditer(text):
        preceding_text = text[max(match.start() - _LOOK_BEHIND_LENGTH, 0) : match.start()]
        if _is_identifier(match[0]) or (english and _is_proper_noun(match[0], preceding_text)):
            yield Value("name", match[0])


def _is_identifier(word: str) -> bool:
    return (
        bool(_IDENTIFIER_PATTERN.fullmatch(word))
        and not _COMPOUND_WORD_PATTERN.fullmatch(word)
        and not _is_object_kind_or_common_name(word)
    )


def _is_proper_noun(word: str, preceding_text: str) -> bool:
    if (
        not word[:1].isupper()
        or _SENTENCE_START_PATTERN.search(preceding_text)
        or _COMPOUND_WORD_PATTERN.fullmatch(word)
    ):
        return False
    is_calendar_word = word.endswith("day") or word in calendar.day_abbr or re.fullmatch(MONTH_REGEX, word)
    return (
        word.lower().removesuffix("s") not in _COMMON_NAMES
        and not is_calendar_word
        and not _is_function_word(word.lower())
        and not _is_object_kind_or_common_name(word)
    )


def _is_function_word(word: str) -> bool:
    """A table cell starts with a capital as a sentence does: `Yes`, `Not set`."""
    return word == "yes" or word in lexicon.NEGATORS or lexicon.is_filler_word(word)


def _is_object_kind_or_common_name(word: str) -> bool:
    return word.lower() in _COMMON_NAMES or lexicon.look_up_word_concept(word) in lexicon.KIND_KEYS


def format_time_of_day(match: re.Match[str]) -> str:
    """Format a match of `CLOCK_PATTERN` as `HH:MM` or `HH:MM:SS`."""
    return f"{int(match[1]):02}:{match[2]}" + (f":{match[3]}" if match[3] else "")


def extract_word_stems(text: str) -> frozenset[str]:
    """Return the stems of the content words of a text, including those inside identifiers."""
    words = set(re.findall(r"[^\W\d_]+", text.lower()))
    return frozenset(
        lexicon.look_up_word_concept(word)
        for word in words
        if not lexicon.is_filler_word(word) and word not in lexicon.NEGATORS
    )
