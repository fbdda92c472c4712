"""Signs and verifies approval decisions, and seals the cards and plans that people decide on.

A card is the summary of a proposal that approvers read. A seal is a signature that binds a card or plan to
one proposal. Each decision is bound to one proposal digest and is signed with the key of the approvals side.

Threat: someone writes an approval directly into the database, or copies one to another proposal or person. Or
a proposal was never previewed, or its card shows a different proposal.

Mechanism: Ed25519 signatures cover the canonical decision (which includes the digest), the digest together
with the card, and the steps of a run. Someone who has the database but not the key cannot create a signature.

Guarantee: a decision with an invalid signature does not count. Nothing without a seal is decided on or
executed.
"""

from __future__ import annotations

import hmac
import json
from collections.abc import Mapping, Sequence
from dataclasses import asdict, dataclass
from datetime import datetime
from typing import TYPE_CHECKING, Literal

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.contract.writes import OutgoingWrite, serialize_write
from interlock.core.clock import format_stored_time
from interlock.core.errors import PolicyDenied
from interlock.core.formats.canonical_json import Digest, encode_canonical_json
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.policy.change_rules import Channel
from interlock.core.strict_model import defer_type_adapter

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

DecisionVerdict = Literal["approve", "deny"]


@dataclass(frozen=True)
class Approver:
    """A person who wants to decide on a change, with their login details and the channel that they use.

    `login_at` is the time at which they last authenticated.
    """

    principal: ResolvedPrincipal
    login_at: datetime | None
    acr: str
    channel: Channel


@dataclass(frozen=True)
class Decision:
    """One person's decision on one proposal.

    `alias` is the id that the person signed in with. It is stored because the mapping from ids to people may
    be corrected later. `groups` are the groups of their login that `policy.access.approve` names.
    """

    change: str
    digest: str
    principal: str
    verdict: DecisionVerdict
    reason: str
    at: datetime
    channel: Channel
    login_at: datetime | None
    acr: str
    alias: str = ""
    v: int = 1
    groups: tuple[str, ...] = ()
    night_alert: str = ""
    """The alert under which a requester approved alone, by the night rule. Empty for any other decision."""

    def to_canonical_json(self) -> bytes:
        """Return the decision as the canonical JSON bytes that are signed."""
        return encode_canonical_json(self.to_json())

    def to_json(self) -> dict[str, JsonValue]:
        """Return the decision in the JSON form in which it is stored."""
        document = asdict(self)
        if groups := document.pop("groups"):
            document["groups"] = list(groups)
        if not self.night_alert:
            del document["night_alert"]
        return document | {
            "at": format_stored_time(self.at),
            "login_at": format_stored_time(self.login_at) if self.login_at else None,
        }


@dataclass(frozen=True)
class SignedDecision:
    """A stored decision with its signature.

    Do not trust its content until `Signer.verify_decision` has accepted it.
    """

    body: bytes
    signature: str


SEAL_FIELD = "seal"
SealKind = Literal["card", "plan"]
_DECISION_ADAPTER: TypeAdapter[Decision] = defer_type_adapter(Decision)


def parse_unverified_decision(signed_decision: SignedDecision) -> Decision:
    """Parse a stored decision without verifying its signature.

    Use this only to display a decision where the key is not available. Never act on the result.
    """
    return _DECISION_ADAPTER.validate_python(json.loads(signed_decision.body))


def _build_seal_payload(seal_kind: SealKind, change_id: str, digest: str, body: JsonValue) -> bytes:
    return encode_canonical_json({"sealed": seal_kind, "change": change_id, "digest": digest, "body": body})


class Signer:
    """Signs decisions, seals (signs) the card and plan of a proposal, and verifies these signatures."""

    def __init__(self, key: Ed25519PrivateKey) -> None:
        self._key = key

    def sign_decision(self, decision: Decision) -> SignedDecision:
        """Return the decision together with its signature."""
        body = decision.to_canonical_json()
        return SignedDecision(body, self._key.sign(body).hex())

    def verify_decision(self, signed_decision: SignedDecision) -> Decision:
        """Verify the signature of a stored decision and return the parsed decision.

        Raises PolicyDenied if the signature is invalid.
        """
        from cryptography.exceptions import InvalidSignature

        try:
            self._key.public_key().verify(bytes.fromhex(signed_decision.signature), signed_decision.body)
            return _DECISION_ADAPTER.validate_python(json.loads(signed_decision.body))
        except InvalidSignature, ValueError:
            raise PolicyDenied("a decision on this change was not made here", rule="signature") from None

    def compute_write_digest(self, nonce: str, write: OutgoingWrite) -> Digest:
        """Return the digest by which the proposal with this nonce signs a write.

        A write may hold secrets. The digest is keyed, so a reader of the database cannot test guesses with it.
        """
        digest_key = hmac.digest(self._key.private_bytes_raw(), b"interlock write digest", "sha256")
        payload = encode_canonical_json([nonce, serialize_write(write)])
        return Digest(hmac.digest(digest_key, payload, "sha256").hex())

    def create_seal(self, seal_kind: SealKind, change_id: str, digest: str, body: JsonValue) -> str:
        """Return a signature that binds a card or plan, built by the approvals side, to one proposal."""
        return self._key.sign(_build_seal_payload(seal_kind, change_id, digest, body)).hex()

    def verify_seal(
        self, seal_kind: SealKind, change_id: str, digest: str, body: JsonValue, seal: JsonValue
    ) -> None:
        """Verify that `seal` was created with this key for this card or plan.

        Raises PolicyDenied otherwise.
        """
        from cryptography.exceptions import InvalidSignature

        try:
            signature = bytes.fromhex(str(seal))
            self._key.public_key().verify(signature, _build_seal_payload(seal_kind, change_id, digest, body))
        except InvalidSignature, ValueError:
            raise PolicyDenied(
                f"the {seal_kind} of this change was not made here", rule="signature"
            ) from None

    def seal_card(self, change_id: str, digest: str, card: Mapping[str, JsonValue]) -> dict[str, JsonValue]:
        """Return an approval card with an added signature that covers the card and the proposal's digest."""
        return {**card, SEAL_FIELD: self.create_seal("card", change_id, digest, dict(card))}

    def verify_card_seal(
        self, change_id: str, digest: str, stored_card: Mapping[str, JsonValue] | None
    ) -> None:
        """Verify that the proposal and its stored card were sealed together with this key.

        Raises PolicyDenied otherwise.
        """
        card = dict(stored_card or {})
        self.verify_seal("card", change_id, digest, card, card.pop(SEAL_FIELD, None))

    def verify_all_decisions(
        self, signed_decisions: Sequence[SignedDecision], change_id: str, digest: str
    ) -> tuple[Decision, ...]:
        """Verify and return the decisions on one proposal.

        Raises PolicyDenied if any decision is forged or belongs to another proposal. That means someone
        tampered with the database, so nothing may run.
        """
        decisions = tuple(self.verify_decision(signed_decision) for signed_decision in signed_decisions)
        if any((decision.change, decision.digest) != (change_id, digest) for decision in decisions):
            raise PolicyDenied("a decision belongs to another proposal", rule="signature")
        return decisions
