"""Creates the two PostgreSQL roles of split mode and gives them the grants in `roles.sql`.

In split mode, the chat side and the approvals side each have their own role.

Everything runs in one transaction under the migration lock, so running replicas never see a role without its
grants.
"""

from __future__ import annotations

import re
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, cast

from pydantic import SecretStr
from sqlalchemy import Connection, text

from interlock.core.errors import BadInput
from interlock.core.store import MIGRATION_LOCK_KEY, Store, parse_database_url
from interlock.core.store.postgres import lock_until_commit
from interlock.core.store.settings import StoreSettings
from interlock.core.store.token_login import LOGIN_PARAMETER

if TYPE_CHECKING:
    import psycopg

ROLES_SCRIPT_PATH = Path(__file__).parent / "roles.sql"
CHAT_ROLE, APPROVALS_ROLE = "interlock_chat", "interlock_approvals"
_ROLE_NAME_PATTERN = re.compile(r"[a-z_][a-z0-9_]{0,62}")


@dataclass(frozen=True)
class Role:
    """A PostgreSQL role. If `password` is empty, the role's login method is left unchanged."""

    name: str
    password: str = field(default="", repr=False)


def create_database_roles(store: Store, settings: StoreSettings) -> list[str]:
    """Create or update the chat role and the approvals role, and return their names.

    Raises BadInput on SQLite, or if the owner and the two roles do not have three different names. Raises
    StoreFailed if the server refuses, as it does for an owner without CREATEROLE.
    """
    if not store.is_shared:
        raise BadInput("roles need PostgreSQL", hint="set store.url, or leave --roles out")
    roles = {
        CHAT_ROLE: _parse_role_from_url(CHAT_ROLE, settings.chat_url),
        APPROVALS_ROLE: _parse_role_from_url(APPROVALS_ROLE, settings.approvals_url),
    }
    role_names = [role.name for role in roles.values()]
    script = re.sub(
        f"{CHAT_ROLE}|{APPROVALS_ROLE}",
        lambda match: roles[match[0]].name,
        ROLES_SCRIPT_PATH.read_text(encoding="utf-8"),
    )
    with store.write() as connection:
        if len({*role_names, connection.execute(text("SELECT current_user")).scalar_one()}) < 3:
            raise BadInput("the owner, the chat and the approvals need three different roles")
        lock_until_commit(connection, MIGRATION_LOCK_KEY)
        connection.exec_driver_sql(script.replace("%", "%%"))
        for role in roles.values():
            if role.password:
                set_role_password(connection, role)
    return role_names


def _parse_role_from_url(default_name: str, url: SecretStr | None) -> Role:
    if url is None:
        return Role(default_name)
    database_url = parse_database_url(url.get_secret_value())
    name = database_url.username or default_name
    if not _ROLE_NAME_PATTERN.fullmatch(name):
        raise BadInput(f"the role {name!r} cannot be used", hint="use small letters, digits and _")
    return Role(name, "" if LOGIN_PARAMETER in database_url.query else database_url.password or "")


def set_role_password(connection: Connection, role: Role) -> None:
    """Set the role's password.

    The server receives only a SCRAM verifier, so that no statement log contains the password.
    """
    driver_connection = cast("psycopg.Connection[object]", connection.connection.driver_connection)
    verifier = driver_connection.pgconn.encrypt_password(
        role.password.encode(), role.name.encode(), b"scram-sha-256"
    )
    quoted_name = connection.dialect.identifier_preparer.quote_identifier(role.name)
    connection.exec_driver_sql(f"ALTER ROLE {quoted_name} LOGIN PASSWORD '{verifier.decode()}'")
