"""Bounds the memory of diagnosing many clusters: a few run at a time, and large ones take turns."""

from __future__ import annotations

import threading
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext

from interlock.core.clusters.reader import ClusterReads, Listing
from interlock.core.errors import Forbidden, NotServed
from interlock.tools.analysis.diagnose.inputs.large_cluster import MIN_DEPLOYMENTS_FOR_SELECTED_HISTORY

_MAX_PARALLEL_DIAGNOSES = 4


class DiagnosisSlots:
    """The slots for diagnoses that run in parallel. Thread-safe."""

    def __init__(self) -> None:
        self._slots = threading.Semaphore(_MAX_PARALLEL_DIAGNOSES)
        self._large_cluster_lock = threading.Lock()

    @contextmanager
    def reserve_slot(self, sample: Listing | None) -> Iterator[None]:
        """Wait for a slot. `sample` comes from `sample_deployments`; if it is truncated, the cluster is large."""
        is_large = sample is not None and not sample.complete
        with self._large_cluster_lock if is_large else nullcontext(), self._slots:
            yield


def sample_deployments(cluster: ClusterReads, namespace: str = "") -> Listing | None:
    """List enough Deployments to tell whether the scope is large. Return None if they cannot be listed.

    Call this before reserving a slot, so that a cluster that is down raises Unreachable and occupies none.
    """
    try:
        return cluster.list_metadata(
            "deployments.apps", namespace or None, limit=MIN_DEPLOYMENTS_FOR_SELECTED_HISTORY
        )
    except Forbidden, NotServed:
        return None
