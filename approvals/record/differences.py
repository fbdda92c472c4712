"""Defines the differences that a card holds. Its lines are rendered from them, and are stored nowhere."""

from __future__ import annotations

from collections.abc import Iterable
from typing import Literal

from interlock.core.clusters.object_diff import FieldKind, format_diff_line
from interlock.core.strict_model import StrictModel


class CardDifference(StrictModel):
    """One redacted line of a card's diff.

    A `heading` starts a step. A `remark` counts what is left out, or is a line whose parts redaction has merged.
    These two have only `text`. `old` and `new` are JSON, or None where the field is absent.
    """

    kind: FieldKind | Literal["heading", "remark"] = "field"
    step: int = 0
    """The number of its step, or 0 in a change without steps."""
    path: str = ""
    old: str | None = None
    new: str | None = None
    text: str = ""

    @property
    def is_field(self) -> bool:
        return self.kind not in ("heading", "remark")

    @property
    def line(self) -> str:
        return format_diff_line(self.path, self.old, self.new) if self.is_field else self.text


def format_difference_lines(differences: Iterable[CardDifference]) -> tuple[str, ...]:
    return tuple(difference.line for difference in differences)
