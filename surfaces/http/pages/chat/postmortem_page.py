"""Renders a postmortem for reading, with links that copy and download its Markdown."""

from __future__ import annotations

from collections.abc import Iterator

from interlock.agent.incidents.postmortem import Postmortem
from interlock.surfaces.http.pages.html import Html, render_tag
from interlock.surfaces.http.pages.layout import render_bullet_list, render_section
from interlock.surfaces.postmortem import describe_incident_outcome, list_postmortem_sections


def render_postmortem(postmortem: Postmortem, incident_path: str) -> Iterator[Html]:
    markdown_url = f"{incident_path}/postmortem.md"
    yield render_tag(
        "p",
        render_tag("a", "Back to the incident", href=incident_path),
        render_tag("a", "Copy as Markdown", href=markdown_url, class_="copy"),
        render_tag("a", "Download", href=markdown_url, download=True),
        class_="onward",
    )
    yield from (
        render_tag("p", line) for line in describe_incident_outcome(postmortem.incident, postmortem.changes)
    )
    for section in list_postmortem_sections(postmortem):
        intro = render_tag("p", section.intro) if section.intro else None
        yield render_section(section.title, intro, render_bullet_list(section.bullets))
