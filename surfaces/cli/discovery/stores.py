"""Recognises metric, log and trace stores among Services, and tests them through the service proxy.

A name and a port only make a Service a candidate. It counts as a store once it answers as that store does.
"""

from __future__ import annotations

import re
from collections import defaultdict
from collections.abc import Iterable, Mapping, Sequence
from contextlib import closing
from dataclasses import dataclass, replace

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import InterlockError
from interlock.core.http.service_reader import Service, ServiceReader
from interlock.core.services.service_proxy import ServiceProxy

_PROBE_SECONDS = 8.0
_MAX_PROBES_PER_STORE = 4
_NAME_LABELS = ("app.kubernetes.io/name", "app")
_OTHER_COMPONENT_PATTERN = re.compile(
    r"(exporter|operator|pushgateway|metrics|adapter|grafana|canary|memberlist|cache|ingester|distributor"
    r"|compactor|ruler|scheduler|generator|index-gateway|write|backend|collector|agent)(-headless|-discovery)?$"
)
_ENTRY_POINT_PATTERN = re.compile(r"gateway|frontend")


@dataclass(frozen=True)
class StoreKind:
    """How to recognise a store. Its response to `probe` has `response_key`. `group` is its key in `section`."""

    name: str
    ports: tuple[int, ...]
    probe: str
    response_key: str
    section: str
    group: str = "sources"
    has_tenants: bool = False


# Alertmanager comes first, because its Service is often named after the Prometheus chart.
STORE_KINDS = (
    StoreKind("alertmanager", (9093, 80), "/api/v2/status", "versionInfo", "metrics", group="alertmanagers"),
    StoreKind("prometheus", (9090, 80), "/api/v1/query?query=1", "data", "metrics"),
    StoreKind("loki", (3100, 80), "/loki/api/v1/labels", "status", "logs", has_tenants=True),
    StoreKind("tempo", (3200, 3100, 80), "/api/search?limit=1", "metrics", "traces", has_tenants=True),
    StoreKind("jaeger", (16686, 80), "/api/services", "data", "traces"),
    StoreKind(
        "jaeger", (16686, 80), "/api/v3/services", "services", "traces"
    ),  # newer versions have only this API
)


@dataclass(frozen=True)
class DiscoveredStore:
    """A Service that looks like a store. `problem` says why its test failed."""

    kind: StoreKind
    cluster: str
    url: str
    problem: str = ""
    tenant: str = ""


def find_product_port(service: KubeObject, product: str, usual_ports: Sequence[int]) -> int | None:
    """Return the Service's port for a product, if its name or labels mention that product."""
    names = [service.name, *(service.labels.get(label, "") for label in _NAME_LABELS)]
    if service.get_text("spec", "type") == "ExternalName" or not any(product in name for name in names):
        return None
    for usual_port in usual_ports:
        for port in service.get_children("spec", "ports"):
            if usual_port in (port.get_int("port"), port.get_int("targetPort")):
                return port.get_int("port")
    return None


def is_headless(service: KubeObject) -> bool:
    return service.get_text("spec", "clusterIP") == "None"


def group_store_candidates(
    cluster: str, services: Iterable[KubeObject], tenant: str = ""
) -> list[list[DiscoveredStore]]:
    """Group the candidates by kind and namespace, the likeliest first: charts give one store several Services."""
    groups: dict[tuple[str, str], list[DiscoveredStore]] = defaultdict(list)
    for service in sorted(services, key=_rank_service):
        if _OTHER_COMPONENT_PATTERN.search(service.name):
            continue
        ports = {
            kind: port for kind in STORE_KINDS if (port := find_product_port(service, kind.name, kind.ports))
        }
        for kind, port in ports.items():
            if kind.name == next(iter(ports)).name:
                url = f"http://{service.name}.{service.namespace}.svc:{port}"
                store = DiscoveredStore(kind, cluster, url, tenant=tenant if kind.has_tenants else "")
                groups[kind.name, service.namespace].append(store)
    return [groups[key] for key in sorted(groups)]


def choose_working_store(
    candidates: Sequence[DiscoveredStore], clusters: ClustersSettings, environment: Mapping[str, str]
) -> DiscoveredStore:
    """Return the first candidate that passes its test, or else the first one with its problem."""
    problems = []
    for store in candidates[:_MAX_PROBES_PER_STORE]:
        problem = _probe_store(store, clusters, environment)
        if not problem:
            return store
        problems.append(problem)
    return replace(candidates[0], problem=problems[0])


def _rank_service(service: KubeObject) -> tuple[bool, bool, str]:
    return is_headless(service), not _ENTRY_POINT_PATTERN.search(service.name), service.name


def _probe_store(store: DiscoveredStore, clusters: ClustersSettings, environment: Mapping[str, str]) -> str:
    kind = store.kind
    proxy = ServiceProxy(store.cluster, store.url, kind.probe.partition("?")[0], clusters, environment)
    headers = {"x-scope-orgid": store.tenant} if store.tenant else {}
    service = Service(
        kind.name,
        store.url,
        headers=headers.copy,
        timeout_seconds=_PROBE_SECONDS,
        retry_statuses=frozenset(),
        service_proxy=proxy,
    )
    try:
        with closing(ServiceReader(service)) as reader:
            response = reader.get_json(kind.probe)
    except InterlockError as error:
        return "; ".join(filter(None, (error.message, error.hint)))
    return "" if kind.response_key in response else f"it does not answer as {kind.name} does"
