"""Reassembles the lines that an answer quotes from a file: a runbook's steps and commands, or an excerpt of code."""

from __future__ import annotations

import re
from collections.abc import Iterator, Mapping, Sequence
from itertools import groupby

from interlock.core.text.linear_regex import contains_whole_name
from interlock.surfaces.http.evidence_links import iter_code_links
from interlock.surfaces.http.pages.chat.answer import strip_citations
from interlock.surfaces.http.pages.chat.answer_plots import render_external_links
from interlock.surfaces.http.pages.chat.answer_text import CITATION_PATTERN, AnswerTextRenderer
from interlock.surfaces.http.pages.chat.prose import render_inline_markdown, select_warning_class
from interlock.surfaces.http.pages.html import Child, Html, join_html, render_tag
from interlock.surfaces.serve_settings import LinkSettings

_QUOTED_LINE_PATTERN = re.compile(r"(?P<path>\S+):(?P<number>\d+) [\"“](?P<text>.*)[\"”]", re.DOTALL)
_COMMAND_PATTERN = re.compile(
    r"(?:\$ |(?:argocd|aws|az|curl|docker|flux|gcloud|git|helm|istioctl|journalctl|kubectl|oc|psql|sudo|systemctl|terraform) )"
)
_VARIABLE_PATTERN = re.compile(r"\$([A-Z_]+)\b|\$\{([A-Z_]+)\}")
_LIST_ITEM_PATTERN = re.compile(r"(?:[-*]|\d+\.) ")


def render_runbook_excerpt(
    lines: Sequence[str], renderer: AnswerTextRenderer, variables: Mapping[str, str] | None = None
) -> Html | None:
    """Render the quoted lines under a title for each runbook page.

    Shell variables in commands are replaced by their value in `variables`. Return None if any line is not a
    quotation from a page.
    """
    parts: list[Html] = []
    if lines and (warning_class := select_warning_class(lines[0])):
        parts.append(
            render_tag("blockquote", render_inline_markdown(lines[0], renderer), class_=warning_class)
        )
        lines = lines[1:]
    if (rows := _parse_quoted_lines(lines)) is None:
        return None
    citations = [match.group() for line in lines for match in CITATION_PATTERN.finditer(line)]
    for index, (path, page_rows) in enumerate(groupby(rows, key=lambda row: row[0])):
        citation = citations[0] if citations and not index else ""
        parts += [
            render_tag("p", renderer.render_text(f"{path}{citation}"), class_="page"),
            *_render_runbook_blocks([row[1:] for row in page_rows], renderer, variables or {}),
        ]
    return render_tag("div", *parts, class_="runbook")


def render_code_excerpt(
    lines: Sequence[str],
    claims: Sequence[str],
    renderer: AnswerTextRenderer,
    changed_values: Sequence[str],
    links: LinkSettings,
) -> Html | None:
    """Render quoted lines of one file with their numbers, and highlight those that have a changed value.

    A section omits a line that an earlier section quotes, so such lines are taken from `claims`. Return None if the
    lines are not quotations from one file.
    """
    rows = _parse_quoted_lines(lines)
    if not rows or len({path for path, _, _ in rows}) > 1:
        return None
    path, previous_number, elements = rows[0][0], rows[0][1] - 1, []
    claimed_rows = (row for claim in claims for row in _parse_quoted_lines([claim]) or ())
    rows = sorted(
        {*rows, *(row for row in claimed_rows if row[0] == path and rows[0][1] < row[1] <= rows[-1][1] + 1)}
    )
    marked_numbers = [
        number
        for _, number, text in rows
        if any(contains_whole_name(text, value) for value in changed_values)
    ]
    for _, number, text in rows:
        if number > previous_number + 1:
            elements.append(render_tag("span", "…", class_="gap"))
        tag, previous_number = "mark" if number in marked_numbers else "span", number
        elements.append(render_tag(tag, render_tag("i", str(number)), render_tag("span", text)))
    citation = next((match.group() for match in CITATION_PATTERN.finditer(lines[0])), "")
    return render_tag(
        "div",
        render_tag("p", renderer.render_text(f"{path}{citation}"), class_="soft"),
        render_tag("pre", *elements, class_="lines"),
        render_external_links(iter_code_links(links, path, [*marked_numbers, rows[0][1]][0])),
        class_="code",
    )


def _parse_quoted_lines(lines: Sequence[str]) -> list[tuple[str, int, str]] | None:
    matches = [_QUOTED_LINE_PATTERN.fullmatch(strip_citations(line)) for line in lines]
    if not all(matches):
        return None
    return [(match["path"], int(match["number"]), match["text"]) for match in matches if match]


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
