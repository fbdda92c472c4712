"""Last sign-ins, shared conversations and checkpoints in the database; a turn whose connection is cut."""

from __future__ import annotations

import time
from pathlib import Path
from typing import Any

from sqlalchemy import text

from interlock.agent.answers.turns import Conversations, Turn
from interlock.core.audit import AuditLog
from interlock.core.audit.checkpoint import Sealer
from interlock.core.audit.checkpoint_stores import DatabaseCheckpointStore
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.last_signins import LastSignIns, SignIn
from interlock.core.identity.oidc import Claims
from interlock.core.store import Store, open_store
from interlock.core.store.retention import Retention
from interlock.core.store.shares import get_last_shared_turn, share_conversation_up_to_turn

ANA = Principal("oidc:ana")
CUT_ONCE = """
CREATE SEQUENCE tries;
CREATE FUNCTION cut() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
  IF nextval('tries') = 1 THEN PERFORM pg_terminate_backend(pg_backend_pid()); END IF; RETURN NEW; END $$;
CREATE TRIGGER cut BEFORE INSERT ON outbox FOR EACH ROW EXECUTE FUNCTION cut();
"""


def claims(age: int, *groups: str) -> Claims:
    raw: Any = {"email": "ana@corp.example", "email_verified": True, "iat": int(time.time()) - age}
    return Claims("ana", groups, 0, None, "", raw)


def test_an_older_token_does_not_bring_a_group_back(either_store: Store) -> None:
    signins = LastSignIns(either_store, SystemClock())
    for each in (claims(600, "sre"), claims(60, "dev"), claims(600, "sre")):
        signins.record_signin(each)
    assert signins.find_by_emails(["ANA@corp.example"])["ana@corp.example"] == SignIn("oidc:ana", ("dev",))


def test_a_person_who_is_erased_leaves_no_address_and_no_share(either_store: Store) -> None:
    signins, conversations = (
        LastSignIns(either_store, SystemClock()),
        Conversations(either_store, SystemClock()),
    )
    signins.record_signin(claims(0))
    conversations.add_turn(Turn("cv_1", "why?", {}), ANA)
    number = conversations.list_recent_turns("cv_1", ANA)[0].number
    with either_store.write() as connection:
        share_conversation_up_to_turn(connection, "cv_1", number)
    assert get_last_shared_turn(either_store, "cv_1") == number
    Retention(either_store, SystemClock()).erase_person_data(ANA.id)
    assert (
        signins.find_by_emails(["ana@corp.example"]).get("ana@corp.example"),
        get_last_shared_turn(either_store, "cv_1"),
    ) == (
        None,
        0,
    )


def test_checkpoints_in_the_database_show_a_record_that_was_cut(tmp_path: Path) -> None:
    store = open_store(f"sqlite:///{tmp_path / 'own.db'}")
    place = DatabaseCheckpointStore(store)
    log = AuditLog(
        store,
        SystemClock(),
        sealer=Sealer(
            load_or_create_signing_key(tmp_path / "key"), [place], SystemClock(), records_per_checkpoint=2
        ),
    )
    for _ in range(4):
        log.append("x", {})
    with store.write() as connection:
        connection.execute(text("DROP TRIGGER audit_no_delete"))
        connection.execute(text("DELETE FROM audit WHERE seq > 2"))
    assert "cut off" in log.verify(place.list_checkpoints()).problem
    store.close()


def test_a_turn_whose_connection_is_cut_is_kept_once(postgres_url: str) -> None:
    store = open_store(postgres_url)
    with store.write() as connection:
        connection.exec_driver_sql(CUT_ONCE)
    conversations = Conversations(store, SystemClock())
    conversations.add_turn(Turn("cv_1", "why?", {}), ANA)
    assert [turn.question for turn in conversations.list_recent_turns("cv_1", ANA)] == ["why?"]
    with store.read() as connection:
        assert connection.execute(text("SELECT last_value FROM tries")).scalar() == 2
    store.close()
