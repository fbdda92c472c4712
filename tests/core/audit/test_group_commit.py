"""Concurrent writers share transactions, and the chain holds exactly the records that were acknowledged."""

import random
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

import pytest
from sqlalchemy import event, insert, select, text
from sqlalchemy.exc import OperationalError

from interlock.core.audit import AuditLog
from interlock.core.audit.spool import Spool
from interlock.core.errors import BadInput, StoreFailed
from interlock.core.store.tables import cursor

WRITER_COUNT, RECORD_COUNT = 12, 120


def run_writers(write_record):
    with ThreadPoolExecutor(WRITER_COUNT) as pool:
        return list(pool.map(write_record, range(RECORD_COUNT)))


def fail_commits(store, share, generator):
    def fail_commit(connection):
        if generator.random() < share:
            connection.connection.rollback()
            raise OperationalError("COMMIT", None, OSError("the disk failed"))

    event.listen(store.engine, "commit", fail_commit)
    return lambda: event.remove(store.engine, "commit", fail_commit)


@pytest.mark.parametrize(("seed", "failing_share"), [(1, 0), (2, 0.3)])
def test_the_chain_holds_exactly_the_acknowledged_records(either_store, clock, seed, failing_share):
    generator = random.Random(seed)
    faults = generator.choices(["", "statement", "exception"], [18, 1, 1], k=RECORD_COUNT)
    replicas = [AuditLog(either_store, clock), AuditLog(either_store, clock)]
    fail_commits(either_store, failing_share, generator)

    def write_record(number):
        def write_row(connection):
            connection.execute(insert(cursor).values(name=f"row:{number}", seq=number, at=""))
            if faults[number] == "statement":
                connection.execute(text("SELECT * FROM missing_table"))
            if faults[number] == "exception":
                raise BadInput("the row is wrong")

        log = replicas[number % 2]
        with suppress(StoreFailed, BadInput):
            record = log.append("turn", {"principal": f"local:{number % 7}", "n": number}, beside=write_row)
            assert list(log.since(record.seq - 1, most=1)) == [record]
            assert log.names()[record.body["principal"]] == f"local:{number % 7}"
            assert record.body["n"] == number
            return record
        return None

    records = list(filter(None, run_writers(write_record)))
    numbers = {record.body["n"] for record in records}
    assert list(replicas[0].since()) == sorted(records, key=lambda record: record.seq)
    assert replicas[0].verify().intact
    with either_store.read() as connection:
        assert set(connection.scalars(select(cursor.c.seq).where(cursor.c.name.like("row:%")))) == numbers
    sound_numbers = {number for number, fault in enumerate(faults) if not fault}
    assert set() < numbers < sound_numbers if failing_share else numbers == sound_numbers


def test_writers_share_transactions_and_one_connection(either_store, clock):
    log = AuditLog(either_store, clock)
    connection_counts, observer_threads = [], {}
    engine = either_store.engine
    event.listen(engine, "commit", lambda _: connection_counts.append(engine.pool.checkedout()))
    log.observe(lambda record: observer_threads.update({record.seq: threading.get_ident()}))
    barrier = threading.Barrier(WRITER_COUNT)

    def write_record(number):
        barrier.wait()
        return log.append("turn", {"n": number}).seq, threading.get_ident()

    assert dict(run_writers(write_record)) == observer_threads
    assert len(connection_counts) < RECORD_COUNT
    assert set(connection_counts) == {1}


def test_the_reads_of_a_failed_group_reach_the_chain_once_through_the_spool(either_store, clock, tmp_path):
    spool = Spool(tmp_path / "spool")
    spool.preallocate_file()
    log = AuditLog(either_store, clock, spool=spool)
    repair_store = fail_commits(either_store, 0.3, random.Random(1))
    kinds = ("tool.intent", "tool.outcome")
    assert all(run_writers(lambda number: log.note_all([(kind, {"n": number}) for kind in kinds])))
    repair_store()
    log.append("turn", {})
    for kind in kinds:
        assert sorted(record.body["n"] for record in log.of_kind(kind, after=0)) == list(range(RECORD_COUNT))
    assert any("spooled_at" in record.body for record in log.since())
    assert log.verify().intact


def test_writers_of_one_lock_wait_without_a_connection(either_store):
    def count_connections(_number):
        with either_store.write_exclusively(1):
            return either_store.engine.pool.checkedout()

    assert set(run_writers(count_connections)) == {1}
