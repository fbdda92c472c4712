"""The store gives the same results directly, behind a transaction pool, through a switchover and in its own schema."""

import random
import re
import secrets
import tempfile
from contextlib import ExitStack, closing
from datetime import timedelta
from pathlib import Path

import psycopg
import pytest
from sqlalchemy import make_url, text

from interlock.agent.answers.turns import Conversations, Turn
from interlock.core.audit import AuditLog
from interlock.core.audit.spool import Spool
from interlock.core.clock import SystemClock
from interlock.core.errors import StoreAway, StoreFailed
from interlock.core.identity import Principal
from interlock.core.messaging.leased_jobs import JobKind, JobQueue, run_next_job
from interlock.core.store import key_value, open_store
from interlock.core.store.roles import create_database_roles
from interlock.core.store.settings import StoreSettings
from interlock.index.store.lock import Busy
from interlock.index.store.shared_location import SharedIndexes
from tests.support.database.front_ends import run_transaction_pool, serve_moving_address
from tests.support.database.postgres import NotHere, running
from tests.support.lanes import missing

pytestmark = pytest.mark.system
CLOCK = SystemClock()
ANA = Principal("local:ana")
SHOW_TIMEOUT = text("SHOW idle_in_transaction_session_timeout")


@pytest.fixture
def stack():
    with ExitStack() as stack:
        yield stack


def open_replica(stack, url, **parts):
    return stack.enter_context(closing(open_store(str(make_url(url).set(**parts)))))


def start_pool(stack, port):
    try:
        return stack.enter_context(run_transaction_pool(port))
    except NotHere as error:
        missing(str(error))


def execute_sql(url, script):
    with psycopg.connect(url.replace("+psycopg", ""), autocommit=True) as connection:
        connection.execute(script)


def play_operations(stores, seed):
    generator = random.Random(seed)
    results = []
    for number in range(40):
        writer, reader = generator.choices(stores, k=2)
        results.append(key_value.read_stored_value(reader, f"key-{generator.randrange(3)}"))
        key_value.write_stored_value(writer, f"key-{generator.randrange(3)}", number)
        results.append(AuditLog(writer, CLOCK).append("test", {"number": number}).seq)
        JobQueue(writer, CLOCK, "a").ensure_job_exists(f"test:{number}")
        assert run_next_job(JobKind("test", lambda job, _: results.append(job.name)), reader, CLOCK)
    assert not AuditLog(stores[0], CLOCK).verify().problem
    return results


@pytest.mark.parametrize("has_pool", [False, True])
def test_neither_a_pool_nor_a_switchover_changes_a_result(postgres_url, stack, has_pool):
    direct_stores = [open_replica(stack, postgres_url) for _ in range(2)]
    folder = stack.enter_context(tempfile.TemporaryDirectory())
    primary = stack.enter_context(running(Path(folder)))
    standby = primary.create_standby()
    stack.callback(standby.kill)
    address = stack.enter_context(serve_moving_address(primary.port))
    port = start_pool(stack, address.port) if has_pool else address.port
    stores = [open_replica(stack, primary.url(), port=port) for _ in range(2)]
    assert play_operations(stores, seed=1) == play_operations(direct_stores, seed=1)

    primary.kill()
    standby.promote()
    primary.start_as_standby()
    with pytest.raises(StoreFailed, match="read-only"):
        key_value.write_stored_value(stores[0], "key-0", "refused")
    for store in stores:
        assert AuditLog(store, CLOCK).size() == 40
    address.target_port = standby.port
    assert play_operations(stores, seed=2) == play_operations(direct_stores, seed=2)

    hosts = f"host=127.0.0.1:{primary.port}&host=127.0.0.1:{standby.port}"
    assert AuditLog(open_replica(stack, f"postgresql://interlock@/postgres?{hosts}"), CLOCK).size() == 80


def test_no_setting_or_lock_outlives_its_transaction(postgres, postgres_url, stack):
    store = open_replica(stack, postgres_url, port=start_pool(stack, postgres.port))
    with store.write() as writer, store.read(streams_rows=True) as reader:
        assert writer.scalar(SHOW_TIMEOUT) == reader.scalar(SHOW_TIMEOUT) == "1min"
    replicas = [stack.enter_context(closing(SharedIndexes(store.engine))) for _ in range(2)]
    location = replicas[0].get_index_location("runbooks")
    for _ in range(4):
        assert [replica.try_acquire_leadership() for replica in replicas] == [True, False]
        with location.hold_writer_lock(), pytest.raises(Busy), location.hold_writer_lock():
            pass
        with store.read() as connection:
            assert connection.scalar(SHOW_TIMEOUT) == "0"
        assert location.current_writer == ""


@pytest.mark.parametrize("fault", ["before", "after"])
def test_a_commit_without_a_reply_is_never_doubled(postgres, postgres_url, stack, tmp_path, fault):
    address = stack.enter_context(serve_moving_address(postgres.port))
    store = open_replica(stack, postgres_url, port=address.port)
    execute_sql(
        postgres_url,
        """CREATE FUNCTION delay_commit() RETURNS trigger AS 'BEGIN PERFORM pg_sleep(0.2); RETURN NULL; END' LANGUAGE plpgsql;
        CREATE CONSTRAINT TRIGGER slow AFTER INSERT ON turn INITIALLY DEFERRED FOR EACH ROW EXECUTE FUNCTION delay_commit()""",
    )
    conversations = Conversations(store, CLOCK)
    address.commit_fault = fault
    conversations.add_turn(Turn("cv_1", "why?", {"answer": "because"}), ANA)
    assert len(conversations.list_recent_turns("cv_1", ANA)) == 1

    spool = Spool(tmp_path / "spool")
    spool.preallocate_file()
    audit = AuditLog(store, CLOCK, spool=spool)
    address.commit_fault = fault
    with pytest.raises(StoreAway):
        audit.append("decision", {})
    address.commit_fault = fault
    assert audit.note("read", {})
    audit.append("later", {})
    kinds = [record.kind for record in audit.tail()]
    assert kinds == {"before": ["read", "later"], "after": ["decision", "read", "later"]}[fault]


@pytest.mark.parametrize("schema", ["{owner}", '"Ops Tools"'])
def test_the_roles_work_in_a_schema_beside_another_application(postgres_url, stack, schema):
    owner = f"ops_{secrets.token_hex(4)}"
    schema = schema.format(owner=owner)
    execute_sql(
        postgres_url,
        f"""CREATE ROLE {owner} LOGIN CREATEROLE; CREATE SCHEMA {schema} AUTHORIZATION {owner};
        ALTER ROLE {owner} SET search_path = {schema}, public;
        CREATE TABLE public.alembic_version AS SELECT '4465047574b1' AS version_num; CREATE TABLE public.job (id int)""",
    )
    urls = {f"{side}_url": f"postgresql://{owner}_{side}:made-up@db/ops" for side in ("chat", "approvals")}
    create_database_roles(open_replica(stack, postgres_url, username=owner), StoreSettings(**urls))
    stores = [open_replica(stack, postgres_url, username=f"{owner}_{side}") for side in ("chat", "approvals")]
    assert play_operations(stores, seed=1)[-2:] == [40, "test:39"]
    for statement in ("SELECT * FROM public.job", "DELETE FROM decision"):
        with pytest.raises(StoreFailed, match="permission denied"), stores[0].write() as connection:
            connection.execute(text(statement))


def test_the_roles_get_all_our_tables_and_sequences_and_no_others(postgres_url, stack):
    store = open_replica(stack, postgres_url)
    query = text(
        "SELECT relname, relacl::text FROM pg_class "
        "WHERE relnamespace = 'public'::regnamespace AND relkind IN ('r', 'p', 'v', 'S')"
    )

    def read_grants():
        with store.read() as connection:
            return dict(connection.execute(query).all())

    own_names = set(read_grants())
    execute_sql(postgres_url, "CREATE TABLE countries (id serial); GRANT SELECT ON countries TO PUBLIC")
    old_grants = read_grants()
    prefix = f"ops_{secrets.token_hex(4)}"
    urls = {f"{side}_url": f"postgresql://{prefix}_{side}@db/ops" for side in ("chat", "approvals")}
    role_names = create_database_roles(store, StoreSettings(**urls))
    grants = read_grants()
    assert {name for name in grants if grants[name] != old_grants[name]} == own_names
    for name in own_names:
        assert all(re.search(f"{role}=a?[rU]", grants[name]) for role in role_names), name


def test_a_schema_that_is_added_later_hides_no_data(postgres_url, stack):
    key_value.write_stored_value(open_replica(stack, postgres_url), "key", 1)
    execute_sql(postgres_url, "CREATE SCHEMA interlock")
    assert key_value.read_stored_value(open_replica(stack, postgres_url), "key") == 1


def test_a_periodic_job_renews_its_lease(either_store):
    jobs = JobQueue(either_store, CLOCK, "a")
    jobs.ensure_job_exists("verify", interval=timedelta(days=1))
    lease_ends = set()

    def watch_lease(_job, _jobs):
        deadline = CLOCK.now() + timedelta(seconds=30)
        while len(lease_ends) < 3 and CLOCK.now() < deadline:
            with either_store.read() as connection:
                lease_ends.add(connection.scalar(text("SELECT leased_until FROM job")))

    run_next_job(JobKind("verify", watch_lease, timedelta(seconds=0.5)), either_store, CLOCK)
    assert len(lease_ends) == 3


def test_a_read_needs_no_test_of_its_connection_and_survives_a_hang_up(postgres_url, stack):
    store = open_replica(stack, postgres_url)
    last_query_sql = "SELECT query FROM pg_stat_activity WHERE pid = %s"
    last_queries = set()
    with psycopg.connect(postgres_url.replace("+psycopg", ""), autocommit=True) as observer:
        for _ in range(3):
            with store.read() as connection:
                backend_id = connection.scalar(text("SELECT pg_backend_pid()"))
            with store.read():
                last_queries.update(observer.execute(last_query_sql, [backend_id]).fetchone())
        observer.execute("SELECT pg_terminate_backend(%s, 60000)", [backend_id])
    assert "SELECT pg_backend_pid()" in last_queries
    assert key_value.read_stored_value(store, "key") is None
