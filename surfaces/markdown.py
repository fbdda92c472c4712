"""Parses a language model's Markdown into styled paragraphs, code and tables, for surfaces that do not render
HTML.

Guarantee: the result holds only text and styles. HTML stays plain text, a link becomes its label and its
address as text, and invisible characters are replaced by their names.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import dataclass, replace
from typing import TYPE_CHECKING

from interlock.agent.answers.parts import Code, Table
from interlock.core.text.invisible_chars import escape_invisible_chars

if TYPE_CHECKING:
    from markdown_it import MarkdownIt
    from markdown_it.rules_block import StateBlock
    from markdown_it.rules_inline import StateInline
    from markdown_it.tree import SyntaxTreeNode

_UNCLOSED_CITATION_PATTERN = re.compile(r"\[[E\d, ]*$")
_CODE_FENCE_PATTERN = re.compile(r"^[ \t]*(?:```|~~~)", re.MULTILINE)


@dataclass(frozen=True)
class Span:
    """A run of text in one style."""

    text: str
    bold: bool = False
    italic: bool = False
    code: bool = False


@dataclass(frozen=True)
class Paragraph:
    """A paragraph, a heading (all bold), or the first paragraph of a list item.

    `depth` is the number of enclosing lists. `number` is 0 for a bullet, the item's number in an ordered
    list, and None if the paragraph does not start a list item.
    """

    spans: tuple[Span, ...]
    depth: int = 0
    number: int | None = None
    is_quote: bool = False


Element = Paragraph | Code | Table
_LITERAL_MARK_PATTERN = re.compile(r"__++|(?<=/)\*(?!\*)|\*(?=/|\.\w)|(?<=\w)\*(?=\w)")


def build_markdown_parser() -> MarkdownIt:
    """Return a new parser of the Markdown that all surfaces show: CommonMark with tables and without HTML."""
    from interlock.core.formats.markdown_parser import build_commonmark_parser

    # A line such as `[ERROR]: timeout` would vanish as the definition of a link.
    parser = build_commonmark_parser(allows_html=False).enable("table").disable("reference")
    parser.block.ruler.at("table", _parse_whole_table, {"alt": ["paragraph"]})
    parser.inline.ruler.before("emphasis", "literal_mark", _parse_literal_mark)
    return parser


def _parse_literal_mark(state: StateInline, is_trial: bool) -> bool:
    """Keep the marks in `__init__.py` and `/var/*/x/*.log`, which CommonMark would take for emphasis."""
    mark = _LITERAL_MARK_PATTERN.match(state.src, state.pos, state.posMax)
    if mark:
        state.pending += "" if is_trial else mark[0]
        state.pos = mark.end()
    return bool(mark)


def _parse_whole_table(state: StateBlock, start_line: int, end_line: int, is_trial: bool) -> bool:
    """Parse a table, unless a row has surplus cells. The parser would drop those, so the rows stay text."""
    from markdown_it.rules_block import table

    token_count = len(state.tokens)
    is_table = table(state, start_line, end_line, is_trial)
    if is_trial or not is_table:
        return is_table
    rows = (
        state.src[state.bMarks[line] + state.tShift[line] : state.eMarks[line]]
        for line in range(start_line, state.line)
    )
    cells = (token.content for token in state.tokens[token_count:])
    if sum(map(str.isalnum, "".join(rows))) == sum(map(str.isalnum, "".join(cells))):
        return True
    del state.tokens[token_count:]
    state.line = start_line
    return False


def parse_markdown(text: str) -> list[Element]:
    """Parse Markdown into its paragraphs, code blocks and tables, in order."""
    from markdown_it.tree import SyntaxTreeNode

    return list(_iter_block_elements(SyntaxTreeNode(build_markdown_parser().parse(text)), Paragraph(())))


def close_unfinished_markdown(draft: str) -> str:
    """Repair unfinished Markdown so that it renders without stray markup.

    Open bold text and inline code are closed. A table header with no further rows and an unclosed citation
    such as `[E1` are dropped. Text that ends inside a code fence is returned unchanged.
    """
    if len(_CODE_FENCE_PATTERN.findall(draft)) % 2:
        return draft
    earlier_blocks, separator, last_block = draft.rstrip().rpartition("\n\n")
    lines = last_block.split("\n")
    if lines[-1].lstrip().startswith("|") and sum(line.lstrip().startswith("|") for line in lines) == 1:
        lines.pop()
    last_block = _UNCLOSED_CITATION_PATTERN.sub("", "\n".join(lines)).rstrip()
    if not _CODE_FENCE_PATTERN.search(last_block):
        if last_block.count("`") % 2:
            last_block += "`"
        if re.sub(r"`[^`]*`", "", last_block).count("**") % 2:
            last_block += "**"
    return earlier_blocks + separator + last_block


def _iter_block_elements(parent: SyntaxTreeNode, template: Paragraph) -> Iterator[Element]:
    """Yield the elements inside `parent`.

    `template` gives their paragraphs the list depth, item number and quote flag.
    """
    for node in parent.children:
        match node.type:
            case "paragraph" | "heading":
                spans = tuple(_iter_styled_spans(node, Span("", bold=node.type == "heading")))
                yield replace(template, spans=spans)
            case "fence" | "code_block":
                yield Code(
                    text=escape_invisible_chars(node.content.removesuffix("\n")), language=node.info.strip()
                )
            case "table":
                header, *rows = (
                    _read_table_row_cells(row) for section in node.children for row in section.children
                )
                yield Table(columns=header, rows=tuple(rows))
            case "blockquote":
                yield from _iter_block_elements(node, replace(template, is_quote=True))
            case "bullet_list" | "ordered_list":
                first_number = int(node.attrs.get("start", 1))
                for index, item in enumerate(node.children):
                    number = first_number + index if node.type == "ordered_list" else 0
                    item_template = replace(template, depth=template.depth + 1, number=number)
                    if node.type == "ordered_list" and not number:  # Slack's lists begin at 1.
                        yield replace(template, spans=(Span("0."),), number=None)
                    yield from _iter_block_elements(item, item_template)
        template = replace(template, number=None)


def _read_table_row_cells(row: SyntaxTreeNode) -> tuple[str, ...]:
    return tuple("".join(span.text for span in _iter_styled_spans(cell, Span(""))) for cell in row.children)


def get_hidden_address(node: SyntaxTreeNode) -> str:
    """Return the address behind the label of a link or an image, or ''."""
    if node.type not in ("link", "image") or node.markup == "autolink":
        return ""
    return str(node.attrs.get("href") or node.attrs.get("src", ""))


def _iter_styled_spans(parent: SyntaxTreeNode, style: Span) -> Iterator[Span]:
    for node in parent.children:
        if node.type in ("softbreak", "hardbreak"):
            yield replace(style, text="\n")
        elif node.children:
            inner_style = replace(
                style, bold=style.bold or node.type == "strong", italic=style.italic or node.type == "em"
            )
            yield from _iter_styled_spans(node, inner_style)
            if address := get_hidden_address(node):
                yield replace(style, text=escape_invisible_chars(f" ({address})"))
        elif node.type != "inline" and not node.is_nested and node.content:
            yield replace(style, text=escape_invisible_chars(node.content), code=node.type == "code_inline")
