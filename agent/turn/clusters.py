"""Finds the cluster in which a workload runs, and the one that a language model's answer is about."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.context.names import list_possible_names
from interlock.agent.question.model import Question
from interlock.agent.routing.fleet_routing import FleetRoute, route_fleet_question
from interlock.agent.routing.target_cluster import TargetCluster
from interlock.agent.turn.state import ActiveTurn, TurnServices
from interlock.core.clusters.time_limits import ReadTimeLimits
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CLUSTER_PREFIX
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.egress import Origins, can_send_to_provider
from interlock.core.policy.groups import list_own_namespaces
from interlock.tools.analysis.fleet.find import MAX_NAMES
from interlock.tools.analysis.fleet.report import FLEET_TOOLS, FleetReport


def describe_readable_clusters(turn: ActiveTurn) -> str:
    """Tell the model which clusters the policy lets the asker read, and the default. It asks none of them."""
    clusters = turn.runtime.clusters
    descriptions = []
    for name in clusters.names:
        request = AuthzRequest("kubernetes_list", name)
        if not authorize(turn.runtime.policy, turn.question.principal, request).allowed:
            continue
        remarks = ["the default"] if name == turn.target.cluster else []
        if settings := clusters.directory.get_settings(name):
            remarks += [*settings.aliases, *(f"{key}={value}" for key, value in settings.labels.items())]
        descriptions.append(f"{name} ({', '.join(remarks)})" if remarks else name)
    text = f"Kubernetes clusters that the asker may read: {'; '.join(descriptions) or 'none'}."
    reader = turn.question.principal.audience or turn.question.principal
    if descriptions and (namespaces := list_own_namespaces(turn.runtime.policy, reader)):
        text += f" They may read only these namespaces: {', '.join(sorted(namespaces))}."
    return text


def route_question(
    runtime: TurnServices,
    question: Question,
    target: TargetCluster,
    conversation: str,
    time_limits: ReadTimeLimits,
) -> FleetRoute:
    """Find the clusters of a question that names none. Its evidence joins the turn only if the answer reports it."""
    if not target.possible_names:
        return FleetRoute(target)
    seconds = runtime.limits.initial_read_seconds
    time_limits.limit_question(seconds, f"{seconds:g} seconds were used up")
    tool_runner = runtime.calls(question.principal, conversation)
    tool_runner.time_limits = time_limits
    # The redactor runs first, so that a pasted secret is never sent to a cluster as a possible name.
    redacted_text = runtime.redactor.clean_text(target.text).lower()
    names = tuple(name for name in target.possible_names if name in redacted_text)
    return route_fleet_question(replace(target, possible_names=names), tool_runner)


def locate_subject(turn: ActiveTurn, subject: str, selector: str) -> FleetRoute:
    """Find the cluster of the workloads in `subject`, among those of `selector`. Raises UnknownName.

    Without a selector, the cluster of a flag, an alert or a channel is kept.
    """
    target = turn.target
    runtime = turn.runtime
    candidates = (
        runtime.clusters.directory.select_clusters([selector]) if selector else runtime.clusters.names
    )
    if not target.cluster or (target.is_explicit and not target.is_follow_up and not selector):
        return FleetRoute(target)
    if target.cluster not in candidates:
        target = replace(target, cluster=candidates[0], is_follow_up=False)
    if len(candidates) == 1:
        return FleetRoute(target)
    names = tuple(list_possible_names(subject))[:MAX_NAMES]
    search = replace(target, text=subject, possible_names=names, candidates=candidates)
    route = route_question(runtime, turn.question, search, turn.conversation, turn.tool_runner.time_limits)
    target = replace(target, cluster=route.target.cluster, is_explicit=route.target.is_explicit)
    if route.lookup:
        origins = Origins(frozenset(route.lookup.parse_data(FleetReport).read))
        provider = turn.models[0].provider
        if not can_send_to_provider(runtime.policy, turn.question.principal, provider, "model", origins):
            return FleetRoute(replace(target, is_explicit=False))
    return replace(route, target=target)


def adopt_read_cluster(turn: ActiveTurn) -> None:
    """Give the answer's commands, offers and follow-ups the cluster that the model read."""
    read_clusters = list_read_clusters(turn) if turn.target.cluster else []
    if not read_clusters:
        is_kept = turn.target.is_explicit and set(turn.mentioned_clusters) <= {turn.target.cluster}
        turn.follow_route(FleetRoute(replace(turn.target, is_explicit=True)))
        turn.single_cluster = turn.target.cluster if is_kept else ""
        return
    preferred_cluster = next(iter(turn.investigated_clusters), turn.target.cluster)
    cluster = preferred_cluster if preferred_cluster in read_clusters else read_clusters[0]
    fleet_reports = _list_fleet_reports(turn)
    has_searched = bool(turn.route.lookup or fleet_reports)  # a search reports its own gaps
    is_explicit = has_searched or (turn.route.target.is_explicit and not turn.mentioned_clusters)
    target = replace(
        turn.target, cluster=cluster, is_explicit=is_explicit, candidates=turn.mentioned_clusters
    )
    note = turn.route.note if read_clusters == [turn.route.target.cluster] else ""
    turn.follow_route(replace(turn.route, target=target, note=note))
    if fleet_reports and not turn.investigated_clusters:
        turn.fleet_report = fleet_reports[-1]


def _list_new_evidence(turn: ActiveTurn) -> list[Evidence]:
    return [
        evidence
        for display_id, evidence in turn.evidence.list_with_display_ids()
        if evidence is not turn.route.lookup and display_id not in turn.evidence.earlier_ids
    ]


def _list_fleet_reports(turn: ActiveTurn) -> list[FleetReport]:
    return [
        evidence.parse_data(FleetReport)
        for evidence in _list_new_evidence(turn)
        if evidence.tool in FLEET_TOOLS
    ]


def list_read_clusters(turn: ActiveTurn) -> list[str]:
    names = []
    for evidence in _list_new_evidence(turn):
        for call in evidence.list_call_records():
            names += [
                read.source.removeprefix(CLUSTER_PREFIX) for read in call.find_source_reads(CLUSTER_PREFIX)
            ]
        names.append(str(evidence.args.get("cluster", "")))
    names += turn.tool_runner.unreachable_clusters
    return [name for name in dict.fromkeys(names) if name in turn.runtime.clusters.names]
