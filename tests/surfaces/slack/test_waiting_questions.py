"""A Slack question that waits for a model lets the next one start."""

from __future__ import annotations

import threading
from contextlib import closing
from types import SimpleNamespace

from interlock.core.messaging.inbox import NewDelivery
from interlock.core.slots import release_slots_while_waiting
from interlock.core.store import open_default_sqlite_store
from interlock.surfaces.slack.deliveries import QUESTION_KIND
from interlock.surfaces.slack.workers import ThreadWorkers
from tests.support.database.migrated import migrated


def test_three_questions_wait_together_on_one_slot(tmp_path):
    all_waiting = threading.Barrier(4, timeout=30)
    started_keys = set()

    def wait_for_model(delivery):
        started_keys.add(delivery.key)
        with release_slots_while_waiting():
            all_waiting.wait()

    with closing(open_default_sqlite_store(migrated(tmp_path / "state"))) as store:
        workers = ThreadWorkers(store, question_worker_count=1, max_waiting=2)
        workers.inbox.store_new_deliveries([NewDelivery(key, QUESTION_KIND, {}) for key in "abc"])
        workers.start(SimpleNamespace(answer_question=wait_for_model, report_stopped=None), wait_for_model)
        try:
            all_waiting.wait()
        finally:
            workers.shut_down()
    assert started_keys == set("abc")
