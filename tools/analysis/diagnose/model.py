"""Defines the internal types of a diagnosis: statements, findings, causal links, chains and claims."""

from __future__ import annotations

from collections.abc import Mapping
from dataclasses import dataclass, field, replace
from datetime import datetime
from functools import cached_property
from typing import TYPE_CHECKING, Literal

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.diagnose.problem import Category as Category  # noqa: PLC0414  re-exported
from interlock.tools.analysis.diagnose.problem import Cause, Remedy, RemedyKind, Symptom
from interlock.tools.tool import ToolCall

if TYPE_CHECKING:
    from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine

State = Literal["active", "recovered", "expected"]
Severity = Literal["critical", "warning", "info"]
ChainPart = Literal["fault", "effect", "change", "context"]
"""The role that a finding can have in a chain of causes and effects.

A fault may be the root of a chain, an effect needs a cause, and a change explains a fault.
"""
VerdictState = Literal["active", "recovered", "healthy", "unknown"]
Role = Literal["cause", "symptom", "context", "ruled_out"]


def build_get_object_call(ref: ObjectRef) -> ToolCall:
    """Build the `kubernetes_get` tool call that reads the object."""
    return ToolCall.from_arguments(
        "kubernetes_get", kind=ref.kind.lower(), name=ref.name, namespace=ref.namespace
    )


def build_list_events_call(ref: ObjectRef) -> ToolCall:
    """Build the `kubernetes_events` tool call that lists the events of the object."""
    return ToolCall.from_arguments("kubernetes_events", kind=ref.kind, name=ref.name, namespace=ref.namespace)


@dataclass(frozen=True)
class Statement:
    """One sentence built from values that were read.

    `evidence_calls` are the tool calls that provide its evidence. Without any, the evidence is the report of
    the diagnosis itself.
    """

    text: str
    evidence_calls: tuple[ToolCall, ...] = ()
    quote: str = ""
    """The message of the object. It is set only if the sentence just quotes that message."""

    @classmethod
    def from_quoted_message(
        cls, source: ObjectRef, quote: str, evidence_calls: tuple[ToolCall, ...]
    ) -> Statement:
        """Build the statement that an object reports a message. `quote` must already be in quotation marks."""
        return cls(f"{source} reports {quote}", evidence_calls, quote=quote)


@dataclass(frozen=True)
class Moment:
    """One timeline entry. It describes an event at that time, not the current state."""

    at: datetime
    statement: Statement


@dataclass(frozen=True)
class Brief:
    """A short form of a finding.

    `problem` is a clause that follows the name of the subject. `next_step` is an imperative.
    """

    problem: str
    next_step: str = ""
    symptom: Symptom | None = None
    remedy: RemedyKind | None = None
    """The kind of next step.

    Like `symptom`, it is set only if it differs from the one that the check declares.
    """
    next_step_in_place: str = ""
    """A variant of `next_step` without its suggestion to move pods.

    It is used when a pod is the last one that serves.
    """


@dataclass(frozen=True)
class Finding:
    """The result of a check for one object.

    `facts` are the values that rules use to link findings (`node`, `host`, `image`, `hash`, ...). `moments`
    are the timeline entries of the finding. `since` alone creates no timeline entry, because a headline
    describes the current state.
    """

    check: str
    category: Category
    subject: ObjectRef
    workload: ObjectRef
    headline: Statement
    state: State = "active"
    severity: Severity = "critical"
    part: ChainPart = "fault"
    since: datetime | None = None
    until: datetime | None = None
    details: tuple[Statement, ...] = ()
    facts: Mapping[str, str] = field(default_factory=dict)
    is_certain: bool = True
    change: Change | None = None
    moments: tuple[Moment, ...] = ()
    lines: tuple[WorkloadLogLine, ...] = field(default=(), repr=False, compare=False)
    """The log lines that the finding is based on, oldest first."""
    related: tuple[ObjectRef, ...] = ()
    """Other objects that the finding is about."""
    brief: Brief | None = None
    """A short form of this finding that takes precedence over the one that its check builds."""

    @cached_property
    def key(self) -> tuple[str, ObjectRef, str]:
        """The identity of the finding: its check, its subject and its `key` fact."""
        return self.check, self.subject, self.facts.get("key", "")

    @property
    def is_note(self) -> bool:
        """Whether the finding only suggests an improvement."""
        return self.severity == "info" and bool(self.facts.get("note_only"))

    def with_details(self, *details: Statement) -> Finding:
        """Return a copy with more detail statements appended."""
        return replace(self, details=(*self.details, *details))

    def with_cause_details(self, *causes: Statement) -> Finding:
        """Return a copy with the cause statements inserted after the first detail.

        They go near the start because an answer shows only the first details.
        """
        return replace(self, details=(*self.details[:1], *causes, *self.details[1:]))

    def with_facts(self, **facts: str) -> Finding:
        """Return a copy with the given facts added or replaced."""
        return replace(self, facts={**self.facts, **facts})


@dataclass(frozen=True)
class CausalLink:
    """A link that says that `cause` led to `effect`. `reason` explains the connection."""

    cause: Finding
    effect: Finding
    reason: str
    is_only_likely: bool = False
    """Whether the link is only probable. The answer must then say so."""


@dataclass(frozen=True)
class Chain:
    """A root finding, its cause and its effects. `path` starts with the root."""

    root: Finding
    path: tuple[Finding, ...]
    changes: tuple[Finding, ...] = ()
    explained_count: int = 1
    cause: Cause | None = None
    statements: tuple[Statement, ...] = ()
    """Statements that show the cause when no finding shows it."""
    remedies: tuple[Remedy, ...] = ()
    """Remedies that follow from the cause. They replace the remedy of the root finding."""

    @property
    def findings(self) -> tuple[Finding, ...]:
        """All findings of the chain in order, with the changes first."""
        return (*self.changes, *self.path)


@dataclass(frozen=True)
class Claim:
    """A sentence of the answer and the tool calls that provide its evidence.

    `SELF_EVIDENCE_ID` means the report of the diagnosis itself.
    """

    text: str
    role: Role
    evidence_calls: tuple[ToolCall, ...] = ()
