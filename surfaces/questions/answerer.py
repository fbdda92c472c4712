"""Answers a queued question, on the replica that accepted it or, after that one's death, on another."""

from __future__ import annotations

import logging
import threading
from collections.abc import Iterator, Sequence
from datetime import datetime
from weakref import WeakValueDictionary

from interlock.agent.answers.events import TurnEvent
from interlock.agent.intake.model import Question
from interlock.agent.intake.quotes import Quote
from interlock.agent.runtime import Runtime
from interlock.core.cancellation import Stopped, raise_if_stopped
from interlock.core.clock import SystemClock
from interlock.core.errors import InterlockError, StoreAway, StoreFailed
from interlock.core.messaging.inbox import Delivery
from interlock.core.messaging.work_queue import MeasureQuestion
from interlock.surfaces.error_responses import format_error_for_log, get_http_status
from interlock.surfaces.questions.feed import Feed
from interlock.surfaces.questions.queued_question import MAX_QUEUE_TIME, QueuedQuestion
from interlock.surfaces.questions.receipts import Receipts, build_stopped_error

log = logging.getLogger(__name__)


class QueuedAnswerer:
    """The queue's handler, with what one process knows about its questions beyond the database."""

    def __init__(self, runtime: Runtime, measure_question: MeasureQuestion) -> None:
        self._runtime = runtime
        self._receipts = Receipts(runtime.store)
        self._measure_question = measure_question
        self._feeds: WeakValueDictionary[str, Feed] = WeakValueDictionary()
        self._pictures: dict[str, tuple[datetime, Sequence[Quote]]] = {}
        self._lock = threading.Lock()

    def open_feed(self, question_id: str) -> Feed:
        """Return the question's feed. It lasts while somebody holds it."""
        with self._lock:
            return self._feeds.setdefault(question_id, Feed())

    def keep_pictures(self, question_id: str, pictures: Sequence[Quote]) -> None:
        """Keep a question's pictures until it ends here, or can no longer start."""
        now = SystemClock().now()
        for other_id, (kept_at, _) in self._pictures.copy().items():
            if now - kept_at > MAX_QUEUE_TIME:
                self.drop_pictures(other_id)
        if pictures:
            self._pictures[question_id] = now, pictures

    def drop_pictures(self, question_id: str) -> None:
        self._pictures.pop(question_id, None)

    def iter_answer_events(self, question: Question) -> Iterator[TurnEvent]:
        with self._measure_question("triage" if question.alert else "ask"):
            for event in self._runtime.ask(question):
                if event.type != "answer":
                    raise_if_stopped()
                    yield event
        yield event  # The metrics have counted the answer when the asker gets it.

    def answer_delivery(self, delivery: Delivery) -> None:
        """Only a failure of the database leads to another attempt. The asker gets any other error at once."""
        raise_if_stopped()
        feed = self.open_feed(delivery.key)
        feed.is_running = True
        try:
            self._answer_open_question(delivery, feed)
        except Stopped, StoreAway:
            raise
        except Exception as error:
            if isinstance(error, StoreFailed) and not feed.is_followed:
                raise
            self.report_failure(delivery, error)
        finally:
            feed.is_running = False
        self.drop_pictures(delivery.key)

    def report_stopped(self, delivery: Delivery, _stopped_by: str) -> None:
        self._end_with_error(delivery.key, build_stopped_error())

    def report_failure(self, delivery: Delivery, error: Exception) -> None:
        known_error = InterlockError("something failed inside", hint="see the server's log")
        if isinstance(error, InterlockError):
            known_error = error
        level = logging.INFO if get_http_status(known_error) < 500 else logging.ERROR
        log.log(level, "a question failed", extra={"error": format_error_for_log(error)})
        self._end_with_error(delivery.key, known_error)

    def _end_with_error(self, question_id: str, error: InterlockError) -> None:
        self.drop_pictures(question_id)
        try:
            self._receipts.record_error(question_id, error)
        finally:
            self.open_feed(question_id).publish(error)

    def _answer_open_question(self, delivery: Delivery, feed: Feed) -> None:
        queued = QueuedQuestion.from_json(str(delivery.body["question"]))
        if not self._receipts.get(delivery.key, queued.principal).is_open:
            return
        queued.require_valid_asker(self._runtime)
        _, pictures = self._pictures.get(delivery.key, (None, ()))
        question = queued.build_question(delivery.key, pictures)
        for event in self.iter_answer_events(question):
            feed.publish(event)
        if not feed.is_followed and self._receipts.get(delivery.key, queued.principal).is_open:
            raise StoreFailed("the answer could not be stored", hint="see `interlock doctor`")
