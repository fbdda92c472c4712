"""Adds the questions to audit records, and takes out what repeats the questions that a reader may not read.

The log holds only a question's hash, so that it can be erased. But a tool's arguments and errors can repeat its
words, and a hash or a size confirms a guess.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from hashlib import sha256

from interlock.agent.answers.turns import Conversations
from interlock.core.audit import Record

PRIVATE_NOTE = "private; audit.show_questions would show it"
EXPIRED_NOTE = "no longer stored"
_KINDS_WITH_WORDS = ("tool.", "question.", "model.", "logs.", "search", "request.read", "upstream.")
_WORDLESS_FIELDS = frozenset(
    {
        "principal",
        "conversation",
        "tool",
        "mode",
        "automatic",
        "provider",
        "model",
        "outcome",
        "act",
        "rule",
    }
)


def remove_question_traces(record: Record) -> Record:
    """Keep only who used which tool or model, and which rule refused it."""
    if record.kind.startswith(("note.", "feedback.")):
        return replace(record, body={name: value for name, value in record.body.items() if name != "sha256"})
    is_refused_call = record.kind == "policy.refused" and "conversation" in record.body
    if not (is_refused_call or record.kind.startswith(_KINDS_WITH_WORDS)):
        return record
    return replace(
        record, body={name: value for name, value in record.body.items() if name in _WORDLESS_FIELDS}
    )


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
    questions_by_seq = {record.seq: PRIVATE_NOTE for record in question_records}
    for record in visible_records:
        questions_by_seq[record.seq] = questions_by_hash.get(str(record.body.get("sha256")), EXPIRED_NOTE)
    return [
        replace(record, body={"question": questions_by_seq[record.seq], **record.body})
        if record.seq in questions_by_seq
        else record
        for record in records
    ]
