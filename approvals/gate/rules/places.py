"""Decides whether a change stays inside the places that a team named as not production.

Threat: one person signs alone, and the change reaches production.
Mechanism: the previewed writes decide, not the arguments. The proposal signs the result, and the executor asks again.
Guarantee: every write goes to one of Kubernetes' own kinds in such a namespace. None concerns a task, an Ingress, a
Service that is reached from outside, a pod with access to its node, RBAC, a ServiceAccount, endpoints, or Argo CD, Flux
or Interlock itself. None may give a pod new access, or write a new address of the cluster that lies outside those
places. A change of high risk must also lie in open namespaces, and have no harm. A command counts as an edit of its
pod's template, with its arguments as the new values.

What an outside host is, and what a program does with its new configuration, is not known.
"""

from __future__ import annotations

from collections import Counter
from collections.abc import Sequence
from dataclasses import replace

from interlock.approvals.clusters.actions.exec import list_template_edit_actions
from interlock.approvals.clusters.command_reach import find_command, read_as_template_edit
from interlock.approvals.clusters.edits.named_checks import count_declared_pods
from interlock.approvals.clusters.pods import list_pods_with_same_controller
from interlock.approvals.clusters.reach import collect_addressed_namespaces, concerns_node_access
from interlock.approvals.contract.command_writes import AddDebugContainer, RunCommand
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import ObjectVersions, Preview
from interlock.approvals.contract.writes import Create, Delete, Evict, Patch
from interlock.approvals.gate.decisions import Decision
from interlock.approvals.gate.proposal import Proposal
from interlock.approvals.gate.rules.checks import ProposalInvalid, get_proposal_approval_requirements
from interlock.approvals.gate.rules.decision import decide_who_must_sign
from interlock.approvals.gate.rules.effective_policy import EffectivePolicy
from interlock.approvals.gate.store import ChangeRow
from interlock.approvals.gate.targets import TASK_KIND, RecordEntry, list_operations
from interlock.core.assessment.cluster import get_pod_labels
from interlock.core.assessment.documents import iter_mappings
from interlock.core.assessment.routine import ASSESSED_GROUPS, can_expose_without_finding
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import Forbidden, NotFound, NotServed
from interlock.core.policy.change_rules import BUILT_IN_POD_CAP
from interlock.core.policy.changes import over_cap

_REACHING_KINDS = ("ingresses.networking.k8s.io", "endpoints", "serviceaccounts")
"""An Ingress can claim a host of production, Endpoints can lead there, and an account's name can carry rights there.

RBAC and EndpointSlices lie outside the assessed groups.
"""
_REACHING_RULES = ("new-access", "privileged", "public", "redirected")
_DEPLOYERS = ("argocd", "flux")


def add_place_terms(
    proposal: Proposal,
    preview: Preview,
    record: Sequence[RecordEntry],
    effective_policy: EffectivePolicy,
    context: ActionContext,
) -> Proposal:
    """Return the proposal with the namespaces that it writes or addresses, if somebody may sign it alone there."""
    if not effective_policy.changes.not_production or _has_objection(proposal, record, effective_policy):
        return proposal
    if any(map(context.edits.is_open, list_confined_namespaces(preview))) and _declares_many_pods(preview):
        return proposal
    is_open_and_harmless = proposal.risk == "high" and _is_open_and_harmless(preview, context)

    def confine_proposal(namespaces: tuple[str, ...]) -> Proposal:
        return replace(proposal, confined_to=namespaces, is_open_and_harmless=is_open_and_harmless)

    def allows_one_signature(namespaces: tuple[str, ...]) -> bool:
        requirements = get_proposal_approval_requirements(confine_proposal(namespaces), effective_policy)
        return bool(requirements.alone_groups) and set(namespaces).isdisjoint(
            context.edits.protected_namespaces
        )

    has_task = any(operation.target.kind == TASK_KIND for operation in list_operations(proposal))
    if has_task or not allows_one_signature(list_confined_namespaces(preview)):
        return proposal
    namespaces = _read_reached_namespaces(preview, context)
    if not allows_one_signature(namespaces):
        return proposal
    confined_proposal = confine_proposal(namespaces)
    command = find_command(preview)
    if command and not _allows_template_edit_alone(confined_proposal, command, effective_policy, context):
        return proposal
    return confined_proposal


def inherit_place_terms(
    proposal: Proposal, kept: Proposal, record: Sequence[RecordEntry], effective_policy: EffectivePolicy
) -> Proposal:
    """Return a request to keep a change with that change's namespaces, if somebody may still sign alone there."""
    if not kept.confined_to or _has_objection(proposal, record, effective_policy):
        return proposal
    confined_proposal = replace(
        proposal, confined_to=kept.confined_to, is_open_and_harmless=kept.is_open_and_harmless
    )
    requirements = get_proposal_approval_requirements(confined_proposal, effective_policy)
    return confined_proposal if requirements.alone_groups else proposal


def list_confined_namespaces(preview: Preview) -> tuple[str, ...]:
    """Return the namespaces of the writes, or nothing if an effect may lie outside them."""
    assessment = preview.assessment
    if preview.other_targets or any(finding.rule in _REACHING_RULES for finding in assessment.findings):
        return ()
    if any(_may_gain_access(pair, has_gaps=assessment.has_gaps) for pair in preview.versions):
        return ()
    if any(
        _can_reach_further(KubeObject(version)) for pair in preview.versions for version in pair if version
    ):
        return ()
    namespaces = set()
    for write in preview.writes:
        if isinstance(write, RunCommand | AddDebugContainer):
            namespaces.add(write.namespace)
            continue
        if not isinstance(write, Patch | Create | Delete | Evict) or not write.namespace:
            return ()
        kind = "pods" if isinstance(write, Evict) else write.kind
        if kind in _REACHING_KINDS or kind.partition(".")[2] not in ASSESSED_GROUPS:
            return ()
        namespaces.add(write.namespace)
    return tuple(sorted(namespaces))


def require_still_confined(
    row: ChangeRow,
    proposal: Proposal,
    decisions: Sequence[Decision],
    preview: Preview,
    record: Sequence[RecordEntry],
    *,
    context: ActionContext,
    effective_policy: EffectivePolicy,
) -> None:
    """Raise ProposalInvalid if the change was signed alone, and would not get that right now."""
    if not proposal.confined_to:
        return
    if _has_objection(proposal, record, effective_policy):
        cause = "somebody denied or cancelled another change of this target"
    elif not proposal.keeps and _read_reached_namespaces(preview, context) != proposal.confined_to:
        cause = "its effect may now reach beyond its namespace"
    elif not proposal.keeps and proposal.is_open_and_harmless and not _is_open_and_harmless(preview, context):
        cause = "its namespace was closed, or it may now do harm"
    else:
        return
    if decide_who_must_sign(row, replace(proposal, confined_to=()), decisions, effective_policy):
        raise ProposalInvalid(f"one signature is no longer enough, because {cause}", "stale")


def _allows_template_edit_alone(
    proposal: Proposal, command: RunCommand, effective_policy: EffectivePolicy, context: ActionContext
) -> bool:
    """That edit would be high risk and replace all pods of the workload, also if the command is listed."""
    try:
        pod = context.cluster.get("pods", command.name, command.namespace)
        pod_count = len(list_pods_with_same_controller(context, pod)) if pod.controller else 1
    except Forbidden, NotFound:
        return False
    edit = replace(
        proposal,
        implied_actions=list_template_edit_actions(command.namespace),
        pods=pod_count,
        is_open_and_harmless=True,
    )
    attributes = effective_policy.build_attributes_from_proposal(edit)
    if over_cap(effective_policy.changes, attributes, (), proposal.made_at):
        return False
    return bool(get_proposal_approval_requirements(edit, effective_policy).alone_groups)


def _is_open_and_harmless(preview: Preview, context: ActionContext) -> bool:
    """Without its neighbours, a change is not known to be harmless."""
    if preview.has_unread_neighbours or any(finding.is_harm for finding in preview.assessment.findings):
        return False
    if any(map(_names_cluster_object, preview.versions)) or _declares_many_pods(preview):
        return False
    namespaces = list_confined_namespaces(preview)
    return bool(namespaces) and all(map(context.edits.is_open, namespaces))


def _declares_many_pods(preview: Preview) -> bool:
    """The count of touched pods has only those that run now. Each object counts with its highest step."""
    peak_by_object: Counter[str] = Counter()
    for result in (KubeObject(after) for _, after in preview.versions):
        peak_by_object |= Counter({str(result): count_declared_pods(result)})
    return peak_by_object.total() > BUILT_IN_POD_CAP


def _read_reached_namespaces(preview: Preview, context: ActionContext) -> tuple[str, ...]:
    """Return the namespaces of the writes and of their new addresses, or nothing if the change may reach further."""
    try:
        if command := find_command(preview):
            template_edit = read_as_template_edit(preview, command, context)
            if template_edit is None:
                return ()
            preview = template_edit
        written_namespaces = list_confined_namespaces(preview)
        if not written_namespaces or concerns_node_access(preview, context.cluster):
            return ()
        return tuple(sorted({*written_namespaces, *collect_addressed_namespaces(preview, context.cluster)}))
    except Forbidden, NotServed:
        return ()


def _may_gain_access(versions: ObjectVersions, *, has_gaps: bool) -> bool:
    """A policy of production may admit pods by their labels. Only the labels of new pods are checked against it."""
    before, after = map(KubeObject, versions)
    if not after.raw:
        return False
    if after.kind == "Pod":
        return before.labels != after.labels and (has_gaps or bool(before.raw))
    return has_gaps and get_pod_labels(before) != get_pod_labels(after)


def _names_cluster_object(versions: ObjectVersions) -> bool:
    """A priority class lets pods displace those of production, and a PersistentVolume may hold its data."""

    def collect_names(subject: KubeObject) -> set[str]:
        mappings = (mapping for _, mapping in iter_mappings(subject))
        return {
            mapping.get_text(key) for mapping in mappings for key in ("priorityClassName", "volumeName")
        } - {""}

    before, after = map(KubeObject, versions)
    return not collect_names(after) <= collect_names(before)


def _can_reach_further(subject: KubeObject) -> bool:
    is_deployer = subject.labels.get("app.kubernetes.io/part-of") in _DEPLOYERS
    return is_deployer or can_expose_without_finding(subject)


def _has_objection(
    proposal: Proposal, record: Sequence[RecordEntry], effective_policy: EffectivePolicy
) -> bool:
    """Return whether somebody other than the requester recently denied or cancelled a change of the target."""
    own_ids = effective_policy.collect_linked_ids(proposal.requesters[0])
    objector_ids = [entry.objection.person_id for entry in record if entry.objection]
    return not own_ids.issuperset(map(effective_policy.resolve_canonical_id, objector_ids))
