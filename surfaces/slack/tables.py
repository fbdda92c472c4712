"""Adds the query results of an answer to its message. Their files travel with it, so they get the same readers."""

from __future__ import annotations

from collections.abc import Mapping

from pydantic import JsonValue

from interlock.agent.answers.answer import Answer
from interlock.agent.answers.tables import ResultTable
from interlock.agent.answers.turns import Turn
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.surfaces import result_tables
from interlock.surfaces.slack.blocks import build_preformatted_block, build_text_block, insert_before_buttons
from interlock.surfaces.slack.charts import build_chart_blocks
from interlock.surfaces.slack.rich_text import MAX_MESSAGE_SIZE, Block, measure_blocks

FILES_KEY = "files"
"""Holds the files of a message. `SlackPoster` takes them out and uploads them."""
_MAX_MESSAGE_BLOCKS = 45
"""Slack takes 50 blocks. The rest is for a heading, a chart and a note."""
_CLOSING_SIZE = 1_000
_MAX_REMARK_LENGTH = 300


def add_result_tables(content: Mapping[str, JsonValue], answer: Answer, turn: Turn) -> dict[str, JsonValue]:
    """A table that is cut, or for which the message has no room, comes as a file."""
    files: list[JsonValue] = []
    for index, table in enumerate(answer.tables):
        message_blocks = content["blocks"]
        assert isinstance(message_blocks, list)
        free_characters = MAX_MESSAGE_SIZE - measure_blocks(message_blocks) - _CLOSING_SIZE
        blocks, is_cut = _build_table_blocks(table, free_characters // (len(answer.tables) - index))
        has_room = len(message_blocks) + len(blocks) <= _MAX_MESSAGE_BLOCKS
        if has_room:
            content = insert_before_buttons(content, blocks)
        evidence = answer.find_evidence(table.display_id)
        if evidence and (table.wants_csv or is_cut or not has_room):
            name = result_tables.format_csv_name(turn, table)
            path = result_tables.format_csv_path(turn, evidence.ref)
            files.append({"name": name, "path": path, "text": result_tables.render_csv(table)})
    return {**content, FILES_KEY: files} if files else dict(content)


def _build_table_blocks(table: ResultTable, max_characters: int) -> tuple[list[Block], bool]:
    """Return the blocks that fit, and whether they leave something out."""
    remarks = [table.reads, *(f"⚠ {caution}" for caution in table.cautions)]
    remark_text = "\n".join(shorten_with_ellipsis(remark, _MAX_REMARK_LENGTH) for remark in remarks)
    if table.chart:
        blocks = [build_text_block(remark_text), *build_chart_blocks(table.chart)]
        if measure_blocks(blocks) <= max_characters:
            return blocks, False
    for row_count in (result_tables.MAX_SHOWN_ROWS, 10, 5, 1):
        heading = (
            f"{result_tables.format_table_heading(table, row_count)} [{table.display_id}]. {remark_text}"
        )
        row_text = "\n".join(result_tables.render_aligned_rows(table, row_count))
        if len(escape_invisible_chars(heading + row_text)) <= max_characters:
            blocks = [build_text_block(heading), build_preformatted_block(row_text, max_characters)]
            return blocks, result_tables.is_table_cut(table, row_count)
    return [], True
