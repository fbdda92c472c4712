"""Keeps the lines that a card quotes from a repository or a request's target to the readers of its sources.

Other people see the fields of the object, so they can still request and approve the change. The restriction is
stored and sealed with the card.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from pydantic import JsonValue

from interlock.approvals.record.card import Card
from interlock.approvals.record.differences import CardDifference
from interlock.approvals.record.earlier_rows import add_restricted_differences
from interlock.core.drafts.preview import AddressChange
from interlock.core.errors import BadInput
from interlock.core.policy.source_access import KNOWLEDGE_TOOL, SourceAccess
from interlock.core.strict_model import StrictModel

RESTRICTION_FIELD = "restriction"
_HIDDEN_ADDRESSES_WARNING = (
    "it changes e-mail addresses: see whose on the change's page, or with `interlock show`"
)
_HIDDEN_PERSON_WARNING = (
    "it names a person by e-mail address: see whom on the change's page, or with `interlock show`"
)
_OMISSION_WARNING = "the edited lines are left out: readers of the repository see them on the change's page"
_TARGET_WARNING = "the target's fields are left out: readers of {} see them on the change's page"


class CardRestriction(StrictModel):
    """The sources whose readers see the whole card, and the diff that everybody else sees."""

    sources: tuple[SourceAccess, ...]
    public_differences: tuple[CardDifference, ...]
    address_changes: tuple[AddressChange, ...] = ()
    """Who a draft adds or removes. The card itself has markers in their place."""
    differences_with_addresses: tuple[CardDifference, ...] = ()
    """The diff of a declared request with its e-mail addresses, if it has any."""

    def select_view(self, card: Card, *, is_reader: bool, shows_addresses: bool) -> Card:
        """Return the card as one viewer may see it."""
        if self.differences_with_addresses and is_reader:
            if shows_addresses:
                return replace(card, differences=self.differences_with_addresses)
            return replace(card, warnings=(_HIDDEN_PERSON_WARNING, *card.warnings))
        if not self.address_changes:
            return card if is_reader else self.hide_lines(card)
        if not (is_reader and shows_addresses and card.preview):
            return replace(card, warnings=(_HIDDEN_ADDRESSES_WARNING, *card.warnings))
        readable_files = {change.file.path: change.file for change in self.address_changes}
        files = tuple(readable_files.get(file.path, file) for file in card.preview.files)
        redacted_summaries = {
            warning.text for warning in card.preview.warnings if warning.kind == "addresses"
        }
        other_warnings = (text for text in card.warnings if text not in redacted_summaries)
        summaries = (change.summary for change in self.address_changes)
        preview = card.preview.model_copy(update={"files": files})
        return replace(card, preview=preview, warnings=(*summaries, *other_warnings))

    def hide_lines(self, card: Card) -> Card:
        warning = _OMISSION_WARNING
        if self.sources and self.sources[0].tool != KNOWLEDGE_TOOL:
            warning = _TARGET_WARNING.format(self.sources[0].label)
        return replace(card, differences=self.public_differences, warnings=(*card.warnings, warning))


def parse_card_restriction(stored_card: Mapping[str, JsonValue] | None) -> CardRestriction | None:
    """Return the restriction of a stored card, if it has one. Raises BadInput if it is invalid."""
    if not stored_card or RESTRICTION_FIELD not in stored_card:
        return None
    try:
        restriction = add_restricted_differences(stored_card, stored_card[RESTRICTION_FIELD])
        return CardRestriction.model_validate(restriction)
    except ValueError:
        raise BadInput("this row holds no card that can be shown") from None
