"""Assesses a change of Kubernetes objects. Actions, edits, steps, drafts and reviews all call it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Sequence

from interlock.core.assessment.checks import objects, references, selectors
from interlock.core.assessment.cluster import ClusterChange, Harm
from interlock.core.assessment.model import ChangeAssessment, ChangeFinding

Check = Callable[[ClusterChange], Iterable[Harm]]
_CHECKS: tuple[Check, ...] = (
    references.check_references,
    selectors.check_selectors,
    objects.check_declarations,
    objects.check_fixed_fields,
    objects.check_storage,
)


def assess_cluster_change(change: ClusterChange, extra_checks: Sequence[Check] = ()) -> ChangeAssessment:
    """Return the findings and the namespaces of a change. The texts are not redacted."""
    findings = [
        ChangeFinding(
            rule=harm.rule,
            level=harm.level,
            subject=str(harm.subject),
            text=harm.text,
            environment=change.find_environment(harm.subject),
            cluster=change.live.name,
            key=harm.key,
        )
        for check in (*_CHECKS, *extra_checks)
        for harm in check(change)
    ]
    return ChangeAssessment.from_findings(findings, (ref.namespace for ref in change.refs))
