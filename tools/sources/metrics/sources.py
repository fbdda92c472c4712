"""Provides the configured metric stores, restricted to the data that one principal may query."""

from __future__ import annotations

import re
from collections.abc import Callable, Collection, Iterator, Mapping, Sequence
from copy import copy
from dataclasses import replace
from datetime import UTC, datetime, timedelta
from functools import cache, partial

from pydantic import JsonValue

from interlock.core.clusters.namespace_labels import read_namespace_label
from interlock.core.errors import BadInput, Forbidden, InterlockError, NotServed, PolicyDenied
from interlock.core.evidence.gaps import dismiss_failed_read, report_error_gap
from interlock.core.evidence.provenance import SourceRead, report_source_reads
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.redaction.marker_numbers import remove_marker_numbers
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.metrics.access import (
    READERS_RULE,
    MetricServices,
    format_metric_source_label,
    is_alert_in_scope,
    is_query_within_matchers,
    matches_all_label_matchers,
    report_label_reads,
)
from interlock.tools.sources.metrics.known_owners import (
    NODE_OBJECTS,
    Owner,
    fetch_node_owners,
    find_implied_owner,
    has_known_owner,
    list_namespace_owners,
    report_hidden_data,
)
from interlock.tools.sources.metrics.monitors import Monitor, list_label_tags
from interlock.tools.sources.metrics.prometheus import PrometheusApi
from interlock.tools.sources.metrics.promql.query import (
    LabelMatcher,
    PromQuery,
    Selector,
    parse_promql,
    parse_sent_query,
)
from interlock.tools.sources.metrics.promql.tested_labels import find_function_labels
from interlock.tools.sources.metrics.query_guard import QueryGuard
from interlock.tools.sources.metrics.redacted_records import (
    redact_document,
    redact_records,
    redact_series,
    sort_records,
)
from interlock.tools.sources.metrics.rule_health import RuleHealth
from interlock.tools.sources.metrics.series import Answer
from interlock.tools.sources.metrics.settings import MetricSourceSettings, MetricsSettings

_FAMILY_SUFFIX_PATTERN = re.compile(r"_(?:bucket|sum|count|total|created|info)$")
"""Matches the suffix of a metric in a family.

A server's metadata uses only the family name, such as `request_seconds` for `request_seconds_bucket`.
"""


class MetricSource:
    """One metric store, with the label matchers that restrict a principal to the series they may see.

    No PromQL query is sent without those matchers. With a `redaction`, queries are guarded and records redacted.
    With `own_namespaces`, only the series that are known to be theirs or the nodes' are read.
    """

    def __init__(
        self,
        api: PrometheusApi,
        settings: MetricSourceSettings,
        matchers: tuple[LabelMatcher, ...],
        redaction: ReadRedaction | None,
        *,
        own_namespaces: Collection[str] | None = None,
    ) -> None:
        self.name = api.name
        self.system = format_metric_source_label(api.name)
        self.matchers = matchers
        self._needs_known_owner = own_namespaces is not None
        self._own_namespaces = own_namespaces or ()
        self._list_node_owners = cache(partial(fetch_node_owners, api))
        self._list_metric_owners = cache(self._fetch_metric_owners)
        self._api = api
        self._max_series = settings.most_series
        self._redaction = redaction
        self._guard: QueryGuard | None = None
        if redaction and not (redaction.serves_fixed_checks or redaction.can_search_unredacted(self.system)):
            self._guard = QueryGuard(api, matchers, redaction.redactor)

    def add_access_matchers(self, query: str | PromQuery) -> str:
        """Return the query as it is sent, with the principal's matchers in every selector.

        Raises BadInput with the position of a syntax error.
        """
        parsed_query = parse_promql(query) if isinstance(query, str) else query
        return parsed_query.render_with_matchers(self.matchers, self._list_selector_owners)

    def can_see_labels(self, labels: Mapping[str, str]) -> bool:
        """Return whether the principal may see an alert or a scrape target with these labels."""
        if self._needs_known_owner and not has_known_owner(
            labels, self._own_namespaces, self._list_node_owners
        ):
            return False
        return matches_all_label_matchers(self.matchers, labels)

    def can_see_query_result(self, sent_query: str) -> bool:
        if self._needs_known_owner and any(
            find_implied_owner(selector, self._iter_owners()) is None
            for selector in parse_sent_query(sent_query).selectors
        ):
            return False
        return is_query_within_matchers(self.matchers, sent_query, self._api.fetch_historical_label_values)

    def query_instant(self, query: str, at: datetime) -> Answer:
        """Return the values of a query at one time."""
        return self._run_query(query, lambda text: self._api.query_instant(text, at), start=at, end=at)

    def query_range(self, query: str, start: datetime, end: datetime, step: int) -> Answer:
        """Return the values of a query over a time range."""
        return self._run_query(
            query, lambda text: self._api.query_range(text, start, end, step), start, end, step
        )

    def fetch_visible_rows(
        self, path: str, key: str, *, namespace: str = "", **params: str
    ) -> list[JsonView]:
        """Fetch a list from an API endpoint, such as alerts or targets, and keep only the rows that satisfy
        the principal's matchers.
        """
        response_data = self._api.fetch_endpoint_data(path, **params)
        visible_rows = self._select_visible_rows(view_json(response_data).get_children(key))
        rows = redact_records(visible_rows, self._redaction)
        rows = [row for row in rows if namespace in ("", read_namespace_label(row.get_string_map("labels")))]
        report_label_reads(self.name, (row.get_string_map("labels") for row in rows))
        return rows

    def fetch_rules(self) -> list[JsonView]:
        """Fetch every rule, with those of its alerts that satisfy the principal's matchers."""
        response_data = self._api.fetch_endpoint_data("rules")
        groups = view_json(response_data).get_children("groups")
        report_source_reads([SourceRead(self.system)])
        rules = []
        for group in groups:
            for rule in group.get_children("rules"):
                alerts = self._select_visible_rows(rule.get_children("alerts"))
                rules.append(JsonView({**rule.raw, "alerts": [dict(alert.raw) for alert in alerts]}))
        return redact_records(rules, self._redaction)

    def fetch_metric_metadata(self) -> Mapping[str, JsonValue]:
        """Fetch the type, unit and help text of each metric that has a series that satisfies the matchers."""
        response_data = self._api.fetch_endpoint_data("metadata")
        all_metadata = redact_document(view_json(response_data).raw, self._redaction).raw
        if not self.matchers:
            return all_metadata
        names = self.fetch_metric_names()
        visible_names = {*names, *(_FAMILY_SUFFIX_PATTERN.sub("", name) for name in names)}
        return {
            name: metric_metadata for name, metric_metadata in all_metadata.items() if name in visible_names
        }

    def fetch_metric_names(self) -> tuple[str, ...]:
        """Fetch the name of each metric that has a series that satisfies the matchers."""
        selectors = self._split_selector('{__name__!=""}') if self.matchers else [""]
        names = {
            name for selector in selectors for name in self._api.fetch_label_values("__name__", selector)
        }
        return self._redact_label_values("__name__", sorted(names))

    def fetch_label_names(
        self, metric: str, start: datetime, end: datetime, scope: Sequence[LabelMatcher] = ()
    ) -> tuple[str, ...] | None:
        """Fetch the label names of a metric's series that satisfy the matchers, or None if the store fails."""
        conditions = ",".join(map(str, [LabelMatcher("__name__", "=", metric), *scope]))
        selector = self.add_access_matchers(f"{{{conditions}}}")
        names: set[str] = set()
        try:
            for part in self._split_selector(f"{{{conditions}}}"):
                names.update(self._api.fetch_label_names(part, start - timedelta(hours=1), end))
        except InterlockError as error:
            dismiss_failed_read(error)
            return None
        if names:
            report_source_reads([SourceRead(self.system, detail=selector)])
        return self._redact_label_values("name", sorted(names))

    def fetch_label_values(
        self, label: str, selector: str, start: datetime, end: datetime
    ) -> tuple[str, ...]:
        """Fetch the values of a label in a time range, from the selected series that satisfy the matchers."""
        scoped_selector = self.add_access_matchers(selector)
        if self._guard:
            self._guard.require_safe_selector(self._add_owner_matchers(parse_promql(selector)), start, end)
        report_source_reads([SourceRead(self.system, detail=scoped_selector)])
        values: set[str] = set()
        for part in self._split_selector(selector):
            values.update(self._api.fetch_label_values_between(label, part, start, end))
        return self._redact_label_values(label, sorted(values))

    def _run_query(
        self, query: str, send_query: Callable[[str], Answer], start: datetime, end: datetime, step: int = 0
    ) -> Answer:
        """Return the redacted answer. Raises PolicyDenied if the query can test a hidden value without the right."""
        parsed_query = parse_promql(query)
        scoped_query = self.add_access_matchers(parsed_query)
        chosen_labels: set[str] = set()
        if self._guard:
            self._guard.require_safe_query(self._add_owner_matchers(parsed_query), start, end, step)
            chosen_labels = {label.strip('"') for label in find_function_labels(parsed_query)}
        answer = send_query(scoped_query)
        if answer.all_series:
            report_source_reads([SourceRead(self.system, detail=scoped_query)])
        series = redact_series(answer.all_series, chosen_labels, self._redaction)
        return self._truncate_to_max_series(Answer.from_series(series, answer.limits))

    def _add_owner_matchers(self, query: PromQuery) -> PromQuery:
        """Return the query for the guard, which leaves out some matchers and must still read no hidden series."""
        if not self._needs_known_owner:
            return query
        selectors = [
            replace(selector, matchers=(*selector.matchers, *owner))
            for selector in query.selectors
            for owner in self._list_selector_owners(selector)
        ]
        return replace(query, selectors=tuple(selectors))

    def _split_selector(self, selector: str) -> list[str]:
        """Return the selector as it is sent for each owner, because the API for labels takes no `or`."""
        query = parse_promql(selector)
        if len(query.selectors) != 1:
            return [self.add_access_matchers(query)]
        owners = self._list_selector_owners(query.selectors[0])
        return [query.render_with_matchers((*owner, *self.matchers)) for owner in owners]

    def _iter_owners(self) -> Iterator[Owner]:
        yield from list_namespace_owners(self._own_namespaces)
        yield from self._list_node_owners()
        yield NODE_OBJECTS  # It comes last, because `or` drops a series that differs only in its name.

    def _list_selector_owners(self, selector: Selector) -> list[Owner]:
        if not self._needs_known_owner:
            return [()]
        if (owner := find_implied_owner(selector, list_namespace_owners(self._own_namespaces))) is not None:
            return [owner]
        report_hidden_data("metrics", "series")
        return self._list_metric_owners(selector.metric)

    def _fetch_metric_owners(self, metric: str) -> list[Owner]:
        """Leave out the owners without a series of the metric. That only shortens the query."""

        def fetch_names(owner: Owner) -> list[str]:
            matchers = (LabelMatcher("__name__", "=" if metric else "!=", metric), *owner, *self.matchers)
            return self._api.fetch_historical_label_names(f"{{{','.join(map(str, matchers))}}}")

        owners = [owner for owner in self._iter_owners() if not metric or owner != NODE_OBJECTS]
        try:
            names = fetch_names(())
            return [owner for owner in owners if owner[0].name in names and fetch_names(owner)] or owners[:1]
        except InterlockError as error:
            dismiss_failed_read(error)
            return owners

    def _select_visible_rows(self, rows: Sequence[JsonView]) -> list[JsonView]:
        if self._needs_known_owner:
            report_hidden_data("metrics", "alerts or targets")
        visible_rows = [row for row in rows if self.can_see_labels(row.get_string_map("labels"))]
        return sort_records(visible_rows, self._redaction)

    def _redact_label_values(self, label: str, values: Sequence[str]) -> tuple[str, ...]:
        document = redact_document({"labels": {label: [*values]}}, self._redaction)
        redacted_values = next(iter(document.get_child("labels").raw.values()))
        assert isinstance(redacted_values, list)
        if redacted_values == [*values]:
            return tuple(values)
        return tuple(sorted(map(str, redacted_values), key=remove_marker_numbers))

    def _truncate_to_max_series(self, answer: Answer) -> Answer:
        """Return the answer with at most the configured number of series.

        The series with the highest newest values are kept.
        """
        omitted_count = len(answer.series) - self._max_series
        if omitted_count <= 0:
            return answer
        ranked = sorted(answer.series, key=lambda series: -series.latest_value)[: self._max_series]
        note = f"{omitted_count} of {len(answer.series)} series left out, those with the lowest values; ask with topk() or sum by ()"
        return replace(answer, series=tuple(ranked), limits=(*answer.limits, note))


class MetricSources(MetricServices[MetricSourceSettings]):
    """The metric stores that a principal may query."""

    def __init__(self, section: MetricsSettings, environment: Mapping[str, str]) -> None:
        """Store the settings without opening a connection."""
        super().__init__(section.sources)
        self._environment = environment
        self._apis: dict[str, PrometheusApi] = {}
        self._namespaces: tuple[str, ...] = ()
        self._has_other_clusters = False

    def get_measured_cluster(self, name: str) -> str:
        """Return the configured cluster that a store measures, or '' if there is none."""
        return self.configured[name].cluster if name in self.configured else ""

    def select_source(self, requested_name: str = "", cluster: str = "") -> MetricSource:
        """Return the metric store with the requested name, or else the store for the cluster.

        If no store measures the cluster, return the first store that names no cluster. With neither a name
        nor a cluster, return the first store that the principal may query.

        Raises NotServed if no store is configured or none fits the cluster. Raises UnknownName if no store
        has the name. Raises PolicyDenied if the principal may not query the store.
        """
        name = self._resolve_source_name(requested_name, cluster)
        settings = self.configured[name]
        api = self._get_or_create_client(name, settings)
        matchers = self.build_access_matchers(name, api.fetch_historical_label_values)
        own_namespaces = None if self.can_read_without_namespace(name) else self.find_own_namespaces()
        return MetricSource(api, settings, matchers, self._redaction, own_namespaces=own_namespaces)

    def fetch_node_owners(self, cluster: str) -> list[Owner]:
        """Ask the cluster's stores, whoever may read them, which alerts are the nodes'."""
        names = self.open_for_operator().list_names_for_cluster(cluster)
        apis = [self._get_or_create_client(name, self.configured[name]) for name in names]
        return [owner for api in apis for owner in fetch_node_owners(api)]

    def filter_by_cluster(self, cluster: str, namespaces: Collection[str] = ()) -> MetricSources:
        """Return a view with the stores that measure the cluster or name no cluster.

        An empty `cluster` keeps all stores. Their monitors report on the given namespaces, or on all
        namespaces if none is given.
        """
        view = copy(self)
        view._namespaces = tuple(namespaces)
        view.names = self.list_names_for_cluster(cluster)
        view._has_other_clusters = view.names != self.names
        return view

    @property
    def monitor_source(self) -> str:
        """The display name for the alerting rules of all these stores."""
        return ", ".join(self.names) or "no metric store"

    def list_monitors(self) -> tuple[Monitor, ...]:
        """Return every alerting rule as a monitor, with the state of the alerts that the principal may see.

        Raises PolicyDenied if the principal may query no store, and NotServed if none of their stores
        measures the cluster. Errors from a store are passed on.
        """
        if not self.names and self._has_other_clusters:
            raise NotServed("no metric store that you may ask measures this cluster")
        if not self.names:
            raise PolicyDenied("you may not ask any of the metric stores", rule=READERS_RULE)
        return tuple(monitor for name in self.names for monitor in self.list_store_monitors(name))

    def list_store_monitors(self, name: str) -> tuple[Monitor, ...]:
        """Return the alerting rules of one store as monitors."""
        return tuple(iter_alerting_rule_monitors(self.select_source(name), self._namespaces))

    def check_source_health(self, name: str) -> str:
        """Run a query, read the rules and return a status text, with its version if available.

        Errors from the store are passed on.
        """
        api = self._get_or_create_client(name, self.configured[name])
        api.query_instant("vector(1)", datetime.now(UTC))
        try:
            api.fetch_endpoint_data("rules")
        except InterlockError as error:
            report_error_gap("monitors", error, "alerting rules")
        try:
            build_info = api.fetch_endpoint_data("status/buildinfo")
        except (NotServed, Forbidden) as error:  # Amazon's and Google's services have no `status` endpoint
            dismiss_failed_read(error)
            return "answers"
        version = view_json(build_info).get_text("version")
        return f"answers{f', version {version}' if version else ''}"

    def close(self) -> None:
        """Close the HTTP connections."""
        for api in self._apis.values():
            api.close()

    def _resolve_source_name(self, requested_name: str, cluster: str) -> str:
        if not self.configured:
            raise NotServed("no metric store is configured", hint="name one under metrics.sources")
        if requested_name or not self.names:
            self.require_readable(requested_name or self.hidden_names[0])
            return requested_name
        for target_cluster in (cluster, ""):
            if matching_names := [
                name
                for name in self.names
                if not cluster or self.get_measured_cluster(name) == target_cluster
            ]:
                return matching_names[0]
        raise NotServed(
            f"no metric store that you may ask measures cluster {cluster}",
            hint="metrics.sources.NAME.cluster says which one each measures",
        )

    def _get_or_create_client(self, name: str, settings: MetricSourceSettings) -> PrometheusApi:
        if name not in self._apis:
            try:
                self._apis.setdefault(name, PrometheusApi(name, settings, self._environment))
            except BadInput as error:
                raise BadInput(f"metrics.sources.{name}: {error.message}", hint=error.hint) from None
        return self._apis[name]


def iter_alerting_rule_monitors(source: MetricSource, namespaces: Collection[str] = ()) -> Iterator[Monitor]:
    """Yield the alerting rules of a store as monitors.

    The labels of a rule's alerts become the monitor's tags.

    Only alerts in the scope of `namespaces` count. A silent rule that could not be evaluated has the state
    `no data`, and is left out if it watches only other namespaces.
    """
    rules = source.fetch_rules()
    rule_health = RuleHealth(rules, namespaces, lambda query: source.query_instant(query, datetime.now(UTC)))
    for index, rule in enumerate(rules):
        if rule.get_text("type") != "alerting":
            continue
        alerts = [
            rule_alert
            for rule_alert in rule.get_children("alerts")
            if is_alert_in_scope(rule_alert.get_string_map("labels"), namespaces)
        ]
        is_evaluated = bool(alerts) or rule_health.is_evaluated(rule)
        if not is_evaluated and not rule_health.can_alert_in_scope(rule):
            continue
        silent_state = "inactive" if is_evaluated else "no data"
        report_label_reads(source.name, (alert.get_string_map("labels") for alert in alerts))
        states = {alert.get_text("state") for alert in alerts}
        yield Monitor(
            name=rule.get_text("name"),
            type="alerting rule",
            query=rule.get_text("query"),
            message=next((alert.get_text("annotations", "summary") for alert in alerts), ""),
            state=next((state for state in ("firing", "pending") if state in states), silent_state),
            tags=list_label_tags(alerts),
            path=source.name,
            index=index,
            since=min((alert.get_text("activeAt") for alert in alerts), default=""),
            value=next((alert.get_text("value") for alert in alerts), ""),
            is_evaluated=is_evaluated,
        )
