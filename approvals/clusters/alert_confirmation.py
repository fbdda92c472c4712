"""Asks Alertmanager which alerts fire for a namespace of one cluster.

Threat: a compromised chat service stores an alert that does not fire, or assigns it to another place.
Mechanism: the approvals side reads the alerts itself, and takes their place from their labels and its own settings.
"""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass
from fnmatch import fnmatchcase

from interlock.approvals.contract.context import SilenceReads
from interlock.core.clusters.settings import CLUSTER_LABELS, ClustersSettings
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.formats.json_view import JsonView


@dataclass(frozen=True)
class AlertConfirmation:
    """The Alertmanager of one cluster. An alert without a cluster label belongs to the default cluster."""

    alertmanager: SilenceReads
    cluster: str
    is_default_cluster: bool
    clusters: ClustersSettings

    def list_alert_names(self, namespace: str) -> frozenset[str]:
        """Return the names of the alerts that fire, silenced or not. Raises Unreachable without a usable answer."""
        try:
            alerts = self.alertmanager.list_alerts()
        except InterlockError as error:
            raise Unreachable(f"Alertmanager cannot confirm the alert: {error.message}") from None
        label_sets = [JsonView(alert).get_string_map("labels") for alert in alerts]
        return frozenset(
            labels.get("alertname", "")
            for labels in label_sets
            if _get_namespace(labels) == namespace and self._matches_cluster(labels)
        )

    def _matches_cluster(self, labels: Mapping[str, str]) -> bool:
        label_values = [labels[label] for label in CLUSTER_LABELS if labels.get(label)]
        if not label_values:
            return self.is_default_cluster
        return set().union(*map(self._list_named_clusters, label_values)) == {self.cluster}

    def _list_named_clusters(self, label_value: str) -> set[str]:
        if label_value == self.cluster or label_value in self.clusters.named:
            return {label_value}
        return {
            name
            for name, settings in self.clusters.named.items()
            if any(fnmatchcase(label_value, alias) for alias in settings.aliases)
        }


def _get_namespace(labels: Mapping[str, str]) -> str:
    # Prometheus renames the label of the subject if the exporter's pod has the same label.
    return labels.get("exported_namespace") or labels.get("namespace", "")
