"""Every visible child of a block is read."""

import pytest

from interlock.core.formats.json_view import JsonView
from interlock.surfaces.slack.content import extract_message_pieces

TEXT = {"type": "mrkdwn", "text": "errors: 94"}
SECTION = {"type": "section", "text": TEXT}


@pytest.mark.parametrize(
    "block",
    [
        {"type": "card", "body": TEXT},
        {"type": "carousel", "elements": [{"type": "card", "subtitle": TEXT}]},
        {"type": "container", "child_blocks": [SECTION]},
        {"type": "layout", "rows": [{"items": [{"block": SECTION}]}]},
        {"type": "plan", "tasks": [{"type": "task_card", "title": "errors: 94"}]},
        {"type": "data_table", "caption": "errors: 94", "rows": []},
        {
            "type": "data_visualization",
            "chart": {"type": "pie", "segments": [{"label": "errors", "value": 94}]},
        },
        {"type": "added_later", "panes": [SECTION]},
    ],
    ids=lambda block: block["type"],
)
def test_the_text_inside_a_block_is_read(block):
    (piece,) = extract_message_pieces(JsonView({"bot_id": "B1", "blocks": [block]}), "alert")
    assert "errors: 94" in piece.text


def test_a_file_is_fetched_from_its_download_address_because_the_other_may_redirect() -> None:
    file = {
        "name": "a.pdf",
        "mimetype": "application/pdf",
        "url_private": "/a.pdf",
        "url_private_download": "/download/a.pdf",
    }
    (piece,) = extract_message_pieces(JsonView({"files": [dict(file)]}), "message")
    assert piece.url == "/download/a.pdf"


@pytest.mark.parametrize(("timestamp", "text"), [(1_800_000_000, "2027-01-15T08:00:00Z"), (10**20, "today")])
def test_a_date_stays_in_its_sentence(timestamp, text):
    elements = [
        {"type": "text", "text": "since "},
        {"type": "date", "timestamp": timestamp, "fallback": "today"},
    ]
    block = {"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": elements}]}
    (piece,) = extract_message_pieces(JsonView({"bot_id": "B1", "blocks": [block]}), "alert")
    assert piece.text == f"since {text}"
