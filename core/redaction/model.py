"""Data types of the redaction package: secret matches, their positions, and the result that callers get."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from typing import NamedTuple

from interlock.core.text.untrusted import CleanText

type JsonValue = bool | int | float | str | list[JsonValue] | dict[str, JsonValue] | None

# When matches overlap, the lowest rank gives the kind. The order is: the caller's own credential, a
# document's structure, a vendor's format, the name of a key, and appearance alone.
RANK_OWN_SECRET, RANK_STRUCTURE, RANK_FORMAT, RANK_CONTEXT, RANK_APPEARANCE = 0, 1, 2, 3, 4


class SecretMatch(NamedTuple):
    """A span of text that must be redacted. The offsets refer to the text that the finder was given."""

    start: int
    end: int
    kind: str
    rank: int = RANK_CONTEXT


@dataclass(frozen=True, slots=True)
class Span:
    """A redacted span, as character positions in the original text."""

    start: int
    end: int
    kind: str


@dataclass(frozen=True, slots=True)
class Cleaned:
    """Redacted text, the spans that were redacted in the original, and the number of redactions per kind."""

    text: CleanText
    spans: tuple[Span, ...]
    counts: Mapping[str, int]
