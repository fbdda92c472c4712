"""Finds the code in Markdown, and removes code that must not be shown."""

from __future__ import annotations

import re
from dataclasses import dataclass
from typing import Literal

from interlock.agent.llm.commands.effects.judge import judge_code
from interlock.agent.llm.commands.effects.model import Effect

_CODE_SPAN_PATTERN = re.compile(r"(?<!`)(`{1,3})([^`\n]+)\1(?!`)")
_FENCE_PATTERN = re.compile(r"`{3,}|~{3,}")
_BARE_COMMAND_PATTERN = re.compile(
    r"^[ \t]*(?:[-*] |\d+\. )?(?:\$ )?([a-z][\w-]* [^`\n]*[^`\n.:,\]])$", re.MULTILINE
)


@dataclass(frozen=True)
class Snippet:
    """A piece of code and its place in the text. A `line` is a line of prose that may be a command."""

    start: int
    end: int
    code: str
    form: Literal["fence", "indented", "span", "line"]
    language: str = ""
    is_closed: bool = True

    @property
    def is_block(self) -> bool:
        return self.form in ("fence", "indented")


def find_snippets(markdown: str) -> list[Snippet]:
    """Return the code of a text in order. The place of a block includes its fences and indentation."""
    snippets = []
    position = 0
    for block in _find_blocks(markdown):
        snippets += [*_find_inline_code(markdown, position, block.start), block]
        position = block.end
    return snippets + _find_inline_code(markdown, position, len(markdown))


def close_open_fences(markdown: str) -> str:
    """Close each fence that was left open, so that text which is added after it does not become code."""
    for block in reversed(_find_blocks(markdown)):
        fence = _FENCE_PATTERN.search(markdown, block.start, block.end)
        if block.form != "fence" or block.is_closed or fence is None:
            continue
        margin = re.sub(r"[^>\s]", " ", markdown[block.start : fence.start()])
        text_before = markdown[: block.end].removesuffix("\n")
        markdown = f"{text_before}\n{margin}{fence[0]}{markdown[len(text_before) :]}"
    return markdown


def drop_unfinished_code(markdown: str) -> str:
    """Remove the code at the end of a text that was cut. Half a command can select more than the whole."""
    for snippet in find_snippets(markdown)[-1:]:
        is_code = snippet.form != "line" or judge_code(snippet.code)
        if is_code and not snippet.is_closed and not markdown[snippet.end :].strip():
            return markdown[: snippet.start].rstrip()
        if snippet.form == "fence" and not markdown[snippet.end :].strip():
            return markdown
    if markdown.rstrip().rpartition("\n")[2].count("`") % 2:
        return markdown.rpartition("`")[0].rstrip()
    return markdown


def truncate_before_first_change(draft: str) -> str:
    """Return a draft up to its first command that does more than read, which has no warning or context yet."""
    if "`" not in draft and "~~~" not in draft:
        return draft
    draft = drop_unfinished_code(draft)
    for snippet in find_snippets(draft):
        if any(judgement.effect > Effect.READS for judgement in judge_code(snippet.code, snippet.language)):
            return draft[: snippet.start]
    return draft


def _find_inline_code(markdown: str, start: int, end: int) -> list[Snippet]:
    spans = [
        Snippet(*match.span(), match[2], "span")
        for match in _CODE_SPAN_PATTERN.finditer(markdown, start, end)
    ]
    lines = [
        Snippet(*match.span(1), match[1], "line", is_closed=False)
        for match in _BARE_COMMAND_PATTERN.finditer(markdown, start, end)
    ]
    return sorted([*spans, *lines], key=lambda snippet: snippet.start)


def _find_blocks(markdown: str) -> list[Snippet]:
    if not any(marker in markdown for marker in ("```", "~~~", "    ", "\t")):
        return []
    from interlock.core.formats.markdown_parser import build_commonmark_parser

    line_starts = [0, *(match.end() for match in re.finditer(r"\r\n?|\n", markdown)), len(markdown)]
    blocks = []
    for token in build_commonmark_parser(allows_html=False).disable("inline").parse(markdown):
        if token.map and token.type in ("fence", "code_block"):
            first_line, end_line = token.map
            block = Snippet(
                start=line_starts[first_line],
                end=line_starts[end_line],
                code=token.content,
                form="fence" if token.type == "fence" else "indented",
                language=token.info.strip().partition(" ")[0],
                is_closed=end_line - first_line
                == len(token.content.encode(errors="replace").splitlines()) + 2,
            )
            blocks.append(block)
    return blocks
