"""Finds the ids that may belong to one person, where `policy.access` trusts the identity provider's subjects.

Threat: a provider gives one person several subjects, who then approves their own request or fills a quorum.

Mechanism: two ids are linked if they ever signed in under a common name or `identity.people` joins them, and
links are followed transitively. An id without an e-mail address must be listed in `identity.people`.

Guarantee: a link only takes a vote away, so unverified names count too. Ids with different addresses and no
common name stay apart. An id that had no address at the upgrade is accepted until its grace ends.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import datetime

from sqlalchemy import bindparam, select, union_all

from interlock.core.clock import Clock
from interlock.core.identity.last_signins import SIGNIN_TTL
from interlock.core.identity.people import IdentityMap
from interlock.core.store import Store
from interlock.core.store.tables import signin, signin_name
from interlock.core.text.wording import format_name_list

MISSING_ADDRESS_HINT = (
    "have the identity provider send the email claim and sign in again, "
    "or list all ids of each such person in identity.people"
)
# Rows of earlier releases have their only name in `signin`.
_NAMES = union_all(
    select(signin_name.c.principal, signin_name.c.name),
    select(signin.c.principal, signin.c.address).where(signin.c.address != ""),
).subquery()
_IDS_WITH_ADDRESS = select(_NAMES.c.principal).where(_NAMES.c.name.contains("@"))
_NAMES_OF_IDS = select(_NAMES.c.name).where(_NAMES.c.principal.in_(bindparam("ids", expanding=True)))
_IDS_WITH_NAMES = select(_NAMES.c.principal).where(_NAMES.c.name.in_(bindparam("names", expanding=True)))


@dataclass(frozen=True)
class IdentityLinks:
    """The links between ids, from the stored sign-ins and the settings."""

    store: Store
    clock: Clock
    people: IdentityMap

    def find_linked_ids(self, principal: str) -> frozenset[str]:
        """Return every id that may belong to the same person, including `principal`."""
        linked_ids: set[str] = set()
        new_ids = {principal}
        with self.store.read() as connection:
            while new_ids:
                new_ids = new_ids.union(*map(self.people.list_ids_of_person, new_ids))
                linked_ids |= new_ids
                names = connection.scalars(_NAMES_OF_IDS, {"ids": list(new_ids)}).all()
                namesakes = connection.scalars(_IDS_WITH_NAMES, {"names": names}) if names else ()
                new_ids = set(namesakes) - linked_ids
        return frozenset(linked_ids)

    def lacks_address(self, principal: str) -> bool:
        """Return whether this is a provider's id that nothing can link, and that has no grace left."""
        if not principal.startswith("oidc:") or self.people.is_known_id(principal):
            return False
        has_grace = signin.c.grace_until > self.clock.now().isoformat()
        query = union_all(
            _IDS_WITH_ADDRESS.where(_NAMES.c.principal == principal),
            select(signin.c.principal).where(signin.c.principal == principal, has_grace),
        )
        with self.store.read() as connection:
            return connection.execute(query).first() is None

    def describe_missing_addresses(self) -> list[str]:
        """Return a sentence for each group of recent users who are refused, or soon will be."""
        now = self.clock.now()
        is_recent = signin.c.at >= (now - SIGNIN_TTL).isoformat()
        query = select(signin).where(is_recent, signin.c.principal.notin_(_IDS_WITH_ADDRESS))
        with self.store.read() as connection:
            rows = connection.execute(query.order_by(signin.c.principal)).all()
        ids_by_consequence: dict[str, list[str]] = {}
        for row in rows:
            if self.people.is_known_id(row.principal):
                continue
            consequence = "cannot request or approve changes"
            if row.grace_until and row.grace_until > now.isoformat():
                grace_end = datetime.fromisoformat(row.grace_until)
                consequence = f"can request and approve changes only until {grace_end:%Y-%m-%d %H:%M} UTC"
            ids_by_consequence.setdefault(consequence, []).append(row.principal)
        return [
            f"{format_name_list(ids, max_names=20)} signed in without an e-mail address, and {consequence}"
            for consequence, ids in ids_by_consequence.items()
        ]
