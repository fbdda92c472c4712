"""The typed parts of an answer, and how each surface shows them."""

from __future__ import annotations

import json
from datetime import UTC, datetime

from pydantic import JsonValue

from interlock.agent.answers.events import AnswerEvent
from interlock.agent.answers.parts import (
    Code,
    Steps,
    Table,
    render_part_lines,
    render_part_markdown,
)
from interlock.agent.answers.stored import parse_stored_answer
from interlock.agent.answers.turns import Turn
from interlock.surfaces.answers import render_short_answer
from interlock.surfaces.event_sanitizer import sanitize_events
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.http.pages.chat.typed_parts import render_typed_parts
from interlock.surfaces.slack.blocks import build_text_message, insert_answer_parts

TABLE = Table(columns=("name", "status"), rows=(("api-1", "Running"), ("a|<b>", "Pending")), evidence=("E1",))
STEPS = Steps(title="Runbook", steps=("Scale down.", "Tell <!channel> at https://elsewhere.test/x"))
CODE = Code(text="a = 1\n```\n  b = <2>", language="hcl")
ANSWER: dict[str, JsonValue] = {
    "mode": "built-in",
    "brief": "Two pods.",
    "answer": "Two pods.",
    "parts": [part.model_dump(mode="json") for part in (TABLE, STEPS, CODE)],
}


def test_an_answer_that_was_stored_without_parts_has_none() -> None:
    assert parse_stored_answer({"answer": "Fine."}).parts == []


def test_a_terminal_aligns_a_table_and_numbers_steps() -> None:
    lines = render_short_answer(parse_stored_answer(ANSWER))
    assert lines[3:6] == ["NAME   STATUS", "api-1  Running", "a|<b>  Pending"]
    assert "1. Scale down." in lines
    assert "  b = <2>" in lines


def test_rows_that_do_not_fit_are_counted() -> None:
    table = Table(columns=("n",), rows=tuple((str(n),) for n in range(10)), omitted=5)
    assert render_part_lines(table, 5) == ["N", "0", "1", "2", "… 12 more rows"]


def test_no_cell_and_no_code_breaks_out_of_its_markdown() -> None:
    assert render_part_markdown(TABLE).endswith("| a\\|<b> | Pending |")
    assert render_part_markdown(CODE) == "````hcl\na = 1\n```\n  b = <2>\n````"


def test_a_page_shows_elements_and_escapes_their_text() -> None:
    markup = render_typed_parts(TurnView(Turn("cv_1", "pods?", ANSWER), datetime.now(UTC))).markup
    assert "<td>a|&lt;b&gt;</td>" in markup
    assert "<ol><li><p>Scale down.</p></li>" in markup
    assert "b = &lt;2&gt;</pre>" in markup
    assert 'elsewhere.test/x"' not in markup


def test_slack_gets_a_list_and_preformatted_text_without_markup() -> None:
    blocks = json.loads(
        json.dumps(insert_answer_parts(build_text_message("Two pods."), parse_stored_answer(ANSWER).parts))
    )["blocks"]
    assert {block["type"] for block in blocks} == {"rich_text"}
    kinds = [block["elements"][0]["type"].removeprefix("rich_text_") for block in blocks]
    assert kinds == ["section", "preformatted", "section", "list", "preformatted"]


def test_http_and_mcp_get_steps_without_foreign_links_or_mentions() -> None:
    (event,) = sanitize_events([AnswerEvent(answer=parse_stored_answer(ANSWER))], ())
    assert isinstance(event, AnswerEvent)
    _, steps, code = event.answer.parts
    assert "<!channel>" not in str(steps)
    assert "https://elsewhere.test" not in str(steps)
    assert code == CODE
