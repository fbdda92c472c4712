"""Implements the `alerts_list` tool, which lists the active alerts and shows who silenced them."""

from __future__ import annotations

from collections.abc import Iterable

from pydantic import Field, JsonValue

from interlock.core.clock import reformat_time_as_utc
from interlock.core.clusters.namespace_labels import read_namespace_label
from interlock.core.errors import InterlockError, NotServed
from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.json_view import JsonView
from interlock.tools.sources.kubernetes.tables import Row, TableTool, build_table_data
from interlock.tools.sources.metrics.access import (
    ALERTS_QUERY,
    format_metric_source_label,
)
from interlock.tools.sources.metrics.active_alerts import ActiveAlert, Alertmanagers
from interlock.tools.sources.metrics.query import SourceArgs, resolve_metric_source
from interlock.tools.sources.metrics.redacted_records import search_records
from interlock.tools.sources.metrics.units import format_alert_value
from interlock.tools.tool import Context, Result

COLUMNS = ("alert", "state", "severity", "namespace", "since", "summary", "silenced")
MAX_ALERTS = 300


class AlertsArgs(SourceArgs):
    """Arguments that select the alerts to list."""

    namespace: str = Field("", description="only alerts about this namespace")
    contains: str = Field("", description="only alerts whose labels or annotations contain this text")


class AlertsList(TableTool[AlertsArgs]):
    """The tool that lists active alerts."""

    name = "alerts_list"
    title = "List active alerts and silences"
    description = "Alerts that are active or pending now, since when, about what, and which of them are silenced, by whom and until when. From Alertmanager, otherwise from Prometheus, which knows no silences."
    systems = ("metrics",)
    argument_uses = (("contains", "text"),)
    args = AlertsArgs

    def run(self, args: AlertsArgs, context: Context) -> Result:
        """List the matching alerts from the Alertmanagers and the metric store, with firing alerts first."""
        cluster = context.resolve_cluster_name(args.cluster)
        alertmanagers = context.get_backend(Alertmanagers)
        limits: list[str] = []
        rows: list[Row] = []
        systems: list[str] = []
        alertmanager_error: InterlockError | None = None
        alertmanager_names = (
            alertmanagers.list_names_for_cluster(cluster) if alertmanagers and not args.source else ()
        )
        if alertmanagers and alertmanager_names:
            try:
                rows = [
                    _build_alertmanager_alert_row(active_alert)
                    for active_alert in alertmanagers.fetch_active_alerts(cluster, args.namespace)
                ]
                systems = [format_metric_source_label(name) for name in alertmanager_names]
            except InterlockError as error:  # the metric store also has the alerts
                alertmanager_error = error
                limits.append(f"silences were not looked at: {error.message}")
        try:
            source = resolve_metric_source(args, context)
            store_rows = [
                _build_prometheus_alert_row(store_alert)
                for store_alert in source.fetch_visible_rows("alerts", "alerts", namespace=args.namespace)
            ]
            rows = [{**row, "value": _find_alert_value(row, store_rows)} for row in rows]
            rows += store_rows if not systems else [row for row in store_rows if row["state"] == "pending"]
            systems.append(source.system)
        except (NotServed, InterlockError) as error:
            if not systems:
                raise alertmanager_error or error from None
            limits.append(f"alerts that are pending were not looked at: {error.message}")
        if args.namespace and not rows:
            limits.append(f"only alerts with the namespace {args.namespace} were looked at")
        matching_rows, search_limits = search_records(
            rows, _format_row_text, [args.contains], context.redaction
        )
        limits += search_limits
        matching_rows.sort(key=lambda row: (row["state"] != "firing", str(row["since"])))
        omitted_count = len(matching_rows) - MAX_ALERTS
        columns = (*COLUMNS, "value") if any(row["value"] for row in matching_rows) else COLUMNS
        return Result(
            kind="table",
            subject="",
            data=build_table_data(columns, matching_rows[:MAX_ALERTS], "active alerts"),
            locators=tuple(QueryLocator(system=system, query=ALERTS_QUERY) for system in systems),
            limits=(*limits, f"{omitted_count} more alerts left out") if omitted_count > 0 else tuple(limits),
            summary=f"{len(matching_rows)} alerts",
            says_none_found=not matching_rows,
        )


def _format_row_text(row: Row) -> str:
    return " ".join(map(str, row.values()))


def _find_alert_value(row: Row, store_rows: Iterable[Row]) -> JsonValue:
    """Return the value of the metric store's alert that corresponds to an Alertmanager alert, or ''.

    Alertmanager stores no values. Its alert has all labels of the metric store's alert, and possibly more.
    """
    labels = JsonView(dict(row)).get_string_map("labels").items()
    matching_values = (
        store_row["value"]
        for store_row in store_rows
        if JsonView(dict(store_row)).get_string_map("labels").items() <= labels
    )
    return next(matching_values, "")


def _build_alertmanager_alert_row(active_alert: ActiveAlert) -> Row:
    alert = active_alert.alert
    descriptions = list(map(_describe_silence, active_alert.silences))
    if len(alert.get_string_list("status", "silencedBy")) > len(descriptions):
        descriptions.append(
            "by a silence without a namespace (those who may read it find it in the list of all namespaces)"
        )
    silenced = "; ".join(descriptions)
    state = "silenced" if silenced else alert.get_text("status", "state").replace("active", "firing")
    return _build_alert_row(alert, state, alert.get_text("startsAt"), silenced)


def _build_prometheus_alert_row(alert: JsonView) -> Row:
    return _build_alert_row(alert, alert.get_text("state"), alert.get_text("activeAt"), "")


def _build_alert_row(alert: JsonView, state: str, since: str, silenced: str) -> Row:
    labels, alert_annotations = alert.get_string_map("labels"), alert.get_string_map("annotations")
    texts: Iterable[str] = (alert_annotations.get(name, "") for name in ("summary", "description", "message"))
    return {
        "alert": labels.get("alertname", ""),
        "state": state,
        "severity": labels.get("severity", ""),
        "namespace": read_namespace_label(labels),
        "since": reformat_time_as_utc(since),
        "summary": next((text for text in texts if text), ""),
        "silenced": silenced,
        "value": format_alert_value(alert.get_text("value")),
        "labels": dict(labels),
    }


def _describe_silence(silence: JsonView) -> str:
    return f"by {silence.get_text('createdBy')} until {reformat_time_as_utc(silence.get_text('endsAt'))}: {silence.get_text('comment')}"


TOOL = AlertsList()
