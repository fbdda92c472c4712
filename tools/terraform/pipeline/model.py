"""Defines a plan that a team made, and what is asked of the forge that keeps it."""

from __future__ import annotations

import re
from collections.abc import Collection, Iterable, Sequence
from dataclasses import dataclass, replace
from datetime import datetime
from typing import TYPE_CHECKING, Protocol

from interlock.core.clock import format_time

if TYPE_CHECKING:
    from interlock.tools.terraform.plan.document import PlanDocument
    from interlock.tools.terraform.review.model import Review
    from interlock.tools.terraform.settings import PipelineSettings

_ROOT_BLOCK_PATTERN = re.compile(r"(?:module|[a-z0-9-]+_\w+)\.[\w-]+")
UNNAMED_PRODUCER = "the settings do not name its producer, so it closes no gap"


@dataclass(frozen=True)
class PlannedCommit:
    """The commit whose plans are wanted, with its pull request if that is known."""

    repository: str
    commit: str
    pull_request: int = 0


@dataclass(frozen=True)
class PlanProducer:
    """Who made a plan, and when. `is_named` says that the settings name this producer."""

    title: str
    planned_at: datetime | None
    is_named: bool = True


@dataclass(frozen=True, repr=False)
class PlanFile:
    """A plan that is neither parsed nor redacted."""

    producer: PlanProducer
    content: bytes


@dataclass(frozen=True)
class TeamPlan:
    """The review of a team's plan."""

    producer: PlanProducer
    review: Review
    root_blocks: Collection[str] | None = None
    """The resources and modules at its top level, also the unchanged ones."""
    doubt: str = ""
    """Why it closes no gap, whoever made it."""

    def compare_with_root(self, root_blocks: Collection[str]) -> TeamPlan:
        """Doubt a plan that has nothing in common with the code."""
        if self.root_blocks is not None and root_blocks and set(root_blocks).isdisjoint(self.root_blocks):
            return replace(self, doubt="it has none of this root's resources, so it closes no gap")
        return self

    @property
    def is_sufficient(self) -> bool:
        """Whether its state counts as planned."""
        is_partial = self.review.partial or any(
            finding.rule == "incomplete" for finding in self.review.findings
        )
        return self.producer.is_named and not is_partial and not self.doubt

    def describe_origin(self, commit: str) -> str:
        planned_at = self.producer.planned_at
        time_text = format_time(planned_at) if planned_at else "an unknown time"
        origin = f"made of commit {commit[:10]} at {time_text} by {self.producer.title}"
        doubt = self.doubt if self.producer.is_named else UNNAMED_PRODUCER
        return f"{origin}; {doubt}" if doubt else origin


class Pipelines(Protocol):
    """The forge of a repository, as one person may read it."""

    def fetch_head_commit(self, pull_request: int) -> str: ...

    def is_trial_merge(self, commit: str, head: str) -> bool: ...

    def fetch_plan_files(self, commit: PlannedCommit, settings: PipelineSettings) -> list[PlanFile]: ...


def name_root_blocks(addresses: Iterable[str]) -> set[str]:
    """Return `TYPE.NAME` or `module.NAME` for each address of a managed resource."""
    matches = map(_ROOT_BLOCK_PATTERN.match, addresses)
    return {match[0] for match in matches if match}


def list_plan_blocks(document: PlanDocument) -> tuple[str, ...]:
    plans = (document, *document.other_plans)
    changes = (change for plan in plans for change in plan.root.get_children("resource_changes"))
    return tuple(sorted(name_root_blocks(change.get_text("address") for change in changes)))


def select_worst_plan(plans: Sequence[TeamPlan]) -> TeamPlan:
    verdicts = ("pass", "review", "stop")
    return max(plans, key=lambda plan: (verdicts.index(plan.review.verdict), plan.is_sufficient))
