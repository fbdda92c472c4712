"""Writes the sections of a postmortem, and renders them as Markdown. Its web page shows the same sections.

Text from outside sources is escaped, so it adds no markup and links only to allowed hosts.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Iterator, Sequence
from functools import partial
from typing import NamedTuple

from interlock.agent.incidents.fix import describe_fix
from interlock.agent.incidents.incident import Incident, list_fix_change_ids
from interlock.agent.incidents.postmortem import Postmortem, PostmortemMoment
from interlock.approvals.record.changes import Change
from interlock.approvals.record.titles import describe_target, format_title
from interlock.approvals.record.view import build_change_view
from interlock.core.clock import format_short_age
from interlock.core.redaction.markdown_safety import sanitize_markdown
from interlock.core.text.invisible_chars import escape_invisible_chars
from interlock.core.text.wording import capitalize_sentence, join_first_names
from interlock.surfaces.answers import split_sentences
from interlock.surfaces.change_words import describe_participants
from interlock.surfaces.incidents import MAX_LISTED_ALERTS

_MARKUP_PATTERN = re.compile(r"([\\`*\[\]|~]|(?<![A-Za-z0-9])_|_(?![A-Za-z0-9]))")
_CHANGE_ID_SUFFIX_PATTERN = re.compile(r" \(chg-[0-9a-f]+\)")
_EMPTY_SECTION_TEXT = "Nothing was recorded."
_REPLAY_TIMELINE_TITLE = "While the recording was played (UTC)"
_RULED_OUT_INTRO = "The automatic diagnosis ruled these out at triage, and only its own offer was changed before the symptom ended."
_NOTHING_RULED_OUT_TEXT = (
    "Nothing is listed. What the automatic checks ruled out counts only if they also found the cause, "
    "only their offer was changed before the symptom ended, and no later answer differs."
)


class PostmortemSection(NamedTuple):
    """`title` and `intro` are fixed texts. `bullets` hold text from outside."""

    title: str
    intro: str
    bullets: list[str]


def render_postmortem_markdown(
    postmortem: Postmortem,
    allowed_hosts: Collection[str] = (),
    *,
    decisions: Collection[str] = (),
    answers: Collection[str] = (),
) -> str:
    """Render the postmortem as a Markdown page. Links lead only to `allowed_hosts`.

    `decisions` and `answers` come from the incident's chat, and are only for a member of its channel.
    """
    escape = partial(escape_markdown_line, allowed_hosts=allowed_hosts)
    incident = postmortem.incident
    lines = [
        f"# {escape(incident.title)}",
        "",
        *map(escape, describe_incident_outcome(incident, postmortem.changes)),
    ]
    for section in list_postmortem_sections(postmortem, decisions=decisions, answers=answers):
        lines += ["", f"## {section.title}"]
        if section.intro:
            lines += ["", section.intro]
        if section.bullets:
            lines += ["", *(f"- {escape(bullet)}" for bullet in section.bullets)]
    return "\n".join(lines) + "\n"


def list_postmortem_sections(
    postmortem: Postmortem, *, decisions: Collection[str] = (), answers: Collection[str] = ()
) -> Iterator[PostmortemSection]:
    yield _build_section("Impact", _describe_incident_impact(postmortem))
    replay_moments = [
        moment for moment in postmortem.timeline if postmortem.is_on_recording and moment.is_own_time
    ]
    moments = [moment for moment in postmortem.timeline if moment not in replay_moments]
    yield _build_section("Timeline (UTC)", _format_timeline_lines(moments, postmortem))
    if replay_moments:
        yield _build_section(_REPLAY_TIMELINE_TITLE, _format_timeline_lines(replay_moments, postmortem))
    causes = list(postmortem.causes)
    if postmortem.model_finding:
        causes.insert(0, f"The model's finding at triage: {postmortem.model_finding}")
    yield _build_section("Cause", causes)
    if answers:
        yield _build_section("Later answers in the thread", answers)
    yield _build_section("What was done, and by whom", _describe_changes_and_fix(postmortem))
    if decisions:
        yield _build_section("Decisions, as said in the channel", decisions)
    ruled_out_intro = _RULED_OUT_INTRO if postmortem.ruled_out else _NOTHING_RULED_OUT_TEXT
    yield PostmortemSection("Ruled out", ruled_out_intro, [*postmortem.ruled_out])
    yield _build_section("Links", _format_postmortem_links(postmortem))


def _build_section(title: str, texts: Iterable[str]) -> PostmortemSection:
    bullets = list(texts)
    return PostmortemSection(title, "" if bullets else _EMPTY_SECTION_TEXT, bullets)


def escape_markdown_line(text: str, allowed_hosts: Collection[str]) -> str:
    """Collapse text to one line and escape it, so that Markdown shows it literally."""
    return sanitize_markdown(
        _MARKUP_PATTERN.sub(r"\\\1", escape_invisible_chars(" ".join(text.split()), multiline=False)),
        allowed_hosts,
    )


def describe_incident_outcome(incident: Incident, changes: Sequence[Change] = ()) -> Iterator[str]:
    """Say how the incident ended. The brief describes a running incident and its next step, so it fits only that."""
    ended_at = incident.ended_at
    if ended_at:
        duration = format_short_age(ended_at, incident.present_began_at)
        yield f"The alerts ended at {ended_at:%Y-%m-%d %H:%M} UTC, {duration} after they began."
        if incident.fix:
            yield f"{capitalize_sentence(_describe_incident_fix(incident, changes))}."
    if not incident.brief:
        yield incident.problem or "It was not triaged."
    elif not ended_at:
        yield from split_sentences(incident.brief)


def _describe_incident_impact(postmortem: Postmortem) -> Iterator[str]:
    incident = postmortem.incident
    end = incident.ended_at
    duration_text = (
        f"{format_short_age(end, incident.present_began_at)}, until {end:%Y-%m-%d %H:%M}"
        if end
        else "it goes on"
    )
    yield f"From {incident.present_began_at:%Y-%m-%d %H:%M} UTC; {duration_text}"
    if incident.recurred_at:
        yield f"It had fired before, first at {incident.began_at:%Y-%m-%d %H:%M} UTC"
    if postmortem.symptom:
        yield f"At triage: {postmortem.symptom}"
    yield f"Cluster {incident.cluster}, namespaces: {', '.join(incident.namespaces) or 'none named'}"
    alert_names = [*dict.fromkeys(alert.title for alert in incident.alerts)]
    severity = f", severity {incident.severity}" if incident.severity else ""
    yield f"Alerts: {incident.alert_count}{severity}: {join_first_names(alert_names, MAX_LISTED_ALERTS)}"
    yield from dict.fromkeys(
        summary
        for alert in incident.alerts[:MAX_LISTED_ALERTS]
        if (summary := alert.annotations.get("summary"))
    )


def _format_timeline_lines(moments: Iterable[PostmortemMoment], postmortem: Postmortem) -> Iterator[str]:
    names, titles = postmortem.names, _format_change_titles(postmortem.changes)
    for moment in moments:
        text = f"{titles[moment.change_id]}: {moment.text}" if moment.change_id else moment.text
        text = names.replace_ids(_CHANGE_ID_SUFFIX_PATTERN.sub("", text))
        principal_suffix = f" ({names.replace_ids(moment.principal)})" if moment.principal else ""
        yield f"{moment.at:%Y-%m-%d %H:%M:%S} {text}{principal_suffix}"


def _format_change_titles(changes: Sequence[Change]) -> dict[str, str]:
    return {change.id: capitalize_sentence(format_title(change)) for change in changes}


def _describe_incident_fix(incident: Incident, changes: Sequence[Change]) -> str:
    text = _CHANGE_ID_SUFFIX_PATTERN.sub("", describe_fix(incident.fix)) if incident.fix else ""
    fix_ids = list_fix_change_ids(incident.fix)
    if any(change.undone_by for change in changes if change.id in fix_ids):
        return f"{text}; {'part of it' if fix_ids[1:] else 'it'} was undone later"
    return text


def _describe_changes_and_fix(postmortem: Postmortem) -> Iterator[str]:
    names, titles = postmortem.names, _format_change_titles(postmortem.changes)
    for change in postmortem.changes:
        view = build_change_view(change, names.format_name)
        milestones = change.follow_up.milestones if change.follow_up and not change.was_undone else ()
        opening = f"{titles[change.id]} · {describe_target(change)}. {view.summary} {capitalize_sentence(view.origin)}."
        yield " ".join(
            [opening, *describe_participants(change, names), *(last.text for last in milestones[-1:])]
        )
    if fix := postmortem.incident.fix:
        principal_suffix = f" ({names.replace_ids(str(fix['principal']))})" if fix["principal"] else ""
        yield _describe_incident_fix(postmortem.incident, postmortem.changes) + principal_suffix


def _format_postmortem_links(postmortem: Postmortem) -> Iterator[str]:
    """Only this section has ids: those that open the incident and its changes. The JSON has the others."""
    yield f"Incident {postmortem.incident.id}"
    yield from (
        f"{title}: {change_id}" for change_id, title in _format_change_titles(postmortem.changes).items()
    )
    yield from (f"{name}: {address}" for address, name in postmortem.links.items())
    if postmortem.evidence:
        yield f"Evidence: {'; '.join(citation.rpartition(' ')[0] for citation in postmortem.evidence)}"
