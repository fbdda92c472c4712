"""Determines which cluster a question is about, and removes the cluster's name from the question text.

Nothing is read here; `fleet_routing` looks for the workload.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.builtin.language.fleet_question import (
    parse_fleet_comparison,
    parse_fleet_question,
    remove_all_clusters_words,
)
from interlock.agent.builtin.language.watch_request import parse_watch_request
from interlock.agent.clusters.connections import Clusters
from interlock.agent.question.model import Question, read_stored_question
from interlock.agent.routing.mentions import (
    OPTIONAL_QUOTE,
    extract_cluster_mentions,
    find_cluster_in_quotes,
    select_mentioned_clusters,
)
from interlock.agent.routing.target_cluster import (
    TargetCluster,
    build_unknown_alert_cluster_error,
    find_alert_cluster,
)
from interlock.core.clusters.directory import build_unknown_cluster_error
from interlock.core.errors import BadInput, find_similar_names
from interlock.core.store.conversations import Turn

_NAME_PATTERN = r"[A-Za-z][A-Za-z0-9._]*-[A-Za-z0-9._-]*[A-Za-z0-9]|[A-Za-z]+\d+"
_EXPLICIT_CLUSTER_PATTERN = re.compile(
    rf"\bcluster\s+(?:named\s+|called\s+)?{OPTIONAL_QUOTE}(?P<name>{_NAME_PATTERN}){OPTIONAL_QUOTE}(?![\w/-])",
    re.IGNORECASE,
)
_LOCATION_PATTERN = re.compile(
    rf"\b(?:in|on|at|from)\s+{OPTIONAL_QUOTE}(?P<name>{_NAME_PATTERN}){OPTIONAL_QUOTE}(?![\w/-])(?!\s+(?:namespace|ns|node)\b)"
)
_MIN_TYPO_SIMILARITY = 0.8
"""Minimum similarity to a configured cluster name at which a word is treated as a typo of that name and not
as a namespace.
"""


def drop_overridden_default(
    clusters: Clusters, question: Question, previous_turns: Sequence[Turn]
) -> Question:
    """Return the question without its default cluster, if its text or else the previous turn names another."""
    if not question.is_cluster_default or not question.cluster:
        return question
    _, selectors = extract_cluster_mentions(question.text, clusters.directory)
    named_clusters = select_mentioned_clusters(selectors, clusters.directory)
    previous_cluster = read_stored_question(previous_turns[-1]).cluster if previous_turns else ""
    if not named_clusters and previous_cluster in clusters.names:
        named_clusters = (previous_cluster,)
    is_overridden = bool(named_clusters) and question.cluster not in named_clusters
    return replace(question, cluster="") if is_overridden else question


def resolve_target_cluster(
    clusters: Clusters, question: Question, previous_turns: Sequence[Turn], *, supports_multiple: bool
) -> TargetCluster:
    """Choose the cluster for a question.

    It is the one named by the question, its alert, the previous turn or quoted text, or else the default.
    `supports_multiple` tells whether a language model can query several clusters in turn.

    Raises UnknownName if the question or its alert names a cluster that is not configured. Raises BadInput if
    the question names several clusters and `supports_multiple` is False.
    """
    if question.cluster and question.cluster not in clusters.names:
        raise build_unknown_cluster_error(question.cluster, clusters.names)
    directory = clusters.directory
    text, selectors = extract_cluster_mentions(question.text, directory)
    if not selectors:
        _reject_unknown_cluster_mention(text, directory.names)
    if len(clusters.names) > 1 and _is_scheduled_watch(question.text):
        # Each run resolves the clusters of its questions again, so they keep their wording.
        return TargetCluster(question.text, question.cluster or clusters.default, is_explicit=True)
    if question.alert is None and (comparison := parse_fleet_comparison(question.text, directory)):
        candidates = directory.select_clusters(comparison.selectors)
        return TargetCluster(
            question.text, _prefer_default(clusters, candidates), True, comparison, candidates
        )
    mentioned_clusters = select_mentioned_clusters(selectors, directory)
    if len(mentioned_clusters) > 1 and not (question.cluster and len(selectors) == 1):
        return _resolve_among_mentioned_clusters(
            clusters, question, text, selectors, supports_multiple=supports_multiple
        )
    requested_cluster = (
        question.cluster or next(iter(mentioned_clusters), "") or find_alert_cluster(question.alert, clusters)
    )
    if requested_cluster and requested_cluster not in clusters.names:
        raise build_unknown_alert_cluster_error(requested_cluster, clusters)
    if len(clusters.names) < 2:
        return TargetCluster(remove_all_clusters_words(text), "", is_explicit=True)
    if mentioned_clusters:
        return TargetCluster(remove_all_clusters_words(text), requested_cluster, is_explicit=True)
    return _resolve_unnamed_cluster(clusters, question, previous_turns, requested_cluster)


def _resolve_unnamed_cluster(
    clusters: Clusters, question: Question, previous_turns: Sequence[Turn], requested_cluster: str
) -> TargetCluster:
    """Choose the cluster for a question whose text names none. `requested_cluster` comes from outside the text."""
    previous_cluster = read_stored_question(previous_turns[-1]).cluster if previous_turns else ""
    previous_cluster = previous_cluster if previous_cluster in clusters.names else ""
    quoted_cluster = "" if previous_cluster else find_cluster_in_quotes(question, clusters.names)
    explicit_cluster = requested_cluster or previous_cluster or quoted_cluster
    target = TargetCluster(
        question.text, explicit_cluster or clusters.default, is_explicit=bool(explicit_cluster)
    )
    fleet_question = parse_fleet_question(question.text)
    if question.alert or ((requested_cluster or quoted_cluster) and not fleet_question.asks_all_clusters):
        return target
    return replace(
        target,
        is_explicit=target.is_explicit and not fleet_question.asks_all_clusters,
        fleet_question=fleet_question,
        candidates=clusters.names,
        is_follow_up=bool(explicit_cluster),
    )


def _resolve_among_mentioned_clusters(
    clusters: Clusters, question: Question, text: str, selectors: Sequence[str], *, supports_multiple: bool
) -> TargetCluster:
    """Prepare a question that names a group of clusters, or several clusters."""
    candidates = select_mentioned_clusters(selectors, clusters.directory)
    fleet_question, preferred_cluster = parse_fleet_question(text), _prefer_default(clusters, candidates)
    if len(selectors) > 1 and candidates == clusters.directory.select_clusters(selectors):
        if fleet_question.topic == "other" and supports_multiple:
            return TargetCluster(question.text, question.cluster or preferred_cluster, is_explicit=True)
        if fleet_question.topic == "other":
            raise BadInput(
                f"the question names several clusters: {', '.join(candidates)}",
                hint="ask about one at a time",
            )
        fleet_question = replace(fleet_question, asks_all_clusters=True)
    return TargetCluster(text, preferred_cluster, False, fleet_question, candidates)


def _prefer_default(clusters: Clusters, candidates: Sequence[str]) -> str:
    return clusters.default if clusters.default in candidates else candidates[0]


def _is_scheduled_watch(text: str) -> bool:
    watch_request = parse_watch_request(text)
    return watch_request is not None and watch_request.operation != "wait"


def _reject_unknown_cluster_mention(text: str, cluster_names: Sequence[str]) -> None:
    """Raise UnknownName if the text says `cluster NAME` for an unknown cluster, or contains a typo of a
    configured cluster's name.
    """
    explicit_match = _EXPLICIT_CLUSTER_PATTERN.search(text)
    if explicit_match and cluster_names:
        raise build_unknown_cluster_error(explicit_match["name"], cluster_names)
    for location_match in _LOCATION_PATTERN.finditer(text) if len(cluster_names) > 1 else ():
        nearest_names = find_similar_names(location_match["name"], cluster_names, limit=1)
        if nearest_names and _has_similar_spelling(location_match["name"], nearest_names[0]):
            raise build_unknown_cluster_error(location_match["name"], cluster_names)


def _has_similar_spelling(name: str, other_name: str) -> bool:
    import difflib

    return difflib.SequenceMatcher(None, name.lower(), other_name.lower()).ratio() >= _MIN_TYPO_SIMILARITY
