"""Adds the questions to audit records. The log holds only their hashes, so that they can be erased."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from hashlib import sha256

from interlock.agent.answers.turns import Conversations
from interlock.core.audit import Record

_PRIVATE_NOTE = "private; audit.show_questions would show it"
_EXPIRED_NOTE = "no longer stored"


def add_questions_to_records(
    records: Sequence[Record], conversations: Conversations, reader: str, *, shows_all: bool
) -> list[Record]:
    """Add the reader's own questions, or with `shows_all` everyone's."""
    question_records = [record for record in records if record.kind == "question.answered"]
    visible_records = [
        record for record in question_records if shows_all or record.body.get("principal") == reader
    ]
    questions = conversations.list_questions(
        {str(record.body.get("conversation")) for record in visible_records}
    )
    questions_by_hash = {sha256(question.encode()).hexdigest(): question for question in questions}
    questions_by_seq = {record.seq: _PRIVATE_NOTE for record in question_records}
    for record in visible_records:
        questions_by_seq[record.seq] = questions_by_hash.get(str(record.body.get("sha256")), _EXPIRED_NOTE)
    return [
        replace(record, body={"question": questions_by_seq[record.seq], **record.body})
        if record.seq in questions_by_seq
        else record
        for record in records
    ]
