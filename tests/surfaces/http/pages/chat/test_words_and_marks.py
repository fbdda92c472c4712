"""What the pages make of text: marks at the line that holds a statement, YAML that is the object, a model's Markdown."""

from __future__ import annotations

from dataclasses import replace
from datetime import UTC, datetime

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.agent.answers.answer import Shown
from interlock.agent.answers.finding import QuotedLine
from interlock.surfaces.answers import split_sentences
from interlock.surfaces.cited_lines import find_cited_line_indexes
from interlock.surfaces.http.pages.chat.answer_text import AnswerTextRenderer
from interlock.surfaces.http.pages.chat.cause_chain import build_chain_station
from interlock.surfaces.http.pages.chat.evidence import render_source_page_link
from interlock.surfaces.http.pages.chat.excerpt import parse_excerpt_rows
from interlock.surfaces.http.pages.chat.prose import render_markdown_html
from interlock.surfaces.http.pages.chat.runbook import render_runbook_excerpt
from interlock.surfaces.http.pages.chat.yaml_lines import iter_yaml_lines
from interlock.surfaces.http.pages.style import CHAT_SCRIPT, STYLE
from tests.fakes.answers import build_evidence

WORDING = AnswerTextRenderer(datetime(2026, 1, 2, 3, tzinfo=UTC), lambda name: f"/at/{name}")
LINES = [
    "app.log:7 checkout completed",
    'app.log:8 level=error msg="lookup failed" err="refused"',
    "resources.limits.memory: 128Mi",
    "resources.requests.memory: 128Mi",
    "lastState.terminated.exitCode: 137",
]


@pytest.mark.parametrize(
    ("statement", "lines"),
    [
        ('web logged “level=error msg="lookup failed"”', (1,)),
        ("app.log:7 “checkout completed”", (0,)),
        ("The memory limit of the container is 128Mi", (2,)),
        ("It ended with exit code 137", (4,)),
        ("It logged “checkout completed” at its memory limit of 128Mi, then exit code 137", (0,)),
        ("Nothing of the sort", ()),
        ("", ()),
    ],
)
def test_the_line_that_holds_a_statement_is_marked(statement: str, lines: tuple[int, ...]) -> None:
    assert find_cited_line_indexes(LINES, statement) == lines


KEYS = st.text(st.characters(codec="ascii", categories=("L", "N")), min_size=1, max_size=8)
SCALARS = st.one_of(
    st.none(), st.booleans(), st.integers(), st.text(st.sampled_from("ab: #-'\"{[&*!|>%@`\n"), max_size=8)
)
VALUES = st.recursive(
    SCALARS, lambda inner: st.lists(inner, max_size=3) | st.dictionaries(KEYS, inner, max_size=3)
)


@pytest.mark.system
@settings(deadline=None)
@given(st.dictionaries(KEYS, VALUES, min_size=1, max_size=4))
def test_the_lines_are_the_object(document: dict[str, object]) -> None:
    assert yaml.safe_load("".join(f"{line.text}\n" for line in iter_yaml_lines(document))) == document  # type: ignore[arg-type]


def test_a_models_markdown_has_lists_and_code_and_no_markup_of_its_own() -> None:
    text = "- **pod** `a<b>` is down [E1]\n- see [here](https://evil.example/x) <img src=x onerror=alert(1)> ![p](https://evil.example/p.png)"
    markup = render_markdown_html(text, WORDING, ["wiki.example"]).markup
    assert "<strong>pod</strong> <code>a&lt;b&gt;</code>" in markup and 'href="/at/E1"' in markup
    assert markup.count("<a ") == 1 and "see here" in markup and "<img" not in markup and "&lt;img" in markup
    allowed = render_markdown_html("[here](https://wiki.example/x)", WORDING, ["wiki.example"]).markup
    assert '<a href="https://wiki.example/x" rel="noreferrer noopener">here</a>' in allowed


def test_a_time_is_marked_with_its_date() -> None:
    shown = WORDING.render_text("Since 02:49 UTC, first at 23:10 UTC on 31 Dec, 99:99 UTC").markup
    assert 'datetime="2026-01-02T02:49:00Z">02:49 UTC<' in shown
    assert 'datetime="2025-12-31T23:10:00Z">23:10 UTC on 31 Dec<' in shown
    assert shown.count("<time") == 2


def test_sentences_keep_the_citations_behind_them() -> None:
    said = "web is down; 0 of 2 pods. [E1, E2] Since 02:49 UTC. [E1] Next: roll back."
    assert split_sentences(said) == [
        "web is down; 0 of 2 pods. [E1, E2]",
        "Since 02:49 UTC. [E1]",
        "Next: roll back.",
    ]


def test_a_station_has_its_object_above_and_the_rest_below() -> None:
    made = build_chain_station(
        "Container app of Pod shop/web-1 was OOMKilled with exit code 137", "Deployment shop/web"
    )
    assert (made.title, made.description) == ("Pod web-1", "was OOMKilled with exit code 137")


@pytest.mark.parametrize(
    ("statement", "title", "words"),
    [
        (
            "Revision 2 of Deployment shop/web changed spec.containers[app].image from r.example/web:1.0 to r.example/web:1.1",
            "Deployment web",
            "Revision 2 changed the image from 1.0 to 1.1",
        ),
        ("The rollout of Deployment shop/web is stuck", "Deployment web", "The rollout is stuck"),
        (
            "Pod shop/web-1 had 9 restarts since 2026-12-09T05:41:40Z",
            "Pod web-1",
            "had 9 restarts since 05:41 UTC",
        ),
    ],
)
def test_the_words_of_a_station_are_short(statement: str, title: str, words: str) -> None:
    made = build_chain_station(statement, "Deployment shop/web")
    assert (made.title, made.description) == (title, words)


def test_a_quotation_is_not_taken_apart() -> None:
    said = "cleanup is suspended: “paused. Ask Odile” [E1] Next: free space."
    assert split_sentences(said) == ["cleanup is suspended: “paused. Ask Odile” [E1]", "Next: free space."]


def test_lines_of_a_runbook_are_put_together_again() -> None:
    lines = [
        QuotedLine(path="oom.md", number=3, text="## Mitigation", evidence="E4"),
        QuotedLine(path="oom.md", number=5, text="1. Raise the `limit`, or", evidence="E4"),
        QuotedLine(path="oom.md", number=6, text="roll back.", evidence="E4"),
        QuotedLine(path="oom.md", number=8, text="kubectl -n $NS rollout undo <b>", evidence="E4"),
    ]
    page = render_runbook_excerpt(lines, WORDING, {})
    assert page.markup.count('href="/at/E4"') == 1
    for part in (
        "<p><b>Mitigation</b></p>",
        "<p>1. Raise the <code>limit</code>, or roll back.</p>",
        '<pre tabindex="0">kubectl -n $NS rollout undo &lt;b&gt;</pre>',
    ):
        assert part in page.markup


def test_of_many_citations_the_first_leads_to_the_others() -> None:
    grouped = replace(WORDING, groups_citations=True)
    assert ">E1 +2</a>" in grouped.render_text("Down [E1, E2, E3]").markup
    assert grouped.render_text("Down [E1, E2]").markup == WORDING.render_text("Down [E1, E2]").markup


def test_a_note_among_the_lines_of_a_log_leaves_them_lines() -> None:
    rows = parse_excerpt_rows(
        "web/app:1 2026-01-02T03:00:00Z up\nnothing between\nweb/app:9 2026-01-02T03:09:00Z down"
    )
    assert [(row.place, row.number, row.text) for row in rows] == [
        ("web/app", 1, "up"), ("web/app", 0, "nothing between"), ("web/app", 9, "down"),
    ]  # fmt: skip


def test_style_and_script_can_stand_in_a_page() -> None:
    assert "</" not in STYLE and "<!--" not in CHAT_SCRIPT and "</script" not in CHAT_SCRIPT.lower()
    assert len(STYLE) + len(CHAT_SCRIPT) < 58_000


@pytest.mark.parametrize(
    ("url", "said"),
    [
        ("https://wiki.example/x#a", "on wiki.example<"),
        ("https://wiki.example@other.example/x", "on other.example<"),
        ("https://[broken", ""),
        ("javascript:alert(1)", ""),
    ],
)
def test_the_link_to_a_page_says_where_it_leads(url: str, said: str) -> None:
    locator = {"kind": "file", "path": "a.md", "start_line": 1, "end_line": 1, "url": url}
    link = render_source_page_link(Shown.model_validate(build_evidence(locators=[locator]))).markup
    assert said in link
    assert bool(link) == bool(said)


def test_a_runbook_command_gets_the_names_that_are_known() -> None:
    lines = [QuotedLine(path="oom.md", number=8, text="kubectl -n $NS logs ${POD} -c $NSX", evidence="E4")]
    page = render_runbook_excerpt(lines, WORDING, {"NS": "shop", "POD": "web-1"})
    assert (
        'kubectl -n <var title="$NS">shop</var> logs <var title="${POD}">web-1</var> -c $NSX' in page.markup
    )
