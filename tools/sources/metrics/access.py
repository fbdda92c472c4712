"""Decides who may query each metric store, and which series they may see.

Threat: the series of one team or namespace are shown to another. Mechanism: the settings give each reader
label matchers. If the policy decides by namespace, the allowed namespaces become one more matcher. `promql`
adds the matchers to every selector. Guarantee: a query is sent with all matchers or is not sent. If the
policy cannot decide, access is denied.
"""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Collection, Iterable, Mapping, Sequence
from copy import copy
from typing import Self, TypeVar

from interlock.core.clusters.namespace_labels import NAMESPACE_LABELS, read_namespace_label
from interlock.core.errors import PolicyDenied
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.policy.groups import resolve_groups
from interlock.core.text.linear_regex import compile_user_pattern
from interlock.tools.named_sources import NamedSources
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.metrics.heartbeats import has_heartbeat_labels
from interlock.tools.sources.metrics.promql.query import LabelMatcher, parse_label_matchers, parse_sent_query
from interlock.tools.sources.metrics.settings import EVERYBODY, ReadableService

TOOL = "metrics_query"
READERS_RULE = "metrics-readers"
MAX_NAMESPACES = 2000
ALERTS_QUERY = "active alerts"
"""The locator of a list of alerts. It is no PromQL; each alert has a read with its labels."""
LABELS_DETAIL_PREFIX = "labels "
"""Prefix of the `detail` of a `SourceRead` that records a read of an alert or a scrape target.

The labels follow as JSON. Any other detail is a query.
"""


def format_metric_source_label(source: str) -> str:
    """Return the name that policies use for a metric store."""
    return f"metrics:{source}"


ServiceT = TypeVar("ServiceT", bound=ReadableService)


class MetricServices(NamedSources[ServiceT]):
    """Metric stores or Alertmanagers. Their `readers` also name single users, and give each reader matchers."""

    noun = "metric store"
    prefix = format_metric_source_label("")
    tool = TOOL
    readers_rule = READERS_RULE
    _redaction: ReadRedaction | None = None

    def apply_redaction(self, redaction: ReadRedaction) -> Self:
        """Return a view whose series, alerts and targets are redacted, and whose queries are guarded."""
        view = copy(self)
        view._redaction = redaction
        return view

    def get_readers(self, name: str) -> Collection[str]:
        return self.configured[name].readers

    def get_cluster(self, name: str) -> str:
        return self.configured[name].cluster

    def get_readers_without_namespace(self, name: str) -> Collection[str]:
        return self.configured[name].readers_without_namespace

    def build_access_matchers(
        self, name: str, list_label_values: Callable[[str], Iterable[str]]
    ) -> tuple[LabelMatcher, ...]:
        """Return the matchers for every selector of the user's queries. Raises PolicyDenied for a non-reader."""
        settings = self.require_readable(name)
        reader_matchers = self._find_reader_matchers(name)
        if reader_matchers is None:
            raise PolicyDenied(f"you may not read the metric store {name}", rule=READERS_RULE)
        matcher_texts = filter(None, (settings.matchers, *reader_matchers))
        matchers = [matcher for text in matcher_texts for matcher in parse_label_matchers(text)]
        if (own_namespaces := self.find_own_namespaces()) is not None:
            # The store is not asked, so the matchers do not tell which other namespaces it has.
            matchers += [_match_namespaces_or_none(label, own_namespaces) for label in NAMESPACE_LABELS]
        elif self.has_namespace_rules:
            for label in NAMESPACE_LABELS:
                matchers += self._build_namespace_matchers(name, label, list_label_values(label))
        return tuple(matchers)

    def _is_reader(self, name: str) -> bool:
        return self._find_reader_matchers(name) is not None

    def _find_reader_matchers(self, name: str) -> list[str] | None:
        """Return the first entry of `readers` that applies to the user, and to their audience. None if one has none."""
        if self._viewer is None:
            return None
        policy, principal = self._viewer
        readers = self.configured[name].readers or {EVERYBODY: ""}
        matcher_texts = []
        for viewer in filter(None, (principal, principal.audience)):
            identities = {viewer.id, EVERYBODY, *resolve_groups(policy, viewer)}
            matcher_text = next((text for reader, text in readers.items() if reader in identities), None)
            if matcher_text is None:
                return None
            matcher_texts.append(matcher_text)
        return matcher_texts

    def _build_namespace_matchers(self, name: str, label: str, values: Iterable[str]) -> list[LabelMatcher]:
        """Match the allowed namespaces and the series without one. Return no matcher if all are allowed."""
        namespaces = sorted(set(values) - {""})
        if len(namespaces) > MAX_NAMESPACES:
            raise PolicyDenied(
                f"{name} has {len(namespaces)} namespaces, too many to judge one by one", rule=READERS_RULE
            )
        allowed_namespaces = [
            namespace for namespace in namespaces if self.can_read_namespace(name, namespace)
        ]
        if allowed_namespaces == namespaces:
            return []
        return [_match_namespaces_or_none(label, allowed_namespaces)]


def _match_namespaces_or_none(label: str, namespaces: Iterable[str]) -> LabelMatcher:
    return LabelMatcher(label, "=~", "|".join(["", *map(re.escape, namespaces)]))


def omits_namespaces(sent_query: str) -> bool:
    """Return whether the policy's matcher, which also allows series without a namespace, narrows a selector."""
    return any(
        matcher.name in NAMESPACE_LABELS
        and matcher.operator == "=~"
        and not matcher.value.partition("|")[0]
        and not is_implied_by_selector(matcher, [other for other in selector.matchers if other != matcher])
        for selector in parse_sent_query(sent_query).selectors
        for matcher in selector.matchers
    )


def is_query_within_matchers(
    matchers: Sequence[LabelMatcher],
    query: str,
    list_values: Callable[[str, str], Iterable[str]] | None = None,
) -> bool:
    """Return whether every selector of a sent query implies all of a reader's matchers.

    If so, the result contains only series that the reader may see. Where a selector names only allowed
    namespaces, `list_values` gives the values that its metric has there in another namespace label.
    The selector's other conditions are left out, because they could test for a hidden series.
    """
    for selector in parse_sent_query(query).selectors:
        scope = select_namespace_matchers(selector.matchers)
        untested_labels = set(NAMESPACE_LABELS) - {matcher.name.strip('"') for matcher in selector.matchers}
        name_matchers = [LabelMatcher("__name__", "=", selector.metric)] if selector.metric else []
        name_matchers += [matcher for matcher in selector.matchers if matcher.name == "__name__"]
        conditions = ",".join(map(str, [*name_matchers, *scope]))
        for matcher in matchers:
            if is_implied_by_selector(matcher, selector.matchers):
                continue
            if not (list_values and scope and matcher.name in untested_labels):
                return False
            values = ["", *list_values(matcher.name, f"{{{conditions}}}")]
            if not all(_matches_label_value(matcher, value) for value in values):
                return False
    return True


def select_namespace_matchers(matchers: Iterable[LabelMatcher]) -> list[LabelMatcher]:
    """Return the matchers that list namespaces by name."""
    return [match for match in matchers if match.name in NAMESPACE_LABELS and any(_list_exact_values(match))]


def report_label_reads(source: str, label_sets: Iterable[Mapping[str, str]]) -> None:
    """Report to the running tool call which alerts or targets a store returned, identified by their labels."""
    report_source_reads(
        SourceRead(
            format_metric_source_label(source),
            read_namespace_label(labels),
            LABELS_DETAIL_PREFIX + json.dumps(dict(labels), sort_keys=True),
        )
        for labels in label_sets
    )


def matches_all_label_matchers(matchers: Sequence[LabelMatcher], labels: Mapping[str, str]) -> bool:
    """Return whether the labels satisfy all matchers.

    As in Prometheus, an absent label is empty and a pattern must match the whole value.
    """
    return all(_matches_label_value(matcher, labels.get(matcher.name, "")) for matcher in matchers)


def is_alert_in_scope(labels: Mapping[str, str], namespaces: Collection[str]) -> bool:
    """Return whether an alert can be a problem of these namespaces, or of any if none is given.

    Heartbeats and alerts with severity `none` are no problem. kube-prometheus uses that severity to show that
    alerts arrive (Watchdog) or to inhibit other alerts (InfoInhibitor).
    """
    is_other_namespace = bool(namespaces) and read_namespace_label(labels) not in ("", *namespaces)
    return labels.get("severity") != "none" and not is_other_namespace and not has_heartbeat_labels(labels)


def is_implied_by_selector(matcher: LabelMatcher, selector: Sequence[LabelMatcher]) -> bool:
    value_lists = (_list_exact_values(other) for other in selector if other.name == matcher.name)
    return matcher in selector or any(
        all(_matches_label_value(matcher, value) for value in values) for values in value_lists if values
    )


def _list_exact_values(matcher: LabelMatcher) -> list[str]:
    if matcher.operator == "=~" and re.fullmatch(r"[\w|-]+", matcher.value):
        return matcher.value.split("|")
    return [matcher.value] if matcher.operator == "=" else []


def _matches_label_value(matcher: LabelMatcher, value: str) -> bool:
    if matcher.operator in ("=", "!="):
        return (value == matcher.value) is (matcher.operator == "=")
    is_match = compile_user_pattern(f"(?s:{matcher.value})").fullmatch(value) is not None
    return is_match is (matcher.operator == "=~")
