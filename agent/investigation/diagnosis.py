"""Parses the results of `diagnose`, `recent_changes` and `rollout_history`, together with the facts that
support them.
"""

from __future__ import annotations

from dataclasses import dataclass, field

from interlock.agent.investigation.calls import CompletedCall, Fact
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.changes.model import Change
from interlock.tools.analysis.diagnose.problem import Problem
from interlock.tools.analysis.diagnose.report.data import DiagnosisReport

_MAX_SUPPORTING_FACTS = 4


@dataclass(frozen=True, eq=False)
class CitedProblem:
    """A problem and the facts that support it."""

    problem: Problem
    facts: tuple[Fact, ...] = ()

    def involves_object(self, ref: ObjectRef) -> bool:
        """Return whether an object has the problem, is affected by it or is related to it."""
        problem = self.problem
        other_refs = (*problem.affects, *problem.may_affect, *problem.related)
        return any(
            has_same_name_and_namespace(ref, involved_ref) for involved_ref in (problem.subject, *other_refs)
        )


@dataclass(frozen=True)
class CitedChange:
    """A change and the facts that support it."""

    change: Change
    facts: tuple[Fact, ...] = ()


@dataclass(frozen=True)
class Diagnosis:
    """The diagnosis of one scope.

    `state` is the state of its verdict. If there is no diagnosis, `state` is '' and `error` says why.
    """

    state: str = ""
    problems: tuple[CitedProblem, ...] = ()
    claims: dict[str, tuple[Fact, ...]] = field(default_factory=dict)
    """The facts, grouped by role: `cause`, `symptom`, `context`, `ruled_out` or `timeline`."""
    display_id: str = ""
    error: str = ""
    subject: str = ""
    """The single workload that was diagnosed, as `Kind namespace/name`. It is '' for a wider scope."""
    runbook_query: str = ""
    code_query: str = ""
    caveat: Fact | None = None
    """What speaks against an all-clear, and no problem reports."""
    coverage: Fact | None = None
    """How much behaviour was compared."""
    limits: tuple[str, ...] = ()
    has_failing_work: bool = False
    """Whether the logs show requests that fail or are slow."""

    @property
    def is_inconclusive(self) -> bool:
        """Whether the checks themselves reached no result."""
        return self.state == "unknown" and self.caveat is None

    @property
    def ongoing_problems(self) -> tuple[CitedProblem, ...]:
        """The problems that have not ended, with the most important first."""
        return tuple(cited_problem for cited_problem in self.problems if cited_problem.problem.is_ongoing)

    @property
    def recovered(self) -> tuple[CitedProblem, ...]:
        """The problems that have ended."""
        return tuple(
            cited_problem for cited_problem in self.problems if cited_problem.problem.state == "recovered"
        )


def has_same_name_and_namespace(first: ObjectRef, second: ObjectRef) -> bool:
    """Return whether two objects have the same name and namespace, as a workload and its Service do."""
    return (first.namespace, first.name) == (second.namespace, second.name)


def parse_diagnosis(call: CompletedCall) -> Diagnosis:
    """Parse the result of a `diagnose` call."""
    if call.evidence is None:
        return Diagnosis(error=call.refusal or call.error)
    data = call.parse_data(DiagnosisReport)
    claims: dict[str, tuple[Fact, ...]] = {}
    for claim in data.claims:
        role = claim.role
        claims[role] = (
            *claims.get(role, ()),
            call.build_fact_with_citations(claim.text, claim.evidence),
        )
    claims["timeline"] = tuple(
        call.build_fact_with_citations(
            f"{timeline_entry.at} {timeline_entry.text}",
            (*timeline_entry.evidence, "self"),
        )
        for timeline_entry in data.verdict.timeline
    )
    summary_facts = (call.build_fact(data.report[0]),) if data.report else ()
    problems = tuple(
        CitedProblem(problem, _build_supporting_facts(problem, call) or summary_facts)
        for problem in data.problems
    )
    return Diagnosis(
        data.verdict.state,
        problems,
        claims,
        call.display_id,
        subject=call.evidence.subject,
        runbook_query=data.suggested.runbook_query,
        code_query=data.suggested.iac_query,
        caveat=call.build_fact(data.caveat) if data.caveat else None,
        coverage=call.build_fact(data.coverage.describe()) if data.coverage else None,
        limits=tuple(data.limits),
        has_failing_work=data.harm is not None,
    )


def _build_supporting_facts(problem: Problem, call: CompletedCall) -> tuple[Fact, ...]:
    """Return up to `_MAX_SUPPORTING_FACTS` facts that support a problem.

    The first fact also cites the diagnosis report, because the report contains the times and counts in the
    sentences about the problem.
    """
    facts = [
        call.build_fact_with_citations(support.text, support.evidence)
        for support in problem.support[:_MAX_SUPPORTING_FACTS]
    ]
    if facts and not any(call.display_id in fact.evidence for fact in facts):
        facts[0] = Fact(facts[0].text, (*facts[0].evidence, call.display_id))
    return tuple(sorted(facts, key=lambda fact: call.display_id not in fact.evidence))


def parse_cited_changes(call: CompletedCall) -> list[CitedChange]:
    """Parse the changes in the result of `recent_changes` or `rollout_history`, keeping their order."""
    from interlock.tools.analysis.changes.recent import ChangesReport

    changes = call.parse_data(ChangesReport).changes
    return [CitedChange(change, tuple(map(call.build_fact, change.lines))) for change in changes]
