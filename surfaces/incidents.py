"""Renders an incident as text that is the same on every surface.

Its brief (the short summary from its triage) is shown with one sentence per line, as in surfaces/answers.py.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime

from interlock.agent.incidents.fix import describe_fix
from interlock.agent.incidents.incident import UNCONFIRMED_END_NOTE, Incident, IncidentAlert, IncidentEvent
from interlock.agent.incidents.intake import format_incident_title
from interlock.agent.incidents.next_step import remove_next_step
from interlock.core.clock import format_short_age
from interlock.core.store.erasure import PRIVATE_FINDING_TEXT
from interlock.core.text.excerpts import shorten_middle
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import truncate_with_ellipsis
from interlock.surfaces.answers import split_sentences

MAX_MESSAGE_LINES, MAX_MESSAGE_CHARACTERS = 10, 900
MAX_LISTED_ALERTS = 10
_MAX_LINE_WIDTH = 160
_MAX_FIX_LENGTH = 300
_MAX_PROBLEM_LENGTH = 300
_MAX_OTHER_NAMES_LENGTH = 80


def format_incident_opening_message(incident: Incident, *, has_page_link: bool = False) -> str:
    """Format the first message of an incident's chat thread.

    It has the headline, the triage summary, any current or past fix, and the command that shows more. It is
    cut to `MAX_MESSAGE_LINES` and `MAX_MESSAGE_CHARACTERS`, and is updated as the incident changes.
    """
    brief = incident.brief
    if brief and incident.state == "resolved":
        brief = f"While it fired: {remove_next_step(brief)}"
    sentences = split_sentences(brief) if brief else []
    summary_lines = sentences or [
        _truncate_to_one_line(incident.problem or _describe_missing_triage(incident), _MAX_PROBLEM_LENGTH)
    ]
    footer_lines = format_incident_footer(incident, has_page_link=has_page_link).split("\n")
    max_lines = MAX_MESSAGE_LINES - len(footer_lines)
    lines = [format_incident_headline(incident), *summary_lines]
    if len(lines) > max_lines:  # the newest finding is last
        lines[max_lines - 3 : -2] = ["…"]
    footer = truncate_with_ellipsis(_join_escaped_lines(footer_lines), MAX_MESSAGE_CHARACTERS // 2)
    summary = shorten_middle(_join_escaped_lines(lines), MAX_MESSAGE_CHARACTERS - len(footer) - 1)
    return f"{summary}\n{footer}"


def _join_escaped_lines(lines: list[str]) -> str:
    return "\n".join(escape_invisible_chars(line, multiline=False) for line in lines)


def format_incident_footer(incident: Incident, *, has_page_link: bool = False) -> str:
    """Format the end of the first message: any current or past fix, and the incident's id.

    Unless the message links to the incident's page, the id is part of the command that shows more.
    """
    reference = (
        f"Incident {incident.id}" if has_page_link else f"More: interlock incidents show {incident.id}"
    )
    lines = [*_describe_current_or_past_fix(incident), reference]
    if {"new_names", "revised"} <= {event.kind for event in incident.present_events}:
        lines.insert(0, "A finding was revised in the thread.")
    return "\n".join(lines)


def format_incident_merge_notice(incident: Incident, target: Incident) -> str:
    """Format the line that replaces the first message of an incident that was merged into `target`."""
    title = _truncate_to_one_line(incident.title)
    return escape_invisible_chars(f"Merged: {title} is part of incident {target.id}.", multiline=False)


def format_incident_status_reply(incident: Incident, event: IncidentEvent) -> str:
    """Format the thread reply for an incident that is resolved, fires again or was triaged for new alert names."""
    if event.kind == "new_names":
        briefs = [other.text for other in incident.events if other.kind == "triaged" and other.at <= event.at]
        briefs = [incident.brief if brief == PRIVATE_FINDING_TEXT else brief for brief in briefs]
        lines = [
            _truncate_to_one_line(event.text),
            *split_sentences(briefs[-1] if briefs else incident.problem),
        ]
        text = _join_escaped_lines(lines[:MAX_MESSAGE_LINES])
        return truncate_with_ellipsis(text, MAX_MESSAGE_CHARACTERS)
    time_text = f"{event.at:%H:%M} UTC"
    if event.kind == "resolved":
        time_text = f"{incident.ended_at or event.at:%H:%M} UTC"
        occurrence = replace(
            incident, events=tuple(other for other in incident.events if other.at <= event.at)
        )
        duration = format_short_age(incident.ended_at or event.at, occurrence.present_began_at)
        # The first message names the fix, and is edited when the verdict comes.
        return (
            f"Resolved at {time_text}, {duration} after it began{_format_unconfirmed_end_suffix(occurrence)}."
        )
    return f"Firing again since {time_text}."


def format_incident_headline(incident: Incident) -> str:
    """Format one line with the incident's state, title, severity and start time.

    A resolved incident also shows its end time. A firing one names the alerts that fire now.
    """
    if incident.state == "resolved":
        severity = _format_severity_suffix(incident.severity)
        ended_at = incident.ended_at or incident.joined_at
        return f"Resolved: {_truncate_to_one_line(incident.title, 120)}{severity}, {_format_time_range(incident.present_began_at, ended_at)}{_format_unconfirmed_end_suffix(incident)}"
    incident = _retitle_after_firing_alerts(incident)
    title = _truncate_to_one_line(incident.title, 120)
    severity = _format_severity_suffix(incident.severity)
    start_time = _format_utc_time(incident.present_began_at, incident.opened_at)
    return f"Firing: {title}{severity} since {start_time}{_format_other_alerts_suffix(incident)}{_format_unconfirmed_end_suffix(incident)}"


def _format_unconfirmed_end_suffix(incident: Incident) -> str:
    notes = (alert.annotations.get("description") for alert in incident.present_alerts if not alert.ends_at)
    return f"; {UNCONFIRMED_END_NOTE}" if UNCONFIRMED_END_NOTE in notes else ""


def _retitle_after_firing_alerts(incident: Incident) -> Incident:
    """Leave out the resolved alerts if the one that gave the incident its title is among them."""
    firing_alerts = tuple(alert for alert in incident.alerts if alert.status == "firing")
    titles = [format_incident_title(alert.to_alert()) for alert in firing_alerts]
    if not titles or incident.title in titles:
        return incident
    return replace(incident, title=titles[0], severity=firing_alerts[0].severity, alerts=firing_alerts)


def _format_severity_suffix(severity: str) -> str:
    return f" ({_truncate_to_one_line(severity, 20)})" if severity else ""


def _format_other_alerts_suffix(incident: Incident) -> str:
    if incident.firing < 2:
        return ""
    firing_alerts = [alert for alert in incident.alerts if alert.status == "firing"]
    titled_names = {
        alert.title for alert in firing_alerts if format_incident_title(alert.to_alert()) == incident.title
    }
    other_names = dict.fromkeys(alert.title for alert in firing_alerts if alert.title not in titled_names)
    names_text = _truncate_to_one_line(", ".join(other_names), _MAX_OTHER_NAMES_LENGTH)
    return f"; {incident.firing} alerts, also {names_text}" if names_text else f"; {incident.firing} alerts"


def format_incident_list_row(incident: Incident) -> str:
    """Format an incident as one row of a list."""
    brief = split_sentences(incident.brief)[0] if incident.brief else incident.problem
    row = f"{incident.id} {incident.opened_at:%m-%d %H:%M} {incident.state:8} {_truncate_to_one_line(incident.title, 60)}"
    return escape_invisible_chars(
        f"{row}: {_truncate_to_one_line(brief, _MAX_LINE_WIDTH)}" if brief else row, multiline=False
    )


def render_incident_details(incident: Incident) -> list[str]:
    """Render the incident's headline, triage summary, fix, alerts and timeline as lines."""
    summary_lines = (
        split_sentences(incident.brief)
        if incident.brief
        else [incident.problem or _describe_missing_triage(incident)]
    )
    lines = [
        format_incident_headline(incident),
        *summary_lines,
        *_describe_current_or_past_fix(incident),
        "",
        f"Alerts ({incident.firing} of {incident.alert_count} firing)",
        *_format_alert_lines(incident),
        "",
        "Timeline (UTC)",
        *(
            f"  {event.at:%m-%d %H:%M:%S} {event.text}{_format_principal_suffix(event)}"
            for event in incident.events
        ),
    ]
    return [escape_invisible_chars(line, multiline=False) for line in lines]


def _format_time_range(start: datetime, end: datetime) -> str:
    return f"{_format_utc_time(start, end)} to {_format_utc_time(end, start)}"


def _format_utc_time(moment: datetime, reference_time: datetime) -> str:
    """Format a time in UTC. Include the date if it differs from the date of `reference_time`."""
    return f"{moment:%H:%M} UTC" if moment.date() == reference_time.date() else f"{moment:%Y-%m-%d %H:%M} UTC"


def _format_alert_lines(incident: Incident) -> Iterator[str]:
    for alert in incident.alerts[:MAX_LISTED_ALERTS]:
        yield f"  {alert.status:8} {alert.name} {_format_alert_labels(alert)}".rstrip()
    if len(incident.alerts) > MAX_LISTED_ALERTS:
        yield f"  and {len(incident.alerts) - MAX_LISTED_ALERTS} more (--json lists all)"


def _format_alert_labels(alert: IncidentAlert) -> str:
    label_pairs = (f"{key}={value}" for key, value in alert.labels.items() if key != "alertname")
    return _truncate_to_one_line(" ".join(label_pairs), _MAX_LINE_WIDTH)


def _describe_current_or_past_fix(incident: Incident) -> list[str]:
    """Return one line that describes the incident's fix.

    If it has none and still fires, describe a similar past incident and its fix. Return an empty list if
    there is neither.
    """
    if incident.fix:
        fix_text = describe_fix(incident.fix)
        return [
            _truncate_to_one_line(fix_text[0].upper() + fix_text[1:].removesuffix(".") + ".", _MAX_FIX_LENGTH)
        ]
    recalled_texts = [event.text for event in incident.present_events if event.kind == "recalled"]
    return (
        [_truncate_to_one_line(f"Seen before: {recalled_texts[-1]}.", _MAX_FIX_LENGTH)]
        if recalled_texts and incident.state == "firing"
        else []
    )


def _describe_missing_triage(incident: Incident) -> str:
    return "Looking into it." if incident.care == "triage" and incident.state == "firing" else "Not triaged."


def _format_principal_suffix(event: IncidentEvent) -> str:
    return f" ({event.principal})" if event.principal else ""


def _truncate_to_one_line(text: str, max_length: int = _MAX_LINE_WIDTH) -> str:
    return truncate_with_ellipsis(" ".join(text.split()), max_length)
