"""Writes what the watches of one cluster deliver into the history.

The watches only put their changes into a queue. One thread redacts and stores them, and only while it holds
the cluster's lease, so that replicas do not write the same change twice.

Guarantee: a recorded period is extended only after every change of that period has been stored.
"""

from __future__ import annotations

import queue
from collections.abc import Callable, Iterator, Sequence
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime
from itertools import groupby

from pydantic import JsonValue
from sqlalchemy import Connection

from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import Clock
from interlock.core.clusters.history_records import (
    EVENTS,
    POD_LOGS,
    HistoryRecord,
    build_record_id,
    compress_body,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.rules.events import get_last_event_time
from interlock.core.clusters.watch import ResourceWatcher, WatchedObject
from interlock.core.errors import InterlockError
from interlock.core.history.log_collector import MAX_LOG_BYTES
from interlock.core.history.retained_logs import RetainedLog
from interlock.core.history.settings import HistorySettings
from interlock.core.history.store import HistoryStore
from interlock.core.history.version_builder import VersionBuilder
from interlock.core.history.versions import ObjectVersion, extract_content
from interlock.core.redaction import Redactor
from interlock.core.redaction.marker_numbers import remove_marker_numbers
from interlock.core.redaction.timestamped_logs import redact_timestamped_log
from interlock.core.store import Store

_MAX_PENDING_CHANGES, _MAX_PENDING_LOGS = 50_000, 500
_BATCH_SIZE = 500
_STOP_CHECK_SECONDS = 0.2
_EVENT_FIELDS = (
    "kind", "apiVersion", "type", "reason", "count", "firstTimestamp", "lastTimestamp", "eventTime", "series",
    "involvedObject", "source", "reportingComponent",
)  # fmt: skip
_MAX_EVENT_MESSAGE_LENGTH = 4000


class RecordingInterrupted(InterlockError):
    """The recorder cannot go on without missing changes. A new recorder starts from the watched objects."""


@dataclass(frozen=True)
class _Listed:
    watcher: ResourceWatcher
    objects: Sequence[WatchedObject]
    seen_at: datetime


@dataclass(frozen=True)
class _Changed:
    old: WatchedObject | None
    new: WatchedObject | None
    seen_at: datetime


class HistoryRecorder:
    """A listener of watches. `write_pending` stores what it has received."""

    def __init__(
        self,
        store: Store,
        cluster: str,
        settings: HistorySettings,
        redactor: Redactor,
        clock: Clock,
        has_lease: Callable[[Connection], bool],
    ) -> None:
        self._store, self._settings, self._redactor, self._clock = store, settings, redactor, clock
        self._history = HistoryStore(store, cluster)
        self._versions = VersionBuilder(cluster, redactor)
        self._has_lease = has_lease
        self._pending_changes: queue.SimpleQueue[_Listed | _Changed] = queue.SimpleQueue()
        self._pending_logs: queue.Queue[RetainedLog] = queue.Queue(_MAX_PENDING_LOGS)
        self._has_overflowed = False
        self._period_ids: dict[ResourceWatcher, int] = {}

    def handle_list(self, watcher: ResourceWatcher, objects: Sequence[WatchedObject]) -> None:
        self._pending_changes.put(_Listed(watcher, objects, self._clock.now()))

    def handle_change(
        self, watcher: ResourceWatcher, old: WatchedObject | None, new: WatchedObject | None
    ) -> None:
        if watcher.resource == "pods" or (watcher.resource == EVENTS and new is None):
            return
        if self._pending_changes.qsize() >= _MAX_PENDING_CHANGES:
            self._has_overflowed = True
        else:
            self._pending_changes.put(_Changed(old, new, self._clock.now()))

    def add_log(self, log: RetainedLog) -> None:
        """Queue a log, and wait while too many are queued. Raises Stopped if the caller's work is cancelled."""
        while True:
            raise_if_stopped()
            with suppress(queue.Full):
                self._pending_logs.put(log, timeout=_STOP_CHECK_SECONDS)
                return

    def write_pending(self, *, extend_periods: bool) -> None:
        """Store the changes and logs that have arrived.

        Raises RecordingInterrupted if changes were dropped or the lease is lost, and StoreFailed if the
        database fails.
        """
        current_watchers = [watcher for watcher in self._period_ids if watcher.is_current]
        now = self._clock.now()
        events: list[WatchedObject] = []
        for _ in range(self._pending_changes.qsize()):
            raise_if_stopped()
            change = self._pending_changes.get()
            if isinstance(change, _Listed):
                self._write_listed_objects(change)
            elif change.new and change.new.resource == EVENTS:
                events.append(change.new)
            else:
                self._write_changed_object(change)
        self._write_events(events)
        self._write_logs([self._pending_logs.get() for _ in range(self._pending_logs.qsize())])
        if self._has_overflowed:
            raise RecordingInterrupted("changes arrived faster than they could be stored")
        if extend_periods:
            with self._write_under_lease() as connection:
                period_ids = [self._period_ids[watcher] for watcher in current_watchers]
                self._history.extend_periods(connection, period_ids, now)

    def enforce_limits(self) -> None:
        """Delete what is beyond the limits. Raises RecordingInterrupted if a legal hold keeps the history full."""
        if not self._history.enforce_limits(self._clock.now(), self._settings):
            raise RecordingInterrupted(
                "the history is full, and a legal hold prevents deletion", hint="raise history.max_megabytes"
            )

    @contextmanager
    def _write_under_lease(self) -> Iterator[Connection]:
        with self._store.write() as connection:
            if not self._has_lease(connection):
                raise RecordingInterrupted("another replica has taken over the history")
            yield connection
        if self._history.has_used_spare_size(self._settings):
            self.enforce_limits()

    def _write_listed_objects(self, listed: _Listed) -> None:
        watcher = listed.watcher
        if watcher.resource_type and watcher.resource_type.full_name != watcher.resource:
            return  # The settings have a short name, under which no read would look. The doctor reports it.
        if watcher.resource == EVENTS:
            self._write_events(listed.objects)
        elif watcher.resource != "pods":
            versions = list(self._iter_versions_from_list(listed))
            for start in range(0, len(versions), _BATCH_SIZE):
                self._write_versions(watcher.resource, versions[start : start + _BATCH_SIZE])
        resource = POD_LOGS if watcher.resource == "pods" else watcher.resource
        with self._write_under_lease() as connection:
            self._period_ids[watcher] = self._history.start_period(
                connection, resource, watcher.namespace, listed.seen_at
            )

    def _iter_versions_from_list(self, listed: _Listed) -> Iterator[ObjectVersion]:
        watcher = listed.watcher
        stored_records = {
            (record.namespace, record.name): record
            for record in self._history.list_current_versions(watcher.resource, watcher.namespace)
        }
        for watched_object in listed.objects:
            raise_if_stopped()
            record = stored_records.pop((watched_object.namespace, watched_object.name), None)
            stored = ObjectVersion.from_record(record) if record else None
            if version := self._versions.build_from_list(watched_object.parse(), stored, listed.seen_at):
                yield version
        for record in stored_records.values():
            yield self._versions.build_deletion(ObjectVersion.from_record(record), listed.seen_at)

    def _write_changed_object(self, change: _Changed) -> None:
        old = change.old.parse() if change.old else None
        new = change.new.parse() if change.new else None
        subject = new or old
        if subject is None or (old and new and extract_content(old) == extract_content(new)):
            return
        records = self._history.list_current_versions(subject.resource, subject.namespace, subject.name)
        stored = ObjectVersion.from_record(records[0]) if records else None
        if new:
            self._write_versions(
                subject.resource, [self._versions.build_from_change(old, new, stored, change.seen_at)]
            )
        elif stored:
            self._write_versions(
                subject.resource, [self._versions.build_deletion(stored, change.seen_at, old)]
            )

    def _write_versions(self, resource: str, versions: Sequence[ObjectVersion]) -> None:
        with self._write_under_lease() as connection:
            for version in versions:
                self._history.save_version(
                    connection,
                    version.to_record(resource),
                    version.previous_id,
                    is_deletion=version.change == "deleted",
                )

    def _write_events(self, watched_events: Sequence[WatchedObject]) -> None:
        for start in range(0, len(watched_events), _BATCH_SIZE):
            raise_if_stopped()
            events = {
                build_record_id((self._history.cluster, EVENTS, event.namespace, event.name)): event.parse()
                for event in watched_events[start : start + _BATCH_SIZE]
            }
            stored_times = self._history.find_record_times(list(events))
            new_events = [
                (record_id, event)
                for record_id, event in events.items()
                if stored_times.get(record_id) != self._get_last_seen_time(event)
            ]
            if records := list(self._iter_event_records(new_events)):
                with self._write_under_lease() as connection:
                    self._history.save_records(connection, records)

    def _iter_event_records(self, events: Sequence[tuple[str, KubeObject]]) -> Iterator[HistoryRecord]:
        # The redactor also masks copies of a secret, so namespaces are redacted apart from each other.
        for _, group in groupby(
            sorted(events, key=lambda pair: pair[1].namespace), lambda pair: pair[1].namespace
        ):
            namespace_events = list(group)
            messages: list[JsonValue] = [
                *dict.fromkeys(event.get_text("message") for _, event in namespace_events)
            ]
            redacted_messages, _ = self._redactor.clean_value(messages)
            redacted_by_original = dict(
                zip(messages, redacted_messages if isinstance(redacted_messages, list) else [], strict=True)
            )
            for record_id, event in namespace_events:
                message = remove_marker_numbers(str(redacted_by_original[event.get_text("message")]))
                body: dict[str, JsonValue] = {
                    key: event.raw[key] for key in _EVENT_FIELDS if event.raw.get(key)
                }
                body["message"] = message[:_MAX_EVENT_MESSAGE_LENGTH]
                body["metadata"] = {
                    key: event.get_text("metadata", key) for key in ("namespace", "name", "creationTimestamp")
                }
                involved_name, at = event.get_text("involvedObject", "name"), self._get_last_seen_time(event)
                yield HistoryRecord(
                    record_id, EVENTS, event.namespace, involved_name, event.name, at, compress_body(body)
                )

    def _get_last_seen_time(self, event: KubeObject) -> datetime:
        return get_last_event_time(event) or self._clock.now()

    def _write_logs(self, logs: Sequence[RetainedLog]) -> None:
        newest_logs = {log.id: log for log in sorted(logs, key=lambda log: log.at)}
        stored_times = self._history.find_record_times(list(newest_logs))
        records = [
            self._redact_and_truncate_log(log).to_record()
            for log in newest_logs.values()
            if stored_times.get(log.id, log.at) <= log.at
        ]
        if records:
            with self._write_under_lease() as connection:
                self._history.save_records(connection, records)

    def _redact_and_truncate_log(self, log: RetainedLog) -> RetainedLog:
        """Redact a log, and only then truncate it, so that no secret loses the context that identifies it."""
        text = remove_marker_numbers(redact_timestamped_log(log.text, self._redactor)).encode()
        last_lines = text
        if len(text) > MAX_LOG_BYTES:
            last_lines = text[-MAX_LOG_BYTES:].partition(b"\n")[2] or text.splitlines()[-1][:MAX_LOG_BYTES]
        update = {
            "text": last_lines.decode(errors="replace"),
            "has_first_line": log.has_first_line and last_lines is text,
            "labels": self._redactor.clean_value({**log.labels})[0],
        }
        return log.model_copy(update=update)
