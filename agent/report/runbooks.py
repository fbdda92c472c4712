"""Quotes runbooks: the page of a problem, and the procedure that a search of a question's text finds."""

from __future__ import annotations

from collections.abc import Collection, Sequence
from dataclasses import dataclass, replace
from itertools import takewhile
from urllib.parse import quote

from interlock.agent.answers.parts import Part
from interlock.agent.intake.words import select_topic_words, tokenize_text
from interlock.agent.investigation.calls import CompletedCall
from interlock.agent.investigation.reader import Reader
from interlock.agent.investigation.search import FileExcerpt, FileLine, parse_file_excerpts
from interlock.agent.report.procedure_layout import build_procedure_parts
from interlock.agent.report.reply import Section
from interlock.agent.report.runbook_markup import convert_lines_to_markdown
from interlock.agent.report.runbook_steps import (
    RunbookSection,
    Step,
    drop_blank_and_fence_lines,
    extract_runbook_steps,
    join_lines,
    split_runbook_sections,
)
from interlock.index.ranking.terms import extract_query_terms, extract_search_terms
from interlock.tools.knowledge.library import shipped_folder

SIMILAR_PAGE_TITLE = "A similar page, not the linked runbook"
_MAX_LINES = 8
_MAX_QUERY_CHARS = 1_000


@dataclass(frozen=True)
class FoundRunbook:
    """The page that a search of a question found. A clear match is quoted whole."""

    page: FileExcerpt
    is_clear: bool
    missing_words: tuple[str, ...] = ()

    @property
    def is_shipped(self) -> bool:
        return _is_shipped(self.page)

    @property
    def first_line(self) -> FileLine:
        return self.build_lines()[0]

    def build_lines(self) -> Sequence[FileLine]:
        return _list_section_lines(split_runbook_sections(self.page.lines))

    def build_parts(self) -> tuple[Part, ...]:
        evidence = tuple(dict.fromkeys(line.display for line in self.page.lines))
        return tuple(build_procedure_parts(split_runbook_sections(self.page.lines), evidence))

    def build_section(self, title: str) -> Section:
        return _build_quoted_section(title, self.build_lines(), self.page)


def search_runbooks(reader: Reader, text: str) -> CompletedCall:
    return reader.calls.call_tool("runbook_search", query=text[:_MAX_QUERY_CHARS], limit=3)


def find_runbook(reader: Reader, text: str, names: Collection[str]) -> FoundRunbook | None:
    """Return the first page that clearly matches the text, or else a page that comes near.

    `names` are those of the question's subject. They alone make no match clear: many pages mention a workload.
    """
    pages = [page for page in _parse_procedures(search_runbooks(reader, text)) if _has_text(page)]
    terms = set(extract_query_terms(text[:_MAX_QUERY_CHARS])) - set(extract_search_terms(" ".join(names)))
    team_pages = [page for page in pages if not _is_shipped(page)]
    topic_terms = terms.intersection(extract_query_terms(" ".join(select_topic_words(tokenize_text(text)))))
    # A shipped page is general, and a further hit is doubtful, so their titles must fit.
    titled_pages = [page for page in (*team_pages, *pages[:1]) if _fits_title(page, terms, topic_terms)]
    # Of pages with one title, such as those of two environments, the path decides.
    titles = [page.title for page in titled_pages]
    titled_pages.sort(
        key=lambda page: (titles.index(page.title), -len(terms.intersection(extract_search_terms(page.path))))
    )
    for page in (*titled_pages, *team_pages[:1]):
        if page.path in text or _matches_clearly(page, terms):
            is_cut = page is not pages[0] and bool(page.omission_facts)
            whole_page = _complete_section(
                _search_whole_procedure(page, text, reader) if is_cut else page, reader
            )
            missing_words = (
                word
                for word in whole_page.missing_words
                if topic_terms.intersection(extract_query_terms(word))
            )
            return FoundRunbook(whole_page, is_clear=True, missing_words=tuple(missing_words))
    near_pages = [*titled_pages, *(page for page in team_pages[:1] if not page.weak)]
    return FoundRunbook(near_pages[0], is_clear=False) if near_pages else None


def _fits_title(page: FileExcerpt, terms: set[str], topic_terms: set[str]) -> bool:
    """One common word, such as `fail`, is not enough."""
    shared_terms = terms.intersection(extract_search_terms(f"{page.path} {page.title}"))
    return len(shared_terms) > 1 or not shared_terms.isdisjoint(topic_terms)


def _has_text(page: FileExcerpt) -> bool:
    return bool(_list_section_lines(split_runbook_sections(page.lines)))


def _is_shipped(page: FileExcerpt) -> bool:
    return page.folder == str(shipped_folder())


def _matches_clearly(page: FileExcerpt, terms: set[str]) -> bool:
    """The search rates every page as weak for a chatty question, so half of its words are enough too."""
    page_text = " ".join((page.path, page.title, *(line.text for line in page.lines)))
    shared_count = len(terms.intersection(extract_search_terms(page_text)))
    if page.weak or _is_shipped(page):
        return shared_count >= max(2 if page.weak else 1, len(terms) / 2)
    return shared_count >= max(1, len(terms) / 3)


def fetch_runbook_section(reader: Reader, query: str) -> Section:
    """Build a reply section with the title and steps of the runbook page that best matches a query.

    The result is empty if no page matches well, because the steps of an unrelated page can do harm.
    """
    search_call = reader.calls.call_tool("runbook_search", query=query, limit=3) if query else None
    pages = _parse_procedures(search_call) if search_call else []
    if search_call is None or not pages:
        return Section("Runbook", ())
    page = pages[0]
    is_link_missed = search_call.data.get_bool("link_missed")
    if page.weak and not is_link_missed:
        return Section("Runbook", ())
    sections = split_runbook_sections(page.lines)
    lines = _list_section_lines(sections)
    if _is_shipped(page):
        # The diagnosis has already made the checks of a shipped page.
        sections = [section for section in sections if section.is_remediation] or sections
        steps = [step for section in sections for step in extract_runbook_steps(section)]
        lines = _truncate_between_steps(_list_section_lines(sections), steps, _MAX_LINES - 1)
    elif last_number := page.anchored_to:
        lines = list(takewhile(lambda line: line.path != page.path or line.number <= last_number, lines))
    title_lines = [line for line in page.lines if line.text.startswith("#")][:1]
    quoted_lines = list(dict.fromkeys([*title_lines, *lines]))
    return _build_quoted_section(SIMILAR_PAGE_TITLE if is_link_missed else "Runbook", quoted_lines, page)


def _list_section_lines(sections: Sequence[RunbookSection]) -> Sequence[FileLine]:
    lines = [line for section in sections for line in (section.heading, *section.lines) if line]
    return drop_blank_and_fence_lines(lines)


def _build_quoted_section(title: str, lines: Sequence[FileLine], page: FileExcerpt) -> Section:
    unquoted_lines = set(drop_blank_and_fence_lines(page.lines)) - set(lines)
    markdown = join_lines([line for line in page.lines if line not in unquoted_lines])
    return Section(
        title,
        (*page.omission_facts, *(line.fact for line in lines)),
        markdown,
        page.path,
        is_team_page=not _is_shipped(page),
    )


def _truncate_between_steps(
    lines: Sequence[FileLine], steps: Sequence[Step], limit: int
) -> Sequence[FileLine]:
    """Return the first lines. A step that does not fit is left out, unless it is the first."""
    if len(lines) > limit:
        for step in steps[1:]:
            if lines[limit] in step.lines and step.lines[0] in lines[:limit]:
                return lines[: lines.index(step.lines[0])]
    while limit < len(lines) and lines[limit - 1].text.rstrip().endswith(("\\", "|", "&&")):
        limit += 1
    return lines[:limit]


def _search_whole_procedure(page: FileExcerpt, query: str, reader: Reader) -> FileExcerpt:
    """Return all of a further hit's procedure. A search gives the most room to the page that it names."""
    call = reader.calls.call_tool(
        "runbook_search", query=f"{query[:_MAX_QUERY_CHARS]} {quote(page.path, safe='/@')}", limit=1
    )
    return next((hit for hit in _parse_procedures(call) if hit.path == page.path), page)


def _complete_section(page: FileExcerpt, reader: Reader) -> FileExcerpt:
    """Read all of a section that was too long for the search. The warnings above it stay."""
    section = page.cut_section
    if section is None:
        return page
    call = reader.calls.call_tool(
        "runbook_read", path=page.path, start_line=section.start, end_line=section[-1]
    )
    if call.evidence is None or call.evidence.omitted_lines:
        return page
    earlier_lines = takewhile(lambda line: line.path != page.path or line.number < section.start, page.lines)
    (excerpt,) = _parse_procedures(call)
    omission_facts = page.omission_facts if excerpt.omission_facts else ()
    return replace(page, lines=(*earlier_lines, *excerpt.lines), omission_facts=omission_facts)


def _parse_procedures(search_call: CompletedCall) -> list[FileExcerpt]:
    return [
        replace(page, lines=convert_lines_to_markdown(page.lines, page.path))
        for page in parse_file_excerpts(search_call)
    ]
