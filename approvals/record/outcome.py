"""Defines why a change ended, and what its execution did. Code decides by these fields, and never by a note."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import asdict, dataclass
from typing import Literal

from pydantic import JsonValue

from interlock.approvals.clusters.job_endings import EndedJob
from interlock.approvals.pull_requests.repositories import PullRequest
from interlock.approvals.record.request_command import format_request_command
from interlock.approvals.sequences.progress import StepResult

Cause = Literal["applied", "not_working", "job_ended", "command_ran", "halted", "replaced", "other"]
"""Why a change ended, where its state leaves that open.

`applied` is a success with nothing to add. `not_working` was made, but its pods do not run. With `job_ended`,
the outcome has the Job. With `command_ran`, its output is stored. `halted` and `replaced` were revoked by a halt and by a corrected request.
"""
CAUSE_FIELD = "cause"
"""Its key in the stored outcome. That of a revoked change has no other key."""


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
    steps: tuple[StepResult, ...] = ()
    jobs: tuple[EndedJob, ...] = ()
    """The Jobs that the executor saw end."""

    @property
    def can_be_undone(self) -> bool:
        """Whether something changed, and an action reverts it. Otherwise `inverse` may hold only a reason."""
        return bool(self.changed and self.inverse and self.inverse.get("action"))

    def to_json(self) -> dict[str, JsonValue]:
        """Return the documented JSON form, whose `evidence` words the steps and the Jobs."""
        document = {key: value for key, value in asdict(self).items() if key not in ("steps", "jobs")}
        if self.pull_request is None:
            del document["pull_request"]
        return document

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
