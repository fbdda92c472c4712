"""Accepts a question into the queue, and lets its asker follow, fetch or stop it on any replica.

Guarantee: one caller's idempotency key names one question, and only that caller gets its result.
"""

from __future__ import annotations

import json
import secrets
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass, field, replace
from functools import partial
from hashlib import sha256

from interlock.agent.access.visibility.audience import can_asker_still_see_answer
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.intake.model import Question
from interlock.agent.runtime import Runtime
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import SystemClock
from interlock.core.errors import NotFound, PolicyDenied, StoreAway, StoreFailed
from interlock.core.messaging.events import StatusEvent
from interlock.core.messaging.inbox import NewDelivery, QueueFull
from interlock.core.messaging.work_kinds import WorkKind
from interlock.core.messaging.work_queue import WorkQueue
from interlock.core.principal import Principal
from interlock.core.slots import WorkSlots
from interlock.core.store.conversations import generate_conversation_id
from interlock.core.store.typed_values import TypedValueStore
from interlock.surfaces.error_responses import StatusError, TooMany
from interlock.surfaces.questions.answerer import QueuedAnswerer
from interlock.surfaces.questions.feed import Feed
from interlock.surfaces.questions.queued_question import QueuedQuestion
from interlock.surfaces.questions.receipts import Receipt, Receipts, add_receipt, build_stopped_error
from interlock.tools.hidden_values import HiddenValues

_HTTP_KIND = "http.question"
_MCP_KIND = "mcp.question"
_POLL_SECONDS = 0.25


@dataclass
class Ticket:
    """One request's hold on a question. If the database could not be written, the request itself answers it."""

    id: str
    question: Question
    has_key: bool
    will_follow: bool
    feed: Feed = field(default_factory=Feed)
    is_queued: bool = True
    has_ended: bool = False


def compute_question_id(asker: Principal, idempotency_key: str) -> str:
    identity = json.dumps([asker.id, idempotency_key or secrets.token_hex()])
    return "q_" + sha256(identity.encode()).hexdigest()[:32]


def compute_lane(asker: Principal, conversation: str) -> str:
    """A follow-up waits for its question. Somebody else who names the conversation holds up neither."""
    identity = json.dumps([asker.id, conversation])
    return "conversation:" + sha256(identity.encode()).hexdigest()


class QuestionClient:
    """The way into the queue for the API, the pages and MCP."""

    def __init__(self, runtime: Runtime, queue: WorkQueue, *, at_once: int, mcp_at_once: int) -> None:
        self._runtime = runtime
        self._answerer = QueuedAnswerer(runtime, queue.measure_question)
        self._slots = WorkSlots(at_once, runtime.max_waiting_questions)
        self.queue = queue
        self.receipts = Receipts(runtime.store)
        kind = WorkKind(
            _HTTP_KIND,
            self._answerer.answer_delivery,
            self._slots,
            report_stopped=self._answerer.report_stopped,
            report_failure=self._answerer.report_failure,
        )
        mcp_slots = WorkSlots(mcp_at_once, runtime.max_waiting_questions, within=self._slots)
        queue.register_kind(kind)
        queue.register_kind(replace(kind, name=_MCP_KIND, slots=mcp_slots))

    def accept_question(
        self, question: Question, *, token_id: str, idempotency_key: str = "", will_follow: bool = True
    ) -> Ticket:
        """Queue the question, or find the one that has this key.

        Raises TooMany if the queue is full, and StatusError if the key belongs to another question.
        """
        queued = QueuedQuestion.from_question(question, token_id, self._runtime)
        question_id = compute_question_id(question.principal, idempotency_key)
        conversation = question.conversation or generate_conversation_id()
        question = replace(question, conversation=conversation, key=question_id)
        ticket = Ticket(question_id, question, has_key=bool(idempotency_key), will_follow=will_follow)
        try:
            is_known = ticket.has_key and self.receipts.find(ticket.id, question.principal)
            if is_known or not self._enqueue_question(ticket, queued):
                self._attach_repeated_call(ticket, queued)
        except QueueFull as error:
            self._answerer.drop_pictures(ticket.id)
            raise TooMany(error.message, retry_after_seconds=10) from None
        except StoreFailed as error:
            self._answerer.drop_pictures(ticket.id)
            if isinstance(error, StoreAway) or not will_follow:
                raise
            ticket.is_queued = False
        return ticket

    def follow_question(self, ticket: Ticket) -> Iterator[TurnEvent]:
        """Yield the place in the queue, the progress if it runs here, and the answer. Raises the question's error."""
        if not ticket.is_queued:
            yield from self._slots.pool.iter_with_slot(self._answerer.iter_answer_events(ticket.question))
            return
        for event in self._iter_updates(ticket):
            ticket.has_ended = isinstance(event, Exception | AnswerEvent)
            if isinstance(event, Exception):
                raise event
            yield event
            if ticket.has_ended:
                return

    def release_ticket(self, ticket: Ticket) -> None:
        """End a request. Without a key its caller cannot come back, so an open question is stopped."""
        if ticket.has_ended or not ticket.is_queued:
            return
        ticket.feed.is_followed = False
        if not ticket.has_key:
            with suppress(StoreFailed):
                self.queue.request_delivery_stop(ticket.id, ticket.question.principal.id)

    def stop_question(self, question_id: str, asker: Principal) -> None:
        """Raises NotFound unless the question is the asker's."""
        if self.receipts.get(question_id, asker).is_open:
            self.receipts.record_error(question_id, build_stopped_error())
        self.queue.request_delivery_stop(question_id, asker.id)

    def load_answer(self, receipt: Receipt, asker: Principal) -> AnswerEvent:
        """Raises PolicyDenied if the asker has lost a right that the answer needed."""
        turn = self._runtime.conversations.find_turn_by_delivery_key(receipt.id)
        if turn is None:
            raise NotFound("this answer is no longer stored", hint="ask again")
        audit_fields = {"principal": asker.id, "conversation": turn.conversation}
        if not can_asker_still_see_answer(self._runtime, asker, turn.answer, receipt.groups):
            self._runtime.audit.note("evidence.refused", audit_fields)
            raise PolicyDenied("this rests on things that you may no longer see", rule="evidence")
        self._runtime.audit.note("evidence.read", audit_fields)
        return AnswerEvent(answer=turn.answer)

    def _enqueue_question(self, ticket: Ticket, queued: QueuedQuestion) -> bool:
        """Return False if its id is known. Progress and pictures are in memory, so they bind it to this replica."""
        asker = queued.principal
        conversation = ticket.question.conversation
        typed_values = HiddenValues(self._runtime.redactor).add_typed_text(ticket.question.text)
        TypedValueStore(self._runtime.store, SystemClock(), asker.id).save_values(typed_values)
        self._join_feed(ticket)
        body = {"question": replace(queued, conversation=conversation).to_json()}
        kind = _MCP_KIND if asker.surface == "mcp" else _HTTP_KIND
        digest = queued.compute_digest()
        lane = compute_lane(asker, conversation)
        return self.queue.enqueue(
            NewDelivery(ticket.id, kind, body, lane, asker=asker.id, may_be_correction=False),
            run_here=ticket.will_follow or bool(queued.picture_digests),
            beside=partial(
                add_receipt, question_id=ticket.id, asker=asker, conversation=conversation, digest=digest
            ),
        )

    def _attach_repeated_call(self, ticket: Ticket, queued: QueuedQuestion) -> None:
        receipt = self.receipts.get(ticket.id, queued.principal)
        if not receipt.digest:
            raise build_stopped_error()
        if receipt.digest != queued.compute_digest():
            hint = "use a new key for each question"
            raise StatusError("this idempotency key belongs to another question", hint=hint, status=409)
        ticket.question = replace(ticket.question, conversation=receipt.conversation)
        ticket.feed = Feed()
        # Progress shows what was read with the groups of the first call.
        if receipt.is_open and receipt.groups.issubset(queued.principal.groups):
            self._join_feed(ticket)

    def _join_feed(self, ticket: Ticket) -> None:
        ticket.feed = self._answerer.open_feed(ticket.id)
        ticket.feed.is_followed |= ticket.will_follow
        pictures = [quote for quote in ticket.question.quotes if quote.load_picture]
        self._answerer.keep_pictures(ticket.id, pictures)

    def _iter_updates(self, ticket: Ticket) -> Iterator[TurnEvent | Exception]:
        seen_count = 0
        last_update = None
        while True:
            raise_if_stopped()
            events = ticket.feed.wait_for_events(seen_count, _POLL_SECONDS)
            seen_count += len(events)
            yield from events
            if events or ticket.feed.is_running:
                continue
            update = self._read_stored_update(ticket)
            is_overtaken = ticket.feed.is_running or ticket.feed.wait_for_events(seen_count, 0)
            if update and update != last_update and not is_overtaken:
                last_update = update
                yield update

    def _read_stored_update(self, ticket: Ticket) -> TurnEvent | Exception | None:
        if place := self.queue.get_place(ticket.id):
            return StatusEvent(text=f"waiting: number {place} in the queue")
        asker = ticket.question.principal
        try:
            receipt = self.receipts.get(ticket.id, asker)
            if receipt.state == "answered":
                return self.load_answer(receipt, asker)
        except StoreFailed:
            return StatusEvent(text="waiting for our own database")
        if receipt.state == "running" and ticket.has_key:
            return StatusEvent(text="the question is being answered")
        return receipt.error
