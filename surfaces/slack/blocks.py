"""Builds Slack messages as blocks. External text goes into rich text, which Slack shows literally.

Threat: a log line, a page or a model notifies a whole channel (`<!channel>`), hides a link or restyles the
message. Mechanism: `rich_text` has no markup, and the plain `text` for notifications is escaped. Neither is
scanned for links or mentions. Guarantee: only our own buttons open a page.
"""

from __future__ import annotations

from collections.abc import Mapping, Sequence
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.agent.answers.parts import Part, Sentences, Steps, format_part_heading, render_part_lines
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.slack.deliveries import MENU_ACTION, MENU_VALUE_SEPARATOR
from interlock.surfaces.slack.rich_text import MAX_MESSAGE_SIZE, Block, build_markdown_blocks, measure_blocks

MAX_SUMMARY_LINES, MAX_SUMMARY_CHARACTERS = 10, 900
"""Size limits of an answer's first message, so that a phone shows it without scrolling."""
MAX_DETAIL_CHARACTERS = 9_000
"""Maximum length of an answer part that a user opens.

Slack refuses messages whose blocks have more than about 13,000 characters.
"""
TRUNCATION_NOTICE = "The rest does not fit into a message. Ask for the part that you need."
MAX_BUTTONS = 3
PART_ACTION_PREFIX = "part_"
REST_PART_PREFIX = "rest_"
_MAX_FURTHER_MESSAGES = 20
_STEPS_BLOCK_ID = "steps"
_MAX_PARTS, _MAX_PART_LINES = 18, 20
_MAX_BUTTON_VALUE_LENGTH, _MAX_BUTTON_LABEL_LENGTH = 2_000, 75


@dataclass(frozen=True)
class Button:
    """A message button.

    `value` holds an id, plus a digest if the button concerns a decision; it never holds the action to
    perform. With `url`, the button opens that page, such as the page of a change or its pull request.
    A secondary button moves into a menu if the message has more than `MAX_BUTTONS`.
    """

    label: str
    action: str
    value: str = ""
    url: str = ""
    primary: bool = False
    is_secondary: bool = False
    steps: str = ""
    """What a press requests. It stands above the buttons."""


def build_text_message(
    text: str, buttons: Sequence[Button] = (), *, bold: bool = True
) -> dict[str, JsonValue]:
    """Build the API arguments of a message with text and buttons. By default, the first line is bold."""
    visible_text = escape_invisible_chars(text).strip() or "…"
    first_line, newline, other_lines = visible_text.partition("\n")
    first_element = _build_text_element(first_line, bold=bold)
    blocks: list[JsonValue] = [
        _build_rich_text_block(
            "rich_text_section",
            [first_element, *([_build_text_element(newline + other_lines)] if other_lines else [])],
        )
    ]
    blocks += _list_button_blocks(buttons)
    return {
        "text": escape_slack_markup(visible_text),
        "blocks": blocks,
        "unfurl_links": False,
        "unfurl_media": False,
    }


def build_detail_message(title: str, text: str) -> dict[str, JsonValue]:
    """Build the API arguments of a message that shows one part of an answer as preformatted text."""
    return {
        "text": escape_slack_markup(title),
        "blocks": [build_text_block(title, bold=True), build_preformatted_block(text)],
    }


def insert_before_buttons(
    content: Mapping[str, JsonValue], new_blocks: Sequence[Block]
) -> dict[str, JsonValue]:
    """Return a copy of the message with more blocks at its end, but above its buttons."""
    blocks = content["blocks"]
    assert isinstance(blocks, list) and isinstance(blocks[-1], dict)
    position = len(blocks) - 1 if blocks[-1]["type"] == "actions" else len(blocks)
    position -= sum(isinstance(block, dict) and block.get("block_id") == _STEPS_BLOCK_ID for block in blocks)
    return {**content, "blocks": [*blocks[:position], *new_blocks, *blocks[position:]]}


def add_heading(content: Mapping[str, JsonValue], text: str) -> dict[str, JsonValue]:
    """Return a copy of the message with a line of text above it."""
    blocks = content["blocks"]
    assert isinstance(blocks, list)
    return {**content, "blocks": [build_text_block(text), *blocks]}


def add_mention(content: Mapping[str, JsonValue], user: str) -> dict[str, JsonValue]:
    """Return a copy of the message that notifies a user. The id must come from Slack, never from a text."""
    blocks = content["blocks"]
    assert isinstance(blocks, list)
    mention = _build_rich_text_block("rich_text_section", [{"type": "user", "user_id": user}])
    return {**content, "text": f"<@{user}> {content['text']}", "blocks": [mention, *blocks]}


def build_text_block(text: str, *, bold: bool = False) -> Block:
    return _build_rich_text_block(
        "rich_text_section", [_build_text_element(escape_invisible_chars(text), bold=bold)]
    )


def build_footnote_block(text: str) -> Block:
    """Build a block of small print. Slack parses no markup in `plain_text`, and takes 3,000 characters."""
    visible_text = shorten_with_ellipsis(escape_invisible_chars(text), 3_000)
    return {"type": "context", "elements": [{"type": "plain_text", "text": visible_text, "emoji": False}]}


def insert_answer_parts(content: Mapping[str, JsonValue], parts: Sequence[Part]) -> dict[str, JsonValue]:
    """Return a copy of the message with an answer's parts, such as tables, before its buttons.

    The first parts that fit into a message are shown, followed by the count of the others.
    """
    blocks = content["blocks"]
    assert isinstance(blocks, list)
    shown_parts = []
    part_blocks = []
    remaining_characters = MAX_DETAIL_CHARACTERS
    for part in parts[:_MAX_PARTS]:
        if remaining_characters > 0:
            shown_parts.append(part)
            part_blocks += _build_part_blocks(part, remaining_characters)
            remaining_characters -= sum(map(len, [part.title, *render_part_lines(part, _MAX_PART_LINES)]))
    if len(parts) > len(shown_parts):
        part_blocks.append(build_text_block(f"… {len(parts) - len(shown_parts)} more parts"))
    return {**content, "blocks": [blocks[0], *part_blocks, *blocks[1:]]}


def build_markdown_message(
    markdown: str,
    summary: str,
    buttons: Sequence[Button] = (),
    *,
    above: str = "",
    below: str = "",
    reference: str = "",
    reserved_size: int = 0,
) -> dict[str, JsonValue]:
    """Build a message that shows a model's Markdown between the plain texts `above` and `below`.

    `summary` is the text for notifications. The Markdown gets the room that the buttons and `reserved_size` leave.
    Further buttons open its rest from the turn with this `reference`.
    """
    reserved_size += measure_blocks(_list_button_blocks(buttons)) + len(above + below)
    body, rest_start = build_markdown_blocks(markdown, max_size=MAX_MESSAGE_SIZE - reserved_size)
    rest_buttons: list[Button] = []
    while reference and rest_start is not None and len(rest_buttons) < _MAX_FURTHER_MESSAGES:
        action = f"{PART_ACTION_PREFIX}{REST_PART_PREFIX}{rest_start}"
        rest_buttons.append(Button(f"Read part {len(rest_buttons) + 2}", action, reference))
        _, rest_start = build_markdown_blocks(markdown, rest_start)
    if rest_buttons or rest_start is not None:
        notice = 'The answer goes on: press "Read part 2".' if rest_start is None else TRUNCATION_NOTICE
        below = f"{notice}\n{below}".strip()
    if not body and not above:
        above = summary or "…"
    header_blocks, footer_blocks = ([build_text_block(text)] if text else [] for text in (above, below))
    # Requests lead, so that none moves into the menu, and the rest of the text goes before the details.
    all_buttons = (
        sorted([*rest_buttons, *buttons], key=lambda button: not button.steps) if rest_buttons else buttons
    )
    blocks: list[JsonValue] = [*header_blocks, *body, *footer_blocks, *_list_button_blocks(all_buttons)]
    return {**build_text_message(summary), "blocks": blocks}


def _list_button_blocks(buttons: Sequence[Button]) -> list[Block]:
    steps = "\n\n".join(f"{button.label}\n{button.steps}" for button in buttons if button.steps)
    blocks: list[Block] = [{**build_preformatted_block(steps), "block_id": _STEPS_BLOCK_ID}] if steps else []
    return [*blocks, _build_actions_block(buttons)] if buttons else []


def _build_part_blocks(part: Part, max_characters: int) -> list[Block]:
    """Build the blocks for one part of an answer.

    Steps become an ordered list. Tables and code become preformatted text, which keeps their columns.
    """
    title_blocks = [build_text_block(format_part_heading(part), bold=True)] if part.title else []
    if isinstance(part, Sentences):
        text = shorten_with_ellipsis(escape_invisible_chars("\n".join(part.sentences)), max_characters)
        return [*title_blocks, build_text_block(text or "…")]
    if isinstance(part, Steps) and part.steps:
        list_items: list[JsonValue] = [
            {"type": "rich_text_section", "elements": [_build_text_element(step)]}
            for step in _select_whole_steps(part, max_characters)
        ]
        ordered_list: Block = {"type": "rich_text_list", "style": "ordered", "elements": list_items}
        return [*title_blocks, {"type": "rich_text", "elements": [ordered_list]}]
    return [
        *title_blocks,
        build_preformatted_block("\n".join(render_part_lines(part, _MAX_PART_LINES)), max_characters),
    ]


def _select_whole_steps(part: Steps, max_characters: int) -> list[str]:
    """Return the first steps that fit. A step is never cut, because it may hold a command."""
    steps: list[str] = []
    for step in map(escape_invisible_chars, part.steps):
        max_characters -= len(step)
        if max_characters < 0:
            return [*steps, f"… {len(part.steps) - len(steps)} more steps are in the runbook"]
        steps.append(step)
    return steps


def build_preformatted_block(text: str, max_characters: int = MAX_DETAIL_CHARACTERS) -> Block:
    visible_text = escape_invisible_chars(text).lstrip("\n").rstrip() or "nothing"
    truncated_text = (
        visible_text
        if len(visible_text) <= max_characters
        else f"{visible_text[:max_characters]}\n… ({len(visible_text) - max_characters} characters more)"
    )
    return _build_rich_text_block("rich_text_preformatted", [_build_text_element(truncated_text)])


def escape_slack_markup(text: str) -> str:
    """Escape text for a field in which Slack parses markup:
    https://docs.slack.dev/messaging/formatting-message-text.
    """
    return text.replace("&", "&amp;").replace("<", "&lt;").replace(">", "&gt;")


def truncate_to_summary(lines: Sequence[str]) -> str:
    """Join the lines, and truncate them to the size limits of an answer's first message."""
    text = "\n".join(lines[:MAX_SUMMARY_LINES])
    return (
        text
        if len(text) <= MAX_SUMMARY_CHARACTERS
        else text[: MAX_SUMMARY_CHARACTERS - 1].rsplit(" ", 1)[0] + "…"
    )


def _build_rich_text_block(element_type: str, elements: list[JsonValue]) -> Block:
    return {"type": "rich_text", "elements": [{"type": element_type, "elements": elements}]}


def _build_text_element(text: str, *, bold: bool = False) -> Block:
    return {"type": "text", "text": text, **({"style": {"bold": True}} if bold else {})}


def _build_actions_block(buttons: Sequence[Button]) -> Block:
    """Show at most `MAX_BUTTONS` buttons, and the others in a menu. Links come first, since a menu opens none."""
    if len(buttons) <= MAX_BUTTONS:
        return {"type": "actions", "elements": [*map(_build_button_element, buttons)]}
    main_buttons = [button for button in buttons if not button.is_secondary]
    visible_buttons = sorted(main_buttons, key=lambda button: not button.url)[:MAX_BUTTONS]
    options: list[JsonValue] = [
        {"text": _build_label(button.label), "value": f"{button.action}{MENU_VALUE_SEPARATOR}{button.value}"}
        for button in buttons
        if button not in visible_buttons
    ]
    menu: Block = {
        "type": "static_select",
        "action_id": MENU_ACTION,
        "placeholder": _build_label("More"),
        "options": options,
    }
    return {"type": "actions", "elements": [*map(_build_button_element, visible_buttons), menu]}


def _build_label(text: str) -> Block:
    return {"type": "plain_text", "text": text[:_MAX_BUTTON_LABEL_LENGTH], "emoji": False}


def _build_button_element(button: Button) -> Block:
    value_field: Block = {"value": button.value[:_MAX_BUTTON_VALUE_LENGTH]} if button.value else {}
    return {
        "type": "button",
        "action_id": button.action,
        "text": _build_label(button.label),
        **value_field,
        **({"style": "primary"} if button.primary else {}),
        **({"url": button.url} if button.url else {}),
    }
