"""Rates a request to keep a change. It needs what the change needed, because the approvers signed only a while."""

from __future__ import annotations

from dataclasses import replace
from datetime import datetime

from interlock.approvals.clusters.actions.end_change import EndArgs
from interlock.approvals.contract.model import Assessment, Preview
from interlock.approvals.gate.cancelled_fields import read_cancellations
from interlock.approvals.gate.decisions import Signer
from interlock.approvals.gate.proposal import End
from interlock.approvals.gate.rules.cancelling import add_cancellations, list_fields_cancelled_by_keep
from interlock.approvals.gate.rules.checks import ProposalInvalid
from interlock.approvals.gate.rules.end_order import (
    list_end_targets,
    list_live_pauses,
    require_end_within_pause,
)
from interlock.approvals.gate.rules.ends import (
    EndPlan,
    list_implied_actions,
    require_end_of_pause,
    resolve_end_time,
)
from interlock.approvals.gate.rules.signed_return import (
    SignedEnd,
    list_made_reversals,
    load_signed_end,
    read_kept_record,
)
from interlock.approvals.gate.store import ChangeRow, ChangeStore
from interlock.approvals.record.card import parse_stored_card
from interlock.approvals.record.reader import build_displayable_change
from interlock.approvals.record.written_paths import omit_card_fields
from interlock.core.errors import BadInput


def plan_keeping(
    row: ChangeRow, args: EndArgs, preview: Preview, *, change_store: ChangeStore, signer: Signer
) -> EndPlan:
    """Return the terms of the kept change, with its return if it gets a new end. Raises BadInput."""
    try:
        signed_end = load_named_end(row, args, change_store, signer)
        reversals = tuple(list_made_reversals(change_store.audit, signed_end))
        origin = load_signed_end(change_store, signer, signed_end.end.origin)
        kept_record = read_kept_record(change_store, signer, args.change)
    except ProposalInvalid as invalid:
        raise BadInput(invalid.message) from None
    ending = signed_end.row.ending
    if ending is None or ending.state != "pending" or not reversals:
        raise BadInput(f"{args.change} no longer waits for its end")
    require_end_of_pause(reversals, args.until)
    original, present_end = signed_end.proposal, signed_end.end
    pauses = list_live_pauses(change_store, args.cluster, present_end.deployers.__contains__)
    require_end_within_pause(pauses, args.until)
    end = None
    if args.until:
        end = replace(
            present_end,
            at=resolve_end_time(args.until, row.requested_at, counted_from=present_end.at),
            seconds=0,
            reversals=reversals,
            earlier_requesters=tuple(
                dict.fromkeys((*present_end.earlier_requesters, original.requesters[0]))
            ),
        )
        if end.at == present_end.at:
            raise BadInput(f"{args.change} ends then already", hint="name another end")
    # The card of an earlier keep speaks of an end that no longer stands, so the origin's card is taken.
    ended_paths = read_cancellations(change_store.audit, origin.end).list_ended_paths(origin.end)
    card = omit_card_fields(parse_stored_card(origin.row.card or {}), ended_paths)
    assessment = Assessment(
        implied_actions=list_implied_actions(original), min_quorum=original.min_quorum, findings=card.findings
    )
    preview = replace(
        preview,
        assessment=assessment,
        warnings=(_describe_keeping(args, end, present_end.at), *card.other_warnings),
        other_targets=list_end_targets(original),
    )
    plan = EndPlan(
        preview,
        end,
        pods=original.pods,
        has_fixed_quorum=True,
        kept_proposal=original,
        kept_card=card,
        kept_record=kept_record,
    )
    if end:
        return plan
    kept_end = replace(present_end, reversals=reversals)
    return add_cancellations(
        plan, list_fields_cancelled_by_keep(change_store, args.cluster, kept_end), change_store
    )


def load_named_end(row: ChangeRow, args: EndArgs, change_store: ChangeStore, signer: Signer) -> SignedEnd:
    """Raise ProposalInvalid unless the request has the readers of the change that it names."""
    signed_end = load_signed_end(change_store, signer, args.change)
    original = build_displayable_change(signed_end.row, ())
    places = (original.cluster, original.cluster, original.namespace, original.namespaces)
    if (args.cluster, row.cluster, row.namespace, args.namespaces) != places:
        raise ProposalInvalid(f"{args.change} lies in another place", "revoke")
    return signed_end


def _describe_keeping(args: EndArgs, end: End | None, present_time: datetime) -> str:
    effect = "stays for good"
    if end:
        effect = "stays longer" if end.at > present_time else "goes back earlier"
    return f"{args.change} {effect}, instead of going back at {present_time:%Y-%m-%d %H:%M} UTC"
