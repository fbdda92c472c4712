"""SQLite and PostgreSQL hold the same things: tables, order, refusals, jobs, holds, backups."""

from __future__ import annotations

import gzip
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta
from pathlib import Path

import pytest
from alembic import command
from alembic.config import Config
from sqlalchemy import inspect, text

from interlock.agent.answers.turns import Conversations, Turn
from interlock.agent.incidents.memory_index import find_conversations, list_chat_conversations
from interlock.agent.intake.model import Question
from interlock.agent.team.conversation_access import build_answer_condition
from interlock.core.audit import AuditLog
from interlock.core.clock import FixedClock
from interlock.core.errors import BadInput, InterlockError, PolicyDenied, StoreFailed
from interlock.core.evidence.model import Evidence, generate_evidence_id
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import Job, JobKind, JobQueue, run_next_job
from interlock.core.store import MIGRATIONS_DIR, Store, open_store
from interlock.core.store.backup import restore_database_backup, write_database_backup
from interlock.core.store.evidence import EvidenceStore
from interlock.core.store.key_value import RESTORE_MARK_NAME, read_stored_value
from interlock.core.store.retention import Retention
from interlock.core.store.tables import metadata

AT = datetime(2026, 4, 18, 10, 50, tzinfo=UTC)
ANA, BO = Principal("local:ana"), Principal("local:bo")


@pytest.fixture
def clock() -> FixedClock:
    return FixedClock(AT)


@pytest.fixture
def other_store(tmp_path: Path) -> Iterator[Store]:
    """Another empty database, SQLite."""
    opened = open_store(f"sqlite:///{tmp_path / 'other.db'}")
    yield opened
    opened.close()


def filled(store: Store, at: datetime = AT) -> None:
    clock = FixedClock(at)
    log = AuditLog(store, clock)
    for person in (ANA, BO):
        Conversations(store, clock).add_turn(Turn(f"cv_{person.id}", "why?", {"answer": "because"}), person)
        item = Evidence(
            id=generate_evidence_id(), tool="t", args={}, kind="log", subject="", text="x", taken_at=at,
            principal=person.id,
        )  # fmt: skip
        with store.write() as connection:
            EvidenceStore(store).save_evidence(connection, item, "whole text")
        log.append("turn", {"principal": person.id, "words": "größer 💡"})


def counts(store: Store) -> dict[str, int]:
    """Leave out the mark that a restore adds."""
    with store.read() as connection:
        row_counts = {
            table.name: connection.execute(text(f'SELECT count(*) FROM "{table.name}"')).scalar() or 0
            for table in metadata.sorted_tables
        }
    row_counts["noted"] -= read_stored_value(store, RESTORE_MARK_NAME) is not None
    return row_counts


def test_migrations_go_up_down_and_up_again(store_url: str) -> None:
    store = open_store(store_url)
    filled(store)
    config = Config()
    config.set_main_option("script_location", str(MIGRATIONS_DIR))
    for step in (("downgrade", "r0001"), ("upgrade", "head"), ("downgrade", "base"), ("upgrade", "head")):
        with store.engine.begin() as connection:
            config.attributes["connection"] = connection
            getattr(command, step[0])(config, step[1])
    found = inspect(store.engine)
    for table in metadata.sorted_tables:
        assert {c["name"] for c in found.get_columns(table.name)} == {c.name for c in table.columns}
    filled(store)
    assert AuditLog(store, FixedClock(AT)).verify().records == 2
    store.close()


@pytest.mark.parametrize(
    "statement",
    [
        "UPDATE audit SET kind = 'x'",
        "DELETE FROM audit WHERE seq = 1",
        "INSERT INTO audit SELECT seq + 9, at, kind, body, previous, 'h' FROM audit WHERE seq = 2",
        "INSERT INTO audit SELECT 0, at, kind, body, previous, 'g' FROM audit WHERE seq = 2",
    ],
)
def test_the_record_refuses_everything_but_the_next_link(either_store: Store, statement: str) -> None:
    filled(either_store)
    with pytest.raises(StoreFailed, match="append-only"), either_store.write() as connection:
        connection.execute(text(statement))
    assert AuditLog(either_store, FixedClock(AT)).verify().records == 2


def test_postgresql_refuses_to_empty_the_record(postgres_url: str) -> None:
    store = open_store(postgres_url)
    filled(store)
    with pytest.raises(StoreFailed, match="append-only"), store.write() as connection:
        connection.execute(text("TRUNCATE audit"))
    store.close()


def test_many_writers_keep_one_chain(store_url: str, clock: FixedClock) -> None:
    stores = [open_store(store_url) for _ in range(4)]

    def write(store: Store) -> None:
        log = AuditLog(store, clock)
        for number in range(25):
            log.append("turn", {"principal": f"local:{number % 3}", "n": number})

    with ThreadPoolExecutor(4) as pool:
        list(pool.map(write, stores))
    found = AuditLog(stores[0], clock).verify()
    assert (found.records, found.problem) == (100, "")
    assert len(AuditLog(stores[0], clock).names()) == 3
    for store in stores:
        store.close()


def test_a_backup_restores_into_the_other_kind_of_database(
    either_store: Store, other_store: Store, clock: FixedClock, tmp_path: Path
) -> None:
    filled(either_store)
    head = AuditLog(either_store, clock).verify().head
    made = write_database_backup(either_store, tmp_path / "b")
    assert restore_database_backup(other_store, tmp_path / "b") == made
    assert counts(other_store) == counts(either_store)
    assert AuditLog(other_store, clock).verify().head == head
    AuditLog(other_store, clock).append("turn", {})
    assert AuditLog(other_store, clock).verify().intact


def test_a_backup_keeps_the_order_of_keys_in_an_answer(
    either_store: Store, other_store: Store, clock: FixedClock, tmp_path: Path
) -> None:
    Conversations(either_store, clock).add_turn(Turn("cv_1", "which?", {"name": "web", "age": "2d"}), ANA)
    write_database_backup(either_store, tmp_path / "b")
    restore_database_backup(other_store, tmp_path / "b")
    [turn] = Conversations(other_store, clock).list_recent_turns("cv_1", ANA)
    assert list(turn.answer_json) == ["name", "age"]


def test_a_backup_restores_into_postgresql_and_numbering_goes_on(
    other_store: Store, postgres_url: str, clock: FixedClock, tmp_path: Path
) -> None:
    filled(other_store)
    write_database_backup(other_store, tmp_path / "b")
    target = open_store(postgres_url)
    restore_database_backup(target, tmp_path / "b")
    assert counts(target) == counts(other_store)
    Conversations(target, clock).add_turn(Turn("cv_new", "more?", {}), ANA)
    assert AuditLog(target, clock).verify().records == 2
    target.close()


def test_a_damaged_or_cut_backup_is_refused_and_nothing_of_it_kept(
    either_store: Store, other_store: Store, tmp_path: Path
) -> None:
    filled(either_store)
    write_database_backup(either_store, tmp_path / "b")
    content = gzip.decompress((tmp_path / "b").read_bytes())
    counts_before = counts(other_store)
    for number, wrong in enumerate((content[:-80], content.replace(b"local:bo", b"local:xx"), b"", b"{}\n")):
        broken = tmp_path / f"broken{number}"
        broken.write_bytes(gzip.compress(wrong))
        with pytest.raises(BadInput):
            restore_database_backup(other_store, broken)
    assert counts(other_store) == counts_before


def test_a_backup_never_goes_over_what_is_there(either_store: Store, tmp_path: Path) -> None:
    filled(either_store)
    write_database_backup(either_store, tmp_path / "b")
    with pytest.raises(BadInput, match="exists"):
        write_database_backup(either_store, tmp_path / "b")
    with pytest.raises(BadInput, match="not empty"):
        restore_database_backup(either_store, tmp_path / "b")


def test_what_is_old_goes_and_what_is_held_stays(either_store: Store, clock: FixedClock) -> None:
    filled(either_store, AT - timedelta(days=100))
    filled(either_store)
    kept = Retention(either_store, clock)
    number = kept.place_legal_hold(ANA.id, "case 4711", "local:law").id
    gone = kept.delete_expired_rows(90)
    assert (gone.turns, gone.evidence, gone.events) == (1, 1, 0)
    kept.release_legal_hold(number)
    again = kept.delete_expired_rows(90)
    assert (again.turns, again.evidence) == (1, 1)
    assert counts(either_store)["turn"] == 2
    assert counts(either_store)["audit"] == 4


def test_a_person_is_erased_but_not_while_on_hold(either_store: Store, clock: FixedClock) -> None:
    filled(either_store)
    kept = Retention(either_store, clock)
    number = kept.place_legal_hold("*", "audit of the year", "local:law").id
    with pytest.raises(PolicyDenied, match="legal hold"):
        kept.erase_person_data(ANA.id)
    kept.release_legal_hold(number)
    assert kept.erase_person_data(ANA.id).turns == 1
    assert counts(either_store) == {**counts(either_store), "turn": 1, "evidence": 1, "outbox": 1}
    with pytest.raises(BadInput, match="no hold"):
        kept.release_legal_hold(number)


def test_a_job_is_leased_by_one_worker_at_a_time(either_store: Store, clock: FixedClock) -> None:
    JobQueue(either_store, clock, "a").ensure_job_exists("checkpoint:main", interval=timedelta(minutes=5))
    JobQueue(either_store, clock, "b").ensure_job_exists("checkpoint:main", interval=timedelta(minutes=5))
    with ThreadPoolExecutor(8) as pool:
        leased = list(pool.map(lambda n: JobQueue(either_store, clock, f"w{n}").lease_next_job(), range(8)))
    assert sum(work is not None for work in leased) == 1


def test_a_dead_workers_job_is_taken_over_when_its_lease_is_up(
    either_store: Store, clock: FixedClock
) -> None:
    first = JobQueue(either_store, clock, "dies")
    first.ensure_job_exists("expire", interval=timedelta(hours=1))
    work = first.lease_next_job()
    assert work is not None
    later = FixedClock(AT + timedelta(minutes=6))
    second = JobQueue(either_store, later, "lives")
    assert JobQueue(either_store, clock, "early").lease_next_job() is None
    taken = second.lease_next_job()
    assert taken is not None and taken.name == "expire"
    first.complete_job(work)  # too late: it is not its job any more
    assert second.lease_next_job() is None
    second.complete_job(taken)
    assert JobQueue(either_store, FixedClock(AT + timedelta(hours=2)), "next").lease_next_job() is not None


def test_a_failing_job_is_tried_again_later_each_time_and_says_why(
    either_store: Store, clock: FixedClock
) -> None:
    def broken(work: Job, _jobs: JobQueue) -> None:
        raise InterlockError(f"the endpoint is down, attempt {work.attempts}")

    at, waits = AT, []
    JobQueue(either_store, clock, "w").ensure_job_exists("push:siem")
    for _ in range(3):
        assert run_next_job(JobKind("push", broken), either_store, FixedClock(at))
        with either_store.read() as connection:
            row = connection.execute(text("SELECT due_at, error FROM job")).one()
        due = datetime.fromisoformat(row.due_at)
        waits.append((due - at).total_seconds())
        at = due
        assert "endpoint is down" in row.error
    assert waits == [15, 30, 60]
    done: list[str] = []
    kind = JobKind("push", lambda job, _: done.append(job.name))
    assert [run_next_job(kind, either_store, FixedClock(at)) for _ in range(2)] == [True, False]
    assert done == ["push:siem"]


def test_a_job_that_is_woken_while_it_runs_is_done_once_more(either_store: Store, clock: FixedClock) -> None:
    jobs = JobQueue(either_store, clock, "w")

    def wake(at: datetime) -> None:
        with either_store.write() as connection:
            jobs.schedule_job(connection, "incident:1", at)

    wake(AT)
    wake(AT + timedelta(seconds=5))  # it waits already, and sooner
    work = jobs.lease_next_job(kinds=("incident",))
    assert work is not None and jobs.lease_next_job() is None
    wake(AT - timedelta(seconds=1))
    assert JobQueue(either_store, clock, "other").lease_next_job() is None
    jobs.complete_job(work)
    again = jobs.lease_next_job()
    assert again is not None
    jobs.complete_job(again)
    assert jobs.lease_next_job() is None


def test_a_worker_leases_only_what_it_does(either_store: Store, clock: FixedClock) -> None:
    jobs = JobQueue(either_store, clock, "w")
    jobs.ensure_job_exists("incident:1")
    assert jobs.lease_next_job(kinds=("inc", "incident_", "push")) is None
    assert jobs.lease_next_job(kinds=("incident",)) is not None


def test_only_who_holds_the_lease_may_write_what_a_job_came_to(
    either_store: Store, clock: FixedClock
) -> None:
    slow, next_one = JobQueue(either_store, clock, "slow"), JobQueue(either_store, clock, "next")
    slow.ensure_job_exists("incident:1")
    work = slow.lease_next_job(lease_duration=timedelta(0))
    assert work is not None
    with either_store.write() as connection:
        assert slow.has_lease(connection, work)
    assert next_one.lease_next_job() is not None
    with either_store.write() as connection:
        assert not slow.has_lease(connection, work)


def test_the_memory_index_finds_the_turns_that_a_channel_may_open(either_store: Store) -> None:
    conversations = Conversations(either_store, FixedClock(AT))
    for channel in ("public", "own", "other"):
        fields = {"channel": channel, "is_public": channel == "public", "alert": None}
        conversations.add_turn(Turn(channel, "why?", {}, question_fields=fields, subject_keys=("a",)), ANA)
    can_open = build_answer_condition(Question("why?", BO, "cv_1", shared=True, channel="own"))
    with either_store.read() as connection:
        assert find_conversations(connection, {"a"}, can_open) == [("own", False), ("public", False)]
        assert find_conversations(connection, set(), can_open) == []
        assert list_chat_conversations(connection, can_open, AT) == ["own", "public"]
