"""The short view of an answer: what matters, on at most twelve lines."""

from __future__ import annotations

import click
from hypothesis import given
from hypothesis import strategies as st

from interlock.agent.answers.stored import parse_stored_answer
from interlock.surfaces.answers import MAX_SHORT_ANSWER_LINES, render_full_answer, render_short_answer
from interlock.surfaces.cli.answer_layout import lay_out_answer
from tests.fakes.answers import build_evidence

EVIDENCE = [build_evidence(f"E{n}", args={"contains": "a\nb"}) for n in range(1, 9)]
CITED = "".join(f"[{item['id']}]" for item in EVIDENCE)


@given(
    brief=st.lists(st.sampled_from(["Api is down.", "It\nruns out of memory.", "a\n\nb", "web-1 is well!"])),
    evidence=st.integers(0, 8),
    requests=st.integers(0, 4),
    mode=st.sampled_from(["built-in", "a model"]),
)
def test_a_short_view_has_at_most_twelve_lines(
    brief: list[str], evidence: int, requests: int, mode: str
) -> None:
    asked = [
        {"id": f"chg-{n}", "state": "PENDING", "action": "scale", "target": "x"} for n in range(requests)
    ]
    answer = {"brief": "\n".join(brief), "answer": CITED, "evidence": EVIDENCE[:evidence], "mode": mode}
    shown = "\n".join(
        render_short_answer(parse_stored_answer({**answer, "requests": asked}), "--full shows the rest")
    )
    assert len(shown.split("\n")) <= MAX_SHORT_ANSWER_LINES == 12


def test_the_brief_comes_first_then_what_it_rests_on() -> None:
    answer = {
        "brief": "Api is down. It runs out of memory.",
        "answer": "Api is down [E2].\n\nAlso read: [E1].",
        "evidence": EVIDENCE,
        "mode": "built-in",
    }
    assert render_short_answer(parse_stored_answer(answer), "--full shows the rest") == [
        "Api is down.",
        "It runs out of memory.",
        "",
        "[E2] pod_logs contains=a[U+000A]b",
        "",
        "--full shows the rest · no language model is configured",
    ]


def test_an_answer_without_a_brief_begins_with_its_first_line() -> None:
    assert (
        render_short_answer(parse_stored_answer({"answer": "Nothing is wrong.\nMore."}))[0]
        == "Nothing is wrong."
    )


def test_the_whole_view_leaves_nothing_out() -> None:
    shown = "\n".join(
        render_full_answer(
            parse_stored_answer({"answer": "One.\nTwo.", "evidence": EVIDENCE, "limits": ["logs were cut"]})
        )
    )
    assert all(part in shown for part in ("One.\nTwo.", "[E8]", "logs were cut"))


def test_a_models_answer_lists_files_only_if_its_text_names_none() -> None:
    def build_file_evidence(display_id, path, url=""):
        locator = {"kind": "file", "path": path, "start_line": 3, "end_line": 3, "url": url}
        return build_evidence(display_id, tool="iac_grep", args={"pattern": "days"}, locators=[locator])

    evidence = [
        build_file_evidence("E1", "."),
        build_file_evidence("E2", "prod/rds.tf"),
        build_file_evidence("E3", "modules/rds.tf"),
        build_file_evidence("E4", "prod/rds.tf", url="https://git.example.com/rds.tf"),
    ]
    text = "Seven days (`prod/rds.tf:3`). [E1, E2, E3, E4]"
    answer = parse_stored_answer({"answer": text, "evidence": evidence, "mode": "openai:gpt-5"})
    for rows in (render_short_answer(answer), lay_out_answer(answer, full=False)):
        references = [click.unstyle(row) for row in rows if click.unstyle(row).startswith("[E")]
        assert references == ["[E4] prod/rds.tf:3"]
    answer = parse_stored_answer({"answer": "Seven days. [E3]", "evidence": evidence, "mode": "openai:gpt-5"})
    assert "[E3] modules/rds.tf:3" in render_short_answer(answer)
