"""The real sender, for tests that run an action without the gate."""

from __future__ import annotations

from interlock.approvals.contract.writes import serialize_write
from interlock.approvals.gate.execution.sender import SignedSender
from interlock.core.formats.canonical_json import compute_json_digest


def compute_plain_digest(write):
    return compute_json_digest(serialize_write(write))


def build_sender(mutator, context, stamp, writes, is_claim_valid=lambda: True):
    return SignedSender(
        mutator,
        context,
        stamp=stamp,
        signed_digests=[compute_plain_digest(write) for write in writes],
        compute_digest=compute_plain_digest,
        is_claim_valid=is_claim_valid,
    )


def apply_action(action, mutator, args, context, preconditions, digest, record_intent):
    """Apply an action whose write is signed as it is now."""
    write = action.write(args, action.read_current_state(args, context))
    sender = build_sender(mutator, context, digest, [write])
    return action.apply(sender, args, context, preconditions, digest, record_intent)
