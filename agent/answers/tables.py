"""Defines the query results that an answer shows. Code copies them from evidence, so no model types a cell."""

from __future__ import annotations

from interlock.agent.answers.charts.model import Chart
from interlock.core.strict_model import StrictModel
from interlock.tools.analysis.sql.result import Cell, SqlResult


class ResultTable(StrictModel):
    """`rows` are the first of `row_count` rows. They are outside text, and `cautions` must stand with them."""

    evidence: tuple[str]
    query: str
    columns: tuple[str, ...]
    rows: tuple[tuple[Cell, ...], ...]
    row_count: int
    cautions: tuple[str, ...]
    reads: str
    wants_csv: bool = False
    chart: Chart | None = None
    bar_column: int | None = None
    """The index of the column whose numbers are also drawn as bars."""

    @property
    def display_id(self) -> str:
        return self.evidence[0]


def build_result_table(result: SqlResult, query: str, display_id: str = "") -> ResultTable:
    return ResultTable(
        evidence=(display_id,),
        query=query,
        columns=tuple(column.name for column in result.columns),
        rows=result.rows,
        row_count=result.row_count,
        cautions=tuple(result.list_cautions()),
        reads=result.describe_reads(),
    )
