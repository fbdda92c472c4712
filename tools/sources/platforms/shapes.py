"""The record types that are common to all platforms.

In each record, `summary_line` is the text shown in evidence, and `source` is the platform's name in the
settings.
"""

from __future__ import annotations

from dataclasses import dataclass
from datetime import date, datetime
from typing import Literal

from interlock.core.clock import format_time
from interlock.core.strict_model import StrictModel

RunState = Literal["queued", "running", "succeeded", "failed", "cancelled", "unknown"]
EndpointState = Literal["ready", "updating", "failed", "stopped", "unknown"]


@dataclass(frozen=True)
class Found[T]:
    """The items that were read, with notes in `limits` on anything that was not read."""

    items: tuple[T, ...] = ()
    limits: tuple[str, ...] = ()


@dataclass(frozen=True)
class Job:
    """A DAG, job, experiment or repository that has runs. `key` identifies it in requests to its platform."""

    name: str
    key: str
    note: str = ""


class JobNotice(StrictModel):
    """The reason why a job does not run, for example because it is paused."""

    source: str = ""
    name: str
    note: str

    @property
    def summary_line(self) -> str:
        """A one-line description of the notice."""
        return _format_record_line(f"{self.source}: {self.name} {self.note}")


def _format_record_line(heading: str, **parts: str | datetime | None) -> str:
    formatted_parts = (
        f"{name} {format_time(value.replace(microsecond=0)) if isinstance(value, datetime) else value}"
        for name, value in parts.items()
        if value
    )
    return " ".join(", ".join((heading, *formatted_parts)).split())


class TableInput(StrictModel):
    """A Delta table that a run read. `name` is its name or its location."""

    name: str
    version: int | None = None

    @property
    def description(self) -> str:
        """The table, with its version if the run logged one."""
        return f"table {self.name}" + ("" if self.version is None else f" version {self.version}")


class Run(StrictModel):
    """One run of a job.

    `status` is the platform's own term for the state. `step`, `why` and `log` describe a failure.
    """

    source: str = ""
    name: str
    job: str = ""
    """The key of the run's job."""
    id: str
    title: str = ""
    """The run's own name, if it has one in addition to the job's name."""
    state: RunState
    status: str = ""
    started: datetime | None = None
    ended: datetime | None = None
    by: str = ""
    commit: str = ""
    branch: str = ""
    url: str = ""
    note: str = ""
    step: str = ""
    why: str = ""
    log: tuple[str, ...] = ()
    materializes: bool = False
    """Whether the run loaded a feature view. If so, `ended` is the time up to which rows were loaded."""
    ttl_hours: float = 0
    """Number of hours for which the rows of a feature view stay valid. 0 means forever."""
    tables: tuple[TableInput, ...] = ()

    @property
    def summary_line(self) -> str:
        """A one-line description of the run, without the log."""
        status = f" ({self.status})" if self.status.lower() not in ("", self.state) else ""
        return _format_record_line(
            f"{self.source}: {self.name} run {self.id} {self.state}{status}",
            named=self.title, started=self.started, ended=self.ended, by=self.by, branch=self.branch, commit=self.commit[:10],
            TTL=f"{self.ttl_hours:g} hours" if self.ttl_hours else "",
            read=" and ".join(table.description for table in self.tables),
            note=self.note, step=self.step, why=self.why, url=self.url,
        )  # fmt: skip


class Version(StrictModel):
    """One version of a registered model. `run` is the run that produced it."""

    source: str = ""
    name: str
    version: str
    aliases: tuple[str, ...] = ()
    status: str = ""
    created: datetime | None = None
    by: str = ""
    run: str = ""

    @property
    def summary_line(self) -> str:
        """A one-line description of the model version."""
        return _format_record_line(
            f"{self.source}: {self.name} version {self.version}",
            aliases=" and ".join(self.aliases), status=self.status, created=self.created, by=self.by, run=self.run,
        )  # fmt: skip


class AliasSeen(StrictModel):
    """An observation that a model alias has pointed to `version` since the time `since`.

    If `before` is set, the alias moved from that version between `earliest` and `since`.
    """

    source: str = ""
    name: str
    alias: str
    version: str
    since: datetime
    before: str = ""
    earliest: datetime | None = None

    @property
    def summary_line(self) -> str:
        """A one-line description of the alias and its last move."""
        heading, since = f"{self.source}: alias {self.alias} of {self.name}", format_time(self.since)
        if self.earliest is None:
            return f"{heading} is version {self.version} at least since {since}, when it was first looked at"
        change_text = f"moved from version {self.before}" if self.before else "was set"
        return f"{heading} {change_text} to version {self.version} between {format_time(self.earliest)} and {since}"


class Endpoint(StrictModel):
    """A model endpoint that serves a version, or a GitOps application that deploys one."""

    source: str = ""
    name: str
    namespace: str = ""
    state: EndpointState
    status: str = ""
    why: str = ""
    serving: tuple[str, ...] = ()
    """The versions being served. If there are several, each shows its share of the traffic."""
    wanted: tuple[str, ...] = ()
    """The versions that the endpoint is being updated to."""
    updated: datetime | None = None

    @property
    def summary_line(self) -> str:
        """A one-line description of the endpoint."""
        name = f"{self.namespace}/{self.name}" if self.namespace else self.name
        status = f" ({self.status})" if self.status.lower() not in ("", self.state) else ""
        return _format_record_line(
            f"{self.source}: {name} {self.state}{status}",
            serves=" and ".join(self.serving), wanted=" and ".join(self.wanted), updated=self.updated, why=self.why,
        )  # fmt: skip


class ComputeCluster(StrictModel):
    """A compute cluster of a platform. `why` says why it ended, and `log` holds its newest events."""

    source: str = ""
    name: str
    id: str
    status: str
    failed: bool = False
    by: str = ""
    started: datetime | None = None
    ended: datetime | None = None
    why: str = ""
    log: tuple[str, ...] = ()

    @property
    def summary_line(self) -> str:
        """A one-line description of the cluster, without its events."""
        return _format_record_line(
            f"{self.source}: cluster {self.name} ({self.id}) {self.status}",
            creator=self.by, started=self.started, ended=self.ended, why=self.why,
        )  # fmt: skip


class Commit(StrictModel):
    """A commit and the pull request that introduced it."""

    source: str = ""
    repository: str
    sha: str
    title: str
    author: str = ""
    at: datetime | None = None
    pull_request: int | None = None
    merged_by: str = ""
    merged_at: datetime | None = None
    url: str = ""

    @property
    def summary_line(self) -> str:
        """A one-line description of the commit."""
        parts: dict[str, str | datetime | None] = {
            "by": self.author,
            "at": self.at,
            "pull request": str(self.pull_request or ""),
            "merged by": self.merged_by,
            "merged at": self.merged_at,
            "url": self.url,
        }
        return _format_record_line(
            f"{self.source}: commit {self.sha[:10]} of {self.repository} “{self.title}”", **parts
        )


class PullRequest(StrictModel):
    """The state of a pull request. `commit` is the commit that its merge created.

    `base_commit` is a commit of the base branch without the pull request. It may be newer than the point at
    which the branches parted, so compare `head_commit` with the merge base of the two.
    """

    state: Literal["open", "merged", "closed"]
    commit: str = ""
    url: str = ""
    number: int = 0
    title: str = ""
    description: str = ""
    is_fork: bool | None = None
    """None if the forge does not say where the head comes from."""
    base_branch: str = ""
    base_commit: str = ""
    head_branch: str = ""
    head_commit: str = ""
    head_ref: str = ""
    """A ref from which Git can fetch `head_commit`."""
    has_unpassed_checks: bool = False
    """Whether the forge itself says that a check has not passed."""


class CloudEvent(StrictModel):
    """An API call that changed a cloud resource."""

    source: str = ""
    resource: str
    operation: str
    at: datetime | None = None
    by: str = ""
    error: str = ""

    @property
    def summary_line(self) -> str:
        """A one-line description of the event."""
        return _format_record_line(
            f"{self.source}: {self.operation} on {self.resource}", at=self.at, by=self.by, refused=self.error
        )


class Cost(StrictModel):
    """The cost of a namespace, team or service from `start` up to the day before `end`.

    `gpu`, `cpu` and `memory` are parts of `amount`.
    """

    source: str = ""
    key: str
    start: date
    end: date
    amount: float
    gpu: float | None = None
    cpu: float | None = None
    memory: float | None = None
    currency: str = ""
    basis: str

    @property
    def summary_line(self) -> str:
        """A one-line description of the cost."""
        parts = {"GPUs": self.gpu, "CPUs": self.cpu, "memory": self.memory}
        amounts = {name: f"{amount:.2f}" for name, amount in parts.items() if amount is not None}
        heading = f"{self.source}: {self.key} {self.amount:.2f} {self.currency}"
        return _format_record_line(
            heading.rstrip(), **amounts, period=f"{self.start} to {self.end}", basis=self.basis
        )
