"""Reads the syntax of HCL, YAML, JSON and TOML, and chooses the readers of a file."""

from __future__ import annotations

import json
import re
import tomllib
from collections.abc import Callable
from functools import partial
from posixpath import splitext
from typing import TYPE_CHECKING

import yaml

from interlock.core.formats.documents import MAX_NESTING_DEPTH, BoundedLoader
from interlock.core.hcl.parser import parse_hcl
from interlock.core.redaction.syntax.model import Syntax, SyntaxReader, is_hidden_with_code
from interlock.core.redaction.syntax.template_code import read_around_actions, read_template_syntax

if TYPE_CHECKING:
    from tree_sitter import Node

_TEMPLATE_SUFFIXES = (".tpl", ".gotmpl", ".tmpl", ".j2")
_YAML_SUFFIXES = (".yaml", ".yml")
_HEREDOC_START = "text = <<END_OF_TEMPLATE\n"
_HEREDOC_END = "\nEND_OF_TEMPLATE\n"
_HCL_QUOTES = ("quoted_template_start", "quoted_template_end")
_KEY_PATTERN = re.compile(r"""(["']?)[A-Za-z_][\w./-]{0,60}\1""")
_ASSIGNMENT_PATTERN = re.compile(r" {0,40}[:=]")
_YAML_COMMENT_PATTERN = re.compile(r"#[^\n]*")
_YAML_BLOCK_HEADER_PATTERN = re.compile(r"[|>][-+]?[1-9]?[-+]?(?: +#)?")
_DATA_TOKEN_PATTERN = re.compile(
    r'(?P<long_string>"""(?:[^"\\]|\\.|"(?!""))*+"{3,5}'
    r"|'''(?:[^']|'(?!''))*+'{3,5})"
    r"""|(?P<string>"(?:[^"\\]|\\.)*+"|'[^']*+')|(?P<comment>#[^\n]*+)|(?P<word>[^\s"'#\[\]{}:,=]++)|\S""",
    re.DOTALL,
)


def select_syntax_readers(path: str) -> list[SyntaxReader]:
    """A template is read as code, and as the language that it writes."""
    stem, suffix = splitext(path)
    is_template = suffix in _TEMPLATE_SUFFIXES or "/templates/" in f"/{path}"
    readers: list[SyntaxReader] = []
    if suffix in (".tftpl", ".tpl"):
        readers.append(_read_hcl_template_syntax)
    if suffix in _TEMPLATE_SUFFIXES:
        suffix = splitext(stem)[1]
    read_language = _READERS_BY_SUFFIX.get(suffix)
    if read_language is _read_hcl_syntax and path.endswith(suffix):
        return [read_language]
    if is_template or suffix in _YAML_SUFFIXES:
        readers.append(partial(read_template_syntax, is_template=is_template))
    if read_language and is_template:
        read_language = partial(read_around_actions, read_language)
    if read_language:
        readers.append(read_language)
    return readers


def _read_hcl_syntax(text: str, hidden: bytearray) -> Syntax | None:
    root = parse_hcl(text)
    if root is None:
        return None
    syntax = Syntax()
    pending_nodes = [root]
    while pending_nodes:
        node = pending_nodes.pop()
        start, end = node.byte_range
        is_hidden = start < end and hidden.find(0, start, end) < 0
        if node.type == "template_literal" or (is_hidden and node.type == "template_interpolation"):
            continue
        if (is_hidden and node.type == "expression") or (
            node.type == "numeric_lit" and any(hidden[start:end])
        ):
            syntax.bare_values.append((start, end))
        elif node.child_count:
            pending_nodes += reversed(node.children)
        else:
            _add_hcl_token(syntax, text, hidden, node)
    return syntax


def _add_hcl_token(syntax: Syntax, text: str, hidden: bytearray, node: Node) -> None:
    start, end = node.byte_range
    if node.type == "comment" and text.startswith("/*", start):
        syntax.add_delimiters(start, end, 2)
    elif node.type == "comment":
        syntax.spans.append((start, start + len("#" if text[start] == "#" else "//")))
    elif node.type == "identifier":
        if is_hidden_with_code(text, hidden, start, end):
            syntax.spans.append((start, end))
    elif node.type in _HCL_QUOTES:
        syntax.spans.append((start, end))
    elif start < end and node.type != "numeric_lit":
        syntax.add_token(start, end, node.type)


def _read_hcl_template_syntax(text: str, hidden: bytearray) -> Syntax | None:
    """A file of `templatefile` has the syntax of a heredoc."""
    offset = len(_HEREDOC_START)
    padded_hidden = bytearray(offset) + hidden + bytearray(len(_HEREDOC_END))
    syntax = _read_hcl_syntax(_HEREDOC_START + text + _HEREDOC_END, padded_hidden)
    if syntax is None:
        return None
    spans = [
        (start - offset, end - offset) for start, end in syntax.spans if offset <= start < offset + len(text)
    ]
    bare_values = [(start - offset, end - offset) for start, end in syntax.bare_values]
    return Syntax(spans=spans, labels=syntax.labels, bare_values=bare_values)


def _read_yaml_syntax(text: str, hidden: bytearray) -> Syntax | None:
    """Equal tokens give equal documents, so the scanner is enough. It expands no alias."""
    syntax = Syntax()
    spans_by_anchor: dict[str, tuple[int, int]] = {}
    position = 0
    depth = 0
    try:
        for token in yaml.scan(text, BoundedLoader):
            start, end = _locate_token(token)
            comments = _YAML_COMMENT_PATTERN.finditer(text, position, start)
            syntax.spans += [(comment.start(), comment.start() + 1) for comment in comments]
            position = max(position, end)
            depth += isinstance(token, yaml.FlowSequenceStartToken | yaml.FlowMappingStartToken)
            depth -= isinstance(token, yaml.FlowSequenceEndToken | yaml.FlowMappingEndToken)
            if depth > MAX_NESTING_DEPTH:  # the scanner would take quadratic time
                return None
            _add_yaml_token(syntax, text, token)
            if isinstance(token, yaml.AnchorToken):
                spans_by_anchor[token.value] = (start, end)
            elif isinstance(token, yaml.AliasToken) and token.value in spans_by_anchor:
                _link_yaml_alias(syntax, text, hidden, [spans_by_anchor[token.value], (start, end)])
            elif isinstance(token, yaml.ScalarToken) and _is_swallowed_key(text, hidden, start, end):
                syntax.spans.append((start, end))
    except yaml.YAMLError:
        return None
    return syntax


def _locate_token(token: yaml.Token) -> tuple[int, int]:
    assert token.start_mark and token.end_mark
    return token.start_mark.index, token.end_mark.index


def _add_yaml_token(syntax: Syntax, text: str, token: yaml.Token) -> None:
    start, end = _locate_token(token)
    # The name of a tag, an anchor or an alias may be a password that lacks its quotes.
    if isinstance(token, yaml.TagToken):
        if text.startswith((' "', " '", " |", " >", " [", " {"), end):
            syntax.spans.append((start, end))
        return
    syntax.labels.append(type(token).__name__)
    if isinstance(token, yaml.AnchorToken | yaml.AliasToken):
        syntax.spans.append((start, start + 1))
        if text.startswith(" ", end):
            syntax.spans.append((end, end + 1))
    elif not isinstance(token, yaml.ScalarToken):
        syntax.spans.append((start, end))
    elif token.style in ('"', "'"):
        syntax.add_delimiters(start, end)
    elif header := _YAML_BLOCK_HEADER_PATTERN.match(text, start):
        syntax.spans.append(header.span())


def _link_yaml_alias(syntax: Syntax, text: str, hidden: bytearray, spans: list[tuple[int, int]]) -> None:
    """The name of an anchor is no secret if one of its two places shows it, or hides it only by accident."""
    syntax.labels.append("linked")
    if any(
        not any(hidden[start:end]) or is_hidden_with_code(text, hidden, start, end) for start, end in spans
    ):
        syntax.spans += spans


def _is_swallowed_key(text: str, hidden: bytearray, start: int, end: int) -> bool:
    """Return whether a match ran on into the name of another entry."""
    if not any(hidden[start:end]) or not _KEY_PATTERN.fullmatch(text, start, end):
        return False
    return bool(_ASSIGNMENT_PATTERN.match(text, end)) and is_hidden_with_code(text, hidden, start, end)


def _read_data_syntax(parse: Callable[[str], object], text: str, hidden: bytearray) -> Syntax | None:
    """Read JSON or TOML. Their parsers give no positions, but the tokens of a valid text are simple."""
    try:
        parse(text)
    except ValueError, RecursionError:
        return None
    syntax = Syntax()
    for token in _DATA_TOKEN_PATTERN.finditer(text):
        start, end = token.span()
        if _is_swallowed_key(text, hidden, start, end):
            syntax.spans.append((start, end))
        elif token["long_string"]:
            syntax.add_delimiters(start, end, 3)
        elif token["string"]:
            syntax.add_delimiters(start, end)
        elif token["comment"]:
            syntax.spans.append((start, start + 1))
        elif not token["word"]:
            syntax.add_token(start, end, token[0])
        elif any(hidden[start:end]):
            syntax.bare_values.append((start, end))
    return syntax


_READERS_BY_SUFFIX: dict[str, SyntaxReader] = {
    **dict.fromkeys((".tf", ".tofu", ".tfvars", ".hcl"), _read_hcl_syntax),
    **dict.fromkeys(_YAML_SUFFIXES, _read_yaml_syntax),
    ".json": partial(_read_data_syntax, json.loads),
    ".toml": partial(_read_data_syntax, tomllib.loads),
}
