"""Stores incidents in Interlock's database.

It reads one incident or a list, and updates single fields. The `intake` module adds the alerts.
"""

from __future__ import annotations

import json
import re
from collections.abc import Collection, Mapping, Sequence
from contextlib import AbstractContextManager
from dataclasses import replace
from datetime import datetime
from typing import Any

from pydantic import JsonValue
from sqlalchemy import (
    ColumnElement,
    Connection,
    Row,
    Select,
    Text,
    case,
    exists,
    func,
    insert,
    literal,
    select,
    tuple_,
    update,
)

from interlock.agent.incidents.grouping import JOIN_WINDOW
from interlock.agent.incidents.incident import (
    STORED_GROUP_KEY,
    STORED_NAMESPACE_KEY,
    STORED_PAYLOAD_KEY,
    UNLISTED,
    AlertCause,
    EventKind,
    Incident,
    IncidentAlert,
    IncidentEvent,
)
from interlock.agent.intake.alerts.alert import AlertStatus
from interlock.core.clock import Clock, format_stored_time
from interlock.core.clusters.namespace_labels import read_namespace_label
from interlock.core.errors import NotFound
from interlock.core.formats.json_view import JsonView, parse_json_or_none, view_json
from interlock.core.messaging.chat_threads import TRIAGE_POST_KEY_PREFIX, Thread
from interlock.core.messaging.unread_messages import list_unread_messages
from interlock.core.store import Store
from interlock.core.store.bulk import iter_chunks
from interlock.core.store.conversations import INCIDENT_CONVERSATION_PREFIX
from interlock.core.store.tables import incident, incident_alert, incident_event, posted, speaker
from interlock.core.store.text_search import match_all_words

MAX_LOADED_ALERTS = 1_000
MAX_PRINCIPAL_LENGTH = 256
"""Maximum number of characters in the principal column. PostgreSQL rejects a longer value."""
MERGED_STATE = "merged"
"""The state of a row that only leads to the incident which got its alerts."""
_OPENING_BY_OLD_OPENING = {
    "fixed by: ": "changed before it ended: ",
    "did not help: ": "a problem still showed after: ",
    "not the fix, because it ran after the recovery: ": "changed after it ended: ",
}
_KINDS_WITH_CHANGES = ("fixed", "earlier_fix", "note", "recalled")
_IS_NOT_MERGED = incident.c.state != MERGED_STATE
_INTAKE_LOCK_KEY = 0x696E7467  # key of the PostgreSQL advisory lock that serializes writers
_ALERTS_PER_ROW = case(
    (incident_alert.c.place == UNLISTED, incident_alert.c.annotations[UNLISTED].as_integer()), else_=1
)
_FIRING_COUNT_SUBQUERY = (
    select(func.coalesce(func.sum(_ALERTS_PER_ROW), 0))
    .select_from(incident_alert)
    .where(incident_alert.c.incident == incident.c.id, incident_alert.c.status == "firing")
    .scalar_subquery()
    .label("firing")
)


class IncidentStore:
    """Reads and updates the incidents in the database."""

    def __init__(self, store: Store, clock: Clock) -> None:
        self.store = store
        self.clock = clock

    def lock_alerts(self) -> AbstractContextManager[Connection]:
        """Open the one transaction that may assign alerts to incidents now."""
        return self.store.write_exclusively(_INTAKE_LOCK_KEY)

    def get(self, id: str) -> Incident:
        """Return one incident with its timeline and up to `MAX_LOADED_ALERTS` of its alerts.

        Firing and more severe alerts come first.

        Raises NotFound if no incident has this id.
        """
        with self.store.read() as connection:
            return self.load(connection, id)

    def load(self, connection: Connection, id: str) -> Incident:
        """Return one incident as `get` does, in the caller's transaction."""
        row = connection.execute(
            select(incident, _FIRING_COUNT_SUBQUERY).where(incident.c.id == id, _IS_NOT_MERGED)
        ).first()
        if row is None:
            raise NotFound(f"there is no incident {id!r}", hint="interlock incidents")
        return _parse_incident_row(
            row, _load_incident_alerts(connection, id), _load_incident_events(connection, id)
        )

    def get_summary(self, id: str) -> Incident:
        """Return an incident without its alerts and timeline, even if it was merged. Raises NotFound."""
        with self.store.read() as connection:
            row = connection.execute(
                select(incident, _FIRING_COUNT_SUBQUERY).where(incident.c.id == id)
            ).first()
        if row is None:
            raise NotFound(f"there is no incident {id!r}", hint="interlock incidents")
        return _parse_incident_row(row)

    def get_with_timeline(self, id: str) -> Incident:
        """Return an incident without its alerts. Raises NotFound."""
        summary = self.get_summary(id)
        with self.store.read() as connection:
            return replace(summary, events=_load_incident_events(connection, id))

    def list_all_alerts(self, id: str) -> tuple[IncidentAlert, ...]:
        """Return the alerts in the order of `get`, without its limit."""
        with self.store.read() as connection:
            return _sort_alerts(list(map(_parse_alert_row, connection.execute(_build_alerts_query(id)))))

    def find_recurrence_start(self, conversation: str) -> datetime | None:
        """Return when the conversation's incident last fired again, if it did."""
        if not conversation.startswith(INCIDENT_CONVERSATION_PREFIX):
            return None
        incident_id = self.find_id_by_conversation(conversation)
        return self.get_with_timeline(incident_id).recurred_at if incident_id else None

    def resolve_merged_id(self, id: str) -> str:
        """Return the id of the incident that this one was merged into, or else the id itself."""
        with self.store.read() as connection:
            return (
                connection.execute(select(incident.c.merged_into).where(incident.c.id == id)).scalar() or id
            )

    def find_id_by_fingerprint(self, fingerprint: str) -> str:
        """Return the incident of the newest alert with this fingerprint, or ''."""
        query = select(incident_alert.c.incident).where(incident_alert.c.fingerprint == fingerprint)
        with self.store.read() as connection:
            return connection.execute(query.order_by(incident_alert.c.starts_at.desc())).scalar() or ""

    def find_id_by_conversation(self, conversation: str) -> str | None:
        """Return the id of the incident that has this conversation, or of its successor after a merge, or None."""
        has_conversation = incident.c.conversation == conversation
        if conversation.startswith(INCIDENT_CONVERSATION_PREFIX):
            has_conversation = incident.c.id == conversation.removeprefix(INCIDENT_CONVERSATION_PREFIX)
        current_ids = select(func.coalesce(incident.c.merged_into, incident.c.id)).where(has_conversation)
        # Retention may have removed the successor.
        query = select(incident.c.id).where(incident.c.id.in_(current_ids.correlate(None))).limit(1)
        with self.store.read() as connection:
            return connection.execute(query).scalar()

    def has_questions(self, connection: Connection, posted_incident: Incident) -> bool:
        """Return whether somebody has asked in the incident's thread. The message may still wait in the queue."""
        if post := posted_incident.message:
            thread = Thread(str(post["channel"]), str(post["id"]))
            if any(message.thread == thread for message in list_unread_messages(connection)):
                return True
        query = select(speaker.c.principal).where(
            speaker.c.conversation == posted_incident.thread_conversation
        )
        return connection.execute(query.limit(1)).first() is not None

    def list_firing_ids(
        self, connection: Connection, cluster: str, since: datetime, limit: int
    ) -> Sequence[str]:
        """Return the firing incidents of a cluster that are triaged and got an alert since then, oldest first."""
        query = select(incident.c.id).where(
            incident.c.state == "firing",
            incident.c.care == "triage",
            incident.c.cluster == cluster,
            incident.c.joined_at >= format_stored_time(since),
        )
        return connection.execute(query.order_by(incident.c.opened_at).limit(limit)).scalars().all()

    def save_alert_causes(self, causes: Sequence[tuple[IncidentAlert, AlertCause]]) -> None:
        alerts_by_cause: dict[AlertCause, list[IncidentAlert]] = {}
        for alert, cause in causes:
            alerts_by_cause.setdefault(cause, []).append(alert)
        with self.lock_alerts() as connection:
            for cause, alerts in alerts_by_cause.items():
                update_alert_rows(
                    connection, alerts, cause={"roots": [*cause.roots], "signature": cause.signature}
                )

    def list(
        self,
        *,
        states: Collection[AlertStatus] = (),
        since: datetime | None = None,
        cluster: str | None = None,
        limit: int = 50,
        before: str = "",
        words: Collection[str] = (),
    ) -> list[Incident]:
        """Return incidents without their alerts and timelines. Incidents with the newest alerts come first.

        The list begins after the incident with the id `before`. `words` narrows it to the incidents in which some
        reader may find each word, so the caller must still search that reader's view.
        """
        query = (
            select(incident, _FIRING_COUNT_SUBQUERY)
            .where(_IS_NOT_MERGED)
            .order_by(incident.c.joined_at.desc(), incident.c.id.desc())
            .limit(limit)
        )
        if before:
            joined_at = (
                select(incident.c.joined_at).where(incident.c.id == before).correlate(None).scalar_subquery()
            )
            query = query.where(
                tuple_(incident.c.joined_at, incident.c.id) < tuple_(joined_at, literal(before))
            )
        for word in re.findall("[a-z0-9]+", " ".join(words).casefold()):
            query = query.where(_build_word_condition(word))
        if states:
            query = query.where(incident.c.state.in_(states))
        if cluster is not None:
            query = query.where(incident.c.cluster == cluster)
        if since:
            query = query.where(incident.c.joined_at >= format_stored_time(since))
        with self.store.read() as connection:
            return [_parse_incident_row(row) for row in connection.execute(query)]

    def count_threads_since(self, channel: str, since: datetime) -> int:
        """Count the threads that incidents began in a channel, including incidents that were merged since."""
        query = select(func.count()).where(
            incident.c.joined_at >= format_stored_time(since - JOIN_WINDOW),
            incident.c.channel == channel,
            incident.c.message["at"].as_string() >= format_stored_time(since),
        )
        with self.store.read() as connection:
            return connection.execute(query).scalar_one()

    def count_triages_since(self, since: datetime) -> int:
        """Count the triages since a given time.

        The count covers the triages of all incidents, and those of alerts that other apps posted in a chat.
        """
        is_recent = incident_event.c.at >= format_stored_time(since)
        with self.store.read() as connection:
            query = select(func.count()).select_from(incident_event)
            incident_triage_count = (
                connection.execute(query.where(incident_event.c.kind == "triaged", is_recent)).scalar() or 0
            )
            chat_conditions = (
                posted.c.key.startswith(TRIAGE_POST_KEY_PREFIX),
                posted.c.at >= since.isoformat(),
            )
            return incident_triage_count + (
                connection.execute(select(func.count()).where(*chat_conditions)).scalar() or 0
            )

    def update_fields(self, connection: Connection, incident_id: str, **values: JsonValue) -> None:
        """Update fields of an incident in the caller's transaction."""
        connection.execute(update(incident).where(incident.c.id == incident_id).values(**values))

    def add_timeline_event(
        self,
        connection: Connection,
        incident_id: str,
        kind: EventKind,
        text: str,
        principal: str = "",
        change_ids: Sequence[str] = (),
    ) -> None:
        """Add an event to the incident's timeline in the caller's transaction.

        A long list of names in `principal` is truncated to fit its column. A text that names changes needs
        their ids, and is stored as JSON together with them.
        """
        if change_ids:
            text = json.dumps({"text": text, "changes": [*change_ids]})
        at, truncated_principal = format_stored_time(self.clock.now()), principal[:MAX_PRINCIPAL_LENGTH]
        connection.execute(
            insert(incident_event).values(
                incident=incident_id, at=at, kind=kind, principal=truncated_principal, text=text
            )
        )


def update_alert_rows(connection: Connection, alerts: Sequence[IncidentAlert], **values: JsonValue) -> None:
    """Give these alerts the same values."""
    key_columns = tuple_(incident_alert.c.fingerprint, incident_alert.c.starts_at)
    keys = [(alert.fingerprint, format_stored_time(alert.starts_at)) for alert in alerts]
    for chunk in iter_chunks(keys):
        connection.execute(update(incident_alert).where(key_columns.in_(chunk)).values(**values))


def parse_stored_time(text: str) -> datetime:
    """Parse a time that `format_stored_time` wrote."""
    return datetime.fromisoformat(text)


def _build_alerts_query(incident_id: str) -> Select[*tuple[Any, ...]]:
    columns = incident_alert.c
    return select(incident_alert).where(columns.incident == incident_id).order_by(columns.joined_at)


def _load_incident_alerts(connection: Connection, incident_id: str) -> tuple[IncidentAlert, ...]:
    rows = connection.execute(_build_alerts_query(incident_id).limit(MAX_LOADED_ALERTS))
    return _sort_alerts(list(map(_parse_alert_row, rows)))


def _sort_alerts(alerts: Sequence[IncidentAlert]) -> tuple[IncidentAlert, ...]:
    from interlock.agent.incidents.rules import rank_severity

    return tuple(sorted(alerts, key=lambda alert: (alert.status != "firing", rank_severity(alert.severity))))


def _load_incident_events(connection: Connection, incident_id: str) -> tuple[IncidentEvent, ...]:
    query = (
        select(incident_event).where(incident_event.c.incident == incident_id).order_by(incident_event.c.id)
    )
    return tuple(map(_parse_event_row, connection.execute(query)))


def _parse_event_row(row: Row[Any]) -> IncidentEvent:
    event = IncidentEvent(parse_stored_time(row.at), row.kind, row.text, row.principal)
    if row.kind not in _KINDS_WITH_CHANGES:  # The other texts can start with outside words, and so be JSON.
        return event
    fields = view_json(parse_json_or_none(row.text))
    change_ids = tuple(fields.get_string_list("changes"))
    text = fields.get_text("text") if change_ids else event.text
    return replace(event, text=_reword_old_event(text), change_ids=change_ids)


def _reword_old_event(text: str) -> str:
    """Releases up to 0.8 stored credit and blame with the changes of an incident."""
    for old_opening, opening in _OPENING_BY_OLD_OPENING.items():
        text = re.sub(rf"^(like \S+ of \S+; )?{old_opening}", rf"\1{opening}", text)
    return text


def _parse_alert_row(row: Row[Any]) -> IncidentAlert:
    annotations = dict(_coerce_to_string_map(row.annotations))
    payload = parse_json_or_none(annotations.pop(STORED_PAYLOAD_KEY, "{}"))
    annotations.pop(STORED_GROUP_KEY, None)
    group_namespace = annotations.pop(STORED_NAMESPACE_KEY, "")
    has_group_namespace = group_namespace and group_namespace == read_namespace_label(row.labels)
    return IncidentAlert(
        fingerprint=row.fingerprint,
        name=row.labels.get("alertname", ""),
        status=row.status,
        severity=row.severity,
        starts_at=parse_stored_time(row.starts_at),
        joined_at=parse_stored_time(row.joined_at),
        ends_at=parse_stored_time(row.ends_at) if row.ends_at else None,
        labels=_coerce_to_string_map(row.labels),
        annotations=annotations,
        payload=view_json(payload).raw,
        cause=_parse_alert_cause(row.cause),
        count=int(annotations[UNLISTED]) if row.place == UNLISTED else 1,
        may_be_anybodys=row.place == UNLISTED and not has_group_namespace,
    )


def _parse_alert_cause(column_value: object) -> AlertCause | None:
    if not isinstance(column_value, dict):
        return None
    cause = JsonView(column_value)
    return AlertCause(tuple(cause.get_string_list("roots")), cause.get_text("signature"))


def _coerce_to_string_map(column_value: object) -> Mapping[str, str]:
    return (
        {str(key): str(value) for key, value in column_value.items()}
        if isinstance(column_value, dict)
        else {}
    )


def _parse_incident_row(
    row: Row[Any], alerts: tuple[IncidentAlert, ...] = (), events: Sequence[IncidentEvent] = ()
) -> Incident:
    return Incident(
        id=row.id,
        state=row.state,
        title=row.title,
        severity=row.severity,
        cluster=row.cluster,
        namespaces=tuple(row.namespaces),
        opened_at=parse_stored_time(row.opened_at),
        joined_at=parse_stored_time(row.joined_at),
        resolved_at=parse_stored_time(row.resolved_at) if row.resolved_at else None,
        care=row.care,
        channel=row.channel,
        triages=row.triages,
        triaged_at=parse_stored_time(row.triaged_at) if row.triaged_at else None,
        conversation=row.conversation,
        brief=row.brief,
        problem=row.problem,
        fix=row.fix,
        message=row.message,
        replies=row.replies,
        firing=row.firing,
        alerts=alerts,
        events=tuple(events),
    )


def _build_word_condition(word: str) -> ColumnElement[bool]:
    """A reader's title may come from any alert, and their brief from any event."""
    columns = (
        incident.c.id,
        incident.c.title,
        incident.c.brief,
        incident.c.cluster,
        incident.c.namespaces.cast(Text),
    )
    in_alerts = match_all_words([word], incident_alert.c.labels.cast(Text))
    in_events = match_all_words([word], incident_event.c.text)
    return (
        match_all_words([word], *columns)
        | exists().where(incident_alert.c.incident == incident.c.id, in_alerts)
        | exists().where(incident_event.c.incident == incident.c.id, in_events)
    )
