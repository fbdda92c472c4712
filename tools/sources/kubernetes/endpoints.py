"""Counts the ready addresses of each Service, from EndpointSlices or, if slices are not available, from
Endpoints.

Source: Kubernetes docs, "EndpointSlices". The Endpoints API is deprecated since 1.33 and responds with a
warning.
"""

from __future__ import annotations

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import NotServed, UnknownName

_SERVICE_NAME_LABEL = "kubernetes.io/service-name"
AddressesByService = dict[tuple[str, str], set[str]]


def count_ready_service_addresses(cluster: ClusterReads, namespace: str) -> dict[tuple[str, str], int]:
    """Return the number of distinct ready addresses, keyed by the Service's namespace and name.

    A Service without ready addresses is omitted. Endpoints are read only if the cluster does not serve
    EndpointSlices. Raises Forbidden or Unreachable if a read fails that way, and NotServed if neither API is
    served.
    """
    try:
        addresses_by_service = _collect_ready_addresses_from_slices(
            cluster.list_objects("endpointslices.discovery.k8s.io", namespace or None).objects
        )
    except NotServed, UnknownName:
        addresses_by_service = _collect_ready_addresses_from_endpoints(
            cluster.list_objects("endpoints", namespace or None).objects
        )
    return {service: len(addresses) for service, addresses in addresses_by_service.items() if addresses}


def _collect_ready_addresses_from_slices(slices: tuple[KubeObject, ...]) -> AddressesByService:
    """Return the ready addresses of each Service from its EndpointSlices.

    A dual-stack Service has slices of both IP families for the same pods, so only the family with more
    addresses is used.
    """
    families: dict[tuple[str, str], dict[str, set[str]]] = {}
    for endpoint_slice in slices:
        service = (endpoint_slice.namespace, endpoint_slice.labels.get(_SERVICE_NAME_LABEL, ""))
        addresses = families.setdefault(service, {}).setdefault(endpoint_slice.get_text("addressType"), set())
        for endpoint in endpoint_slice.get_children("endpoints"):
            # The API defines an absent `ready` as ready.
            if endpoint.get_bool("conditions", "ready") is not False:
                addresses |= set(endpoint.get_string_list("addresses"))
    return {
        service: max(addresses_by_family.values(), key=len)
        for service, addresses_by_family in families.items()
    }


def _collect_ready_addresses_from_endpoints(endpoints_objects: tuple[KubeObject, ...]) -> AddressesByService:
    """Return the distinct ready addresses of each Service.

    An address appears in several subsets if its ports differ.
    """
    return {
        (endpoints.namespace, endpoints.name): {
            address.get_text("ip")
            for subset in endpoints.get_children("subsets")
            for address in subset.get_children("addresses")
        }
        for endpoints in endpoints_objects
    }
