"""Provides the configured Alertmanagers, restricted to the alerts that one principal may read."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from functools import cache, partial

from pydantic import JsonValue

from interlock.core.authorization import NO_NAMESPACE
from interlock.core.clusters.namespace_labels import list_silence_namespaces, read_namespace_label
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.metrics.access import (
    MetricServices,
    format_metric_source_label,
    matches_all_label_matchers,
    report_label_reads,
)
from interlock.tools.sources.metrics.alertmanager import Alertmanager
from interlock.tools.sources.metrics.known_owners import has_known_owner, report_hidden_data
from interlock.tools.sources.metrics.redacted_records import redact_records, sort_records
from interlock.tools.sources.metrics.settings import MetricsSettings, ReadableService
from interlock.tools.sources.metrics.sources import MetricSources


@dataclass(frozen=True)
class ActiveAlert:
    """An alert in an Alertmanager. `silences` holds those of its silences that the list shows."""

    source: str
    alert: JsonView
    silences: tuple[JsonView, ...]


class Alertmanagers(MetricServices[ReadableService]):
    """The Alertmanagers that a principal may read."""

    def __init__(self, section: MetricsSettings, environment: Mapping[str, str]) -> None:
        """Store the settings without opening a connection."""
        super().__init__(section.alertmanagers)
        self._environment = environment
        self._clients: dict[str, Alertmanager] = {}
        self._stores = MetricSources(section, environment)

    def has_restricted_alerts(self, name: str) -> bool:
        """Return whether another principal might see more of an Alertmanager's alerts than this one."""
        return bool(self.get_readers(name)) or self.has_namespace_rules

    def fetch_active_alerts(self, cluster: str = "", namespace: str = "") -> list[ActiveAlert]:
        """Fetch the alerts that the principal may see from the Alertmanagers for a cluster.

        Those are the Alertmanagers that watch the cluster or name no cluster, or all if `cluster` is empty.
        Errors from an Alertmanager are passed on.
        """
        return [
            alert
            for name in self.list_names_for_cluster(cluster)
            for alert in self._iter_alerts_with_silences(name, namespace)
        ]

    def check_alertmanager_health(self, name: str) -> str:
        """Read the alerts and silences, and return a status text. Errors from the Alertmanager are passed on."""
        client = self._get_or_create_client(name)
        client.fetch_alerts()
        client.fetch_silences()
        return f"answers, version {client.fetch_version()}"

    def fetch_visible_alerts(self, name: str) -> list[JsonView]:
        """Fetch the alerts of one Alertmanager that the principal may see. The caller reports those that it uses."""
        return redact_records(self._fetch_unredacted_alerts(name), self._redaction)

    def can_see_alerts(self, name: str, label_sets: Sequence[Mapping[str, str]]) -> bool:
        """Return whether the principal may see an Alertmanager's alerts with these labels."""
        if name not in self.names:
            return False
        return all(map(self._build_alert_filter(name, label_sets), label_sets))

    def _build_alert_filter(
        self, name: str, label_sets: Sequence[Mapping[str, str]]
    ) -> Callable[[Mapping[str, str]], bool]:
        matchers = self.build_access_matchers(
            name, lambda label: {labels.get(label, "") for labels in label_sets}
        )
        can_see_any_owner = self.can_read_without_namespace(name)
        namespaces = self.find_own_namespaces() or ()
        list_node_owners = cache(partial(self._stores.fetch_node_owners, self.get_cluster(name)))
        return lambda labels: (
            matches_all_label_matchers(matchers, labels)
            and (can_see_any_owner or has_known_owner(labels, namespaces, list_node_owners))
        )

    def _fetch_unredacted_alerts(self, name: str) -> list[JsonView]:
        client = self._get_or_create_client(name)
        alerts = client.fetch_alerts()
        can_see_labels = self._build_alert_filter(name, [alert.get_string_map("labels") for alert in alerts])
        visible_alerts = [alert for alert in alerts if can_see_labels(alert.get_string_map("labels"))]
        if not self.can_read_without_namespace(name):
            report_hidden_data("monitors", "alerts and silences")
        return sort_records(visible_alerts, self._redaction)

    def _iter_alerts_with_silences(self, name: str, namespace: str) -> Iterable[ActiveAlert]:
        alerts = self._fetch_unredacted_alerts(name)
        client = self._get_or_create_client(name)
        silences = {silence.get_text("id"): silence for silence in client.fetch_silences()}
        # The list of one namespace holds only what its group may read, so that it can be shared with the group.
        if not self.can_read_without_namespace(name) or (namespace and self.has_namespace_groups):
            silences = {key: silence for key, silence in silences.items() if _has_namespace(silence)}
        records = []
        for alert in alerts:
            silence_ids = filter(silences.__contains__, alert.get_string_list("status", "silencedBy"))
            alert_silences: JsonValue = [dict(silences[silence_id].raw) for silence_id in silence_ids]
            records.append(JsonView({**alert.raw, "silences": alert_silences}))
        for alert in redact_records(records, self._redaction):
            labels = alert.get_string_map("labels")
            if namespace in ("", read_namespace_label(labels)):
                report_label_reads(name, [labels])
                if not all(map(_has_namespace, alert.get_children("silences"))):
                    report_source_reads([SourceRead(format_metric_source_label(name), NO_NAMESPACE)])
                yield ActiveAlert(name, alert, tuple(alert.get_children("silences")))

    def close(self) -> None:
        """Close the HTTP connections."""
        self._stores.close()
        for client in self._clients.values():
            client.close()

    def _get_or_create_client(self, name: str) -> Alertmanager:
        if name not in self._clients:
            self._clients.setdefault(name, Alertmanager(name, self.configured[name], self._environment))
        return self._clients[name]


def _has_namespace(silence: JsonView) -> bool:
    return bool(list_silence_namespaces(silence.get_children("matchers")))
