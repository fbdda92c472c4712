"""Finds the GPUs that pods hold through ResourceClaims, and that nodes offer in ResourceSlices.

The drivers and device classes of NVIDIA, AMD and Intel are named `gpu.VENDOR`. NVIDIA's driver has `mig` or `vfio` in
the name of a device that is a slice of a GPU, or a second way to reach one.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Iterator
from functools import cached_property
from typing import NamedTuple

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import Forbidden, NotServed
from interlock.core.evidence.gaps import report_error_gap
from interlock.core.formats.json_view import JsonView


class Device(NamedTuple):
    """A device as its driver names it."""

    driver: str
    pool: str
    name: str

    @property
    def is_slice(self) -> bool:
        return self.driver.startswith("mig.") or "-mig-" in self.name


class ClaimedGpus:
    """Reads claims only for a pod that has one. Raises the cluster's error if they cannot be listed."""

    def __init__(self, list_objects: Callable[[str], Iterable[KubeObject]]) -> None:
        self._list_objects = list_objects

    def find_pod_devices(self, pod: KubeObject, container: JsonView | None = None) -> set[Device]:
        """Return the devices of the pod, or of one of its containers. A waiting claim gives what it asks for."""
        generated_names = {
            status.get_text("name"): status.get_text("resourceClaimName")
            for status in pod.get_children("status", "resourceClaimStatuses")
        }
        claim_names = {
            entry.get_text("name"): entry.get_text("resourceClaimName")
            or generated_names.get(entry.get_text("name"), "")
            for entry in pod.get_children("spec", "resourceClaims")
        }
        uses = (
            pod.get_children("spec", "resourceClaims")
            if container is None
            else container.get_children("resources", "claims")
        )
        return {
            device
            for use in uses
            if (claim := self._claims.get((pod.namespace, claim_names.get(use.get_text("name"), ""))))
            for request, device in _iter_claim_devices(claim)
            if use.get_text("request") in ("", request) and device.driver.startswith(("gpu.", "mig."))
        }

    def find_node_devices(self, node_name: str) -> set[Device]:
        return self._devices_by_node.get(node_name, set())

    @cached_property
    def _claims(self) -> dict[tuple[str, str], KubeObject]:
        claims = self._list_objects("resourceclaims.resource.k8s.io")
        return {(claim.namespace, claim.name): claim for claim in claims}

    @cached_property
    def _devices_by_node(self) -> dict[str, set[Device]]:
        devices_by_node: dict[str, set[Device]] = defaultdict(set)
        try:
            specs = [
                entry.get_child("spec") for entry in self._list_objects("resourceslices.resource.k8s.io")
            ]
        except NotServed:
            return {}
        except Forbidden as error:
            report_error_gap("cluster", error, "GPUs that nodes offer through claims")
            return {}
        for spec in specs:
            for entry in spec.get_children("devices"):
                device = Device(
                    spec.get_text("driver"), spec.get_text("pool", "name"), entry.get_text("name")
                )
                # Slices that draw on shared counters overlap: they are possible cuts, not capacity.
                is_repeated = "vfio" in device.name or (device.is_slice and "consumesCounters" in entry.raw)
                if device.driver.startswith("gpu.") and not is_repeated:
                    devices_by_node[entry.get_text("nodeName") or spec.get_text("nodeName")].add(device)
        return devices_by_node


def read_claimed_gpus(cluster: ClusterReads, namespace: str) -> ClaimedGpus:
    return ClaimedGpus(lambda kind: cluster.list_objects(kind, namespace or None).objects)


def count_devices(devices: Iterable[Device], *, slices: bool = False) -> int:
    """Count the whole GPUs, or the MIG slices."""
    return sum(device.is_slice == slices for device in devices)


def _iter_claim_devices(claim: KubeObject) -> Iterator[tuple[str, Device]]:
    """Yield each device with the name of its request. Access for monitoring holds no device."""
    for result in claim.get_children("status", "allocation", "devices", "results"):
        if not result.get_bool("adminAccess"):
            device = Device(result.get_text("driver"), result.get_text("pool"), result.get_text("device"))
            yield result.get_text("request").partition("/")[0], device
    for request in (
        () if claim.get_child("status", "allocation") else claim.get_children("spec", "devices", "requests")
    ):
        wanted = request.get_child("exactly") or next(iter(request.get_children("firstAvailable")), request)
        for number in range(0 if wanted.get_bool("adminAccess") else wanted.get_int("count") or 1):
            pool = f"{claim.namespace}/{claim.name}/{request.get_text('name')}"
            yield request.get_text("name"), Device(wanted.get_text("deviceClassName"), pool, str(number))
