"""The result of comparing the logs of a diagnosis with their earlier lines."""

from __future__ import annotations

from dataclasses import dataclass
from typing import TYPE_CHECKING, Annotated

from interlock.core.text.wording import format_count
from interlock.tools.analysis.compare.model import Difference
from interlock.tools.analysis.diagnose.problem import Symptom
from interlock.tools.typed_tool import OMIT_NONE, ToolData, WholeSecondTime

if TYPE_CHECKING:
    from interlock.tools.analysis.diagnose.inputs.server_failures import FailedRequests, ServerFailures

_MIN_REFUSED_SHARE_RISE = 0.25


class ReplicaCoverage(ToolData):
    """How many of the ready pods in the scope the logs cover, if the budget left replicas out."""

    pod_count: int = 0
    covered_count: int = 0

    def describe(self) -> str:
        """Return the coverage as a clause."""
        return f"the logs cover {self.covered_count} of {self.pod_count} ready pods"


class BehaviourCoverage(ToolData):
    """How many of the requested workloads were compared. The others log too little, or exceed the budget."""

    workload_count: int = 0
    compared_count: int = 0
    line_count: int = 0
    replicas: Annotated[ReplicaCoverage | None, OMIT_NONE] = None
    shortened_count: Annotated[int | None, OMIT_NONE] = None
    """The number of workloads of which the size limit left out some lines or all."""

    def describe(self) -> str:
        """Return the coverage as a sentence."""
        limit_clauses = f"; {self.replicas.describe()}" if self.replicas else ""
        if self.shortened_count:
            shortened_workloads = format_count(self.shortened_count, "workload")
            limit_clauses += f"; the size limit left out lines of {shortened_workloads}"
        if not self.compared_count:
            return f"Too few log lines were read to compare behaviour{limit_clauses}."
        workloads = f"{self.compared_count} of {format_count(self.workload_count, 'workload')}"
        return f"Behaviour was compared in {self.line_count} log lines of {workloads}{limit_clauses}."


class StoppedWork(ToolData):
    """All requests of a log, or nearly all of its lines, have stopped. Probes and errors do not count."""

    since: WholeSecondTime
    is_replaced: bool = False
    """Whether a new kind of line that reports no problem has followed."""


@dataclass(frozen=True)
class Behaviour:
    """The significant changes that still last, strongest first."""

    changes: tuple[Difference, ...]
    coverage: BehaviourCoverage
    server_failures: tuple[ServerFailures, ...] = ()
    """The high shares of 5xx statuses in the namespaces that have none of `harms`."""
    failed_requests: tuple[FailedRequests, ...] = ()
    """The workloads that answered none of their recent requests with success."""
    stopped_work: StoppedWork | None = None
    """Set only if the diagnosis is about named workloads."""

    @property
    def harms(self) -> list[Difference]:
        """The changes in which work fails or is slow. The log checks judge the number of error lines."""
        return list(filter(_is_harm_to_work, self.changes))

    @property
    def harm_symptom(self) -> Symptom | None:
        """The symptom of the strongest harm."""
        if not self.harms:
            return Symptom.REQUEST_ERRORS if self.failed_requests else None
        return Symptom.SLOW if self.harms[0].kind == "value" else Symptom.REQUEST_ERRORS


def _is_harm_to_work(change: Difference) -> bool:
    if not change.is_current_harm or change.shift is None:
        return False
    if change.kind == "value":
        return True
    # One client or scanner can cause a few refusals.
    is_server_error = change.shift.value.startswith("5")
    return is_server_error or change.shift.after - change.shift.before >= _MIN_REFUSED_SHARE_RISE
