"""The tokens of `identity.tokens`. They come from a Secret, so no database row can create or revoke one."""

from __future__ import annotations

import hashlib
import hmac
from collections.abc import Mapping
from dataclasses import dataclass, field

from interlock.core.errors import BadInput
from interlock.core.identity.settings import TokenSettings
from interlock.core.principal import Principal


@dataclass(frozen=True)
class SuppliedToken:
    """A token from the settings, with its principal and scopes. `digest` is the SHA-256 of the token's text."""

    principal: Principal
    scopes: frozenset[str]
    digest: bytes = field(repr=False)

    @property
    def id(self) -> str:
        """A name that changes with the token's text or rights. It has too little of the digest to find the text."""
        return " ".join([self.principal.id, *sorted(self.scopes), self.digest[:3].hex()])


def load_supplied_tokens(tokens: Mapping[str, TokenSettings]) -> tuple[SuppliedToken, ...]:
    """Build the tokens that the settings define.

    Raises BadInput if two tokens have the same text.
    """
    supplied = tuple(
        SuppliedToken(
            Principal(
                f"{'token' if token_settings.kind == 'person' else 'svc'}:{name}",
                token_settings.kind,
                surface="http",
            ),
            frozenset(token_settings.scopes),
            _hash_token(token_settings.token.get_secret_value()),
        )
        for name, token_settings in tokens.items()
    )
    if len({token.digest for token in supplied}) < len(supplied):
        raise BadInput("two of identity.tokens have the same text", hint="give each one its own")
    return supplied


def find_token(tokens: tuple[SuppliedToken, ...], text: str) -> SuppliedToken | None:
    """Return the token with this text, or None. The comparison takes constant time."""
    presented_digest = _hash_token(text)
    return next((token for token in tokens if hmac.compare_digest(token.digest, presented_digest)), None)


def _hash_token(text: str) -> bytes:
    return hashlib.sha256(text.encode(errors="replace")).digest()
