"""Adds the devices of ResourceClaims to the columns that count GPUs and MIG slices."""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable
from functools import partial
from typing import cast

from interlock.core.clusters.objects import KubeObject
from interlock.tools.analysis.sql.tables.cluster_columns import Columns, Container, Node, RowT
from interlock.tools.sources.kubernetes.claimed_gpus import ClaimedGpus, Device, count_devices

_SHARED_NOTE = (
    "Some rows share a GPU through a claim, and each counts it. nodes.gpus_requested counts it once."
)


class GpuColumns:
    """Serves one scan of one cluster."""

    def __init__(self, claimed_gpus: ClaimedGpus) -> None:
        self._claimed_gpus = claimed_gpus
        self._row_ids_by_device: dict[Device, set[int]] = defaultdict(set)

    def add_claims(self, columns: Columns[RowT]) -> Columns[RowT]:
        return {
            name: (column_type, partial(self._count_cell, name, get_cell))
            if name.startswith(("gpus", "mig_slices"))
            else (column_type, get_cell)
            for name, (column_type, get_cell) in columns.items()
        }

    def list_notes(self) -> list[str]:
        return [_SHARED_NOTE] if any(len(ids) > 1 for ids in self._row_ids_by_device.values()) else []

    def _count_cell(self, name: str, get_cell: Callable[[RowT], object], row: RowT) -> int:
        plugin_count, slices = cast("int", get_cell(row)), name.startswith("mig")
        if isinstance(row, Node) and name.endswith("allocatable"):
            # A node may offer the same GPUs in both ways.
            offered_devices = self._claimed_gpus.find_node_devices(row.node.name)
            return max(plugin_count, count_devices(offered_devices, slices=slices))
        devices = self._find_held_devices(row)
        for device in devices:
            self._row_ids_by_device[device].add(id(row))
        return plugin_count + count_devices(devices, slices=slices)

    def _find_held_devices(self, row: object) -> set[Device]:
        if isinstance(row, Node):
            return set().union(*map(self._claimed_gpus.find_pod_devices, row.pods))
        if isinstance(row, Container):
            return self._claimed_gpus.find_pod_devices(row.pod, row.spec)
        return self._claimed_gpus.find_pod_devices(row) if isinstance(row, KubeObject) else set()
