"""The tables that come from other tools: metric series, plans and earlier results. They keep their gaps and readers."""

from __future__ import annotations

import re
from datetime import UTC, datetime, timedelta
from itertools import pairwise

from pydantic import JsonValue

from interlock.core.clock import format_time
from interlock.core.errors import BadInput
from interlock.core.evidence.gaps import report_gap
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import report_nested_calls
from interlock.core.formats.json_view import view_json
from interlock.tools.analysis.sql.advice import add_advice
from interlock.tools.analysis.sql.inputs import QueryInputs
from interlock.tools.analysis.sql.messages import FLAG, JSON, REAL, TEXT, TIME, TIME_COLUMN, TableSchema
from interlock.tools.analysis.sql.result import TOOL_NAME, SqlResult
from interlock.tools.analysis.sql.tables.files import (
    PLAN_TYPES,
    list_attached_plans,
    open_document,
    open_file,
)
from interlock.tools.analysis.sql.tables.table import (
    Table,
    build_record_table,
    limit_to_window,
    number_repeated_names,
)
from interlock.tools.sources.metrics.access import omits_namespaces
from interlock.tools.sources.metrics.measurers import RecordedMetrics
from interlock.tools.sources.metrics.questions.catalogue import QUESTIONS
from interlock.tools.sources.metrics.report import MetricReport, describe_valueless_series
from interlock.tools.tool import Context

_RESULT_TYPES = {"number": REAL, "time": TIME, "boolean": FLAG, "text": TEXT}
_USUAL_SCRAPE_SECONDS = 60
_SAMPLING_NOTE = add_advice(
    "The values are {} seconds apart.", "For what lies between, use PromQL's max_over_time or increase."
)
_RESET_NOTE = add_advice(
    "A series falls. If it is a counter, it was reset, and a difference of its values is wrong.",
    "Use PromQL's increase.",
)
_COUNTER_PATTERN = re.compile(r"_(?:total|count|sum|bucket)(?![\w:])")
_MATCHERS_PATTERN = re.compile(r"\{[^{}]*\}")
_MODULE_PATTERN = re.compile(r"(?:module\.[\w-]+(?:\[[^\]]*\])?\.)+")


def open_metrics(context: Context, query: str, **options: str) -> Table:
    args: dict[str, JsonValue] = {**options}
    if "minutes" not in options:
        raise BadInput(
            "metrics(...) needs its window", hint="add minutes := 60, or for PromQL's values now minutes := 0"
        )
    if query in QUESTIONS:
        return _open_result("metrics", context.call_tool("metrics_measure", args | {"question": query}))
    if context.get_backend(RecordedMetrics):
        raise BadInput(
            "a recording takes no PromQL",
            hint=f"write metrics('traffic', namespace := 'NAME', minutes := 60), with one of {', '.join(QUESTIONS)}",
        )
    return _open_result("metrics", context.call_tool("metrics_query", args | {"query": query}))


def open_plan(context: Context, workspace: str = "", pull_request: str = "0") -> Table:
    plans = list_attached_plans(context, workspace)
    if plans:
        return open_file(context, plans[0].name if len(plans) == 1 else workspace)
    return _open_result(
        "plan", context.call_tool("terraform_review", {"workspace": workspace, "pull_request": pull_request})
    )


def open_evidence(context: Context, evidence_id: str, key: str = "") -> Table:
    evidence = (context.get_backend(QueryInputs) or QueryInputs()).find_evidence(evidence_id)
    if evidence is None:
        raise BadInput(f"there is no evidence {evidence_id!r}", hint="give the id of an earlier result")
    report_nested_calls(evidence.list_call_records())
    return _open_result(f"{evidence.tool} at {format_time(evidence.taken_at)}", evidence, key)


def _open_result(title: str, evidence: Evidence, key: str = "") -> Table:
    for limit in evidence.limits:
        report_gap("evidence", "cut", limit)
    if evidence.tool == TOOL_NAME:
        return _open_sql_result(title, evidence.parse_data(SqlResult))
    if evidence.tool in ("metrics_query", "metrics_measure"):
        return _open_series(title, evidence)
    if evidence.tool in ("terraform_review", "terraform_plan"):
        return _open_reviewed_changes(title, evidence)
    return open_document(title, evidence.data, key)


def _open_sql_result(title: str, result: SqlResult) -> Table:
    if result.error or result.row_count > len(result.rows):
        raise BadInput("that result is not whole", hint="repeat its query in a WITH")
    columns = dict(
        zip(number_repeated_names(column.name for column in result.columns), result.columns, strict=True)
    )
    records = [dict(zip(columns, row, strict=True)) for row in result.rows]
    types = {name: _RESULT_TYPES[column.type] for name, column in columns.items()}
    for name, column in columns.items():
        if column.type == "number" and all(isinstance(record[name], int | None) for record in records):
            types[name] = "HUGEINT"
    schema = TableSchema(types, {name: column.constants for name, column in columns.items()})
    notes = [("", add_advice(*result.split_note(note))) for note in result.notes]
    return build_record_table(title, records, schema, notes=notes)


def _open_series(title: str, evidence: Evidence) -> Table:
    report = evidence.parse_data(MetricReport)
    if not report.series:
        reason = "; ".join(describe_valueless_series(report)) or "no series"
        raise BadInput(f"the metric query gives {reason}", hint="metrics_find lists names and labels")
    records = [
        {TIME_COLUMN: datetime.fromtimestamp(seconds, UTC), "labels": series.labels, "value": value}
        for series in report.series
        for seconds, value in series.points
    ]
    typed_numbers = tuple(echo for echo in evidence.echoes if echo[:1].isdigit())
    typed_labels = tuple({*evidence.echoes} & {text for row in report.series for text in row.labels.values()})
    schema = TableSchema(
        {TIME_COLUMN: TIME, "labels": JSON, "value": REAL}, {"value": typed_numbers, "labels": typed_labels}
    )
    window = f"{report.start} to {report.end}, every {report.step} seconds" if report.step else report.end
    scope = f"{len(report.series)} series, {window}{f', unit {report.unit}' if report.unit else ''}"
    start = datetime.fromisoformat(report.start) - timedelta(seconds=report.step)
    notes = [("value", _SAMPLING_NOTE.format(report.step))] if report.step > _USUAL_SCRAPE_SECONDS else []
    notes += [("value", f"Left out: {line}.") for line in describe_valueless_series(report)]
    if broken_count := sum(bool(series.coverage.list_remarks()) for series in report.series):
        notes.append(("value", f"{broken_count} series start late, end early or have gaps."))
    if _has_counter_reset(report):
        notes.append(("value", _RESET_NOTE))
    if omits_namespaces(report.query):
        report_gap("metrics", "restricted", "the series of namespaces that the policy keeps from you")
    return limit_to_window(build_record_table(title, records, schema, scope, notes), start)


def _has_counter_reset(report: MetricReport) -> bool:
    """A counter is known by Prometheus' naming rules. Its rate over a range, or a ratio, may fall without a reset."""
    expression = _MATCHERS_PATTERN.sub("", report.query)
    if "[" in expression or "/" in expression or not _COUNTER_PATTERN.search(report.query):
        return False
    steps = (step for series in report.series for step in pairwise(series.points))
    return any(later_value < value for (_, value), (_, later_value) in steps)


def _open_reviewed_changes(title: str, evidence: Evidence) -> Table:
    """A review keeps only some values of a change, so its table has none that could be added up."""
    records = []
    for change in view_json(evidence.data).get_children("review", "changes"):
        module = _MODULE_PATTERN.match(change.get_text("address"))
        records.append({**change.raw, "module": module[0].rstrip(".") if module else None})
    types = {name: TEXT for name in PLAN_TYPES if PLAN_TYPES[name] == TEXT}
    schema = TableSchema({**types, "attributes": JSON, "forced_by": JSON})
    return build_record_table(title, records, schema, f"the changes of {evidence.subject}")
