"""Tells the series and alerts that are known to be a namespace's or a node's from those that can be anybody's.

Threat: a series without a namespace label is another team's, and a sum over it does not show that.
Mechanism: each selector must demand a namespace label, or name a metric of nodes. The store then reads no other
series, whatever the query computes from them.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

from interlock.core.clusters.namespace_labels import NAMESPACE_LABELS, read_namespace_label
from interlock.core.evidence.gaps import report_skipped_read
from interlock.tools.sources.metrics.access import matches_all_label_matchers
from interlock.tools.sources.metrics.promql.query import LabelMatcher, Selector

_NODE_METRIC_REGEX = "(node|kube_node|kubelet|machine)_.+"
"""The prefixes of node_exporter, and of the machine's metrics in kube-state-metrics, the kubelet and cAdvisor."""
OWNER_MATCHERS = (
    *(LabelMatcher(label, "!=", "") for label in NAMESPACE_LABELS),
    LabelMatcher("__name__", "=~", _NODE_METRIC_REGEX),
)
"""A series has a known owner if it satisfies one of these."""


def has_known_owner(labels: Mapping[str, str]) -> bool:
    """Return whether an alert or a scrape target names a namespace, or names a node and no pod."""
    return bool(read_namespace_label(labels) or (labels.get("node") and not labels.get("pod")))


def selects_known_owners(selector: Selector) -> bool:
    """Return whether the selector matches only series of nodes, or only series with a namespace."""
    return bool(re.fullmatch(_NODE_METRIC_REGEX, selector.metric) or list_implied_owner_matchers(selector))


def list_implied_owner_matchers(selector: Selector) -> list[LabelMatcher]:
    """Return `LABEL!=""` for each namespace label that the selector demands."""
    return [
        LabelMatcher(matcher.name, "!=", "")
        for matcher in selector.matchers
        if matcher.name in NAMESPACE_LABELS and not matches_all_label_matchers([matcher], {})
    ]


def report_hidden_data(source_kind: str, noun: str) -> None:
    """Say what a namespace group does not get, whether or not there is any."""
    text = f"any {noun} of other namespaces, or without a namespace (an operator can grant these under readers_without_namespace)"
    report_skipped_read(source_kind, text, "restricted")
