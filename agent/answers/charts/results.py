"""Turns the query results that a model names into tables and charts. Rows that fit no chart stay a table.

A chart draws one column of numbers. Rows at regular times become lines, and other rows become bars. A column
with negative numbers stays a table.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from datetime import datetime
from math import gcd

from interlock.agent.answers.answer import Shown
from interlock.agent.answers.charts.model import Chart, ChartSeries
from interlock.agent.answers.charts.summary import summarize_chart
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.tables import ResultTable, build_result_table
from interlock.tools.analysis.sql.result import TOOL_NAME, SqlResult, format_cell

MAX_TABLES = 3
_MAX_SERIES = 6
_MAX_STEPS = 1_500


def build_named_tables(
    evidence_list: EvidenceList, forms_by_id: Mapping[str, set[str]], named_series: Mapping[str, str]
) -> tuple[list[ResultTable], list[str]]:
    """Return the tables, and a notice for each one that was named and cannot be shown."""
    tables: list[ResultTable] = []
    notices = []
    for display_id, forms in forms_by_id.items():
        evidence = evidence_list.find_by_display_id(display_id)
        if evidence is None or evidence.tool != TOOL_NAME:
            if forms != {"Chart"}:
                notices.append(f"{display_id} is not shown: it is not the result of a query")
        elif (result := evidence.parse_data(SqlResult)).error:
            notices.append(f"{display_id} is not shown: its query failed")
        elif len(tables) == MAX_TABLES:
            notices.append(f"{display_id} is not shown: an answer has at most {MAX_TABLES} tables")
        else:
            table = build_result_table(result.remove_advice(), str(evidence.args["query"]), display_id)
            if "Chart" in forms:
                table = _add_chart(table, result, named_series.get(display_id, ""))
            wants_csv = "CSV" in forms or bool(table.chart and "Table" in forms)
            tables.append(table.model_copy(update={"wants_csv": wants_csv}))
    return tables, notices


def iter_result_notices(
    evidence_list: EvidenceList, cited_evidence: Sequence[Shown], tables: Sequence[ResultTable]
) -> Iterator[str]:
    shown_cautions = {caution for table in tables for caution in table.cautions}
    for citation in cited_evidence:
        evidence = evidence_list.find_by_display_id(citation.id)
        if evidence is None or evidence.tool != TOOL_NAME:
            continue
        result = evidence.parse_data(SqlResult).remove_advice()
        yield from (f"{citation.id}: {note}" for note in result.notes if note not in shown_cautions)
        shown_cautions.update(result.notes)
        if result.missing:
            yield f"the numbers of {citation.id} are partial, not totals: some input was not read"


def _add_chart(table: ResultTable, result: SqlResult, column_name: str) -> ResultTable:
    """Draw the named column, or else the last one with numbers. Earlier numbers can be keys, such as a status."""
    indexes = {column.name: index for index, column in enumerate(result.columns) if column.type == "number"}
    if not indexes:
        return table
    value_index = indexes.get(column_name, max(indexes.values()))
    values = [row[value_index] for row in result.rows]
    if any(isinstance(value, str) or (value or 0) < 0 for value in values):
        return table
    if chart := _build_time_chart(result, value_index):
        chart = chart.model_copy(update={"summary": summarize_chart(chart), "evidence": table.evidence})
        return table.model_copy(update={"chart": chart})
    return table.model_copy(update={"bar_column": value_index})


def _build_time_chart(result: SqlResult, value_index: int) -> Chart | None:
    """Return None unless each row is a point of its own on a grid of equal steps. A step without a row has no data."""
    types = [column.type for column in result.columns]
    if (
        types.count("time") != 1
        or not result.rows
        or any(row[types.index("time")] is None for row in result.rows)
    ):
        return None
    times = [datetime.fromisoformat(str(row[types.index("time")])) for row in result.rows]
    start = min(times)
    offsets = [round((at - start).total_seconds()) for at in times]
    step_seconds = gcd(*offsets)
    if not step_seconds or max(offsets) // step_seconds >= _MAX_STEPS:
        return None
    title = format_cell(result.columns[value_index].name)
    for key_types in (("text", "boolean"), ("text", "boolean", "number")):
        key_indexes = [
            index for index, kind in enumerate(types) if kind in key_types and index != value_index
        ]
        names = [" ".join(format_cell(row[index]) for index in key_indexes) or title for row in result.rows]
        points = {
            (name, at): row[value_index] for name, at, row in zip(names, offsets, result.rows, strict=True)
        }
        if len(points) == len(result.rows) and len(set(names)) <= _MAX_SERIES:
            steps = range(0, max(offsets) + 1, step_seconds)
            series = tuple(
                ChartSeries.model_validate({"name": name, "values": [points.get((name, at)) for at in steps]})
                for name in dict.fromkeys(names)
            )
            return Chart(kind="line", title=title, start=start, step_seconds=step_seconds, series=series)
    return None
