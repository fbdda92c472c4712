"""Gives typed fields to the rows of earlier releases, which hold only sentences and lines.

No other module reads our wording about a change. The phrases here are those that the releases wrote, so they stay
when today's wording changes. Stored rows are never rewritten, so their seals still verify.
"""

from __future__ import annotations

import json
import re
from collections.abc import Mapping, Sequence

from pydantic import JsonValue

from interlock.approvals.record.differences import CardDifference
from interlock.core.formats.json_view import JsonView

_ARROW = " -> "
_NOTHING = "(nothing)"
_STEP_HEADING = re.compile(r"(?:back from )?step (?P<number>\d{1,4}), (?P<action>\S+) ")
_TASK_PATHS = ("Job", "Call", "Target")
_LINE_KEYS = ("diff", "steps", "return_diff")


def add_card_differences(card: object) -> object:
    """Return a card with differences in place of its lines. A card's documented JSON has such lines too."""
    if not isinstance(card, dict) or "differences" in card:
        return card
    fields: dict[str, object] = {key: value for key, value in card.items() if key not in _LINE_KEYS}
    fields["differences"] = _parse_lines(card, card.get("diff"))
    fields["return_differences"] = _parse_lines(card, card.get("return_diff", []))
    return fields


def add_restricted_differences(card: Mapping[str, JsonValue], restriction: JsonValue) -> object:
    """Return the restriction of a card with differences in place of its lines."""
    if not isinstance(restriction, dict) or "public_diff" not in restriction:
        return restriction
    fields: dict[str, object] = dict(restriction)
    fields["public_differences"] = _parse_lines(card, fields.pop("public_diff"))
    fields["differences_with_addresses"] = _parse_lines(card, fields.pop("diff_with_addresses", []))
    return fields


def _parse_lines(card: Mapping[str, JsonValue], lines: object) -> tuple[CardDifference, ...]:
    """Raises ValueError unless `lines` is a list of texts."""
    if not isinstance(lines, list) or not all(isinstance(line, str) for line in lines):
        raise ValueError("a diff is a list of lines")
    is_task = JsonView(card).get_text("target").startswith("tasks ")
    return parse_diff_lines(lines, JsonView(card).get_string_list("steps"), is_task=is_task)


def parse_diff_lines(
    lines: Sequence[str], headings: Sequence[str] = (), *, is_task: bool = False
) -> tuple[CardDifference, ...]:
    """Return one difference for each line, which renders as exactly that line."""
    differences = []
    step = 0
    for line in lines:
        if line not in headings:
            differences.append(_parse_field_line(line, step, is_task=is_task))
            continue
        heading = _STEP_HEADING.match(line)
        step = int(heading["number"]) if heading else step + 1
        is_task = heading is not None and heading["action"] == "run-task"
        differences.append(CardDifference(kind="heading", step=step, text=line))
    return tuple(differences)


def _parse_field_line(line: str, step: int, *, is_task: bool) -> CardDifference:
    """Split `path: OLD -> NEW`. The line stays whole if a value could be mistaken for the arrow."""
    path, _, values = line.partition(": ")
    arrow_position = _find_arrow(values)
    if arrow_position is None or _ARROW in path:
        return CardDifference(kind="remark", step=step, text=line)
    old = values[:arrow_position]
    new = values[arrow_position + len(_ARROW) :]
    difference = CardDifference(
        step=step, path=path, old=None if old == _NOTHING else old, new=None if new == _NOTHING else new
    )
    if not is_task or difference.old is not None:
        return difference
    kind = "task" if path.partition(".")[0] in _TASK_PATHS else "parameter"
    return difference.model_copy(update={"kind": kind})


def _find_arrow(values: str) -> int | None:
    if values.count(_ARROW) == 1 or values.startswith(_NOTHING + _ARROW):
        return values.index(_ARROW)
    try:
        _, position = json.JSONDecoder().raw_decode(values)
    except ValueError, RecursionError:
        return None
    return position if values.startswith(_ARROW, position) else None
