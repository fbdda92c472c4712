"""Applies the cause rules to a chain in a fixed order."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from interlock.tools.analysis.diagnose.causes.aliases import explain_by_model_alias_move
from interlock.tools.analysis.diagnose.causes.case import Case
from interlock.tools.analysis.diagnose.causes.cloud import explain_by_cloud_resource
from interlock.tools.analysis.diagnose.causes.earlier_rollouts import explain_by_earlier_rollout
from interlock.tools.analysis.diagnose.causes.edits import (
    explain_by_changed_secret,
    explain_by_edited_config_key,
    explain_by_preceding_edit,
)
from interlock.tools.analysis.diagnose.causes.gitops import (
    add_cause_origin,
    explain_by_failed_sync,
    explain_by_git_removal,
)
from interlock.tools.analysis.diagnose.causes.load import (
    explain_by_scaling,
)
from interlock.tools.analysis.diagnose.causes.rollouts import (
    explain_by_own_rollout,
    explain_by_peer_rollout,
)
from interlock.tools.analysis.diagnose.causes.settings import (
    explain_by_invalid_setting,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import CausalLink, Chain, Finding
from interlock.tools.analysis.diagnose.problem import COMPARISON_CHECK_ID
from interlock.tools.analysis.diagnose.triage.briefs import find_problem_start_time, get_finding_symptom

_CAUSE_RULES: tuple[Callable[[Case, Chain], Chain], ...] = (
    explain_by_earlier_rollout, explain_by_own_rollout, explain_by_invalid_setting, explain_by_changed_secret, explain_by_edited_config_key, explain_by_preceding_edit, explain_by_git_removal, explain_by_failed_sync,
    explain_by_cloud_resource, explain_by_model_alias_move, explain_by_scaling, explain_by_peer_rollout, add_cause_origin,
)  # fmt: skip


def apply_cause_rules(
    context: DiagnosisContext,
    chain: Chain,
    causal_links: Sequence[CausalLink],
    unchained_findings: Sequence[Finding],
) -> Chain:
    """Return the chain with its cause and the remedies that follow from that cause."""
    onset = min(
        (
            start_time
            for start_time in (find_problem_start_time(context, chain), chain.root.since)
            if start_time
        ),
        default=None,
    )
    case = Case(
        context, causal_links, unchained_findings, chain.root.workload, get_finding_symptom(chain.root), onset
    )
    for rule in _CAUSE_RULES:
        chain = rule(replace(case, symptom=get_finding_symptom(chain.root)), chain)
    if chain.root.check == COMPARISON_CHECK_ID and chain.cause:
        # No error names the change, so only its time ties it to the harm.
        coincidence = chain.cause.model_copy(update={"certainty": "coincident", "edge": "none"})
        return replace(chain, cause=coincidence, remedies=())
    return chain
