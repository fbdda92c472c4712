"""OIDC tokens checked: signature by the issuer's present keys, issuer, audience, times, and how fresh the login is.

Threat: forged, replayed-elsewhere, unsigned or endless tokens. Mechanism: algorithms pinned by the settings, keys from
the issuer's JWKS only, every claim essential. Guarantee: no token without exp, iat, iss, aud and sub passes, whatever
its header says. An unknown key id makes the keys be read again, at most every half minute.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.clock import Clock
from interlock.core.errors import Unauthenticated
from interlock.core.identity.keys import Fetch, IssuerKeys, JwtHeader
from interlock.core.identity.principal import Principal
from interlock.core.identity.settings import OidcSettings

if TYPE_CHECKING:
    from joserfc.jwk import Key
    from joserfc.jwt import Token

MAX_TOKEN = 16_384


@dataclass(frozen=True)
class Claims:
    """A token that holds. `auth_time` is when the person last proved who they are, seconds since 1970."""

    subject: str
    groups: tuple[str, ...]
    expires: int
    auth_time: int | None
    acr: str
    raw: Mapping[str, JsonValue]

    @property
    def delegated(self) -> bool:
        """Whether this is an access token (RFC 9068), which a client of the person holds, and no proof of a login."""
        return "scope" in self.raw or "scp" in self.raw

    def principal(self, surface: str) -> Principal:
        """The principal; its groups are claims, good for reading only."""
        return Principal(f"oidc:{self.subject}", groups=self.groups, surface=surface)


class Issuer:
    """One identity provider."""

    def __init__(self, settings: OidcSettings, fetch: Fetch, clock: Clock) -> None:
        self._settings = settings
        self._keys = IssuerKeys(settings, fetch, clock)
        self._clock = clock

    def verified(self, token: str) -> Claims:
        """The claims of a token that holds.

        Raises:
            Unauthenticated: saying what does not hold.
            Unreachable: when the issuer's keys cannot be read and none are known.
        """
        from joserfc import jwt
        from joserfc.errors import JoseError

        if len(token) > MAX_TOKEN:
            raise Unauthenticated("the token is too long")
        want = self._settings
        try:
            read = self._signed(token)
            jwt.JWTClaimsRegistry(
                now=lambda: int(self._clock.now().timestamp()),
                leeway=want.leeway_seconds,
                iss={"essential": True, "value": want.issuer},
                aud={"essential": True, "value": want.audience},
                exp={"essential": True},
                iat={"essential": True},
                sub={"essential": True},
            ).validate(read.claims)
        except JoseError as error:
            raise Unauthenticated(f"the token does not hold: {_why(error)}", hint="sign in again") from None
        except (ValueError, TypeError, KeyError):
            raise Unauthenticated("the token cannot be read", hint="sign in again") from None
        _check_required(read.claims, want)
        return _claims(read.claims, want)

    def _signed(self, token: str) -> Token:
        """The token, verified by one of the issuer's keys."""
        from joserfc.errors import BadSignatureError

        header = _header(token)
        try:
            return self._decoded(token, self._keys.fitting(header))
        except BadSignatureError:
            return self._decoded(token, self._keys.fitting(header, none_held=True))

    def _decoded(self, token: str, keys: list[Key]) -> Token:
        from joserfc import jwt
        from joserfc.errors import BadSignatureError

        for key in keys[:-1]:
            with suppress(BadSignatureError):
                return jwt.decode(token, key, algorithms=list(self._settings.algorithms))
        return jwt.decode(token, keys[-1], algorithms=list(self._settings.algorithms))

    def keys(self) -> int:
        """How many keys it has, read now.

        Raises:
            Unreachable: when they cannot be read.
            Unauthenticated: when it says that it is another issuer.
        """
        return self._keys.count()

    def check_fresh(self, claims: Claims, within: timedelta, *, acr: str = "") -> None:
        """Step-up: the login itself must be recent, and of the wanted strength.

        Raises:
            Unauthenticated: when it is not, or the token does not say.
        """
        if claims.auth_time is None:
            raise Unauthenticated(
                "the token does not say when you signed in", hint="the issuer must send auth_time"
            )
        age = int(self._clock.now().timestamp()) - claims.auth_time
        if age > within.total_seconds() or age < -self._settings.leeway_seconds:
            raise Unauthenticated("the login is not fresh enough for this", hint="sign in again")
        if acr and claims.acr != acr:
            raise Unauthenticated(
                f"this needs a login of strength {acr!r}", hint="sign in with your second factor"
            )


def _header(token: str) -> JwtHeader:
    from joserfc.util import urlsafe_b64decode

    try:
        said = json.loads(urlsafe_b64decode(token.split(".", 1)[0].encode()))
        alg, kid = said["alg"], said.get("kid")
    except (ValueError, KeyError, TypeError, AttributeError, RecursionError):
        raise Unauthenticated("the token's header cannot be read") from None
    if not isinstance(alg, str) or not isinstance(kid, str | None):
        raise Unauthenticated("the token's header cannot be read")
    return JwtHeader(alg, kid)


def _check_required(said: Mapping[str, JsonValue], want: OidcSettings) -> None:
    """Refuse who has an account at the provider and does not belong to us."""
    for name, value in want.required_claims.items():
        if said.get(name) != value:
            raise Unauthenticated(
                f"the token's {name} is not the one that this service wants",
                hint="sign in with your account of the organisation",
            )


def _groups(said: Mapping[str, JsonValue], claim: str) -> tuple[str, ...]:
    """The groups that a token claims.

    Entra ID leaves them out of a token when they are too many (over 200), and names a place to ask instead. Without them
    a rule that forbids something to a group would not hold, so such a token is refused.
    """
    groups, elsewhere = said.get(claim), said.get("_claim_names")
    if isinstance(groups, list):
        return tuple(group for group in groups if isinstance(group, str))
    overage = isinstance(elsewhere, dict) and claim in elsewhere
    if overage or (claim == "groups" and said.get("hasgroups")):
        raise Unauthenticated(
            "you are in more groups than the identity provider puts into a token",
            hint="let it send only the groups assigned to this application, or set identity.oidc.groups_claim to roles",
        )
    return ()


def _claims(said: Mapping[str, JsonValue], want: OidcSettings) -> Claims:
    subject = said.get(want.subject_claim)
    if not isinstance(subject, str) or not subject:
        raise Unauthenticated(f"the token has no {want.subject_claim}")
    auth_time = said.get("auth_time")
    return Claims(
        subject=subject,
        groups=_groups(said, want.groups_claim),
        expires=_number(said["exp"]),
        auth_time=_number(auth_time) if auth_time is not None else None,
        acr=str(said.get("acr") or ""),
        raw=said,
    )


def _number(value: JsonValue) -> int:
    if isinstance(value, bool) or not isinstance(value, int | float):
        raise Unauthenticated("the token has a time that is no number")
    return int(value)


def _why(error: Exception) -> str:
    # The library's words name the claim, never its value.
    words = " ".join(type(error).__name__.removesuffix("Error").split("_"))
    claim = getattr(error, "claim", "")
    return f"{words} {claim}".strip()
