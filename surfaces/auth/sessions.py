"""Browser sessions.

After a login with the identity provider, a cookie signed with the server's key says who signed in, when, and
how strongly they authenticated. That cookie is a JWT (HS256) whose audience is this service's session, so
nothing else accepts it. It contains no token from the identity provider.

After a sign-in with a token from the settings, the cookie holds only an expiry time and an HMAC that binds it
to that token. A sign-out ends both kinds on the server (`sign_outs.py`).
"""

from __future__ import annotations

import hashlib
import hmac
import json
import secrets
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from functools import lru_cache, partial
from pathlib import Path
from typing import Any

from interlock.core.clock import Clock
from interlock.core.errors import BadInput, Unauthenticated
from interlock.core.identity.oidc import Claims
from interlock.core.identity.supplied_tokens import SuppliedToken
from interlock.core.key_files import GENERATE_KEY_HINT, read_key_file
from interlock.core.principal import Principal
from interlock.core.store import Store
from interlock.surfaces.auth.sign_outs import SignOuts
from interlock.surfaces.auth.stored_groups import load_groups, store_groups

SESSION_COOKIE = "interlock_session"
_AUDIENCE = "interlock-session"
_TOKEN_COOKIE_PREFIX = "token~"  # noqa: S105 - begins the cookie of a browser that signed in with a token
_KEY_BYTES = 32
_MAX_COOKIE_GROUP_BYTES = 1024
"""A browser keeps 4,096 bytes of a cookie, and nginx as many of all headers. A short list needs no database."""


@dataclass(frozen=True)
class Session:
    """The identity of a signed-in browser."""

    subject: str
    groups: tuple[str, ...]
    auth_time: int
    acr: str

    def to_principal(self) -> Principal:
        """Return the session's user as a principal."""
        login_at = datetime.fromtimestamp(self.auth_time, UTC)
        return Principal(f"oidc:{self.subject}", groups=self.groups, surface="web", groups_issued_at=login_at)


SOLO_SESSION = Session("solo", (), auth_time=0, acr="")
"""The session of the local user in solo mode. It proves no login."""


class Sessions:
    """Creates and verifies session cookies."""

    def __init__(
        self, key: bytes, clock: Clock, lifetime: timedelta, store: Store, sign_outs: SignOuts
    ) -> None:
        self._sign_outs = sign_outs
        self._store = store
        self._load_groups = lru_cache(maxsize=256)(partial(load_groups, store))
        self._key = key
        self._clock = clock
        self.lifetime = lifetime

    def create_login_cookie(self, claims: Claims) -> str:
        """Create the session cookie for a login that was just verified."""
        from joserfc import jwt
        from joserfc.jwk import OctKey

        now = int(self._clock.now().timestamp())
        expires_at = now + int(self.lifetime.total_seconds())
        payload = {
            "aud": _AUDIENCE,
            "sub": claims.subject,
            "auth_time": claims.auth_time
            or 0,  # without auth_time, the session can read but never counts as a fresh login
            "acr": claims.acr,
            "iat": now,
            "exp": expires_at,
            "jti": secrets.token_hex(8),
            "sign_out": self._sign_outs.read_mark(claims.to_principal("").id),
        }
        if len(json.dumps(claims.groups)) <= _MAX_COOKIE_GROUP_BYTES:
            payload["groups"] = list(claims.groups)
        else:
            payload["stored_groups"] = store_groups(
                self._store, claims.groups, now=now, expires_at=expires_at
            )
        return jwt.encode({"alg": "HS256"}, payload, OctKey.import_key(self._key))

    def create_token_cookie(self, token: SuppliedToken) -> str:
        """Create the session cookie for a browser that presented a token.

        The cookie becomes invalid when the token is changed.
        """
        expires_at = str(int((self._clock.now() + self.lifetime).timestamp()))
        return f"{_TOKEN_COOKIE_PREFIX}{expires_at}~{self._compute_token_mac(token, expires_at)}"

    def find_token_for_cookie(self, cookie: str, tokens: tuple[SuppliedToken, ...]) -> SuppliedToken | None:
        """Return the token that a cookie represents, or None if the cookie is from a login.

        Raises Unauthenticated if the cookie is invalid or expired.
        """
        if not cookie.startswith(_TOKEN_COOKIE_PREFIX):
            return None
        token, expires_at = self._verify_token_cookie(cookie, tokens)
        self._require_unexpired(expires_at)
        return token

    def end_sessions(self, cookie: str, tokens: tuple[SuppliedToken, ...]) -> str:
        """End all sessions of the cookie's owner, and return their id. Return '' for an invalid cookie.

        An expired cookie counts, because its owner may still have a session in the other service.
        """
        try:
            if cookie.startswith(_TOKEN_COOKIE_PREFIX):
                principal_id = self._verify_token_cookie(cookie, tokens)[0].principal.id
            else:
                principal_id = f"oidc:{self._verify_login_cookie(cookie)['sub']}"
        except Unauthenticated:
            return ""
        self._sign_outs.end_sessions(principal_id)
        return principal_id

    def _verify_token_cookie(
        self, cookie: str, tokens: tuple[SuppliedToken, ...]
    ) -> tuple[SuppliedToken, int]:
        expires_at, _, mac = cookie.removeprefix(_TOKEN_COOKIE_PREFIX).partition("~")
        for token in tokens:
            is_person = token.principal.kind == "person"
            if is_person and hmac.compare_digest(
                self._compute_token_mac(token, expires_at).encode(), mac.encode()
            ):
                return token, int(expires_at)
        raise Unauthenticated("your session is over", hint="sign in again")

    def _require_unexpired(self, expires_at: int) -> None:
        if expires_at <= self._clock.now().timestamp():
            raise Unauthenticated("your session is over", hint="sign in again")

    def _compute_token_mac(self, token: SuppliedToken, expires_at: str) -> str:
        mark = self._sign_outs.read_mark(token.principal.id)
        message = _TOKEN_COOKIE_PREFIX.encode() + token.digest + expires_at.encode()
        return hmac.digest(self._key + mark.encode(), message, "sha256").hex()

    def decode_session_cookie(self, cookie: str) -> Session:
        """Verify a cookie and return its session.

        Raises Unauthenticated if the cookie is invalid or expired.
        """
        payload = self._verify_login_cookie(cookie)
        try:
            self._require_unexpired(payload["exp"])
            groups = payload["groups"] if "groups" in payload else self._load_groups(payload["stored_groups"])
            return Session(str(payload["sub"]), tuple(groups), int(payload["auth_time"]), str(payload["acr"]))
        except ValueError, KeyError, TypeError:
            raise Unauthenticated("your session is over", hint="sign in again") from None

    def _verify_login_cookie(self, cookie: str) -> dict[str, Any]:
        """Return the claims of a cookie that this service signed after its owner's last sign-out."""
        from joserfc import jwt
        from joserfc.errors import JoseError
        from joserfc.jwk import OctKey

        try:
            payload = jwt.decode(cookie, OctKey.import_key(self._key), algorithms=["HS256"]).claims
        except JoseError, ValueError, TypeError:
            payload = {}
        if payload.get("aud") != _AUDIENCE or not payload.get("sub"):
            raise Unauthenticated("your session is over", hint="sign in again")
        if payload.get("sign_out", "") != self._sign_outs.read_mark(f"oidc:{payload['sub']}"):
            raise Unauthenticated("your session was ended", hint="sign in again")
        return payload


def load_session_key(path: Path, *, create_if_missing: bool = True) -> bytes:
    """Load the key with which the server signs sessions.

    With `create_if_missing`, a missing key is generated.

    Raises BadInput if the key cannot be read, is too short, or is readable by other users.
    """
    content = read_key_file(path, (lambda: secrets.token_bytes(_KEY_BYTES)) if create_if_missing else None)
    if len(content) < _KEY_BYTES:
        raise BadInput(f"the key {path} is shorter than {_KEY_BYTES} bytes", hint=GENERATE_KEY_HINT)
    # A longer file is hashed, because a JWT library does not accept PEM text as a shared key.
    return content if len(content) == _KEY_BYTES else hashlib.sha256(content.strip()).digest()
