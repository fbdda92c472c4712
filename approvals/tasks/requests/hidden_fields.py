"""Lets a request's Job notice a change in the fields that the card hides or shortens.

Threat: a digest of a hidden value confirms guesses of it. Mechanism: the digest is slow, and each request has a random
key, which only the stored request and its Job hold. Whoever can read one of those directly can still test guesses,
unless the team gives the chat's service and the Job a shared key as well.
"""

from __future__ import annotations

import hashlib
import json
import secrets
from collections.abc import Mapping

from pydantic import Field

from interlock.core.errors import BadInput
from interlock.core.strict_model import StrictModel

SHARED_KEY_VARIABLE = "REQUEST_DIGEST_KEY"


class FieldDigest(StrictModel):
    """The keyed digest of all fields of a target. The redactor masks the key by its name."""

    secret_key: str = Field(pattern=r"^[0-9a-f]{64}$", repr=False)
    digest: str = Field(pattern=r"^[0-9a-f]{64}$")
    has_shared_key: bool

    @classmethod
    def from_fields(cls, fields: Mapping[str, str], environment: Mapping[str, str]) -> FieldDigest:
        secret_key = secrets.token_hex(32)
        shared_key = environment.get(SHARED_KEY_VARIABLE, "").strip()
        digest = _compute_keyed_digest(fields, secret_key + shared_key)
        return cls(secret_key=secret_key, digest=digest, has_shared_key=bool(shared_key))

    def build_job_values(self) -> dict[str, str]:
        return {
            "seen_secret_key": self.secret_key,
            "seen_digest": self.digest,
            "seen_shared": str(int(self.has_shared_key)),
        }


def require_unchanged_fields(fields: Mapping[str, str], job_environment: Mapping[str, str]) -> None:
    """Raise BadInput if the Job has a digest, and the fields do not match it."""
    if "PARAM_SEEN_DIGEST" not in job_environment:
        return
    key = job_environment["PARAM_SEEN_SECRET_KEY"]
    problem = "a hidden or long field of the target has changed"
    if job_environment["PARAM_SEEN_SHARED"] == "1":
        key += job_environment.get(SHARED_KEY_VARIABLE, "").strip()
        problem += f", or the task's Secret lacks the {SHARED_KEY_VARIABLE} of the chat's service"
    if _compute_keyed_digest(fields, key) != job_environment["PARAM_SEEN_DIGEST"]:
        raise BadInput(f"{problem}; request it again")


def _compute_keyed_digest(fields: Mapping[str, str], key: str) -> str:
    document = json.dumps(dict(fields), sort_keys=True)
    # These costs take 16 MiB, which fits the Job's memory.
    return hashlib.scrypt(key.encode(), salt=document.encode(), n=2**14, r=8, p=1, dklen=32).hex()
