"""Lays out a language model's Markdown as lines for a terminal or a pipe.

Code is never wrapped or indented, so that it can be copied unchanged.
"""

from __future__ import annotations

import re

from rich.console import Console
from rich.text import Text

from interlock.agent.answers.answer import CAUTION_PREFIX, DANGER_PREFIX, UNVERIFIED_PREFIX
from interlock.agent.answers.parts import Code, Table, align_rows
from interlock.agent.llm.commands.effects.judge import judge_code
from interlock.agent.llm.commands.effects.model import Effect
from interlock.surfaces.markdown import Element, Paragraph, parse_markdown

_CITATION_PATTERN = r"\[E\d+(?:, ?E\d+)*\]"
_MAX_WIDTH = 110
"""Longer lines are hard to read on a wide screen."""


def render_terminal_markdown(markdown: str, *, width: int = 0, styled: bool = False) -> list[str]:
    """Render Markdown as terminal lines.

    Paragraphs are wrapped at `width`, capped at `_MAX_WIDTH`, or not at all if it is 0. `styled` adds ANSI
    styles.
    """
    console = Console(color_system="standard" if styled else None, force_terminal=styled, no_color=False)
    lines: list[Text] = []
    previous: Element | None = None
    for element in parse_markdown(markdown):
        if previous is not None and not (_is_list_item(previous) and _is_list_item(element)):
            lines.append(Text())
        lines += _render_markdown_element(element, console, min(width, _MAX_WIDTH))
        previous = element
    return [_format_ansi_line(line, console) if styled else line.plain for line in lines]


def _is_list_item(element: Element) -> bool:
    return isinstance(element, Paragraph) and element.number is not None


def _render_markdown_element(element: Element, console: Console, width: int) -> list[Text]:
    if isinstance(element, Code):
        judgements = judge_code(element.text, element.language)
        colour = "red" if any(judgement.effect is Effect.DESTROYS for judgement in judgements) else "green"
        return [Text(line, style=colour) for line in element.text.split("\n")]
    if isinstance(element, Table):
        header, *rows = align_rows([element.columns, *element.rows])
        return [Text(header, style="bold"), *(_highlight_citations_and_warnings(Text(row)) for row in rows)]
    text = Text()
    for span in element.spans:
        styles = {"bold": span.bold, "italic": span.italic, "green": span.code}
        text.append(span.text, style=" ".join(name for name, is_set in styles.items() if is_set))
    first_prefix, continuation_prefix = _build_line_prefixes(element)
    text_width = max(width - len(first_prefix), 10)
    lines = (
        _highlight_citations_and_warnings(text).wrap(console, text_width, overflow="fold")
        if width
        else _highlight_citations_and_warnings(text).split()
    )
    for line in lines:
        line.rstrip()
    return [Text(continuation_prefix if index else first_prefix) + line for index, line in enumerate(lines)]


def _build_line_prefixes(paragraph: Paragraph) -> tuple[str, str]:
    """Return the prefix of a paragraph's first line and the prefix of its other lines."""
    margin = "│ " if paragraph.is_quote else ""
    if paragraph.number is None:
        return (margin + "  " * paragraph.depth,) * 2
    marker = f"{paragraph.number}. " if paragraph.number else "• "
    margin += "  " * (paragraph.depth - 1)
    return margin + marker, margin + " " * len(marker)


def _highlight_citations_and_warnings(text: Text) -> Text:
    text.highlight_regex(_CITATION_PATTERN, "not bold cyan")
    text.highlight_regex(re.escape(UNVERIFIED_PREFIX.rstrip()), "bold yellow")
    text.highlight_words([CAUTION_PREFIX], "bold yellow")
    text.highlight_words([DANGER_PREFIX], "bold red")
    return text


def _format_ansi_line(line: Text, console: Console) -> str:
    return "".join(
        segment.style.render(segment.text) if segment.style else segment.text
        for segment in (Text() + line).render(console)
    )
