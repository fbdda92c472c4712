"""Says where a change with an end stands. The record is for people and for timing, and authorizes nothing."""

from __future__ import annotations

from datetime import datetime
from typing import Literal

from interlock.core.strict_model import StrictModel

EndingState = Literal["pending", "returning", "returned", "skipped", "kept"]


class Settlement(StrictModel):
    """An approver's word on a change that did not go back. The history has the reason."""

    principal: str
    stays: bool
    """Whether the change stays in effect. Otherwise somebody took it back by hand."""


class Ending(StrictModel):
    """The end of a change that has started. `by` is the change that returns or keeps it."""

    at: datetime
    state: EndingState = "pending"
    by: str = ""
    reason: str = ""
    """Why the return was skipped, or could not be verified."""
    is_partial: bool = False
    """Whether some steps of a skipped return went back."""
    has_foreign_values: bool = False
    """Whether the undo of a skipped return meets what somebody else has set."""
    held_rollouts: str = ""
    """Why a return whose fields are back does not reach all pods."""
    cancelled_by: tuple[str, ...] = ()
    """The later changes that have set some of its fields for good. If they set all, its state is `kept`."""
    origin: str = ""
    earlier_requesters: tuple[str, ...] = ()
    is_paused: bool = False
    """Whether a skipped return has left Argo CD or Flux paused."""
    attempt_count: int = 0
    announced_at: datetime | None = None
    """When people were last told. Each new value is one notice."""
    settlement: Settlement | None = None

    @property
    def is_awaited(self) -> bool:
        """Whether the return is still to come."""
        return self.state in ("pending", "returning")

    @property
    def needs_attention(self) -> bool:
        """Whether something of the change stays in effect until a person acts."""
        return self.state == "skipped" or bool(self.held_rollouts)

    @property
    def undo_warning(self) -> str:
        is_overwriting = self.state == "skipped" and self.has_foreign_values
        return "The undo would overwrite what somebody else has set since." if is_overwriting else ""

    def format_status(self, *, shows_reason: bool = True) -> str:
        """Word the end for people. Without the reason, the text names no object."""
        status = self._format_state(shows_reason=shows_reason)
        if not self.cancelled_by or self.state == "skipped":
            return status
        later_changes = " and ".join(self.cancelled_by)
        if self.state == "kept" and self.by in self.cancelled_by:
            return f"It no longer goes back, because {later_changes} set its fields for good."
        return f"{status} That does not apply to the fields that {later_changes} set for good."

    def _format_state(self, *, shows_reason: bool) -> str:
        end_time = f"{self.at:%Y-%m-%d %H:%M} UTC"
        reason = f": {self.reason.removesuffix('.')}" if shows_reason and self.reason else ""
        if self.state == "returned" and self.held_rollouts:
            cause = f": {self.held_rollouts}" if shows_reason else ""
            failure = f" Its pods were not seen to work{reason}." if self.reason else ""
            return (
                "It has ended, and its fields are back, but its pods that got the temporary values "
                f"still run with them{cause}.{failure}"
            )
        if self.state == "returned" and self.reason:
            return f"It has ended, and its fields are back. Its pods were not seen to work{reason}."
        if self.state != "skipped":
            return {
                "pending": f"It goes back by itself at {end_time}.",
                "returning": "It is going back now.",
                "returned": "It has ended, and its fields are back.",
                "kept": f"It no longer ends at {end_time}, because {self.by} keeps it.",
            }[self.state]
        pause = " Argo CD or Flux stays paused until somebody resumes it." if self.is_paused else ""
        result = "only a part went back" if self.is_partial else "did not go back"
        return f"It was to end at {end_time}, and {result}{reason}.{pause} {self.undo_warning}".rstrip()
