"""Several processes open one empty database at the same moment; the database's own defaults do not matter."""

from __future__ import annotations

import subprocess
import sys
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from threading import Barrier

import pytest
from sqlalchemy import make_url, text

from interlock.core.audit import AuditLog
from interlock.core.clock import SystemClock
from interlock.core.store import Store, connect_to_database, open_store
from interlock.core.store.tables import HEAD_REVISION
from tests.support.database.postgres import Postgres

REPLICAS = 2
REPLICA = """
import sys
from interlock.core.store import open_store
print("ready", flush=True)
sys.stdin.readline()
open_store(sys.argv[1]).close()
"""


def opened_together(url: str) -> list[Store]:
    """Processes, as replicas are, that begin at one word; then a store of ours for each."""
    replicas = [
        subprocess.Popen(
            [sys.executable, "-c", REPLICA, url], stdin=subprocess.PIPE, stdout=subprocess.PIPE,
            stderr=subprocess.PIPE, text=True,
        )
        for _ in range(REPLICAS)
    ]  # fmt: skip
    for replica in replicas:
        assert replica.stdout and replica.stdout.readline() == "ready\n"
    for replica in replicas:
        assert replica.stdin
        replica.stdin.write("now\n")
        replica.stdin.flush()
    said = [replica.communicate(timeout=60)[1][-300:] for replica in replicas]
    assert [(replica.returncode, words) for replica, words in zip(replicas, said, strict=True)] == [
        (0, "")
    ] * REPLICAS
    return [open_store(url) for _ in range(REPLICAS)]


def write_together(stores: list[Store]) -> None:
    def write(store: Store) -> None:
        for number in range(5):
            AuditLog(store, SystemClock()).append("turn", {"principal": "local:ana", "n": number})

    with ThreadPoolExecutor(REPLICAS) as pool:
        list(pool.map(write, stores))


def check(stores: list[Store]) -> None:
    write_together(stores)
    with stores[0].read() as connection:
        assert connection.execute(text("SELECT version_num FROM alembic_version")).scalars().all() == [
            HEAD_REVISION
        ]
    found = AuditLog(stores[0], SystemClock()).verify()
    assert (found.records, found.problem) == (5 * REPLICAS, "")
    for store in stores:
        store.close()


@pytest.mark.system
def test_replicas_that_start_on_one_empty_database_all_start(store_url: str) -> None:
    check(opened_together(store_url))


def test_connections_that_reach_a_new_sqlite_file_at_once_all_open_it(tmp_path):
    barrier = Barrier(4)

    def read_journal_mode(path):
        with closing(connect_to_database(make_url(f"sqlite:///{path}"))) as store:
            barrier.wait(timeout=120)
            with store.read() as connection:
                return connection.exec_driver_sql("PRAGMA journal_mode").scalar()

    paths = [tmp_path / f"{number}.db" for number in range(20) for _ in range(barrier.parties)]
    with ThreadPoolExecutor(barrier.parties) as pool:
        assert set(pool.map(read_journal_mode, paths)) == {"wal"}


def test_a_higher_default_isolation_of_postgresql_changes_nothing(
    postgres: Postgres, postgres_url: str
) -> None:
    name = postgres_url.rpartition("/")[2]
    postgres.execute(f"ALTER DATABASE {name} SET default_transaction_isolation = 'serializable'")
    check(opened_together(postgres_url))
