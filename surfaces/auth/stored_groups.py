"""Stores the groups of a session that do not fit into its cookie.

Threat: somebody who can write to the database adds themselves to the approvers.
Mechanism: the row's name holds the digest of its groups, and the signed cookie holds that name.
Guarantee: a changed row can end a session, but cannot change its groups.
"""

from __future__ import annotations

import json
from base64 import urlsafe_b64encode
from collections.abc import Sequence
from hashlib import sha256

from sqlalchemy import delete

from interlock.core.errors import Unauthenticated
from interlock.core.store import Store
from interlock.core.store.key_value import read_stored_value, write_stored_value
from interlock.core.store.tables import noted

_NAME_PREFIX = "groups:"


def store_groups(store: Store, groups: Sequence[str], *, now: int, expires_at: int) -> str:
    """Return the name of the new row. The rows of expired sessions are deleted."""
    is_expired = noted.c.name.startswith(_NAME_PREFIX) & (noted.c.name < f"{_NAME_PREFIX}{now}")
    with store.write() as connection:
        connection.execute(delete(noted).where(is_expired))
    name = f"{_NAME_PREFIX}{expires_at}:{_compute_digest(groups)}"
    write_stored_value(store, name, list(groups))
    return name


def load_groups(store: Store, name: str) -> tuple[str, ...]:
    """Raises Unauthenticated if the row is missing or was changed."""
    groups = read_stored_value(store, name)
    if not isinstance(groups, list) or _compute_digest(groups) != name.rpartition(":")[2]:
        raise Unauthenticated("your session is over", hint="sign in again")
    return tuple(map(str, groups))


def _compute_digest(groups: Sequence[object]) -> str:
    digest = sha256(json.dumps(groups).encode()).digest()
    return urlsafe_b64encode(digest).decode()
