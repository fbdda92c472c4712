"""Derives a measured symptom from an alert whose rule compares a series with a number.

The comparison is `>`, `>=`, `<` or `<=`. The series is the one with the alert's labels, and a diagnosed problem must
end too. Any other alert is judged by the diagnosis at each check.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from datetime import timedelta

from interlock.agent.changes.follow_up.series import is_replica_label
from interlock.agent.incidents.incident import IncidentAlert
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomProbe, SymptomSample
from interlock.core.clock import format_time
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import view_json
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.metrics.promql.query import LabelMatcher, parse_promql
from interlock.tools.sources.metrics.promql.tokens import format_label_name
from interlock.tools.sources.metrics.report import MetricReport, SeriesRow

_BOUND_BY_OPERATOR = {">": "at_most", ">=": "at_most", "<": "at_least", "<=": "at_least"}
_FILTER_OPERATORS = frozenset({*_BOUND_BY_OPERATOR, "==", "!=", "and", "or", "unless"})
_WINDOW_SECONDS = 60
_ROUNDING = timedelta(seconds=1)
"""The time of a query is cut to the second, and must not lie before the alert."""
_MAX_TITLE_LENGTH = 80


def measure_alert(
    tool_runner: ToolRunner, alerts: Sequence[IncidentAlert], cluster: str
) -> MeasuredSymptom | None:
    """Return the series behind the first alert, if it shows that alert and none but `alerts`."""
    alert = alerts[0]
    namespaces = [alert.namespace] if alert.namespace else []
    listing = tool_runner.call_tool("monitors_list", {"contains": alert.name, "namespaces": [*namespaces]})
    rules = [
        rule for rule in view_json(listing.data).get_children("rows") if rule.get_text("name") == alert.name
    ]
    probes = [parse_threshold_rule(alert.name, rule.get_text("query")) for rule in rules]
    for probe in filter(None, probes):
        bad_rows = _read_unhealthy_rows(tool_runner, probe, alert, cluster)
        own_row = next((row for row in bad_rows if _is_row_of_alert(row, alert)), None)
        if own_row is None:
            continue
        narrow_probe = _narrow_probe(probe, own_row)
        bad_rows = _read_unhealthy_rows(tool_runner, narrow_probe, alert, cluster)
        are_rows_alerted = all(any(_is_row_of_alert(row, other) for other in alerts) for row in bad_rows)
        if own_row in bad_rows and are_rows_alerted:
            baseline = SymptomSample(at=alert.starts_at, value=own_row.points[-1][1])
            return MeasuredSymptom(
                probe=narrow_probe, cluster=cluster, window_seconds=_WINDOW_SECONDS, baseline=baseline
            )
    return None


def parse_threshold_rule(name: str, rule: str) -> SymptomProbe | None:
    """Split `expression > 5` into a query and its bound. Return None for a rule of any other form."""
    with suppress(BadInput, ValueError):
        *expression, operator, number, _ = parse_promql(rule).tokens
        depth = 0
        for token in expression:
            depth += (token.text in ("(", "{")) - (token.text in (")", "}"))
            if not depth and token.text.lower() in _FILTER_OPERATORS:
                return None
        if operator.text in _BOUND_BY_OPERATOR:
            fields = {
                "title": " ".join(name.split())[:_MAX_TITLE_LENGTH],
                "query": rule[: operator.at].strip(),
                _BOUND_BY_OPERATOR[operator.text]: float(number.text),
                "excludes_bound": operator.text.endswith("="),
            }
            return SymptomProbe.model_validate(fields)
    return None


def _read_unhealthy_rows(
    tool_runner: ToolRunner, probe: SymptomProbe, alert: IncidentAlert, cluster: str
) -> list[SeriesRow]:
    query_args = {"query": probe.query, "cluster": cluster, "at": format_time(alert.starts_at + _ROUNDING)}
    rows = tool_runner.call_tool("metrics_query", query_args).parse_data(MetricReport).series
    return [row for row in rows if probe.compute_excess(row.points[-1][1])]


def _is_row_of_alert(row: SeriesRow, alert: IncidentAlert) -> bool:
    return all(alert.labels.get(name) == value for name, value in row.labels.items() if name != "__name__")


def _narrow_probe(probe: SymptomProbe, row: SeriesRow) -> SymptomProbe:
    names = [name for name in sorted(row.labels) if name != "__name__" and not is_replica_label(name)]
    matchers = [LabelMatcher(format_label_name(name), "=", row.labels[name]) for name in names]
    query = parse_promql(probe.query).render_with_matchers(matchers)
    return probe.model_copy(update={"query": query})
