"""Turns the tabs of a page into sections, so that alternatives never read as one sequence."""

from __future__ import annotations

import re
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, replace
from html import unescape

from interlock.agent.investigation.search import FileLine

_TAB_START_PATTERN = re.compile(
    r'<(?i:tab(?:-?item)?)(?:[ >]|$)|===[!+]{0,2} "(?P<indented>.*)"$|/{3,}+ tab \| (?P<fenced>.*)'
)
_TAB_END_PATTERN = re.compile(r"</(?i:tab(?:-?item)?)>$|^ *+/{3,}+$")
_TEMPLATE_TAG_PATTERN = re.compile(r"\{\{?[<%]-? *+(/|end)? *+(tab[\w-]*+)(.{0,400}?)-?[>%]\}\}?")
_TAB_GROUP_PATTERN = re.compile(r"</?tab(?:s|pane)\b[^>]*+>")
_ATTRIBUTE_PATTERN = re.compile(r"""(?:\b(\w{1,40}+)=\{?)?(?:"([^"]{0,200})"|'([^']{0,200})')""")
_IMPORT_PATTERN = re.compile(r"""import [\w {},]{1,200} from ["']""")
_HEADING_PATTERN = re.compile(r"(#++) ")


@dataclass
class _Tab:
    """`end_indent` is that of the line that opens an indented tab, and `indent` that of the tab's text."""

    label: str
    end_indent: int
    indent: int | None = None


def convert_tabs_to_sections(lines: Iterable[FileLine]) -> Iterator[FileLine]:
    """Give each tab its label as a heading, and repeat the heading above the tabs after them. Drop imports."""
    outline = _Outline()
    is_code = False
    remaining_lines = iter(lines)
    for line in remaining_lines:
        text = line.text
        if not is_code:
            text = _TEMPLATE_TAG_PATTERN.sub(_convert_template_tag, text)
            if _TAB_GROUP_PATTERN.fullmatch(text.strip()):
                continue
            yield from outline.close_indented_tabs(line)
            if start := _TAB_START_PATTERN.match(text.strip()):
                text = outline.open_tab(start, text, remaining_lines)
                yield outline.build_heading(line)
        text = outline.remove_indent(text)
        end = _TAB_END_PATTERN.search(text.rstrip()) if outline.tabs and not is_code else None
        if not is_code and _HEADING_PATTERN.match(text):
            outline.heading = outline.heading if outline.tabs else line
            yield outline.build_heading(line, text.lstrip("# "))
        elif is_code or not _IMPORT_PATTERN.match(text):
            yield replace(line, text=text[: end.start()] if end else text)
        if end:
            outline.tabs.pop()
            yield outline.build_heading(line)
        is_code ^= text.lstrip().startswith(("```", "~~~"))


class _Outline:
    """The open tabs, and the last heading outside them."""

    def __init__(self) -> None:
        self.tabs: list[_Tab] = []
        self.heading: FileLine | None = None

    def open_tab(self, start: re.Match[str], text: str, later_lines: Iterator[FileLine]) -> str:
        """Return the text that follows the opening on its line. A tag can span several lines."""
        if label := start["indented"] or start["fenced"]:
            self.tabs.append(_Tab(label, end_indent=_measure_indent(text) if start["indented"] else -1))
            return ""
        while ">" not in text and (line := next(later_lines, None)):
            text += f" {line.text}"
        tag, _, text = text.partition(">")
        self.tabs.append(_Tab(_read_label(tag), end_indent=-1))
        return text.strip()

    def close_indented_tabs(self, line: FileLine) -> Iterator[FileLine]:
        while line.text.strip() and self.tabs and _measure_indent(line.text) <= self.tabs[-1].end_indent:
            self.tabs.pop()
            yield self.build_heading(line)

    def remove_indent(self, text: str) -> str:
        if not (self.tabs and text.strip()):
            return text
        tab = self.tabs[-1]
        tab.indent = _measure_indent(text) if tab.indent is None else tab.indent
        return text[min(_measure_indent(text), tab.indent) :]

    def build_heading(self, line: FileLine, *titles: str) -> FileLine:
        if self.heading and not self.tabs:
            return self.heading
        depth = self.heading.text.index(" ") + 1 if self.heading else 1
        title = " > ".join([*(tab.label for tab in self.tabs), *titles]) or "After the tabs"
        return replace(line, text=f"{'#' * depth} {title}")


def _measure_indent(text: str) -> int:
    return len(text) - len(text.lstrip())


def _convert_template_tag(tag: re.Match[str]) -> str:
    """A tab is a tag of that name, whichever brackets a site's templates use."""
    return f"<{'/' if tag[1] else ''}{tag[2]}{tag[3].rstrip()}>"


def _read_label(tag: str) -> str:
    """Return the attribute that is meant for the reader, or else the first one."""
    values = {name: double or single for name, double, single in _ATTRIBUTE_PATTERN.findall(tag)}
    labels = [*map(values.get, ("label", "title", "header", "name", "value")), *values.values()]
    return unescape(next(filter(None, labels), "A tab without a label"))
