"""The jobs of two replicas, with the service's own kinds, on a clock and with threads that the tests move by hand."""

import random
import threading
from collections import Counter
from contextlib import ExitStack, closing
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from queue import Queue

import pytest
from sqlalchemy import event, make_url, select, text

from evals.scripted import ScriptedModel
from interlock.core.cancellation import Stopped, raise_if_stopped, sleep_unless_stopped
from interlock.core.clock import SystemClock, format_stored_time
from interlock.core.errors import ChatAway, InterlockError, StoreAway
from interlock.core.history.worker import HistoryWorker
from interlock.core.messaging.inbox import NewDelivery
from interlock.core.messaging.leased_jobs import MAX_CRASHES, JobKind, JobQueue
from interlock.core.messaging.work_kinds import WorkKind
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.slots import WorkSlots
from interlock.core.store import open_store
from interlock.core.store.tables import job
from interlock.surfaces.serve_settings import ServeSettings
from interlock.surfaces.service.app import create_app
from tests.support.database.front_ends import run_transaction_pool
from tests.support.database.postgres import NotHere
from tests.support.demo_runtime import opened, settings_in
from tests.support.lanes import missing

RELEASED_LEASE_SQL = text(
    "UPDATE job SET owner = 'old', leased_until = :end "
    "WHERE name = :name AND due_at <= :now AND coalesce(leased_until, '') <= :now"
)


class Installation:
    """The database, the clock and the names of the jobs that ran."""

    def __init__(self, store):
        self.store = store
        self.time = datetime(2026, 1, 1, tzinfo=UTC)
        self.done_names = []

    def now(self):
        return self.time

    def pass_seconds(self, seconds):
        self.time += timedelta(seconds=seconds)

    def add_job(self, name):
        JobQueue(self.store, self, "").ensure_job_exists(name)

    def run_as_released_replica(self, name):
        lease_end = format_stored_time(self.time + timedelta(seconds=30))
        parameters = {"name": name, "now": format_stored_time(self.time), "end": lease_end}
        with self.store.write() as connection:
            if connection.execute(RELEASED_LEASE_SQL, parameters).rowcount:
                connection.execute(job.delete().filter_by(name=name))
                self.done_names.append(name)

    def read_job(self, name):
        with self.store.read() as connection:
            return connection.execute(select(job).filter_by(name=name)).one()


class Replica:
    """Started work stays in `runs` until a test finishes it. A replica dies when the test drops it."""

    def __init__(self, installation, kinds):
        self.runs = []
        self.work = raise_if_stopped
        self.done_names = installation.done_names
        self.queue = WorkQueue(installation.store, installation, start_work=self.runs.append)
        for kind in kinds:
            self.queue.jobs.register_kind(replace(kind, handle=self.handle_job, interval=None))

    def handle_job(self, leased_job, _jobs):
        self.work()
        self.done_names.append(leased_job.name)

    def poll(self):
        self.queue.renew_leases()
        self.queue.dispatch_work()
        return len(self.runs)

    def finish_all(self):
        while self.poll():
            self.runs.pop(0)()


@pytest.fixture(scope="module")
def kinds(tmp_path_factory):
    folder = tmp_path_factory.mktemp("service")
    with opened(
        folder,
        folder / "cache",
        settings_in(folder, agent={"advice": True}),
        model=lambda: ScriptedModel(script=[]),
    ) as runtime:
        queue = create_app(runtime, ServeSettings()).queue
        HistoryWorker("prod", *[None] * 7).join_queue(queue)
        return [kind for kind, _ in queue.jobs._kinds.values()]


@pytest.fixture
def pooled_store(postgres, postgres_url):
    with ExitStack() as stack:
        try:
            port = stack.enter_context(run_transaction_pool(postgres.port))
        except NotHere as error:
            missing(str(error))
        yield stack.enter_context(closing(open_store(str(make_url(postgres_url).set(port=port)))))


def name_job(kind, number):
    return kind.name if ":" in kind.name else f"{kind.name}:{number}"


def play_replicas(store, kinds, seed):
    chance = random.Random(seed)
    installation = Installation(store)
    replicas = [Replica(installation, kinds) for _ in range(2)]
    names = []
    for step in range(120):
        index = chance.randrange(2)
        replica = replicas[index]
        action = chance.choices(["add", "finish", "die", "old"], [9, 7, 1, 5])[0]
        name = name_job(chance.choice(kinds), step)
        if action == "add" and name not in names:
            names.append(name)
            installation.add_job(name)
        elif action == "finish" and replica.runs:
            replica.runs.pop(chance.randrange(len(replica.runs)))()
        elif action == "die":
            replicas[index] = Replica(installation, kinds)
        elif action == "old" and names:
            installation.run_as_released_replica(chance.choice(names))
        installation.pass_seconds(chance.randrange(15))
        for replica in replicas:
            replica.poll()
            assert replica.queue.count_running_questions() <= 3
    for _ in range(2):
        for replica in replicas:
            replica.finish_all()
        installation.pass_seconds(600)
    assert Counter(installation.done_names) == Counter(names)


def race_replicas(store):
    names = [f"post:{number}" for number in range(40)]
    done_names = Queue()
    kind = JobKind("post", lambda leased_job, _: done_names.put(leased_job.name), at_once=8)
    queues = [WorkQueue(store, SystemClock()) for _ in range(2)]
    for name in names:
        JobQueue(store, SystemClock(), "").ensure_job_exists(name)
    with ExitStack() as stack:
        for queue in queues:
            queue.jobs.register_kind(kind)
            queue.start()
            stack.callback(queue.stop)
        assert {done_names.get(timeout=60) for _ in names} == set(names)
    assert done_names.empty()


@pytest.mark.parametrize("seed", range(3))
def test_each_job_runs_once_through_deaths_and_beside_a_released_replica(either_store, kinds, seed):
    play_replicas(either_store, kinds, seed)


def test_two_running_dispatchers_double_no_job(either_store):
    race_replicas(either_store)


@pytest.mark.system
def test_each_job_runs_once_behind_a_transaction_pool(pooled_store, kinds):
    play_replicas(pooled_store, kinds, seed=0)
    race_replicas(pooled_store)


@pytest.mark.parametrize("obstacle", ["full", "throttled", "draining"])
def test_only_jobs_that_call_a_model_wait_for_other_work(store, kinds, obstacle):
    installation = Installation(store)
    replica = Replica(installation, kinds)
    replica.queue.register_kind(WorkKind("question", lambda _: start_jobs(), WorkSlots(1), None, None))
    started_names = set()

    def start_jobs():
        if obstacle == "throttled":
            WorkQueue.claim_provider(600)
        if obstacle == "draining":
            replica.queue.begin_drain(600)
        for name in ("incident:a", "incident:b", *(name_job(kind, 1) for kind in kinds)):
            installation.add_job(name)
            installation.pass_seconds(1)
        replica.poll()
        started_names.update(kind.name for kind in kinds if installation.read_job(name_job(kind, 1)).owner)

    replica.queue.enqueue(NewDelivery("a", "question", {}))
    replica.poll()
    replica.runs.pop()()
    waiting_names = {kind.name for kind in kinds} - started_names
    model_names = {kind.name for kind in kinds if kind.calls_model}
    assert {"post", "checkpoint", "verify"} < started_names
    assert {"incident", "advise"} < model_names
    assert waiting_names == (model_names if obstacle == "draining" else model_names - {"advise"})


def test_only_younger_jobs_that_call_a_model_leave_it_to_a_throttled_job(store, kinds):
    installation = Installation(store)
    replica = Replica(installation, kinds)
    installation.add_job("incident:oldest")
    replica.poll()
    for kind in kinds:
        installation.add_job(name_job(kind, 1))
    waiting_counts = Counter()

    def meet_rate_limit():
        WorkQueue.claim_provider(20)
        assert not WorkQueue.is_provider_claimed()
        replica.work = lambda: waiting_counts.update([WorkQueue.is_provider_claimed()])
        replica.finish_all()

    replica.work = meet_rate_limit
    replica.runs.pop()()
    assert waiting_counts == Counter(kind.calls_model for kind in kinds)


def test_a_lost_lease_cancels_its_job_and_no_other(either_store, kinds):
    installation = Installation(either_store)
    replica = Replica(installation, kinds)
    for name in ("post:a", "post:b"):
        installation.add_job(name)
    replica.poll()
    installation.pass_seconds(60)
    installation.run_as_released_replica("post:a")
    replica.finish_all()
    assert installation.done_names == ["post:a", "post:b"]


@pytest.mark.system
def test_a_locked_row_holds_up_neither_another_lease_nor_the_dispatcher(pooled_store, kinds):
    installation = Installation(pooled_store)
    replica = Replica(installation, kinds)
    for name in ("post:a", "post:b"):
        installation.add_job(name)
    replica.poll()
    for name in ("split:a", "split:b"):
        installation.add_job(name)
    installation.pass_seconds(10)
    with pooled_store.write() as connection:
        connection.execute(select(job).where(job.c.name.endswith(":a")).with_for_update())
        assert (replica.poll(), replica.poll()) == (4, 4)
    assert installation.read_job("post:b").leased_until > installation.read_job("post:a").leased_until
    wait_for_locked_row = replica.runs.pop(2)
    wait_for_locked_row()
    assert installation.read_job("post:b").leased_until == installation.read_job("post:a").leased_until
    replica.finish_all()
    assert len(installation.done_names) == 4


def test_a_recurring_job_is_created_and_runs_once_an_interval_on_two_replicas(store):
    installation = Installation(store)
    replicas = [Replica(installation, []) for _ in range(2)]
    for replica in replicas:
        replica.queue.jobs.register_kind(JobKind("verify", replica.handle_job, interval=timedelta(hours=1)))
    for _ in range(18):
        for replica in replicas:
            replica.finish_all()
        installation.pass_seconds(600)
    assert installation.done_names == ["verify"] * 3


def test_an_idle_poll_takes_one_connection_and_two_queries(either_store, kinds):
    replica = Replica(Installation(either_store), kinds)
    steps = Counter()
    for name in ("checkout", "before_execute"):
        event.listen(either_store.reserved.engine, name, lambda *_, name=name: steps.update([name]))
    replica.poll()
    assert steps == {"checkout": 1, "before_execute": 2}


@pytest.mark.parametrize("error", [InterlockError("refused"), StoreAway("away"), ValueError()])
def test_failures_end_no_job_or_routine_for_good(store, kinds, error):
    def fail(*_):
        raise error

    installation = Installation(store)
    replica = Replica(installation, kinds)
    replica.queue.jobs.register_routine(
        lambda: replica.handle_job(JobKind("routine", None), None), timedelta(hours=1)
    )
    installation.add_job("post:a")
    replica.work = fail
    replica.finish_all()
    assert installation.read_job("post:a").attempts == (0 if isinstance(error, StoreAway) else 1)
    replica.work = raise_if_stopped
    installation.pass_seconds(3600)
    replica.finish_all()
    assert installation.done_names == ["routine", "post:a"]


def test_an_endless_job_starts_after_an_outage_delays_no_drain_and_is_released_by_a_stop(either_store):
    has_failed, has_started = threading.Event(), threading.Event()

    def fail_once(*_):
        if not has_failed.is_set():
            has_failed.set()
            raise StoreAway("the database is away")

    def record_history(_job, _jobs):
        has_started.set()
        sleep_unless_stopped(3600)

    event.listen(either_store.reserved.engine, "before_execute", fail_once)
    queue = WorkQueue(either_store, SystemClock())
    queue.jobs.register_kind(JobKind("history:a", record_history, interval=timedelta(seconds=3)))
    queue.start()
    try:
        assert has_started.wait(60)
        queue.begin_drain(3600)
        queue.wait_for_drain()
    finally:
        queue.stop()
    assert JobQueue(either_store, SystemClock(), "next").lease_next_job().name == "history:a"


def test_a_job_that_kills_its_replicas_is_given_up_and_takes_no_other_along(store):
    installation = Installation(store)
    given_up_names = []
    kind = JobKind("post", None, at_once=2, give_up=lambda job, _: given_up_names.append(job.name))
    for name in ("post:deadly", "post:harmless"):
        installation.add_job(name)
        installation.pass_seconds(1)
    for _ in range(MAX_CRASHES):
        assert Replica(installation, [kind]).poll()
        with store.write() as connection:  # Its alert comes again.
            JobQueue(store, installation, "").schedule_job(
                connection, "post:deadly", datetime(2000, 1, 1, tzinfo=UTC)
            )
        installation.pass_seconds(600)
    Replica(installation, [kind]).finish_all()
    assert (given_up_names, installation.done_names) == (["post:deadly"], ["post:harmless"])


@pytest.mark.parametrize("ending", [Stopped(), ChatAway("away"), StoreAway("away")])
def test_a_shutdown_or_an_outage_counts_for_no_job_and_delays_it_under_a_minute(store, kinds, ending):
    def end_work():
        raise ending

    installation = Installation(store)
    installation.add_job("post:a")
    replica = Replica(installation, [kind for kind in kinds if kind.name == "post"])
    replica.work = end_work
    for _ in range(2 * MAX_CRASHES):
        assert replica.poll() == 1
        replica.runs.pop()()
        installation.pass_seconds(30)
    replica.work = raise_if_stopped
    replica.finish_all()
    assert installation.done_names == ["post:a"]
