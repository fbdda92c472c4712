"""Writes a cluster's history into a replay as `history.json`, and reads it from there."""

from __future__ import annotations

from collections.abc import Collection
from datetime import datetime
from itertools import product
from pathlib import Path

from pydantic import AwareDatetime, JsonValue, ValidationError

from interlock.core.clusters.history_records import (
    EVENTS,
    POD_LOGS,
    VERSIONED_RESOURCES,
    HistoryRecord,
    Period,
    RecordedPeriod,
    compress_body,
)
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import BadInput, Forbidden
from interlock.core.formats.text_file import decode_text
from interlock.core.history.retained_logs import RetainedLog
from interlock.core.history.versions import ObjectVersion
from interlock.core.strict_model import StrictModel

MAX_EXPORTED_RECORDS = 20_000
"""Limit for each resource. If it leaves records out, the exported periods start at the oldest record."""


class _PeriodEntry(StrictModel):
    resource: str
    namespace: str
    start: AwareDatetime
    end: AwareDatetime


class _RecordEntry(StrictModel):
    id: str
    resource: str
    namespace: str
    name: str
    owner: str
    at: AwareDatetime
    body: dict[str, JsonValue]


class _HistoryFile(StrictModel):
    periods: list[_PeriodEntry]
    records: list[_RecordEntry]


class ReplayHistory:
    """The `HistoryArchive` of a replay. Raises BadInput if `content` is not a history."""

    def __init__(self, path: Path, content: bytes) -> None:
        try:
            history_file = _HistoryFile.model_validate_json(decode_text(content, str(path)))
            self._records = [_parse_record_entry(entry) for entry in history_file.records]
        except ValidationError as error:
            first_error = error.errors()[0]
            location = ".".join(map(str, first_error["loc"]))
            raise BadInput(
                f"{path} is not a history: {location}: {first_error['msg']}", hint="record again"
            ) from None
        self._records.sort(key=lambda record: record.at, reverse=True)
        self._periods = [
            RecordedPeriod(entry.resource, entry.namespace, Period(entry.start, entry.end))
            for entry in history_file.periods
        ]

    def list_periods(self, resource: str) -> list[RecordedPeriod]:
        return [recorded for recorded in self._periods if recorded.resource == resource]

    def list_namespaces(self, resource: str) -> set[str]:
        return {record.namespace for record in self._records if record.resource == resource}

    def list_records(
        self, resource: str, namespaces: Collection[str] | None, name: str, since: datetime | None, limit: int
    ) -> list[HistoryRecord]:
        return [
            record
            for record in self._records
            if record.resource == resource
            and (namespaces is None or record.namespace in namespaces)
            and (not name or name in (record.name, record.owner))
            and (since is None or record.at >= since)
        ][:limit]


def export_history(
    cluster: ClusterReads,
    namespaces: Collection[str],
    versioned_resources: Collection[str] = VERSIONED_RESOURCES,
) -> dict[str, JsonValue] | None:
    """Return what the reader may see of the history of `namespaces` (of all if it is empty), or None."""
    periods: list[_PeriodEntry] = []
    entries: list[_RecordEntry] = []
    for resource, namespace in product((*versioned_resources, EVENTS, POD_LOGS), namespaces or [""]):
        try:
            page = cluster.read_history(resource, namespace, limit=MAX_EXPORTED_RECORDS)
        except Forbidden:
            continue
        entries += map(_build_record_entry, page.records)
        for recorded in page.recorded_periods:
            start, end = recorded.period.start, recorded.period.end
            if page.has_more:
                start = max(start, page.records[-1].at)
            if start <= end:
                periods.append(
                    _PeriodEntry(
                        resource=resource, namespace=namespace or recorded.namespace, start=start, end=end
                    )
                )
    return _HistoryFile(periods=periods, records=entries).model_dump(mode="json") if periods else None


def _build_record_entry(record: HistoryRecord) -> _RecordEntry:
    return _RecordEntry(
        id=record.id,
        resource=record.resource,
        namespace=record.namespace,
        name=record.name,
        owner=record.owner,
        at=record.at,
        body=dict(record.parse_body().raw),
    )


def _parse_record_entry(entry: _RecordEntry) -> HistoryRecord:
    """Convert an entry to a record. Raises ValidationError if its body does not fit its resource."""
    record = HistoryRecord(
        entry.id,
        entry.resource,
        entry.namespace,
        entry.name,
        entry.owner,
        entry.at,
        compress_body(entry.body),
    )
    if entry.resource == POD_LOGS:
        RetainedLog.from_record(record)
    elif entry.resource != EVENTS:
        ObjectVersion.from_record(record)
    return record
