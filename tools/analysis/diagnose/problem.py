"""Defines the result of a diagnosis as structured data.

Code must base its decisions on these fields. Every `summary` is for display only.
"""

from __future__ import annotations

from datetime import datetime
from enum import StrEnum
from typing import Literal

from pydantic import Field, JsonValue

from interlock.core.clusters.objects import ObjectRef
from interlock.core.strict_model import StrictModel
from interlock.tools.analysis.changes.model import Change, ChangeKind, Provenance
from interlock.tools.analysis.changes.timeline import SignedChange
from interlock.tools.sources.cloud.model import HealthEvent, ResourceChange

COMPARISON_CHECK_ID = "worse_than_before"
"""The check that reports harm from a comparison with earlier log lines. It knows no cause."""

Category = Literal[
    "healthy",
    "resource_exhaustion",
    "configuration_error",
    "infrastructure",
    "dependency_failure",
    "code_defect",
    "data_quality",
    "unknown",
]


class Symptom(StrEnum):
    """The way in which a problem becomes visible."""

    NONE = "none"
    OOM_KILLED = "oom_killed"
    CRASH = "crash"
    CANNOT_START = "cannot_start"
    IMAGE_PULL = "image_pull"
    NOT_CREATED = "not_created"
    UNSCHEDULABLE = "unschedulable"
    VOLUME = "volume"
    EVICTED = "evicted"
    NOT_READY = "not_ready"
    STARTING = "starting"
    ROLLOUT_STUCK = "rollout_stuck"
    STUCK_DELETION = "stuck_deletion"
    ROUTING = "routing"
    UNREACHABLE = "unreachable"
    REFUSED = "refused"
    CERTIFICATE = "certificate"
    REQUEST_ERRORS = "request_errors"
    LOG_ERROR = "log_error"
    BAD_INPUT = "bad_input"
    SLOW = "slow"
    STALLED = "stalled"
    STALE_DATA = "stale_data"
    SATURATED = "saturated"
    DISK_FULL = "disk_full"
    JOB_FAILED = "job_failed"
    JOB_LATE = "job_late"
    NODE_DOWN = "node_down"
    NODE_PRESSURE = "node_pressure"
    GPU = "gpu"
    AUTOSCALING = "autoscaling"
    MISCONFIGURED = "misconfigured"
    ALERT = "alert"


class RemedyKind(StrEnum):
    """The kind of step that removes a cause."""

    ROLLBACK = "rollback"
    REVERT_EDIT = "revert_edit"
    RESTART = "restart"
    DELETE_POD = "delete_pod"
    DELETE_JOB = "delete_job"
    RESUME = "resume"
    SCALE = "scale"
    SET_RESOURCES = "set_resources"
    FIX_CONFIG = "fix_config"
    FIX_IMAGE = "fix_image"
    FIX_CODE = "fix_code"
    FIX_DATA = "fix_data"
    CREATE_OBJECT = "create_object"
    ADD_CAPACITY = "add_capacity"
    FREE_SPACE = "free_space"
    REPAIR_NODE = "repair_node"
    UNCORDON = "uncordon"
    REPAIR_DEPENDENCY = "repair_dependency"
    RENEW_CREDENTIAL = "renew_credential"
    GRANT_ACCESS = "grant_access"
    CONTACT_PROVIDER = "contact_provider"
    WAIT = "wait"
    INVESTIGATE = "investigate"


Certainty = Literal["proven", "likely", "coincident"]
Edge = Literal["own", "reference", "owner", "selector", "address", "node", "log", "none"]
"""The kind of link between a cause and its problem.

`log` means that the error names the object or its new value. `none` means that only the time matches.
"""


class Cause(StrictModel):
    """A change, or a problem of another object, that is behind a problem. A coincident cause has no edge."""

    certainty: Certainty
    edge: Edge
    subject: ObjectRef
    change: Change | None = None
    summary: str = ""
    """A full sentence, which includes the namespace if that is a different one.

    It is empty if the summary of the problem already states the cause.
    """
    origin: Provenance | None = None
    signed: SignedChange | None = None
    cloud: ResourceChange | HealthEvent | None = Field(default=None, exclude_if=lambda record: record is None)


class Remedy(StrictModel):
    """One step that fixes a problem.

    `action` and `arguments` are set if the action catalogue has an action for the step.
    """

    kind: RemedyKind
    target: ObjectRef
    summary: str
    """An imperative clause without a full stop."""
    action: str = ""
    arguments: dict[str, JsonValue] = {}  # noqa: RUF012


class Support(StrictModel):
    """A statement of the diagnosis and the ids of its evidence.

    The id `self` means the report of the diagnosis itself.
    """

    text: str
    evidence: tuple[str, ...] = ()
    first_sign: bool = False
    """Only stored evidence sets it."""


class Problem(StrictModel):
    """One independent problem, described at its root.

    It holds the failing object, the symptom, the start time, the cause, the affected objects and the
    remedies.
    """

    check: str
    symptom: Symptom
    subject: ObjectRef
    state: Literal["active", "recovered", "healthy", "unknown"]
    """The state of the problem.

    `unknown` means that it is ongoing and no check explains it. `healthy` means that the user asked about a
    workload that has no problem.
    """
    since: datetime | None = None
    may_be_older: bool = Field(default=False, exclude_if=lambda is_set: not is_set)
    """True if `since` is where the lines that were read begin, and the log has older ones."""
    until: datetime | None = None
    last_logged: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    overdue_at: datetime | None = Field(default=None, exclude_if=lambda at: at is None)
    """For a problem that only a log shows, the time after which a silent log means that a fix has worked.

    The silence counts from `last_logged`, the time of the problem's last log line.
    """
    comes_and_goes: bool = Field(default=False, exclude_if=lambda is_set: not is_set)
    """True for a `recovered` problem whose log has had pauses as long as the current one. It may not be over."""
    ready: int | None = None
    wanted: int | None = None
    serving: bool = True
    """False if Ready pods fail at their work. The number of Ready pods is then no sign of health."""
    summary: str
    """A clause that follows the name of the subject and begins with a verb."""
    quote: str = ""
    """A log line of the workload itself."""
    cause: Cause | None = None
    remedies: tuple[Remedy, ...] = ()
    """Alternative remedies, the best one first."""
    affects: tuple[ObjectRef, ...] = ()
    may_affect: tuple[ObjectRef, ...] = ()
    related: tuple[ObjectRef, ...] = ()
    """Other objects that the problem is about, such as the quota, the NetworkPolicy, the cordoned node or the
    peer.
    """
    evidence: tuple[str, ...] = ()
    support: tuple[Support, ...] = ()

    @property
    def is_ongoing(self) -> bool:
        """Whether the problem still exists, with or without an explanation."""
        return self.state in ("active", "unknown")

    @property
    def is_explained(self) -> bool:
        """Whether the problem has a proven or likely cause, or a remedy other than investigating.

        Otherwise the problem is only a symptom, and its remedies only say where to look.
        """
        if self.cause and self.cause.certainty != "coincident":
            return True
        return any(remedy.kind is not RemedyKind.INVESTIGATE for remedy in self.remedies)

    def is_caused_by(self, *change_kinds: ChangeKind) -> bool:
        """Return whether the proven or likely cause is a change of one of these kinds."""
        cause = self.cause
        return bool(
            cause and cause.certainty != "coincident" and cause.change and cause.change.kind in change_kinds
        )


class Noise(StrictModel):
    """An error in a log that is not a fault. `summary` follows the name of the subject and gives the reason."""

    subject: ObjectRef
    summary: str
    support: tuple[Support, ...] = ()


def parse_problems(diagnosis_data: JsonValue) -> tuple[Problem, ...]:
    """Parse the problems from the result data of the `diagnose` tool, the most important first.

    The tuple is empty for evidence that was stored without problems.
    """
    raw_problems = diagnosis_data.get("problems") if isinstance(diagnosis_data, dict) else None
    return tuple(map(Problem.model_validate, raw_problems)) if isinstance(raw_problems, list) else ()
