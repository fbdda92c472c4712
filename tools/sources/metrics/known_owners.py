"""Tells the series and alerts that are known to be a group's or a node's from those that can be anybody's.

Threat: a series without a namespace label is another team's, and a sum over it does not show that.
Mechanism: an owner is a set of matchers, and each selector is sent once for each owner that its metric has.
The store then reads no other series, whatever the query computes from them.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping
from contextlib import suppress

from interlock.core.clusters.namespace_labels import NAMESPACE_LABELS
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import report_skipped_read
from interlock.tools.sources.metrics.access import is_implied_by_selector, matches_all_label_matchers
from interlock.tools.sources.metrics.prometheus import PrometheusApi
from interlock.tools.sources.metrics.promql.query import LabelMatcher, Selector, parse_label_matchers

Owner = tuple[LabelMatcher, ...]
"""The matchers that prove whose a series is. The first demands a label."""
NODE_OBJECTS = parse_label_matchers('__name__=~"kube_node_.+"')
_ISTIO_NAMESPACE_LABELS = ("destination_workload_namespace", "destination_service_namespace")
_NODE_MATCHERS_BY_IDENTITY = {
    "node_exporter_build_info|kubelet_node_name|cadvisor_version_info": 'pod="",image=""',
    "kube_node_info|kube_node_status_condition": 'pod="",node!=""',
}
"""The series by which an exporter makes itself known, and which of its other series are about the node itself."""
_BARE_NODE_LABELS = {"node", "alertname", "severity", "cluster", "prometheus"}
"""The labels that a rule leaves if it aggregates by node. Any other can name a team's service."""


def list_namespace_owners(namespaces: Collection[str]) -> list[Owner]:
    """The access matchers limit the values of `NAMESPACE_LABELS`. Istio's labels need a limit of their own."""
    owners: list[Owner] = [(LabelMatcher(label, "!=", ""),) for label in NAMESPACE_LABELS]
    return owners + [(_match_any(label, namespaces),) for label in _ISTIO_NAMESPACE_LABELS if namespaces]


def fetch_node_owners(api: PrometheusApi) -> list[Owner]:
    """Ask the store which scrape jobs are the nodes'. If it does not answer, none is, and the result has a gap."""
    with suppress(InterlockError):
        return list(_iter_node_owners(api))
    report_skipped_read(
        "metrics", f"series and alerts of nodes, as {api.name} did not name their jobs", "failed"
    )
    return []


def _iter_node_owners(api: PrometheusApi) -> Iterator[Owner]:
    def fetch_values(label: str, *conditions: object) -> set[str]:
        selector = ",".join(map(str, [*conditions, *(f'{name}=""' for name in NAMESPACE_LABELS)]))
        return set(api.fetch_historical_label_values(label, f"{{{selector}}}"))

    for names, node_matchers in _NODE_MATCHERS_BY_IDENTITY.items():
        identity = LabelMatcher("__name__", "=~", names)
        for job in sorted(fetch_values("job", identity)):
            job_matcher = LabelMatcher("job", "=", job)
            owner = (job_matcher, *parse_label_matchers(node_matchers))
            node_targets = fetch_values("instance", job_matcher, identity)
            # Prometheus itself writes these series, also for a target that never answered.
            targets = fetch_values("instance", *owner, '__name__!~"up|scrape_.+|ALERTS.*"')
            yield owner if targets <= node_targets else (*owner, _match_any("instance", node_targets))


def has_known_owner(
    labels: Mapping[str, str], namespaces: Collection[str], list_node_owners: Callable[[], Iterable[Owner]]
) -> bool:
    """Return whether an alert or a target names a namespace, is of a nodes' job, or names nothing but a node."""
    if labels.get("node") and not any(labels[name] for name in labels.keys() - _BARE_NODE_LABELS):
        return True
    if any(matches_all_label_matchers(owner, labels) for owner in list_namespace_owners(namespaces)):
        return True
    return "job" in labels and any(matches_all_label_matchers(owner, labels) for owner in list_node_owners())


def find_implied_owner(selector: Selector, owners: Iterable[Owner]) -> Owner | None:
    """Return an owner of all the series that the selector can match, or None."""
    if matches_all_label_matchers(NODE_OBJECTS, {"__name__": selector.metric}):
        return ()
    for owner in owners:
        if all(is_implied_by_selector(matcher, selector.matchers) for matcher in owner):
            return owner
    return None


def report_hidden_data(source_kind: str, noun: str) -> None:
    """Say what a namespace group does not get, whether or not there is any."""
    text = f"any {noun} of other namespaces, or without a namespace and not known to be a node's (an operator can grant these under readers_without_namespace)"
    report_skipped_read(source_kind, text, "restricted")


def _match_any(label: str, values: Iterable[str]) -> LabelMatcher:
    return LabelMatcher(label, "=~", "|".join(map(re.escape, sorted(values))).replace("\\-", "-"))
