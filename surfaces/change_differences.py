"""Words the differences of a card for people. Two values that differ never read the same."""

from __future__ import annotations

import json
import re
from collections import Counter
from collections.abc import Sequence
from dataclasses import dataclass

from interlock.approvals.record.card import Card
from interlock.approvals.record.differences import CardDifference
from interlock.core.clusters.object_diff import DIFF_ARROW, NOT_SET, TextChange
from interlock.core.text.excerpts import shorten_equal_parts, shorten_middle
from interlock.tools.analysis.changes.fields import build_named_field_change

_MAX_BRIEF_VALUE_LENGTH = 80
_UNCLEAR_SPACE_PATTERN = re.compile(r" {2,}|[^\S ]")


@dataclass(frozen=True)
class Difference:
    """A card's difference in people's words. `name` is the usual name of the field, such as `memory limit`.

    `old` and `new` leave out long parts that they share. A line that is no change of one field has only `exact`.
    """

    exact: CardDifference
    name: str = ""
    old: str = ""
    new: str = ""

    @classmethod
    def from_text(cls, text: str) -> Difference:
        return cls(CardDifference(kind="remark", text=text))

    @property
    def line(self) -> str:
        return self.exact.line

    @property
    def path(self) -> str:
        return self.exact.path

    def __str__(self) -> str:
        return f"{self.name} {' → '.join(self.brief_values)}" if self.path else self.line

    @property
    def is_abridged(self) -> bool:
        """Whether the values show the place of the difference more clearly than the whole line does."""
        return self.old not in self.line and self.old != NOT_SET

    @property
    def brief_values(self) -> tuple[str, str]:
        """The values for a headline. Of two images of one repository, they are only the tags."""
        old, new = self.old, self.new
        if self.name == "image" and ":" in old and old.rpartition(":")[0] == new.rpartition(":")[0]:
            old, new = old.rpartition(":")[2], new.rpartition(":")[2]
        return shorten_middle(old, _MAX_BRIEF_VALUE_LENGTH), shorten_middle(new, _MAX_BRIEF_VALUE_LENGTH)


def word_card_differences(card: Card) -> list[Difference]:
    """Word each difference of the card, also the headings of its steps."""
    return list(map(word_difference, card.differences))


def word_difference(exact: CardDifference) -> Difference:
    if not exact.is_field:
        return Difference(exact)
    old, new = _decode_values(exact.old, exact.new)
    name = build_named_field_change(TextChange(exact.path, old, new)).name
    if name != "image":
        old, new = shorten_equal_parts(old, new)
    return Difference(exact, name, old=reveal_spaces(old), new=reveal_spaces(new))


def remove_pod_path(path: str) -> str:
    """Shorten a path into a pod template, which fills a line on a phone. The page has the whole paths."""
    return path.removeprefix("spec.template.spec.").removeprefix("spec.jobTemplate.spec.template.spec.")


def drop_repeated_names(differences: Sequence[Difference]) -> list[Difference]:
    """Leave out the `name` of an added or removed list entry whose other lines have that name in their path."""
    count_by_entry = Counter(difference.path.rpartition("].")[0] for difference in differences)
    return [
        difference
        for difference in differences
        if not difference.path.endswith((f"[{difference.old}].name", f"[{difference.new}].name"))
        or count_by_entry[difference.path.rpartition("].")[0]] == 1
    ]


def reveal_spaces(text: str) -> str:
    """Show indentation and unusual spaces, which a chat or a browser would collapse."""

    def reveal_match(match: re.Match[str]) -> str:
        spaces = match.group()
        return "␣" * len(spaces) if spaces[0] == " " else json.dumps(spaces)[1:-1]

    return _UNCLEAR_SPACE_PATTERN.sub(reveal_match, text)


def _decode_values(old_json: str | None, new_json: str | None) -> tuple[str, str]:
    are_both_strings = all(value_json and value_json.startswith('"') for value_json in (old_json, new_json))

    def decode_value(value_json: str | None) -> str:
        if value_json is None:
            return NOT_SET
        text = value_json[1:-1]
        # Escape sequences stay as they are, because they stand for characters that could not be seen.
        if value_json != f'"{text}"' or not _is_plain_text(text):
            return value_json
        return text if are_both_strings or not _is_json_literal(text) else value_json

    return decode_value(old_json), decode_value(new_json)


def _is_plain_text(text: str) -> bool:
    """Return whether a text can go without quotes, and still not pass for a block, an absence or an arrow."""
    if not text or text != text.strip() or text[0] in "[{(…":
        return False
    return not any(mark in text for mark in ('"', DIFF_ARROW, "→"))


def _is_json_literal(text: str) -> bool:
    try:
        json.loads(text)
    except ValueError:
        return False
    return True
