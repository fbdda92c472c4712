"""Signs and verifies policy bundles. A signature approves replacing one specific bundle with another.

Threat: one person widens permissions, or restores an older, wider bundle that was once signed.

Mechanism: an Ed25519 signature covers the digests of the new bundle and of the one it replaces. The trusted
keys come from the settings, not from the bundle.

Guarantee: a signature is not valid for any other change.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import asdict, dataclass
from pathlib import Path
from typing import TYPE_CHECKING

from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file
from interlock.core.policy.bundle import SIGNATURES_FILE

if TYPE_CHECKING:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey

NO_PREVIOUS_DIGEST = "none"
"""Used as the replaced digest when no bundle has been active yet."""


@dataclass(frozen=True)
class Signature:
    """One entry of `signatures.json`."""

    by: str
    digest: str
    replaces: str
    signature: str


def sign_policy_bundle(key: Ed25519PrivateKey, signer: str, digest: str, replaced_digest: str) -> Signature:
    """Sign the replacement of the bundle `replaced_digest` with the bundle `digest`."""
    return Signature(
        signer, digest, replaced_digest, key.sign(_build_message_to_sign(digest, replaced_digest)).hex()
    )


def save_bundle_signature(folder: Path, signature: Signature) -> None:
    """Add a signature to the bundle, replacing any older signature by the same person."""
    other_signatures = [
        existing for existing in read_bundle_signatures(folder) if existing.by != signature.by
    ]
    file = folder / SIGNATURES_FILE
    temp_file = file.with_suffix(".new")
    temp_file.write_text(
        json.dumps([asdict(saved_signature) for saved_signature in (*other_signatures, signature)], indent=2)
        + "\n"
    )
    temp_file.replace(file)


def read_bundle_signatures(folder: Path) -> list[Signature]:
    """Read the bundle's signatures without verifying them.

    Raises BadInput if the file is not a valid list of signatures.
    """
    file = folder / SIGNATURES_FILE
    if not file.exists():
        return []
    try:
        raw_signatures = json.loads(read_text_file(file, "signatures"))
        return [
            Signature(**{field_name: str(field_value) for field_name, field_value in raw_signature.items()})
            for raw_signature in raw_signatures
        ]
    except BadInput, ValueError, TypeError, AttributeError, RecursionError:
        raise BadInput(
            f"{file} is not a list of signatures", hint="remove it and sign again: interlock policy sign"
        ) from None


def find_verified_signers(
    folder: Path, digest: str, replaced_digest: str, trusted_keys: Mapping[str, str]
) -> frozenset[str]:
    """Return the trusted people who validly signed replacing the active bundle with this bundle.

    Names that share a key count as one person.

    `folder` holds the bundle, and `digest` is its digest. `replaced_digest` is the digest of the active
    bundle, or `NO_PREVIOUS_DIGEST`. `trusted_keys` maps each person to their public key, as PEM text or a
    file path.
    """
    signers_by_key: dict[bytes, str] = {}
    for signature in read_bundle_signatures(folder):
        if (
            signature.digest == digest
            and signature.replaces == replaced_digest
            and signature.by in trusted_keys
        ):
            public_key = _verify_signature(signature, trusted_keys[signature.by])
            if public_key is not None:
                signers_by_key[public_key] = signature.by  # Two names that share a key count as one person.
    return frozenset(signers_by_key.values())


def _verify_signature(signature: Signature, trusted_key: str) -> bytes | None:
    from cryptography.exceptions import InvalidSignature
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat

    from interlock.core.audit.keys import parse_public_key_pem

    is_inline_pem = trusted_key.lstrip().startswith("-----BEGIN")
    pem = trusted_key if is_inline_pem else read_text_file(Path(trusted_key), f"the key of {signature.by},")
    key = parse_public_key_pem(pem.encode())
    try:
        key.verify(
            bytes.fromhex(signature.signature), _build_message_to_sign(signature.digest, signature.replaces)
        )
    except InvalidSignature, ValueError:
        return None
    return key.public_bytes(Encoding.Raw, PublicFormat.Raw)


def _build_message_to_sign(digest: str, replaced_digest: str) -> bytes:
    return f"interlock-policy-v1\n{replaced_digest}\n{digest}".encode()
