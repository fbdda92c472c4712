"""Presents a runbook of any format as Markdown lines, each of which still cites its original text."""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import replace
from itertools import groupby

from interlock.agent.investigation.search import FileLine
from interlock.agent.report.runbook_tabs import convert_tabs_to_sections
from interlock.tools.knowledge.page import strip_cited_commit

_FENCE = "```"
_PROSE_SUFFIXES = (".erb", ".inc")


def convert_lines_to_markdown(lines: Sequence[FileLine], page_path: str) -> tuple[FileLine, ...]:
    """Convert headings, code blocks and numbered steps, and put included code between fences."""
    texts = [line.text for line in lines]
    if strip_cited_commit(page_path).endswith((".adoc", ".asciidoc")):
        texts = list(_convert_asciidoc(texts))
    elif strip_cited_commit(page_path).endswith(".rst"):
        texts = _convert_rst(texts)
    elif any(line.path != page_path for line in lines):
        texts = [text.replace("--8<--", "") for text in texts]
    converted_lines = [
        replace(line, text=text, original_text=line.original_text or line.text)
        for line, text in zip(lines, texts, strict=True)
    ]
    return tuple(convert_tabs_to_sections(_fence_included_code(converted_lines, page_path)))


def _convert_asciidoc(texts: Sequence[str]) -> Iterator[str]:
    open_delimiter = ""
    language = ""
    for text in map(str.rstrip, texts):
        if open_delimiter:
            if text == open_delimiter:
                open_delimiter = ""
            yield text if open_delimiter else _FENCE
        elif match := re.fullmatch(r"(-{4,}|\.{4,}|```)(\w*)", text):
            open_delimiter = match[1]
            yield _FENCE + (match[2] or language)
            language = ""
        elif match := re.match(r"\[source,? *(\w*)|(?:\+|={4,})$|//|:[\w-]+:(?: |$)", text):
            language = match[1] or ""
            yield ""
        elif match := re.match("=+(?= )", text):
            yield "#" * match.end() + text[match.end() :]
        else:
            yield re.sub(r"^\.+ ", "1. ", text)


def _convert_rst(texts: Sequence[str]) -> list[str]:
    from interlock.index.splitting.rst import iter_section_titles

    converted_texts = [re.sub(r"^#\. ", "1. ", text) for text in texts]
    depths: dict[str, int] = {}
    for number, style, title in iter_section_titles(texts):
        depth = depths.setdefault(style, len(depths) + 1)
        title_lines = [""] * (len(style) + 1)
        title_lines[-2] = f"{'#' * depth} {title}"
        converted_texts[number - 1 : number + len(style)] = title_lines
    return converted_texts


def _fence_included_code(lines: Sequence[FileLine], page_path: str) -> Iterator[FileLine]:
    from interlock.index.formats import select_kind_and_splitter

    fence_count = 0
    for path, group in groupby(lines, key=lambda line: line.path):
        file_lines = list(group)
        name = strip_cited_commit(path)
        is_code = select_kind_and_splitter(name)[0] == "iac" and not name.endswith(_PROSE_SUFFIXES)
        if is_code and path != page_path and fence_count % 2 == 0:
            file_lines = [
                replace(file_lines[0], text=_FENCE),
                *file_lines,
                replace(file_lines[-1], text=_FENCE),
            ]
        fence_count += sum(line.text.lstrip().startswith((_FENCE, "~~~")) for line in file_lines)
        yield from file_lines
