"""Chooses the cluster of a report by exact names. Nothing is read here; `fleet_routing` looks for the workload."""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace

from interlock.agent.access.clusters.connections import Clusters
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.chat_marks import strip_chat_marks
from interlock.agent.intake.model import Question, read_stored_question
from interlock.agent.intake.quotes import DEFAULT_QUESTION
from interlock.agent.intake.routing.mentions import (
    OPTIONAL_QUOTE,
    extract_cluster_mentions,
    find_cluster_in_quotes,
    select_mentioned_clusters,
)
from interlock.agent.intake.routing.target_cluster import TargetCluster, choose_default_cluster
from interlock.agent.investigation.names import list_possible_names
from interlock.agent.report.typed_fixes import parse_typed_fix
from interlock.agent.report.watch_request import parse_watch_request
from interlock.core.clusters.directory import ClusterDirectory, build_unknown_cluster_error
from interlock.core.errors import BadInput
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.fleet.find import MAX_NAMES

_CLUSTER_NAME_PATTERN = re.compile(
    rf"(?i)\bcluster\s+{OPTIONAL_QUOTE}([a-z][a-z0-9._]*-[a-z0-9._-]*[a-z0-9]|[a-z]+\d+){OPTIONAL_QUOTE}(?![\w/-])"
)
_WORD_PATTERN = re.compile(r"(?<!namespace )(?<![\w./-])\w(?:[\w.-]*\w)?")


def choose_report_cluster(
    clusters: Clusters, question: Question, previous_turns: Sequence[Turn]
) -> TargetCluster:
    """Return the cluster of a flag or an alert, else of the text, the thread, a quote or the channel.

    The target's text lacks the words that name its cluster. Raises UnknownName for `cluster NAME` if there is none.
    """
    question = _remove_chat_formatting(question)
    target = choose_default_cluster(clusters, question, previous_turns)
    text, selectors = extract_cluster_mentions(question.text, clusters.directory)
    if not selectors and clusters.names and (match := _CLUSTER_NAME_PATTERN.search(text)):
        raise build_unknown_cluster_error(match[1], clusters.names)
    if len(clusters.names) < 2:
        return replace(target, text=text)
    watch_request = parse_watch_request(question.text)
    if watch_request and watch_request.operation != "wait":  # each run chooses the clusters of its questions
        return replace(target, is_explicit=True)
    named_clusters = _list_named_clusters(question.text, clusters, target.cluster)
    if question.alert or (question.cluster and not question.is_cluster_default):
        return replace(target, text=text) if target.cluster in named_clusters else target
    if len(named_clusters) == 1:
        return TargetCluster(text, named_clusters[0], is_explicit=True)
    possible_names = tuple(list_possible_names(text))[:MAX_NAMES]
    if named_clusters:
        return TargetCluster(text, named_clusters[0], False, possible_names, named_clusters)
    is_fix_in_thread = target.is_follow_up and parse_typed_fix(text) is not None
    if is_fix_in_thread:
        _require_one_cluster(text, previous_turns, clusters)
    if is_fix_in_thread or (target.is_explicit and not target.is_follow_up):
        return target
    if not target.is_follow_up and (quoted_cluster := find_cluster_in_quotes(question, clusters.names)):
        return TargetCluster(text, quoted_cluster, is_explicit=True)
    return replace(target, possible_names=possible_names, candidates=clusters.names)


def _remove_chat_formatting(question: Question) -> Question:
    if not (question.channel and question.text):
        return question
    return replace(question, text=strip_chat_marks(question.text).strip() or DEFAULT_QUESTION)


def _list_named_clusters(
    question_text: str, clusters: Clusters, preferred_cluster: str = ""
) -> tuple[str, ...]:
    """Return the clusters of a place such as `in prod`, or else those whose names or aliases stand anywhere.

    After them come the clusters that another word may mean, as in `in prod or live`. A fix has only its place.
    """
    directory = clusters.directory
    text, selectors = extract_cluster_mentions(question_text, directory)
    words = _WORD_PATTERN.findall(text.lower())
    names = select_mentioned_clusters(selectors, directory) or tuple(
        name for name in clusters.names if not _list_spellings(name, directory).isdisjoint(words)
    )
    names = tuple(sorted(names, key=lambda name: name != preferred_cluster))
    all_words = _WORD_PATTERN.findall(text.lower().replace("/", " "))
    further_selectors = [word for word in all_words if word in directory.selectors]
    if not (names and further_selectors) or parse_typed_fix(text):
        return names
    return tuple(dict.fromkeys((*names, *directory.select_clusters(further_selectors))))


def _list_spellings(cluster: str, directory: ClusterDirectory) -> set[str]:
    settings = directory.get_settings(cluster)
    return {name.lower() for name in (cluster, *(settings.aliases if settings else ()))}


def _require_one_cluster(fix_text: str, previous_turns: Sequence[Turn], clusters: Clusters) -> None:
    """A fix in a thread that named or read several clusters must name its own."""
    names: set[str] = set()
    for question in map(read_stored_question, previous_turns):
        names.update(filter(None, (question.cluster, *_list_named_clusters(question.text, clusters))))
    if len(names) > 1:
        raise BadInput(
            f"this thread is about the clusters {format_name_list(sorted(names))}",
            hint=f"name one, as in: {fix_text.rstrip('.!')} in cluster NAME",
        )
