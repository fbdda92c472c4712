"""Adds a cluster's history to one user's reader of that cluster.

Threat: the history was read with the service's credential, and shows a user what a live read would refuse.

Mechanism: every namespace of a result must pass the same policy rule as a live read and, on a cluster that
impersonates users, an access review. The check comes before the limit, so that no count reveals a record.

Guarantee: a user gets no record, and no recorded period, of a namespace that they may not read.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from datetime import datetime, timedelta
from typing import Unpack

from interlock.core.clock import Clock
from interlock.core.clusters.history_records import DEFAULT_RECORD_LIMIT, EVENTS, HistoryArchive, HistoryPage
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReader, Listing, ListOptions
from interlock.core.errors import Forbidden, StoreFailed

EVENT_LIFETIME = timedelta(hours=1)
"""How long a cluster stores an event by default. Checks take every listed event to be this recent."""
_INVOLVED_NAME_PREFIX = "involvedObject.name="
_MAX_RESTORED_EVENTS = 10_000
CanRead = Callable[[str, str], bool]


class HistoryReader(ClusterReader):
    """A cluster reader that also reads the history. `can_read` takes a resource and a namespace."""

    def __init__(
        self, reader: ClusterReader, archive: HistoryArchive, can_read: CanRead, clock: Clock
    ) -> None:
        super().__init__(reader.name, reader.transport)
        self.discovery = reader.discovery
        self._archive, self._can_read, self._clock = archive, can_read, clock

    def read_history(
        self,
        resource: str,
        namespace: str | None = None,
        *,
        name: str = "",
        since: datetime | None = None,
        limit: int = DEFAULT_RECORD_LIMIT,
    ) -> HistoryPage:
        """Return the newest records that the user may read.

        Raises Forbidden if `namespace` is given and the user may not read it. If the database fails, the page
        has no recorded period.
        """
        try:
            return self._read_permitted_records(resource, namespace or "", name, since, limit)
        except StoreFailed:
            return HistoryPage()

    def list_objects(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List objects. A list of events also has those of the last hour that the cluster no longer has."""
        listing = super().list_objects(resource, namespace, **options)
        label_selector = options.get("label_selector")
        name = options.get("field_selector", "").removeprefix(_INVOLVED_NAME_PREFIX)
        if listing.type.full_name != EVENTS or not listing.complete or label_selector or "=" in name:
            return listing
        since = self._clock.now() - EVENT_LIFETIME
        try:
            page = self.read_history(EVENTS, namespace, name=name, since=since, limit=_MAX_RESTORED_EVENTS)
        except Forbidden:
            return listing
        return replace(listing, objects=(*listing.objects, *select_unlisted_events(page, listing)))

    def _read_permitted_records(
        self, resource: str, namespace: str, name: str, since: datetime | None, limit: int
    ) -> HistoryPage:
        recorded_periods = self._archive.list_periods(resource)
        if not recorded_periods:
            return HistoryPage()
        if namespace and not self._can_read(resource, namespace):
            raise Forbidden(f"the history of namespace {namespace} needs the same access as a live read")
        namespaces = [namespace]
        if not namespace:
            namespaces = [
                candidate
                for candidate in self._archive.list_namespaces(resource)
                if self._can_read(resource, candidate)
            ]
        records = self._archive.list_records(resource, namespaces, name, since, limit + 1)
        periods = (
            recorded
            for recorded in recorded_periods
            if not recorded.namespace or recorded.namespace in namespaces
        )
        return HistoryPage(tuple(records[:limit]), tuple(periods), has_more=len(records) > limit)


def select_unlisted_events(page: HistoryPage, listing: Listing) -> list[KubeObject]:
    """Return the recorded events that are not in a list of events. An event's record has its name as `owner`."""
    listed_names = {(event.namespace, event.name) for event in listing.objects}
    return [
        KubeObject(record.parse_body().raw, EVENTS)
        for record in page.records
        if (record.namespace, record.owner) not in listed_names
    ]
