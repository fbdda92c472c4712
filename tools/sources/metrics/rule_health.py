"""Finds the alerting rules that a store could not evaluate, and decides which namespaces they watch."""

from __future__ import annotations

from collections.abc import Callable, Collection, Sequence

from interlock.core.clusters.namespace_labels import NAMESPACE_LABELS
from interlock.core.errors import InterlockError
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import contains_whole_name
from interlock.tools.sources.metrics.access import (
    is_alert_in_scope,
    matches_all_label_matchers,
)
from interlock.tools.sources.metrics.promql.query import Selector, parse_promql
from interlock.tools.sources.metrics.series import Answer

_MAX_SERIES_QUERIES = 8


class RuleHealth:
    """Judges the rules of one store. `run_query` returns the current result of a query."""

    def __init__(
        self, rules: Sequence[JsonView], namespaces: Collection[str], run_query: Callable[[str], Answer]
    ) -> None:
        self._namespaces = namespaces
        self._run_query = run_query
        self._query_count = 0
        self._stale_metrics = {
            rule.get_text("name")
            for rule in rules
            if rule.get_text("type") == "recording" and _has_failed(rule)
        }

    def is_evaluated(self, rule: JsonView) -> bool:
        """Return whether the last evaluation succeeded, and that of each recording rule that the rule reads."""
        query = rule.get_text("query")
        reads_stale_metric = any(contains_whole_name(query, metric) for metric in self._stale_metrics)
        return not _has_failed(rule) and not reads_stale_metric

    def can_alert_in_scope(self, rule: JsonView) -> bool:
        """Return False only if the rule's labels, its selectors or their series rule out the namespaces."""
        fixed_labels = {
            name: value for name, value in rule.get_string_map("labels").items() if "{{" not in value
        }
        if not is_alert_in_scope(fixed_labels, self._namespaces):
            return False
        if not self._namespaces or rule.get_string_map("labels").keys() & set(NAMESPACE_LABELS):
            return True
        try:
            query = parse_promql(rule.get_text("query"))
            if not query.selectors or query.functions & {"label_replace", "label_join"}:
                return True
            return any(map(self._can_select_in_scope, query.selectors))
        except InterlockError:
            return True

    def _can_select_in_scope(self, selector: Selector) -> bool:
        namespace_matchers = [matcher for matcher in selector.matchers if matcher.name in NAMESPACE_LABELS]
        possible_labels = (dict.fromkeys(NAMESPACE_LABELS, namespace) for namespace in self._namespaces)
        if not any(matches_all_label_matchers(namespace_matchers, labels) for labels in possible_labels):
            return False
        if self._query_count >= _MAX_SERIES_QUERIES:
            return True
        self._query_count += 1
        matchers_text = ", ".join(map(str, selector.matchers))
        answer = self._run_query(
            f"count by ({', '.join(NAMESPACE_LABELS)}) ({selector.metric}{{{matchers_text}}})"
        )
        if answer.limits or not answer.series:
            return True
        return any(is_alert_in_scope(series.labels, self._namespaces) for series in answer.series)


def _has_failed(rule: JsonView) -> bool:
    """Return whether the rule failed or has not run yet. Some stores report no health."""
    return rule.get_text("health") in ("err", "unknown")
