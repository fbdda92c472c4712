"""Translates the scopes in a token of the identity provider to Interlock's own."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any, Literal

from interlock.core.identity.oidc import Claims

OAuthScope = Literal["read", "request"]


def resolve_oauth_scopes(claims: Claims, names: Mapping[OAuthScope, str]) -> frozenset[OAuthScope]:
    """Return the scopes that the token carries. `names` has the provider's name for each."""
    token_scopes = _parse_scope_claims(claims.raw)
    return frozenset(scope for scope, name in names.items() if token_scopes & _list_scope_spellings(name))


def _list_scope_spellings(name: str) -> set[str]:
    """Entra ID is asked for `APPLICATION_URI/read`, and issues `read` in a token for that application."""
    return {name, name.rpartition("/")[2]} if "://" in name else {name}


def _parse_scope_claims(claims: Mapping[str, Any]) -> set[str]:
    """Return a token's scopes from the `scope` claim (RFC 9068) and from `scp`, which some providers use
    instead.
    """
    scopes: set[str] = set()
    for claim_name in ("scope", "scp"):
        claim = claims.get(claim_name)
        if isinstance(claim, str):
            scopes |= set(claim.split())
        elif isinstance(claim, list):
            scopes |= {scope for scope in claim if isinstance(scope, str)}
    return scopes
