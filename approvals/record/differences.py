"""Defines the differences that a card holds. Its lines are rendered from them, and are stored nowhere."""

from __future__ import annotations

from collections.abc import Iterable
from itertools import batched
from typing import Literal

from interlock.core.clusters.object_diff import FieldKind, format_diff_line
from interlock.core.strict_model import StrictModel

_LINE_WIDTH = 74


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


class ObjectDiff(StrictModel):
    """The redacted YAML diff of one object of an `apply`. Each line starts with `+`, `-` or a space."""

    subject: str
    operation: Literal["create", "change", "delete"]
    lines: tuple[str, ...]
    is_previewed: bool = True

    @property
    def heading(self) -> str:
        mark = "" if self.is_previewed else " (not previewed: it needs an object that this change creates)"
        return f"{self.operation} {self.subject}{mark}"

    def format_lines(self) -> list[str]:
        """A long line is broken here, because the rest of one that a terminal wraps could pass for our own."""
        lines = [self.heading]
        for line in self.lines:
            first_part, *other_parts = ("".join(part) for part in batched(line, _LINE_WIDTH, strict=False))
            lines += [f"  {first_part}", *(f"  {line[0]}>{part}" for part in other_parts)]
        return lines


def format_difference_lines(differences: Iterable[CardDifference]) -> tuple[str, ...]:
    return tuple(difference.line for difference in differences)
