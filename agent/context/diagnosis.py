"""The results of `diagnose`, `recent_changes` and `rollout_history` with the facts that show them."""

from __future__ import annotations

from dataclasses import dataclass, field

from interlock.agent.context.calls import CompletedCall, Fact
from interlock.core.clusters.objects import ObjectRef
from interlock.tools.changes.model import Change, changes_in
from interlock.tools.diagnose.problem import Problem, problems_in

_MOST_SUPPORT = 4


@dataclass(frozen=True, eq=False)
class CitedProblem:
    """A problem and the facts behind it."""

    problem: Problem
    facts: tuple[Fact, ...] = ()

    def involves(self, ref: ObjectRef) -> bool:
        """Return whether an object has the problem, suffers from it or is named in it."""
        problem = self.problem
        others = (*problem.affects, *problem.may_affect, *problem.related)
        return any(same_name(ref, other) for other in (problem.subject, *others))


@dataclass(frozen=True)
class CitedChange:
    """A change and the facts behind it."""

    change: Change
    facts: tuple[Fact, ...] = ()


@dataclass(frozen=True)
class CitedNoise:
    """An error in a log that is no fault; `summary` follows the name of the subject and says why."""

    subject: ObjectRef
    summary: str
    facts: tuple[Fact, ...]


@dataclass(frozen=True)
class Diagnosis:
    """The diagnosis of one scope. `state` is that of its verdict, and '' with an `error` when there is none."""

    state: str = ""
    problems: tuple[CitedProblem, ...] = ()
    claims: dict[str, tuple[Fact, ...]] = field(default_factory=dict)
    """By role: `cause`, `symptom`, `context`, `ruled_out`, `timeline`."""
    display: str = ""
    error: str = ""
    subject: str = ""
    """The one workload that it is about, as `Kind namespace/name`; '' for a wider scope."""
    runbook_query: str = ""
    code_query: str = ""
    noise: tuple[CitedNoise, ...] = ()

    @property
    def ongoing(self) -> tuple[CitedProblem, ...]:
        """The problems that go on, the most important first."""
        return tuple(each for each in self.problems if each.problem.ongoing)

    @property
    def recovered(self) -> tuple[CitedProblem, ...]:
        """The problems that are over."""
        return tuple(each for each in self.problems if each.problem.state == "recovered")


def same_name(one: ObjectRef, other: ObjectRef) -> bool:
    """Return whether two objects have the same name and namespace, as a workload and its Service do."""
    return (one.namespace, one.name) == (other.namespace, other.name)


def diagnosis_of(call: CompletedCall) -> Diagnosis:
    """Return the result of `diagnose`."""
    if call.evidence is None:
        return Diagnosis(error=call.refused or call.error)
    data = call.data
    claims: dict[str, tuple[Fact, ...]] = {}
    for claim in data.nodes("claims"):
        role = claim.text("role")
        claims[role] = (*claims.get(role, ()), call.cited(claim.text("text"), claim.names("evidence")))
    claims["timeline"] = tuple(
        call.cited(f"{moment.text('at')} {moment.text('text')}", (*moment.names("evidence"), "self"))
        for moment in data.nodes("verdict", "timeline")
    )
    summary = (call.fact(data.names("report")[0]),) if data.names("report") else ()
    problems = tuple(
        CitedProblem(each, _support(each, call) or summary) for each in problems_in(call.evidence.data)
    )
    return Diagnosis(
        data.text("verdict", "state"),
        problems,
        claims,
        call.display,
        subject=call.evidence.subject,
        runbook_query=data.text("suggested", "runbook_query"),
        code_query=data.text("suggested", "iac_query"),
        noise=tuple(
            CitedNoise(
                ObjectRef(*(node.text("subject", key) for key in ("kind", "namespace", "name"))),
                node.text("summary"),
                tuple(
                    call.cited(each.text("text"), (*each.names("evidence"), "self"))
                    for each in node.nodes("support")
                )
                or summary,
            )
            for node in data.nodes("noise")
        ),
    )


def _support(problem: Problem, call: CompletedCall) -> tuple[Fact, ...]:
    """Return the facts of a problem. The first also cites the report, which holds the times and counts of its sentences."""
    facts = [call.cited(each.text, each.evidence) for each in problem.support[:_MOST_SUPPORT]]
    if facts and not any(call.display in fact.evidence for fact in facts):
        facts[0] = Fact(facts[0].text, (*facts[0].evidence, call.display))
    return tuple(sorted(facts, key=lambda fact: call.display not in fact.evidence))


def changes_of(call: CompletedCall) -> list[CitedChange]:
    """Return the changes in the result of `recent_changes` or `rollout_history`, in its order."""
    changes = changes_in(call.evidence.data) if call.evidence else ()
    return [CitedChange(change, tuple(map(call.fact, change.lines))) for change in changes]
