"""Keeps the lines that a card quotes from a repository to the readers of its knowledge sources.

Other people see the fields of the object, so they can still request and approve the change. The restriction is
stored and sealed with the card.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from pydantic import JsonValue

from interlock.approvals.state.card import Card
from interlock.core.errors import BadInput
from interlock.core.policy.source_access import SourceAccess
from interlock.core.strict_model import StrictModel

RESTRICTION_FIELD = "restriction"
_OMISSION_WARNING = "the edited lines are left out: readers of the repository see them on the change's page"


class CardRestriction(StrictModel):
    """The sources whose readers see the whole card, and the diff that everybody else sees."""

    sources: tuple[SourceAccess, ...]
    public_diff: tuple[str, ...]

    def hide_lines(self, card: Card) -> Card:
        return replace(card, diff=self.public_diff, warnings=(*card.warnings, _OMISSION_WARNING))


def parse_card_restriction(stored_card: Mapping[str, JsonValue] | None) -> CardRestriction | None:
    """Return the restriction of a stored card, if it has one. Raises BadInput if it is invalid."""
    if not stored_card or RESTRICTION_FIELD not in stored_card:
        return None
    try:
        return CardRestriction.model_validate(stored_card[RESTRICTION_FIELD])
    except ValueError:
        raise BadInput("this row holds no card that can be shown") from None
