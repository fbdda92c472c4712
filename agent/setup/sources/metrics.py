"""The data source for metric stores and Alertmanagers.

A reader's label matchers must cover every query and alert.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import closing
from datetime import datetime
from functools import cached_property, partial

from pydantic import BaseModel, JsonValue

from interlock.agent.access.source_contract.interface import HealthCheck
from interlock.agent.access.source_contract.named_source import check_named_sources
from interlock.agent.access.source_contract.source import RecordingRequest, RecordPart, Source
from interlock.agent.health import Health
from interlock.core.authorization import EVERY_NAMESPACE, NO_NAMESPACE
from interlock.core.errors import InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord, SourceRead
from interlock.core.identity import Principal, local_principal
from interlock.core.policy import LocalReadPolicy
from interlock.core.policy.egress import Origins
from interlock.core.services.settings import collect_service_secrets
from interlock.core.settings import Settings
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.access import (
    ALERTS_QUERY,
    LABELS_DETAIL_PREFIX,
    format_metric_source_label,
)
from interlock.tools.sources.metrics.active_alerts import Alertmanagers
from interlock.tools.sources.metrics.measurers import RecordedMetrics, can_measure_metrics
from interlock.tools.sources.metrics.monitor_listing import collect_monitors
from interlock.tools.sources.metrics.monitors import MonitorBackend, MonitorFile
from interlock.tools.sources.metrics.settings import MetricsSettings
from interlock.tools.sources.metrics.sources import MetricSource, MetricSources

_LEGACY_TOOLS_WITHOUT_STORE_LOCATORS = frozenset({"diagnose", "monitors_list"})
"""The tools whose stored evidence does not name the stores that its alerts came from."""


class MetricsSource(Source):
    """The source for `metrics.sources` and `metrics.alertmanagers`, or for the metrics and monitors of a
    replay.
    """

    name = "metrics"
    systems = frozenset({"metrics", "monitors"})
    prefix = format_metric_source_label("")
    toolsets = {"metrics": ("monitors_", "metrics_", "alerts_")}  # noqa: RUF012

    @classmethod
    def list_secrets(cls, settings: Settings, environment: Mapping[str, str]) -> Iterable[str]:
        """Return the credentials of the metric stores and Alertmanagers."""
        return collect_service_secrets(settings.get_section(MetricsSettings).list_services(), environment)

    @classmethod
    def plan_recording(cls, request: RecordingRequest) -> Mapping[str, RecordPart]:
        """Return the parts to record from the cluster's stores: the alerting rules and the standard metrics."""
        settings = request.settings.get_section(MetricsSettings)
        parts: dict[str, RecordPart] = {}
        if settings.sources or settings.alertmanagers:
            parts["monitors"] = partial(_read_recording_part, request, "alerts", _read_monitors_for_recording)
        if settings.sources:
            parts["metrics"] = partial(_read_recording_part, request, "metrics", _read_metrics_for_recording)
        return parts

    def open_backends(self) -> Iterator[object]:
        """Yield the stores and the Alertmanagers, or the files of a replay."""
        from interlock.agent.access.clusters.connections import REPLAY_CLUSTER

        if replay := self.runtime.replay:
            if replay.monitors:
                yield MonitorFile(replay.monitors)
            if replay.metrics:
                yield RecordedMetrics(replay.metrics, REPLAY_CLUSTER)
            return
        if self._metrics_settings.sources:
            yield MetricSources(self._metrics_settings, self.runtime.environment)
        if self._metrics_settings.alertmanagers:
            yield Alertmanagers(self._metrics_settings, self.runtime.environment)

    def list_unavailable_tools(self, tool_runner: ToolRunner) -> Iterator[str]:
        """Yield the tools for which this user has no store."""
        stores, alertmanagers = tool_runner.get_backend(MetricSources), tool_runner.get_backend(Alertmanagers)
        if not can_measure_metrics(tool_runner.get_backend):
            yield from ("metrics_measure", "metrics_rank")
        has_alertmanager = bool(alertmanagers and alertmanagers.names)
        if not has_alertmanager and not tool_runner.get_backend(MonitorBackend):  # type: ignore[type-abstract]
            yield "monitors_list"
        if not (stores and stores.names):
            yield from ("metrics_query", "metrics_find", "metrics_targets")
            if not has_alertmanager:
                yield "alerts_list"

    def list_health_checks(self) -> Mapping[str, HealthCheck]:
        """Return one health check that covers all stores."""
        return {"metrics": self._check_health_of_all_stores}

    def list_origins(self) -> Origins:
        """Return `metrics:NAME` for each store, and the clusters that the stores monitor."""
        return self._build_store_origins(self._cluster_by_store)

    def predict_origins(self, tool: str, args: Mapping[str, JsonValue], default_cluster: str) -> Origins:
        """Return the store that the arguments name.

        Otherwise return the stores that monitor this cluster or are not tied to any cluster.
        """
        if requested_store := args.get("source"):
            return self._build_store_origins(
                name for name in self._cluster_by_store if name == requested_store
            )
        cluster = args.get("cluster") or default_cluster
        return self._build_store_origins(
            name
            for name, monitored_cluster in self._cluster_by_store.items()
            if monitored_cluster in ("", cluster)
        )

    def find_evidence_origins(self, evidence: Evidence) -> Origins:
        """Return the stores that any tool read, with the clusters that they monitor."""
        labels = super().find_evidence_origins(evidence).sources
        return self._build_store_origins(label.removeprefix(self.prefix) for label in labels)

    def can_see_call_results(self, reader: Principal, calls: Sequence[CallRecord]) -> bool:
        """Return whether the reader may query each store, and whether the reader's label matchers allow all
        the data that was read.
        """
        reads = {read for call in calls for read in call.find_source_reads(self.prefix)}
        for call in calls:
            if (
                call.reads is None
                and call.tool in _LEGACY_TOOLS_WITHOUT_STORE_LOCATORS
                and not self.runtime.replay
            ):
                reads |= {
                    SourceRead(format_metric_source_label(name), EVERY_NAMESPACE)
                    for name in self._metrics_settings.sources
                }
        return all(
            self._can_reread_store(
                reader,
                store_label,
                [read for read in reads if read.source == store_label],
                has_unknown_reads=any(call.reads is None for call in calls),
            )
            for store_label in {read.source for read in reads}
        )

    def get_entry_settings(self) -> Mapping[str, BaseModel]:
        return {**self._metrics_settings.alertmanagers, **self._metrics_settings.sources}

    @cached_property
    def _metrics_settings(self) -> MetricsSettings:
        return self.runtime.settings.get_section(MetricsSettings)

    @cached_property
    def _cluster_by_store(self) -> dict[str, str]:
        """The cluster that each store and Alertmanager monitors, or an empty string if it is not tied to a
        cluster.
        """
        stores = (*self._metrics_settings.sources.items(), *self._metrics_settings.alertmanagers.items())
        return {name: store.cluster for name, store in stores}

    def _build_store_origins(self, store_names: Iterable[str]) -> Origins:
        names = list(store_names)
        return Origins(
            frozenset(self._cluster_by_store[name] for name in names) - {""},
            frozenset(map(format_metric_source_label, names)),
        )

    def _get_stores_visible_to_user(self, user: Principal) -> tuple[MetricSources, Alertmanagers]:
        runtime, empty_settings = self.runtime, MetricsSettings()
        stores = self.find_backend(MetricSources) or MetricSources(empty_settings, {})
        alertmanagers = self.find_backend(Alertmanagers) or Alertmanagers(empty_settings, {})
        return stores.seen_by(runtime.policy, user), alertmanagers.seen_by(runtime.policy, user)

    def _can_reread_store(
        self, reader: Principal, store_label: str, reads: Sequence[SourceRead], *, has_unknown_reads: bool
    ) -> bool:
        name = store_label.removeprefix(self.prefix)
        stores, alertmanagers = self._get_stores_visible_to_user(reader)
        label_sets = [
            json.loads(read.detail.removeprefix(LABELS_DETAIL_PREFIX))
            for read in reads
            if read.detail.startswith(LABELS_DETAIL_PREFIX)
        ]
        has_unscoped_silence = any(read.namespace == NO_NAMESPACE for read in reads)
        if has_unscoped_silence and not (
            name in alertmanagers.names and alertmanagers.can_read_without_namespace(name)
        ):
            return False
        if name not in stores.names:
            if has_unknown_reads:
                return name in alertmanagers.names and not alertmanagers.has_restricted_alerts(name)
            return alertmanagers.can_see_alerts(name, label_sets)
        # A store and an Alertmanager can have the same name, and an alert can then come from either.
        if (
            label_sets
            and name in alertmanagers.configured
            and not alertmanagers.can_see_alerts(name, label_sets)
        ):
            return False
        return _can_see_store_reads(stores.select_source(name), reads, has_unknown_reads=has_unknown_reads)

    def _check_health_of_all_stores(self) -> Iterator[Health]:
        if self.runtime.replay:
            yield Health("metrics", "ok", "not contacted while a recording is open")
            return
        if not self._cluster_by_store:
            hint = "name Prometheus, Thanos, Mimir or VictoriaMetrics under metrics.sources"
            yield Health("metrics", "ok", "no metric store is configured", hint)
            return
        stores, alertmanagers = self._get_stores_visible_to_user(self.runtime.principal)
        for entries, read_status in (
            (stores, stores.check_source_health),
            (alertmanagers, alertmanagers.check_alertmanager_health),
        ):
            yield from check_named_sources(self.name, entries, partial(_report_status, read_status))


def _can_see_store_reads(
    store: MetricSource, reads: Sequence[SourceRead], *, has_unknown_reads: bool
) -> bool:
    for read in reads if store.matchers else ():
        if read.detail == ALERTS_QUERY and not has_unknown_reads:
            continue
        if read.namespace == EVERY_NAMESPACE:
            return False
        if read.detail.startswith(LABELS_DETAIL_PREFIX):
            if not store.can_see_labels(json.loads(read.detail.removeprefix(LABELS_DETAIL_PREFIX))):
                return False
        elif read.detail and not store.can_see_query_result(read.detail):
            return False
    return True


def _report_status(read_status: Callable[[str], str], name: str) -> Health:
    return Health("metrics", "ok", f"{name} {read_status(name)}")


def _read_recording_part(
    request: RecordingRequest,
    title: str,
    read_from_stores: Callable[[RecordingRequest, MetricSources, datetime], dict[str, JsonValue]],
    now: datetime,
) -> dict[str, JsonValue] | None:
    with closing(MetricSources(request.settings.get_section(MetricsSettings), request.environment)) as stores:
        try:
            return read_from_stores(request, stores.seen_by(LocalReadPolicy(), local_principal()), now)
        except InterlockError as error:
            request.report(f"not recorded: {title} ({error.message})")
            return None


def _read_monitors_for_recording(
    request: RecordingRequest, stores: MetricSources, _now: datetime
) -> dict[str, JsonValue]:
    settings = request.settings.get_section(MetricsSettings)
    with closing(Alertmanagers(settings, request.environment)) as alertmanagers:
        visible_alertmanagers = alertmanagers.seen_by(LocalReadPolicy(), local_principal())
        backend = stores if settings.sources else None
        listing = collect_monitors(backend, visible_alertmanagers, request.cluster, request.namespaces)
    for limit in listing.limits:
        request.report(limit)
    return {"monitors": [monitor.to_json() for monitor in listing.monitors]}


def _read_metrics_for_recording(
    request: RecordingRequest, stores: MetricSources, now: datetime
) -> dict[str, JsonValue]:
    from interlock.tools.sources.metrics.questions.measurements import StoreMeasurer
    from interlock.tools.sources.metrics.recording import record_metric_answers

    request.report("metrics")
    return record_metric_answers(
        StoreMeasurer(stores.select_source("", request.cluster)), request.namespaces, now
    )


SOURCE = MetricsSource
