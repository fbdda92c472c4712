"""Links findings from cause to symptom, using the rules in `relations/`.

A link exists only if its relation names the objects, fields and times that justify it. A cause in another
workload may begin at most `CAUSE_TIME_TOLERANCE` after its effect, unless the rule checks the order itself.
Findings that no rule links stay independent.
"""

from __future__ import annotations

from collections import defaultdict
from collections.abc import Callable, Iterable, Sequence

from interlock.core.formats.mappings import group_items
from interlock.tools.analysis.diagnose.findings.log_findings import list_upstream_services
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import CausalLink, Finding
from interlock.tools.analysis.diagnose.relations.groups import CAUSE_TIME_TOLERANCE
from interlock.tools.analysis.diagnose.relations.rules import RULES


def find_causal_links(context: DiagnosisContext, findings: Sequence[Finding]) -> list[CausalLink]:
    """Return the causal links that the rules justify.

    A link that is only likely is dropped if its effect has a certain cause. So is a link that blames
    unexplained errors for a fault that already says what is wrong. Two findings are linked in one direction
    only. All findings must be in the same state, such as active or recovered.
    """
    findings_by_check = group_items(findings, lambda finding: finding.check)
    edges: dict[tuple[object, object], CausalLink] = {}
    for rule in RULES:
        for cause in _select_findings_of_checks(findings_by_check, rule.causes):
            for effect in _select_findings_of_checks(findings_by_check, rule.effects):
                is_in_order = rule.checks_time_order or _is_cause_before_effect(cause, effect)
                if cause.key == effect.key or not is_in_order or _is_own_error_output_link(cause, effect):
                    continue
                justification = rule.relation(context, cause, effect)
                if justification and (effect.key, cause.key) not in edges:
                    edges.setdefault(
                        (cause.key, effect.key), CausalLink(cause, effect, justification, rule.is_likely)
                    )
    explained_keys = {edge.effect.key for edge in edges.values() if not edge.is_only_likely}
    best_edges = [
        edge for edge in edges.values() if not edge.is_only_likely or edge.effect.key not in explained_keys
    ]
    return [edge for edge in best_edges if not _is_uninformative_link(edge, best_edges)]


def _is_uninformative_link(edge: CausalLink, edges: Sequence[CausalLink]) -> bool:
    """Return whether the link would make unexplained errors the cause of a fault that already says what is
    wrong.
    """
    is_vague_cause = edge.cause.part == "effect" and edge.cause.workload != edge.effect.workload
    if not is_vague_cause or edge.effect.part != "fault" or list_upstream_services(edge.effect):
        return False
    return all(finding.part != "fault" for finding in list_upstream_causes(edge.cause, edges))


def _select_findings_of_checks(
    findings_by_check: dict[str, list[Finding]], check_ids: Iterable[str]
) -> list[Finding]:
    return [finding for check in sorted(check_ids) for finding in findings_by_check.get(check, ())]


def _is_cause_before_effect(cause: Finding, effect: Finding) -> bool:
    if cause.since is None or effect.since is None or cause.workload == effect.workload:
        return True
    return cause.since <= effect.since + CAUSE_TIME_TOLERANCE


def _is_own_error_output_link(cause: Finding, effect: Finding) -> bool:
    """Return whether the cause is only error output of the effect's own workload.

    Such output does not explain the workload's other findings, except for firing monitors.
    """
    is_own_error_output = (
        cause.check == "application_errors" and cause.part == "effect" and cause.workload == effect.workload
    )
    return is_own_error_output and effect.check != "monitors_firing"


def find_probable_downstream_links(root: Finding, edges: Sequence[CausalLink]) -> list[CausalLink]:
    """Return the links to problems in other workloads that the root's workload only probably caused, at any
    distance.
    """
    links: dict[int, CausalLink] = {}
    reached_workloads = {root.workload}
    while new_links := [
        edge
        for edge in edges
        if edge.cause.workload in reached_workloads
        and edge.effect.workload != edge.cause.workload
        and id(edge) not in links
        and (edge.is_only_likely or edge.cause.workload != root.workload)
    ]:
        links |= {id(edge): edge for edge in new_links}
        reached_workloads |= {edge.effect.workload for edge in new_links}
    return list(links.values())


def list_upstream_causes(finding: Finding, edges: Sequence[CausalLink]) -> list[Finding]:
    """List the direct and indirect causes of a finding, nearest first and without duplicates."""
    causes_by_effect: dict[object, list[Finding]] = defaultdict(list)
    for edge in edges:
        causes_by_effect[edge.effect.key].append(edge.cause)
    causes_by_key: dict[object, Finding] = {}
    queue = list(causes_by_effect[finding.key])
    while queue:
        cause = queue.pop(0)
        if cause.key not in causes_by_key and cause.key != finding.key:
            causes_by_key[cause.key] = cause
            queue += causes_by_effect[cause.key]
    return list(causes_by_key.values())


def list_certain_effects(finding: Finding, edges: Sequence[CausalLink]) -> list[Finding]:
    """List the findings that certainly follow from this one, nearest first and without duplicates."""
    return list_upstream_causes(
        finding,
        [CausalLink(edge.effect, edge.cause, edge.reason) for edge in edges if not edge.is_only_likely],
    )


def find_longest_causal_path(
    root: Finding, edges: Sequence[CausalLink], is_goal: Callable[[Finding], bool]
) -> list[Finding]:
    """Return the longest path without cycles from `root` to a finding that satisfies `is_goal`.

    The search stops after 2000 steps. Return only the root if no such path is found.
    """
    effects_by_cause: dict[object, list[Finding]] = defaultdict(list)
    for edge in edges:
        effects_by_cause[edge.cause.key].append(edge.effect)
    longest_path: list[Finding] = [root]
    stack: list[list[Finding]] = [[root]]
    step_count = 0
    while stack and step_count < 2000:
        step_count += 1
        path = stack.pop()
        if is_goal(path[-1]) and len(path) > len(longest_path):
            longest_path = path
        stack += [
            [*path, effect]
            for effect in effects_by_cause[path[-1].key]
            if all(effect.key != visited.key for visited in path)
        ]
    return longest_path
