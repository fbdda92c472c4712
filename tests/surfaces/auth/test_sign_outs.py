"""A sign-out ends the person's sessions on the server, in both services."""

from contextlib import closing
from datetime import timedelta
from urllib.parse import parse_qsl, urlsplit

import pytest
from sqlalchemy import text

from interlock.core.clock import FixedClock, SystemClock
from interlock.core.errors import StoreFailed, Unauthenticated
from interlock.core.identity.oidc import Claims
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.backup import restore_database_backup, write_database_backup
from interlock.surfaces.auth.sessions import SESSION_COOKIE, Sessions
from interlock.surfaces.auth.sign_outs import SignOuts
from tests.support.database.migrated import migrated
from tests.support.split_services import CHANGES, open_split

ACCESS = {"ask": [], "approve": ["user:oidc:ana"]}


def sign_in(client, provider):
    """Return the header of a browser that keeps its cookie for ever."""
    redirect = client.get("/login", follow_redirects=False)
    query = dict(parse_qsl(urlsplit(redirect.headers["location"]).query))
    parameters = {"state": query["state"], "code": provider.authorize(query)}
    cookie = client.get("/login/callback", params=parameters, follow_redirects=False).cookies[SESSION_COOKIE]
    client.cookies.clear()
    return {"cookie": f"{SESSION_COOKIE}={cookie}"}


def test_no_earlier_cookie_works_in_either_service(serve, tmp_path):
    with open_split(serve, tmp_path, ACCESS, ACCESS) as split, split.chat.client() as chat:
        services = (chat, split.desk)
        for leaving_index in (0, 1):
            for path in ("/sign-out", "/logout"):
                browsers = [(service, sign_in(service, split.provider)) for service in services]
                assert [service.get(CHANGES, headers=cookie).status_code for service, cookie in browsers] == [
                    200
                ] * 2
                service, cookie = browsers[leaving_index]
                assert service.post(path, headers=cookie).is_success
                assert [service.get(CHANGES, headers=cookie).status_code for service, cookie in browsers] == [
                    401
                ] * 2
        assert len(split.chat.runtime.audit.of_kind("signout", after=0)) == 4


@pytest.fixture
def store(tmp_path):
    store = open_default_sqlite_store(migrated(tmp_path))
    yield store
    store.close()


def build_sessions(store, offset=timedelta()):
    clock = FixedClock(SystemClock().now() + offset)
    return Sessions(b"k" * 32, clock, timedelta(hours=1), store, SignOuts(store, str))


def create_cookie(sessions, subject):
    return sessions.create_login_cookie(Claims(subject, (), 0, None, "", {}))


def test_an_expired_cookie_signs_out_once_and_only_its_owner(store):
    sessions = build_sessions(store)
    expired_cookie = create_cookie(build_sessions(store, timedelta(hours=-2)), "ana")
    anas_cookie, bos_cookie = create_cookie(sessions, "ana"), create_cookie(sessions, "bo")
    with pytest.raises(Unauthenticated, match="over"):
        sessions.decode_session_cookie(expired_cookie)
    assert sessions.end_sessions(expired_cookie, ()) == "oidc:ana"
    with pytest.raises(Unauthenticated, match="ended"):
        sessions.decode_session_cookie(anas_cookie)
    new_cookie = create_cookie(sessions, "ana")
    assert [sessions.end_sessions(cookie, ()) for cookie in (expired_cookie, "", "a.b.c")] == [""] * 3
    assert [sessions.decode_session_cookie(cookie).subject for cookie in (new_cookie, bos_cookie)] == [
        "ana",
        "bo",
    ]


def test_without_the_database_only_a_known_session_goes_on(store):
    sessions = build_sessions(store)
    cookie = create_cookie(sessions, "ana")
    with store.write() as connection:
        connection.execute(text("DROP TABLE noted"))
    assert sessions.decode_session_cookie(cookie).subject == "ana"
    with pytest.raises(StoreFailed):
        build_sessions(store).decode_session_cookie(cookie)
    with pytest.raises(StoreFailed):
        sessions.end_sessions(cookie, ())


def test_a_restore_revives_no_session(store, tmp_path):
    sessions = build_sessions(store)
    cookie = create_cookie(sessions, "ana")
    write_database_backup(store, tmp_path / "backup")
    sessions.end_sessions(cookie, ())
    with closing(open_default_sqlite_store(migrated(tmp_path / "new"))) as restored_store:
        restore_database_backup(restored_store, tmp_path / "backup")
        sessions = build_sessions(restored_store)
        with pytest.raises(Unauthenticated):
            sessions.decode_session_cookie(cookie)
        assert sessions.decode_session_cookie(create_cookie(sessions, "ana")).subject == "ana"
