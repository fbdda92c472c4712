"""Reads when an event occurred, in core/v1 and in events.k8s.io. Its creation time is the last resort."""

from __future__ import annotations

from datetime import datetime

from interlock.core.clusters.objects import KubeObject


def get_first_event_time(event: KubeObject) -> datetime | None:
    first_time = event.get_time("firstTimestamp") or event.get_time("deprecatedFirstTimestamp")
    return first_time or event.get_time("eventTime") or event.created_at


def get_last_event_time(event: KubeObject) -> datetime | None:
    series_time = event.get_time("series", "lastObservedTime")
    last_time = series_time or event.get_time("lastTimestamp") or event.get_time("deprecatedLastTimestamp")
    return last_time or event.get_time("eventTime") or event.created_at
