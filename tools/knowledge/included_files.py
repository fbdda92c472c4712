"""Adds the files that a runbook includes to its excerpt, so that each line is cited from its own file.

Threat: a page includes a file that its reader may not see.
Mechanism: a target is only looked up among the listed files of the page's own source, and is read like any page.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from contextlib import suppress
from functools import cache

from pydantic import JsonValue

from interlock.core.errors import NotFound
from interlock.core.formats.json_view import JsonView
from interlock.index.readers.includes import Include, iter_includes
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.knowledge.page import (
    build_line_fields,
    find_live_texts,
    format_cited_path,
    list_page_readers,
)
from interlock.tools.knowledge.repositories import NamedSource

MAX_INCLUDES = 30
MAX_INCLUDED_LINES = 400


class IncludeResolver:
    """Resolves the includes of one tool call. `limits` says what was left out."""

    def __init__(self, library: KnowledgeBase) -> None:
        self._library = library
        self._list_readers = cache(lambda source: list_page_readers(source, library.means.clean))
        self._include_count = 0
        self._remaining_lines = MAX_INCLUDED_LINES
        self.limits: list[str] = []

    def add_includes(self, excerpt: dict[str, JsonValue]) -> dict[str, JsonValue]:
        """Return the excerpt with `includes`: further excerpts, each with the line of its directive in `at`."""
        from interlock.index.formats import select_kind_and_splitter

        view = JsonView(excerpt)
        named = self._library.find_named_source(view.get_text("folder"))
        if named is None:
            return excerpt
        path = view.get_text("path").removesuffix(format_cited_path("", named.source.commit))
        if select_kind_and_splitter(path)[0] != "runbook" and not path.endswith(".erb"):
            return excerpt
        includes = self._resolve_lines(
            named, (path,), view.get_text("text").split("\n"), view.get_int("start") or 1
        )
        return {**excerpt, "includes": includes} if includes else excerpt

    def _resolve_lines(
        self, named: NamedSource, chain: tuple[str, ...], lines: Sequence[str], start: int
    ) -> list[JsonValue]:
        """`chain` has the paths from the page to the file of `lines`."""
        excerpts: list[JsonValue] = []

        def read_page() -> Sequence[str]:
            with suppress(NotFound, KeyError):
                return self._list_readers(named.source)[chain[-1]]()
            return lines

        for index, include in iter_includes(lines, read_page):
            location = f"{chain[-1]}:{start + index}"
            self._include_count += 1
            if self._include_count > MAX_INCLUDES:
                self.limits.append(f"includes from {location} on were not read: a call reads {MAX_INCLUDES}")
                break
            try:
                excerpts += [
                    {**excerpt, "at": start + index} for excerpt in self._read_include(named, chain, include)
                ]
            except NotFound as error:
                self.limits.append(
                    f"{location} includes {include.target}, which was not read: {error.message}"
                )
        return excerpts

    def _read_include(
        self, named: NamedSource, chain: tuple[str, ...], include: Include
    ) -> Iterator[dict[str, JsonValue]]:
        readers = self._list_readers(named.source)
        paths = [path for path in include.iter_candidate_paths(chain[-1]) if path in readers]
        path = next((path for path in paths if path not in chain), "")
        if not path:
            raise NotFound("it includes itself" if paths else "this source has no such file")
        lines = readers[path]()
        ranges = include.select_line_ranges(lines)
        if not ranges:
            raise NotFound("the selected lines were not found")
        live_texts = find_live_texts(path, lines)
        for numbers in ranges:
            shown_lines = [lines[number - 1] for number in numbers[: self._remaining_lines]]
            self._remaining_lines -= len(shown_lines)
            if omitted := numbers[len(shown_lines) :]:
                self.limits.append(f"{path}: included lines {omitted[0]}-{omitted[-1]} are not shown")
            if shown_lines:
                yield {
                    "path": format_cited_path(path, named.source.commit),
                    "folder": str(named.source.path),
                    "repository": self._library.get_path_prefix(str(named.source.path)),
                    **build_line_fields(lines, numbers[: len(shown_lines)], live_texts),
                    "includes": self._resolve_lines(named, (*chain, path), shown_lines, numbers.start),
                }
