"""`interlock store move` on real PostgreSQL: every row arrives, and nothing that the old key signed can run."""

import random
import sys
from contextlib import closing

import pytest
from sqlalchemy import JSON, Boolean, Float, Integer, LargeBinary, insert, select, text

from interlock.approvals.gate.store import read_signed_decisions
from interlock.core.audit import AuditLog
from interlock.core.audit.keys import parse_public_key_pem
from interlock.core.clock import SystemClock
from interlock.core.errors import BadInput, InterlockError, StoreFailed
from interlock.core.settings import Settings
from interlock.core.store import open_default_sqlite_store, open_store
from interlock.core.store.tables import metadata
from interlock.surfaces.cli.store_move import move_sqlite_database
from tests.support.gate.world import World

pytestmark = pytest.mark.system
GATE_TABLES = ("audit", "change", "halt", "policy_version", "person", "checkpoint")


def draw_cell(generator, column_type):
    if isinstance(column_type, JSON):
        return {"z": generator.random(), "a": ["é", None]}
    if isinstance(column_type, LargeBinary):
        return generator.randbytes(9)
    if isinstance(column_type, Boolean):
        return generator.random() < 0.5
    if isinstance(column_type, Integer | Float):
        return generator.randrange(1_000, 10**9)
    return f"ü{generator.getrandbits(60):x}"[: getattr(column_type, "length", None)]


def read_rows(store):
    with store.read() as connection:
        return {
            table.name: sorted(map(repr, connection.execute(select(table))))
            for table in metadata.sorted_tables
        }


def read_old_rows(folder):
    with closing(open_store(f"sqlite:///{folder / 'interlock.moved'}")) as store:
        return read_rows(store)


def fill_pilot(folder, seed):
    """Leave a finished, an approved and a proposed change, and drawn rows in every other table."""
    generator = random.Random(seed)
    with closing(open_default_sqlite_store(folder)) as store:
        world = World(store, folder)
        world.board.workload()
        finished = world.approved(replicas=2)
        world.executor.execute_change(finished.id)
        changes = [finished, world.approved(replicas=4), world.scale(replicas=5)]
        with store.write() as connection:
            for table in metadata.sorted_tables:
                for _ in range(0 if table.name in GATE_TABLES else generator.randint(1, 3)):
                    row = {column.name: draw_cell(generator, column.type) for column in table.columns}
                    connection.execute(insert(table), row)
    return changes


def move(folder, target):
    return list(move_sqlite_database(Settings({}), folder, target))


@pytest.fixture
def target(postgres_url):
    with closing(open_store(postgres_url)) as store:
        yield store


@pytest.mark.parametrize("seed", range(2))
def test_a_moved_database_equals_the_old_one_row_by_row_also_after_failures(tmp_path, target, seed):
    fill_pilot(tmp_path, seed)
    empty_rows = read_rows(target)
    failing_table = random.Random(seed).choice(["turn", "watch", "typed_value"])
    with target.write() as connection:
        connection.execute(text(f"ALTER TABLE {failing_table} ADD CONSTRAINT broken CHECK (false)"))
    with pytest.raises(StoreFailed):
        move(tmp_path, target)
    assert read_rows(target) == empty_rows
    with target.write() as connection:
        connection.execute(text(f"ALTER TABLE {failing_table} DROP CONSTRAINT broken"))
    assert move(tmp_path, target)[-1].endswith("audit records verify")
    (tmp_path / "interlock.moved").rename(tmp_path / "interlock.db")  # as if it was killed after its commit
    assert move(tmp_path, target)[-1].endswith("audit records verify")
    assert move(tmp_path, target)[0].startswith("already moved")
    assert read_rows(target) == read_old_rows(tmp_path)


@pytest.mark.parametrize("seed", range(2))
def test_a_repeated_move_changes_nothing_whatever_ran_on_the_volume_since(tmp_path, target, seed):
    fill_pilot(tmp_path, seed)
    move(tmp_path, target)
    old_file = tmp_path / "interlock.moved"
    old_bytes = old_file.read_bytes()
    moved_rows = read_rows(target)
    if seed:
        fill_pilot(tmp_path, seed)  # a pilot ran again, with a new database
    assert move(tmp_path, target)[0].startswith("already moved")
    assert read_rows(target) == moved_rows

    with target.write() as connection:  # the operator names another database
        for table in metadata.sorted_tables:
            connection.execute(text(f'ALTER TABLE "{table.name}" DISABLE TRIGGER USER'))
            connection.execute(table.delete())
    with pytest.raises(BadInput, match="another database"):
        move(tmp_path, target)
    assert not any(read_rows(target).values())
    assert old_file.read_bytes() == old_bytes


def test_a_move_is_recognised_without_the_old_file_but_not_by_another_pilot(tmp_path, target):
    fill_pilot(tmp_path, seed=0)
    move(tmp_path, target)
    (tmp_path / "interlock.moved").unlink()
    fill_pilot(tmp_path, seed=1)
    assert move(tmp_path, target)[0].startswith("already moved")
    fill_pilot(tmp_path / "other", seed=0)
    with pytest.raises(BadInput, match="in use"):
        move(tmp_path / "other", target)


def test_databases_without_a_signing_key_are_told_apart_by_their_records(tmp_path, target):
    for name in ("first", "second"):
        with closing(open_default_sqlite_store(tmp_path / name)) as store:
            AuditLog(store, SystemClock()).append("search", {"by": name})
    move(tmp_path / "first", target)
    assert move(tmp_path / "first", target)[0].startswith("already moved")
    with pytest.raises(BadInput, match="in use"):
        move(tmp_path / "second", target)


def test_open_changes_end_and_old_decisions_verify_with_the_recorded_key(tmp_path, target):
    changes = fill_pilot(tmp_path, seed=0)
    move(tmp_path, target)
    with target.read() as connection:
        [decision] = read_signed_decisions(connection, changes[0].id)
    [record] = AuditLog(target, SystemClock()).of_kind("store.moved", after=0)
    public_key = parse_public_key_pem(record.body["retired_approvals_key"].encode())
    public_key.verify(bytes.fromhex(decision.signature), decision.body)

    (tmp_path / "split").mkdir()
    world = World(target, tmp_path / "split")
    world.board.workload()
    assert [world.state(change) for change in changes] == ["SUCCEEDED", "REVOKED", "REVOKED"]
    old_gate = World(target, tmp_path)  # somebody who kept the old key, and reaches the new database
    old_gate.board.workload()
    with pytest.raises(InterlockError, match="not made here"):
        world.say("ben", old_gate.scale(replicas=6))


def test_a_database_in_use_is_refused_before_anything_is_revoked(tmp_path, target):
    changes = fill_pilot(tmp_path, seed=0)
    World(target, tmp_path).audit.append("search", {})
    with pytest.raises(BadInput, match="in use"):
        move(tmp_path, target)
    with closing(open_default_sqlite_store(tmp_path)) as store:
        assert World(store, tmp_path).state(changes[2]) == "PROPOSED"


def test_an_interrupted_change_is_named_writes_nothing_more_and_can_be_settled(tmp_path, target):
    with closing(open_default_sqlite_store(tmp_path)) as store:
        pilot = World(store, tmp_path)
        pilot.board.workload()
        change = pilot.approved()
        pilot.board.at_write = lambda: sys.exit("killed")
        with pytest.raises(SystemExit):
            pilot.executor.execute_change(change.id)
    assert change.id in "".join(move(tmp_path, target))
    (tmp_path / "split").mkdir()
    world = World(target, tmp_path / "split")
    world.board.down = True
    for _ in range(2):
        world.clock.pass_by(hours=1)
        world.worker().run_single_pass()
    assert (world.state(change), world.board.written) == ("OUTCOME_UNKNOWN", [])
    world.workflow.resolve_outcome_manually(world.decider("ben"), change.id, applied=False, reason="I looked")
    assert world.state(change) == "FAILED"
