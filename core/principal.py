"""Defines `Principal`, the identity that every call carries.

Guarantees: a principal is immutable and has one canonical id. `core.identity` does the authentication.
"""

from __future__ import annotations

import getpass
import re
from dataclasses import dataclass, field
from datetime import datetime
from typing import Literal

PrincipalKind = Literal["person", "service"]
_INVALID_NAME_CHARS_PATTERN = re.compile(r"[^A-Za-z0-9._@-]+")


@dataclass(frozen=True)
class Principal:
    """A person or a machine, identified by one canonical id such as `local:ana` or `oidc:ana@example.com`."""

    id: str
    kind: PrincipalKind = "person"
    groups: tuple[str, ...] = ()
    surface: str = "cli"
    groups_issued_at: datetime | None = field(default=None, compare=False, repr=False)
    """When the identity provider reported `groups`, if they come from a token or a session."""
    channel: str = field(default="", compare=False, repr=False, kw_only=True)
    """The chat channel in which this reader gets a text. Private words from elsewhere never go there."""

    @property
    def audience(self) -> Principal | None:
        """A second reader, who must also be allowed all that this principal reads."""
        return None

    @property
    def sees_as(self) -> tuple[str, tuple[str, ...]]:
        """The id and the current groups, which together determine what the principal may see.

        Stored data is keyed by this value.
        """
        viewer_id = f"{self.id} for {self.audience.id}" if self.audience else self.id
        return viewer_id, tuple(sorted(set(self.groups)))


@dataclass(frozen=True)
class AudienceBoundPrincipal(Principal):
    """A service that reads only what a member of `audience_group` may also read in Slack."""

    audience_group: str = ""

    @property
    def audience(self) -> Principal:
        group = self.audience_group
        return Principal(f"audience:{group}", groups=(group,), surface="slack", channel=self.channel)


def local_principal() -> Principal:
    """Return the principal of the local terminal user.

    By default it may read, but it is never enough to decide on a change.
    """
    try:
        name = getpass.getuser()
    except KeyError, OSError:
        name = "unknown"
    return Principal(id=f"local:{_INVALID_NAME_CHARS_PATTERN.sub('_', name)}")
