"""Turns knowledge search hits into tool results. Every line of a file excerpt is shown as `path:LINE text`."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from posixpath import join
from typing import TYPE_CHECKING

from pydantic import JsonValue

from interlock.core.errors import BadInput, NotServed
from interlock.core.evidence.model import FileLocator, QueryLocator
from interlock.core.formats.json_view import JsonView, view_json
from interlock.tools.knowledge.included_files import IncludeResolver
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.page import build_section_url, format_cited_path
from interlock.tools.tool import Context, Result

if TYPE_CHECKING:
    from interlock.index.chunks import ContentKind
    from interlock.index.search import Hit

MAX_EXCERPT_LINES = 60
"""Maximum number of lines shown for one hit. The rest of a longer page can be read with runbook_read."""
_MAX_FILE_WARNINGS = 3
OVERFETCH_FACTOR = 4
"""Factor by which more hits are fetched when some hits may be moved to the front."""


def require_knowledge_base(context: Context) -> KnowledgeBase:
    """Return the knowledge base of a tool context.

    Raises NotServed if no knowledge is configured.
    """
    library = context.get_backend(KnowledgeBase)
    if library is None:
        raise NotServed(
            "no knowledge is configured", hint="name folders under `knowledge` or with --knowledge"
        )
    return library


def search_knowledge_pages(
    context: Context,
    query: str,
    limit: int,
    kind: ContentKind,
    result_label: str,
    is_preferred: Callable[[Hit], bool] | None = None,
) -> Result:
    """Search the knowledge base and return the hits as a tool result.

    Hits that `is_preferred` accepts come first, even before hits with a better score. Raises BadInput if the
    query is empty.
    """
    if not query.strip():
        raise BadInput(
            "the search query is empty", hint="search for an alert's name or for words of a symptom"
        )
    library = require_knowledge_base(context)
    results = library.results(query, limit if is_preferred is None else limit * OVERFETCH_FACTOR, kind)
    hits = list(results.hits)
    if is_preferred is not None:
        hits = sorted(hits, key=lambda hit: not is_preferred(hit))[:limit]
    resolver = IncludeResolver(library)
    excerpts: list[JsonValue] = [
        resolver.add_includes(
            {**build_hit_excerpt(hit, query), "repository": library.get_path_prefix(hit.meta.folder)}
        )
        for hit in hits
    ]
    locators = tuple(iter_excerpt_locators(library, list(map(view_json, excerpts))))
    data: dict[str, JsonValue] = {"about": f"{result_label} for {query}", "pieces": excerpts}
    return Result(
        kind="document",
        subject="",
        data={**data, "link_missed": True} if results.is_linked_runbook_missing else data,
        locators=locators or (QueryLocator(system="knowledge", query=f"{result_label}: {query}"),),
        limits=(
            *_describe_search_hit_limits(hits, query, result_label),
            *results.limits,
            *resolver.limits,
            *summarize_file_warnings(library),
        ),
        summary=f"{len(hits)} {result_label}",
        says_none_found=not hits,
    )


def link_locator(library: KnowledgeBase, locator: FileLocator) -> FileLocator:
    """Add the repository's name to a locator, and the forge's address if it has no address yet."""
    named = library.find_named_source(locator.root)
    if named is None:
        return locator
    path = locator.path.removesuffix(format_cited_path("", named.source.commit))
    url = locator.url or named.build_url(path, locator.start_line, locator.end_line)
    return locator.model_copy(update={"repository": named.name, "url": url})


def _count_skipped_lines(hit: Hit, query: str) -> int:
    """Return where the excerpt of a long block of code starts, so that it has the best matching line."""
    if hit.kind != "iac":
        return 0
    words = set(query.lower().split())
    scores = [sum(len(word) for word in words if word in line) for line in hit.text.lower().split("\n")]
    best_index = scores.index(max(scores))
    if best_index < MAX_EXCERPT_LINES:
        return 0
    return min(best_index - MAX_EXCERPT_LINES // 2, len(scores) - MAX_EXCERPT_LINES)


def _describe_omitted_lines(hit: Hit, query: str) -> str:
    start = hit.start_line + _count_skipped_lines(hit, query)
    ranges = ((hit.start_line, start - 1), (start + MAX_EXCERPT_LINES, hit.end_line))
    return " and ".join(f"{first}-{last}" for first, last in ranges if first <= last)


def build_hit_excerpt(hit: Hit, query: str = "") -> dict[str, JsonValue]:
    """Return a search hit as JSON data, truncated to `MAX_EXCERPT_LINES` lines."""
    skipped_count = _count_skipped_lines(hit, query)
    lines = hit.text.split("\n")[skipped_count:][:MAX_EXCERPT_LINES]
    return {
        "path": format_cited_path(hit.path, hit.meta.commit),
        "folder": hit.meta.folder,
        "url": build_section_url(hit.meta.url, hit.heading_path),
        "start": hit.start_line + skipped_count,
        "end": hit.start_line + skipped_count + len(lines) - 1,
        "title": hit.title,
        "score": hit.score,
        "weak": hit.is_weak,
        "text": "\n".join(lines),
        **({"anchored_to": hit.anchor_end_line} if hit.anchor_end_line else {}),
    }


def render_page_excerpts(data: JsonValue) -> str:
    """Render every line of the excerpts as `path:LINE text`."""
    view = view_json(data)
    lines = [line for excerpt in view.get_children("pieces") for line in _format_numbered_lines(excerpt)]
    return "\n".join(lines) or f"0 found: {view.get_text('about')}"


def get_excerpt_path(excerpt: JsonView) -> str:
    """Return the path of an excerpt as the evidence shows it."""
    return join(excerpt.get_text("repository"), excerpt.get_text("path"))


def iter_excerpt_lines(excerpt: JsonView, *, keep_directives: bool = True) -> Iterator[tuple[str, int, str]]:
    """Yield the path, number and text of each line, with included lines in their places."""
    path = get_excerpt_path(excerpt)
    includes = excerpt.get_children("includes")
    for number, text in enumerate(excerpt.get_text("text").split("\n"), excerpt.get_int("start") or 1):
        included_excerpts = [include for include in includes if include.get_int("at") == number]
        # MyST's directive also opens a code block, which a later line closes.
        if keep_directives or not included_excerpts or text.lstrip().startswith("```"):
            yield path, number, text
        for include in included_excerpts:
            yield from iter_excerpt_lines(include, keep_directives=keep_directives)


def iter_excerpt_locators(library: KnowledgeBase, excerpts: Sequence[JsonView]) -> Iterator[FileLocator]:
    """Yield a locator for each excerpt, and then for each file that they include."""
    for excerpt in excerpts:
        yield link_locator(library, _build_excerpt_locator(excerpt))
    for excerpt in excerpts:
        yield from iter_excerpt_locators(library, excerpt.get_children("includes"))


def _format_numbered_lines(excerpt: JsonView) -> list[str]:
    return [f"{path}:{number} {text}".rstrip() for path, number, text in iter_excerpt_lines(excerpt)]


def _build_excerpt_locator(excerpt: JsonView) -> FileLocator:
    return FileLocator(
        path=excerpt.get_text("path"),
        start_line=excerpt.get_int("start") or 1,
        end_line=excerpt.get_int("end") or 1,
        root=excerpt.get_text("folder"),
        url=excerpt.get_text("url"),
    )


def _describe_search_hit_limits(hits: Sequence[Hit], query: str, result_label: str) -> list[str]:
    limits = [
        f"{hit.path}: lines {_describe_omitted_lines(hit, query)} of this section are not shown"
        for hit in hits
        if hit.end_line - hit.start_line >= MAX_EXCERPT_LINES
    ]
    limits += [
        f"{hit.path}: the same page is also {duplicate.path} in {duplicate.folder}"
        for hit in hits
        for duplicate in hit.copies
    ]
    weak_paths = [hit.path for hit in hits if hit.is_weak]
    if hits and len(weak_paths) == len(hits):
        limits.append(f"no good page: all {len(hits)} {result_label} match weakly")
    elif weak_paths:
        limits.append(f"weak matches: {', '.join(dict.fromkeys(weak_paths))}")
    return limits


def summarize_file_warnings(library: KnowledgeBase) -> list[str]:
    """Return messages about files that were not read, or were read only in part.

    The first few are listed and the rest are counted.
    """
    notes = library.notes
    messages = [f"{note.path}: {note.message}" for note in notes[:_MAX_FILE_WARNINGS]]
    return (
        [*messages, f"{len(notes) - _MAX_FILE_WARNINGS} more notes on files"]
        if len(notes) > _MAX_FILE_WARNINGS
        else messages
    )
