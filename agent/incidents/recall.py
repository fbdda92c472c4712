"""Finds a similar past incident for a triage without a language model.

An incident is similar if it has the same cause, ignoring times and numbers, or the same alert in the same
namespace.
"""

from __future__ import annotations

import re
from collections.abc import Iterable

from interlock.agent.incidents.fix import describe_fix
from interlock.agent.incidents.incident import Incident

_VARIABLE_PART_PATTERN = re.compile(r"\b[0-9a-f]*\d[\w:.]*")
"""Matches times, counts and the generated parts of pod names."""
_SENTENCE_BREAK_PATTERN = re.compile(r"(?<=[.!?”…])\s")


def find_similar_past_incident(incident: Incident, past_incidents: Iterable[Incident]) -> Incident | None:
    """Return the most similar past incident, or None.

    An incident with a known fix is preferred to a newer one.

    `past_incidents` must be sorted newest first. The result involves no other namespaces, so a user who may
    see this incident may also see the result.
    """
    candidates = [
        candidate
        for candidate in past_incidents
        if candidate.id != incident.id
        and candidate.state == "resolved"
        and candidate.cluster == incident.cluster
        and set(candidate.namespaces) <= set(incident.namespaces)
    ]
    cause = _extract_normalized_cause(incident)
    similar_incidents = [
        candidate for candidate in candidates if cause and _extract_normalized_cause(candidate) == cause
    ]
    similar_incidents += [
        candidate
        for candidate in candidates
        if candidate.title == incident.title and candidate not in similar_incidents
    ]
    return next(
        (candidate for candidate in similar_incidents if candidate.fix),
        similar_incidents[0] if similar_incidents else None,
    )


def describe_past_incident(past_incident: Incident) -> str:
    """Describe a past incident in one line, including its fix if that is known."""
    fix = past_incident.fix or {}
    fix_suffix = f"; {describe_fix(fix)}" if fix else ""
    if "note" in fix:  # the line is stored, and would outlive the note
        fix_suffix = f"; its fix is in {fix['note']}"
    return f"like {past_incident.id} of {past_incident.opened_at:%Y-%m-%d}{fix_suffix}"


def _extract_normalized_cause(incident: Incident) -> str:
    """Return the first sentence of the triage summary, with times, counts and generated names masked."""
    return (
        _VARIABLE_PART_PATTERN.sub("#", _SENTENCE_BREAK_PATTERN.split(incident.brief)[0])
        if incident.brief
        else ""
    )
