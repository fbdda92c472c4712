"""Lists the routes of Ingresses, and finds the Service that a log line of an ingress controller refers to.

The formats are those of ingress-nginx: `upstreamName` in internal/ingress/controller/util.go, its
documentation page "Log format", and the error log of nginx.
"""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from dataclasses import dataclass

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.rules.ingresses import list_service_routes
from interlock.core.formats.mappings import group_items
from interlock.core.text.linear_regex import compile_linear

_CONTROLLER_PATTERN = compile_linear(r"ingress")
_UPSTREAM_PATTERN = compile_linear(r" \[([a-z0-9][a-z0-9-]*-[a-z0-9-]+-[a-z0-9]+)\](?: |$)")
_SERVICE_PATTERN = compile_linear(r"\bService \"([a-z0-9-]+)/([a-z0-9-]+)\"")
_HOST_PATTERN = compile_linear(r"\b(?:host: \"|host=\"?)([\w.-]{1,253})")
_SERVER_PATTERN = compile_linear(r"\bserver: ([\w.-]{1,253})")
_PATH_PATTERN = compile_linear(r"\"[A-Z]{3,7} (/[^ \"?]{0,200})")


@dataclass(frozen=True)
class Route:
    """One backend of an Ingress. A route without a host receives the requests that match no other rule."""

    ingress: KubeObject
    host: str
    path: str
    service: ObjectRef
    port: str


class Routes:
    """The routes of a set of Ingresses, indexed by upstream name and by host."""

    def __init__(self, ingresses: Iterable[KubeObject]) -> None:
        routes = [route for ingress in ingresses for route in _iter_ingress_routes(ingress)]
        self.services = frozenset(route.service for route in routes)
        self._service_by_upstream = {
            f"{route.service.namespace}-{route.service.name}-{route.port}": route.service for route in routes
        }
        self._routes_by_host = group_items(routes, lambda route: route.host)

    def find_route_for_logged_request(self, text: str) -> Route | None:
        """Return the route that handles the request in a log line, or None.

        Among the routes of the most specific host, the one with the longest matching path prefix wins. A line
        without a path matches only if all routes of the host lead to one Service.
        """
        host, path_match = parse_request_host(text), _PATH_PATTERN.search(text)
        server_match = _SERVER_PATTERN.search(text)
        # nginx calls its default server `_`: a request for any other server does not reach a rule without a host.
        candidate_hosts = (
            host,
            f"*.{host.partition('.')[2]}",
            *(() if server_match and server_match[1] != "_" else ("",)),
        )
        routes = next(
            (self._routes_by_host[name] for name in candidate_hosts if host and name in self._routes_by_host),
            [],
        )
        if path_match is None:
            return routes[0] if len({route.service for route in routes}) == 1 else None
        matching_routes = [route for route in routes if path_match[1].startswith(route.path.rstrip("/"))]
        return max(matching_routes, key=lambda route: (len(route.path), route.ingress.name), default=None)

    def find_service_in_log_line(self, logging_workload: ObjectRef, text: str) -> ObjectRef | None:
        """Return the Service behind an Ingress that a log line refers to, or None.

        Only lines of an ingress controller count, because other programs also log host names.
        """
        if not self.services or not is_ingress_controller(logging_workload):
            return None
        if upstream := parse_upstream_name(text):
            return self._service_by_upstream.get(upstream)
        if service_match := _SERVICE_PATTERN.search(text):
            service = ObjectRef("Service", service_match[1], service_match[2])
            return service if service in self.services else None
        route = self.find_route_for_logged_request(text)
        return route.service if route else None


def is_ingress_controller(workload: ObjectRef) -> bool:
    """Return whether the name or namespace of a workload marks it as an ingress controller."""
    return bool(_CONTROLLER_PATTERN.search(f"{workload.namespace} {workload.name}"))


def parse_upstream_name(text: str) -> str:
    """Return the `namespace-service-port` name in an access log line, or ''."""
    match = _UPSTREAM_PATTERN.search(text)
    return match[1] if match else ""


def parse_request_host(text: str) -> str:
    """Return the host of the request in a log line, or ''."""
    match = _HOST_PATTERN.search(text) or _SERVER_PATTERN.search(text)
    return match[1].lower() if match else ""


def _iter_ingress_routes(ingress: KubeObject) -> Iterator[Route]:
    rule_hosts = [rule.get_text("host") for rule in ingress.get_children("spec", "rules")] or [""]
    for route in sorted(list_service_routes(ingress), key=lambda route: route.is_default):
        service = ObjectRef("Service", ingress.namespace, route.service)
        for host in rule_hosts if route.is_default else [route.host]:
            yield Route(ingress, host, route.path, service, route.port)
