"""The search form and the further pages of a list. Both are in the address, so they need no script and can be shared.

A page begins after the last row of the one before (`before`), so that new rows do not shift it.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterable, Mapping, Sequence
from dataclasses import dataclass
from datetime import date
from itertools import islice
from urllib.parse import urlencode

from interlock.core.errors import BadInput
from interlock.surfaces.http.pages.html import EMPTY_HTML, Html, render_tag

MAX_SEARCH_LENGTH, PAGE_SIZE = 200, 50


@dataclass(frozen=True)
class ListFilter:
    """The query parameters of a list: `q` has the search words, `before` the page, and each other selects a value."""

    parameters: Mapping[str, str]

    def __post_init__(self) -> None:
        if len(self.text) > MAX_SEARCH_LENGTH:
            raise BadInput(f"a search has at most {MAX_SEARCH_LENGTH} characters", hint="use fewer words")
        if not all(value.isprintable() for value in map(" ".join, map(str.split, self.parameters.values()))):
            raise BadInput("the search has an invisible character", hint="type it again")

    @property
    def text(self) -> str:
        return self.parameters.get("q", "")

    @property
    def words(self) -> list[str]:
        return self.text.split()

    @property
    def before(self) -> str:
        """The cursor of the last row on the page before, or '' on the first page."""
        return self.parameters.get("before", "")

    @property
    def before_number(self) -> int | None:
        """`before` for a list whose rows have numbers. Raises BadInput if it is no number."""
        if self.before and not re.fullmatch("[0-9]{1,9}", self.before):
            raise BadInput("this list has no such page", hint="begin at its first page")
        return int(self.before) if self.before else None

    @property
    def criteria(self) -> dict[str, str]:
        return {name: value for name, value in self.parameters.items() if value and name != "before"}

    @property
    def is_active(self) -> bool:
        return bool(self.criteria)

    def build_follow_url(self, path: str) -> str:
        """New rows arrive on the first page, so only that one follows."""
        return "" if self.before else self.build_url(path)

    def build_url(self, path: str, **extra_parameters: str) -> str:
        """Return an address with the same search, at its first page."""
        return f"{path}?{urlencode(self.criteria | extra_parameters)}".removesuffix("?")

    def take_page[Row](
        self, path: str, rows: Iterable[Row], get_cursor: Callable[[Row], object], size: int = PAGE_SIZE
    ) -> tuple[list[Row], Html]:
        """Return one page and the links to others. `rows` has the matches after `before`; `size + 1` are read."""
        page = list(islice(rows, size + 1))
        links = [render_tag("a", "Newest", href=self.build_url(path))] if self.before else []
        if len(page) > size:
            older_url = self.build_url(path, before=str(get_cursor(page[size - 1])))
            links.append(render_tag("a", "Older", href=older_url, rel="next"))
        return page[:size], render_tag("p", *links, class_="onward") if links else EMPTY_HTML

    def describe_search(self, format_value: Callable[[str], str] = str) -> str:
        return ", ".join(
            f"“{value}”" if name == "q" else f"{name} {format_value(value)}"
            for name, value in self.criteria.items()
        )

    def render_no_match_note(self, path: str, subject: str, format_value: Callable[[str], str] = str) -> Html:
        """Say what was searched, such as: No incidents match “disk”, state firing."""
        terms = self.describe_search(format_value)
        older = "older " if self.before else ""
        text = f"No {older}{subject} match {terms}. " if terms else f"There are no {older}{subject}. "
        return render_tag("p", text, render_tag("a", "Show all", href=path), role="status")

    def matches(self, *texts: str, **values: str) -> bool:
        """Return whether the texts have every search word, and each value is the selected one."""
        searched_text = " ".join(texts).casefold()
        return all(word in searched_text for word in self.text.casefold().split()) and all(
            self.parameters.get(name, "") in ("", value) for name, value in values.items()
        )

    def parse_day(self, name: str) -> date | None:
        """Return the day that a parameter names, or None if it is empty. Raises BadInput if it is no day."""
        text = self.parameters.get(name, "")
        try:
            return date.fromisoformat(text) if text else None
        except ValueError:
            raise BadInput(f"the field “{name}” is not a day", hint="write it as 2026-03-31") from None

    def render_day_field(self, name: str) -> Html:
        day_input = render_tag("input", type="date", name=name, value=self.parameters.get(name, ""))
        return render_tag("label", f"{name.capitalize()} (UTC) ", day_input, class_="day")

    def render_form(
        self, path: str, subject: str, *extra_fields: Html, **choices: Sequence[str] | Mapping[str, str]
    ) -> Html:
        """Render the search box, and a dropdown for each keyword. A mapping gives each value a label."""
        label = f"Search {subject}"
        fields = [
            render_tag("label", label, for_="q"),
            render_tag(
                "input",
                type="search",
                id="q",
                name="q",
                value=self.text,
                placeholder=label,
                maxlength=str(MAX_SEARCH_LENGTH),
            ),
        ]
        for name, values in choices.items():
            labels = values if isinstance(values, Mapping) else {}
            options = (
                render_tag(
                    "option",
                    labels.get(value, value),
                    value=value,
                    selected=value == self.parameters.get(name),
                )
                for value in values
            )
            fields.append(render_tag("label", name.capitalize(), for_=name))
            fields.append(
                render_tag(
                    "select", render_tag("option", f"Any {name}", value=""), *options, id=name, name=name
                )
            )
        button = render_tag("button", "Search", type="submit")
        return render_tag(
            "form", *fields, *extra_fields, button, method="get", action=path, role="search", class_="filters"
        )
