"""Defines the change request and the proposal that people sign.

A proposal is immutable and is identified by the SHA-256 digest of its canonical JSON.

Threat: the operation that runs differs from the one that was approved.

Mechanism: the digest covers the action, arguments, target, preconditions, diff, writes, harms, requesters, source,
policy, expiry, any end with its reverse writes, the returns that it cancels, and a nonce. Every later step is bound
to the digest.

Guarantee: a proposal whose bytes do not match its digest is rejected.
"""

from __future__ import annotations

import hashlib
import json
from collections.abc import Iterable, Mapping
from contextlib import suppress
from dataclasses import dataclass, field, fields, is_dataclass, replace
from datetime import datetime, timedelta
from functools import lru_cache

from pydantic import JsonValue, TypeAdapter

from interlock.approvals.contract.model import Preconditions, PreviewSource, Risk, Target
from interlock.approvals.gate.reversal import Reversal
from interlock.core.assessment.bounds import BoundChange
from interlock.core.clock import format_stored_time
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.canonical_json import Digest, compute_json_digest, encode_canonical_json
from interlock.core.policy.change_rules import ImpliedAction
from interlock.core.policy.night_rule import NightEffect
from interlock.core.policy.restricted_text import RestrictedText
from interlock.core.policy.source_access import KNOWLEDGE_TOOL, SourceAccess, SourcesByRepository
from interlock.core.strict_model import defer_type_adapter

DIGEST_MISMATCH_RULE = "digest"


@dataclass(frozen=True)
class ChangeRequest:
    """A request for a change, as it was submitted.

    `requesters` holds the canonical ids of everyone who contributed to the conversation. The first one made
    the request.

    `aliases` holds the ids that they signed in with, where those differ. The mapping from ids to people may
    be corrected later, and a canonical id may then belong to someone else.

    `automated` is true if no person made the request. `reason` is the requester's own text, redacted. It is
    always treated as data only.
    """

    action: str
    args: Mapping[str, JsonValue]
    requesters: tuple[str, ...]
    reason: str
    surface: str
    automated: bool = False
    break_glass: bool = False
    aliases: tuple[str, ...] = ()
    sources: tuple[SourceAccess, ...] = ()
    """Only readers of all these sources may request, see and approve the change."""
    requester_groups: tuple[str, ...] = ()
    """The groups of the requester's login, to check the `sources` again."""
    restricted_repositories: SourcesByRepository = field(default_factory=dict)
    """Only their readers see the lines that a card quotes. The preview decides which repository that is."""
    hides_details: bool = False
    """The requester may not read the change, so their conversation gets only its states."""
    own_aliases: tuple[str, ...] = ()
    """The further `requesters` that the surface knows as ids of the first, such as a Slack id found by e-mail address."""
    co_authors: tuple[str, ...] = ()
    """The further ids of those who typed, pressed or joined the request."""
    joined_change: str = ""
    """The equal change that this request joined."""
    joined_conversations: Mapping[str, str] = field(default_factory=dict)
    """The other conversations from which a request joined this one, each with the id of that request."""
    restricted_reason: RestrictedText | None = None
    """The reason, if it comes from a turn. `reason` then only says that it is hidden."""
    undoes: str = ""
    """The change that it claims to take back. `undo_links` checks that."""

    @property
    def requester(self) -> str:
        """The id of the principal who made the request."""
        return self.requesters[0]

    @property
    def authors(self) -> tuple[str, ...]:
        """The ids of those who typed, pressed or joined the request. Only they withdraw or hold it in chat."""
        return (*self.requesters[:1], *self.co_authors)

    def to_json(self) -> dict[str, JsonValue]:
        """Return the request in the JSON form in which it is stored."""
        return convert_dataclass_to_json(self)


@dataclass(frozen=True)
class End:
    """When a change goes back, the exact writes that take it back in their order, and the harms that those do."""

    at: datetime
    reversals: tuple[Reversal, ...]
    harms: tuple[Digest, ...]
    seconds: int = 0
    """The duration, if it counts from the run. `at` is then only the earliest end, and the claim records the real one."""
    deployers: tuple[Target, ...] = ()
    """The objects of Argo CD or Flux whose pause by another change it needs."""
    origin: str = ""
    """The change that wrote the fields. It stays the same when the end is moved."""
    origin_record: int = 0
    earlier_requesters: tuple[str, ...] = ()
    """The requesters of the changes that this one prolongs."""

    def start_duration(self, now: datetime) -> End:
        """Return the end of a change that runs now."""
        return (
            replace(self, at=now.replace(microsecond=0) + timedelta(seconds=self.seconds))
            if self.seconds
            else self
        )


@dataclass(frozen=True)
class CancelledField:
    """A field that `change` is to set back, and that a later change sets instead."""

    change: str
    origin: str
    """The change that wrote the field, as in `End`."""
    reversal: int
    """The number of the reversal that has the field."""
    target: Target
    path: str
    step: int
    """The later change's step that sets the field, or 0 if that change is a lone action."""
    is_written_back: bool = False
    """Whether the step writes the return's own signed value. Otherwise it sets the field for good."""


def list_lasting_fields(cancelled_fields: Iterable[CancelledField]) -> tuple[CancelledField, ...]:
    """Return those that are set for good. A field that is written back keeps nothing of a temporary change."""
    return tuple(entry for entry in cancelled_fields if not entry.is_written_back)


@dataclass(frozen=True)
class Proposal:
    """The exact description of a change that approvers sign."""

    id: str
    action: str
    args: Mapping[str, JsonValue]
    target: Target
    risk: Risk
    source: PreviewSource
    preconditions: Preconditions
    diff: Digest
    pods: int
    requesters: tuple[str, ...]
    automated: bool
    break_glass: bool
    owned: bool
    solo: bool
    policy: str
    record: int
    """The sequence number of the newest audit record when the proposal was created.

    The record of an executor claiming the proposal for execution can only come after that record.
    """
    made_at: datetime
    expires_at: datetime
    nonce: str
    v: int = 1
    implied_actions: tuple[ImpliedAction, ...] = ()
    min_quorum: int = 1
    step_count: int = 1
    harms: tuple[Digest, ...] = ()
    """The digests of the findings that made the change high risk."""
    night_effect: NightEffect = ""
    routine: bool = False
    """Whether the policy asks for fewer approvers, because the change is bounded growth or a return."""
    own_aliases: tuple[str, ...] = ()
    """As in `ChangeRequest`. Only the night rule reads them; they still cannot approve as another person."""
    earlier_authors: tuple[str, ...] = ()
    """The other people who requested an equal change in the day before. They cannot approve."""
    writes: tuple[Digest, ...] | None = None
    """The keyed digests of the writes that may be sent; of several steps, one for each. None up to 0.4.0."""
    bounds: tuple[BoundChange, ...] = ()
    """The sizes, limits and counts that it changes. Later changes are judged together with them."""
    other_targets: tuple[Target, ...] = ()
    """The objects that its tasks write. They are locked while it runs."""
    terms: str = ""
    """The digest of what the policy says about this change. Without it, any other policy ends the proposal."""
    undo_diff: str = ""
    """The digest of the difference that would exactly undo it, under `urgent_fixes`."""
    undo_quorum: int = 0
    """The quorum of the change that it exactly undoes, if that is lower than its own."""
    replaces_temporary: bool = False
    """Whether it overwrites a value that was to go back. Its undo then gets no lower quorum."""
    confined_to: tuple[str, ...] = ()
    """The namespaces that it writes or addresses, if one person may sign it alone because they are not production."""
    is_open_and_harmless: bool = False
    """Whether one person may sign it alone despite a high risk, because its namespaces are open and it has no harm."""
    end: End | None = None
    returns: str = ""
    """The change that this one takes back. That change's signatures are its authority."""
    keeps: str = ""
    """The change whose end this one replaces."""
    cancels: tuple[CancelledField, ...] = ()
    inherited_actions: tuple[ImpliedAction, ...] = ()
    """Those of `implied_actions` that come only from the changes in `cancels`. They bind the signers alone."""
    joiners: tuple[str, ...] = ()
    """The people who asked for the same later. They come from the sealed card, and are no part of the digest."""

    @property
    def is_capped(self) -> bool:
        """Whether hourly caps hold and count it. A return was counted with its change, and a keep writes nothing."""
        return not (self.returns or self.keeps)

    def to_canonical_json(self) -> bytes:
        """Return the proposal as the canonical JSON bytes that are stored and hashed."""
        return encode_canonical_json(convert_dataclass_to_json(self))

    @property
    def digest(self) -> Digest:
        """The SHA-256 digest that identifies the proposal."""
        return compute_json_digest(convert_dataclass_to_json(self))


_OMITTED_DEFAULTS: dict[str, JsonValue] = {
    "implied_actions": [],
    "min_quorum": 1,
    "step_count": 1,
    "harms": [],
    "night_effect": "",
    "routine": False,
    "sources": [],
    "requester_groups": [],
    "restricted_repositories": {},
    "hides_details": False,
    "own_aliases": [],
    "co_authors": [],
    "earlier_authors": [],
    "writes": None,
    "bounds": [],
    "other_targets": [],
    "terms": "",
    "undo_diff": "",
    "undo_quorum": 0,
    "replaces_temporary": False,
    "confined_to": [],
    "is_open_and_harmless": False,
    "end": None,
    "returns": "",
    "keeps": "",
    "cancels": [],
    "inherited_actions": [],
    "joined_change": "",
    "undoes": "",
    "restricted_reason": None,
    "joined_conversations": {},
}
_REQUEST_ADAPTER: TypeAdapter[ChangeRequest] = defer_type_adapter(ChangeRequest)
_PROPOSAL_ADAPTER: TypeAdapter[Proposal] = defer_type_adapter(Proposal)


def parse_stored_request(document: Mapping[str, JsonValue]) -> ChangeRequest:
    """Parse a change request from its stored JSON form.

    Raises BadInput if the document is not a valid request. Anyone who can insert rows can store any content.
    """
    try:
        return _REQUEST_ADAPTER.validate_python(document)
    except ValueError:
        raise BadInput("this row holds no request") from None


def parse_and_verify_proposal(document: bytes, expected_digest: str) -> Proposal:
    """Parse a stored proposal and verify it against the digest under which it was stored.

    Raises PolicyDenied if the bytes do not match the digest.
    """
    # The row may hold anything. Content that is nested too deeply, out of range or without a canonical form
    # is rejected.
    with suppress(ValueError, OverflowError, RecursionError, BadInput):
        proposal = _parse_canonical_proposal(document)
        if proposal and hashlib.sha256(document).hexdigest() == expected_digest:
            return proposal
    raise PolicyDenied(
        "the proposal is not what its digest names: somebody changed it", rule=DIGEST_MISMATCH_RULE
    )


@lru_cache(maxsize=128)
def _parse_canonical_proposal(document: bytes) -> Proposal | None:
    """Return None unless these are exactly the bytes that their proposal encodes to.

    The result is cached, because each return looks at the proposals of all the others.
    """
    proposal = _PROPOSAL_ADAPTER.validate_python(json.loads(document))
    return proposal if proposal.to_canonical_json() == document else None


def convert_dataclass_to_json(instance: ChangeRequest | Proposal) -> dict[str, JsonValue]:
    """Convert a request or proposal to a JSON object. Times are in UTC with microseconds."""
    document = _convert_fields(instance)
    document.pop("joiners", None)
    # Earlier releases signed proposals without these fields, and their digests must stay the same.
    for name, default in _OMITTED_DEFAULTS.items():
        if name in document and document[name] == default:
            del document[name]
    preconditions = document.get("preconditions")
    for name in ("unscaled", "effect", "parts", "changes_no_value"):
        if isinstance(preconditions, dict) and not preconditions[name]:
            del preconditions[name]
    return document


def _convert_fields(instance: object) -> dict[str, JsonValue]:
    if not is_dataclass(instance):
        raise TypeError(f"{type(instance).__name__} has no place in a proposal")
    document = {
        declared_field.name: _convert_to_json_value(getattr(instance, declared_field.name))
        for declared_field in fields(instance)
    }
    if document.get("tool") == KNOWLEDGE_TOOL:
        del document["tool"]  # Earlier releases stored a knowledge source without it.
    if isinstance(instance, CancelledField) and not instance.is_written_back:
        del document["is_written_back"]  # Earlier proposals were signed without it.
    return document


def _convert_to_json_value(value: object) -> JsonValue:
    match value:
        case str() | int() | float() | None:
            return value
        case list() | tuple():
            return [_convert_to_json_value(element) for element in value]
        case datetime():
            return format_stored_time(value)
        case Mapping():
            return {str(key): _convert_to_json_value(field_value) for key, field_value in value.items()}
    return _convert_fields(value)
