"""A session holds any number of groups in a small cookie, and the database cannot change them."""

from contextlib import closing
from datetime import timedelta
from uuid import UUID

import pytest
from joserfc import jwt
from joserfc.jwk import OctKey
from sqlalchemy import update

from interlock.core.clock import SystemClock
from interlock.core.errors import Unauthenticated
from interlock.core.identity.oidc import Claims
from interlock.core.store import open_store
from interlock.core.store.key_value import read_stored_value
from interlock.core.store.tables import noted
from interlock.surfaces.auth.sessions import Sessions
from interlock.surfaces.auth.sign_outs import SignOuts
from interlock.surfaces.auth.stored_groups import store_groups

KEY = b"k" * 32
GROUPS = tuple(str(UUID(int=number)) for number in range(1000))


@pytest.fixture
def store(tmp_path):
    with closing(open_store(f"sqlite:///{tmp_path}/store.db")) as opened_store:
        yield opened_store


def open_replica(store):
    return Sessions(KEY, SystemClock(), timedelta(hours=1), store, SignOuts(store, str))


def create_cookie(store, groups):
    return open_replica(store).create_login_cookie(Claims("ana", groups, 0, None, "", {}))


def test_another_replica_reads_the_groups_of_each_sign_in(store):
    cookies = {count: create_cookie(store, GROUPS[:count]) for count in (0, 25, 26, 65, 200, 1000)}
    for count, cookie in cookies.items():
        assert len(cookie) < 2000
        assert open_replica(store).decode_session_cookie(cookie).groups == GROUPS[:count]


@pytest.mark.parametrize("value", [[*GROUPS, "approvers"], GROUPS[1:], [], "approvers", None])
def test_a_changed_row_ends_the_session(store, value):
    cookie = create_cookie(store, GROUPS)
    with store.write() as connection:
        connection.execute(update(noted).values(value=value))
    with pytest.raises(Unauthenticated):
        open_replica(store).decode_session_cookie(cookie)


def test_a_released_cookie_stays_valid(store):
    claims = {
        "aud": "interlock-session",
        "sub": "ana",
        "groups": GROUPS[:60],
        "auth_time": 1,
        "acr": "",
        "exp": 2**33,
    }
    cookie = jwt.encode({"alg": "HS256"}, claims, OctKey.import_key(KEY))
    assert open_replica(store).decode_session_cookie(cookie).groups == GROUPS[:60]


def test_a_sign_in_deletes_the_rows_of_expired_sessions(store):
    name = store_groups(store, GROUPS, now=10**9, expires_at=10**9 + 60)
    assert len(name) <= noted.c.name.type.length
    create_cookie(store, GROUPS)
    assert read_stored_value(store, name) is None
