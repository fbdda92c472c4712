"""Finds the cluster in which a workload runs, and the one that a language model's answer is about."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.intake.model import Question
from interlock.agent.intake.routing.fleet_routing import FleetRoute, route_fleet_question
from interlock.agent.intake.routing.target_cluster import TargetCluster
from interlock.agent.investigation.names import list_possible_names
from interlock.agent.llm.commands.contexts import ClusterContexts
from interlock.agent.turn.cluster_coverage import has_read_other_clusters
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.core.clusters.time_limits import ReadTimeLimits
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CLUSTER_PREFIX
from interlock.core.policy import AuthzRequest, authorize
from interlock.core.policy.egress import Origins, can_send_to_provider
from interlock.core.policy.groups import list_own_namespaces
from interlock.tools.analysis.fleet.find import MAX_NAMES
from interlock.tools.analysis.fleet.report import FLEET_TOOLS, FleetReport


def describe_readable_clusters(runtime: TurnServices, inquiry: Inquiry, reads: TurnReads) -> str:
    """Tell the model which clusters the policy lets the asker read, and the default. It asks none of them."""
    clusters = runtime.clusters
    descriptions = []
    for name in clusters.names:
        request = AuthzRequest("kubernetes_list", name)
        if not authorize(runtime.policy, inquiry.asker, request).allowed:
            continue
        remarks = ["the default"] if name == reads.target.cluster else []
        if settings := clusters.directory.get_settings(name):
            remarks += [*settings.aliases, *(f"{key}={value}" for key, value in settings.labels.items())]
        descriptions.append(f"{name} ({', '.join(remarks)})" if remarks else name)
    text = f"Kubernetes clusters that the asker may read: {'; '.join(descriptions) or 'none'}."
    reader = inquiry.asker.audience or inquiry.asker
    if descriptions and (namespaces := list_own_namespaces(runtime.policy, reader)):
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


def locate_subject(
    runtime: TurnServices, inquiry: Inquiry, models: TurnModels, reads: TurnReads, subject: str, selector: str
) -> FleetRoute:
    """Find the cluster of the workloads in `subject`, among those of `selector`. Raises UnknownName.

    Without a selector, the cluster of a flag, an alert or a channel is kept.
    """
    target = reads.target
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
    route = route_question(
        runtime, inquiry.question, search, inquiry.conversation, reads.tool_runner.time_limits
    )
    target = replace(target, cluster=route.target.cluster, is_explicit=route.target.is_explicit)
    if route.lookup:
        origins = Origins(frozenset(route.lookup.parse_data(FleetReport).read))
        provider = models.choices[0].provider
        if not can_send_to_provider(runtime.policy, inquiry.asker, provider, "model", origins):
            return FleetRoute(replace(target, is_explicit=False))
    return replace(route, target=target)


def adopt_read_cluster(
    runtime: TurnServices, inquiry: Inquiry, reads: TurnReads
) -> tuple[str, FleetReport | None]:
    """Give the answer's commands, offers and follow-ups the cluster that the model read.

    Return the answer's single cluster or '', and the fleet report if the answer rests on one.
    """
    read_clusters = list_read_clusters(runtime, reads) if reads.target.cluster else []
    if not read_clusters:
        is_kept = reads.target.is_explicit and set(inquiry.mentioned_clusters) <= {reads.target.cluster}
        reads.follow_route(FleetRoute(replace(reads.target, is_explicit=True)))
        return (reads.target.cluster if is_kept else ""), None
    preferred_cluster = next(iter(reads.investigated_clusters), reads.target.cluster)
    cluster = preferred_cluster if preferred_cluster in read_clusters else read_clusters[0]
    fleet_reports = _list_fleet_reports(reads)
    has_searched = bool(reads.route.lookup or fleet_reports)  # a search reports its own gaps
    is_explicit = has_searched or (reads.route.target.is_explicit and not inquiry.mentioned_clusters)
    target = replace(
        reads.target, cluster=cluster, is_explicit=is_explicit, candidates=inquiry.mentioned_clusters
    )
    note = reads.route.note if read_clusters == [reads.route.target.cluster] else ""
    reads.follow_route(replace(reads.route, target=target, note=note))
    if fleet_reports and not reads.investigated_clusters:
        return cluster, fleet_reports[-1]
    return cluster, None


def _list_new_evidence(reads: TurnReads) -> list[Evidence]:
    return [
        evidence
        for display_id, evidence in reads.evidence.list_with_display_ids()
        if evidence is not reads.route.lookup and display_id not in reads.evidence.earlier_ids
    ]


def _list_fleet_reports(reads: TurnReads) -> list[FleetReport]:
    return [
        evidence.parse_data(FleetReport)
        for evidence in _list_new_evidence(reads)
        if evidence.tool in FLEET_TOOLS
    ]


def list_read_clusters(runtime: TurnServices, reads: TurnReads) -> list[str]:
    names = []
    for evidence in _list_new_evidence(reads):
        for call in evidence.list_call_records():
            names += [
                read.source.removeprefix(CLUSTER_PREFIX) for read in call.find_source_reads(CLUSTER_PREFIX)
            ]
        names.append(str(evidence.args.get("cluster", "")))
    names += reads.tool_runner.unreachable_clusters
    return [name for name in dict.fromkeys(names) if name in runtime.clusters.names]


def build_cluster_contexts(
    runtime: TurnServices, inquiry: Inquiry, reads: TurnReads, *, is_from_model: bool
) -> ClusterContexts:
    """Return the contexts for the answer's commands. If it read or was asked about others, none is assumed."""
    cluster = reads.target.cluster
    if has_read_other_clusters(reads.target, reads.evidence, reads.route.lookup):
        cluster = ""
    if is_from_model and set(inquiry.mentioned_clusters) - {cluster}:
        cluster = ""
    contexts = ClusterContexts.from_directory(runtime.clusters.directory, cluster)
    return replace(contexts, mentioned_clusters=inquiry.mentioned_clusters)
