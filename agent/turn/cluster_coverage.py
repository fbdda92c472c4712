"""Makes an answer say which clusters it is about, and which were not read.

Guarantee: with several clusters, the brief names the clusters that the question concerned but that were not read,
and an answer from one cluster names it. This holds whatever a language model wrote.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.answers.answer import CheckedReply, ClaimOut
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.intake.routing.target_cluster import TargetCluster
from interlock.core.evidence.gaps import format_unread
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CLUSTER_PREFIX
from interlock.core.text.linear_regex import contains_whole_name
from interlock.tools.analysis.fleet.report import FLEET_TOOLS, FleetReport, format_cluster_names
from interlock.tools.registry import ToolRunner


def describe_unchecked_clusters(
    target: TargetCluster, tool_runner: ToolRunner, evidence_list: EvidenceList, default_cluster: str
) -> list[str]:
    """Return the answer's limits about each cluster that did not answer and, if the user named no cluster,
    those that were not queried. Return none if there is only one cluster.
    """
    if not target.cluster:
        return []
    limits = [
        f"cluster {name} did not answer: {reason}"
        for name, reason in tool_runner.unreachable_clusters.items()
    ]
    if skipped_clusters := _list_skipped_clusters(target, tool_runner, evidence_list):
        is_default_only = _list_queried_clusters(target, evidence_list) == {default_cluster}
        default_note = "the default was asked, " if is_default_only else ""
        limits.append(
            format_unread(f"cluster {', '.join(skipped_clusters)} ({default_note}name one to ask it)")
        )
    return limits


def list_coverage_sentences(
    target: TargetCluster, tool_runner: ToolRunner, evidence_list: EvidenceList
) -> list[str]:
    """Return the sentences that name the clusters that were not read, or were read only in part."""
    if not target.cluster:
        return []
    reports = _list_fleet_reports(evidence_list)
    reported_clusters = {name for report in reports for name in report.unread}
    unread_clusters = [
        name
        for name in (
            *tool_runner.unreachable_clusters,
            *_list_skipped_clusters(target, tool_runner, evidence_list),
        )
        if name not in reported_clusters
    ]
    sentences = [report.coverage_sentence for report in reports if report.coverage_sentence]
    if unread_clusters:
        sentences.append(f"Not read: cluster {format_cluster_names(unread_clusters)}.")
    return list(dict.fromkeys(sentences))


def append_sentences_to_brief(
    reply: CheckedReply, sentences: Sequence[str], *, is_markdown: bool
) -> CheckedReply:
    """Add sentences to the end of the brief, and to the text after the brief's paragraph."""
    if not sentences:
        return reply
    addition = " ".join(sentences)
    first_paragraph, separator, remainder = reply.text.partition("\n\n")
    # A model's first paragraph may be a table or a code block, so the sentences follow its whole text.
    text = (
        f"{reply.text}\n\n{addition}"
        if is_markdown
        else f"{first_paragraph} {addition}{separator}{remainder}"
    )
    return replace(reply, brief=f"{reply.brief} {addition}", text=text)


def cite_workload_lookup(reply: CheckedReply, lookup: Evidence, display_id: str) -> CheckedReply:
    """Add the summary of the search for the workload to the claims, so that the answer carries its evidence."""
    summary = lookup.parse_data(FleetReport).summary
    claims = [ClaimOut(text=sentence, evidence=[display_id], verified=True) for sentence in summary]
    return replace(reply, claims=[*reply.claims, *claims])


def has_read_other_clusters(
    target: TargetCluster, evidence_list: EvidenceList, lookup: Evidence | None
) -> bool:
    """Return whether any call but the search for the workload read a cluster other than the target."""
    return any(
        evidence.tool in FLEET_TOOLS or evidence.args.get("cluster", target.cluster) != target.cluster
        for _, evidence in evidence_list.list_with_display_ids()
        if evidence is not lookup
    )


def name_cluster_in_model_reply(reply: CheckedReply, cluster: str) -> CheckedReply:
    """End a language model's text and brief with the cluster, each unless it names that cluster."""
    sentence = f"Read in cluster {cluster}."
    if not contains_whole_name(reply.brief, cluster):
        reply = replace(reply, brief=f"{reply.brief} {sentence}")
    if not contains_whole_name(reply.text, cluster):
        reply = replace(reply, text=f"{reply.text}\n\n{sentence}")
    return reply


def _list_fleet_reports(evidence_list: EvidenceList) -> list[FleetReport]:
    return [
        evidence.parse_data(FleetReport)
        for _, evidence in evidence_list.list_with_display_ids()
        if evidence.tool in FLEET_TOOLS
    ]


def _list_queried_clusters(target: TargetCluster, evidence_list: EvidenceList) -> set[str]:
    reads = (
        read
        for _, evidence in evidence_list.list_with_display_ids()
        for call in evidence.list_call_records()
        for read in call.find_source_reads(CLUSTER_PREFIX)
    )
    reported_clusters = (name for report in _list_fleet_reports(evidence_list) for name in report.unread)
    return {target.cluster, *reported_clusters, *(read.source.removeprefix(CLUSTER_PREFIX) for read in reads)}


def _list_skipped_clusters(
    target: TargetCluster, tool_runner: ToolRunner, evidence_list: EvidenceList
) -> list[str]:
    if target.is_explicit:
        return []
    queried_clusters = _list_queried_clusters(target, evidence_list) | tool_runner.unreachable_clusters.keys()
    return [name for name in target.candidates or tool_runner.cluster_names if name not in queried_clusters]
