"""Reads lists into a question's snapshot in parallel, before code that needs them one by one.

Nothing is returned and no read is reported. The later reads find the snapshot filled, and report errors as usual.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress

from interlock.core.cancellation import map_in_threads
from interlock.core.clusters.reader import ClusterReads
from interlock.core.clusters.snapshot import ListPrefetcher
from interlock.core.errors import InterlockError

_MAX_PARALLEL_LISTS = 16


def has_address_index(cluster: ClusterReads) -> bool:
    """Return whether a list may be given `mentions`. Otherwise, one whole list for each question is cheaper."""
    prefetcher: ListPrefetcher | None = getattr(cluster, "prefetcher", None)
    return prefetcher is not None and prefetcher.has_cache()


def prefetch_lists(
    cluster: ClusterReads,
    namespaces: Sequence[str | None],
    resources: Sequence[str],
    *,
    metadata_resources: Sequence[str] = (),
    limit: int | None = None,
) -> None:
    """List each resource in each namespace, where None means all. Do nothing without a snapshot."""
    prefetcher: ListPrefetcher | None = getattr(cluster, "prefetcher", None)
    if prefetcher is None:
        return
    requests = []
    for resource in dict.fromkeys((*metadata_resources, *resources)):
        with suppress(InterlockError):
            requests += [(resource, name) for name in namespaces if not prefetcher.has_listed(resource, name)]

    def list_quietly(request: tuple[str, str | None]) -> None:
        resource, namespace = request
        with suppress(InterlockError):
            prefetcher.load_list(resource, namespace, limit, in_full=resource in resources)

    map_in_threads(list_quietly, requests, _MAX_PARALLEL_LISTS)
