"""Runs all checks, links their findings, and selects the cause chains that end at the objects that the user
asked about.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from datetime import timedelta
from itertools import pairwise

from interlock.core.cancellation import iter_until_stopped
from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.causes.explain import apply_cause_rules
from interlock.tools.analysis.diagnose.chains import (
    find_causal_links,
    find_longest_causal_path,
    list_upstream_causes,
)
from interlock.tools.analysis.diagnose.check import Trait
from interlock.tools.analysis.diagnose.checks.registry import (
    load_all_checks,
    load_team_check,
    select_check_ids,
)
from interlock.tools.analysis.diagnose.findings.log_findings import list_upstream_services
from interlock.tools.analysis.diagnose.findings.workload_state import has_all_pods_ready
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import (
    CausalLink,
    Chain,
    Finding,
    State,
    Statement,
    build_get_object_call,
)
from interlock.tools.analysis.diagnose.relations.groups import LOG_CHECKS, UNSPECIFIC_CHECKS
from interlock.tools.analysis.diagnose.relations.peers import find_dependency_between_findings
from interlock.tools.analysis.diagnose.triage.collapse import merge_duplicate_findings
from interlock.tools.analysis.diagnose.triage.current_harm import (
    is_harm_already_reported,
    move_old_noise_last,
)
from interlock.tools.analysis.diagnose.triage.last_resort import (
    demote_explained_last_resort,
    is_last_resort_finding,
)
from interlock.tools.analysis.diagnose.triage.noise import demote_if_log_noise
from interlock.tools.analysis.diagnose.triage.separate_failures import has_distinct_start_time
from interlock.tools.sources.logs.lines import parse_log_line

_MAX_REPORTED_CHAINS = 8
"""Maximum number of problems that one diagnosis reports."""
_MIN_REPEATED_ERROR_LINES = 5
"""Minimum number of unexplained error lines that count as a separate problem."""
_BURST_WINDOW = timedelta(seconds=5)
_RECENT_WINDOW = timedelta(hours=24)
_CLOCK_SKEW = timedelta(minutes=2)
"""Tolerance for comparing times.

The clocks of two machines differ by some seconds, and logs are read by the minute.
"""
_OBJECT_NAME_PATTERN = compile_linear(r"[a-z0-9][a-z0-9-]*[a-z0-9]")
_SEVERITY_RANK = {"critical": 2, "warning": 1, "info": 0}


@dataclass(frozen=True)
class CheckedDiagnosis:
    """The findings of all checks for one diagnosis context, with their causal links and chains."""

    findings: tuple[Finding, ...]
    passed_check_count: int
    chains: tuple[Chain, ...]
    inactive_findings: tuple[Finding, ...]
    side_findings: tuple[Finding, ...]
    edges: tuple[CausalLink, ...]
    recovered_causes: tuple[Finding, ...] = ()
    """Recovered faults of other objects that caused a recovered problem, with the deepest cause first."""
    recovered_edges: tuple[CausalLink, ...] = ()
    """The causal links between recovered problems."""

    @property
    def noise(self) -> tuple[Finding, ...]:
        """Log errors that are not faults.

        Those of a workload with a fault are excluded, because they may be part of that fault.
        """
        faulty_workloads = {chain.root.workload for chain in self.chains}
        return tuple(
            finding
            for finding in self.findings
            if finding.facts.get("noise") and finding.workload not in faulty_workloads
        )


def run_diagnosis_checks(context: DiagnosisContext) -> CheckedDiagnosis:
    """Run all checks on a collected diagnosis context, and link their findings into cause chains."""
    checks = (*load_all_checks(), load_team_check()) if context.team_rules else load_all_checks()
    findings = [
        _demote_isolated_log_finding(context, demote_if_log_noise(context, finding))
        for registered in iter_until_stopped(checks)
        for finding in merge_duplicate_findings(context, registered.check.find(context))
    ]
    findings = [finding for finding in findings if not is_harm_already_reported(context, finding, findings)]
    findings = _reweigh_last_resort_findings(context, findings)
    active_findings = _select_linkable_findings(findings, "active")
    edges = find_causal_links(context, active_findings)
    chains = _truncate_reported_chains(
        context,
        prefer_dependency_fault_chains(
            context, active_findings, edges, _build_ranked_cause_chains(context, active_findings, edges)
        ),
    )
    chained_keys = _collect_downstream_finding_keys(chains, edges)
    side_findings = tuple(
        finding
        for finding in findings
        if finding.key not in chained_keys and _is_notable_side_finding(context, finding)
    )
    chains = tuple(apply_cause_rules(context, chain, edges, side_findings) for chain in chains)
    inactive_findings = tuple(
        finding
        for finding in findings
        if finding.state in ("recovered", "expected")
        and not finding.is_note
        and is_finding_about_targets(context, finding)
    )
    recovered_edges = find_causal_links(context, _select_linkable_findings(findings, "recovered"))
    return CheckedDiagnosis(
        tuple(findings),
        len(checks) - len({finding.check for finding in findings}),
        chains,
        inactive_findings,
        side_findings,
        tuple(edges),
        _find_recovered_upstream_faults(context, inactive_findings, recovered_edges),
        tuple(recovered_edges),
    )


def _select_linkable_findings(findings: Sequence[Finding], state: State) -> list[Finding]:
    return [finding for finding in findings if finding.state == state and finding.part != "context"]


def _reweigh_last_resort_findings(context: DiagnosisContext, findings: list[Finding]) -> list[Finding]:
    active_findings = _select_linkable_findings(findings, "active")
    regular_findings = [finding for finding in active_findings if not is_last_resort_finding(finding)]
    if len(regular_findings) == len(active_findings):
        return findings
    edges = find_causal_links(context, regular_findings)
    return [demote_explained_last_resort(finding, regular_findings, edges) for finding in findings]


def _find_recovered_upstream_faults(
    context: DiagnosisContext, inactive_findings: Sequence[Finding], edges: Sequence[CausalLink]
) -> tuple[Finding, ...]:
    causes_by_key = {
        cause.key: cause
        for finding in inactive_findings
        if finding.state == "recovered"
        for cause in list_upstream_causes(finding, edges)
    }
    faults = [
        finding
        for finding in causes_by_key.values()
        if finding.part == "fault" and not is_finding_about_targets(context, finding)
    ]
    return tuple(sorted(faults, key=lambda finding: len(list_upstream_causes(finding, edges))))


def _is_notable_side_finding(context: DiagnosisContext, finding: Finding) -> bool:
    """Return whether a finding outside the chains is worth reporting.

    Readers would ask about active faults and changes, and about recent failures elsewhere.
    """
    if finding.state == "active":
        return finding.part in ("fault", "change")
    ended_at = finding.until or finding.since
    is_recent = ended_at is not None and context.now - ended_at <= _RECENT_WINDOW
    return (
        finding.state == "recovered"
        and finding.part == "fault"
        and is_recent
        and not is_finding_about_targets(context, finding)
    )


def is_finding_about_targets(context: DiagnosisContext, finding: Finding) -> bool:
    """Return whether a finding is about the requested objects, their workloads, or the nodes of their pods.

    A finding also counts if it is on a requested node, or if all its upstream Services are in
    `context.exposed_services`. If no object was requested, the findings of the requested namespaces count, with
    those of their nodes and broken dependencies. If the requested object is missing, none counts.
    """
    if context.is_target_missing:
        return False
    if not context.targets and finding.subject.kind == "Node":
        return _is_node_relevant_to_scope(context, finding.subject.name)
    if not context.targets and (
        context.scope.alert
        or not finding.workload.namespace
        or context.is_in_question(finding.workload)
        or finding.workload in context.broken_dependencies
    ):
        return True
    if finding.subject in context.targets or finding.workload in context.target_workloads:
        return True
    if (upstreams := list_upstream_services(finding)) and context.exposed_services.issuperset(upstreams):
        return True
    if finding.subject.kind == "Node":
        return any(pod.node == finding.subject.name for pod in context.target_pods)
    target_node_names = {ref.name for ref in context.targets if ref.kind == "Node"}
    return finding.facts.get("node", "") in target_node_names - {""}


def _is_node_relevant_to_scope(context: DiagnosisContext, node: str) -> bool:
    """Return whether pods of the requested namespaces run on this node or wait for a node.

    If no namespace was requested, every node is relevant.
    """
    namespaces = context.scope.namespaces
    pods = [pod for pod in context.pods if pod.ref.namespace in namespaces]
    has_unscheduled_pod = any(
        pod.phase == "Pending" and not pod.node and pod.deletion_time is None for pod in pods
    )
    return not namespaces or has_unscheduled_pod or any(pod.node == node for pod in pods)


def list_unrelated_node_faults(context: DiagnosisContext, diagnosis: CheckedDiagnosis) -> tuple[Finding, ...]:
    """List the faults of nodes that run none of the requested objects."""
    return tuple(
        finding
        for finding in diagnosis.side_findings
        if finding.subject.kind == "Node"
        and finding.part == "fault"
        and not is_finding_about_targets(context, finding)
    )


def _demote_isolated_log_finding(context: DiagnosisContext, finding: Finding) -> Finding:
    """Downgrade an active log finding to background information if it has fewer than three lines.

    The finding is unchanged if it reports a lasting condition, or if a related alert or monitor is firing. It
    is also unchanged if its workload is unhealthy, unless the lines are about an upstream Service.
    """
    if finding.check not in LOG_CHECKS or finding.state != "active" or finding.part == "context":
        return finding
    alert = context.scope.alert
    has_symptom_alert = (
        alert is not None
        and alert.firing
        and alert.topic != "state"
        and is_finding_about_targets(context, finding)
    )
    has_firing_monitor = any(
        monitor.state == "firing" and monitor.mentions_workload(finding.workload)
        for monitor in context.monitors or ()
    )
    is_unhealthy = not has_all_pods_ready(context, finding.workload) or any(
        not pod.ready for pod in context.list_workload_pods(finding.workload)
    )
    # such a line is about another workload, not the one that logs it.
    is_unhealthy = is_unhealthy and not list_upstream_services(finding)
    is_repeated_or_lasting = int(finding.facts.get("lines", "1")) >= 3 or bool(finding.facts.get("lasts"))
    return (
        finding
        if has_symptom_alert or has_firing_monitor or is_unhealthy or is_repeated_or_lasting
        else replace(finding, part="context", severity="info")
    )


def _build_ranked_cause_chains(
    context: DiagnosisContext, active_findings: Sequence[Finding], edges: Sequence[CausalLink]
) -> tuple[Chain, ...]:
    goals = [
        finding
        for finding in active_findings
        if finding.part in ("fault", "effect") and is_finding_about_targets(context, finding)
    ]
    goals_by_root: dict[object, list[Finding]] = {}
    roots: dict[object, Finding] = {}
    for goal in goals:
        for root in _find_root_causes(goal, edges):
            roots[root.key] = root
            goals_by_root.setdefault(root.key, []).append(goal)
    chains = [_build_cause_chain(context, root, goals_by_root[key], edges) for key, root in roots.items()]
    return _select_independent_chains(move_old_noise_last(context, _rank_chains(context, chains)))


def _rank_chains(context: DiagnosisContext, chains: Sequence[Chain]) -> list[Chain]:
    return sorted(chains, key=lambda chain: _build_chain_sort_key(context, chain), reverse=True)


def prefer_dependency_fault_chains(
    context: DiagnosisContext,
    active_findings: Sequence[Finding],
    edges: Sequence[CausalLink],
    chains: tuple[Chain, ...],
) -> tuple[Chain, ...]:
    """Return chains that start at faults of the requested workloads' configured dependencies.

    Return `chains` instead if one of them already starts at a fault, if the diagnosed alert is not firing or
    has the topic `state`, or if no fault of a dependency fits.
    """
    alert = context.scope.alert
    may_have_symptoms = alert is None or (alert.firing and alert.topic != "state")
    if not may_have_symptoms or any(chain.root.part == "fault" for chain in chains):
        return chains
    target_and_host_by_dependency = {
        dependency_ref: (target, dependency.host)
        for target in sorted(context.target_workloads)
        for dependency_ref, dependency in context.get_dependencies(target).items()
    }
    dependency_chains: list[Chain] = []
    for fault in active_findings:
        dependency_ref = fault.subject if fault.subject in target_and_host_by_dependency else fault.workload
        if (
            dependency_ref not in target_and_host_by_dependency
            or fault.part != "fault"
            or fault.severity == "info"
            or fault.workload in context.target_workloads
        ):
            continue
        target, host = target_and_host_by_dependency[dependency_ref]
        effects = [
            finding
            for existing_chain in chains
            for finding in existing_chain.path
            if finding.workload == target
        ]
        is_serving_again = fault.check in select_check_ids(Trait.ENDS_WHEN_READY) and has_all_pods_ready(
            context, fault.workload
        )
        # A dependency in another namespace has other clients, and its log may be about them.
        may_concern_other_client = (
            not effects
            and bool(fault.lines)
            and fault.workload.namespace != target.namespace
            and has_all_pods_ready(context, fault.workload)
        )
        if (
            is_serving_again
            or may_concern_other_client
            or _is_fault_later_than_effects(fault, effects)
            or _mentions_different_peer(context, effects, dependency_ref)
        ):
            continue
        link_statement = Statement(
            f"{target} is set to reach {host}, which leads to {dependency_ref}",
            (build_get_object_call(target),),
        )
        (root, *_) = _find_root_causes(fault, edges)
        chain = _build_cause_chain(context, root, [fault], edges)
        linked_fault = replace(chain.path[-1], details=(link_statement, *chain.path[-1].details))
        path = (*chain.path[:-1], linked_fault, *effects)
        dependency_chains.append(replace(chain, root=path[0], path=path))
    return _select_independent_chains(_rank_chains(context, dependency_chains)) or chains


def _mentions_different_peer(
    context: DiagnosisContext, effects: Sequence[Finding], dependency_ref: ObjectRef
) -> bool:
    """Return whether the error messages name a peer workload, but not this dependency."""
    messages = " ".join(effect.facts.get("said") or effect.facts.get("line", "") for effect in effects)
    message_words = set(_OBJECT_NAME_PATTERN.list_matched_strings(messages))
    mentioned_names = {ref.name for ref in context.workloads if ref.name in message_words and "-" in ref.name}
    mentioned_names -= {effect.workload.name for effect in effects}
    return bool(mentioned_names) and dependency_ref.name not in mentioned_names


def _is_fault_later_than_effects(fault: Finding, effects: Sequence[Finding]) -> bool:
    """Return whether the effects began more than `_CLOCK_SKEW` before the fault that would explain them."""
    first_effect_at = min((effect.since for effect in effects if effect.since), default=None)
    return (
        first_effect_at is not None
        and fault.since is not None
        and fault.since - first_effect_at > _CLOCK_SKEW
    )


def _find_root_causes(goal: Finding, edges: Sequence[CausalLink]) -> list[Finding]:
    """Return the deepest causes of a finding, or the finding itself if it has none.

    A change does not count as a root cause.
    """
    candidates = [
        finding for finding in (goal, *list_upstream_causes(goal, edges)) if finding.part != "change"
    ]
    caused_keys = {edge.effect.key for edge in edges if edge.cause.part != "change"}
    return [finding for finding in candidates if finding.key not in caused_keys] or [goal]


def _build_cause_chain(
    context: DiagnosisContext, root: Finding, goals: Sequence[Finding], edges: Sequence[CausalLink]
) -> Chain:
    goal_keys = {goal.key for goal in goals}
    path = _add_dependency_statements_to_path(
        context, find_longest_causal_path(root, edges, lambda finding: finding.key in goal_keys)
    )
    if origin := context.broken_dependencies.get(root.workload):
        root = path[0] = path[0].with_cause_details(Statement(origin))
    # A release of a workload that is only affected by the root cause did not trigger that cause.
    root_side_keys = {
        finding.key
        for finding in path[:3]
        if finding.workload == root.workload or root.workload not in context.workloads
    }
    changes = [
        edge.cause for edge in edges if edge.cause.part == "change" and edge.effect.key in root_side_keys
    ]
    changes_by_key = {change.key: change for change in changes}
    return Chain(root, tuple(path), tuple(changes_by_key.values()), len(goal_keys))


def _add_dependency_statements_to_path(context: DiagnosisContext, path: Sequence[Finding]) -> list[Finding]:
    """Return the path with a statement added to each finding that another workload caused.

    The statement names the connecting object and field.
    """
    return [
        *path[:1],
        *(_add_dependency_statement(context, cause, effect) for cause, effect in pairwise(path)),
    ]


def _add_dependency_statement(context: DiagnosisContext, cause: Finding, effect: Finding) -> Finding:
    dependency = find_dependency_between_findings(context, cause, effect)
    if dependency is None or effect.check == "connection_failure":  # that finding already names its peer
        return effect
    link_statement = Statement(
        f"{dependency.source_description}{_describe_onset_order(cause, effect)}",
        (build_get_object_call(effect.workload),),
    )
    # A fault's own detail comes first.
    insert_index = 1 if effect.part == "fault" else 0
    return replace(
        effect, details=(*effect.details[:insert_index], link_statement, *effect.details[insert_index:])
    )


def _describe_onset_order(cause: Finding, effect: Finding) -> str:
    """Return a clause that says whether the cause began first or at the same time as the effect.

    Return '' if either start is unknown. The timeline shows the exact times and their events.
    """
    if cause.since is None or effect.since is None:
        return ""
    return f"; the problem there began {'first' if cause.since < effect.since else 'at the same time'}"


def _build_chain_sort_key(context: DiagnosisContext, chain: Chain) -> tuple[object, ...]:
    root = chain.root
    includes_named_target = any(
        finding.subject in context.targets and finding.subject.kind in ("Pod", "Node", "Job")
        for finding in chain.path
    )
    return (
        root.part == "fault",
        root.facts.get("fresh") != "no",
        root.category != "unknown",
        includes_named_target,
        not _is_only_surplus_pod_failing(context, root),
        not _is_generic_log_of_healthy_workload(context, root),
        not _is_call_warning_of_healthy_workload(context, root),
        chain.explained_count,
        root.is_certain,
        _SEVERITY_RANK[root.severity],
        len(chain.path),
        str(root.subject),
    )


def _is_generic_log_of_healthy_workload(context: DiagnosisContext, root: Finding) -> bool:
    """Return whether the finding is a message that any program may log, from a workload that has all its
    pods.
    """
    return root.check in UNSPECIFIC_CHECKS and has_all_pods_ready(context, root.workload)


def _is_call_warning_of_healthy_workload(context: DiagnosisContext, root: Finding) -> bool:
    """Return whether a workload that has all its pods logs failed calls only as warnings, as it does when it
    retries them.
    """
    return (
        root.check == "connection_failure"
        and all(parse_log_line(line.text).level == "warn" for line in root.lines)
        and has_all_pods_ready(context, root.workload)
    )


def _is_only_surplus_pod_failing(context: DiagnosisContext, root: Finding) -> bool:
    """Return whether the failing pod is in addition to the desired ready replicas.

    In that case a rollout is stuck, but users are not affected.
    """
    workload, pod = context.workloads.get(root.workload), context.pod_by_ref.get(root.subject)
    if workload is None or pod is None or pod.ready:
        return False
    desired_replicas = workload.get_int("spec", "replicas") or 0
    return 0 < desired_replicas <= (workload.get_int("status", "readyReplicas") or 0)


def _select_independent_chains(ranked_chains: Sequence[Chain]) -> tuple[Chain, ...]:
    """Return the best chain, and the other chains whose root is a separate problem.

    That root must be a fault with a severity above `info`, or recurring errors that nothing explains.
    """
    chains: list[Chain] = []
    for chain in ranked_chains:
        is_significant = (
            chain.root.part == "fault" and chain.root.severity != "info"
        ) or _has_recurring_unexplained_errors(chain.root)
        if not chains or (
            is_significant
            and (_has_distinct_root_subject(chain, chains) or _is_separate_fault_in_same_log(chain, chains))
        ):
            chains.append(chain)
        elif (index := _find_log_chain_beside_crash(chain, chains)) is not None:
            chains.insert(index, chain)
    return tuple(chains)


def _find_log_chain_beside_crash(crash: Chain, chains: Sequence[Chain]) -> int | None:
    """Return the chain of log lines that would hide a crash of its workload, although it does not explain it."""
    for index, chain in enumerate(chains if crash.root.check == "crash_loop" else ()):
        if chain.root.workload == crash.root.workload:
            has_crash = any(finding.check == "crash_loop" for finding in chain.path)
            return index if chain.root.check in LOG_CHECKS and not has_crash else None
    return None


def _truncate_reported_chains(context: DiagnosisContext, chains: tuple[Chain, ...]) -> tuple[Chain, ...]:
    """Return the first `_MAX_REPORTED_CHAINS` chains, and add a limit that counts the omitted ones."""
    if len(chains) > _MAX_REPORTED_CHAINS:
        context.record_limitation(
            f"{len(chains) - _MAX_REPORTED_CHAINS} more problems are not shown here: ask for a namespace or a workload"
        )
    return chains[:_MAX_REPORTED_CHAINS]


def _is_separate_fault_in_same_log(chain: Chain, chains: Sequence[Chain]) -> bool:
    return has_distinct_start_time(
        chain.root, [finding for other in chains for finding in other.path if finding.part == "fault"]
    )


def _has_recurring_unexplained_errors(root: Finding) -> bool:
    """Return whether a workload logs errors repeatedly and nothing explains them."""
    times = [line.at for line in root.lines if line.at]
    is_burst = bool(times) and max(times) - min(times) <= _BURST_WINDOW
    return (
        root.part == "effect"
        and root.check in LOG_CHECKS
        and len(root.lines) >= _MIN_REPEATED_ERROR_LINES
        and not is_burst
    )


def _has_distinct_root_subject(chain: Chain, chains: Sequence[Chain]) -> bool:
    """Return whether the chain's root is in a different workload or container than the roots of `chains`.

    Another container of the same workload counts only if the finding is certain. This way, two findings about
    the same problem of a pod count as one chain.
    """
    existing_roots = {(other.root.workload, other.root.facts.get("container", "")) for other in chains}
    root_key = (chain.root.workload, chain.root.facts.get("container", ""))
    return root_key not in existing_roots and (
        chain.root.workload not in {workload for workload, _ in existing_roots}
        or (bool(root_key[1]) and chain.root.is_certain)
    )


def _collect_downstream_finding_keys(chains: Sequence[Chain], edges: Sequence[CausalLink]) -> set[object]:
    """Return the keys of the chains' findings and of all their effects, whether or not those are reported."""
    reached_keys: set[object] = {finding.key for chain in chains for finding in chain.findings}
    while new_keys := {edge.effect.key for edge in edges if edge.cause.key in reached_keys} - reached_keys:
        reached_keys |= new_keys
    return reached_keys
