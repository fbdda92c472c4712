"""The queue of two replicas, on a clock and with threads that the tests move by hand."""

import random
from collections import Counter
from datetime import UTC, datetime, timedelta

import pytest
from sqlalchemy import event, update

from interlock.core.cancellation import Stopped, raise_if_stopped
from interlock.core.errors import ChatAway, StoreAway
from interlock.core.messaging.inbox import MAX_PLACE, NewDelivery, QueueFull
from interlock.core.messaging.leased_jobs import JobKind, JobQueue
from interlock.core.messaging.work_kinds import MAX_ATTEMPTS, WorkKind
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.slots import WorkSlots
from interlock.core.store.tables import inbox


class Installation:
    """The database, the clock and how each question ended."""

    def __init__(self, store):
        self.store = store
        self.time = datetime(2026, 1, 1, tzinfo=UTC)
        self.endings = []

    def now(self):
        return self.time

    def pass_seconds(self, seconds):
        self.time += timedelta(seconds=seconds)


class Replica:
    """Started work stays in `runs` until a test finishes it. A replica dies when the test drops it."""

    def __init__(self, installation, at_once=1):
        self.runs = []
        self.work = raise_if_stopped
        self.endings = installation.endings
        self.queue = WorkQueue(installation.store, installation, start_work=self.runs.append)
        for name in ("question", "press"):
            kind = WorkKind(
                name,
                self.answer_question,
                WorkSlots(at_once),
                report_stopped=lambda delivery, _: self.endings.append(f"{delivery.key} stopped"),
                report_failure=lambda delivery, _: self.endings.append(f"{delivery.key} failed"),
                is_question=name == "question",
                starts_while_draining=name == "press",
            )
            self.queue.register_kind(kind)

    def answer_question(self, delivery):
        self.work()
        self.endings.append(delivery.key)

    def ask(self, key, *, kind="question", lane="", run_here=False):
        """The first letter of the key is the asker."""
        return self.queue.enqueue(NewDelivery(key, kind, {}, lane, asker=key[0]), run_here=run_here)

    def poll(self):
        self.queue.dispatch_work()
        self.queue.renew_leases()
        return len(self.runs)

    def finish_all(self):
        while self.poll():
            self.runs.pop(0)()


@pytest.fixture
def installation(store):
    return Installation(store)


@pytest.mark.parametrize("seed", range(3))
def test_through_deaths_and_restarts_each_question_ends_once_and_in_its_lanes_order(either_store, seed):
    chance = random.Random(seed)
    installation = Installation(either_store)
    replicas = [Replica(installation, 2), Replica(installation, 2)]
    lane_by_key = {}
    for step in range(100):
        index = chance.randrange(2)
        replica = replicas[index]
        action = chance.choices(["ask", "finish", "die", "drain", "stop"], [9, 7, 2, 1, 1])[0]
        if action == "ask":
            key = f"{chance.choice('aaabcd')}{step}"
            lane_by_key[key] = chance.choice(["", "", "thread"])
            assert replica.ask(key, lane=lane_by_key[key], run_here=chance.random() < 0.3)
            assert not chance.choice(replicas).ask(key)
        elif action == "finish" and replica.runs:
            replica.runs.pop(chance.randrange(len(replica.runs)))()
        elif action == "stop" and lane_by_key:
            replica.queue.request_delivery_stop(chance.choice(list(lane_by_key)), "ana")
        elif action == "drain":
            replica.queue.begin_drain(600)
            replica.finish_all()
            replica.queue.stop()
        if action in ("die", "drain"):
            replicas[index] = Replica(installation, 2)
        installation.pass_seconds(chance.randrange(8))
        for replica in replicas:
            replica.poll()
            assert replica.queue.count_running_questions() <= 2
    for _ in range(20):
        installation.pass_seconds(5)
        for replica in replicas:
            replica.finish_all()
    assert Counter(ending.split()[0] for ending in installation.endings) == Counter(list(lane_by_key))
    thread_keys = [key for key in installation.endings if lane_by_key.get(key)]
    assert thread_keys == [key for key in lane_by_key if key in thread_keys]


def test_people_take_turns_and_newcomers_do_not_starve_a_person_with_many_questions(installation):
    replica = Replica(installation)
    for number in range(30):
        replica.ask(f"a{number}")
    for key in "bcdefg":
        replica.ask(key)
        replica.poll()
        replica.runs.pop()()
        installation.pass_seconds(40)
    assert installation.endings == ["a0", "b", "c", "d", "a1", "e"]


def test_a_full_queue_refuses_the_person_who_filled_it_and_takes_anothers_first(installation):
    replica = Replica(installation)
    deliveries = [NewDelivery(f"a{number}", "question", {}, asker="a") for number in range(MAX_PLACE)]
    replica.queue.inbox.store_new_deliveries(deliveries)
    with pytest.raises(QueueFull):
        replica.ask("a-last")
    replica.ask("b")
    assert replica.poll() == 1
    assert replica.queue.get_place("b") == 1
    assert replica.queue.count_waiting_questions() == MAX_PLACE


def test_a_row_of_the_previous_release_keeps_its_place(installation):
    replica = Replica(installation)
    for key in "abc":
        replica.ask(key)
        installation.pass_seconds(1)
    with installation.store.write() as connection:
        connection.execute(update(inbox).where(inbox.c.key == "b").values(asker=None, turn_at=None))
    replica.finish_all()
    assert installation.endings == ["a", "b", "c"]


def test_a_question_waits_for_the_replica_with_its_connection_while_that_lives(installation):
    home, other = Replica(installation), Replica(installation)
    home.ask("a")
    home.ask("b", run_here=True)
    for _ in range(3):
        home.poll()
        installation.pass_seconds(20)
        assert not other.poll()
    installation.pass_seconds(20)
    other.finish_all()
    assert installation.endings == ["a", "b"]


def test_a_draining_replica_finishes_its_work_and_serves_buttons_but_takes_no_question(installation):
    replica = Replica(installation)
    replica.ask("a")
    replica.poll()
    replica.queue.begin_drain(600)
    replica.ask("b")
    replica.ask("c", kind="press")
    replica.finish_all()
    assert installation.endings == ["a", "c"]


def test_triage_and_people_have_slots_of_their_own(installation):
    replica = Replica(installation, 2)
    triage_workers = []
    kind = JobKind("incident", lambda job, _: triage_workers.append(job.owner), at_once=2, calls_model=True)
    replica.queue.jobs.register_kind(kind)
    for key in "abc":
        replica.ask(key)
        JobQueue(installation.store, installation, "").ensure_job_exists(f"incident:{key}")
    replica.poll()
    assert replica.queue.count_waiting_questions() == 2
    for run in replica.runs:
        run()
    assert (len(set(triage_workers)), installation.endings) == (2, ["a", "b"])


def fail_as_outage(*_):
    raise StoreAway("the database is away")


def test_an_outage_of_the_database_uses_no_attempt(installation):
    replica = Replica(installation)
    replica.ask("a")
    for work in [fail_as_outage] * MAX_ATTEMPTS + [raise_if_stopped]:
        replica.work = work
        replica.finish_all()
        installation.pass_seconds(5)
    assert installation.endings == ["a"]


@pytest.mark.parametrize("is_behind_pool", [False, True])
def test_a_lease_that_expired_during_an_outage_stays_with_its_owner(installation, is_behind_pool):
    """A pool does not fail a query during an outage. It holds the query until the database is back."""
    owner, other = Replica(installation, 2), Replica(installation)
    meet_outage = (lambda *_: installation.pass_seconds(15)) if is_behind_pool else fail_as_outage
    owner.ask("a")
    owner.poll()
    installation.pass_seconds(60)
    event.listen(installation.store.engine, "before_execute", meet_outage, once=is_behind_pool)
    other.poll()
    event.remove(installation.store.engine, "before_execute", meet_outage)
    assert (other.poll(), owner.poll()) == (0, 1)
    installation.pass_seconds(20)
    assert not other.poll()


def test_a_throttled_question_goes_before_younger_and_new_ones_on_every_replica(installation):
    first, second = Replica(installation), Replica(installation, 2)
    for replica, key in ((first, "a"), (second, "b")):
        replica.ask(key)
        replica.poll()
    must_wait = []

    def meet_rate_limit():
        WorkQueue.claim_provider(20)
        first.poll()
        must_wait.append(WorkQueue.is_provider_claimed())
        second.ask("c")
        second.finish_all()

    first.work = meet_rate_limit
    second.work = lambda: must_wait.append(WorkQueue.is_provider_claimed())
    first.runs.pop()()
    assert must_wait == [False, True]
    installation.pass_seconds(5)
    second.finish_all()
    assert must_wait == [False, True, False]


@pytest.mark.parametrize(
    ("ending", "pause_seconds", "outcome"),
    [(Stopped(), 0, "a1"), (ChatAway("away"), 30, "a1"), (ChatAway("away"), 86_400, "a1 failed")],
)
def test_a_shutdown_or_up_to_a_day_without_the_chat_uses_no_attempt(
    installation, ending, pause_seconds, outcome
):
    def end_work():
        raise ending

    replica = Replica(installation)
    replica.ask("a1")
    replica.work = end_work
    for _ in range(2 * MAX_ATTEMPTS):
        if replica.poll():
            replica.runs.pop()()
        installation.pass_seconds(pause_seconds)
    replica.work = raise_if_stopped
    replica.finish_all()
    assert installation.endings == [outcome]


def test_a_clock_that_is_set_back_delays_no_question(installation):
    replica = Replica(installation)
    replica.ask("a1")
    installation.pass_seconds(-3600)
    replica.ask("b1")
    replica.finish_all()
    assert sorted(installation.endings) == ["a1", "b1"]
