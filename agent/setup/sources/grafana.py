"""The data source for Grafana. It covers dashboard definitions; their data belongs to the metric and log stores."""

from __future__ import annotations

from collections.abc import Iterable, Mapping

from pydantic import JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.named_source import NamedSource
from interlock.agent.access.source_contract.trial_reads import try_read
from interlock.agent.health import Health
from interlock.core.evidence.provenance import CallRecord
from interlock.core.policy import AuthzRequest
from interlock.core.policy.egress import Origins
from interlock.core.text.wording import format_count, format_name_list
from interlock.tools.sources.grafana.servers import GrafanaServer, GrafanaServers
from interlock.tools.sources.grafana.settings import GrafanaSettings
from interlock.tools.sources.logs.access import LOG_SOURCE_PREFIX
from interlock.tools.sources.logs.settings import LogsSettings
from interlock.tools.sources.metrics.access import format_metric_source_label
from interlock.tools.sources.metrics.settings import MetricsSettings


class GrafanaSource(NamedSource[GrafanaServers]):
    """The source for `grafana.sources`. It has no servers during a replay."""

    name = "grafana"
    set_type = GrafanaServers
    settings_type = GrafanaSettings
    systems = frozenset({name})
    prefix = GrafanaServers.prefix
    toolsets = {"metrics": ("grafana_",)}  # noqa: RUF012

    def open_backends(self) -> Iterable[object]:
        entries = self.runtime.settings.get_section(GrafanaSettings).sources
        if self.runtime.replay or not entries:
            return []
        servers = {
            name: GrafanaServer(name, entry, self._map_store_urls(), self.runtime.environment)
            for name, entry in entries.items()
        }
        return [GrafanaServers(servers)]

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        return super().list_health_checks() if self.backends else {}

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the servers and all stores behind them, because a failed query can quote a store's data."""
        servers = self.find_entries()
        labels: set[str] = set()
        for server in servers.configured.values() if servers else ():
            labels.update(*server.stores_by_uid.values())
        stores = self.runtime.settings.get_section(MetricsSettings).sources
        clusters = {
            store.cluster for name, store in stores.items() if format_metric_source_label(name) in labels
        }
        return self.list_origins() | Origins(frozenset(clusters - {""}), frozenset(labels))

    def build_authorization_request(self, call: CallRecord) -> AuthzRequest | None:
        """Build the request of the tool runner, which names no cluster for this tool."""
        return AuthzRequest(call.tool, "*")

    def check_entry_health(self, entries: GrafanaServers, name: str) -> Health:
        data_sources = entries.configured[name].fetch_data_sources()
        with try_read("dashboards"):
            entries.configured[name].fetch_any_dashboard()
        store_urls = self._map_store_urls()
        unmapped_names = [
            f"{source.name} (UID {source.uid})"
            for source in data_sources
            if source.type in ("prometheus", "loki") and source.store not in store_urls
        ]
        if unmapped_names:
            detail = f"{name} answers, but no store is configured for {format_name_list(unmapped_names, 10)}"
            return Health(self.name, "warn", detail, f"set grafana.sources.{name}.data_sources")
        return Health(self.name, "ok", f"{name} answers, {format_count(len(data_sources), 'data source')}")

    def _map_store_urls(self) -> dict[str, str]:
        metric_stores = self.runtime.settings.get_section(MetricsSettings).sources
        log_stores = self.runtime.settings.get_section(LogsSettings).sources
        return {
            **{format_metric_source_label(name): store.url for name, store in metric_stores.items()},
            **{LOG_SOURCE_PREFIX + name: store.url for name, store in log_stores.items()},
        }


SOURCE = GrafanaSource
