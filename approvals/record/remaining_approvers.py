"""Says who can still approve a change, and whether they are enough. It is for display, and grants nothing."""

from __future__ import annotations

from pydantic import Field

from interlock.core.identity.display_names import DisplayNames
from interlock.core.strict_model import StrictModel


class RemainingApprovers(StrictModel):
    """`known_ids` is empty for a viewer who may not see names. `shortage` is '' if enough people can approve."""

    known_ids: tuple[str, ...] = ()
    may_have_more: bool = False
    shortage: str = ""
    can_requester_sign: bool = Field(default=False, exclude=True)
    uncounted_count: int = Field(default=0, exclude=True)
    """The approvals that no longer count."""
    missing_groups: tuple[str, ...] = Field(default=(), exclude=True)

    def format_names(self, names: DisplayNames) -> str:
        """Return the people as one phrase, or '' if there is nobody to name."""
        people = ", ".join(map(names.format_name, self.known_ids))
        return f"{people} and perhaps others" if people and self.may_have_more else people
