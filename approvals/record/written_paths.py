"""Relates the lines of a stored card to the fields of a return. It authorizes nothing."""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace

from interlock.approvals.gate.proposal import CancelledField
from interlock.approvals.gate.returned_fields import is_within_path
from interlock.approvals.record.card import Card
from interlock.approvals.record.differences import CardDifference
from interlock.core.clusters.object_diff import escape_invisible_chars

StepPaths = Sequence[tuple[int, str]]
"""The number of a step with the path of one of its fields."""


def omit_card_fields(card: Card, paths: StepPaths) -> Card:
    """Return the card without these fields, in both directions."""
    return replace(
        card,
        differences=omit_differences(card.differences, paths),
        return_differences=omit_differences(card.return_differences, paths),
    )


def omit_differences(differences: Sequence[CardDifference], paths: StepPaths) -> tuple[CardDifference, ...]:
    """Return the other lines. A step that has none left loses its heading."""
    lines = [difference for difference in differences if not _shows_any_field(difference, paths)]
    filled_steps = {line.step for line in lines if line.kind != "heading"}
    return tuple(line for line in lines if line.step in filled_steps)


def list_written_back_paths(cancelled_fields: Iterable[CancelledField]) -> StepPaths:
    return [(field.step, field.path) for field in cancelled_fields if field.is_written_back]


def _shows_any_field(difference: CardDifference, paths: StepPaths) -> bool:
    """The lines of a lone action have the step 0."""
    return difference.is_field and any(
        difference.step in (0, number) and is_within_path(difference.path, escape_invisible_chars(path))
        for number, path in paths
    )
