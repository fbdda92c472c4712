"""Makes an answer say which clusters it is about."""

from __future__ import annotations

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.turn import cluster_coverage
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.reply_evidence import has_file_locator, list_claim_evidence
from interlock.agent.turn.services import TurnServices
from interlock.core.evidence.provenance import CLUSTER_PREFIX


def report_cluster_coverage(reads: TurnReads, outcome: Outcome, reply: CheckedReply) -> CheckedReply:
    """Make the reply name its cluster, the other clusters that have its workload, and those not read."""
    is_model_reply = outcome.is_from_model
    is_about_no_cluster = _is_about_no_cluster(reads, outcome, reply)
    if (
        is_model_reply
        and not is_about_no_cluster
        and outcome.single_cluster
        and outcome.single_cluster not in reads.tool_runner.unreachable_clusters
        and not cluster_coverage.has_read_other_clusters(reads.target, reads.evidence, reads.route.lookup)
    ):
        reply = cluster_coverage.name_cluster_in_model_reply(reply, outcome.single_cluster)
    if lookup := reads.route.lookup:
        reply = cluster_coverage.cite_workload_lookup(reply, lookup, reads.evidence.get_display_id(lookup.id))
    if is_about_no_cluster:
        return reply
    sentences = [
        reads.route.note,
        *cluster_coverage.list_coverage_sentences(reads.target, reads.tool_runner, reads.evidence),
    ]
    return cluster_coverage.append_sentences_to_brief(
        reply, [*filter(None, sentences)], is_markdown=is_model_reply
    )


def _is_about_no_cluster(reads: TurnReads, outcome: Outcome, reply: CheckedReply) -> bool:
    """Return whether a model read no cluster or cited only files, so that no cluster's name belongs in its text.

    The answer's limits still list the clusters that were not read.
    """
    if not outcome.is_from_model:
        return False
    if reads.route.note or reads.tool_runner.unreachable_clusters:
        return False
    used_evidence = list_claim_evidence(reads.evidence, reply)
    if not used_evidence or not all(map(has_file_locator, used_evidence)):
        used_evidence = [evidence for _, evidence in reads.evidence.list_with_display_ids()]
    calls = (call for evidence in used_evidence for call in evidence.list_call_records())
    return not any(call.find_source_reads(CLUSTER_PREFIX) for call in calls)


def require_reachable_cluster(runtime: TurnServices, inquiry: Inquiry, reads: TurnReads) -> None:
    clusters, time_limits = runtime.clusters, reads.tool_runner.time_limits
    time_limits.raise_if_not_responding(reads.target.cluster or clusters.default)
    if not time_limits.exceeded_reason:
        clusters.require_reachable(inquiry.asker, reads.target.cluster)
