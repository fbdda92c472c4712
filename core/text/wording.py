"""Formats times, names and counts for sentences, such as the short summary at the top of an answer."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from datetime import datetime, timedelta

from interlock.core.clock import parse_time
from interlock.core.text.linear_regex import compile_linear

_MINUTE, _HOUR, _DAY = timedelta(minutes=1), timedelta(hours=1), timedelta(days=1)
_WORD_DELIMITER_PATTERN = compile_linear(r"[\s,;|{}()\[\]\"]")


def format_time_ago(at: datetime, now: datetime) -> str:
    """Format how long ago `at` was: `22 minutes ago`, `3 hours ago`, `5 days ago`."""
    return f"{format_duration(now - at)} ago"


def format_duration(span: timedelta) -> str:
    """Format a time span in one whole unit: `22 minutes`, `3 hours`, `5 days`."""
    span = max(span, timedelta(0))
    if span < 2 * _MINUTE:
        return f"{int(span.total_seconds())} seconds" if span < _MINUTE else "1 minute"
    for unit, unit_name in ((_DAY, "day"), (_HOUR, "hour")):
        if span >= 2 * unit:
            return f"{span // unit} {unit_name}s"
    return f"{span // _MINUTE} minutes"


def format_time_of_day(at: datetime, now: datetime) -> str:
    """Format `at` as a time of day in UTC. Add the date if it differs from the date of `now`."""
    time_text = f"{at:%H:%M} UTC"
    return time_text if at.date() == now.date() else f"{time_text} on {at.day} {at:%b}"


def format_time_with_age(at: datetime, now: datetime) -> str:
    """Format a time together with its age: `02:49 UTC (22 minutes ago)`."""
    return f"{format_time_of_day(at, now)} ({format_time_ago(at, now)})"


def parse_time_or_none(text: str) -> datetime | None:
    """Parse an RFC 3339 timestamp. Return None if the text is empty or invalid."""
    try:
        return parse_time(text) if text else None
    except ValueError, OverflowError:
        return None


def format_name_list(names: Sequence[str], max_names: int = 3) -> str:
    """Join names for a sentence: `a`, `a and b`, `a, b and 3 more`."""
    if len(names) > max_names:
        return f"{', '.join(names[: max_names - 1])} and {len(names) - max_names + 1} more"
    return " and ".join(part for part in (", ".join(names[:-1]), *names[-1:]) if part)


def join_first_names(names: Sequence[str], max_names: int = 3) -> str:
    """Join the first names with commas, and count the others: `a, b`, `a, b, c and 2 more`."""
    joined_names = ", ".join(names[:max_names])
    return f"{joined_names} and {len(names) - max_names} more" if len(names) > max_names else joined_names


def format_count(count: int, noun: str) -> str:
    """Format a count with its noun in the singular or plural: `1 pod`, `2 pods`."""
    return f"{count} {noun}{'' if count == 1 else 's'}"


def capitalize_sentence(text: str) -> str:
    """Capitalize the first letter of `text`.

    A first word that contains anything but letters is taken to be a name and stays unchanged.
    """
    first_word = text.split(" ", 1)[0]
    return text if not first_word.isalpha() else text[:1].upper() + text[1:]


def shorten_with_ellipsis(text: str, max_chars: int) -> str:
    """Truncate `text` to at most `max_chars` characters, at a space if there is one.

    Add an ellipsis if anything was removed.
    """
    return text if len(text) <= max_chars else text[: max_chars - 1].rsplit(" ", 1)[0].rstrip(" ,;:(") + "…"


def truncate_with_ellipsis(text: str, max_chars: int) -> str:
    return text if len(text) <= max_chars else text[: max_chars - 1] + "…"


def truncate_to_whole_words(text: str, max_chars: int) -> str:
    """Return the whole words of `text` that fit into `max_chars` characters, or an empty string if the first
    word is longer.

    Use this for text that is not redacted yet, because a password in a truncated connection string can no
    longer be recognized. Use `shorten_with_ellipsis` for redacted text.
    """
    if len(text) <= max_chars:
        return text
    word_ends = [delimiter.start() for delimiter in _WORD_DELIMITER_PATTERN.finditer(text[: max_chars + 1])]
    return text[: word_ends[-1]].rstrip(" ,;:(") if word_ends else ""


def truncate_words_with_ellipsis(text: str, max_chars: int) -> str:
    """Truncate `text` like `truncate_to_whole_words`, and add an ellipsis if anything was removed."""
    return text if len(text) <= max_chars else f"{truncate_to_whole_words(text, max_chars - 1)}…"


def join_number_series(numbers: Iterable[str]) -> str:
    """Join numbers with spaces. Long ones get commas too, or four of them could pass for a card number."""
    texts = list(numbers)
    has_long_number = any(len(text) >= 4 and text.isdigit() for text in texts)
    return (", " if has_long_number else " ").join(texts)


def split_into_word_set(text: str) -> frozenset[str]:
    return frozenset(text.split())
