"""Checks whether a caller is on a list in `policy.access`.

This protects pages and halts, which no policy rule covers.
"""

from __future__ import annotations

from dataclasses import dataclass

from interlock.core.errors import Unreachable
from interlock.core.policy.access import is_in_access_list
from interlock.core.policy.cedar import GroupDirectory
from interlock.core.policy.settings import AccessSettings
from interlock.surfaces.auth.authn import Caller

OPERATE_SCOPE = "operate"


@dataclass(frozen=True)
class Roles:
    """The role checks for callers.

    `service_owner_id` is the canonical id of the user who runs the service. If `directory` is set, a caller's
    groups come from it and not from the caller's credential.
    """

    service_owner_id: str
    access: AccessSettings
    directory: GroupDirectory | None = None

    def is_operator(self, caller: Caller) -> bool:
        """Return whether the caller may open the health and audit pages."""
        return (
            caller.principal.id == self.service_owner_id
            or OPERATE_SCOPE in caller.scopes
            or self._is_on_access_list(self.access.operate, caller)
        )

    def can_halt_changes(self, caller: Caller) -> bool:
        """Return whether the caller may halt all changes.

        A known identity may, and so may anybody on the `approve` or `operate` access list.
        """
        return caller.identity.known or self._is_on_access_list(
            (*self.access.approve, *self.access.operate), caller
        )

    def _is_on_access_list(self, entries: tuple[str, ...], caller: Caller) -> bool:
        if not entries:
            return False
        try:
            groups = (
                self.directory.get_groups(caller.principal.id) if self.directory else caller.principal.groups
            )
        except Unreachable:
            groups = ()
        return is_in_access_list(entries, caller.principal.id, groups)
