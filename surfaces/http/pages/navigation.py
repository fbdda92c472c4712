"""The navigation of each service, and the banner text that says whether the service runs on a recording.

To add a page to the navigation, add one entry to the tuple of the service that serves it.
"""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from interlock.core.identity.display_names import DisplayNames

if TYPE_CHECKING:
    from interlock.replay.manifest import Replay


@dataclass(frozen=True)
class NavigationItem:
    """An entry in the navigation. Pages whose path starts with `path` belong to it."""

    name: str
    path: str


CHAT_NAV = NavigationItem("Chat", "/")
INCIDENTS_NAV = NavigationItem("Incidents", "/incidents")
CHANGES_NAV = NavigationItem("Changes", "/changes")
KNOWLEDGE_NAV = NavigationItem("Knowledge", "/knowledge")
NOTES_NAV = NavigationItem("Notes", "/notes")
HEALTH_NAV = NavigationItem("Health", "/health")
AUDIT_NAV = NavigationItem("Audit", "/audit")
DEFAULT_NAV_ITEMS = (CHAT_NAV, INCIDENTS_NAV, CHANGES_NAV, KNOWLEDGE_NAV, NOTES_NAV)
"""The navigation entries of `interlock serve` that every user sees."""
OPERATOR_NAV_ITEMS = (HEALTH_NAV, AUDIT_NAV)
"""The additional navigation entries for users who may open the operator pages."""
SIGN_OUT_PATH = "/sign-out"
DEMO_ROLE_PATH = "/demo/role"
APPROVALS_NAV_ITEMS = (CHANGES_NAV,)
"""The navigation entries of `interlock approvals`."""


@dataclass(frozen=True)
class Site:
    """The data about a service that every page shows.

    `recording_label` names the recording and its current time, and is '' for a live service. `can_sign_out`
    says that the user has a session to end.
    """

    nav_items: tuple[NavigationItem, ...] = ()
    recording_label: str = ""
    can_sign_out: bool = False
    names: DisplayNames = field(default_factory=DisplayNames)
    is_demo: bool = False


DEMO_SITE = Site(DEFAULT_NAV_ITEMS, "Demo on a recorded cluster", is_demo=True)


def build_site_with_replay_label(replay: Replay | None) -> Site:
    """Build the `Site` of `interlock serve`. It has a recording label if a replay is given."""
    if replay is None:
        return Site(DEFAULT_NAV_ITEMS)
    replay_time = f"{replay.now.day} {replay.now:%b %Y, %H:%M} UTC"
    return Site(DEFAULT_NAV_ITEMS, f"Recording {replay.folder.name}, {replay_time}")
