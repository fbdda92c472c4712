"""Turns knowledge search hits into tool results. Every line of a file excerpt is shown as `path:LINE text`."""

from __future__ import annotations

from collections.abc import Callable, Iterator, Sequence
from pathlib import PurePosixPath
from posixpath import join
from typing import TYPE_CHECKING, NamedTuple

from pydantic import JsonValue

from interlock.core.errors import BadInput, NotServed
from interlock.core.evidence.model import FileLocator, QueryLocator
from interlock.core.formats.json_view import JsonView, view_json
from interlock.tools.knowledge.included_files import IncludeResolver
from interlock.tools.knowledge.library import KnowledgeBase, shipped_folder
from interlock.tools.knowledge.page import build_section_url, format_cited_path
from interlock.tools.tool import Context, Result

if TYPE_CHECKING:
    from interlock.index.search import Hit

MAX_EXCERPT_LINES = 60
"""Maximum number of lines shown for one hit. The rest of a longer page can be read with runbook_read."""
GENERIC_PAGE_NOTE = "a generic runbook that comes with Interlock, not your team's"
_MAX_FILE_WARNINGS = 3
_WITHDRAWN_MARK = "(WITHDRAWN) "
_MEDIA_TYPES = ("image/", "audio/", "video/", "font/")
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


def require_search_query(query: str) -> None:
    if not query.strip():
        raise BadInput(
            "the search query is empty", hint="search for an alert's name or for words of a symptom"
        )


def search_code_blocks(
    context: Context, query: str, limit: int, is_preferred: Callable[[Hit], bool]
) -> Result:
    """Search the code. Hits that `is_preferred` accepts come first, even before hits with a better score."""
    require_search_query(query)
    library = require_knowledge_base(context)
    results = library.results(query, limit * OVERFETCH_FACTOR, "iac")
    hits = sorted(results.hits, key=lambda hit: not is_preferred(hit))[:limit]
    resolver = IncludeResolver(library)
    excerpts: list[JsonValue] = [
        resolver.add_includes(
            {**build_hit_excerpt(hit, query), "repository": library.get_path_prefix(hit.meta.folder)}
        )
        for hit in hits
    ]
    limits = [*_describe_code_hit_limits(hits, query), *results.limits, *resolver.limits]
    limits += summarize_file_warnings(library)
    return build_search_result(library, {"pieces": excerpts}, limits, query=query, label="blocks of code")


def build_search_result(
    library: KnowledgeBase, data: dict[str, JsonValue], limits: Sequence[str], *, query: str, label: str
) -> Result:
    """Return the result for the excerpts in `data["pieces"]`."""
    excerpts = JsonView(data).get_children("pieces")
    locators = tuple(iter_excerpt_locators(library, excerpts))
    return Result(
        kind="document",
        subject="",
        data={"about": f"{label} for {query}", **data},
        locators=locators or (QueryLocator(system="knowledge", query=f"{label}: {query}"),),
        limits=tuple(limits),
        summary=f"{len(excerpts)} {label}",
        says_none_found=not excerpts,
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
    lines = [line for excerpt in view.get_children("pieces") for line in format_numbered_lines(excerpt)]
    return "\n".join(lines) or f"0 found: {view.get_text('about')}"


def get_excerpt_path(excerpt: JsonView) -> str:
    """Return the path of an excerpt as the evidence shows it."""
    return join(excerpt.get_text("repository"), excerpt.get_text("path"))


class ExcerptLine(NamedTuple):
    """`live_text` is the text without its commented and struck-out parts."""

    path: str
    number: int
    text: str
    live_text: str


def iter_excerpt_lines(excerpt: JsonView, *, keep_directives: bool = True) -> Iterator[ExcerptLine]:
    """Yield the lines of the earlier excerpts, then the excerpt's own, with included lines in their places."""
    for earlier_excerpt in excerpt.get_children("earlier"):
        yield from iter_excerpt_lines(earlier_excerpt, keep_directives=keep_directives)
    path = get_excerpt_path(excerpt)
    includes = excerpt.get_children("includes")
    live_texts = excerpt.get_string_map("withdrawn")
    for number, text in enumerate(excerpt.get_text("text").split("\n"), excerpt.get_int("start") or 1):
        live_text = live_texts.get(str(number), text)
        included_excerpts = [include for include in includes if live_text and include.get_int("at") == number]
        # MyST's directive also opens a code block, which a later line closes.
        if keep_directives or not included_excerpts or text.lstrip().startswith("```"):
            yield ExcerptLine(path, number, text, live_text)
        for include in included_excerpts:
            yield from iter_excerpt_lines(include, keep_directives=keep_directives)


def iter_excerpt_locators(library: KnowledgeBase, excerpts: Sequence[JsonView]) -> Iterator[FileLocator]:
    """Yield a locator for each excerpt, and then for their earlier lines and included files."""
    for excerpt in excerpts:
        yield link_locator(library, _build_excerpt_locator(excerpt))
    for excerpt in excerpts:
        yield from iter_excerpt_locators(library, excerpt.get_children("earlier"))
        yield from iter_excerpt_locators(library, excerpt.get_children("includes"))


def format_numbered_lines(excerpt: JsonView) -> list[str]:
    """Return each line as `path:LINE text`, and mark those that their author has withdrawn."""
    lines = list(iter_excerpt_lines(excerpt))
    texts = [f"[{GENERIC_PAGE_NOTE}]"] if excerpt.get_text("folder") == str(shipped_folder()) else []
    if any(line.text != line.live_text for line in lines):
        texts.append(f"[text in comments, between ~~ or marked {_WITHDRAWN_MARK}is not to be followed]")
    for line in lines:
        mark = _WITHDRAWN_MARK if line.text.strip() and not line.live_text else ""
        texts.append(f"{line.path}:{line.number} {mark}{line.text}".rstrip())
    return texts


def _build_excerpt_locator(excerpt: JsonView) -> FileLocator:
    return FileLocator(
        path=excerpt.get_text("path"),
        start_line=excerpt.get_int("start") or 1,
        end_line=excerpt.get_int("end") or 1,
        root=excerpt.get_text("folder"),
        url=excerpt.get_text("url"),
    )


def _describe_code_hit_limits(hits: Sequence[Hit], query: str) -> list[str]:
    limits = [
        f"{hit.path}: lines {_describe_omitted_lines(hit, query)} of this section are not shown"
        for hit in hits
        if hit.end_line - hit.start_line >= MAX_EXCERPT_LINES
    ]
    limits += describe_page_copies(hits)
    if weak_paths := dict.fromkeys(hit.path for hit in hits if hit.is_weak):
        limits.append(f"weak matches: {', '.join(weak_paths)}")
    return limits


def describe_page_copies(hits: Sequence[Hit]) -> list[str]:
    return [
        f"{hit.path}: the same page is also {duplicate.path} in {duplicate.folder}"
        for hit in hits
        for duplicate in hit.copies
    ]


def _may_hold_documents(path: str) -> bool:
    """A path without a suffix may be a folder."""
    from interlock.index.formats import select_kind_and_splitter

    kind, _ = select_kind_and_splitter(path)
    return kind == "runbook" or not PurePosixPath(path).suffix


def _is_media_file(path: str) -> bool:
    import mimetypes

    media_type, _ = mimetypes.guess_type(path, strict=False)
    return (media_type or "").startswith(_MEDIA_TYPES)


def summarize_file_warnings(library: KnowledgeBase, *, documents_only: bool = False) -> list[str]:
    """Return messages about files, other than pictures and media, that were not read in full.

    The first few are listed and the rest are counted.
    """
    from interlock.index.readers import REFLOW_NOTE

    notes = [note for note in library.notes if not _is_media_file(note.path)]
    notes.sort(key=lambda note: note.message == REFLOW_NOTE)  # converted files must not hide unread ones
    if documents_only:
        notes = [note for note in notes if _may_hold_documents(note.path)]
    messages = [f"{note.path}: {note.message}" for note in notes[:_MAX_FILE_WARNINGS]]
    return (
        [*messages, f"{len(notes) - _MAX_FILE_WARNINGS} more notes on files"]
        if len(notes) > _MAX_FILE_WARNINGS
        else messages
    )
