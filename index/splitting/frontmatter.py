"""Parses the YAML front matter between two `---` lines at the top of a page.

The text is untrusted. It is parsed by the safe loader with a size limit, and only strings, dates and lists of
strings are used. Any problem becomes a note and never prevents the page from being indexed.
"""

from __future__ import annotations

import datetime
import re
from collections.abc import Sequence
from dataclasses import dataclass, field

import yaml

from interlock.core.formats.documents import load_yaml
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.index.chunks import PageMetadata

MAX_CHARS = 16_000
MAX_LINES = 200
_LIST_FIELDS = ("alerts", "services")
_TEXT_FIELDS = ("title", "owner", "last_reviewed", "url")
_URL_PATTERN = re.compile(r"https?://[^\s<>\"]{1,2000}")


@dataclass(frozen=True, slots=True)
class FrontMatter:
    """The known fields of a page's front matter.

    `last_line` is the number of the closing `---` line, or 0 if there is no front matter.
    """

    last_line: int = 0
    title: str = ""
    meta: PageMetadata = field(default_factory=PageMetadata)
    notes: tuple[str, ...] = ()


def parse_front_matter(lines: Sequence[str]) -> FrontMatter:
    """Parse the front matter of a page. Problems are reported in the result's `notes`."""
    last_line = _find_front_matter_end(lines)
    if not last_line:
        return FrontMatter()
    text = "\n".join(lines[1 : last_line - 1])
    if len(text) > MAX_CHARS:
        return FrontMatter(
            last_line, notes=(f"front matter longer than {MAX_CHARS} characters was not read",)
        )
    try:
        return _build_front_matter(last_line, load_yaml(text))
    except (yaml.YAMLError, ValueError, RecursionError) as error:
        return FrontMatter(
            last_line, notes=(f"broken front matter was not read: {_describe_yaml_error(error)}",)
        )


def _find_front_matter_end(lines: Sequence[str]) -> int:
    if not lines or lines[0].rstrip() != "---":
        return 0
    for line_number, line in enumerate(lines[1 : MAX_LINES + 1], start=2):
        if line.rstrip() in ("---", "..."):
            return line_number
    return 0


def _describe_yaml_error(error: Exception) -> str:
    mark = getattr(error, "problem_mark", None)
    problem = getattr(error, "problem", None) or type(error).__name__
    return f"{problem} at line {mark.line + 2}" if mark else str(problem)


def _build_front_matter(last_line: int, document: object) -> FrontMatter:
    if document is None:
        return FrontMatter(last_line)
    if not isinstance(document, dict):
        return FrontMatter(last_line, notes=("front matter that is not a mapping was not read",))
    document.setdefault("last_reviewed", document.get("last_reviewed_on"))
    list_values = {name: _parse_string_list_field(document.get(name)) for name in _LIST_FIELDS}
    text_values = {name: _parse_text_field(document.get(name)) for name in _TEXT_FIELDS}
    invalid_fields = [field_name for field_name in _LIST_FIELDS if list_values[field_name] is None] + [
        field_name for field_name in _TEXT_FIELDS if text_values[field_name] is None
    ]
    meta = PageMetadata(
        alerts=list_values["alerts"] or (),
        services=list_values["services"] or (),
        owner=text_values["owner"] or None,
        last_reviewed=text_values["last_reviewed"] or None,
        url=text_values["url"] if text_values["url"] and _URL_PATTERN.fullmatch(text_values["url"]) else "",
    )
    notes = tuple(
        f"front matter field {name!r} has the wrong type and was not read" for name in invalid_fields
    )
    return FrontMatter(last_line, text_values["title"] or "", meta, notes)


def _parse_text_field(value: object) -> str | None:
    if value is None:
        return ""
    if isinstance(value, str | int | float | datetime.date):
        return _to_printable_text(value)
    return None


def _parse_string_list_field(value: object) -> tuple[str, ...] | None:
    if value is None:
        return ()
    if isinstance(value, str):
        return (_to_printable_text(value),)
    if isinstance(value, list) and all(isinstance(element, str | int | float) for element in value):
        return tuple(_to_printable_text(element) for element in value)
    return None


def _to_printable_text(value: object) -> str:
    """Convert a value to text without invisible characters.

    YAML escapes can produce characters that the page itself must not contain.
    """
    return escape_invisible_chars(str(value), multiline=False)
