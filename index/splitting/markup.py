"""Finds the blocks of a page that matter to a procedure: lists, code, tables, warnings and withdrawn text.

Only syntax decides, never wording. A `range` holds line numbers, which start at 1.
"""

from __future__ import annotations

import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field
from itertools import groupby, pairwise
from typing import TYPE_CHECKING

if TYPE_CHECKING:
    from markdown_it.token import Token

from interlock.index.splitting.delimited import find_header_line

_CLOSERS_BY_OPENER = {
    "<!--": "-->",
    "{/*": "*/}",
    "<%#": "%>",
    "~~": "~~",
    "<del>": "</del>",
    "<s>": "</s>",
    "<strike>": "</strike>",
    "[.line-through]#": "#",
    "[line-through]#": "#",
}
_SPAN_START_PATTERN = re.compile(
    r"(?P<literal>\\.|``[^\n]{1,500}?``|`[^`\n]{1,500}`|~{3,}|~~\s)|"
    + "|".join(map(re.escape, _CLOSERS_BY_OPENER))
)
_STRUCK_CODE_LINE_PATTERN = re.compile(r"(?:(?:-|\d+[.)]) )?~~(?=[^\s~^])(?:(?!~~).)++~~")
"""Converted documents mark withdrawn lines also within code and indented text."""
_ONLY_MARKERS_PATTERN = re.compile(r"[\W_]*+(?:\d+[.)])?[\W_]*+")
_LIST_ITEM_PATTERN = re.compile(r"(?:[-+]|\*+|\.|\.{3,}|#\.|\d+[.)]) ")
_LABEL_PATTERN = re.compile(r"[A-Z]{3,}[:!]|[*_]{2}[^*_]{1,30}(?:[:!][*_]{2}|[*_]{2}[:!]?(?:\s|$))|⚠")
_INDENTED_ADMONITION_PATTERN = re.compile(r'!!! |\?\?\?\+? |===[!+]{0,2} "')
_FENCED_ADMONITION_PATTERN = re.compile(r"(:{3,}) ?[\w{]|\{\{[<%] ?(\w+)|<([A-Z]\w+|aside|blockquote)[ >]")
_RST_DIRECTIVE_PATTERN = re.compile(r"\.\. +([\w:-]+?) ?::(?: |$)")
_RST_COMMENT_PATTERN = re.compile(r"\.\.(?: +[^\s_\[|]|$)")
_RST_ADMONITIONS = ("admonition", "attention", "caution", "danger", "error", "important", "note", "warning")
_RST_CODE_DIRECTIVES = ("code", "code-block", "sourcecode", "parsed-literal", "prompt")
_RST_TABLE_BORDER_PATTERN = re.compile(r"\+=[=+]+|=+(?: +=+)+")
_ASCIIDOC_DELIMITER_PATTERN = re.compile(r"([-./=_*+])\1{3,}|\|={3,}|```(?=\w*$)")
_MAX_ADMONITION_LINES = 60


@dataclass
class PageMarkup:
    """`live_texts` has, for each line with commented or struck-out text, what remains of it."""

    lists: list[range] = field(default_factory=list)
    code_blocks: list[range] = field(default_factory=list)
    warnings: list[range] = field(default_factory=list)
    headers_by_table: dict[range, range] = field(default_factory=dict)
    live_texts: dict[int, str] = field(default_factory=dict)

    def collect_code_lines(self) -> set[int]:
        return {number for block in self.code_blocks for number in block}

    def withdraw_lines(self, numbers: range) -> None:
        self.live_texts.update(dict.fromkeys(numbers, ""))


def parse_page_markup(path: str, lines: Sequence[str]) -> PageMarkup:
    """Parse a page by its suffix. Plain text and converted files are read as Markdown."""
    if path.lower().endswith(".rst"):
        markup = _parse_rst(lines)
    elif path.lower().endswith((".adoc", ".asciidoc")):
        markup = _parse_asciidoc(lines)
    elif path.lower().endswith((".csv", ".tsv")):
        markup = PageMarkup(
            headers_by_table={range(1, len(lines) + 1): range(1, find_header_line(lines) + 1)}
        )
    else:
        markup = _parse_markdown(lines)
    code_lines = markup.collect_code_lines()
    for paragraph in iter_paragraphs(lines):
        if paragraph.start not in code_lines and _LABEL_PATTERN.match(lines[paragraph.start - 1].lstrip()):
            markup.warnings.append(paragraph)
    markup.warnings = _merge_overlapping_blocks(markup.warnings)
    return markup


def _merge_overlapping_blocks(blocks: Sequence[range]) -> list[range]:
    merged_blocks: list[range] = []
    for block in sorted(blocks, key=lambda block: block.start):
        if merged_blocks and block.start < merged_blocks[-1].stop:
            merged_blocks[-1] = range(merged_blocks[-1].start, max(block.stop, merged_blocks[-1].stop))
        else:
            merged_blocks.append(block)
    return merged_blocks


def iter_paragraphs(lines: Sequence[str]) -> Iterator[range]:
    """Yield each run of lines that are not blank."""
    start = 1
    for has_text, group in groupby(lines, key=lambda line: bool(line.strip())):
        stop = start + len(list(group))
        if has_text:
            yield range(start, stop)
        start = stop


def _parse_markdown(lines: Sequence[str]) -> PageMarkup:
    from interlock.core.formats.markdown_parser import build_commonmark_parser

    parser = build_commonmark_parser(allows_html=True).enable("table").disable("inline")
    tokens = parser.parse("\n".join(lines).replace("\r", " "))
    fenced_lines = {
        index + 1 for token in tokens if token.type == "fence" and token.map for index in range(*token.map)
    }
    markup = PageMarkup(warnings=list(_iter_site_admonitions(lines, fenced_lines)))
    admonition_lines = {number for block in markup.warnings for number in block}
    blocks = [
        (token, range(token.map[0] + 1, token.map[1] + 1))
        for token in tokens
        if token.map and token.type != "inline"
    ]
    for token, block in blocks:
        # CommonMark takes the indented text of an admonition for code.
        if token.type != "code_block" or block.start not in admonition_lines:
            _add_markdown_block(markup, token, block)
    _withdraw_spans(lines, markup)
    for number in markup.collect_code_lines():
        if _STRUCK_CODE_LINE_PATTERN.fullmatch(lines[number - 1].strip()):
            markup.live_texts[number] = ""
    # Markdown cannot strike out a code block, so a command goes with its step.
    for (_, step), (token, block) in pairwise(blocks):
        is_command_of_step = token.type in ("fence", "code_block") and token.level > 0
        is_struck = "~~" in lines[step.start - 1]
        if is_command_of_step and is_struck and all(markup.live_texts.get(number) == "" for number in step):
            markup.withdraw_lines(block)
    return markup


def _add_markdown_block(markup: PageMarkup, token: Token, block: range) -> None:
    myst_directive = token.info.partition("}")[0].lstrip("{")
    if token.type == "blockquote_open" or myst_directive in _RST_ADMONITIONS:
        markup.warnings.append(block)
    elif token.type == "html_block" and token.content.startswith("<!--") and "-->" not in token.content:
        markup.withdraw_lines(block)
    elif token.type in ("fence", "code_block"):
        markup.code_blocks.append(block)
    elif token.type == "table_open":
        markup.headers_by_table[block] = block[:2]
    elif token.type in ("ordered_list_open", "bullet_list_open"):
        markup.lists.append(block)


def _iter_site_admonitions(lines: Sequence[str], code_lines: set[int]) -> Iterator[range]:
    """Yield the blocks that MkDocs, Docusaurus, Hugo and MDX set apart."""
    for number, line in enumerate(lines, 1):
        if number in code_lines:
            continue
        if _INDENTED_ADMONITION_PATTERN.match(line.lstrip()):
            yield _find_indented_block(lines, number)
        elif opening := _FENCED_ADMONITION_PATTERN.match(line.lstrip()):
            closer = opening[1] or f"/{opening[2] or opening[3]}"
            texts = [line.lstrip()[opening.end() :], *lines[number : number + _MAX_ADMONITION_LINES]]
            line_count = next((count for count, text in enumerate(texts, 1) if closer in text), 1)
            yield range(number, number + line_count)


def _withdraw_spans(lines: Sequence[str], markup: PageMarkup) -> None:
    """Record the comments and struck-out text outside code."""
    code_lines = markup.collect_code_lines()
    prose_lines = ["" if number in code_lines else line.rstrip() for number, line in enumerate(lines, 1)]
    prose = "\n".join(prose_lines)
    parts = []
    position = 0
    for start, stop in _iter_withdrawn_spans(prose):
        # Each line of the span keeps a NUL as its mark.
        parts += [prose[position:start], "\0\n" * prose.count("\n", start, stop), "\0"]
        position = stop
    parts.append(prose[position:])
    for number, text in enumerate("".join(parts).split("\n"), 1):
        if "\0" in text:
            live_text = "" if _ONLY_MARKERS_PATTERN.fullmatch(text) else text.replace("\0", "")
            markup.live_texts.setdefault(number, live_text)


def _iter_withdrawn_spans(prose: str) -> Iterator[tuple[int, int]]:
    position = 0
    absent_closers = set()
    while opening := _SPAN_START_PATTERN.search(prose, position):
        start, position = opening.span()
        closer = _CLOSERS_BY_OPENER.get(opening[0])
        if closer is None or closer in absent_closers:
            continue
        closer_position = prose.find(closer, position)
        if closer_position < 0:
            absent_closers.add(closer)
            continue
        if closer.startswith("</"):
            # An earlier tag without an end is a placeholder, as in `--since <s>`.
            start = prose.rindex(opening[0], start, closer_position)
        if closer == "~~":
            struck_text = prose[position:closer_position]
            later_lines = struck_text.split("\n")[1:]
            if struck_text[-1:].isspace() or any(_starts_block(line) for line in later_lines):
                continue
        position = closer_position + len(closer)
        yield start, position


def _starts_block(line: str) -> bool:
    return not line or bool(_LIST_ITEM_PATTERN.match(line.lstrip()))


def _find_indented_block(lines: Sequence[str], start: int, marker_width: int = 0) -> range:
    """Return a line with the more deeply indented lines below it."""
    indent = _measure_indent(lines[start - 1]) + marker_width
    end = start
    for number in range(start + 1, len(lines) + 1):
        if lines[number - 1].strip():
            if _measure_indent(lines[number - 1]) <= indent:
                break
            end = number
    return range(start, end + 1)


def _measure_indent(line: str) -> int:
    expanded_line = line.expandtabs()
    return len(expanded_line) - len(expanded_line.lstrip())


def _parse_rst(lines: Sequence[str]) -> PageMarkup:
    markup = PageMarkup(lists=_find_lists(lines))
    next_number = 1
    for number, text in enumerate(map(str.strip, lines), 1):
        if number < next_number or not (text.startswith("..") or text.endswith("::")):
            continue
        marker = _LIST_ITEM_PATTERN.match(text)
        block = _find_indented_block(lines, number, marker.end() if marker else 0)
        directive = _RST_DIRECTIVE_PATTERN.match(text)
        name = directive[1].lower() if directive else ""
        if name in _RST_ADMONITIONS:
            markup.warnings.append(block)
        elif name in ("list-table", "csv-table"):
            row_starts = [row for row in block if lines[row - 1].lstrip().startswith("* -")]
            markup.headers_by_table[block] = range(number, row_starts[1]) if row_starts[1:] else block[:4]
        elif name in _RST_CODE_DIRECTIVES or not text.startswith(".."):
            markup.code_blocks.append(block)
            next_number = block.stop
        elif text == ".." and not "".join(lines[number : number + 1]).strip():
            continue  # An empty comment before a blank line only separates two blocks.
        elif not directive and _RST_COMMENT_PATTERN.match(text):
            markup.withdraw_lines(block)
            next_number = block.stop
    for paragraph in iter_paragraphs(lines):
        borders = (
            row for row in paragraph[1:] if _RST_TABLE_BORDER_PATTERN.fullmatch(lines[row - 1].strip())
        )
        if border := next(borders, None):
            markup.headers_by_table[paragraph] = range(paragraph.start, border + 1)
    return markup


def _parse_asciidoc(lines: Sequence[str]) -> PageMarkup:
    markup = PageMarkup(lists=_find_lists(lines))
    texts = [line.rstrip() for line in lines]
    starts_by_delimiter: dict[str, int] = {}
    verbatim_delimiter = ""
    for number, text in enumerate(texts, 1):
        if verbatim_delimiter and text != verbatim_delimiter:
            continue
        verbatim_delimiter = ""
        delimiter = _ASCIIDOC_DELIMITER_PATTERN.match(text)
        if start := starts_by_delimiter.pop(text, None):
            _add_asciidoc_block(markup, text, range(start, number + 1))
        elif delimiter and delimiter[0] in (text, "```"):
            starts_by_delimiter[delimiter[0]] = number
            if text[0] in "-./+`":
                verbatim_delimiter = delimiter[0]
        elif text.startswith("//"):
            markup.live_texts[number] = ""
    for paragraph in iter_paragraphs(lines):
        if re.fullmatch(r"\[[A-Z]+\]", texts[paragraph.start - 1]):
            markup.warnings.append(paragraph)
    _withdraw_spans(lines, markup)
    return markup


def _add_asciidoc_block(markup: PageMarkup, delimiter: str, block: range) -> None:
    if delimiter[0] == "/":
        markup.withdraw_lines(block)
    elif delimiter[0] == "|":
        markup.headers_by_table[block] = block[:3]
    elif delimiter[0] in "=_*":
        markup.warnings.append(block)
    else:
        markup.code_blocks.append(block)


def _find_lists(lines: Sequence[str]) -> list[range]:
    """Join each list item with the items and indented paragraphs that follow it."""
    lists: list[range] = []
    is_in_list = False
    for paragraph in iter_paragraphs(lines):
        text = lines[paragraph.start - 1]
        is_item = bool(_LIST_ITEM_PATTERN.match(text))
        if is_in_list and (is_item or text[0].isspace()):
            lists[-1] = range(lists[-1].start, paragraph.stop)
            continue
        is_in_list = is_item
        if is_item:
            lists.append(paragraph)
    return lists
