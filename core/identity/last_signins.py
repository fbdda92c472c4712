"""Stores the name, e-mail address and groups that the identity provider reported at each person's last sign-in.

Slack uses this data to identify a person by e-mail, and approvals use it to check whether a requester is
still in a group. The chat side writes these rows, so they never make anyone an approver. A row is valid for
30 days. Every name that an id has presented is kept too, for `links`.
"""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from typing import TYPE_CHECKING, Literal

from sqlalchemy import JSON, ColumnElement, Connection, bindparam, select, text

from interlock.core.clock import Clock
from interlock.core.identity.display_names import clean_display_name
from interlock.core.identity.entra import VERIFIED_DOMAIN_CLAIM
from interlock.core.store import Store
from interlock.core.store.tables import signin

if TYPE_CHECKING:
    from interlock.core.identity.oidc import Claims

SignInMismatch = Literal["never_signed_in", "expired", "unverified"]
_ADDRESSES_PER_QUERY = 500
SIGNIN_TTL = timedelta(days=30)
_NAME_CLAIMS = ("email", "preferred_username", "upn")
_TRUE_VALUES = (True, "true", "True", "1")
"""Cognito and Entra ID can send a flag as text."""
_INSERT_NAME = text(
    "INSERT INTO signin_name (principal, name) VALUES (:principal, :name) ON CONFLICT DO NOTHING"
)
_UPSERT_SIGNIN = text(
    'INSERT INTO signin (principal, address, verified, "groups", at, name) '
    "VALUES (:principal, :address, :verified, :groups, :at, :name) ON CONFLICT (principal) DO UPDATE SET "
    'address = excluded.address, verified = excluded.verified, "groups" = excluded."groups", at = excluded.at, '
    "name = excluded.name "
    "WHERE signin.at <= excluded.at"
).bindparams(bindparam("groups", type_=JSON()))
_UPSERT_ACCESS_TOKEN = text(
    'INSERT INTO signin (principal, address, verified, "groups", at) '
    "VALUES (:principal, :address, FALSE, :groups, :at) ON CONFLICT (principal) DO UPDATE SET "
    '"groups" = excluded."groups", at = excluded.at, '
    "address = CASE WHEN signin.address = '' THEN excluded.address ELSE signin.address END "
    "WHERE signin.at <= excluded.at"
).bindparams(bindparam("groups", type_=JSON()))


@dataclass(frozen=True)
class SignIn:
    """A person's id from the identity provider, and their groups at the time of the sign-in."""

    principal: str
    groups: tuple[str, ...]


class LastSignIns:
    """The stored last sign-in of each person."""

    def __init__(self, store: Store, clock: Clock) -> None:
        self._store = store
        self._clock = clock

    def record_signin(self, claims: Claims, *, trust_email: bool = False) -> None:
        """Store the name, e-mail address and groups from a verified ID token, unless a newer token's are stored.

        With `trust_email`, the token's `email` counts as verified if the token has no `email_verified` claim.
        """
        email = claims.raw.get("email")
        address = email or claims.raw.get("preferred_username")
        row = {
            "principal": claims.to_principal("").id,
            "address": address.lower()[:320] if isinstance(address, str) else "",
            "verified": bool(email) and _is_email_verified(claims, trust_email=trust_email),
            "groups": list(claims.groups),
            "at": self._format_issue_time(claims),
            "name": clean_display_name(claims.raw.get("name"))
            or clean_display_name(claims.raw.get("preferred_username")),
        }
        with self._store.write() as connection:
            _record_names(connection, claims)
            connection.execute(_UPSERT_SIGNIN, row)

    def record_access_token(self, claims: Claims) -> None:
        """Store the groups of a verified access token, for people who sign in only from a coding agent.

        Its address never counts as verified, but stops the person from approving under another id. So a
        token without an address gives no groups. Some providers put no groups into access tokens, so such a
        token clears only a row that no ID token wrote.
        """
        principal = claims.to_principal("").id
        issued_at = self._format_issue_time(claims)
        names = (str(claims.raw.get(claim) or "") for claim in _NAME_CLAIMS)
        address = next(filter(None, names), claims.subject if "@" in claims.subject else "")
        row = {
            "principal": principal,
            "address": address.lower()[:320],
            "groups": list(claims.groups),
            "at": issued_at,
        }
        with self._store.write() as connection:
            _record_names(connection, claims)
            if claims.groups and address:
                connection.execute(_UPSERT_ACCESS_TOKEN, row)
                return
            is_older_row = (signin.c.principal == principal) & (signin.c.at <= issued_at)
            lacks_id_token = signin.c.name.is_(None) & ~signin.c.verified
            connection.execute(
                signin.update().where(is_older_row, lacks_id_token).values(groups=[], at=issued_at)
            )

    def find_by_emails(self, emails: Iterable[str]) -> dict[str, SignIn]:
        """Return the latest sign-in of the last 30 days for each verified address, in lower case."""
        addresses = [email.lower() for email in emails if email]
        is_recent = signin.c.at >= (self._clock.now() - SIGNIN_TTL).isoformat()
        query = select(signin).where(signin.c.verified, is_recent).order_by(signin.c.at)
        signin_by_address = {}
        for start in range(0, len(addresses), _ADDRESSES_PER_QUERY):
            is_wanted = signin.c.address.in_(addresses[start : start + _ADDRESSES_PER_QUERY])
            with self._store.read() as connection:
                for row in connection.execute(query.where(is_wanted)):
                    signin_by_address[row.address] = SignIn(row.principal, tuple(row.groups or ()))
        return signin_by_address

    def find_mismatch(self, email: str) -> SignInMismatch:
        """Say why `find_by_emails` finds nobody with this address."""
        # An access token leaves a row without a name, and never verifies an address.
        has_id_token = signin.c.name.is_not(None) | signin.c.verified
        query = select(signin.c.verified).where(signin.c.address == email.lower(), has_id_token)
        with self._store.read() as connection:
            is_verified = connection.scalar(query.order_by(signin.c.at.desc()).limit(1))
        if is_verified is None:
            return "never_signed_in"
        return "expired" if is_verified else "unverified"

    def get_last_known_groups(self, ids: frozenset[str]) -> frozenset[str]:
        """Return the groups of the person with these ids.

        The set is empty if the person has not signed in recently.
        """
        latest_signin = self._find_latest_signin(signin.c.principal.in_(ids))
        return frozenset(latest_signin.groups if latest_signin else ())

    def find_groups_of_any_age(self, ids: frozenset[str]) -> tuple[str, ...]:
        """Return the groups of this person's last sign-in, also if it is no longer valid."""
        query = select(signin.c.groups).where(signin.c.principal.in_(ids)).order_by(signin.c.at.desc())
        with self._store.read() as connection:
            return tuple(connection.scalar(query.limit(1)) or ())

    def find_groups_since(self, ids: frozenset[str], since: datetime) -> tuple[str, ...] | None:
        """Return the groups of this person's last sign-in, or None if there was none since that time."""
        start = since.astimezone(UTC).replace(microsecond=0)  # A token's time has whole seconds.
        is_later = signin.c.at >= start.isoformat()
        latest_signin = self._find_latest_signin(signin.c.principal.in_(ids) & is_later)
        return latest_signin.groups if latest_signin else None

    def list_verified_addresses(self) -> dict[str, str]:
        """Map each id that signed in within 30 days with a verified e-mail address to that address.

        The newest sign-in comes first.
        """
        is_recent = signin.c.at >= (self._clock.now() - SIGNIN_TTL).isoformat()
        query = select(signin.c.principal, signin.c.address).where(signin.c.verified, is_recent)
        with self._store.read() as connection:
            return {
                row.principal: row.address for row in connection.execute(query.order_by(signin.c.at.desc()))
            }

    def list_recent_signins(self) -> list[SignIn]:
        """Return the sign-ins of the last 30 days, newest first."""
        is_recent = signin.c.at >= (self._clock.now() - SIGNIN_TTL).isoformat()
        with self._store.read() as connection:
            rows = connection.execute(select(signin).where(is_recent).order_by(signin.c.at.desc())).all()
        return [SignIn(row.principal, tuple(row.groups or ())) for row in rows]

    def _format_issue_time(self, claims: Claims) -> str:
        issued_at = claims.issued_at or self._clock.now()
        return issued_at.isoformat()

    def _find_latest_signin(self, condition: ColumnElement[bool]) -> SignIn | None:
        is_recent = signin.c.at >= (self._clock.now() - SIGNIN_TTL).isoformat()
        with self._store.read() as connection:
            row = connection.execute(
                select(signin).where(condition, is_recent).order_by(signin.c.at.desc())
            ).first()
        return SignIn(row.principal, tuple(row.groups or ())) if row else None


def _is_email_verified(claims: Claims, *, trust_email: bool) -> bool:
    if "email_verified" in claims.raw:
        return claims.raw["email_verified"] in _TRUE_VALUES
    return trust_email or claims.raw.get(VERIFIED_DOMAIN_CLAIM) in _TRUE_VALUES


def _record_names(connection: Connection, claims: Claims) -> None:
    """Keep the token's names beside the earlier ones, including the address that it is about to replace."""
    principal = claims.to_principal("").id
    names = [claims.raw.get(claim) for claim in _NAME_CLAIMS]
    names += connection.scalars(select(signin.c.address).where(signin.c.principal == principal))
    if "@" in claims.subject:
        names.append(claims.subject)
    for name in sorted({name.lower()[:320] for name in names if name and isinstance(name, str)}):
        connection.execute(_INSERT_NAME, {"principal": principal, "name": name})
