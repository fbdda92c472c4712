"""Finds the include directives of documentation formats, and the lines that they select.

It reads no file and runs no template. The caller chooses among the candidate paths.

A directive must start its line. Its line ranges and tags apply.
"""

from __future__ import annotations

import posixpath
import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from functools import cache
from pathlib import PurePosixPath

_MAX_DIRECTIVE_CHARS = 400
_MAX_OPTION_LINES = 10
_DIRECTIVE_PATTERNS = {
    "AsciiDoc": r"include::(?:\{\w+dir\}/|\w+\$)?([^\[]+)\[(.*)\]",
    "reStructuredText": r"\.\. (?:literal|md)?include:: +(\S+)()",
    "MyST": r"[`:]{3,}\{(?:literal)?include\} +(\S+)()",
    "MkDocs snippets": r"""-+8<-+ +["']([^"':]+)(.*)["']""",
    "Jekyll, Jinja, GitBook": r"""\{%-? *include(?:_relative|-markdown)? +["']?([^\s"'%]+)(.*)%\}""",
    "Hugo": r"""\{\{[<%] *(?:include|read[fF]ile|partial|code_sample) +(?:\w+=)?"([^"]+)"(.*)\}\}""",
    "ERB": r"""<%= *(?:partial|render)[ (]+(?:partial: *)?["':]([\w./-]+)(.*)%>""",
    "mdBook": r"\{\{ *#include +([^\s:}]+)([^\s}]*) *\}\}",
    "markdown-include": r"\{! *([^\s!]+) *!(.*)\}",
    "DocFX": r"\[!INCLUDE *\[[^\]]*\]\(([^)]+)\)\]()",
}
"""Each pattern captures the target and its options."""
_IMPORT_PATTERN = re.compile(r"""import +(\w+) +from +["'](?:@site/)?([^"']+\.mdx?)["']""")
_COMPONENT_PATTERN = re.compile(r"(?:(?:[-*]|\d+\.) +)?<([A-Z]\w*)[ />]")
"""MDX imports a page under a name, and shows it where that name stands as a tag."""
_LIST_MARKER = r"(?:(?:[-*]|\d+\.) +)?"
_INCLUDE_FOLDERS = ("", "_includes", "includes", "partials", "examples", "snippets", "layouts/partials")
_IMPLIED_SUFFIXES = ("", ".md", ".erb", ".md.erb", ".html.erb", ".html.md.erb", ".html.md")


@dataclass(frozen=True)
class Include:
    """A directive that puts the text of another file into a page."""

    target: str
    options: str

    def iter_candidate_paths(self, page_path: str) -> Iterator[str]:
        """Yield the paths that the target may mean, nearest first. A site's root is some folder above the page."""
        folder, name = posixpath.split(self.target.lstrip("/"))
        parents = PurePosixPath(page_path).parents
        bases = [parent / include_folder for parent in parents for include_folder in _INCLUDE_FOLDERS]
        if self.target.startswith(("./", "../")):
            bases = bases[:1]
        for base in bases:
            for suffix in _IMPLIED_SUFFIXES:
                for prefix in ("", "_"):
                    yield posixpath.normpath(posixpath.join(base, folder, prefix + name + suffix))

    def select_line_ranges(self, lines: Sequence[str]) -> list[range]:
        """Return the ranges of line numbers to include. A marker that the file lacks selects nothing."""
        if match := re.search(r'(?:\blines[=:] *"?|^:(?=[\d:]))([\d.,;: -]+)', self.options):
            spans = filter(str.strip, re.split("[,;]", match[1]))
            ranges = [_parse_line_range(span, len(lines)) for span in spans]
        elif match := re.search(r'(?:\btags?="?|^:)([\w;!*-]+)', self.options):
            ranges = [_find_tagged_range(lines, re.escape(tag)) for tag in match[1].split(";")]
        else:
            ranges = [_find_range_between(lines, self._find_marker("start"), self._find_marker("end"))]
        return list(filter(None, ranges))

    def _find_marker(self, side: str) -> str:
        match = re.search(rf"""\b{side}(?:-(?:after|before): *(.+)|=["']([^"']+))""", self.options)
        return re.escape(match[1] or match[2]) if match else ""


def iter_includes(
    lines: Sequence[str], read_page: Callable[[], Sequence[str]]
) -> Iterator[tuple[int, Include]]:
    """Yield each directive that starts one of a page's `lines`, with the index of that line."""

    @cache
    def list_imports() -> dict[str, str]:
        return {match[1]: match[2] for match in map(_IMPORT_PATTERN.match, read_page()) if match}

    is_snippet_block = False
    for index, line in enumerate(lines):
        text = line.strip()[:_MAX_DIRECTIVE_CHARS]
        if text == "--8<--":
            is_snippet_block = not is_snippet_block
        elif is_snippet_block and text and not text.startswith(";"):
            text = f'--8<-- "{text}"'
        if (component := _COMPONENT_PATTERN.match(text)) and (target := list_imports().get(component[1])):
            yield index, Include(target, "")
        for pattern in _DIRECTIVE_PATTERNS.values():
            if match := re.match(_LIST_MARKER + pattern, text):
                yield index, Include(match[1], match[2] + _read_option_lines(lines, index + 1))


def _read_option_lines(lines: Sequence[str], start: int) -> str:
    options = ""
    for line in lines[start : start + _MAX_OPTION_LINES]:
        if not line.lstrip().startswith(":"):
            break
        options += "\n" + line.strip()[:_MAX_DIRECTIVE_CHARS]
    return options


def _parse_line_range(span: str, line_count: int) -> range:
    bounds = re.split(r"\.\.|[:-]", span.strip(), maxsplit=1)
    first = int(bounds[0]) if bounds[0].isdecimal() else 1
    last = int(bounds[-1]) if bounds[-1].isdecimal() else line_count
    return range(max(first, 1), min(last, line_count) + 1)


def _find_tagged_range(lines: Sequence[str], tag: str) -> range:
    return _find_range_between(
        lines, rf"(?:tag::|\[start:|ANCHOR: ){tag}(?![\w-])", rf"(?:end::|\[end:|ANCHOR_END: ){tag}(?![\w-])"
    )


def _find_range_between(lines: Sequence[str], start_pattern: str, end_pattern: str) -> range:
    def find_line(pattern: str, first: int) -> int:
        numbers = range(first, len(lines) + 1)
        return next((number for number in numbers if re.search(pattern, lines[number - 1])), numbers.stop)

    start = find_line(start_pattern, 1) + 1 if start_pattern else 1
    return range(start, find_line(end_pattern, start) if end_pattern else len(lines) + 1)
