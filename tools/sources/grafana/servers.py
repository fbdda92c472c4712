"""Reads definitions from the configured Grafana servers, with GET requests to four paths."""

from __future__ import annotations

from collections.abc import Collection, Mapping
from dataclasses import dataclass, replace
from functools import cached_property
from urllib.parse import urljoin

from interlock.core.errors import BadInput, NotFound
from interlock.core.formats.json_view import JsonView
from interlock.core.http.service_reader import ServiceReader, ServiceRefused
from interlock.tools.named_sources import NamedSources
from interlock.tools.sources.grafana.links import UID_REGEX, GrafanaLink, parse_link
from interlock.tools.sources.grafana.settings import GrafanaServerSettings
from interlock.tools.sources.grafana.time_range import parse_interval_seconds

DEFAULT_SCRAPE_SECONDS = 15
_READ_PATHS = (
    rf"/api/frontend/settings|/api/search|/(?:api/dashboards/uid|api/library-elements|goto)/{UID_REGEX}"
)
_MAX_RESPONSE_BYTES = 16_000_000


@dataclass(frozen=True)
class DataSource:
    """A data source of Grafana. `store` is `metrics:NAME` or `logs:NAME`, or '' if no store stands for it."""

    uid: str
    name: str
    type: str
    store: str
    is_default: bool = False
    scrape_seconds: int = DEFAULT_SCRAPE_SECONDS


class GrafanaServer:
    """One Grafana. `store_urls` holds the addresses of the metric and log stores by their labels."""

    def __init__(
        self,
        name: str,
        settings: GrafanaServerSettings,
        store_urls: Mapping[str, str],
        environment: Mapping[str, str],
    ) -> None:
        self.name = name
        self.settings = settings
        self._environment = environment
        self.base_urls = [url.rstrip("/") for url in (settings.public_url, settings.url) if url]
        self.stores_by_uid = {uid: [store] for uid, store in settings.data_sources.items()}
        for store, url in store_urls.items():
            base_url, _, uid = url.rstrip("/").partition("/api/datasources/proxy/uid/")
            if uid and base_url in self.base_urls:
                self.stores_by_uid.setdefault(uid, []).append(store)

    def parse_link(self, text: str) -> GrafanaLink | None:
        """Return None unless the link leads to this server and organization."""
        for base_url in self.base_urls:
            link = parse_link(text, base_url)
            if link is None:
                continue
            organization = link.get_parameter("orgId")
            if not organization.isdigit() or organization == str(self.settings.org_id):
                return link
        return None

    def expand_short_link(self, link: GrafanaLink) -> GrafanaLink:
        """Parse the address to which a short link redirects. That address is never requested."""
        response = self._reader.fetch_unchecked_response(
            "GET", f"/goto/{link.uid}", content=b"", content_type=""
        )
        try:
            full_link = self.parse_link(urljoin(self.settings.url, response.headers.get("location", "")))
        except BadInput, ValueError:
            full_link = None
        if full_link is None or full_link.page == "short":
            raise NotFound(
                f"the short link leads to no dashboard of Grafana {self.name} (status {response.status})",
                hint="open it and paste the full address",
            )
        return full_link

    def fetch_dashboard(self, uid: str) -> JsonView:
        return self._fetch_document(f"/api/dashboards/uid/{uid}").get_child("dashboard")

    def fetch_any_dashboard(self) -> JsonView:
        """Raises NotFound if the login sees none."""
        body = self._reader.get("/api/search", {"type": "dash-db", "limit": "1"})
        matches = JsonView({"matches": self._reader.parse_json_body(body)}).get_children("matches")
        if not matches:
            raise NotFound("the login sees no dashboard")
        return self.fetch_dashboard(matches[0].get_text("uid"))

    def fetch_library_panel(self, uid: str) -> JsonView:
        return self._fetch_document(f"/api/library-elements/{uid}").get_child("result", "model")

    def fetch_data_sources(self, readable_stores: Collection[str] = ()) -> list[DataSource]:
        """Fetch the data sources as a browser does, which needs no right to read their configuration."""
        document = self._fetch_document("/api/frontend/settings")
        data_sources = []
        for name in sorted(document.get_child("datasources").raw):
            definition = document.get_child("datasources", name)
            stores = self.stores_by_uid.get(definition.get_text("uid"), [""])
            scrape_seconds = parse_interval_seconds(definition.get_text("jsonData", "timeInterval"))
            data_sources.append(
                DataSource(
                    uid=definition.get_text("uid"),
                    name=name,
                    type=definition.get_text("type"),
                    store=next((store for store in stores if store in readable_stores), stores[0]),
                    is_default=name == document.get_text("defaultDatasource"),
                    scrape_seconds=scrape_seconds or DEFAULT_SCRAPE_SECONDS,
                )
            )
        return data_sources

    def close(self) -> None:
        if "_reader" in self.__dict__:
            self._reader.close()

    @cached_property
    def _reader(self) -> ServiceReader:
        service = self.settings.build_service(
            f"Grafana {self.name}",
            self._environment,
            extra_headers={"x-grafana-org-id": str(self.settings.org_id)},
            proxy_read_paths=_READ_PATHS,
        )
        return ServiceReader(replace(service, get_path_pattern=_READ_PATHS, max_bytes=_MAX_RESPONSE_BYTES))

    def _fetch_document(self, path: str) -> JsonView:
        try:
            return JsonView(self._reader.get_json(path))
        except ServiceRefused as refusal:
            if refusal.status != 404:
                raise
            hint = f"check the link, and grafana.sources.{self.name}.url"
            raise NotFound(f"Grafana {self.name} has no {path}", hint=hint) from None


class GrafanaServers(NamedSources[GrafanaServer]):
    """The Grafana servers that a principal may read."""

    noun = "Grafana"
    prefix = "grafana:"
    tool = "grafana_dashboard"
    readers_rule = "grafana-readers"

    def get_readers(self, name: str) -> Collection[str]:
        return self.configured[name].settings.readers

    def resolve_link(self, text: str) -> tuple[GrafanaServer, GrafanaLink]:
        """Find the server of a link without a request. Raises BadInput or PolicyDenied."""
        for name in (*self.names, *self.hidden_names):
            if link := self.configured[name].parse_link(text):
                return self.require_readable(name), link
        raise BadInput(
            "the link was not opened: it leads to no configured Grafana and organization",
            hint="compare it with url, public_url and org_id under grafana.sources",
        )

    def close(self) -> None:
        for server in self.configured.values():
            server.close()
