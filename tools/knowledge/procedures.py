"""Turns a runbook hit into the procedure that a model, an MCP client and the fixed report all receive.

Guarantee: the text says which lines of how many it shows, so a part never looks like a whole page.

A short page is returned whole. Of a longer one come the matching section with its subsections, the
introductions and warnings above it, and an outline. A warning is known by its markup: a block quote, an
admonition, or a paragraph that starts with a bold or upper-case label.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.core.text.repeated_paths import drop_repeated_paths
from interlock.core.text.truncation import DEFAULT_MAX_RESULT_BYTES
from interlock.core.text.wording import format_name_list, truncate_words_with_ellipsis
from interlock.tools.knowledge.included_files import IncludeResolver
from interlock.tools.knowledge.page import build_line_fields
from interlock.tools.knowledge.pages import build_hit_excerpt, format_numbered_lines, get_excerpt_path

if TYPE_CHECKING:
    from interlock.index.chunks import Chunk
    from interlock.index.procedures import Procedure
    from interlock.index.search import Hit

MAX_PROCEDURE_BYTES = 8_000
"""With its notes, a procedure of this size fits the smallest result of an MCP client."""
_MAX_TEXT_BYTES = 40_000
"""Room for two procedures, further hits, outlines and included files."""
_BYTES_PER_OUTLINE_ENTRY = 250
_MAX_TITLE_CHARS = 70
_MAX_LISTED = 8
_MAX_QUERY_CHARS = 2_000


def build_procedure_excerpt(
    hit: Hit,
    chunks: Sequence[Chunk],
    resolver: IncludeResolver,
    *,
    repository: str,
    query: str,
    max_bytes: int,
) -> dict[str, JsonValue]:
    """Return the excerpt of a hit's procedure. `earlier` has excerpts of the warnings and headings above it."""
    from interlock.index.procedures import join_page_chunks, select_procedure
    from interlock.index.splitting.markup import parse_page_markup

    lines = join_page_chunks(chunks)
    markup = parse_page_markup(hit.path, lines)
    match = range(hit.start_line, hit.end_line + 1)
    procedure = select_procedure(hit.path, lines, markup, match=match, max_bytes=max_bytes)
    section = procedure.cut_section
    hit_fields: dict[str, JsonValue] = {**build_hit_excerpt(hit), "repository": repository}
    page_fields = {name: hit_fields[name] for name in ("path", "folder", "repository")}
    page_fields["url"] = hit.meta.url
    earlier_excerpts: list[JsonValue] = [
        resolver.add_includes(page_fields | build_line_fields(lines, numbers, markup.live_texts))
        for numbers in procedure.earlier_ranges
    ]
    return {
        **resolver.add_includes(hit_fields | build_line_fields(lines, procedure.lines, markup.live_texts)),
        "earlier": earlier_excerpts,
        "line_count": len(lines),
        "match_start": hit.start_line,
        "match_end": hit.end_line,
        "cut_section": {"start": section.start, "end": section[-1]} if section else None,
        "omitted_warnings": [f"{block.start}-{block[-1]}" for block in procedure.omitted_warnings],
        "outline": [*_format_outline(procedure, max_bytes // _BYTES_PER_OUTLINE_ENTRY)],
        "missing_words": [*_list_missing_words(query, "\n".join([hit.path, *lines]))],
    }


def iter_procedure_lines(excerpt: JsonView) -> Iterator[str]:
    """Yield a procedure as `path:LINE text`, between notes in brackets."""
    yield describe_extent(excerpt)
    if excerpt.get_int("anchored_to"):
        yield f"[the link points to lines {excerpt.get_int('match_start')}-{excerpt.get_int('anchored_to')}]"
    if missing_words := format_missing_words(excerpt):
        yield f"[this page does not mention {missing_words}]"
    if omitted_warnings := excerpt.get_string_list("omitted_warnings"):
        places = format_name_list(omitted_warnings, _MAX_LISTED)
        yield f"[earlier introductions or warnings are left out at lines {places}]"
    yield from format_numbered_lines(excerpt)
    if outline := excerpt.get_string_list("outline"):
        yield f"[outline, by lines: {'; '.join(outline)}]"


def format_missing_words(excerpt: JsonView) -> str:
    return format_name_list([f"“{word}”" for word in excerpt.get_string_list("missing_words")], _MAX_LISTED)


def compute_page_text_limit(text: str) -> int:
    """Return a size limit that ignores repeated paths, because no model receives them."""
    short_text = "\n".join(drop_repeated_paths(text.split("\n")))
    if len(short_text.encode()) > _MAX_TEXT_BYTES:
        return DEFAULT_MAX_RESULT_BYTES
    return len(text.encode())


def is_part_of_page(excerpt: JsonView) -> bool:
    line_count = excerpt.get_int("line_count")
    return line_count is not None and (excerpt.get_int("start"), excerpt.get_int("end")) != (1, line_count)


def describe_extent(excerpt: JsonView) -> str:
    parts = [*excerpt.get_children("earlier"), excerpt]
    ranges = ", ".join(f"{part.get_int('start')}-{part.get_int('end')}" for part in parts)
    line_count = excerpt.get_int("line_count")
    extent = f"{get_excerpt_path(excerpt)}, lines {ranges} of {line_count}"
    if not is_part_of_page(excerpt):
        return f"[the whole page {extent}]"
    return f"[only a part of {extent}; steps and warnings may be in the rest]"


def _format_outline(procedure: Procedure, max_entries: int) -> list[str]:
    """List the headings that are nearest to the procedure, and count the others."""
    sections = sorted(procedure.sections, key=lambda section: abs(section.lines.start - procedure.lines.stop))
    entries = []
    for section in sorted(sections[:max_entries], key=lambda section: section.lines.start):
        title = truncate_words_with_ellipsis(section.titles[-1], _MAX_TITLE_CHARS)
        entries.append(f"{section.lines.start}-{section.lines[-1]} {title}")
    if omitted_count := len(sections) - len(entries):
        entries.append(f"{omitted_count} more")
    return entries


def _list_missing_words(query: str, page_text: str) -> list[str]:
    """Return the query's words, apart from links and stop words, that the page has in no form."""
    from interlock.index.links.address import iter_links_in_query
    from interlock.index.ranking import terms

    query = query[:_MAX_QUERY_CHARS]
    for mention in reversed(list(iter_links_in_query(query))):
        query = query[: mention.start] + query[mention.end :]
    page_terms = set(terms.extract_search_terms(page_text))
    missing_terms = set(terms.extract_query_terms(query)) - page_terms
    return [
        word
        for word in dict.fromkeys(terms.split_raw_words(query))
        if len(word) > 1
        and missing_terms.intersection(terms.extract_word_stems(word))
        and terms.squash_to_lowercase_alphanumeric(word) not in page_terms
    ]
