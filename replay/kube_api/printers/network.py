"""Table printers for services, endpoints, ingresses and network policies."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import KubeObject
from interlock.core.formats.json_view import JsonView
from interlock.replay.kube_api.printers.cells import (
    MAX_LISTED_VALUES,
    NONE,
    UNKNOWN,
    UNSET,
    Value,
    build_printer,
    format_label_selector,
    format_label_set,
    format_truncated_list,
    get_count,
)


def _read_service(service: KubeObject) -> list[Value]:
    service_type = service.get_text("spec", "type") or "ClusterIP"
    first_ip = next(iter(service.get_string_list("spec", "clusterIPs")), "")
    return [
        service_type,
        first_ip or service.get_text("spec", "clusterIP") or NONE,
        _format_external_ips(service, service_type),
        ",".join(map(_format_service_port, service.get_children("spec", "ports"))) or NONE,
        format_label_set(service.get_child("spec", "selector")),
    ]


def _format_service_port(port: JsonView) -> str:
    node_port = get_count(port, "nodePort")
    node_port_suffix = f":{node_port}" if node_port > 0 else ""
    return f"{get_count(port, 'port')}{node_port_suffix}/{port.get_text('protocol') or 'TCP'}"


def _format_external_ips(service: KubeObject, service_type: str) -> str:
    ips = service.get_string_list("spec", "externalIPs")
    match service_type:
        case "ClusterIP" | "NodePort":
            return ",".join(ips) or NONE
        case "LoadBalancer":
            return ",".join([*_list_load_balancer_addresses(service), *ips]) or "<pending>"
        case "ExternalName":
            return service.get_text("spec", "externalName")
    return UNKNOWN


def _list_load_balancer_addresses(kube_object: KubeObject) -> list[str]:
    ingress_points = kube_object.get_children("status", "loadBalancer", "ingress")
    addresses = {point.get_text("ip") or point.get_text("hostname") for point in ingress_points}
    return sorted(addresses - {""})


def _read_endpoints(endpoints: KubeObject) -> list[Value]:
    subsets = endpoints.get_children("subsets")
    addresses = [address for subset in subsets for address in _iter_endpoint_addresses(subset)]
    return [format_truncated_list(addresses) if subsets else NONE]


def _iter_endpoint_addresses(subset: JsonView) -> Iterator[str]:
    ips = [address.get_text("ip") for address in subset.get_children("addresses")]
    ports = [get_count(port, "port") for port in subset.get_children("ports")]
    if not ports:
        yield from ips
    for port in ports:
        yield from (f"[{ip}]:{port}" if ":" in ip else f"{ip}:{port}" for ip in ips)


def _read_endpoint_slice(endpoint_slice: KubeObject) -> list[Value]:
    ports = [port.get_text("port") or "*" for port in endpoint_slice.get_children("ports")]
    endpoints = endpoint_slice.get_children("endpoints")
    addresses = [address for endpoint in endpoints for address in endpoint.get_string_list("addresses")]
    return [
        endpoint_slice.get_text("addressType"),
        format_truncated_list(ports) or UNSET,
        format_truncated_list(addresses) or UNSET,
    ]


def _read_ingress(ingress: KubeObject) -> list[Value]:
    return [
        ingress.get_text("spec", "ingressClassName") or NONE,
        _format_ingress_hosts(ingress.get_children("spec", "rules")),
        ",".join(_list_load_balancer_addresses(ingress)),
        "80, 443" if ingress.get_children("spec", "tls") else "80",
    ]


def _format_ingress_hosts(rules: list[JsonView]) -> str:
    hosts = [host for rule in rules if (host := rule.get_text("host"))]
    if not hosts:
        return "*"
    first_hosts = ",".join(hosts[:MAX_LISTED_VALUES])
    return (
        f"{first_hosts} + {len(rules) - MAX_LISTED_VALUES} more..."
        if len(rules) > MAX_LISTED_VALUES and len(hosts) >= MAX_LISTED_VALUES
        else first_hosts
    )


def _read_ingress_class(ingress_class: KubeObject) -> list[Value]:
    parameters = ingress_class.get_child("spec", "parameters")
    group = parameters.get_text("apiGroup")
    kind = parameters.get_text("kind") + (f".{group}" if group else "")
    parameters_cell = f"{kind}/{parameters.get_text('name')}" if parameters else NONE
    return [ingress_class.get_text("spec", "controller"), parameters_cell]


def _read_network_policy(policy: KubeObject) -> list[Value]:
    return [format_label_selector(policy.get_child("spec", "podSelector")) or NONE]


_INGRESS_PRINTER = build_printer("Class|Hosts|Address|Ports|Age", _read_ingress)

PRINTERS = {
    ("", "services"): build_printer("Type|Cluster-IP|External-IP|Port(s)|Age||Selector", _read_service),
    ("", "endpoints"): build_printer("Endpoints|Age", _read_endpoints),
    ("discovery.k8s.io", "endpointslices"): build_printer(
        "AddressType|Ports|Endpoints|Age", _read_endpoint_slice
    ),
    ("networking.k8s.io", "ingresses"): _INGRESS_PRINTER,
    ("extensions", "ingresses"): _INGRESS_PRINTER,
    ("networking.k8s.io", "ingressclasses"): build_printer("Controller|Parameters|Age", _read_ingress_class),
    ("networking.k8s.io", "networkpolicies"): build_printer("Pod-Selector|Age", _read_network_policy),
}
