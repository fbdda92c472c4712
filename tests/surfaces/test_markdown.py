"""A model's Markdown is shown without its markup in a terminal and in Slack, and text from logs stays text."""

from __future__ import annotations

import json
import re
from datetime import UTC, datetime

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.surfaces.http.pages.chat.answer_text import AnswerTextRenderer
from interlock.surfaces.http.pages.chat.prose import render_markdown_html
from interlock.surfaces.markdown import close_unfinished_markdown
from interlock.surfaces.slack.blocks import build_markdown_message
from interlock.surfaces.terminal_markdown import render_terminal_markdown
from tests.fakes.slack_rules import checked_blocks, texts_of

COMMAND = (
    "kubectl -n shop scale deploy/statement-renderer --replicas=2 # a line that is longer than the screen"
)
ANSWER = f"""\
**No. `cart-api` is out of connections.** [E1]

## What to do

1. Scale it *down*:

   ```sh
   {COMMAND}
   ```
2. Check it.
   - twice

| pod | errors |
|---|---|
| `api-1` | **56** |
| unverified: api-2 | 0 |
"""
RAW_MARKUP = re.compile(r"\*|`|##|\|")
HOSTILE = "It logs <b>x</b> <!channel> [pay](https://evil.test/a) ![i](https://evil.test/i) \x1b[2J &#27;[1m"


def show_in_slack(markdown):
    return "\n".join(texts_of(checked_blocks(build_markdown_message(markdown, "summary")["blocks"])))


def test_a_terminal_gets_wrapped_text_whole_commands_and_aligned_tables():
    assert render_terminal_markdown(ANSWER, width=24) == [
        *[
            "No. cart-api is out of",
            "connections. [E1]",
            "",
            "What to do",
            "",
            "1. Scale it down:",
            "",
            COMMAND,
            "",
        ],
        *[
            "2. Check it.",
            "  • twice",
            "",
            "pod                errors",
            "api-1              56",
            "unverified: api-2  0",
        ],
    ]
    assert render_terminal_markdown(ANSWER, styled=True)[0].startswith("\x1b[1mNo. ")


def test_slack_gets_styles_lists_and_preformatted_text():
    blocks = checked_blocks(build_markdown_message(ANSWER, "summary")["blocks"])
    assert blocks[0]["elements"][0]["elements"][1] == {
        "type": "text",
        "text": "cart-api",
        "style": {"bold": True, "code": True},
    }
    lists = [
        element for block in blocks for element in block["elements"] if element["type"] == "rich_text_list"
    ]
    assert [(item["style"], item.get("offset"), item.get("indent")) for item in lists] == [
        ("ordered", None, None),
        ("ordered", 1, None),
        ("bullet", None, 1),
    ]
    assert COMMAND in texts_of(blocks) and not RAW_MARKUP.search(show_in_slack(ANSWER))


def test_text_from_logs_stays_text():
    terminal, slack = "".join(render_terminal_markdown(HOSTILE)), build_markdown_message(HOSTILE, HOSTILE)
    assert "<b>x</b> <!channel> pay (https://evil.test/a)" in terminal and "\x1b" not in terminal
    assert set(re.findall(r'"type": "(\w+)"', json.dumps(slack))) == {
        "rich_text",
        "rich_text_section",
        "text",
    }
    assert "<" not in slack["text"]
    page = render_markdown_html(HOSTILE, AnswerTextRenderer(datetime.now(UTC), lambda _: "")).markup
    assert not re.search(r"<(?:b|a|img)\b", page)


def test_slack_leaves_out_what_does_not_fit_whole_and_says_so():
    shown = show_in_slack(f"First.\n\n```sh\nkubectl delete pod {'x' * 10_000}\n```")
    assert shown == "First.\n(A passage here does not fit into a message. Ask for the part that you need.)"


@pytest.mark.parametrize("end", [match.end() for match in re.finditer(r"[.!?] |\n", ANSWER)])
def test_no_draft_shows_raw_markup(end):
    draft = close_unfinished_markdown(ANSWER[:end])
    assert not RAW_MARKUP.search("\n".join(render_terminal_markdown(draft)) + show_in_slack(draft))


@settings(max_examples=300, deadline=None, derandomize=True)
@given(
    st.lists(
        st.sampled_from(
            ["- ", "1. ", "> ", "\n", "```", "|", "|-|", "**", "a", " ", "#", "[", "](x)", "!", "\x1b"]
        )
    )
)
def test_slack_accepts_any_text_and_no_control_character_reaches_a_terminal(pieces):
    text = "".join(pieces)
    assert show_in_slack(text) and "\x1b" not in "".join(
        render_terminal_markdown(close_unfinished_markdown(text), width=20)
    )
