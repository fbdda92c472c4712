"""Verifies OIDC tokens: the signature against the issuer's current keys, the issuer, the audience, the
timestamps and the age of the login.

Threat: a token is forged, replayed from another service, unsigned or without an expiry.

Mechanism: the settings pin the algorithms, keys come only from the issuer's JWKS, and every checked claim is
required.

Guarantee: a token without exp, iat, iss, aud and sub is rejected, regardless of its header. An unknown key id
causes the keys to be fetched again, at most once every 30 seconds.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.clock import Clock
from interlock.core.errors import Unauthenticated
from interlock.core.identity.keys import IssuerKeys, JwtHeader, UrlFetcher
from interlock.core.identity.settings import OidcSettings
from interlock.core.principal import Principal

if TYPE_CHECKING:
    from joserfc.jwk import Key
    from joserfc.jwt import Token

MAX_TOKEN_LENGTH = 16_384


@dataclass(frozen=True)
class Claims:
    """The claims of a verified token.

    `auth_time` is when the person last authenticated, in seconds since 1970.
    """

    subject: str
    groups: tuple[str, ...]
    expires_at: int
    auth_time: int | None
    acr: str
    raw: Mapping[str, JsonValue]

    @property
    def is_access_token(self) -> bool:
        """Whether this is an access token (RFC 9068).

        The person's client holds such a token, so it does not prove a login.
        """
        return "scope" in self.raw or "scp" in self.raw

    @property
    def issued_at(self) -> datetime | None:
        """When the token was issued, or None if it does not say."""
        seconds = self.raw.get("iat")
        return datetime.fromtimestamp(seconds, UTC) if isinstance(seconds, int | float) else None

    def to_principal(self, surface: str) -> Principal:
        """Return the token's principal.

        Its groups come from the token's claims and are good only for read access.
        """
        return Principal(
            f"oidc:{self.subject}", groups=self.groups, surface=surface, groups_issued_at=self.issued_at
        )


class Issuer:
    """Verifies the tokens of one identity provider."""

    def __init__(self, settings: OidcSettings, fetch: UrlFetcher, clock: Clock) -> None:
        self._settings = settings
        self._keys = IssuerKeys(settings, fetch, clock)
        self._clock = clock

    def verify_token(self, token: str) -> Claims:
        """Verify a token and return its claims.

        Raises Unauthenticated, with the reason, if the token is invalid. Raises Unreachable if the issuer's
        keys cannot be fetched and none are cached.
        """
        from joserfc import jwt
        from joserfc.errors import JoseError

        if len(token) > MAX_TOKEN_LENGTH:
            raise Unauthenticated("the token is too long")
        settings = self._settings
        try:
            decoded_token = self._verify_token_signature(token)
            jwt.JWTClaimsRegistry(
                now=lambda: int(self._clock.now().timestamp()),
                leeway=settings.leeway_seconds,
                iss={"essential": True, "value": settings.issuer},
                aud={"essential": True, "value": settings.audience},
                exp={"essential": True},
                iat={"essential": True},
                sub={"essential": True},
            ).validate(decoded_token.claims)
        except JoseError as error:
            raise Unauthenticated(
                f"the token does not hold: {_describe_token_error(error)}", hint="sign in again"
            ) from None
        except ValueError, TypeError, KeyError:
            raise Unauthenticated("the token cannot be read", hint="sign in again") from None
        _validate_required_claims(decoded_token.claims, settings)
        return _parse_claims(decoded_token.claims, settings)

    def _verify_token_signature(self, token: str) -> Token:
        """Verify the token's signature with one of the issuer's keys and return the decoded token."""
        from joserfc.errors import BadSignatureError

        header = _parse_jwt_header(token)
        try:
            return self._decode_token_with_any_key(token, self._keys.find_candidate_keys(header))
        except BadSignatureError:
            return self._decode_token_with_any_key(
                token, self._keys.find_candidate_keys(header, verification_failed=True)
            )

    def _decode_token_with_any_key(self, token: str, keys: list[Key]) -> Token:
        from joserfc import jwt
        from joserfc.errors import BadSignatureError

        for key in keys[:-1]:
            with suppress(BadSignatureError):
                return jwt.decode(token, key, algorithms=list(self._settings.algorithms))
        return jwt.decode(token, keys[-1], algorithms=list(self._settings.algorithms))

    def fetch_key_count(self) -> int:
        """Fetch the issuer's keys now and return their number.

        Raises Unreachable if they cannot be fetched. Raises Unauthenticated if the provider identifies itself
        as a different issuer.
        """
        return self._keys.fetch_and_count_keys()


def _parse_jwt_header(token: str) -> JwtHeader:
    from joserfc.util import urlsafe_b64decode

    try:
        raw_header = json.loads(urlsafe_b64decode(token.split(".", 1)[0].encode()))
        alg, kid = raw_header["alg"], raw_header.get("kid")
    except ValueError, KeyError, TypeError, AttributeError, RecursionError:
        raise Unauthenticated("the token's header cannot be read") from None
    if not isinstance(alg, str) or not isinstance(kid, str | None):
        raise Unauthenticated("the token's header cannot be read")
    return JwtHeader(alg, kid)


def _validate_required_claims(raw_claims: Mapping[str, JsonValue], settings: OidcSettings) -> None:
    """Raise Unauthenticated unless the token has every claim in `required_claims` with its value.

    This rejects a user who has an account at the provider but does not belong to our organization.
    """
    for name, value in settings.required_claims.items():
        if raw_claims.get(name) != value:
            raise Unauthenticated(
                f"the token's {name} is not the one that this service wants",
                hint="sign in with your account of the organisation",
            )


def _parse_groups_claim(raw_claims: Mapping[str, JsonValue], claim: str) -> tuple[str, ...]:
    """Return the groups that a token claims.

    Entra ID omits the groups from a token when there are more than 200, and says where to fetch them instead.
    Such a token is rejected, because a rule that forbids something to a group could not be enforced without
    them.
    """
    groups, distributed_claims = raw_claims.get(claim), raw_claims.get("_claim_names")
    if isinstance(groups, list):
        return tuple(group for group in groups if isinstance(group, str))
    has_overage = isinstance(distributed_claims, dict) and claim in distributed_claims
    if has_overage or (claim == "groups" and raw_claims.get("hasgroups")):
        raise Unauthenticated(
            "you are in more groups than the identity provider puts into a token",
            hint="let it send only the groups assigned to this application, or set identity.oidc.groups_claim to roles",
        )
    return ()


def _parse_claims(raw_claims: Mapping[str, JsonValue], settings: OidcSettings) -> Claims:
    subject = raw_claims.get(settings.subject_claim)
    if not isinstance(subject, str) or not subject:
        raise Unauthenticated(f"the token has no {settings.subject_claim}")
    auth_time = raw_claims.get("auth_time")
    return Claims(
        subject=subject,
        groups=_parse_groups_claim(raw_claims, settings.groups_claim),
        expires_at=_parse_timestamp_claim(raw_claims["exp"]),
        auth_time=_parse_timestamp_claim(auth_time) if auth_time is not None else None,
        acr=str(raw_claims.get("acr") or ""),
        raw=raw_claims,
    )


def _parse_timestamp_claim(value: JsonValue) -> int:
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise Unauthenticated("the token has a time that is no number")
    return int(value)


def _describe_token_error(error: Exception) -> str:
    # The library's error names the claim, never its value.
    error_name = " ".join(type(error).__name__.removesuffix("Error").split("_"))
    claim = getattr(error, "claim", "")
    return f"{error_name} {claim}".strip()
