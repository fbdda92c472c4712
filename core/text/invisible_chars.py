"""Makes invisible characters in untrusted text visible, so that people can trust the text that they read.

Threat: a name, reason or diff looks different from its real content. Bidi marks can reverse it, zero-width
characters can split it, and terminal escapes can overwrite it.

Mechanism: every control, format, private-use, unassigned and unusual blank character is replaced by its code
point in brackets. If the text itself contains that notation, its opening bracket is escaped too.

Guarantee: two different texts look different, except for look-alike letters.
"""

from __future__ import annotations

import re
import unicodedata
from collections import Counter

_INVISIBLE_CATEGORIES = frozenset({"Cc", "Cf", "Cs", "Co", "Cn", "Zl", "Zp"})
_CONTROL_PATTERN = re.compile("[\x00-\x08\x0a-\x1f\x7f-\x9f\u202a-\u202e\u2066-\u2069]")
_BLANK_LETTERS = frozenset("\u115f\u1160\u3164\uffa0\u2800")
"""Letters and symbols that render as blank, although Unicode does not classify them as whitespace."""


def escape_invisible_chars(text: str, *, multiline: bool = True) -> str:
    """Replace each invisible character in `text` with its code point, such as `[U+202E]`.

    Newlines and tabs are preserved unless `multiline` is false.
    """
    escaped_text = text.replace("[U+", "[U+005B]U+")
    # fast path: most texts are plain, and a page has hundreds.
    if escaped_text.isascii() and escaped_text.isprintable():
        return escaped_text
    allowed_chars = "\n\t" if multiline else ""
    return "".join(
        character
        if character in allowed_chars or not _is_invisible_char(character)
        else f"[U+{ord(character):04X}]"
        for character in escaped_text
    )


def escape_control_chars(line: str) -> str:
    """Replace each control character of a line with its code point. Text that is already escaped is unchanged."""
    return _CONTROL_PATTERN.sub(lambda match: f"[U+{ord(match[0]):04X}]", line)


def count_invisible_chars(text: str) -> dict[str, int]:
    """Count the invisible characters in `text` by code point. Newlines and tabs are not counted."""
    if text.isascii() and text.isprintable():
        return {}
    counts = Counter(
        character for character in text if character not in "\n\t" and _is_invisible_char(character)
    )
    return {f"U+{ord(character):04X}": count for character, count in sorted(counts.items())}


def _is_invisible_char(character: str) -> bool:
    if character == " ":
        return False
    category = unicodedata.category(character)
    return category in _INVISIBLE_CATEGORIES or category == "Zs" or character in _BLANK_LETTERS
