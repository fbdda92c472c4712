"""Applies the edit or deletion of a chat message to the stored questions. Answers and requests stay."""

from __future__ import annotations

import re

from sqlalchemy import select, update

from interlock.agent.intake.model import StoredQuestion, format_question_prompt
from interlock.core.clock import SystemClock
from interlock.core.store import Store
from interlock.core.store.retention import ALL_SUBJECTS, Retention
from interlock.core.store.tables import turn

DELETED_TEXT = "[deleted]"


def replace_question_text(
    store: Store, conversation: str, *, key: str, author_id: str, old_text: str, new_text: str
) -> list[str]:
    """Rewrite the turns of the message `key`, and the turn that it joined. Return the conversation of each.

    A direct message that joined another has no conversation of its own, so its whole channel is searched.
    Under a legal hold, the column `question` keeps the first text. No search reads it.
    """
    held_subjects = {hold.subject for hold in Retention(store, SystemClock()).list_active_legal_holds()}
    # Joined messages are paragraphs, and a label in brackets precedes an edit.
    message_pattern = re.compile(rf"(?:^|(?<=\n\n)|(?<=\] )){re.escape(old_text)}(?=\n\n|$)")
    is_in_channel = turn.c.key.startswith(f"{key.rpartition(':')[0]}:", autoescape=True)
    query = select(turn.c.id, turn.c.key, turn.c.conversation, turn.c.question_fields).where(
        turn.c.conversation == conversation if conversation else is_in_channel,
        turn.c.key.is_not(None),
        turn.c.question_fields.is_not(None),
    )
    conversations = []
    with store.write() as connection:
        for number, turn_key, turn_conversation, fields in connection.execute(query).all():
            question = StoredQuestion.model_validate(fields)
            other_parts = message_pattern.split(question.text)
            has_joined = len(other_parts) > 1 and any(other_parts) and author_id in question.asker_ids
            is_own_text = turn_key.startswith(key) and DELETED_TEXT not in question.text.split("\n\n")
            if not (has_joined or is_own_text):
                continue
            text = new_text.join(other_parts) if has_joined else new_text
            columns = {"question_fields": fields | {"text": text}}
            if held_subjects.isdisjoint([ALL_SUBJECTS, *question.asker_ids]):
                columns["question"] = format_question_prompt(text, question.alert)
            connection.execute(update(turn).filter_by(id=number).values(columns))
            conversations.append(turn_conversation)
    return conversations
