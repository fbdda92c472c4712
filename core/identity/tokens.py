"""Service tokens. A token is shown once, is stored as a hash, and has an expiry and a list of scopes.

A token has the form `ilk_<id>_<secret>`. The id selects the row, and the SHA-256 of the secret (256 random
bits) is compared in constant time. A fast hash is enough, because the secret cannot be guessed.
"""

from __future__ import annotations

import hashlib
import hmac
import re
import secrets
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta

from sqlalchemy import insert, select, update

from interlock.core.clock import Clock
from interlock.core.errors import BadInput, Unauthenticated
from interlock.core.principal import Principal, PrincipalKind
from interlock.core.store import Store
from interlock.core.store.tables import token as table

_TOKEN_PATTERN = re.compile(r"ilk_([0-9a-f]{12})_([A-Za-z0-9_-]{43})")
_CREATE_TOKEN_HINT = "make another one: interlock token create"  # noqa: S105 - not a credential
MAX_TOKEN_LIFETIME = timedelta(days=366)


@dataclass(frozen=True)
class ServiceToken:
    """The stored data of a token, without its secret."""

    id: str
    principal: str
    kind: PrincipalKind
    scopes: tuple[str, ...]
    created_at: datetime
    expires_at: datetime
    revoked: bool


class Tokens:
    """Creates, verifies and revokes the service tokens in a store."""

    def __init__(self, store: Store, clock: Clock) -> None:
        self._store = store
        self._clock = clock

    def create(
        self, principal: str, *, scopes: Sequence[str], lifetime: timedelta, kind: PrincipalKind = "service"
    ) -> tuple[str, ServiceToken]:
        """Create a token. Return its text, which is not stored, and its stored data.

        Raises BadInput if the principal is empty, or the lifetime is not positive or exceeds
        `MAX_TOKEN_LIFETIME`.
        """
        if not principal.strip():
            raise BadInput("a token needs a principal", hint="such as svc:grafana")
        if not timedelta(0) < lifetime <= MAX_TOKEN_LIFETIME:
            raise BadInput(f"a token lasts at most {MAX_TOKEN_LIFETIME.days} days")
        now = self._clock.now()
        token = ServiceToken(
            secrets.token_hex(6), principal, kind, tuple(scopes), now, now + lifetime, revoked=False
        )
        secret = secrets.token_urlsafe(32)
        with self._store.write() as connection:
            connection.execute(
                insert(table).values(
                    id=token.id,
                    hash=_hash_secret(secret),
                    principal=principal,
                    kind=kind,
                    scopes=list(scopes),
                    created_at=now.isoformat(),
                    expires_at=token.expires_at.isoformat(),
                )
            )
        return f"ilk_{token.id}_{secret}", token

    def verify_token(self, text: str, surface: str) -> tuple[Principal, ServiceToken]:
        """Verify a token and return its principal and stored data.

        Raises Unauthenticated if the token is malformed, unknown, revoked or expired.
        """
        match = _TOKEN_PATTERN.fullmatch(text)
        if match is None:
            raise Unauthenticated("this is no token of ours", hint=_CREATE_TOKEN_HINT)
        with self._store.read() as connection:
            row = connection.execute(select(table).where(table.c.id == match[1])).first()
        stored_hash = row.hash if row else "0" * 64
        hash_matches = hmac.compare_digest(stored_hash, _hash_secret(match[2]))
        if row is None or not hash_matches:
            raise Unauthenticated("this token is not known", hint=_CREATE_TOKEN_HINT)
        token = _parse_token_row(row)
        if token.revoked:
            raise Unauthenticated("this token was revoked", hint=_CREATE_TOKEN_HINT)
        if token.expires_at <= self._clock.now():
            raise Unauthenticated("this token has expired", hint=_CREATE_TOKEN_HINT)
        return Principal(token.principal, kind=token.kind, surface=surface), token

    def is_in_force(self, token_id: str) -> bool:
        query = select(table).where(table.c.id == token_id, table.c.revoked_at.is_(None))
        with self._store.read() as connection:
            row = connection.execute(query).first()
        return row is not None and _parse_token_row(row).expires_at > self._clock.now()

    def revoke(self, token_id: str) -> None:
        """Revoke a token immediately.

        Raises BadInput if no token has this id or the token is already revoked.
        """
        with self._store.write() as connection:
            update_result = connection.execute(
                update(table)
                .where(table.c.id == token_id, table.c.revoked_at.is_(None))
                .values(revoked_at=self._clock.now().isoformat())
            )
        if update_result.rowcount != 1:
            raise BadInput(f"no token {token_id!r} is in force", hint="interlock token list")

    def list_all(self) -> list[ServiceToken]:
        """Return all tokens, including revoked and expired ones, newest first."""
        with self._store.read() as connection:
            return [
                _parse_token_row(row)
                for row in connection.execute(select(table).order_by(table.c.created_at.desc()))
            ]


class _Row:
    """The columns of a row, for the type checker."""

    id: str
    principal: str
    kind: PrincipalKind
    scopes: list[str]
    created_at: str
    expires_at: str
    revoked_at: str | None


def _parse_token_row(row: object) -> ServiceToken:
    from typing import cast

    columns = cast("_Row", row)
    return ServiceToken(
        columns.id,
        columns.principal,
        columns.kind,
        tuple(columns.scopes),
        datetime.fromisoformat(columns.created_at),
        datetime.fromisoformat(columns.expires_at),
        revoked=columns.revoked_at is not None,
    )


def _hash_secret(secret: str) -> str:
    return hashlib.sha256(secret.encode()).hexdigest()
