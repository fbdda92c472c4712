"""A stand-in for the read routes of Grafana's HTTP API and its data source proxy. No real Grafana confirmed it."""

from __future__ import annotations

from contextlib import closing
from dataclasses import dataclass, field, replace
from http.client import HTTPConnection
from typing import Any
from urllib.parse import urlencode, urlsplit

from tests.fakes.http_service import Answer, Reply, Request

PROXY_PATH = "/api/datasources/proxy/uid/"
DATA_SOURCES = {
    "Prometheus": {"uid": "prometheus", "type": "prometheus", "jsonData": {"timeInterval": "30s"}},
    "Staging": {"uid": "staging", "type": "prometheus"},
    "Loki": {"uid": "loki", "type": "loki"},
}


@dataclass
class Grafana:
    """Serves dashboards, library panels and short links by UID. With `token`, it refuses other logins."""

    dashboards: dict[str, Any] = field(default_factory=dict)
    prometheus_url: str = ""
    loki: Answer | None = None
    token: str = ""
    library_panels: dict[str, Any] = field(default_factory=dict)
    short_links: dict[str, str] = field(default_factory=dict)
    requests: list[Request] = field(default_factory=list)

    def __call__(self, request: Request) -> Reply:
        self.requests.append(request)
        if self.token and request.headers.get("authorization") != f"Bearer {self.token}":
            return Reply.of({"message": "Unauthorized"}, 401)
        route, _, uid = request.path.rpartition("/")
        if request.path == "/api/frontend/settings":
            return Reply.of({"datasources": DATA_SOURCES, "defaultDatasource": "Prometheus"})
        if request.path == "/api/search":
            return Reply.of([{"uid": uid, "type": "dash-db"} for uid in self.dashboards])
        if route == "/api/dashboards/uid" and uid in self.dashboards:
            return Reply.of({"dashboard": self.dashboards[uid], "meta": {}})
        if route == "/api/library-elements" and uid in self.library_panels:
            return Reply.of({"result": {"model": self.library_panels[uid]}})
        if route == "/goto" and uid in self.short_links:
            return Reply(302, headers={"location": self.short_links[uid]})
        if self.loki and route.startswith(f"{PROXY_PATH}loki/"):
            return self.loki(replace(request, path=request.path.removeprefix(f"{PROXY_PATH}loki")))
        if self.prometheus_url and route.startswith(f"{PROXY_PATH}prometheus/"):
            return self._forward_to_prometheus(request)
        return Reply.of({"message": "Not found"}, 404)

    def _forward_to_prometheus(self, request: Request) -> Reply:
        path = request.path.removeprefix(f"{PROXY_PATH}prometheus")
        headers = {"content-type": request.headers.get("content-type", "")}
        with closing(HTTPConnection(urlsplit(self.prometheus_url).netloc, timeout=60)) as connection:
            connection.request(request.method, f"{path}?{urlencode(request.query)}", request.body, headers)
            response = connection.getresponse()
            return Reply(response.status, response.read(), {"content-type": "application/json"})
