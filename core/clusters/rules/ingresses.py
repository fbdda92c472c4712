"""Reads the routes of an Ingress, in networking.k8s.io/v1 and in v1beta1."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.formats.json_view import JsonView


@dataclass(frozen=True)
class IngressRoute:
    """One backend of an Ingress. `service` is '' if the backend is another kind of resource."""

    host: str
    path: str
    service: str
    port: str
    is_default: bool


def list_rule_routes(ingress: JsonView) -> list[IngressRoute]:
    """Return a route for each path of each rule."""
    return [
        _parse_route(path.get_child("backend"), rule.get_text("host"), path.get_text("path"))
        for rule in ingress.get_children("spec", "rules")
        for path in rule.get_children("http", "paths")
    ]


def list_service_routes(ingress: JsonView) -> list[IngressRoute]:
    """Return the routes that lead to a Service. The default backend comes first."""
    backend = ingress.get_child("spec", "defaultBackend") or ingress.get_child("spec", "backend")
    routes = [_parse_route(backend, is_default=True), *list_rule_routes(ingress)]
    return [route for route in routes if route.service]


def _parse_route(
    backend: JsonView, host: str = "", path: str = "", *, is_default: bool = False
) -> IngressRoute:
    service = backend.get_text("service", "name") or backend.get_text("serviceName")
    port = backend.get_child("service", "port")
    port_text = port.get_text("number") or port.get_text("name") or backend.get_text("servicePort")
    return IngressRoute(host, path, service, port_text, is_default)
