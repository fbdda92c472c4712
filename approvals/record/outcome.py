"""Defines what the execution of a change did."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass

from pydantic import JsonValue

from interlock.approvals.pull_requests.repositories import PullRequest
from interlock.approvals.record.request_command import format_request_command


@dataclass(frozen=True)
class Outcome:
    """The result of executing a change.

    `changed` is None while it is unknown whether anything changed. `inverse` is the request that would undo
    the change.
    """

    changed: bool | None
    verified: bool
    evidence: str
    inverse: Mapping[str, JsonValue] | None = None
    pull_request: PullRequest | None = None

    @property
    def can_be_undone(self) -> bool:
        """Whether something changed, and an action reverts it. Otherwise `inverse` may hold only a reason."""
        return bool(self.changed and self.inverse and self.inverse.get("action"))

    def to_json(self) -> dict[str, JsonValue]:
        """Return the outcome in the JSON form in which it is stored and shown."""
        return {key: value for key, value in asdict(self).items() if value or key != "pull_request"}

    def format_lines(self, *, is_demo: bool = False, with_undo: bool = True) -> list[str]:
        """Return the evidence, if there is any, as a line of text.

        With `with_undo`, add a line with the undo command if the change is not verified and can be undone.
        """
        undo_command = (
            format_request_command(self.inverse, is_demo=is_demo)
            if with_undo and self.inverse and not self.verified
            else ""
        )
        return [line for line in (self.evidence, undo_command and f"to undo: {undo_command}") if line]
