"""Tracks what happened after a change was executed: the pull request, the sync, and whether the symptom
disappeared.

The chat side writes these rows. They are only displayed and never affect a decision. Their text mentions only
the change's own namespace.
"""

from __future__ import annotations

import json
from contextlib import suppress
from datetime import datetime, timedelta
from typing import Literal

from pydantic import Field, JsonValue, ValidationError
from sqlalchemy import Connection, bindparam, func, insert, or_, select, text, update

from interlock.approvals.clusters.job_endings import EndedJob
from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomSample
from interlock.core.clock import Clock, format_stored_time, parse_time
from interlock.core.formats.json_view import view_json
from interlock.core.messaging.events import ProposalEvent
from interlock.core.store import Store
from interlock.core.store.tables import change, change_event, follow_up, outbox
from interlock.core.strict_model import StrictModel
from interlock.core.text.wording import capitalize_sentence, format_time_of_day

Stage = Literal["applied", "opened", "merged", "closed", "synced", "gone", "held", "not_helped", "unknown"]
RequestOutcome = Literal["", "awaited", "succeeded", "partial", "stopped", "failed", "unknown"]
VERB_BY_REQUEST_OUTCOME = {
    "succeeded": "succeeded",
    "partial": "succeeded only in part",
    "stopped": "stopped without a result",
    "failed": "failed",
}
SymptomState = Literal["there", "better", "gone", "unread"]
_INSERT_FOLLOW_UP_SQL = text(
    "INSERT INTO follow_up (change, at, ended, progress) VALUES (:change, :at, false, '{}') ON CONFLICT (change) DO NOTHING"
)
_RETIRED_FIELDS = ("together_with", "ran_after_recovery", "known_change_ids")
"""Releases up to 0.8 stored these."""
_IN_PROGRESS_STATES = ("PROPOSED", "APPROVED", "CLAIMED")
_RECENT_REQUEST_WINDOW = timedelta(minutes=10)
"""A change that finished before the first poll is still followed up if it was requested within this time."""
_SELECT_FOLLOW_UP = select(follow_up).where(follow_up.c.change == bindparam("change_id"))


class Milestone(StrictModel):
    """One event in the follow-up of a change."""

    stage: Stage
    at: datetime
    text: str


class FollowUp(StrictModel):
    """The milestones of a change so far, oldest first, and a description of the step that it now waits for."""

    milestones: tuple[Milestone, ...] = ()
    waiting: str = ""
    replaced_by: str = Field(default="", exclude_if=lambda change_id: not change_id)
    """A later change of the conversation that overwrote this one."""
    is_symptom_gone: bool = Field(default=False, exclude_if=lambda is_gone: not is_gone)
    """Whether the symptom was gone when it was last read, whatever ended it."""
    is_last_check_clean: bool = Field(default=False, exclude_if=lambda is_clean: not is_clean)
    """Whether the last check found no symptom, even if an alert still fires or no second check confirms it."""
    has_failing_workload: bool = Field(default=False, exclude_if=lambda is_failing: not is_failing)
    """Whether the last check found no symptom, but a workload that the change touched and that fails since."""
    has_firing_alert: bool = Field(default=False, exclude_if=lambda is_firing: not is_firing)
    """Whether an alert about the fix fired at the last check."""
    request_outcome: RequestOutcome = Field(default="", exclude_if=lambda outcome: not outcome)
    """What was read of the Job or the declared request's run that it started. Its success ends no symptom by itself."""
    ended_jobs: tuple[EndedJob, ...] = Field(default=(), exclude_if=lambda jobs: not jobs)
    """How the Jobs that it started ended, once none of them runs. A Job that could not be read is missing."""
    is_later_attempt: bool = Field(default=False, exclude_if=lambda is_later: not is_later)
    """Whether `request_outcome` is that of a later attempt than the one that the request started."""
    symptom_ended_at: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    """The measured end of the symptom, which can be well before the check that found it."""
    foreign_changes: tuple[str, ...] = Field(default=(), exclude_if=lambda texts: not texts)
    """What others changed shortly before that end, in words that every reader of the change may see."""
    has_unread_changes: bool = Field(default=False, exclude_if=lambda has_unread: not has_unread)
    """Whether `foreign_changes` may lack some, because a read failed."""

    @property
    def may_have_foreign_changes(self) -> bool:
        return bool(self.foreign_changes) or self.has_unread_changes

    @property
    def stage(self) -> Stage | None:
        """The stage of the latest milestone, or None if there is no milestone."""
        return self.milestones[-1].stage if self.milestones else None

    def find_stage_time(self, *stages: Stage) -> datetime | None:
        """Return the time at which the follow-up first reached one of `stages`, or None if it reached none."""
        return next((milestone.at for milestone in self.milestones if milestone.stage in stages), None)

    @property
    def changed_at(self) -> datetime | None:
        """The time of the write, or at which a pull request was seen to be in effect."""
        return self.find_stage_time("applied", "synced")

    @property
    def gone_at(self) -> datetime | None:
        """The time of the newest verdict that the symptom is gone."""
        return max((milestone.at for milestone in self.milestones if milestone.stage == "gone"), default=None)

    @property
    def first_bad_verdict_at(self) -> datetime | None:
        """The time of the first bad verdict, even if the symptom has ended since."""
        return self.find_stage_time("not_helped", "unknown")

    @property
    def is_recovering(self) -> bool:
        """Whether the last check found no problem at all. Only further checks make that a verdict."""
        return self.is_last_check_clean and not (self.has_failing_workload or self.has_firing_alert)

    @property
    def has_bad_verdict(self) -> bool:
        """Whether a problem still showed at the deadline or came back, or could not be measured."""
        return self.stage in ("not_helped", "unknown")

    @property
    def verdict_label(self) -> str:
        """How the symptom stands, in a few words that give the change no credit or blame. '' before a verdict."""
        if self.stage in ("gone", "held"):
            return "The symptom is gone" if self.stage == "gone" else "The symptom stayed gone"
        if not self.has_bad_verdict or self.request_outcome not in ("", "succeeded"):
            return ""
        if self.has_failing_workload:
            return "A workload newly fails"
        if self.is_last_check_clean:
            return "An alert fires" if self.has_firing_alert else "The last check finds no symptom"
        if self.stage == "unknown":
            return "The symptom could not be measured"
        return "The symptom came back" if self.gone_at else "The symptom still shows"

    @property
    def verdict_text(self) -> str:
        """The newest milestone's text. That a symptom stayed gone comes after the report of its end."""
        return " ".join(milestone.text for milestone in self.milestones[-2 if self.stage == "held" else -1 :])

    def to_json(self) -> dict[str, JsonValue]:
        """Return the documented JSON form. Released clients refuse any other field."""
        return self.model_dump(mode="json", include={"milestones", "waiting"})

    def format_lines(self, requested_at: datetime) -> list[str]:
        """Return a line for each milestone, and the `waiting` text. A day other than the request's is named."""
        lines = [
            f"{format_time_of_day(milestone.at, requested_at)}  {milestone.text}"
            for milestone in self.milestones
        ]
        return [*lines, self.waiting] if self.waiting else lines


class SymptomToEnd(StrictModel):
    """The symptom that a change should fix.

    `kind` is the kind of problem. `subjects` are the affected objects, each as `Kind namespace/name`. Both
    are empty if nothing was wrong. With `measured`, that number decides and the diagnosis does not.
    """

    kind: str = ""
    subjects: tuple[str, ...] = ()
    measured: MeasuredSymptom | None = Field(default=None, exclude_if=lambda measured: measured is None)
    seen_at: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    """The time of the diagnosis that found it."""

    @property
    def is_checkable(self) -> bool:
        return bool(self.subjects or self.measured)


class PresentState(StrictModel):
    """A check of the symptom while its change waits. `call_records` decide who may see it."""

    at: datetime
    reading: str
    has_ended: bool = False
    call_records: dict[str, JsonValue] = Field(default_factory=dict)
    is_for_all_askers: bool = False
    """As in `RestrictedText`, for a service that has no sources to ask."""

    @property
    def text(self) -> str:
        sentence = f"{capitalize_sentence(self.reading)}, at {self.at:%H:%M} UTC."
        return f"The trouble has ended. {sentence}" if self.has_ended else sentence


class Progress(FollowUp):
    """A follow-up plus the state that its worker must remember across a restart."""

    approvers: Literal["", "asked", "reminded", "released"] = ""
    check_versions: dict[str, str] = Field(default_factory=dict, exclude_if=lambda versions: not versions)
    """What was last reported of each check of a pull request."""
    clean_since: datetime | None = None
    """The time of the first poll in the current series of polls that found no problem."""
    last_present_at: datetime | None = None
    """The time of the last poll after the change that found the symptom."""
    seen_at: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    """The time of the last diagnosis that found the original symptom, before or after the change."""
    last_logged: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    """The time of the last log line of a problem that a diagnosis after the change knew of."""
    absent_since: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    """The time of the first diagnosis after `seen_at` that found no symptom while the change waited."""
    last_state: SymptomState = Field(default="unread", exclude_if=lambda state: state == "unread")
    """What the last poll found."""
    is_bad_verdict_clean: bool = Field(default=False, exclude_if=lambda is_clean: not is_clean)
    """Whether the newest bad verdict found no symptom, but only a firing alert or a failing workload."""
    checked_since: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    """The time of the first check after the change had finished."""
    samples: tuple[SymptomSample, ...] = ()
    sampled_at: datetime | None = None
    present_state: PresentState | None = Field(default=None, exclude_if=lambda state: state is None)
    alert_series: MeasuredSymptom | None = Field(default=None, exclude_if=lambda series: series is None)
    """The number behind the alert of a symptom that has none of its own."""
    has_read_alert_rule: bool = Field(default=False, exclude_if=lambda has_read: not has_read)

    @property
    def judged_since(self) -> datetime | None:
        """The time from which the deadline counts. A change can run for a long time after its first write."""
        times = [milestone.at for milestone in self.milestones if milestone.stage in ("applied", "synced")]
        return self.checked_since or (times[-1] if times else self.find_stage_time("not_helped"))

    def copy_with_milestone(
        self, stage: Stage, at: datetime, description: str, waiting: str = ""
    ) -> Progress:
        """Return a copy with one more milestone and a new `waiting` text."""
        milestones = (*self.milestones, Milestone(stage=stage, at=at, text=description))
        return self.model_copy(update={"milestones": milestones, "waiting": waiting})

    def copy_with_waiting_text(self, waiting: str) -> Progress:
        """Return a copy with a new `waiting` text."""
        return self.model_copy(update={"waiting": waiting})

    def to_follow_up(self) -> FollowUp:
        """Return the part that people see, without the worker's internal state."""
        return FollowUp(**{name: getattr(self, name) for name in FollowUp.model_fields})


class FollowUpStore:
    """Reads and writes the follow-ups of changes in the database."""

    def __init__(self, store: Store, clock: Clock) -> None:
        self._store = store
        self._clock = clock

    def list_changes_without_follow_up(self) -> list[str]:
        """Return the ids of up to 100 changes that are in progress or recent and have no follow-up yet."""
        is_recent = change.c.requested_at > format_stored_time(self._clock.now() - _RECENT_REQUEST_WINDOW)
        query = select(change.c.id).where(
            or_(change.c.state.in_(_IN_PROGRESS_STATES), is_recent),
            change.c.id.notin_(select(follow_up.c.change)),
        )
        with self._store.read() as connection:
            return list(connection.execute(query.limit(100)).scalars())

    def create_follow_up(self, connection: Connection, change_id: str) -> None:
        """Insert the follow-up row of a change, unless it already has one."""
        connection.execute(
            _INSERT_FOLLOW_UP_SQL, {"change": change_id, "at": format_stored_time(self._clock.now())}
        )

    def save_symptom(
        self, connection: Connection, change_id: str, symptom: SymptomToEnd, *, replace: bool
    ) -> None:
        """Store the symptom that the change should fix. Overwrite a stored symptom only if `replace` is true."""
        query = update(follow_up).where(follow_up.c.change == change_id)
        query = query if replace else query.where(follow_up.c.symptom.is_(None))
        connection.execute(query.values(symptom=symptom.model_dump(mode="json")))

    def get(self, change_id: str) -> tuple[Progress, SymptomToEnd | None]:
        """Return the progress and the symptom of a change.

        A missing or unreadable row gives empty progress and no symptom.
        """
        with self._store.read() as connection:
            row = connection.execute(_SELECT_FOLLOW_UP, {"change_id": change_id}).first()
        if row is None:
            return Progress(), None
        try:
            symptom = None if row.symptom is None else SymptomToEnd.model_validate(row.symptom)
            # Validate as JSON, which rejects lone surrogates. They would break every response that lists the
            # change.
            return Progress.model_validate_json(json.dumps(_drop_retired_fields(row.progress))), symptom
        except ValidationError:
            return Progress(), None

    def find_finish_time(self, change_id: str) -> datetime | None:
        """Return when the executor finished a change, or None if it has not."""
        query = select(func.max(change_event.c.at)).where(
            change_event.c.change == change_id, change_event.c.event.in_(("succeed", "fail"))
        )
        with self._store.read() as connection:
            finished_at = connection.scalar(query)
        return parse_time(finished_at) if finished_at else None

    def list_symptoms(self, cluster: str, *, since: datetime) -> dict[str, SymptomToEnd]:
        """Return the readable symptoms of a cluster's changes since a time, by the change's id."""
        query = (
            select(follow_up.c.change, follow_up.c.symptom)
            .join(change, change.c.id == follow_up.c.change)
            .where(change.c.cluster == cluster, change.c.requested_at >= format_stored_time(since))
        )
        with self._store.read() as connection:
            rows = connection.execute(query).all()
        symptom_by_change = {}
        for row in rows:
            with suppress(ValidationError):
                symptom_by_change[row.change] = SymptomToEnd.model_validate(row.symptom)
        return symptom_by_change

    def save(self, connection: Connection, change_id: str, progress: Progress, *, ended: bool) -> None:
        """Store the progress of a follow-up and whether the follow-up has ended."""
        document: JsonValue = progress.model_dump(mode="json")
        connection.execute(
            update(follow_up).where(follow_up.c.change == change_id).values(progress=document, ended=ended)
        )

    def publish_proposal_event(self, connection: Connection, conversation: str, event: ProposalEvent) -> None:
        """Tell the conversation of a change about its progress, and each conversation that joined it."""
        timestamp = format_stored_time(self._clock.now())
        request = connection.scalar(select(change.c.request).where(change.c.id == event.change))
        request_ids = {
            **view_json(request).get_string_map("joined_conversations"),
            conversation: event.change,
        }
        for receiver, request_id in request_ids.items():
            if receiver:
                event_json = {**event.model_dump(mode="json"), "change": request_id}
                connection.execute(
                    insert(outbox).values(conversation=receiver, at=timestamp, event=event_json)
                )


def _drop_retired_fields(document: JsonValue) -> JsonValue:
    if not isinstance(document, dict):
        return document
    return {name: value for name, value in document.items() if name not in _RETIRED_FIELDS}
