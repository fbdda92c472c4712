"""Ends a person's sessions in every service and replica that shares the database.

Threat: a copy of a cookie still works after its owner has signed out.
Mechanism: each sign-out stores a new random mark for the person, and a cookie holds the mark that was stored at its
sign-in. No clocks are compared.
Guarantee: a cookie from before a sign-out or a restore is refused. While the database is down, the mark that this process last
read counts; nothing can be decided then.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable
from hashlib import sha256

from sqlalchemy import select

from interlock.core.errors import StoreFailed
from interlock.core.store import Store
from interlock.core.store.key_value import RESTORE_MARK_NAME, write_stored_value
from interlock.core.store.tables import noted


class SignOuts:
    """`get_canonical_id` maps all ids of a person to one."""

    def __init__(self, store: Store, get_canonical_id: Callable[[str], str]) -> None:
        self._store = store
        self._get_canonical_id = get_canonical_id
        self._last_mark_by_name: dict[str, str] = {}

    def read_mark(self, principal_id: str) -> str:
        """Return '' for a person who has never signed out, in a database that was never restored."""
        name = self._format_name(principal_id)
        query = (
            select(noted.c.value).where(noted.c.name.in_([RESTORE_MARK_NAME, name])).order_by(noted.c.name)
        )
        try:
            with self._store.read() as connection:
                mark = "".join(map(str, connection.scalars(query)))
        except StoreFailed:
            if name not in self._last_mark_by_name:
                raise
            return self._last_mark_by_name[name]
        self._last_mark_by_name[name] = mark
        return mark

    def end_sessions(self, principal_id: str) -> None:
        name = self._format_name(principal_id)
        write_stored_value(self._store, name, secrets.token_hex(8))
        self._last_mark_by_name.pop(name, None)

    def _format_name(self, principal_id: str) -> str:
        return f"signout:{sha256(self._get_canonical_id(principal_id).encode()).hexdigest()[:48]}"
