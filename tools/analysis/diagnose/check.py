"""Defines a diagnosis check.

To add a check, add a row to `checks/logs.yaml`, or a module with `CHECK = Check(...)` to `checks`.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable
from dataclasses import KW_ONLY, dataclass
from enum import Flag, auto
from functools import wraps

from interlock.core.text.linear_regex import Pattern
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

FindFunction = Callable[[DiagnosisContext], Iterable[Finding]]
_BRIEF_FROM_FACTS = Brief("{what}", "{next}")


class Trait(Flag):
    """A property of a check. The causal rules use traits, so that they do not have to name checks."""

    NONE = 0
    LOGGED = auto()
    """The check's findings are based on log lines. Every check with a `pattern` has this trait."""
    UNSPECIFIC = auto()
    """Any program triggers the check now and then."""
    POD_FAULT = auto()
    """The check finds a fault in the state of pods."""
    FIX_REPLACES_PODS = auto()
    """The suggested next step changes the pod template."""
    ENDS_WHEN_READY = auto()
    """Callers are no longer affected once all pods are ready again."""


@dataclass(frozen=True)
class Check:
    """One diagnosis check.

    `find` yields current and past problems.

    `brief` turns a finding into one short clause and a next step. The clause follows the subject's name and
    starts with a verb. It names no kind, namespace, pod or time. `symptom` and `remedy` classify the clause
    and the step; a function can override them in the `Brief` that it returns. A `Brief` in place of a
    function is a template whose fields are the finding's facts.

    `explains` lists the checks whose findings on the same workload result from this check's findings.
    `pattern` matches the log lines that the check looks for; such lines get no other explanation.
    """

    find: FindFunction
    brief: Callable[[Finding], Brief] | Brief = _BRIEF_FROM_FACTS
    _: KW_ONLY
    symptom: Symptom
    remedy: RemedyKind
    explains: frozenset[str] = frozenset()
    pattern: Pattern | None = None
    traits: Trait = Trait.NONE

    def build_brief(self, finding: Finding) -> Brief:
        """Return the clause and the next step for one of this check's findings."""
        if not isinstance(self.brief, Brief):
            return self.brief(finding)
        return Brief(
            self.brief.problem.format_map(finding.facts), self.brief.next_step.format_map(finding.facts)
        )

    def has_trait(self, trait: Trait) -> bool:
        """Return whether the check declares or implies a trait."""
        return trait in self.traits or (trait is Trait.LOGGED and self.pattern is not None)


def cache_findings_per_context(find: FindFunction) -> FindFunction:
    """Wrap a `find` function that other checks also call, so that it runs only once per diagnosis context."""

    @wraps(find)
    def find_with_cache(context: DiagnosisContext) -> tuple[Finding, ...]:
        if find not in context.findings_by_check:
            findings = tuple(find(context))
            context.findings_by_check[find] = findings
        return context.findings_by_check[find]

    return find_with_cache
