"""Decides whether a previewed change of high risk is routine. `core/assessment/routine.py` defines the word.

Guarantee: several steps are routine only if each step of high risk is, and if those that write one object
are routine together.
Deleting the pod on which a StatefulSet's return is stuck is routine if it runs no container and has no volume whose
data ends with it. An automated or emergency change keeps its usual quorum.
"""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import replace

from interlock.approvals.clusters.earlier_versions import iter_earlier_versions
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ActionArgs, Preview, Target
from interlock.approvals.gate.rules.effective_policy import ActionScope
from interlock.approvals.sequences.arguments import SEQUENCE_ACTIONS, SequenceArgs, SequenceStep, parse_steps
from interlock.approvals.sequences.pod_replacement import find_step_blocked_by_idle_pod
from interlock.core.assessment.bounds import BoundChange, list_bound_changes
from interlock.core.assessment.routine import (
    GROWTH_REASON,
    has_excluding_finding,
    list_routine_reasons,
)
from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref

_POD_DELETION = "delete-pod"
_PLAIN_ACTIONS = frozenset({"patch-object", "restore-version", *SEQUENCE_ACTIONS})
"""These do nothing beyond their difference. A task or a sync is high risk for what no difference shows."""
SmallChangeFinder = Callable[[BoundChange], Sequence[BoundChange]]
"""Returns the recent changes of a bound that had less than a full quorum."""


def describe_routine_change(
    args: ActionArgs,
    preview: Preview,
    scope: ActionScope,
    context: ActionContext,
    *,
    list_small_changes: SmallChangeFinder = lambda _: (),
) -> str:
    """Say why the change is routine, or return ''. `scope` must include what the preview found."""
    high_risk_actions = {implied.action for implied in scope.implied_actions if implied.risk == "high"}
    steps = parse_steps(args) if isinstance(args, SequenceArgs) else ()
    deleted_pods = {step.target for step in steps if step.action.name == _POD_DELETION}
    if deleted_pods:
        high_risk_actions.discard(_POD_DELETION)
    if scope.risk != "high" or not _PLAIN_ACTIONS.issuperset({scope.action, *high_risk_actions}):
        return ""
    if preview.assessment.exceeds_routine_growth or has_excluding_finding(preview.assessment.findings):
        return ""
    parts = preview.high_risk_steps if scope.action in SEQUENCE_ACTIONS else (preview,)
    if len({part.target for part in parts}) < len(parts):
        if not context.rates_by_effect:
            return ""
        parts = (*parts, *_list_summed_parts(parts, preview))  # Two bounded steps can exceed the bound.
    reasons_by_part = [
        _list_deletion_reasons(part.target, steps, preview, context)
        if part.target in deleted_pods
        else _list_part_reasons(part, context, list_small_changes)
        for part in parts
    ]
    if not all(reasons_by_part):
        return ""
    text = ", and ".join(dict.fromkeys(reason for reasons in reasons_by_part for reason in reasons))
    return f"in its high-risk steps {text}" if len(parts) < len(steps) else text


def _list_summed_parts(parts: Sequence[Preview], preview: Preview) -> list[Preview]:
    """Return, for each part, what all the steps do to its object together."""
    net_versions = {build_ref(KubeObject(pair[0] or pair[1])): pair for pair in preview.net_versions}
    return [
        replace(part, versions=(net_versions[build_ref(KubeObject(before or after))],))
        for part in parts
        for before, after in part.versions
    ]


def _list_deletion_reasons(
    pod_target: Target, steps: Sequence[SequenceStep], preview: Preview, context: ActionContext
) -> list[str]:
    """The deletion of a stuck pod is as routine as the return that waits for it."""
    blocked_step = find_step_blocked_by_idle_pod(pod_target, steps, context)
    if blocked_step is None:
        return []
    target = blocked_step.target
    workload_ref = ObjectRef("StatefulSet", target.namespace, target.name)
    versions = tuple(
        pair for pair in preview.versions if build_ref(KubeObject(pair[0] or pair[1])) == workload_ref
    )
    reasons = _list_part_reasons(replace(preview, target=target, versions=versions), context)
    if reasons in ([], [GROWTH_REASON]):
        return []
    return [*reasons, "each pod that it deletes is stuck and runs no container"]


def _list_part_reasons(
    preview: Preview, context: ActionContext, list_small_changes: SmallChangeFinder = lambda _: ()
) -> list[str]:
    if len(preview.versions) != 1:
        return []
    before, after = preview.versions[0]
    # An earlier value may expose something through a neighbour that could not be read. Growth cannot.
    earlier_versions = (
        () if preview.has_unread_neighbours else iter_earlier_versions(preview.target, after, context)
    )
    accepted_fields = dict.fromkeys(preview.assessment.minor_paths, "its other fields are not high risk")
    for bound in list_bound_changes(before, after) if context.rates_by_effect else ():
        if _takes_back_growth(bound, list_small_changes(bound)):
            accepted_fields[bound.path] = "it takes back growth of the last 24 hours"
    return list_routine_reasons(
        before, after, earlier_versions, context.clock.now(), accepted_fields=accepted_fields
    )


def _takes_back_growth(bound: BoundChange, small_changes: Sequence[BoundChange]) -> bool:
    earlier_amounts = [change.old_amount for change in small_changes if change.old_amount]
    if not earlier_amounts or bound.old_amount is None or bound.new_amount is None:
        return False
    return min(earlier_amounts) <= bound.new_amount < bound.old_amount
