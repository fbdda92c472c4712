"""Shows the draft of an answer. The message has its beginning, and buttons open the preview and the patch."""

from __future__ import annotations

from collections.abc import Sequence

from pydantic import JsonValue

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.draft_position import split_text_at_draft
from interlock.agent.answers.drafts import AnswerDraft
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces.slack.blocks import (
    MAX_DETAIL_CHARACTERS,
    Button,
    build_markdown_message,
    build_preformatted_block,
    build_text_block,
    build_text_message,
)
from interlock.surfaces.slack.charts import build_chart_blocks
from interlock.surfaces.slack.notes import build_note_blocks
from interlock.surfaces.slack.rich_text import Block, build_markdown_blocks, measure_blocks

_MAX_BLOCK_CHARACTERS = 1_000
_LONG_PATCH_NOTICE = (
    "The patch does not fit into a message. Ask in the browser or a terminal, or split the change."
)


def build_model_answer_message(
    answer: Answer,
    summary: str,
    buttons: Sequence[Button],
    *,
    reference: str,
    above: str = "",
    below: str = "",
) -> dict[str, JsonValue]:
    """Build the message for a language model's text, with its draft after the first sentence."""
    lead, remainder = split_text_at_draft(answer)
    draft_blocks = _build_draft_blocks(answer.draft) if answer.draft else []
    closing_blocks = [
        *(build_chart_blocks(answer.charts[0]) if answer.charts else []),
        *(build_note_blocks(answer.note) if answer.note else []),
    ]
    content = build_markdown_message(
        f"{lead}\n\n{remainder}",
        summary,
        buttons,
        above=above,
        below=below,
        reference=reference,
        reserved_size=measure_blocks([*draft_blocks, *closing_blocks]),
    )
    blocks = content["blocks"]
    assert isinstance(blocks, list)
    position = bool(above) + len(build_markdown_blocks(lead)[0]) if draft_blocks else 0
    return {**content, "blocks": [*blocks[:position], *draft_blocks, *blocks[position:]]}


def build_rest_message(answer: Answer, start: int) -> dict[str, JsonValue] | None:
    """Build the message that continues a long text at its element `start`. Return None if there is none."""
    blocks, _ = build_markdown_blocks("\n\n".join(split_text_at_draft(answer)), start)
    return {**build_text_message("The answer goes on."), "blocks": [*blocks]} if blocks else None


def _build_draft_blocks(draft: AnswerDraft) -> list[Block]:
    preview = draft.preview
    blocks = [build_text_block(draft.heading, bold=True)]
    if diff := "\n".join(draft.iter_diff_lines()):
        blocks.append(build_preformatted_block(diff, _MAX_BLOCK_CHARACTERS))
    remarks = [f"⚠ {text}" for text in preview.warning_texts]
    remarks += [f"⚠ {finding.format_line()}" for finding in draft.checks.findings]
    remarks += [*draft.notes, *(f"Not previewed: {gap}" for gap in preview.gaps)]
    remarks += [f"Not checked: {gap}" for gap in draft.checks.gaps]
    remarks += [f"Query run: {outcome}" for outcome in draft.checks.query_runs]
    if preview.environments:
        remarks.insert(0, f"Environments: {', '.join(preview.environments)}")
    if remarks:
        blocks.append(build_text_block(shorten_with_ellipsis("\n".join(remarks), _MAX_BLOCK_CHARACTERS)))
    effects = "\n".join("\n  ".join([heading, *lines]) for heading, lines in preview.group_effects())
    if effects:
        blocks.append(build_preformatted_block(effects, _MAX_BLOCK_CHARACTERS))
    return blocks


def format_draft_patch(draft: AnswerDraft) -> str:
    """Return the whole patch or none of it. Its last line keeps trailing blank lines from being trimmed."""
    text = draft.patch_refusal or f"{draft.patch}# save this as a file, and run: git apply FILE"
    return text if len(text) <= MAX_DETAIL_CHARACTERS else _LONG_PATCH_NOTICE
