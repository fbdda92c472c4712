"""Chooses a question's default cluster from what surrounds its words: a flag, an alert, the thread or the channel."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.agent.access.clusters.connections import Clusters
from interlock.agent.answers.turns import Turn
from interlock.agent.intake.alerts.alert import Alert
from interlock.agent.intake.model import Question, read_stored_question
from interlock.core.clusters.directory import build_unknown_cluster_error
from interlock.core.clusters.settings import CLUSTER_LABELS
from interlock.core.errors import UnknownName

_MAX_LABEL_LENGTH = 100


@dataclass(frozen=True)
class TargetCluster:
    """The question text and the cluster to query.

    `cluster` is '' if there is only one cluster. `is_explicit` is False if the default cluster was chosen
    from several because none was named. With `possible_names`, the words that may name a workload, `cluster` is only the preferred one among
    `candidates`, and `is_follow_up` says whether the previous turn chose it.
    """

    text: str
    cluster: str
    is_explicit: bool
    possible_names: tuple[str, ...] = ()
    candidates: tuple[str, ...] = ()
    is_follow_up: bool = False


def choose_default_cluster(
    clusters: Clusters, question: Question, previous_turns: Sequence[Turn]
) -> TargetCluster:
    """Return the cluster of calls that name none. Raises UnknownName if a flag or an alert names an unknown one."""
    if question.cluster and question.cluster not in clusters.names:
        raise build_unknown_cluster_error(question.cluster, clusters.names)
    given_cluster = question.cluster or find_alert_cluster(question.alert, clusters)
    if given_cluster and given_cluster not in clusters.names:
        raise build_unknown_alert_cluster_error(given_cluster, clusters)
    if len(clusters.names) < 2:
        return TargetCluster(question.text, "", is_explicit=True)
    previous_cluster = read_stored_question(previous_turns[-1]).cluster if previous_turns else ""
    if previous_cluster in clusters.names and (question.is_cluster_default or not given_cluster):
        return TargetCluster(question.text, previous_cluster, is_explicit=True, is_follow_up=True)
    return TargetCluster(question.text, given_cluster or clusters.default, is_explicit=bool(given_cluster))


def find_alert_cluster(alert: Alert | None, clusters: Clusters) -> str:
    """Return the cluster that an alert's labels name, or '' if they name none.

    If the settings name clusters, a label that matches none of them is returned itself, so that the default
    cluster is never used in its place. Otherwise such a label gives ''.
    """
    labels = alert.labels if alert else {}
    label_values = [labels[label] for label in CLUSTER_LABELS if labels.get(label)]
    exact_matches = [value for value in label_values if value in clusters.names]
    if matching_clusters := exact_matches or [
        name for name in map(clusters.resolve_alias, label_values) if name
    ]:
        return matching_clusters[0]
    return label_values[0][:_MAX_LABEL_LENGTH] if label_values and clusters.has_configured_names else ""


def build_unknown_alert_cluster_error(label: str, clusters: Clusters) -> UnknownName:
    error = build_unknown_cluster_error(label, clusters.names)
    error.hint = (
        f"{error.hint}; if the alert's label means one of them, add it to clusters.named.NAME.aliases"
    )
    return error
