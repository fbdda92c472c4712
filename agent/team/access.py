"""Decides who may see the team's instructions and skills, and the past incidents that an answer names."""

from __future__ import annotations

from contextvars import ContextVar
from typing import TYPE_CHECKING

from interlock.agent.team.settings import TeamSettings
from interlock.core.context_variables import set_for_block
from interlock.core.errors import InterlockError
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.groups import is_among_readers

if TYPE_CHECKING:
    from interlock.agent.incidents.answers import IncidentServices
    from interlock.core.identity import Principal

GUIDANCE_TOOL = "team_guidance"
GUIDANCE_SYSTEM, INCIDENTS_SYSTEM = "team", "incidents"
"""The system names used in locators.

The locator's query is a source label (guidance) or an incident id (incidents).
"""
_INCIDENTS_BEING_CHECKED: ContextVar[tuple[str, ...]] = ContextVar("incidents_being_checked", default=())
"""A triage can inherit a search that found its own incident."""


def can_read_guidance_source(runtime: IncidentServices, reader: Principal, label: str) -> bool:
    """Return whether the reader may see an instruction or a skills folder.

    The reader must be in one of the source's reader groups, if it has any, and the policy must allow the
    access. A source that no longer exists is denied.
    """
    source = runtime.settings.get_section(TeamSettings).get_guidance_sources_by_label().get(label)
    if source is None or not is_among_readers(runtime.policy, reader, source.readers):
        return False
    request = AuthzRequest("knowledge", label, kind="Source", source=label)
    return authorize(runtime.policy, reader, request).allowed


def can_read_incident(runtime: IncidentServices, reader: Principal, incident_id: str) -> bool:
    """Return whether the reader may read the whole incident. An incident that no longer exists is denied."""
    from interlock.agent.incidents.client import IncidentClient

    checked_ids = _INCIDENTS_BEING_CHECKED.get()
    if incident_id in checked_ids:
        return True
    try:
        with set_for_block(_INCIDENTS_BEING_CHECKED, (*checked_ids, incident_id)):
            IncidentClient(runtime).get_whole(reader, incident_id)
    except InterlockError:
        return False
    return True
