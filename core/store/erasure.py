"""Erases a person's data from threads, incidents and the inbox.

An incident is kept, because its alerts belong to no person, but it no longer shows who acted in it. A thread
in which the person wrote starts a new conversation. The old conversation accepts no more requests, because
there is no longer a record that the person contributed to it.
"""

from __future__ import annotations

from collections.abc import Collection

from pydantic import JsonValue
from sqlalchemy import Connection, delete, exists, or_, select, update

from interlock.core.formats.json_view import JsonView
from interlock.core.store.tables import (
    inbox,
    incident,
    incident_event,
    posted,
    receipt,
    speaker,
    team_note,
    thread,
)

PRIVATE_FINDING_TEXT = "A later finding is only for the members of the incident's channel."
"""Stands for that finding in the timeline, which outlives the turn that says who may read it."""
_NAME_SEPARATOR = ", "
"""The separator between the names of several people in one column."""


def find_linked_principal_ids(connection: Connection, principal_ids: Collection[str]) -> frozenset[str]:
    """Return a person's ids together with the other ids under which the person wrote in threads.

    The ids can be linked because `ThreadStore.record_speaker` stores all ids of one person with the same
    timestamp.
    """
    other_speaker = speaker.alias()
    recorded_together = (other_speaker.c.conversation == speaker.c.conversation) & (
        other_speaker.c.at == speaker.c.at
    )
    linked_ids_query = (
        select(other_speaker.c.principal)
        .join(speaker, recorded_together)
        .where(speaker.c.principal.in_(principal_ids))
    )
    return frozenset(principal_ids).union(connection.execute(linked_ids_query).scalars())


def erase_person_references(connection: Connection, principal_ids: Collection[str]) -> None:
    """Remove a person, identified by all these ids, from threads, incidents and the inbox."""
    _erase_person_from_threads(connection, principal_ids)
    _erase_person_from_incidents(connection, principal_ids)
    slack_user_ids = [
        principal_id.rpartition("/")[2] for principal_id in principal_ids if principal_id.startswith("slack:")
    ]
    for slack_user_id in slack_user_ids:  # the direct messages that asked the person for an approval
        connection.execute(delete(posted).where(posted.c.key.endswith(f":{slack_user_id}", autoescape=True)))
    body = inbox.c.body
    is_from_person = or_(
        body["user"].as_string().in_(slack_user_ids), body["author"].as_string().in_(slack_user_ids)
    )
    connection.execute(delete(inbox).where(inbox.c.finished_at.is_(None), is_from_person))
    is_own_receipt = receipt.c.principal.in_(principal_ids)
    connection.execute(delete(inbox).where(inbox.c.key.in_(select(receipt.c.id).where(is_own_receipt))))
    connection.execute(delete(receipt).where(is_own_receipt))
    is_asked_by_person = inbox.c.asker.in_([*principal_ids, *slack_user_ids])
    connection.execute(delete(inbox).where(inbox.c.finished_at.is_(None), is_asked_by_person))
    connection.execute(update(inbox).where(is_asked_by_person).values(asker=None))
    connection.execute(
        update(inbox).where(inbox.c.stop_asked_by.in_(slack_user_ids)).values(stop_asked_by=None)
    )


def clear_outdated_note_fixes(connection: Connection) -> None:
    """Remove each incident's fix that repeats a note which was deleted or edited."""
    note_id = incident.c.fix["note"].as_string()
    is_current = exists().where(
        team_note.c.id == note_id, team_note.c.text == incident.c.fix["text"].as_string()
    )
    connection.execute(update(incident).where(note_id.is_not(None), ~is_current).values(fix=None))


def _erase_person_from_threads(connection: Connection, principal_ids: Collection[str]) -> None:
    joined_conversations = select(speaker.c.conversation).where(speaker.c.principal.in_(principal_ids))
    is_joined_thread = thread.c.conversation.in_(joined_conversations)
    # direct messages.
    direct_message_channels = select(thread.c.channel).where(
        is_joined_thread, thread.c.channel.startswith("D")
    )
    connection.execute(delete(posted).where(posted.c.channel.in_(direct_message_channels)))
    connection.execute(delete(thread).where(is_joined_thread))
    connection.execute(delete(speaker).where(speaker.c.principal.in_(principal_ids)))


def _erase_person_from_incidents(connection: Connection, principal_ids: Collection[str]) -> None:
    def remove_person_from_names(joined_names: str) -> str:
        return _NAME_SEPARATOR.join(
            name for name in joined_names.split(_NAME_SEPARATOR) if name not in principal_ids
        )

    principal_column = incident_event.c.principal
    revised_ids = select(incident_event.c.incident).where(
        principal_column.in_(principal_ids), incident_event.c.text == PRIVATE_FINDING_TEXT
    )
    has_revised_brief = incident.c.id.in_(revised_ids) & (incident.c.brief != "")
    connection.execute(update(incident).where(has_revised_brief).values(brief=PRIVATE_FINDING_TEXT))
    event_mentions_person = or_(
        *(principal_column.contains(principal_id, autoescape=True) for principal_id in principal_ids)
    )
    for row in connection.execute(
        select(incident_event.c.id, principal_column).where(event_mentions_person)
    ).all():
        is_this_event = incident_event.c.id == row.id
        connection.execute(
            update(incident_event)
            .where(is_this_event)
            .values(principal=remove_person_from_names(row.principal))
        )
    fix_principal = incident.c.fix["principal"].as_string()
    fix_mentions_person = or_(
        *(fix_principal.contains(principal_id, autoescape=True) for principal_id in principal_ids)
    )
    for row in connection.execute(select(incident.c.id, incident.c.fix).where(fix_mentions_person)).all():
        fix: dict[str, JsonValue] = {
            **row.fix,
            "principal": remove_person_from_names(JsonView(row.fix).get_text("principal")),
        }
        connection.execute(update(incident).where(incident.c.id == row.id).values(fix=fix))
