"""Creates and verifies signed checkpoints.

A checkpoint stores the length and last hash of the audit chain in a second location.

Threat: someone who controls the database removes the end of the chain or rewrites all of it.

Mechanism: an Ed25519 signature covers the size, the last hash and the time. This follows the signed tree head
of a transparency log (RFC 6962, section 3.5).

Guarantee: a shorter or different chain passes verification only if the attacker has both the key and every
checkpoint store. The last hash covers all earlier records, so checkpoints do not need to refer to each other.
"""

from __future__ import annotations

import json
from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING, Protocol

from pydantic import JsonValue

from interlock.core.audit.chain import Record
from interlock.core.clock import Clock
from interlock.core.errors import BadInput, InterlockError
from interlock.core.formats.canonical_json import encode_canonical_json

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey, Ed25519PublicKey


@dataclass(frozen=True)
class Checkpoint:
    """A signed statement that the chain had `size` records at time `at`, and that the hash of the last one
    was `head`.
    """

    size: int
    head: str
    at: str
    key: str
    signature: str

    def to_json_line(self) -> str:
        """Return the checkpoint as one line of JSON."""
        return json.dumps(self.__dict__, sort_keys=True, separators=(",", ":"))


class CheckpointStore(Protocol):
    """A location that stores checkpoints separately from the audit chain."""

    name: str

    def save_checkpoint(self, checkpoint: Checkpoint) -> None:
        """Store a checkpoint durably.

        Raises Unreachable or another InterlockError if it could not be stored.
        """

    def list_checkpoints(self) -> list[Checkpoint]:
        """Return all stored checkpoints, oldest first.

        Raises Unreachable if the store does not respond. Raises NotServed if the store is write-only.
        """


class Sealer:
    """Signs a checkpoint every `records_per_checkpoint` records and saves it in every checkpoint store."""

    def __init__(
        self,
        key: Ed25519PrivateKey | None,
        checkpoint_stores: Sequence[CheckpointStore],
        clock: Clock,
        *,
        records_per_checkpoint: int = 100,
    ) -> None:
        self._key = key
        self._checkpoint_stores = tuple(checkpoint_stores)
        self._clock = clock
        self._records_per_checkpoint = records_per_checkpoint
        self.problems: list[str] = []

    def create_checkpoint_if_due(self, record: Record) -> None:
        """Create a checkpoint if the record's number is a multiple of `records_per_checkpoint`.

        Call this after each record. The failure of a checkpoint store is added to `problems` and is never
        raised.
        """
        if record.seq % self._records_per_checkpoint == 0:
            self.create_checkpoint(record.seq, record.hash)

    def create_checkpoint(self, size: int, head_hash: str) -> Checkpoint | None:
        """Sign and store a checkpoint for a chain of `size` records that ends in `head_hash`.

        Return None if there is no key or no store accepted the checkpoint.
        """
        if self._key is None:
            self.problems.append("there is no key to seal with")
            return None
        checkpoint, was_stored = self._build_signed_checkpoint(self._key, size, head_hash), False
        for checkpoint_store in self._checkpoint_stores:
            try:
                checkpoint_store.save_checkpoint(checkpoint)
                was_stored = True
            except InterlockError as error:
                self.problems.append(f"{checkpoint_store.name}: {error.message}")
        return checkpoint if was_stored else None

    def _build_signed_checkpoint(self, key: Ed25519PrivateKey, size: int, head_hash: str) -> Checkpoint:
        from interlock.core.audit.keys import compute_key_id

        unsigned_checkpoint = Checkpoint(
            size, head_hash, self._clock.now().isoformat(), compute_key_id(key.public_key()), ""
        )
        return replace(
            unsigned_checkpoint, signature=key.sign(_build_signature_payload(unsigned_checkpoint)).hex()
        )


def verify_checkpoint_signatures(
    checkpoints: Sequence[Checkpoint], public_key: Ed25519PublicKey
) -> list[Checkpoint]:
    """Verify the signature of each checkpoint, and return the checkpoints sorted by size.

    Raises InterlockError, which names the first invalid checkpoint.
    """
    from cryptography.exceptions import InvalidSignature

    for number, checkpoint in enumerate(checkpoints, start=1):
        try:
            public_key.verify(bytes.fromhex(checkpoint.signature), _build_signature_payload(checkpoint))
        except InvalidSignature, ValueError, BadInput:
            raise InterlockError(
                f"checkpoint {number} ({checkpoint.at}) is not signed by the audit's key",
                hint="if the key was replaced, verify older checkpoints with the older public key",
            ) from None
    return sorted(checkpoints, key=lambda checkpoint: (checkpoint.size, checkpoint.at))


def parse_checkpoint(line: str, location: str) -> Checkpoint:
    """Parse a checkpoint from one line of JSON.

    Raises InterlockError, which names `location`, if the line is not a checkpoint.
    """
    try:
        document: dict[str, JsonValue] = json.loads(line)
        size = document["size"]
        if not isinstance(size, int):
            raise ValueError("size")
        text_fields = {
            field_name: str(document[field_name]) for field_name in ("head", "at", "key", "signature")
        }
        return Checkpoint(size=size, **text_fields)
    except ValueError, KeyError, TypeError:
        raise InterlockError(f"{location} is not a checkpoint") from None


def _build_signature_payload(checkpoint: Checkpoint) -> bytes:
    signed_fields: dict[str, JsonValue] = {
        field_name: field_value
        for field_name, field_value in checkpoint.__dict__.items()
        if field_name != "signature"
    }
    return b"interlock-checkpoint-v1\n" + encode_canonical_json(signed_fields)
