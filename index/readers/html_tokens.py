"""Splits HTML into text and tags in linear time.

The standard library's parser takes quadratic time on unclosed comments and tags.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from html import unescape
from typing import NamedTuple

_HIDDEN_TAGS = (
    "script|style|template|noscript|svg|title|xml|ac:parameter|ac:task-id|ac:task-uuid|ac:placeholder"
)
_ATTRIBUTES = r"""(?:[^>=]++|=\s*+(?:"[^"]*+"|'[^']*+')?+)*+"""
_TOKEN_PATTERN = re.compile(
    r"<!--(?:-?>|.*?(?:--!?>|\Z))"
    r"|<!\[CDATA\[(?P<cdata>.*?)(?:\]\]>|\Z)"
    rf"|<(?P<hidden>{_HIDDEN_TAGS})(?=[\s>]){_ATTRIBUTES}(?<!/)>(?P<content>.*?)(?:</(?P=hidden)[^>]*+>?|\Z)"
    rf"|<(?P<slash>/?)(?P<name>[a-z][a-z0-9:-]*+)(?P<attributes>{_ATTRIBUTES})>?"
    r"|<[!?][^>]*+>?"
    r"|(?P<text>[^<]++|<)",
    re.IGNORECASE | re.DOTALL | re.ASCII,
)
_ATTRIBUTE_PATTERN = re.compile(r"""([\w:-]++)(?:\s*+=\s*+(?:"([^"]*+)"|'([^']*+)'|(\S*+)))?""")
_CONDITIONAL_RULES_PATTERN = re.compile(r"@media[^{]*+(?:\{(?:[^{}]++|\{[^{}]*+\}?)*+\}?)?")
_CLASS_SELECTOR_PATTERN = re.compile(r"\w*+\.[\w-]++")
_OVERLONG_REFERENCE_PATTERN = re.compile(r"&#\d{100,};?")


class Tag(NamedTuple):
    """An opening or closing tag. Names are in lower case."""

    name: str
    attributes: dict[str, str]
    is_closing: bool = False


def iter_html_tokens(html: str) -> Iterator[tuple[int, Tag | str]]:
    """Yield each tag and each decoded text with its line, counted from 0. Skip comments and scripts."""
    line = 0
    for match in _TOKEN_PATTERN.finditer(html):
        if match["name"]:
            attributes = {
                name.lower(): _decode_references("".join(values))
                for name, *values in _ATTRIBUTE_PATTERN.findall(match["attributes"])
            }
            yield line, Tag(match["name"].lower(), attributes, is_closing=bool(match["slash"]))
        elif text := match["cdata"] or _decode_references(match["text"] or ""):
            yield line, text
        line += match[0].count("\n")


def find_class_selectors(html: str, declaration: str) -> set[str]:
    """Return the selectors `.class` and `tag.class` whose rules in the page have a declaration, without spaces."""
    if declaration not in html.replace(" ", ""):
        return set()
    selectors: set[str] = set()
    for match in _TOKEN_PATTERN.finditer(html):
        if (match["hidden"] or "").lower() != "style":
            continue
        for rule in _CONDITIONAL_RULES_PATTERN.sub("", match["content"]).split("}"):
            prelude, _, declarations = rule.rpartition("{")
            if declaration in declarations.replace(" ", ""):
                selectors.update(map(str.strip, re.split(r"[,;]|\*/|<!--", prelude)))
    return set(filter(_CLASS_SELECTOR_PATTERN.fullmatch, selectors))


def _decode_references(text: str) -> str:
    # `unescape` raises an error for a number with thousands of digits.
    return unescape(_OVERLONG_REFERENCE_PATTERN.sub("\ufffd", text))
