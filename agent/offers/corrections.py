"""Links a request to the earlier ones of its conversation that it corrects."""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from itertools import chain, product
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.answers.offers import (
    PULL_REQUEST_DRAFT,
    Offer,
    parse_answer_offers,
    unwrap_pull_request_action,
)
from interlock.agent.follow_up.thread_fix import overwrites_change
from interlock.agent.follow_up.written_fields import WrittenField, list_written_fields
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.formats.json_view import JsonView

if TYPE_CHECKING:
    from interlock.approvals.state.changes import Change
    from interlock.core.store.conversations import Turn


def link_corrected_drafts(
    args: Mapping[str, JsonValue], earlier_changes: Sequence[Change], equal_change: Change | None
) -> tuple[dict[str, JsonValue], list[Change]]:
    """Name in a draft's arguments the unmerged proposals that edit the same version of one of its files.

    To join `equal_change`, the arguments must equal its own. Then return the proposals, for the caller to withdraw.
    """
    from interlock.approvals.actions.pull_request_draft import MAX_REPLACED_PROPOSALS

    file_versions = _list_file_versions(args)
    old_drafts = [
        change
        for change in earlier_changes
        if change.action == PULL_REQUEST_DRAFT
        and _is_unmerged(change)
        and file_versions & _list_file_versions(change.args)
        and not (equal_change and change.id == equal_change.id)
    ]
    if equal_change and all(change.is_open for change in old_drafts):
        return {**equal_change.args, **args}, old_drafts
    digests: list[JsonValue] = [change.digest for change in old_drafts[:MAX_REPLACED_PROPOSALS]]
    return ({**args, "replaces": digests} if digests else dict(args)), []


def is_correction(change: Change, earlier_change: Change) -> bool:
    """Return whether a change sets a field of an open or running one again, by the same actions.

    Once that one is approved, correcting one of its steps is enough, because nobody would look at it again.
    """
    if (
        change.args == earlier_change.args
        or change.cluster != earlier_change.cluster
        or not (earlier_change.is_open or earlier_change.is_running)
    ):
        return False
    actions = _list_actions(change)
    earlier_actions = _list_actions(earlier_change)
    is_approved = earlier_change.is_running or earlier_change.state == "APPROVED"
    corrects_step = is_approved and set(actions) <= set(earlier_actions)
    return (actions == earlier_actions or corrects_step) and overwrites_change(change, earlier_change)


def is_offer_replaced(offer: Offer, later_turns: Sequence[Turn]) -> bool:
    """Return whether the newest answer that sets a field of this offer no longer has the offer."""
    for turn in reversed(later_turns):
        later_offers = parse_answer_offers(turn.answer)
        if any((later.action, later.args) == (offer.action, offer.args) for later in later_offers):
            return False
        later_fields = chain.from_iterable(map(_iter_offered_fields, later_offers))
        for (step, field), (later_step, later_field) in product(_iter_offered_fields(offer), later_fields):
            if step == later_step and later_field.overwrites_field(field):
                return True
    return False


def _iter_offered_fields(offer: Offer) -> Iterator[tuple[object, WrittenField]]:
    for step in list_request_steps(offer.action, offer.args):
        action, args = unwrap_pull_request_action(*step)
        target = [args.get_text(key).lower() for key in ("kind", "namespace", "name")]
        for field in list_written_fields(action, args) if args.get_text("name") else ():
            yield (action, offer.args.get("cluster"), target), field


def _list_actions(change: Change) -> list[str]:
    return [unwrap_pull_request_action(*step)[0] for step in list_request_steps(change.action, change.args)]


def _is_unmerged(change: Change) -> bool:
    if change.state == "SUCCEEDED":
        return change.follow_up is None or change.follow_up.stage == "opened"
    return change.state in ("PROPOSED", "APPROVED", "CLAIMED")


def _list_file_versions(args: Mapping[str, JsonValue]) -> set[tuple[str, str, str]]:
    draft = JsonView(args).get_child("draft")
    return {
        (draft.get_text("repository"), file.get_text("path"), file.get_text("before_sha256"))
        for file in draft.get_children("files")
    }
