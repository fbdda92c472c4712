"""Caches the cluster reads of one question, so that all parts of the answer see the same data.

A new snapshot is created for every question and principal. Snapshots are never shared.
"""

from __future__ import annotations

import re
import threading
from collections.abc import Callable, Hashable, Iterator
from copy import copy
from dataclasses import dataclass, replace
from functools import cached_property
from typing import Unpack

from interlock.core.clusters.namespace_fallback import is_partial_listing
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads, Listing, ListOptions, Selectors, TableOptions
from interlock.core.clusters.tables import Table
from interlock.core.errors import Forbidden, InterlockError, NotServed
from interlock.core.formats.mappings import group_items

_ListKey = tuple[str, str | None, str, str]
_NAME_SELECTOR_PREFIX = "metadata.name="
_EQUALITY_TERM_PATTERN = re.compile(r"[\w./-]+=[\w.-]*")


@dataclass
class _IndexedListing:
    """A cached list. Its index keeps a read of one namespace from scanning all namespaces."""

    listing: Listing

    @cached_property
    def objects_by_namespace(self) -> dict[str, list[KubeObject]]:
        return group_items(self.listing.objects, lambda kube_object: kube_object.namespace)


class SnapshotReader:
    """A cluster reader that caches results and refusals. Parallel calls for the same data share one read.

    `has_cache` says whether the service's cache, which has an index of addresses, lies beneath the reader.
    """

    def __init__(self, reader: ClusterReads, *, has_cache: Callable[[], bool] = lambda: False) -> None:
        self._reader = reader
        self.has_cache = has_cache
        self.name = reader.name
        self.discovery = reader.discovery
        # Logs, the history and the version are not cached.
        self.logs = reader.logs
        self.read_history = reader.read_history
        self.version = reader.version
        self._refusals: dict[_ListKey, InterlockError] = {}
        self._locks: dict[Hashable, threading.Lock] = {}
        self.forget_objects()

    def forget_objects(self) -> None:
        self._full_listings: dict[_ListKey, _IndexedListing] = {}
        self._metadata_listings: dict[_ListKey, _IndexedListing] = {}
        self._cut_listings: dict[tuple[_ListKey, int | None], Listing] = {}
        self._tables: dict[tuple[_ListKey, int | None], Table | None] = {}
        self._objects: dict[tuple[str, str | None, str], KubeObject] = {}

    @property
    def prefetcher(self) -> ListPrefetcher:
        """`prefetch_lists` reaches this through the wrappers that redact and track a tool's reads."""
        return ListPrefetcher(self)

    def has_listed(self, resource: str, namespace: str | None) -> bool:
        """Return whether a list of these objects was read in full or refused."""
        key = self._build_cache_key(resource, namespace, {})
        return key in self._refusals or not self._full_listings.keys().isdisjoint(
            _iter_broader_cache_keys(key)
        )

    def get(self, resource: str, name: str, namespace: str | None = None) -> KubeObject:
        """Return one object, from the cache if it was listed or read before."""
        resource_type = self.discovery.resolve_resource_type(resource)
        key = (resource_type.full_name, namespace if resource_type.namespaced else None, name)
        objects = self._objects
        with self._get_lock(key):
            if key not in objects:
                objects.setdefault(key, self._reader.get(resource, name, namespace))
        return objects[key]

    def list_objects(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List the objects of a kind, from the cache if this list or a broader one was read completely
        before. Only the server can print `columns`, and a list for `mentions` serves no other read.
        """
        key = self._build_cache_key(resource, namespace, options)
        if options.get("columns") or options.get("mentions"):
            return self._read_unless_refused_before(
                key, lambda: self._reader.list_objects(key[0], key[1], **options)
            )
        limit = options.get("limit")
        with self._get_lock(key):
            listing = _find_cached_listing(key, self._full_listings) or self._cut_listings.get((key, limit))
            if listing is None:
                listing = self._read_unless_refused_before(
                    key, lambda: self._fetch_and_cache_objects(key, options)
                )
        return _truncate_listing(listing, limit)

    def list_metadata(
        self, resource: str, namespace: str | None = None, **options: Unpack[ListOptions]
    ) -> Listing:
        """List the objects' metadata, from the cache if this list or a broader one was read completely.

        A cached list of full objects is also used, so the result may hold more than metadata.
        """
        key = self._build_cache_key(resource, namespace, options)
        limit = options.get("limit")
        with self._get_lock(key):
            listing = _find_cached_listing(key, self._full_listings) or _find_cached_listing(
                key, self._metadata_listings
            )
            if listing is None:
                listing = self._read_unless_refused_before(
                    key, lambda: self._fetch_and_cache_metadata(key, options)
                )
        return _truncate_listing(listing, limit)

    def read_table(
        self, resource: str, namespace: str | None = None, **options: Unpack[TableOptions]
    ) -> Table | None:
        """Return the table of all objects of a kind, from the cache if the same table was read before."""
        key = self._build_cache_key(resource, namespace, options)
        table_key = (key, options.get("min_metadata_rows"))
        tables = self._tables
        with self._get_lock(key):
            if table_key not in tables:
                tables[table_key] = self._read_unless_refused_before(
                    key, lambda: self._reader.read_table(key[0], key[1], **options)
                )
        return tables[table_key]

    def _get_lock(self, key: Hashable) -> threading.Lock:
        return self._locks.setdefault(key, threading.Lock())

    def _build_cache_key(self, resource: str, namespace: str | None, selectors: Selectors) -> _ListKey:
        resource_type = self.discovery.resolve_resource_type(resource)
        return (
            resource_type.full_name,
            (namespace or None) if resource_type.namespaced else None,
            selectors.get("label_selector", ""),
            selectors.get("field_selector", ""),
        )

    def _read_unless_refused_before[Answer](self, key: _ListKey, read: Callable[[], Answer]) -> Answer:
        """Call `read`, or raise the cached error if the same read was refused before.

        This avoids a second audit log entry. A copy has no traceback, which would keep all callers' data alive.
        """
        if key in self._refusals:
            raise copy(self._refusals[key])
        try:
            return read()
        except (Forbidden, NotServed) as error:
            self._refusals[key] = copy(error)
            raise

    def _fetch_and_cache_objects(self, key: _ListKey, options: ListOptions) -> Listing:
        resource, namespace, _, _ = key
        listing = self._reader.list_objects(resource, namespace, **options)
        for kube_object in listing.objects:
            self._objects[(resource, kube_object.namespace or None, kube_object.name)] = kube_object
        if listing.complete:
            self._full_listings[key] = _IndexedListing(listing)
        else:
            self._cut_listings[key, options.get("limit")] = listing
        return listing

    def _fetch_and_cache_metadata(self, key: _ListKey, options: ListOptions) -> Listing:
        resource, namespace, _, _ = key
        listing = self._reader.list_metadata(resource, namespace, **options)
        if listing.complete:
            self._metadata_listings[key] = _IndexedListing(listing)
        return listing


class ListPrefetcher:
    """Fills a snapshot. It returns no object, so a tool that must not see real values may hold it."""

    def __init__(self, snapshot: SnapshotReader) -> None:
        self._snapshot = snapshot
        self.has_cache = snapshot.has_cache

    def has_listed(self, resource: str, namespace: str | None) -> bool:
        return self._snapshot.has_listed(resource, namespace)

    def load_list(self, resource: str, namespace: str | None, limit: int | None, *, in_full: bool) -> None:
        read_list = self._snapshot.list_objects if in_full else self._snapshot.list_metadata
        read_list(resource, namespace, limit=limit)


def _find_cached_listing(key: _ListKey, cached_listings: dict[_ListKey, _IndexedListing]) -> Listing | None:
    """Return the cached list for `key`, or select its objects from a broader cached list.

    Return None if there is neither, or if the broader list may omit some of the requested objects.
    """
    if key in cached_listings:
        return cached_listings[key].listing
    broader = next(
        (
            cached_listings[broader_key]
            for broader_key in _iter_broader_cache_keys(key)
            if broader_key in cached_listings
        ),
        None,
    )
    if broader is None:
        return None
    _, namespace, label_selector, field_selector = key
    listing = broader.listing
    if listing.withheld_namespaces is not None and namespace:
        if not listing.covers_namespace(namespace):
            return None
        listing = replace(listing, warnings=(), withheld_namespaces=None)
    elif listing.withheld_namespaces is None and is_partial_listing(listing.warnings):
        return None  # the list cannot show whether the requested part is empty or forbidden
    elif namespace and listing.warnings and namespace not in broader.objects_by_namespace:
        return None  # a warning may be about this namespace, as when a recording lacks it
    name = (
        re.sub(r"\\(.)", r"\1", field_selector.removeprefix(_NAME_SELECTOR_PREFIX))
        if field_selector.startswith(_NAME_SELECTOR_PREFIX)
        else None
    )
    required_labels = _parse_equality_selector(label_selector) or set()
    objects = tuple(
        kube_object
        for kube_object in (broader.objects_by_namespace.get(namespace, ()) if namespace else listing.objects)
        if (name is None or kube_object.name == name) and required_labels <= kube_object.labels.items()
    )
    return replace(listing, objects=objects)


def _iter_broader_cache_keys(key: _ListKey) -> Iterator[_ListKey]:
    """Yield `key` itself and the keys of the broader lists that contain its objects.

    A broader key drops the namespace, a selector for one name, or a label selector with only equality terms.
    """
    resource, namespace, label_selector, field_selector = key
    selects_one_name = field_selector.startswith(_NAME_SELECTOR_PREFIX) and "," not in field_selector
    for broader_fields in dict.fromkeys((field_selector, "")) if selects_one_name else (field_selector,):
        for broader_labels in (
            dict.fromkeys((label_selector, ""))
            if _parse_equality_selector(label_selector) is not None
            else (label_selector,)
        ):
            for broader_namespace in dict.fromkeys((namespace, None)):
                yield (resource, broader_namespace, broader_labels, broader_fields)


def _parse_equality_selector(label_selector: str) -> set[tuple[str, str]] | None:
    """Parse a selector of equality terms into (key, value) pairs.

    Return None for any other selector, which the server must evaluate.
    """
    pairs = [term.strip().partition("=") for term in label_selector.split(",") if term.strip()]
    if any(not _EQUALITY_TERM_PATTERN.fullmatch(f"{key}{equals}{value}") for key, equals, value in pairs):
        return None
    return {(key, value) for key, _, value in pairs}


def _truncate_listing(listing: Listing, limit: int | None) -> Listing:
    if limit is None or len(listing.objects) <= limit:
        return listing
    omitted_count = len(listing.objects) - limit
    return replace(
        listing,
        objects=listing.objects[:limit],
        complete=False,
        remaining_count=omitted_count + (listing.remaining_count or 0),
    )
