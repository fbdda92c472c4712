"""Builds Markdown parsers. Import this module where a text is parsed, because the library loads slowly.

Threads must not share a parser: it publishes its tables of rules before it has filled them.
"""

from __future__ import annotations

from markdown_it import MarkdownIt


def build_commonmark_parser(*, allows_html: bool) -> MarkdownIt:
    return MarkdownIt("commonmark", {"html": allows_html})


# All parsers share the tables that escape links, and those are filled in the same way. An import runs in one thread.
build_commonmark_parser(allows_html=False).parse("<https://example.com/%20>")
