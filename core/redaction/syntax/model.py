"""What a parser says about a text of which some characters are hidden."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass, field

from interlock.core.redaction import guards

_MAX_PLAIN_DIGITS = 3
"""A longer number may be a PIN."""


@dataclass
class Syntax:
    """`spans` are syntax and hold no value. Texts with equal `labels` have the same structure.

    `bare_values` are the hidden values that need quotes around their marker.
    """

    spans: list[tuple[int, int]] = field(default_factory=list)
    labels: list[str] = field(default_factory=list)
    bare_values: list[tuple[int, int]] = field(default_factory=list)

    def add_token(self, start: int, end: int, label: str) -> None:
        self.spans.append((start, end))
        self.labels.append(label)

    def add_delimiters(self, start: int, end: int, length: int = 1) -> None:
        """Add both ends of a string or comment."""
        self.spans += [(start, start + length), (end - length, end)]


SyntaxReader = Callable[[str, bytearray], Syntax | None]
"""Takes a text and, for each character, whether it is hidden. Returns None if the text does not parse."""


def is_hidden_with_code(text: str, hidden: bytearray, start: int, end: int) -> bool:
    """Return whether a match took a plain name together with the code around it, and not for its own sake."""
    word = text[start:end]
    is_mixed = any(map(str.isdigit, word)) and not (word.islower() or word.isupper() or word.isdigit())
    if is_mixed or guards.is_random_looking(word) or (word[0].isdigit() and len(word) > _MAX_PLAIN_DIGITS):
        return False
    return any(hidden[start - 1 : start] + hidden[end : end + 1])
