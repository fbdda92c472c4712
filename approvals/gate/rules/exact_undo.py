"""Gives an exact undo the quorum of the change that it takes back, under `urgent_fixes`.

Threat: a harmful change passes as an undo, and so gets fewer approvers.
Mechanism: each proposal signs the digest of its reversed difference. An undo must have exactly that difference.
Guarantee: an undo that loses data, adds access or exposes something keeps its usual quorum.
So does a second undo, or one of a recreated object, a custom resource, a Service other than a plain `ClusterIP`, a
node, a task, a sync, a creation or a deletion. Lowering a limit again and going back to zero replicas do count as
exact undos. Going back to a value that was only temporary does not.

The change must have run within the last 24 hours, while the switch was on. The undo keeps its risk, so rules,
groups and freezes still apply.
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import replace
from typing import get_args

from pydantic import JsonValue

from interlock.approvals.contract.model import ObjectVersions, Preview
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import get_proposal_approval_requirements
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.rules.night_gate import judge_night_effect
from interlock.approvals.gate.rules.temporary_values import follows_temporary_value
from interlock.approvals.gate.targets import RECORD_PERIOD, RecordEntry, list_operations
from interlock.core.assessment.bounds import list_bound_changes, list_harms_of_bounds
from interlock.core.assessment.routine import EXCLUDING_RULES, ROLLOUT_MARK_PATHS, can_expose_without_finding
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.clusters.objects import KubeObject, build_ref
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.policy.change_rules import NightAction


def add_undo_terms(
    proposal: Proposal, preview: Preview, record: Sequence[RecordEntry], effective_policy: EffectivePolicy
) -> Proposal:
    """Return the proposal with the digest of its own undo, and with a lower quorum if it is an undo itself."""
    actions = {operation.action for operation in list_operations(proposal)}
    # A drain has the difference of a cordon, and does more.
    if not effective_policy.changes.urgent_fixes or not actions.issubset(get_args(NightAction)):
        return proposal
    reversed_versions = [(after, before) for before, after in preview.versions]
    proposal = replace(proposal, undo_diff=_compute_difference_digest(preview, reversed_versions))
    undone_proposal = _find_undone_proposal(proposal, preview, record)
    if undone_proposal is None or not is_safe_undo(preview):
        return proposal
    ordinary_proposal = replace(undone_proposal, automated=False, break_glass=False)
    ordinary_quorum = get_proposal_approval_requirements(ordinary_proposal, effective_policy).quorum
    undo_proposal = replace(proposal, undo_quorum=ordinary_quorum)
    usual_quorum = get_proposal_approval_requirements(proposal, effective_policy).quorum
    undo_quorum = get_proposal_approval_requirements(undo_proposal, effective_policy).quorum
    return undo_proposal if undo_quorum < usual_quorum else proposal


def is_safe_undo(preview: Preview) -> bool:
    """Return whether the change is known to lose no data, add no access and expose nothing."""
    if judge_night_effect(preview) not in ("harmless", "sets-variable"):
        return False
    lowered_limits: set[str] = set()
    for before, after in preview.versions:
        if can_expose_without_finding(KubeObject(after)):
            return False
        if bounds := list_bound_changes(before, after):
            harms = list_harms_of_bounds(after, bounds)
            lowered_limits.update(harm.identity for harm in harms if harm.rule == "weakened")
    findings = preview.assessment.findings
    return lowered_limits.issuperset(
        finding.identity for finding in findings if finding.rule in EXCLUDING_RULES
    )


def _find_undone_proposal(
    proposal: Proposal, preview: Preview, record: Sequence[RecordEntry]
) -> Proposal | None:
    digest = _compute_difference_digest(preview, preview.versions)
    for entry in record:
        has_run_recently = entry.ran_at and proposal.made_at - entry.ran_at <= RECORD_PERIOD
        if not digest or not has_run_recently:
            continue
        if entry.proposal.undo_diff == proposal.undo_diff:
            return None  # The record has the newest first, so this undo has already run.
        if entry.proposal.undo_diff == digest:
            return None if follows_temporary_value(entry.proposal) else entry.proposal
    return None


def _compute_difference_digest(preview: Preview, versions: Iterable[ObjectVersions]) -> str:
    """Cover each write's object and fields. Return '' for a creation, a deletion or a mere restart."""
    write_digests = []
    has_fields = False
    for before, after in versions:
        if not before or not after:
            return ""
        fields: dict[str, JsonValue] = {
            compute_json_digest([*change.path]): [change.before, change.after]
            for change in diff_objects(before, after).changes
            if change.path not in ROLLOUT_MARK_PATHS
        }
        has_fields = has_fields or bool(fields)
        ref = build_ref(KubeObject(before))
        write_digests.append(compute_json_digest([ref.kind, ref.namespace, ref.name, fields]))
    uids = set(preview.step_uids or [preview.preconditions.uid])
    return compute_json_digest([*sorted(write_digests), *sorted(uids)]) if has_fields else ""
