"""Reads from the queue what a person has asked in a conversation and has no answer to, and keeps what they stop.

Guarantee: a lane is named after its asker, so nobody else's question is found.
"""

from __future__ import annotations

from dataclasses import dataclass

from sqlalchemy import select

from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.answer import build_plain_answer
from interlock.agent.answers.turns import STOPPED_KEY_PREFIX, Turn
from interlock.agent.intake.model import ALERT_QUESTION, StoredQuestion
from interlock.agent.runtime import Runtime
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.principal import Principal
from interlock.core.store.tables import inbox
from interlock.surfaces.questions.client import QuestionClient, compute_lane
from interlock.surfaces.questions.queued_question import QueuedQuestion
from interlock.surfaces.questions.receipts import Receipt, build_stopped_error

_MAX_QUESTIONS = 20


@dataclass(frozen=True)
class UnansweredQuestion:
    """`queued` is None once the question has failed, because the queue then drops its text."""

    receipt: Receipt
    queued: QueuedQuestion | None
    place: int


def list_unanswered_questions(
    client: QuestionClient, conversation: str, asker: Principal
) -> list[UnansweredQuestion]:
    """Return those in the queue, oldest first, and the last one if it has failed."""
    query = select(inbox.c.key, inbox.c.body).where(inbox.c.lane == compute_lane(asker, conversation))
    with client.receipts.store.read() as connection:
        rows = connection.execute(query.order_by(inbox.c.id.desc()).limit(_MAX_QUESTIONS)).all()
    questions = []
    for row in reversed(rows):
        receipt = client.receipts.find(row.key, asker) if row.body or row is rows[0] else None
        if receipt and receipt.state != "answered" and (row.body or receipt.state == "failed"):
            queued = QueuedQuestion.from_json(row.body["question"]) if row.body else None
            # This replica's view of the queue can be older than the receipt.
            place = client.queue.get_place(row.key) if receipt.state == "waiting" else 0
            questions.append(UnansweredQuestion(receipt, queued, place))
    return questions


def stop_and_keep_question(
    runtime: Runtime, client: QuestionClient, receipt: Receipt, asker: Principal
) -> None:
    """Stop an open question and store it as a turn, so that a follow-up has its words and its files."""
    questions = list_unanswered_questions(client, receipt.conversation, asker)
    queued = next((question.queued for question in questions if question.receipt.id == receipt.id), None)
    client.receipts.record_error(receipt.id, build_stopped_error())
    try:
        if queued:
            runtime.conversations.add_turn(_build_stopped_turn(runtime, queued, receipt.id), asker)
            runtime.audit.note(
                "question.stopped", {"principal": asker.id, "conversation": queued.conversation}
            )
    finally:
        client.stop_question(receipt.id, asker)


def _build_stopped_turn(runtime: Runtime, queued: QueuedQuestion, question_id: str) -> Turn:
    file_names = list(queued.file_names_by_key.values())
    text = "Stopped. Nothing more is read for this question."
    if file_names:
        text += f" Its files stay in this conversation: {', '.join(file_names)}."
    cluster = queued.cluster if queued.cluster in runtime.clusters.names else ""
    question = StoredQuestion(
        text=queued.text or ALERT_QUESTION,
        alert=None,
        cluster=cluster,
        asker_ids=[queued.principal.id, *queued.aliases],
        file_names=file_names,
    )
    answer_json = build_plain_answer(text, text).model_dump(mode="json")
    # The question was not routed, and may quote any cluster unless one was chosen.
    clusters = [cluster] if cluster else runtime.clusters.names
    return Turn(
        queued.conversation,
        question.text,
        add_call_records(answer_json, (), (), ObjectNames(), runtime.sources),
        OriginTracker(runtime, "", clusters).to_json(),
        key=STOPPED_KEY_PREFIX + question_id,
        question_fields=question.model_dump(mode="json"),
    )
