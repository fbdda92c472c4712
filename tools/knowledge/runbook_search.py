"""The runbook_search tool, which finds the runbooks for an alert, an error or a symptom."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from typing import TYPE_CHECKING

from pydantic import Field, JsonValue

from interlock.core.formats.json_view import view_json
from interlock.tools.knowledge.included_files import IncludeResolver
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.pages import (
    build_search_result,
    describe_page_copies,
    require_knowledge_base,
    require_search_query,
    summarize_file_warnings,
)
from interlock.tools.knowledge.procedures import (
    MAX_PROCEDURE_BYTES,
    build_procedure_excerpt,
    compute_page_text_limit,
    format_missing_words,
    iter_procedure_lines,
)
from interlock.tools.knowledge.runbook_tasks import add_runbook_tasks, format_runbook_tasks
from interlock.tools.tool import Args, Context, Result, Tool

if TYPE_CHECKING:
    from interlock.index.search import Hit, SearchResults

_FURTHER_HITS_BYTES = 6_000
_GLIMPSE_BYTES = 400
_MAX_WHOLE_LINKED_PAGES = 2
_MAX_LINK_NOTES = 3


@dataclass(frozen=True)
class RunbookScope:
    """A backend that narrows the search. A page in `strict_folders` must be linked, or the best and a good match."""

    library: KnowledgeBase
    strict_folders: frozenset[str] = frozenset()
    is_unasked: bool = False
    """Only a linked page, or the best one if it is a good match, comes whole. Of others come a few lines."""

    def select_hits(self, results: SearchResults) -> list[Hit]:
        sure_hits = {*results.linked_hits, *(hit for hit in results.hits[:1] if not hit.is_weak)}
        return [hit for hit in results.hits if hit in sure_hits or hit.meta.folder not in self.strict_folders]


class RunbookSearchArgs(Args):
    """The search query and the maximum number of pages."""

    query: str = Field(description="technical words, an alert's name, an error, or a page's link or path")
    limit: int = Field(5, ge=1, le=20, description="pages at most")


class RunbookSearch(Tool[RunbookSearchArgs]):
    """Tool that searches runbooks."""

    name = "runbook_search"
    title = "Search the runbooks"
    description = (
        "The best runbook whole, or its section with earlier warnings, then parts of other pages. "
        "Search with a few technical words in the runbooks' language, not a sentence. "
        "Try a second wording before giving up."
    )
    systems = ("knowledge",)
    argument_uses = (("query", "words"),)
    args = RunbookSearchArgs

    def run(self, args: RunbookSearchArgs, context: Context) -> Result:
        """Search the runbooks for the query."""
        require_search_query(args.query)
        scope = context.get_backend(RunbookScope) or RunbookScope(require_knowledge_base(context))
        library = scope.library
        result = _search_procedures(scope, args)
        # Only a page in Git can name a task, so other searches need not read their pages again.
        if any(folder.git for folder in library.folders):
            return add_runbook_tasks(result, library)
        return result

    def compute_text_limit(self, text: str) -> int:
        return compute_page_text_limit(text)

    def render_text(self, data: JsonValue) -> str:
        """Render each line as `path:LINE text`, and notes in brackets."""
        view = view_json(data)
        link_notes = [f"[{note}]" for note in view.get_string_list("link_notes")]
        lines = [line for excerpt in view.get_children("pieces") for line in iter_procedure_lines(excerpt)]
        if not lines:
            return "\n".join([f"0 found: {view.get_text('about')}", *link_notes])
        return "\n".join([*link_notes, *lines, *format_runbook_tasks(data)])


def _search_procedures(scope: RunbookScope, args: RunbookSearchArgs) -> Result:
    library = scope.library
    results = library.results(args.query, args.limit, "runbook")
    hits = scope.select_hits(results)
    main_hits = {*hits[:1], *results.linked_hits[:_MAX_WHOLE_LINKED_PAGES]}
    further_hit_bytes = _FURTHER_HITS_BYTES // max(args.limit - 1, 1)
    if scope.is_unasked:
        main_hits = {hit for hit in main_hits if not hit.is_weak}
        further_hit_bytes = _GLIMPSE_BYTES
    resolver = IncludeResolver(library)
    excerpts: list[JsonValue] = [
        build_procedure_excerpt(
            hit,
            results.page_chunks_by_hit[hit],
            resolver,
            repository=library.get_path_prefix(hit.meta.folder),
            query=args.query,
            max_bytes=MAX_PROCEDURE_BYTES if hit in main_hits else further_hit_bytes,
        )
        for hit in hits
    ]
    data: dict[str, JsonValue] = {"pieces": excerpts, "link_notes": [*results.link_notes[:_MAX_LINK_NOTES]]}
    if results.is_linked_runbook_missing:
        data["link_missed"] = True
    limits = [*describe_page_copies(hits), *_describe_weak_match(excerpts), *results.limits, *resolver.limits]
    limits += summarize_file_warnings(library, documents_only=True)
    return build_search_result(library, data, limits, query=args.query, label="runbook pages")


def _describe_weak_match(excerpts: Sequence[JsonValue]) -> list[str]:
    """Say what a weak best page lacks. `interlock runbooks gaps` collects the answers with this limit."""
    return [
        f"the nearest runbook does not mention {format_missing_words(excerpt)}"
        for excerpt in map(view_json, excerpts[:1])
        if excerpt.get_bool("weak") and excerpt.get_string_list("missing_words")
    ]


TOOL = RunbookSearch()
