"""Renders the text of an answer as HTML.

Citations link to their evidence, and the times in Interlock's own sentences are marked up for the reader's time zone.

Guarantee: everything except our own markers stays plain text.
"""

from __future__ import annotations

import re
from collections.abc import Callable, Iterator, Sequence
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta

from interlock.agent.answers.answer import UNVERIFIED_PREFIX
from interlock.agent.answers.code_citations import resolve_code_citation
from interlock.core.clock import parse_time
from interlock.core.evidence.model import Locator
from interlock.surfaces.http.pages.html import Child, Html, join_html, render_tag
from interlock.surfaces.http.pages.layout import render_with_path_breaks
from interlock.surfaces.http.pages.times import MONTHS, format_utc_time, render_time_element

CITATION_PATTERN = re.compile(r" ?\[(E\d{1,6}(?:, ?E\d{1,6}){0,40})\]")
_MAX_SEPARATE_CITATIONS = 2
"""Maximum number of separate citation links beside a statement, if `groups_citations` is set.

With more, the first link represents all of them.
"""
_TIME_PATTERN = re.compile(
    r"(?P<stamp>\b\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d(?:\.\d+)?Z)"
    r"|(?<![\w:])(?P<clock>(?:[01]\d|2[0-3]):[0-5]\d) UTC(?: on (?P<day>\d{1,2}) (?P<month>[A-Z][a-z]{2}))?"
)


@dataclass(frozen=True)
class AnswerTextRenderer:
    """Renders the text of one answer.

    `now` is the time of the answer, or None for a model's words, whose times stay as they are.
    `evidence_url` maps a display id to a URL, or to '' for no link.
    """

    now: datetime | None
    evidence_url: Callable[[str], str]
    groups_citations: bool = False
    """Whether many citations collapse into one link. The linked page then leads to the others."""
    locators: Sequence[Locator] = ()

    def render_code(self, text: str) -> Html:
        """Render inline code. A `path:line` that a tool read links to its forge."""
        code = render_tag("code", text)
        locator = resolve_code_citation(text, self.locators)
        if locator is None or not locator.url.startswith(("https://", "http://")):
            return code
        return render_tag("a", code, href=locator.url, rel="noreferrer noopener")

    def render_text(self, text: str) -> Html:
        """Render a sentence or statement with citation links, time elements and "unverified" badges."""
        leading_text, *unverified_segments = text.split(UNVERIFIED_PREFIX)
        badge = render_tag("span", "unverified", class_="unverified")
        return join_html(
            [
                self._link_citations(leading_text),
                *(badge + Html(" ") + self._link_citations(segment) for segment in unverified_segments),
            ]
        )

    def _link_citations(self, text: str) -> Html:
        parts: list[Child] = []
        position = 0
        for match in CITATION_PATTERN.finditer(text):
            parts += self._mark_up_times(text[position : match.start()])
            parts.append(
                self._render_citation_links([evidence_id.strip() for evidence_id in match[1].split(",")])
            )
            position = match.end()
        return join_html([*parts, *self._mark_up_times(text[position:])])

    def _render_citation_links(self, evidence_ids: Sequence[str]) -> Html:
        evidence_ids = [evidence_id for evidence_id in evidence_ids if self.evidence_url(evidence_id)]
        if self.groups_citations and len(evidence_ids) > _MAX_SEPARATE_CITATIONS:
            return self._render_citation_link(evidence_ids[0], f"{evidence_ids[0]} +{len(evidence_ids) - 1}")
        return join_html(
            [self._render_citation_link(evidence_id, evidence_id) for evidence_id in evidence_ids]
        )

    def _render_citation_link(self, evidence_id: str, label: str) -> Html:
        return Html(" ") + render_tag(
            "a", label, href=self.evidence_url(evidence_id), class_="cite", aria_label=f"Evidence {label}"
        )

    def _mark_up_times(self, text: str) -> Iterator[Child]:
        position = 0
        for match in _TIME_PATTERN.finditer(text):
            if self.now and (at := _parse_matched_time(match, self.now)):
                yield render_with_path_breaks(text[position : match.start()])
                yield render_time_element(
                    at, match[0] if match["clock"] else format_utc_time(at, self.now, "%H:%M:%S")
                )
                position = match.end()
        yield render_with_path_breaks(text[position:])


def _parse_matched_time(match: re.Match[str], now: datetime) -> datetime | None:
    try:
        if match["stamp"]:
            return parse_time(match["stamp"])
        hour, minute = map(int, match["clock"].split(":"))
        at = now.astimezone(UTC).replace(hour=hour, minute=minute, second=0, microsecond=0)
        if match["day"]:
            at = at.replace(month=MONTHS.index(match["month"]) + 1, day=int(match["day"]))
            at = at.replace(year=at.year - 1) if at > now + timedelta(days=1) else at
        return at
    except ValueError:
        return None
