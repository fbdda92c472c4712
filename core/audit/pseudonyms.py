"""Stores names separately from the audit log, so that a person can be forgotten while the chain stays valid.

The log contains a random pseudonym for each principal, and one row in another table maps it to the name.
After that row is deleted, neither a key nor guessing can recover the name, because the pseudonym was not
computed from it.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable, Mapping, Sequence

from pydantic import JsonValue
from sqlalchemy import Connection, bindparam, delete, insert, select

from interlock.core.store.tables import person

PRINCIPAL_FIELDS = frozenset({"principal", "principals", "requesters", "approver", "by", "on_behalf_of"})
"""The fields of a record's body that hold a principal's id or a list of such ids."""
_PSEUDONYM_PREFIX = "person_"
_SELECT_PSEUDONYM = select(person.c.pseudonym).where(person.c.principal == bindparam("principal"))
_SELECT_PEOPLE = select(person).where(person.c.principal.in_(bindparam("principals", expanding=True)))


class Pseudonyms:
    """Looks up or creates pseudonyms, in the transaction of the audit record that needs them."""

    def pseudonymize_bodies(
        self, bodies: Sequence[Mapping[str, JsonValue]], connection: Connection
    ) -> list[dict[str, JsonValue]]:
        """Return the bodies with the ids in their `PRINCIPAL_FIELDS`, at any depth, replaced by pseudonyms."""
        principals: set[str] = set()
        for body in bodies:
            _map_principals(body, principals.add)
        pseudonyms = _get_or_create_pseudonyms(principals, connection) if principals else {}
        return [_map_principals(body, pseudonyms.get) for body in bodies]

    def forget_principal(self, principal: str, connection: Connection) -> str | None:
        """Delete the link between a principal and its pseudonym.

        Return the pseudonym, or None if there was none.
        """
        pseudonym = connection.execute(_SELECT_PSEUDONYM, {"principal": principal}).scalar()
        connection.execute(delete(person).where(person.c.principal == principal))
        return pseudonym

    def read_names_by_pseudonym(self, connection: Connection) -> dict[str, str]:
        """Return the name behind each pseudonym, for every person who has not been forgotten."""
        return {row.pseudonym: row.principal for row in connection.execute(select(person))}


def _map_principals(
    body: Mapping[str, JsonValue], convert: Callable[[str], JsonValue]
) -> dict[str, JsonValue]:
    def map_value(key: str, value: JsonValue) -> JsonValue:
        if isinstance(value, dict):
            return _map_principals(value, convert)
        if isinstance(value, list):
            return [map_value(key, element) for element in value]
        if key in PRINCIPAL_FIELDS and value and isinstance(value, str):
            return value if value.startswith(_PSEUDONYM_PREFIX) else convert(value)
        return value

    return {key: map_value(key, value) for key, value in body.items()}


def _get_or_create_pseudonyms(principals: set[str], connection: Connection) -> dict[str, str]:
    # Not cached, because another process may have forgotten a person in the meantime.
    rows = connection.execute(_SELECT_PEOPLE, {"principals": list(principals)})
    pseudonyms = {row.principal: row.pseudonym for row in rows}
    for principal in principals - pseudonyms.keys():
        pseudonyms[principal] = _PSEUDONYM_PREFIX + secrets.token_hex(8)
        connection.execute(insert(person).values(pseudonym=pseudonyms[principal], principal=principal))
    return pseudonyms


def replace_pseudonyms_with_names(
    body: Mapping[str, JsonValue], names: Mapping[str, str]
) -> dict[str, JsonValue]:
    """Return a record's body with each pseudonym replaced by its name, if that name is still known."""
    return {key: _replace_pseudonyms_in_value(value, names) for key, value in body.items()}


def _replace_pseudonyms_in_value(value: JsonValue, names: Mapping[str, str]) -> JsonValue:
    if isinstance(value, str):
        return names.get(value, value) if value.startswith(_PSEUDONYM_PREFIX) else value
    if isinstance(value, list):
        return [_replace_pseudonyms_in_value(element, names) for element in value]
    return replace_pseudonyms_with_names(value, names) if isinstance(value, dict) else value
