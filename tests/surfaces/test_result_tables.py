"""Every surface shows the same cells and cautions of a query's result, as text."""

from __future__ import annotations

import csv
import html
import io
import random
import re
from datetime import timedelta

import pytest

from interlock.agent.answers.answer import build_shown_evidence
from interlock.agent.answers.charts.named_series import parse_named_forms, parse_named_series
from interlock.agent.answers.charts.results import build_named_tables
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.answers.turns import Turn
from interlock.core.evidence.model import Evidence
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.surfaces.answers import render_full_answer, render_short_answer
from interlock.surfaces.cli.answer_layout import lay_out_answer
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.markdown import render_turn_as_markdown
from interlock.surfaces.http.pages.chat.turn import render_turn_article
from interlock.surfaces.markdown import build_markdown_parser
from interlock.surfaces.result_tables import render_csv
from interlock.surfaces.slack.answerer import build_answer_message
from interlock.surfaces.slack.charts import list_message_variants
from interlock.surfaces.slack.details import build_part_message
from interlock.tools.analysis.sql.result import ResultColumn, SqlResult, format_cell
from tests.fakes.replays import NOW
from tests.fakes.slack_rules import called, checked_blocks, shown

QUERY = "SELECT name, amount FROM pods"
FORMULAS = ["=1+1", " +A1", "-2+3", "@SUM(A1)", "a;=1", "\t=1", "\r=1"]
TEXTS = [*FORMULAS, "<!channel>", "<img src=x>", "**b** | `c`", "\n```\n# h", "\x1b[2J", "\u202eab", "日本", 'a,"b"', "[E9]"]  # fmt: skip


def build_turn(rows, types=("text", "number"), lines="Table: E1", text="Here it is.", **fields):
    columns = [ResultColumn(name=f"column_{index}", type=kind) for index, kind in enumerate(types)]
    data = SqlResult(columns=columns, rows=rows, row_count=len(rows), **fields).model_dump(mode="json")
    evidence_list = EvidenceList()
    for ref in ("ev_1", "ev_2", "ev_3", "ev_4"):
        evidence_list.add(
            Evidence(ref, "sql_query", {"query": QUERY}, "table", "", "", NOW, "ana", data=data)
        )
    tables, notices = build_named_tables(evidence_list, parse_named_forms(lines), parse_named_series(lines))
    evidence = [build_shown_evidence(*entry) for entry in evidence_list.list_with_display_ids()]
    answer = parse_stored_answer(
        {"mode": "model", "answer": text, "evidence": evidence, "tables": tables, "notices": notices}
    )
    return TurnView(Turn("cv_1", "How many?", answer.model_dump(mode="json"), number=1), NOW)


def render_surfaces(view):
    message = list_message_variants(build_answer_message(None, view.turn))[0]
    checked_blocks(message["blocks"])
    assert not called(message)
    return {
        "slack": shown(message) + shown(build_part_message(view.answer, "query")),
        "browser": html.unescape(re.sub(r"<[^>]*>", " ", render_turn_article(view).markup)),
        "terminal": "\n".join(lay_out_answer(view.answer, full=False)),
        "pipe": "\n".join(render_short_answer(view.answer)),
        "full pipe": "\n".join(render_full_answer(view.answer)),
    }


@pytest.mark.parametrize("seed", range(12))
def test_every_surface_shows_the_same_cells_and_cautions(seed):
    generator = random.Random(seed)
    numbers = [None, 0, 7, 0.125, 2**60, 3 - seed]
    rows = [(generator.choice(TEXTS), generator.choice(numbers)) for _ in range(seed * 3)]
    view = build_turn(rows, lines=f"{generator.choice(['Table', 'Chart', 'CSV'])}: E1", missing=["ml"])
    cells = [escape_invisible_chars(format_cell(cell)).strip() for row in rows[:20] for cell in row]
    for surface, text in render_surfaces(view).items():
        assert ("The first 20 of" in text) == (len(rows) > 20), surface
        assert re.search(r"[\s█]+".join(map(re.escape, ["column_0", "column_1", *cells])), text), surface
        assert text.index("Partial, not the total. Not read: ml") < text.index("column_0"), surface
        assert QUERY in text
    exported_html = build_markdown_parser().render(render_turn_as_markdown(view))
    assert "Partial" in exported_html
    assert not re.search("<h1|<strong>b", exported_html)
    header, *csv_rows = csv.reader(io.StringIO(render_csv(view.answer.tables[0])))
    assert header == ["column_0", "column_1", "Partial, not the total. Not read: ml"]
    for (text, number), (csv_text, csv_number, _) in zip(rows, csv_rows, strict=True):
        assert not re.search(r"(^|;)\s*[-=+@]", csv_text)
        assert csv_text.replace("'", "") == escape_invisible_chars(format_cell(text), multiline=False)
        assert csv_number == ("" if number is None else str(number))


@pytest.mark.parametrize("text", ["Short.", "word " * 1_790, "Line.\n\n" * 60], ids=["short", "long", "many"])
@pytest.mark.parametrize("width", [1, 4, 20])
def test_slack_takes_any_tables_and_gets_the_rest_as_files(text, width):
    view = build_turn([["x" * 150] * width] * 15, ["text"] * width, "Table: E1, E2, E3, E4", text)
    message = build_answer_message(None, view.turn)
    checked_blocks(message["blocks"])
    assert [file["text"].count("x" * 150) for file in message["files"]] == [15 * width] * 3
    assert "E4 is not shown" in shown(message)


def test_rows_over_time_become_lines_in_which_a_missing_step_is_not_zero():
    points = [(3, 200, 9), (0, 200, 5), (1, 500, 2), (0, 500, 1)]
    rows = [((NOW + timedelta(minutes=minute)).isoformat(), *cells) for minute, *cells in points]
    view = build_turn(rows, ("time", "number", "number"), "Chart: E1", missing=["ml"])
    values = {series.name: series.values for series in view.answer.tables[0].chart.series}
    assert values == {"200": (5, None, None, 9), "500": (1, 2, None, None)}
    assert all("Partial" in text for text in render_surfaces(view).values())
    assert build_turn(rows * 2, ("time", "number", "number"), "Chart: E1").answer.tables[0].chart is None


def test_a_failed_query_or_an_unknown_id_gets_a_notice_and_no_table():
    answer = build_turn([], lines="Table: E1\nCSV: E9", error="no such column").answer
    assert not answer.tables
    assert [notice[:15] for notice in answer.notices] == ["E1 is not shown", "E9 is not shown"]
