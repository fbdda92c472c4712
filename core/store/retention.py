"""Deletes old data, and manages the legal holds that prevent deletion.

Evidence, conversations, their events, incidents, spending records and the output of commands expire by age.
The audit chain is never truncated. It contains no names and no text, and is kept whole.
"""

from __future__ import annotations

from collections.abc import Collection
from dataclasses import dataclass
from datetime import timedelta

from sqlalchemy import (
    ColumnElement,
    Connection,
    Table,
    Text,
    cast,
    delete,
    false,
    insert,
    or_,
    select,
    union,
    update,
)

from interlock.core.clock import Clock
from interlock.core.errors import BadInput, PolicyDenied
from interlock.core.formats.json_view import view_json
from interlock.core.store import Store
from interlock.core.store.erasure import (
    clear_outdated_note_fixes,
    erase_person_references,
    find_linked_principal_ids,
)
from interlock.core.store.tables import (
    COMMAND_OUTPUT_KEY,
    attached_file,
    change,
    evidence,
    feedback,
    follow_up,
    hold,
    inbox,
    incident,
    incident_alert,
    incident_event,
    outbox,
    posted,
    posted_plan,
    receipt,
    share,
    signin,
    signin_name,
    speaker,
    spending,
    team_note,
    thread,
    token,
    turn,
    turn_subject,
    typed_value,
    watch,
)
from interlock.core.store.typed_values import delete_expired_values

ALL_SUBJECTS = "*"


@dataclass(frozen=True)
class LegalHold:
    """A legal hold on one principal's rows, or on everything (`*`)."""

    id: int
    subject: str
    reason: str
    placed_by: str
    at: str


@dataclass(frozen=True)
class RemovalSummary:
    """The numbers of deleted rows. After an erasure, `ids` holds all ids of the erased person."""

    evidence: int
    turns: int
    events: int
    ids: frozenset[str] = frozenset()


class Retention:
    """Deletes expired rows or one person's rows, and manages the legal holds that prevent deletion."""

    def __init__(self, store: Store, clock: Clock) -> None:
        self._store = store
        self._clock = clock

    def place_legal_hold(self, subject: str, reason: str, placed_by: str) -> LegalHold:
        """Place a legal hold on a principal's rows, or on everything (`*`).

        Raises BadInput if the reason is empty.
        """
        if not reason.strip():
            raise BadInput("a legal hold needs a reason", hint="--reason 'case 4711'")
        placed_at = self._clock.now().isoformat()
        with self._store.write() as connection:
            insert_result = connection.execute(
                insert(hold).values(subject=subject, reason=reason, placed_by=placed_by, at=placed_at)
            )
            primary_key = insert_result.inserted_primary_key
        return LegalHold(int(primary_key[0]) if primary_key else 0, subject, reason, placed_by, placed_at)

    def release_legal_hold(self, hold_id: int) -> LegalHold:
        """Release a legal hold.

        Raises BadInput if no active hold has this id.
        """
        with self._store.write() as connection:
            row = connection.execute(
                select(hold).where(hold.c.id == hold_id, hold.c.released_at.is_(None))
            ).first()
            if row is None:
                raise BadInput(f"no hold {hold_id} is in force", hint="interlock audit holds")
            released_at = self._clock.now().isoformat()
            connection.execute(update(hold).where(hold.c.id == hold_id).values(released_at=released_at))
        return LegalHold(row.id, row.subject, row.reason, row.placed_by, row.at)

    def list_active_legal_holds(self) -> list[LegalHold]:
        with self._store.read() as connection:
            rows = connection.execute(select(hold).where(hold.c.released_at.is_(None)).order_by(hold.c.id))
            return [LegalHold(row.id, row.subject, row.reason, row.placed_by, row.at) for row in rows]

    def delete_expired_rows(self, days: int) -> RemovalSummary:
        """Delete the evidence, conversations, incidents and related rows that are older than `days`.

        A legal hold on `*` prevents all deletion. A hold on one person keeps that person's evidence,
        conversations, sign-in and incidents, but not their spending or inbox rows. The audit log and the
        records of changes are never deleted.
        """
        cutoff = (self._clock.now() - timedelta(days=days)).isoformat()
        with self._store.write() as connection:
            delete_expired_values(connection, self._clock)
            held_subjects = self._read_legal_hold_subjects(connection)
            if ALL_SUBJECTS in held_subjects:
                return RemovalSummary(0, 0, 0)
            connection.execute(delete(spending).where(spending.c.day < cutoff[:10]))
            _delete_expired_incidents(connection, cutoff, held_subjects)
            _delete_expired_command_outputs(connection, cutoff, held_subjects)
            connection.execute(delete(inbox).where(inbox.c.received_at < cutoff))
            connection.execute(delete(receipt).where(receipt.c.at < cutoff))
            connection.execute(delete(posted).where(posted.c.at < cutoff))
            connection.execute(delete(posted_plan).where(posted_plan.c.at < cutoff))
            connection.execute(delete(follow_up).where(follow_up.c.at < cutoff, follow_up.c.ended))
            is_expired_note = team_note.c.expires_at < self._clock.now().isoformat()
            connection.execute(
                delete(team_note).where(is_expired_note, team_note.c.principal.notin_(held_subjects))
            )
            clear_outdated_note_fixes(connection)
            turns_with_held_feedback = select(feedback.c.turn).where(feedback.c.principal.in_(held_subjects))
            is_expired_turn = (
                (turn.c.at < cutoff)
                & turn.c.principal.notin_(held_subjects)
                & turn.c.id.notin_(turns_with_held_feedback)
            )
            _delete_rows_about_turns(connection, is_expired_turn)
            _delete_shares_ending_at_turns(connection, is_expired_turn)
            for table in (signin, attached_file):
                connection.execute(
                    delete(table).where(table.c.at < cutoff, table.c.principal.notin_(held_subjects))
                )
            connection.execute(
                delete(signin_name).where(signin_name.c.principal.notin_(select(signin.c.principal)))
            )
            retained_conversations = union(
                select(turn.c.conversation).where(
                    or_(turn.c.at >= cutoff, turn.c.principal.in_(held_subjects))
                ),
                select(speaker.c.conversation).where(speaker.c.principal.in_(held_subjects)),
            )
            for table in (thread, speaker):
                connection.execute(
                    delete(table).where(
                        table.c.at < cutoff, table.c.conversation.notin_(retained_conversations)
                    )
                )
            return RemovalSummary(
                _delete_and_count_rows(
                    connection,
                    evidence,
                    (evidence.c.taken_at < cutoff) & evidence.c.principal.notin_(held_subjects),
                ),
                events=_delete_and_count_rows(
                    connection,
                    outbox,
                    (outbox.c.at < cutoff) & outbox.c.conversation.notin_(retained_conversations),
                ),
                turns=_delete_and_count_rows(connection, turn, is_expired_turn),
            )

    def erase_person_data(self, *principal_ids: str) -> RemovalSummary:
        """Delete the evidence, turns, tokens and other personal rows of the person with these ids.

        The person is also removed from threads, incidents and the inbox. The audit log and the records of
        changes are not touched.

        Raises PolicyDenied if a legal hold covers the person.
        """
        with self._store.write() as connection:
            linked_ids = find_linked_principal_ids(connection, principal_ids)
            if blocking_subjects := {ALL_SUBJECTS, *linked_ids} & self._read_legal_hold_subjects(connection):
                raise PolicyDenied(
                    f"the rows of {principal_ids[0]} are on legal hold ({', '.join(sorted(blocking_subjects))})",
                    rule="legal-hold",
                )
            for table in (spending, token, feedback, signin, signin_name, watch, team_note, typed_value):
                connection.execute(delete(table).where(table.c.principal.in_(linked_ids)))
            connection.execute(delete(attached_file).where(attached_file.c.principal.in_(linked_ids)))
            clear_outdated_note_fixes(connection)
            erase_person_references(connection, linked_ids)
            _delete_rows_about_turns(connection, turn.c.principal.in_(linked_ids))
            _delete_shares_ending_at_turns(connection, turn.c.principal.in_(linked_ids))
            person_conversations = select(turn.c.conversation).where(turn.c.principal.in_(linked_ids))
            return RemovalSummary(
                _delete_and_count_rows(connection, evidence, evidence.c.principal.in_(linked_ids)),
                events=_delete_and_count_rows(
                    connection, outbox, outbox.c.conversation.in_(person_conversations)
                ),
                turns=_delete_and_count_rows(connection, turn, turn.c.principal.in_(linked_ids)),
                ids=linked_ids,
            )

    def _read_legal_hold_subjects(self, connection: Connection) -> set[str]:
        return set(connection.execute(select(hold.c.subject).where(hold.c.released_at.is_(None))).scalars())


def _delete_expired_command_outputs(
    connection: Connection, cutoff: str, held_subjects: Collection[str]
) -> None:
    """An output can hold a secret that the redactor missed. The rest of the change's record stays."""
    query = select(change.c.id, change.c.request, change.c.outcome).where(
        change.c.requested_at < cutoff, cast(change.c.outcome, Text).contains(f'"{COMMAND_OUTPUT_KEY}":')
    )
    for row in connection.execute(query).all():
        if set(view_json(row.request).get_string_list("requesters")).isdisjoint(held_subjects):
            outcome = {key: value for key, value in row.outcome.items() if key != COMMAND_OUTPUT_KEY}
            connection.execute(update(change).where(change.c.id == row.id).values(outcome=outcome))


def _delete_expired_incidents(connection: Connection, cutoff: str, held_subjects: Collection[str]) -> None:
    """Delete the incidents whose last alert is older than `cutoff`, with their alerts and events.

    An incident is kept if a person under a legal hold acted in it.
    """
    mention_conditions = (
        incident_event.c.principal.contains(subject, autoescape=True) for subject in held_subjects
    )
    held_incidents = select(incident_event.c.incident).where(or_(false(), *mention_conditions))
    expired_incidents = select(incident.c.id).where(
        incident.c.joined_at < cutoff, incident.c.id.notin_(held_incidents)
    )
    for table in (incident_alert, incident_event):
        connection.execute(delete(table).where(table.c.incident.in_(expired_incidents)))
    connection.execute(
        delete(incident).where(incident.c.joined_at < cutoff, incident.c.id.notin_(held_incidents))
    )


def _delete_rows_about_turns(connection: Connection, turn_condition: ColumnElement[bool]) -> None:
    """Delete the feedback on the matching turns, and their subjects."""
    for table in (feedback, turn_subject):
        connection.execute(delete(table).where(table.c.turn.in_(select(turn.c.id).where(turn_condition))))


def _delete_shares_ending_at_turns(connection: Connection, turn_condition: ColumnElement[bool]) -> None:
    """Stop sharing each conversation whose last shared turn is one of the matching turns."""
    connection.execute(delete(share).where(share.c.last_turn.in_(select(turn.c.id).where(turn_condition))))


def _delete_and_count_rows(connection: Connection, table: Table, condition: ColumnElement[bool]) -> int:
    return connection.execute(delete(table).where(condition)).rowcount
