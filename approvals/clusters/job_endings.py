"""Says how a Job ended, from its own condition or, once it is deleted, from its events."""

from __future__ import annotations

from collections.abc import Iterable
from dataclasses import dataclass
from typing import Literal

from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import ClusterReads
from interlock.core.errors import InterlockError

_FAILURE_REASONS = (
    "BackoffLimitExceeded", "DeadlineExceeded", "FailedIndexes", "MaxFailedIndexesExceeded", "PodFailurePolicy",
)  # fmt: skip
"""The API's reasons of the condition `Failed`. Other warnings, such as `FailedCreate`, end no Job."""
_PHRASE_BY_OUTCOME = {
    "failed": "failed",
    "unknown": "is gone, and how it ended is not known",
    "succeeded": "completed",
}
"""Worst first."""


@dataclass(frozen=True)
class JobEnding:
    """The outcome is "unknown" for a deleted Job that left no trace of its end."""

    outcome: Literal["succeeded", "failed", "unknown"]
    reason: str = ""

    @property
    def phrase(self) -> str:
        """What follows the Job in a sentence. It names no object."""
        return _PHRASE_BY_OUTCOME[self.outcome]


@dataclass(frozen=True)
class EndedJob:
    """A Job that a change started, and how it ended."""

    namespace: str
    name: str
    ending: JobEnding

    def format_sentence(self) -> str:
        """Return the sentence without a full stop."""
        sentence = f"The Job {self.namespace}/{self.name} {self.ending.phrase}"
        return f"{sentence}: {self.ending.reason}" if self.ending.reason else sentence


def select_worst_ending(jobs: Iterable[EndedJob]) -> JobEnding:
    outcomes = list(_PHRASE_BY_OUTCOME)
    return min((job.ending for job in jobs), key=lambda ending: outcomes.index(ending.outcome))


def find_job_ending(job: KubeObject) -> JobEnding | None:
    """Return None while the Job runs."""
    if job.has_condition("Failed"):
        reason = job.get_condition("Failed").get_text("reason")
        return JobEnding("failed", reason if reason.isalnum() else "")
    return JobEnding("succeeded") if job.has_condition("Complete") else None


def judge_job_events(reasons: Iterable[str]) -> JobEnding:
    """Return the ending that the reasons of a deleted Job's events show."""
    for reason in reasons:
        if reason == "Completed":
            return JobEnding("succeeded")
        if reason in _FAILURE_REASONS:
            return JobEnding("failed", reason)
    return JobEnding("unknown")


def read_deleted_job_ending(cluster: ClusterReads, namespace: str, name: str) -> JobEnding:
    selector = f"involvedObject.kind=Job,involvedObject.name={name}"
    try:
        events = cluster.list_objects("events", namespace, field_selector=selector).objects
    except InterlockError:
        return JobEnding("unknown")
    return judge_job_events(event.get_text("reason") for event in events)
