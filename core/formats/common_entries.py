"""Lets a generated reference page describe once the options or arguments that many of its sections share.

An entry is common only if both its name and its whole description are equal, so no section loses a difference.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Iterable, Mapping
from dataclasses import dataclass

_MIN_USES = 5


@dataclass(frozen=True)
class CommonEntries:
    """The descriptions, by name, that a page gives under one heading."""

    heading: str
    descriptions: Mapping[str, str]

    def select_own(self, entries: Mapping[str, str]) -> dict[str, str]:
        """Return the entries that a section must describe itself."""
        return {name: text for name, text in entries.items() if self.descriptions.get(name) != text}

    def render_link(self, entries: Mapping[str, str]) -> list[str]:
        """Return a paragraph that names a section's common entries and links to them, or no paragraph."""
        own_entries = self.select_own(entries)
        common_names = [f"`{name}`" for name in entries if name not in own_entries]
        if not common_names:
            return []
        anchor = self.heading.lower().replace(" ", "-")
        return [f"[{self.heading}](#{anchor}): {', '.join(common_names)}."]

    def render_own_table(self, table_header: str, rows: Mapping[str, str]) -> list[str]:
        """Return a section's paragraphs: the link to its common rows, and the table of its other rows."""
        paragraphs = self.render_link(rows)
        own_rows = self.select_own(rows)
        if own_rows:
            paragraphs.append("\n".join([table_header, *own_rows.values()]))
        return paragraphs

    def render_common_table(self, table_header: str) -> str:
        """Render the section to which the links lead."""
        table = "\n".join([table_header, *self.descriptions.values()])
        return f"## {self.heading}\n\nThese apply only where a section names them.\n\n{table}"


def find_common_entries(heading: str, sections: Iterable[Mapping[str, str]]) -> CommonEntries:
    """Find the entries that many sections share. Of several descriptions of one name, the most used is common."""
    use_counts = Counter(entry for section in sections for entry in section.items())
    descriptions: dict[str, str] = {}
    for (name, description), use_count in use_counts.most_common():
        if use_count >= _MIN_USES:
            descriptions.setdefault(name, description)
    return CommonEntries(heading, descriptions)
