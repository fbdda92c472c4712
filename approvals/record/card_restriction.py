"""Keeps the lines that a card quotes from a repository or a request's target to the readers of its sources.

Other people see the fields of the object, so they can still request and approve the change. The restriction is
stored and sealed with the card. It also keeps the e-mail addresses of a change out of channels and away from models.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import replace

from pydantic import JsonValue

from interlock.approvals.clusters.edits.addresses import changes_addresses
from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.contract.model import ActionArgs, Preview
from interlock.approvals.edit_settings import NAMESPACES, EditSettings
from interlock.approvals.record.card import Card
from interlock.approvals.record.differences import CardDifference, ObjectDiff
from interlock.approvals.record.earlier_rows import add_restricted_differences
from interlock.approvals.record.masked_diff import list_card_differences
from interlock.approvals.record.object_diffs import build_object_diffs
from interlock.approvals.sequences.arguments import ApplyArgs, parse_steps
from interlock.core.drafts.preview import AddressChange
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.policy.source_access import KNOWLEDGE_TOOL, SourceAccess
from interlock.core.redaction import Redactor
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
    """The diff of a declared request or an edit with its e-mail addresses, if it has any."""
    objects_with_addresses: tuple[ObjectDiff, ...] = ()
    """The same for the objects of an `apply`."""

    @property
    def has_written_addresses(self) -> bool:
        """Whether it only keeps the addresses of an edit. A declared request always has a source."""
        return bool(self.differences_with_addresses) and not self.sources

    def select_view(self, card: Card, *, is_reader: bool, shows_addresses: bool) -> Card:
        """Return the card as one viewer may see it."""
        if self.differences_with_addresses and is_reader:
            if shows_addresses:
                objects = self.objects_with_addresses or card.objects
                return replace(card, differences=self.differences_with_addresses, objects=objects)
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
        if self.has_written_addresses:
            return replace(card, warnings=(_HIDDEN_PERSON_WARNING, *card.warnings))
        warning = _OMISSION_WARNING
        if self.sources and self.sources[0].tool != KNOWLEDGE_TOOL:
            warning = _TARGET_WARNING.format(self.sources[0].label)
        return replace(card, differences=self.public_differences, warnings=(*card.warnings, warning))


def restrict_written_addresses(
    card: Card, args: ActionArgs, preview: Preview, edits: EditSettings, redactor: Redactor
) -> CardRestriction | None:
    """Return what the readers of the change see in private, if it changes an address in an open namespace."""
    parts = preview.step_previews or (preview,)
    step_flags = [_writes_addresses(part, edits) for part in parts]
    if not any(step_flags):
        return None
    redactor = redactor.copy_with_pii(["iban"])
    objects: tuple[ObjectDiff, ...] = ()
    if isinstance(args, ApplyArgs):
        readable_objects = build_object_diffs(parse_steps(args), parts, redactor)
        objects = tuple(
            readable if writes_addresses else masked
            for readable, masked, writes_addresses in zip(
                readable_objects, card.objects, step_flags, strict=True
            )
        )
    return CardRestriction(
        sources=(),
        public_differences=card.differences,
        differences_with_addresses=list_card_differences(preview.diff, redactor, is_complete=bool(objects)),
        objects_with_addresses=objects,
    )


def _writes_addresses(preview: Preview, edits: EditSettings) -> bool:
    target = preview.target
    namespace = target.name if target.kind == NAMESPACES else target.namespace
    return edits.is_open(namespace) and any(
        after and changes_addresses(read_content(before), read_content(after))
        for before, after in preview.versions
    )


def require_visible_addresses(stored_card: Mapping[str, JsonValue] | None, channel: str) -> None:
    """Raise PolicyDenied if an approval over this channel would sign an address that it does not show."""
    restriction = parse_card_restriction(stored_card)
    if channel == "slack" and restriction and restriction.has_written_addresses:
        raise PolicyDenied(
            "this change names a person by e-mail address, which Slack does not show",
            rule="channel",
            hint="approve it on the change's page, or with `interlock approve`",
        )


def parse_card_restriction(stored_card: Mapping[str, JsonValue] | None) -> CardRestriction | None:
    """Return the restriction of a stored card, if it has one. Raises BadInput if it is invalid."""
    if not stored_card or RESTRICTION_FIELD not in stored_card:
        return None
    try:
        restriction = add_restricted_differences(stored_card, stored_card[RESTRICTION_FIELD])
        return CardRestriction.model_validate(restriction)
    except ValueError:
        raise BadInput("this row holds no card that can be shown") from None
