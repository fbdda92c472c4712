"""The records of a cluster's history, and the periods in which they were recorded."""

from __future__ import annotations

import hashlib
import zlib
from collections.abc import Collection, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import datetime, timedelta
from typing import Protocol

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.formats.large_json import encode_compact_json, parse_large_json

EVENTS, POD_LOGS = "events", "pods/log"
JOBS = "jobs.batch"
RESOURCE_BY_VERSIONED_KIND = {
    "ConfigMap": "configmaps",
    "Service": "services",
    "Deployment": "deployments.apps",
    "StatefulSet": "statefulsets.apps",
    "DaemonSet": "daemonsets.apps",
    "CronJob": "cronjobs.batch",
    "Job": JOBS,
    "HorizontalPodAutoscaler": "horizontalpodautoscalers.autoscaling",
    "NetworkPolicy": "networkpolicies.networking.k8s.io",
    "Ingress": "ingresses.networking.k8s.io",
}
VERSIONED_RESOURCES = tuple(RESOURCE_BY_VERSIONED_KIND.values())
DEFAULT_RECORD_LIMIT = 2000
HEARTBEAT_INTERVAL = timedelta(seconds=10)
"""How often the recorder extends its periods."""
_CURRENT_TOLERANCE = 3 * HEARTBEAT_INTERVAL


@dataclass(frozen=True)
class HistoryRecord:
    """One version of an object, one event, or the log of one container run. Its content is redacted.

    For an event, `name` is the object that it is about. For a log, `name` is the pod and `owner` its workload.
    For a Job, `owner` is its CronJob.
    """

    id: str
    resource: str
    namespace: str
    name: str
    owner: str
    at: datetime
    compressed_body: bytes

    def parse_body(self) -> JsonView:
        body = parse_large_json(zlib.decompress(self.compressed_body))
        return view_json(body)


@dataclass(frozen=True, order=True)
class Period:
    """A span of time."""

    start: datetime
    end: datetime


@dataclass(frozen=True)
class RecordedPeriod:
    """A period in which a resource was watched without a break. A namespace of '' means all namespaces."""

    resource: str
    namespace: str
    period: Period


@dataclass(frozen=True)
class HistoryPage:
    """The records that match a query, newest first, and the periods in which such records were written.

    `has_more` is true if the limit left out older records.
    """

    records: tuple[HistoryRecord, ...] = ()
    recorded_periods: tuple[RecordedPeriod, ...] = ()
    has_more: bool = False

    @property
    def periods(self) -> list[Period]:
        """The recorded periods, oldest first. There are none if nothing was recorded."""
        return sorted(recorded.period for recorded in self.recorded_periods)

    def is_recording_at(self, now: datetime) -> bool:
        """Return whether a recorded period reaches up to `now`, as closely as its heartbeat allows."""
        return any(now - period.end <= _CURRENT_TOLERANCE for period in self.periods)

    def find_gaps(self, since: datetime, now: datetime) -> list[Period]:
        """Return the periods between `since` and `now` that have no record, oldest first."""
        gaps, covered_until = [], since
        for period in self.periods:
            if covered_until < min(period.start, now):
                gaps.append(Period(covered_until, min(period.start, now)))
            covered_until = max(covered_until, period.end)
        if covered_until < now and not self.is_recording_at(now):
            gaps.append(Period(covered_until, now))
        return gaps


class HistoryArchive(Protocol):
    """The history of one cluster, in the database or in a replay. It checks no permission."""

    def list_periods(self, resource: str) -> Sequence[RecordedPeriod]:
        """Return the periods in which the resource was recorded."""

    def list_namespaces(self, resource: str) -> Collection[str]:
        """Return the namespaces that have records of the resource."""

    def list_records(
        self, resource: str, namespaces: Collection[str] | None, name: str, since: datetime | None, limit: int
    ) -> Sequence[HistoryRecord]:
        """Return the newest records. `name` matches a record's name or owner; empty filters match all."""


def compress_body(body: Mapping[str, JsonValue]) -> bytes:
    return zlib.compress(encode_compact_json(body))


def build_record_id(identity: Iterable[str]) -> str:
    """Derive a record's id from what it records, so that writing it twice stores it once."""
    return hashlib.sha256("\0".join(identity).encode()).hexdigest()[:16]
