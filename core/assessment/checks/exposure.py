"""Finds Services and Ingresses that more people can reach, or that send their traffic elsewhere.

Allowing a public /8 is a harm, and so is moving an Ingress to a controller that its guards are not written for. One
more route, or a switch to another workload, is a note.
"""

from __future__ import annotations

import ipaddress
import re
from collections.abc import Iterable, Iterator

from interlock.core.assessment.cluster import ClusterChange, Harm, name_object
from interlock.core.assessment.connections import Connection, ConnectionIndex
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.rules.ingresses import list_rule_routes
from interlock.core.text.wording import format_name_list

_WIDEST_SPECIFIC_PREFIX = {4: 8, 6: 16}
_GUARD_PATTERN = re.compile(
    r"/(auth-(url|type|tls-secret|tls-verify-client)|wafv2-acl-arn|waf-policy-for-path)$"
)
_ALLOWLIST_PATTERN = re.compile(
    r"/((white|allow)list-source-range|inbound-cidrs|load-balancer-source-ranges)$"
)
_CONTROLLERS = ("nginx", "traefik", "haproxy", "kong", "istio", "contour", "cilium", "alb", "gce")
_PLUGIN_SUFFIXES = ("middlewares", "/plugins")
"""With these annotations, Traefik and Kong name guards that are declared elsewhere."""
PRIVATE_WORDS = ("internal", "private")
_SERVICE_RANGES_FIELD = ("spec", "loadBalancerSourceRanges")


def is_open_range(cidr: str) -> bool:
    """Return whether an address range is the whole internet, or a large part of it."""
    try:
        network = ipaddress.ip_network(cidr.strip(), strict=False)
    except ValueError:
        return False
    return network.prefixlen < _WIDEST_SPECIFIC_PREFIX[network.version] and not (
        network.prefixlen > 1 and network.is_private
    )


def check_exposure(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions("Service"):
        if after:
            yield from _iter_service_exposure(ref, before, after)
        if before and after:
            yield from _iter_service_targets(change, ref, before, after)
    for ref, before, after in change.iter_versions("Ingress"):
        if after:
            yield from _iter_ingress_routes(ref, before, after)
        if before and after:
            yield from _iter_lost_guards(ref, before, after)
            yield from _iter_new_class(ref, before, after)
    for ref, before, after in change.iter_versions("Service", "Ingress"):
        if _has_allowlist(before) and _has_allowlist(after):
            yield from _iter_new_ranges(ref, before, after)
    yield from _iter_new_endpoints(change)


def _iter_new_endpoints(change: ClusterChange) -> Iterator[Harm]:
    for ref, before, after in change.iter_versions("Endpoints", "EndpointSlice"):
        if addresses := sorted(_collect_addresses(after) - _collect_addresses(before)):
            service = after.labels.get("kubernetes.io/service-name", ref.name)
            sentence = f"Sends the traffic of the Service {service} to {format_name_list(addresses)}."
            yield Harm("redirected", ref, sentence, " ".join(addresses), "review")


def _collect_addresses(endpoints: KubeObject) -> set[str]:
    addresses = {
        address
        for entry in endpoints.get_children("endpoints")
        for address in entry.get_string_list("addresses")
    }
    for subset in endpoints.get_children("subsets"):
        addresses.update(address.get_text("ip") for address in subset.get_children("addresses"))
    return addresses


def _iter_new_ranges(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    old_ranges = ConnectionIndex(frozenset(Connection(cidr=cidr) for cidr in _list_allowed_ranges(before)))
    ranges = [
        cidr for cidr in _list_allowed_ranges(after) if not old_ranges.list_covers(Connection(cidr=cidr))
    ]
    if ranges:
        ranges.sort(key=lambda cidr: not _is_wide_public_range(cidr))
        sentence = f"Lets the addresses in {format_name_list(ranges)} reach {name_object(ref)}."
        yield Harm(
            "public",
            ref,
            sentence,
            " ".join(ranges),
            "review" if _is_wide_public_range(ranges[0]) else "note",
        )


def _is_wide_public_range(cidr: str) -> bool:
    try:
        network = ipaddress.ip_network(cidr.strip(), strict=False)
    except ValueError:
        return False
    return network.prefixlen <= _WIDEST_SPECIFIC_PREFIX[network.version] and not network.is_private


def _iter_service_exposure(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    old_type = before.get_text("spec", "type")
    new_type = after.get_text("spec", "type")
    if _is_public_balancer(after):
        if not _is_public_balancer(before):
            yield Harm("public", ref, f"Opens {name_object(ref)} to the internet.", level="review")
        elif ports := sorted(_collect_ports(after) - _collect_ports(before)):
            sentence = f"Opens port {format_name_list(ports)} of {name_object(ref)} to the internet."
            yield Harm("public", ref, sentence, " ".join(ports), "review")
    elif (
        new_type == "LoadBalancer"
        and not _is_internal(after)
        and (old_type != new_type or _is_internal(before))
    ):
        sentence = (
            f"Gives {name_object(ref)} a public address, for {format_name_list(_list_allowed_ranges(after))}."
        )
        yield Harm("public", ref, sentence, "ranges", "note")
    elif new_type == "NodePort" and not _has_node_ports(before):
        yield Harm("public", ref, f"Opens {name_object(ref)} on a port of every node.", "node-port", "review")
    elif old_type == "LoadBalancer" and new_type != old_type:
        rest = ", and leaves it open on a port of every node" if new_type == "NodePort" else ""
        yield Harm(
            "redirected", ref, f"Removes the load balancer of {name_object(ref)}{rest}.", "balancer", "note"
        )
    elif old_type == new_type == "LoadBalancer" and _has_allowlist(before) and not _has_allowlist(after):
        yield Harm(
            "public", ref, f"Opens {name_object(ref)} to every address of its network.", "network", "review"
        )


def _has_node_ports(service: KubeObject) -> bool:
    if service.get_text("spec", "type") == "LoadBalancer":
        return service.get_value("spec", "allocateLoadBalancerNodePorts") is not False
    return service.get_text("spec", "type") == "NodePort"


def _collect_ports(service: KubeObject) -> set[str]:
    return {port.get_text("port") for port in service.get_children("spec", "ports")}


def _is_public_balancer(service: KubeObject) -> bool:
    return (
        service.get_text("spec", "type") == "LoadBalancer"
        and not _is_internal(service)
        and not _has_allowlist(service)
    )


def _is_internal(declaration: KubeObject) -> bool:
    """Return whether the class, or an annotation for the load balancer, keeps the address private."""
    settings = [
        f"{key} {value}".lower()
        for key, value in declaration.annotations.items()
        if value.lower() != "false"
        and not key.endswith("last-applied-configuration")
        and _configures_balancer(key)
    ]
    settings += [declaration.get_text("spec", field) for field in ("ingressClassName", "loadBalancerClass")]
    return _has_private_word(settings) and not any("internet-facing" in setting for setting in settings)


def _configures_balancer(annotation: str) -> bool:
    return annotation.endswith(
        ("-internal", "scheme", "load-balancer-type", "ingress.class", "use-private-ip")
    )


def _has_private_word(texts: Iterable[str]) -> bool:
    return any(word in text for text in texts for word in PRIVATE_WORDS)


def _list_allowed_ranges(declaration: KubeObject) -> list[str]:
    ranges = declaration.get_string_list(*_SERVICE_RANGES_FIELD)
    for key, value in declaration.annotations.items():
        if _ALLOWLIST_PATTERN.search(key):
            ranges += filter(None, map(str.strip, value.split(",")))
    return ranges


def _has_allowlist(declaration: KubeObject) -> bool:
    ranges = _list_allowed_ranges(declaration)
    return bool(ranges) and not any(map(is_open_range, ranges))


def _iter_service_targets(
    change: ClusterChange, ref: ObjectRef, before: KubeObject, after: KubeObject
) -> Iterator[Harm]:
    subject = name_object(ref)
    host = after.get_text("spec", "externalName")
    if host and host != before.get_text("spec", "externalName"):
        yield Harm("redirected", ref, f"Sends the traffic of {subject} to the host {host}.", host, "review")
        return
    old_selector = before.get_string_map("spec", "selector")
    new_selector = after.get_string_map("spec", "selector")
    if old_selector == new_selector:
        return
    if not after.get_child("spec", "selector"):
        yield Harm(
            "selects-nothing", ref, f"Leaves {subject} without a selector, so it no longer follows its pods."
        )
        return
    old_names = {backend.name for backend in change.before.select_backends(before)}
    new_names = {backend.name for backend in change.after.select_backends(after)}
    if added_names := sorted(new_names - old_names):
        names = format_name_list(added_names)
        if old_names & new_names:
            sentence = f"Sends the traffic of {subject} to {names} too."
            yield Harm("redirected", ref, sentence, names, "review", affected_names=tuple(added_names))
        elif old_names:
            sentence = f"Sends the traffic of {subject} to {names}, and no longer to {format_name_list(sorted(old_names))}."
            yield Harm("redirected", ref, sentence, names, "note")


def _iter_lost_guards(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    subject = name_object(ref)
    if _is_internal(before) and not _is_internal(after):
        yield Harm(
            "public",
            ref,
            f"Moves {subject} from an internal entry point to one that may be public.",
            "class",
            "review",
        )
    if _has_allowlist(before) and not _has_allowlist(after):
        yield Harm(
            "public",
            ref,
            f"Lets every address reach {subject}, which had an allowlist.",
            "allowlist",
            "review",
        )
    for key in sorted(_collect_guards(before) - _collect_guards(after)):
        yield Harm("public", ref, f"Lets requests reach {subject} without the check of {key}.", key, "review")
    for host in sorted((_collect_tls_hosts(before) - _collect_tls_hosts(after)) & _collect_hosts(after)):
        yield Harm("public", ref, f"Serves {host} without its TLS certificate.", f"tls {host}", "review")


def _iter_new_class(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    """Find another class. A controller obeys only its own annotations, and only a class's name hints at it."""
    new_class = _get_ingress_class(after)
    old_class = _get_ingress_class(before)
    if new_class == old_class:
        return
    destination = f"the class {new_class}" if new_class else "the default class"
    controller = _find_controller(new_class)
    guards = _collect_guards(after) | set(filter(_ALLOWLIST_PATTERN.search, after.annotations))
    foreign_guards = sorted(key for key in guards if not controller or controller not in key)
    if not foreign_guards:
        yield Harm("redirected", ref, f"Moves {name_object(ref)} to {destination}.", "class", "note")
        return
    plugins = {key for key in after.annotations if key.endswith(_PLUGIN_SUFFIXES)}
    has_own_guard = any(controller in key for key in guards | plugins)
    is_harmful = controller not in ("", _find_controller(old_class)) and not has_own_guard
    sentence = (
        f"Moves {name_object(ref)} to {destination}, which may ignore {format_name_list(foreign_guards)}."
    )
    yield Harm("public", ref, sentence, "controller", "review" if is_harmful else "note")


def _get_ingress_class(ingress: KubeObject) -> str:
    annotated_class = ingress.annotations.get("kubernetes.io/ingress.class", "")
    return ingress.get_text("spec", "ingressClassName") or annotated_class


def _find_controller(class_name: str) -> str:
    return next((controller for controller in _CONTROLLERS if controller in class_name), "")


def _collect_guards(ingress: KubeObject) -> set[str]:
    return {
        key
        for key, value in ingress.annotations.items()
        if _GUARD_PATTERN.search(key) and value.lower() not in ("", "off", "none")
    }


def _collect_hosts(ingress: KubeObject) -> set[str]:
    hosts = {rule.get_text("host") or "*" for rule in ingress.get_children("spec", "rules")}
    return hosts or {"*"}


def _collect_tls_hosts(ingress: KubeObject) -> set[str]:
    """An entry without hosts stands for all of them."""
    entries = ingress.get_children("spec", "tls")
    return {host for entry in entries for host in entry.get_string_list("hosts") or _collect_hosts(ingress)}


def _iter_ingress_routes(ref: ObjectRef, before: KubeObject, after: KubeObject) -> Iterator[Harm]:
    old_routes = _map_routes(before)
    new_routes = _map_routes(after)
    if old_routes and not new_routes and not after.get_child("spec", "defaultBackend"):
        sentence = f"Removes every route of {name_object(ref)}, so its hosts stop being served."
        yield Harm("removed", ref, sentence, "routes", "review")
    for route, backend in new_routes.items():
        if route not in old_routes:
            yield Harm("public", ref, f"Publishes the Service {backend} at {route}.", route, "note")
        elif backend != old_routes[route]:
            sentence = f"Sends {route} to the Service {backend}, and no longer to {old_routes[route]}."
            yield Harm("redirected", ref, sentence, route, "note")
    for route in sorted(old_routes.keys() - new_routes.keys()):
        yield Harm(
            "removed", ref, f"Removes the route {route} to the Service {old_routes[route]}.", route, "note"
        )


def _map_routes(ingress: KubeObject) -> dict[str, str]:
    routes = list_rule_routes(ingress)
    return {(route.host or "*") + route.path: f"{route.service}:{route.port}" for route in routes}
