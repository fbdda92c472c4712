"""The data model of a watch: the user to notify, the chat thread to post in, and the condition or schedule."""

from __future__ import annotations

from datetime import datetime, timedelta
from typing import Literal

from pydantic import Field

from interlock.approvals.record.symptoms import SymptomProbe
from interlock.core.clusters.objects import ObjectRef
from interlock.core.evidence.provenance import CallRecord
from interlock.core.strict_model import StrictModel

WATCH_TOOL_NAME = "watch"
MAX_QUESTIONS = 5
Condition = Literal["rolled_out", "finished", "healthy", "failing", "restarted"]
WatchPart = Literal["object", "number"]
CONDITION_TIMEOUT = timedelta(hours=24)
"""How long a watch waits for its condition."""
_CONDITION_TEMPLATES: dict[Condition, str] = {
    "rolled_out": "when the rollout of {} is done",
    "finished": "when {} has finished",
    "healthy": "when {} is healthy",
    "failing": "if {} fails",
    "restarted": "if a container of {} restarts",
}


class Subscriber(StrictModel):
    """A chat account and the thread in which it asks.

    `zone` is the account's time zone. `most` is the maximum number of watches that the account may have.
    """

    user: str
    channel: str
    root: str = ""
    is_direct: bool = False
    zone: str = "UTC"
    most: int = 10


class Until(StrictModel):
    """The condition that a watch waits for on one object."""

    condition: Condition
    subject: ObjectRef

    def __str__(self) -> str:
        return _CONDITION_TEMPLATES[self.condition].format(self.subject)


class Schedule(StrictModel):
    """A five-field cron expression and the time zone in which it is evaluated."""

    cron: str
    zone: str


class FollowedMerge(StrictModel):
    """A pull request, and when its watch first saw each stage. Number 0 stands for every merge of the repository."""

    repository: str
    number: int = 0
    merged_at: datetime | None = None
    deployed_at: datetime | None = None
    harmed_at: datetime | None = None
    failing_since: datetime | None = None
    """Since when every check has failed to read it, or has seen its deployment fail."""
    harmed: tuple[ObjectRef, ...] = ()
    """Set only in the watch that waits for these objects to recover."""

    def __str__(self) -> str:
        if not self.number:
            return f"every merge of {self.repository}"
        name = f"pull request {self.number} of {self.repository}"
        return f"the recovery from {name}" if self.harmed else name


class CheckTally(StrictModel):
    """How well a watch could see so far."""

    checked_at: datetime
    check_count: int = 0
    unread_count: int = 0
    has_gap: bool = False
    worst_value: float | None = None


class Watch(StrictModel):
    """A watch has conditions (`until`, `number`), `questions` with a `schedule` or `once_at`, or a `merge`.

    Only the owner's id is stored. The owner's permissions are looked up on each run.
    """

    id: str
    owner: str
    subscriber: Subscriber
    created: datetime
    cluster: str = ""
    until: Until | None = None
    number: SymptomProbe | None = Field(default=None, exclude_if=lambda number: number is None)
    """Its condition is met when it leaves the healthy range."""
    minutes: int = Field(default=0, exclude_if=lambda minutes: not minutes)
    settling_parts: tuple[WatchPart, ...] = Field(default=(), exclude_if=lambda parts: not parts)
    """What showed trouble at the start already."""
    tally: CheckTally | None = Field(default=None, exclude_if=lambda tally: tally is None)
    schedule: Schedule | None = None
    once_at: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    posts_always: bool = Field(default=False, exclude_if=lambda posts_always: not posts_always)
    """Whether an answer is also posted if it has nothing new."""
    questions: tuple[str, ...] = ()
    source_calls: tuple[CallRecord, ...] = Field(default=(), exclude_if=lambda calls: not calls)
    """What a model had read when it worded the `questions`. An answer that shows them inherits these."""
    merge: FollowedMerge | None = Field(default=None, exclude_if=lambda merge: merge is None)

    @property
    def ends_at(self) -> datetime | None:
        """The end that its owner gave it."""
        return self.created + timedelta(minutes=self.minutes) if self.minutes else None

    @property
    def is_team_watch(self) -> bool:
        """Whether Interlock keeps it for a team, so that no person owns it."""
        return not self.subscriber.user
