"""Ids are linked by every name that they ever presented, and an id that nothing can link is named."""

from __future__ import annotations

from contextlib import closing
from datetime import UTC, datetime, timedelta

import pytest
from alembic import command
from alembic.config import Config
from sqlalchemy import select

from interlock.core.clock import FixedClock
from interlock.core.identity.last_signins import LastSignIns
from interlock.core.identity.links import IdentityLinks
from interlock.core.identity.oidc import Claims
from interlock.core.identity.people import IdentityMap
from interlock.core.store import MIGRATIONS_DIR, open_store
from interlock.core.store.retention import Retention
from interlock.core.store.tables import signin, signin_name

NOW = datetime(2026, 11, 23, tzinfo=UTC)


def sign_in(store, subject, **claims):
    LastSignIns(store, FixedClock(NOW)).record_signin(Claims(subject, ("sre",), 0, None, "", claims))


def open_links(store, people=None, now=NOW):
    return IdentityLinks(store, FixedClock(now), IdentityMap(people or {}))


def test_links_are_followed_through_names_and_the_settings(either_store):
    sign_in(either_store, "a", email="Ana@example.com")
    sign_in(either_store, "b", email="ana@example.com", preferred_username="ana")
    sign_in(either_store, "c", email="a.n@example.com", preferred_username="ana")
    sign_in(either_store, "d", upn="root@example.com")
    sign_in(either_store, "root@example.com")
    sign_in(either_store, "other", email="ben@example.com")
    links = open_links(either_store, {"oidc:c": ("oidc:d",)})
    person_ids = {f"oidc:{subject}" for subject in ("a", "b", "c", "d", "root@example.com")}
    assert {links.find_linked_ids(principal) for principal in person_ids} == {frozenset(person_ids)}
    assert links.find_linked_ids("oidc:other") == {"oidc:other"}


@pytest.mark.parametrize("later_claims", [{}, {"email": "new@example.com"}])
def test_a_later_token_erases_no_link_even_of_an_earlier_release(either_store, later_claims):
    with either_store.write() as connection:
        row = {"principal": "oidc:a", "address": "ana@example.com", "verified": True, "groups": [], "at": ""}
        connection.execute(signin.insert().values(row))
    sign_in(either_store, "b", email="ana@example.com")
    assert "oidc:a" in open_links(either_store).find_linked_ids("oidc:b")
    sign_in(either_store, "a", **later_claims)
    sign_in(either_store, "b", **later_claims)
    assert "oidc:a" in open_links(either_store).find_linked_ids("oidc:b")
    assert not open_links(either_store).lacks_address("oidc:a")


def test_an_id_of_the_provider_needs_an_address_or_the_settings(either_store):
    for subject in ("named", "listed"):
        sign_in(either_store, subject, preferred_username=subject)
    sign_in(either_store, "ana", email="ana@example.com")
    links = open_links(either_store, {"person:ben": ("oidc:listed",)})
    ids = ("oidc:named", "oidc:listed", "oidc:ana", "oidc:unseen", "service:bot")
    assert list(filter(links.lacks_address, ids)) == ["oidc:named", "oidc:unseen"]
    assert links.describe_missing_addresses() == [
        "oidc:named signed in without an e-mail address, and cannot request or approve changes"
    ]


def test_only_ids_from_before_the_upgrade_get_fourteen_days(store_url):
    with closing(open_store(store_url)) as store:
        sign_in(store, "old")
        with store.write() as connection:
            config = Config(attributes={"connection": connection})
            config.set_main_option("script_location", str(MIGRATIONS_DIR))
            command.downgrade(config, "r0021")
            command.upgrade(config, "head")
            grace_end = datetime.fromisoformat(connection.scalar(select(signin.c.grace_until)))
        assert round((grace_end - datetime.now(UTC)) / timedelta(days=1)) == 14
        last_second = grace_end - timedelta(seconds=1)
        for subject in ("old", "new"):
            LastSignIns(store, FixedClock(last_second)).record_signin(Claims(subject, (), 0, None, "", {}))
        links = open_links(store, now=last_second)
        assert not links.lacks_address("oidc:old")
        assert links.lacks_address("oidc:new")
        assert f"only until {grace_end:%Y-%m-%d}" in links.describe_missing_addresses()[1]
        assert open_links(store, now=grace_end).lacks_address("oidc:old")


def test_names_end_with_their_person_or_their_last_signin(either_store):
    def list_names():
        with either_store.read() as connection:
            return list(connection.scalars(select(signin_name.c.name)))

    sign_in(either_store, "ana", email="ana@example.com")
    sign_in(either_store, "ben", email="ben@example.com")
    retention = Retention(either_store, FixedClock(NOW + timedelta(days=10)))
    retention.erase_person_data("oidc:ana")
    retention.delete_expired_rows(11)
    assert list_names() == ["ben@example.com"]
    retention.delete_expired_rows(9)
    assert list_names() == []
