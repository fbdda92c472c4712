"""Which cluster and Alertmanager may be changed with what credential: what is missing is said with the setting that it is."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import closing, contextmanager
from pathlib import Path
from typing import Any

import pytest

from interlock.approvals.bootstrap import Approvals, open_approval_services
from interlock.approvals.contract.errors import ApiStatusError
from interlock.approvals.gate.connector import ConfiguredConnector
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.connections.endpoint import Endpoint
from interlock.core.errors import BadInput, InterlockError, UnknownName, Unreachable
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.core.store import open_default_sqlite_store
from tests.fakes.changing import sections
from tests.fakes.http_service import Reply, Request, served
from tests.support.acting.stage import FixedSurroundings
from tests.support.database.migrated import migrated

NOWHERE = "http://127.0.0.1:1"
TOKEN = "a-token-of-ours"
SILENCE = dict.fromkeys(("matchers", "startsAt", "endsAt", "createdBy", "comment"), "")


@contextmanager
def opened(folder: Path, *, deciding: bool = True, **approvals: Any) -> Iterator[Approvals]:
    """The approvals, as settings say."""
    store, clock = open_default_sqlite_store(migrated(folder)), SystemClock()
    made = open_approval_services(
        Settings(sections(NOWHERE, None, **approvals)),
        store=store,
        audit=AuditLog(store, clock),
        clock=clock,
        redactor=Redactor(),
        relations_factory=lambda reads: FixedSurroundings(),
        environment={},
        state_dir=folder,
        can_decide=deciding,
    )
    with closing(store), closing(made):
        yield made


def connector(held: Approvals) -> ConfiguredConnector:
    assert held.connector is not None
    return held.connector


def test_a_process_that_may_only_ask_executes_nothing_and_says_who_does(tmp_path: Path) -> None:
    with opened(tmp_path, deciding=False) as held, pytest.raises(InterlockError) as refused:
        held.execute_approved_change("chg-0123456789ab")
    assert refused.value.hint == "`interlock approvals` does"


def test_a_cluster_that_may_only_be_previewed_is_not_written_to(tmp_path: Path) -> None:
    with opened(tmp_path, clusters={"toy": {"preview": {"url": NOWHERE}}}) as held:
        with pytest.raises(BadInput, match="no credential for changes") as refused:
            connector(held).build_write_endpoint("toy")
        assert refused.value.hint == "set approvals.clusters.toy.write"


def test_a_cluster_that_is_not_named_for_changes_is_not_reached_though_it_may_be_read(tmp_path: Path) -> None:
    with opened(tmp_path, clusters={"other": {"write": {"url": NOWHERE}}}) as held:
        with pytest.raises(UnknownName, match="cluster for changes") as refused:
            connector(held).open_connection("toy")
        assert refused.value.hint == "set approvals.clusters.toy"


def test_a_cluster_without_any_credential_is_refused_when_the_settings_are_read(tmp_path: Path) -> None:
    with (
        pytest.raises(BadInput, match="name a credential"),
        opened(tmp_path, clusters={"toy": {"read": {"url": NOWHERE}}}),
    ):
        pass


def test_an_alertmanager_is_read_and_changed_with_its_own_token_and_nobody_elses(tmp_path: Path) -> None:
    with alertmanager() as url:
        configured = {"url": url, "token": TOKEN}
        with opened(tmp_path / "one", alertmanager=configured) as held:
            assert connector(held).open_connection("toy").context.alertmanager.list_silences() == [
                {"id": "one"}
            ]
            endpoint = connector(held).build_alertmanager_endpoint()
            assert endpoint is not None
            with closing(HttpMutator(Endpoint(NOWHERE), alertmanager=endpoint)) as mutator:
                assert mutator.create_silence(SILENCE) == {"id": "one"}
        with opened(tmp_path / "two", alertmanager={"url": url}) as held:
            with pytest.raises(Unreachable, match="HTTP 401"):
                connector(held).open_connection("toy").context.alertmanager.list_silences()
            endpoint = connector(held).build_alertmanager_endpoint()
            with (
                closing(HttpMutator(Endpoint(NOWHERE), alertmanager=endpoint)) as mutator,
                pytest.raises(ApiStatusError) as said,
            ):
                mutator.create_silence(SILENCE)
            assert said.value.status == 401


@contextmanager
def alertmanager() -> Iterator[str]:
    """One that answers only to its token."""

    def answer_request(request: Request) -> Reply:
        if request.headers.get("authorization") != f"Bearer {TOKEN}":
            return Reply.of({"message": "who are you?"}, 401)
        return Reply.of([{"id": "one"}] if request.method == "GET" else {"id": "one"})

    with served(answer_request, methods=("GET", "POST"), keep_alive=False) as url:
        yield url
