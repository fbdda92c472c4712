"""Writes the number of a list item as the document shows it."""

from __future__ import annotations

from string import ascii_lowercase

_ROMAN_DIGITS = ((100, "c"), (90, "xc"), (50, "l"), (40, "xl"), (10, "x"), (9, "ix"), (5, "v"), (4, "iv"), (1, "i"))  # fmt: skip
_MAX_ROMAN_NUMBER = 399


def format_list_number(number: int, list_type: str) -> str:
    """Format a number for one of HTML's list types: `a`, `A`, `i` or `I`. Anything else gives digits."""
    text = str(number)
    if list_type in ("a", "A") and 1 <= number <= len(ascii_lowercase):
        text = ascii_lowercase[number - 1]
    elif list_type in ("i", "I") and 1 <= number <= _MAX_ROMAN_NUMBER:
        text = ""
        for value, digit in _ROMAN_DIGITS:
            count, number = divmod(number, value)
            text += digit * count
    return text.upper() if list_type.isupper() else text


def parse_count(text: str, default: int) -> int:
    """Parse an attribute that holds a start value, a level or a span."""
    return int(text) if text.isdecimal() and len(text) < 9 else default
