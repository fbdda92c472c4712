"""A message is split into the person's words and what they quote; an alert's words give its name and state."""

from __future__ import annotations

import random

import pytest

from interlock.agent.investigation.quoted_alerts import parse_alert_from_text
from interlock.core.formats.json_view import JsonView
from interlock.surfaces.slack.content import extract_message_pieces
from interlock.surfaces.slack.markup import parse_user_message


@pytest.mark.parametrize(
    ("text", "words", "quoted"),
    [
        ("<!here> <@U0BOT> why? <@UBO>", "@here  why? @UBO", []),
        ("is web up (cc <@UBO>, <@UCY>)", "is web up (cc @UBO, @UCY)", []),
        (
            "ok with ```a: 1``` but not ```a: 2```?",
            "ok with [pasted text] but not [pasted text]?",
            ["a: 1", "a: 2"],
        ),
        ("did <@UBO|bo> do it?", "did @bo do it?", []),
        ("is ```web``` up?", "is  web  up?", []),
        ("is <http://shop.example|shop.example> up?", "is shop.example up?", []),
        ("see <https://g.example/d?a=1&amp;b=2>", "see https://g.example/d", ["https://g.example/d?a=1&b=2"]),
        ("&gt; is it down?\nno idea", "no idea", ["is it down?"]),
        ("2026-01-01 10:00 a &lt; b\nwhy?", "why?", ["2026-01-01 10:00 a < b"]),
    ],
)
def test_own_words_are_kept_apart(text: str, words: str, quoted: list[str]) -> None:
    said = parse_user_message(text, "U0BOT")
    assert (said.typed_text, [*said.pasted_texts, *said.links]) == (words, quoted)


def test_no_word_is_lost_in_any_markup() -> None:
    draw = random.Random(1)
    marks = [
        "```",
        "\n",
        "&gt; ",
        "<@UBO>",
        "<!here>",
        "cc ",
        "<https://a.example/x?y|z>",
        "  ",
        "?",
        "é",
        "{",
    ]
    for _ in range(300):
        parts = [draw.choice([*marks, f" w{place}w "]) for place in range(12)]
        said = parse_user_message("".join(parts), "U0BOT")
        kept = " ".join([said.typed_text, *said.pasted_texts])
        assert all(part.strip() in kept for part in parts if part.startswith(" w")), parts


def test_rich_text_buttons_and_fields_of_an_app_are_read() -> None:
    line = [{"type": "text", "text": "web is "}, {"type": "link", "text": "down", "url": "https://a.example"}]
    button = {"type": "button", "text": {"type": "plain_text", "text": "Runbook"}, "url": "https://b.example"}
    blocks = [
        {"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": line}]},
        {
            "type": "section",
            "fields": [{"type": "mrkdwn", "text": "*Namespace:*\nshop"}],
            "accessory": button,
        },
    ]
    (piece,) = extract_message_pieces(JsonView({"bot_id": "B1", "blocks": blocks}), "message")
    assert piece.text == "web is down (https://a.example)\n*Namespace:* shop\nRunbook (https://b.example)"
    assert parse_alert_from_text(piece.text).labels == {"namespace": "shop"}


@pytest.mark.parametrize(
    ("text", "name", "status"),
    [
        ("[FIRING:2] TargetDown shop", "TargetDown", "firing"),
        ("[RESOLVED] Watchdog", "Watchdog", "resolved"),
        (":white_check_mark: Recovered: disk is full\n - alertname = disk_full", "disk_full", "resolved"),
        ("the name was not resolved", "in this message", "firing"),
    ],
)
def test_an_alert_has_its_name_and_state(text: str, name: str, status: str) -> None:
    alert = parse_alert_from_text(text)
    assert (alert.name, alert.status) == (name, status)
