"""Assesses a change of Kubernetes objects. Actions, edits, steps, drafts and reviews all call it."""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Sequence

from interlock.core.assessment.checks import (
    access,
    capacity,
    control,
    exposure,
    mounts,
    network,
    objects,
    references,
    replicas,
    resources,
    safeguards,
    selectors,
    storage,
)
from interlock.core.assessment.cluster import ClusterChange, Harm
from interlock.core.assessment.model import ChangeAssessment, ChangeFinding

Check = Callable[[ClusterChange], Iterable[Harm]]
# Among findings of one level, an earlier check leads.
_CHECKS: tuple[Check, ...] = (
    replicas.check_recreations,
    network.check_network,
    control.check_control,
    storage.check_removals,
    storage.check_volumes,
    mounts.check_mounts,
    exposure.check_exposure,
    access.check_rights,
    access.check_images,
    replicas.check_replicas,
    replicas.check_pod_counts,
    references.check_references,
    selectors.check_selectors,
    objects.check_declarations,
    objects.check_fixed_fields,
    objects.check_config_files,
    resources.check_limit_ranges,
    safeguards.check_safeguards,
)
_MEASURING_CHECKS: tuple[Check, ...] = (
    resources.check_quotas,
    capacity.check_scheduling,
    capacity.check_scaling,
)


def assess_cluster_change(change: ClusterChange, extra_checks: Sequence[Check] = ()) -> ChangeAssessment:
    """Return the findings and the namespaces of a change. The texts are not redacted."""
    findings = [
        *iter_findings(change, _CHECKS, is_measured=False),
        *iter_findings(change, (*_MEASURING_CHECKS, *extra_checks), is_measured=True),
    ]
    return ChangeAssessment.from_findings(findings, (ref.namespace for ref in change.refs))


def iter_findings(
    change: ClusterChange, checks: Sequence[Check], *, is_measured: bool
) -> Iterator[ChangeFinding]:
    for check in checks:
        for harm in check(change):
            yield ChangeFinding(
                rule=harm.rule,
                level=harm.level,
                subject=str(harm.subject),
                text=harm.text,
                environment=change.find_environment(harm.subject),
                cluster=change.live.name,
                key=harm.key,
                is_final=harm.is_final,
                is_measured=is_measured or harm.is_measured,
                affected_names=harm.affected_names,
            )
