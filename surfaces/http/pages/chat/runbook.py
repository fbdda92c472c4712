"""Renders the lines that an answer quotes from a file: a runbook's steps and commands, or an excerpt of code."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from interlock.agent.answers.finding import QuotedLine
from interlock.core.text.linear_regex import contains_whole_name
from interlock.surfaces.http.evidence_links import iter_code_links
from interlock.surfaces.http.pages.chat.answer_plots import render_external_links
from interlock.surfaces.http.pages.chat.answer_text import AnswerTextRenderer
from interlock.surfaces.http.pages.chat.prose import render_inline_markdown, select_warning_class
from interlock.surfaces.http.pages.html import Child, Html, join_html, render_tag
from interlock.surfaces.serve_settings import LinkSettings

_COMMAND_PATTERN = re.compile(
    r"(?:\$ |(?:argocd|aws|az|curl|docker|flux|gcloud|git|helm|istioctl|journalctl|kubectl|oc|psql|sudo|systemctl|terraform) )"
)
_VARIABLE_PATTERN = re.compile(r"\$([A-Z_]+)\b|\$\{([A-Z_]+)\}")
_LIST_ITEM_PATTERN = re.compile(r"(?:[-*]|\d+\.) ")


def render_runbook_excerpt(
    lines: Sequence[QuotedLine],
    renderer: AnswerTextRenderer,
    variables: Mapping[str, str],
    first_sentence: str = "",
) -> Html:
    """Render the lines under a title for each page, after the section's first sentence if that is a warning.

    Shell variables in commands are replaced by their value in `variables`.
    """
    parts: list[Html] = []
    if warning_class := select_warning_class(first_sentence):
        parts.append(
            render_tag("blockquote", render_inline_markdown(first_sentence, renderer), class_=warning_class)
        )
    for index, (path, page_lines) in enumerate(groupby(lines, key=lambda line: line.path)):
        title = path if index else f"{path} [{lines[0].evidence}]"
        parts.append(render_tag("p", renderer.render_text(title), class_="page"))
        numbered_texts = [(line.number, line.text.strip()) for line in page_lines]
        parts += _render_runbook_blocks(numbered_texts, renderer, variables)
    return render_tag("div", *parts, class_="runbook")


def render_code_excerpt(
    lines: Sequence[QuotedLine],
    renderer: AnswerTextRenderer,
    changed_values: Sequence[str],
    links: LinkSettings,
) -> Html:
    """Render lines of one file with their numbers, and highlight those that have a changed value."""
    first_line = lines[0]
    marked_numbers = [
        line.number
        for line in lines
        if any(contains_whole_name(line.text, value) for value in changed_values)
    ]
    elements = []
    previous_number = first_line.number
    for line in lines:
        if line.number > previous_number + 1:
            elements.append(render_tag("span", "…", class_="gap"))
        tag = "mark" if line.number in marked_numbers else "span"
        elements.append(render_tag(tag, render_tag("i", str(line.number)), render_tag("span", line.text)))
        previous_number = line.number
    linked_number = min(marked_numbers, default=first_line.number)
    return render_tag(
        "div",
        render_tag("p", renderer.render_text(f"{first_line.path} [{first_line.evidence}]"), class_="soft"),
        render_tag("pre", *elements, class_="lines"),
        render_external_links(iter_code_links(links, first_line.path, linked_number)),
        class_="code",
    )


def _fill_variables(command: str, variables: Mapping[str, str]) -> Html:
    parts: list[Child] = []
    position = 0
    for match in _VARIABLE_PATTERN.finditer(command):
        if value := variables.get(match[1] or match[2]):
            parts += [command[position : match.start()], render_tag("var", value, title=match[0])]
            position = match.end()
    return join_html([*parts, command[position:]])


def _render_runbook_blocks(
    lines: Sequence[tuple[int, str]], renderer: AnswerTextRenderer, variables: Mapping[str, str]
) -> Iterator[Html]:
    """Yield headings, commands and paragraphs. Consecutive lines of prose are joined into one paragraph."""
    text, previous_number = "", 0
    for number, line in lines:
        starts_block = (
            line.startswith("#")
            or _COMMAND_PATTERN.match(line)
            or _LIST_ITEM_PATTERN.match(line)
            or number != previous_number + 1
        )
        if text and starts_block:
            yield _render_runbook_block(text, renderer, variables)
            text = ""
        text = text.removesuffix("\\").rstrip()
        text = f"{text} {line}".strip()
        previous_number = number
        if line.startswith("#") or (_COMMAND_PATTERN.match(text) and not line.endswith("\\")):
            yield _render_runbook_block(text, renderer, variables)
            text = ""
    if text:
        yield _render_runbook_block(text, renderer, variables)


def _render_runbook_block(text: str, renderer: AnswerTextRenderer, variables: Mapping[str, str]) -> Html:
    if text.startswith("#"):
        return render_tag("p", render_tag("b", render_inline_markdown(text.lstrip("# "), renderer)))
    return (
        render_tag("pre", _fill_variables(text, variables), tabindex="0")
        if _COMMAND_PATTERN.match(text)
        else render_tag("p", render_inline_markdown(text, renderer))
    )
