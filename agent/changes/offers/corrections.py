"""Links a request to the earlier ones of its conversation that it corrects.

A restart sets no field, so it withdraws nothing. A correction also ends the old button. A
new value does not replace a colleague's request that the asker joined from another conversation.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.agent.answers.offers import Offer
from interlock.agent.changes.follow_up.made_changes import RESTART_ACTIONS
from interlock.agent.changes.follow_up.written_fields import WrittenField, list_written_fields
from interlock.approvals.record.request_phrases import (
    PULL_REQUEST_DRAFT,
    describe_matcher,
    unwrap_pull_request_action,
)
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.core.formats.json_view import JsonView

if TYPE_CHECKING:
    from interlock.agent.answers.turns import Turn
    from interlock.approvals.record.changes import Change


def link_corrected_drafts(
    args: Mapping[str, JsonValue], earlier_changes: Sequence[Change], equal_change: Change | None
) -> tuple[dict[str, JsonValue], list[Change]]:
    """Name in a draft's arguments the unmerged proposals that edit the same version of one of its files.

    To join `equal_change`, the arguments must equal its own. Then return the proposals, for the caller to withdraw.
    """
    from interlock.approvals.pull_requests.actions.pull_request_draft import MAX_REPLACED_PROPOSALS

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
    """Return whether a change replaces an open or running one."""
    is_pending = earlier_change.is_open or earlier_change.is_running
    is_same_cluster = change.cluster == earlier_change.cluster
    return is_pending and is_same_cluster and replaces_request(change, earlier_change)


def is_offer_replaced(offer: Offer, later_turns: Sequence[Turn]) -> bool:
    """Return whether a later answer replaces this offer, and none has repeated it since."""
    cluster = offer.args.get("cluster")
    for turn in reversed(later_turns):
        offers = [later for later in turn.answer.offers if later.args.get("cluster") == cluster]
        if any((later.action, later.args) == (offer.action, offer.args) for later in offers):
            return False
        if any(replaces_request(later, offer) for later in offers):
            return True
    return False


def replaces_request(request: Change | Offer, earlier_request: Change | Offer) -> bool:
    """A request replaces an earlier one that sets the same field, unless it only repeats it or appends steps."""
    shares_field = False
    steps = _list_step_targets(request)
    earlier_steps = _list_step_targets(earlier_request)
    repeats_all = steps[: len(earlier_steps)] == earlier_steps
    if steps == earlier_steps:
        repeats_all = len([*_iter_writes(request)]) == len([*_iter_writes(earlier_request)])
    for _, target, field in _iter_writes(earlier_request):
        new_writes = _list_field_writes(request, target, field)
        shares_field |= bool(new_writes)
        repeats_all &= new_writes == _list_field_writes(earlier_request, target, field)
    has_same_end = request.args.get("until") == earlier_request.args.get("until")
    return shares_field and not (repeats_all and has_same_end)


def _list_step_targets(request: Change | Offer) -> list[tuple[str, ...]]:
    """Include the steps that set no field, such as a restart or a task."""
    return [
        (action, *(JsonView(args).get_text(key) for key in ("namespace", "name", "task")))
        for action, args in list_request_steps(request.action, request.args)
    ]


def _list_field_writes(request: Change | Offer, target: list[str], field: WrittenField) -> list[object]:
    return [
        (step_action, written_field)
        for step_action, written_target, written_field in _iter_writes(request)
        if written_target == target and written_field.overwrites_field(field)
    ]


def _iter_writes(request: Change | Offer) -> Iterator[tuple[str, list[str], WrittenField]]:
    """A target includes its action. The step's action tells a pull request from a direct write."""
    for step_action, step_args in list_request_steps(request.action, request.args):
        action, args = unwrap_pull_request_action(step_action, step_args)
        target = [action, *(args.get_text(key).lower() for key in ("kind", "namespace", "name"))]
        if action == "silence":
            matchers = sorted(map(describe_matcher, args.get_children("matchers")))
            duration = WrittenField("duration.", value=args.get_int("minutes") or args.get_text("ends_at"))
            yield step_action, [action, args.get_text("starts_at"), *matchers], duration
        elif args.get_text("name") and action not in RESTART_ACTIONS:
            for field in list_written_fields(action, args):
                yield step_action, target, field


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
