"""Exports an answer as Markdown for a ticket or a chat thread.

Untrusted text in it cannot mention people, and can link only to allowed hosts.
"""

from __future__ import annotations

import re

from interlock.agent.answers.parts import Code, render_part_markdown
from interlock.core.clock import format_time
from interlock.core.redaction.markdown_safety import sanitize_markdown
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.surfaces.answers import format_evidence_reference
from interlock.surfaces.http.pages.chat.answer import TurnView
from interlock.surfaces.result_tables import render_table_lines

_SECTION_TITLE_PATTERN = re.compile(r"^([A-Z][\w ]{2,30}):$", re.MULTILINE)


def render_turn_as_markdown(turn_view: TurnView) -> str:
    """Render the question, answer, evidence and limits of a turn as Markdown."""
    answer = turn_view.answer
    evidence_lines = [f"- {format_evidence_reference(cited_evidence)}" for cited_evidence in answer.evidence]
    limit_lines = [f"- {limit}" for limit in answer.limits]
    parts = (
        f"**{turn_view.question}**",
        _SECTION_TITLE_PATTERN.sub(r"**\1**\n", answer.answer) if answer.is_built_in else answer.answer,
        *(render_part_markdown(Code(text="\n".join(render_table_lines(table)))) for table in answer.tables),
        "\n".join(["**Evidence**\n", *evidence_lines]) if evidence_lines else "",
        "\n".join(["**Not looked at, or not in full**\n", *limit_lines]) if limit_lines else "",
        f"Answered by Interlock, as of {format_time(turn_view.now)}.",
    )
    return (
        sanitize_markdown(
            escape_invisible_chars("\n\n".join(part for part in parts if part)), turn_view.hosts
        )
        + "\n"
    )
