"""Finds the dead links of a page: links to missing files and to missing headings.

A link may name the published page: `failover.html` finds `failover.html.md.erb`.
"""

from __future__ import annotations

import os.path
import re
from collections.abc import Iterator, Mapping, Sequence
from pathlib import Path
from urllib.parse import unquote

from interlock.core.text.linear_regex import compile_linear
from interlock.index.splitting.markdown import list_code_fences
from interlock.tools.knowledge.runbook_lint.model import LintFinding, RunbookPage

_INLINE_CODE_PATTERN = compile_linear(r"```+.+?```+|``.+?``|`[^`]*`")
_INLINE_LINK_PATTERN = compile_linear(
    r"(?:^|[^\\])\[(?:[^\[\]]|\[[^\]]*\])*\]\(\s*<?([^()\s<>]*(?:\([^()\s]*\)[^()\s<>]*)*)>?(?:\s+[\"'(][^)]*)?\s*\)"
)
_REFERENCE_LINK_PATTERN = re.compile(r"^ {0,3}\[(?!\^)[^\]]+\]:\s*<?(\S+?)>?(?:\s|$)")
_URL_SCHEME_PATTERN = re.compile(r"[a-z][a-z0-9+.-]*:", re.IGNORECASE)
_EXPLICIT_ANCHOR_PATTERN = compile_linear(r"<[a-z]+[^>]*\b(?:id|name)=[\"']([^\"']+)[\"']|\{#([\w-]+)\}", ignore_case=True)  # fmt: skip
_SITE_LINK_PREFIXES = ("{{", "{%", "/")
_FOLDER_PAGE_STEMS = ("readme", "index", "_index")


def map_pages_by_address(pages: Sequence[RunbookPage]) -> dict[str, RunbookPage]:
    """Map to each page its full path, and the paths under which a site publishes it."""
    pages_by_address = {}
    for page in pages:
        parent = (page.folder / page.path).parent
        if page.stem.casefold() in _FOLDER_PAGE_STEMS:
            pages_by_address[str(parent)] = page
        for name in (page.stem, f"{page.stem}.html"):
            pages_by_address[str(parent / name)] = page
    return pages_by_address | {os.path.normpath(page.folder / page.path): page for page in pages}


def find_dead_links(
    page: RunbookPage, pages: Mapping[str, RunbookPage], files: frozenset[str]
) -> Iterator[LintFinding]:
    """Yield a finding for each relative link to a missing file or heading.

    `pages` comes from `map_pages_by_address`. `files` holds the full paths of all files.
    """
    if not page.is_markdown:
        return
    for line, target in iter_markdown_links(page.lines):
        if _is_uncheckable_link(target):
            continue
        address, _, anchor = unquote(target).partition("#")
        path = address.partition("?")[0]
        full_path = os.path.normpath(page.folder / Path(page.path).parent / path)
        target_page = pages.get(full_path) if path else page
        if target_page is None and Path(page.path).name.startswith("index.html."):
            # A site may serve this page at `/folder`, without a slash. Its links then start one level higher.
            target_page = pages.get(os.path.normpath(page.folder / Path(page.path).parent.parent / path))
        if target_page is None:
            if full_path not in files and not any(file.startswith(f"{full_path}/") for file in files):
                yield LintFinding(page.path, line, "link", f"the link to {target} leads to no file")
        elif anchor and target_page.is_markdown and anchor.casefold() not in list_page_anchors(target_page):
            yield LintFinding(page.path, line, "link", f"{target_page.path} has no heading #{anchor}")


def count_uncheckable_links(pages: Sequence[RunbookPage]) -> int:
    """Count the links that cannot be checked without the network or the site on which the pages are
    published.
    """
    return sum(
        _is_uncheckable_link(target) for page in pages for _, target in iter_markdown_links(page.lines)
    )


def _is_uncheckable_link(target: str) -> bool:
    return bool(_URL_SCHEME_PATTERN.match(target)) or target.startswith(_SITE_LINK_PREFIXES)


def iter_markdown_links(lines: Sequence[str]) -> Iterator[tuple[int, str]]:
    """Yield the line number and target of each link. Links inside code are skipped."""
    fenced_lines = {number for numbers, _ in list_code_fences(lines) for number in numbers}
    for line_number, line in enumerate(lines, start=1):
        if line_number in fenced_lines:
            continue
        line_without_code = _INLINE_CODE_PATTERN.sub("", line)
        for target in (
            *(link[1] for link in _INLINE_LINK_PATTERN.finditer(line_without_code)),
            *_REFERENCE_LINK_PATTERN.findall(line_without_code),
        ):
            if target:
                yield line_number, target


def list_page_anchors(page: RunbookPage) -> set[str]:
    """Return the anchors that a link to this page may use.

    These are the heading slugs that common renderers generate, and anchors that were set by hand.
    """
    slugs: set[str] = set()
    slug_counts: dict[str, int] = {}
    for heading in page.headings:
        slug = re.sub(r"[^\w\- ]", "", heading.casefold()).replace(" ", "-")
        repeat_count = slug_counts.get(slug, 0)
        slug_counts[slug] = repeat_count + 1
        slugs.add(re.sub(r"\W+", "-", heading.casefold().replace("'", "-39-")).strip("-"))  # Redcarpet
        slugs |= {f"{slug}-{repeat_count}" if repeat_count else slug, re.sub(r"-{2,}", "-", slug).strip("-")}
    anchor_matches = _EXPLICIT_ANCHOR_PATTERN.finditer("\n".join(page.lines))
    return slugs | {(anchor_match[1] or anchor_match[2]).casefold() for anchor_match in anchor_matches}
