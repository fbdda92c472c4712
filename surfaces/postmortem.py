"""Renders a postmortem as Markdown.

Text from outside sources is escaped, so it adds no markup and links only to allowed hosts.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator

from interlock.agent.incidents.fix import describe_fix
from interlock.agent.incidents.postmortem import Postmortem
from interlock.core.clock import format_short_age
from interlock.core.redaction.markdown_safety import sanitize_markdown
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import join_first_names
from interlock.surfaces.answers import split_sentences
from interlock.surfaces.incidents import MAX_LISTED_ALERTS

_MARKUP_PATTERN = re.compile(r"([\\`*\[\]|~]|(?<![A-Za-z0-9])_|_(?![A-Za-z0-9]))")
_EMPTY_SECTION_TEXT = "Nothing was recorded."


def render_postmortem_markdown(
    postmortem: Postmortem, allowed_hosts: Collection[str] = (), *, decisions: Collection[str] = ()
) -> str:
    """Render the postmortem as a Markdown page. Links lead only to `allowed_hosts`."""

    def escape_markdown_text(text: str) -> str:
        return escape_markdown_line(text, allowed_hosts)

    def format_bullet_list(texts: Iterable[str]) -> list[str]:
        return [f"- {escape_markdown_text(text)}" for text in texts] or [_EMPTY_SECTION_TEXT]

    incident = postmortem.incident
    decision_lines = []
    if decisions:
        decision_lines = _format_markdown_section(
            "Decisions, as said in the channel", format_bullet_list(decisions)
        )
    lines = [
        f"# {escape_markdown_text(incident.title)}",
        "",
        *map(
            escape_markdown_text,
            split_sentences(incident.brief) or [incident.problem or "It was not triaged."],
        ),
        "",
        *_format_markdown_section("Impact", format_bullet_list(_describe_incident_impact(postmortem))),
        *_format_markdown_section("Timeline (UTC)", format_bullet_list(_format_timeline_lines(postmortem))),
        *_format_markdown_section("Cause", format_bullet_list(postmortem.causes)),
        *_format_markdown_section(
            "What was done, and by whom", format_bullet_list(_describe_changes_and_fix(postmortem))
        ),
        *decision_lines,
        *_format_markdown_section("Ruled out", format_bullet_list(postmortem.ruled_out)),
        *_format_markdown_section("Links", format_bullet_list(_format_postmortem_links(postmortem))),
    ]
    return "\n".join(lines).rstrip() + "\n"


def escape_markdown_line(text: str, allowed_hosts: Collection[str]) -> str:
    """Collapse text to one line and escape it, so that Markdown shows it literally."""
    return sanitize_markdown(
        _MARKUP_PATTERN.sub(r"\\\1", escape_invisible_chars(" ".join(text.split()), multiline=False)),
        allowed_hosts,
    )


def _format_markdown_section(title: str, rows: list[str]) -> list[str]:
    return [f"## {title}", "", *rows, ""]


def _describe_incident_impact(postmortem: Postmortem) -> Iterator[str]:
    incident = postmortem.incident
    end = incident.ended_at
    duration_text = (
        f"{format_short_age(end, incident.began_at)}, until {end:%Y-%m-%d %H:%M}" if end else "it goes on"
    )
    yield f"From {incident.began_at:%Y-%m-%d %H:%M} UTC; {duration_text}"
    yield f"Cluster {incident.cluster}, namespaces: {', '.join(incident.namespaces) or 'none named'}"
    alert_names = [*dict.fromkeys(alert.name for alert in incident.alerts)]
    severity = f", severity {incident.severity}" if incident.severity else ""
    yield f"Alerts: {len(incident.alerts)}{severity}: {join_first_names(alert_names, MAX_LISTED_ALERTS)}"
    yield from dict.fromkeys(
        summary
        for alert in incident.alerts[:MAX_LISTED_ALERTS]
        if (summary := alert.annotations.get("summary"))
    )


def _format_timeline_lines(postmortem: Postmortem) -> Iterator[str]:
    for moment in postmortem.timeline:
        principal_suffix = f" ({moment.principal})" if moment.principal else ""
        yield f"{moment.at:%Y-%m-%d %H:%M:%S} {moment.text}{principal_suffix}"


def _describe_changes_and_fix(postmortem: Postmortem) -> Iterator[str]:
    for change in postmortem.changes:
        change_text = f"{change.id} {change.action} of {change.target}: {change.state}, asked for by"
        decisions_text = "".join(
            f"; {decision.principal}: {decision.verdict}" for decision in change.decisions
        )
        yield f"{change_text} {', '.join(change.requesters)}{decisions_text}"
    if fix := postmortem.incident.fix:
        principal_suffix = f" ({fix['principal']})" if fix["principal"] else ""
        yield f"{describe_fix(fix)}{principal_suffix}"


def _format_postmortem_links(postmortem: Postmortem) -> Iterator[str]:
    yield f"Incident {postmortem.incident.id}, conversation {postmortem.incident.conversation or 'none'}"
    yield from (f"{name}: {address}" for address, name in postmortem.links.items())
    if postmortem.evidence:
        yield f"Evidence: {'; '.join(postmortem.evidence)}"
