"""The two roles that the user plays in the demo. Both may decide, so only the gate refuses a requester."""

from __future__ import annotations

from interlock.core.identity import Principal

REQUESTER = "requester"
APPROVER = "approver"
ROLES = (REQUESTER, APPROVER)
DEMO_LOGIN = "demo"
"""What a decision records as the strength of its login."""


def build_role_principal(role: str, surface: str = "cli") -> Principal:
    return Principal(f"demo:{role}", surface=surface)
