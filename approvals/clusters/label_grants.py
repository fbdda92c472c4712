"""Finds the access that pods gain because a selector matches their new labels."""

from __future__ import annotations

from collections.abc import Iterator, Mapping

from interlock.approvals.contract.model import ObjectVersions
from interlock.core.assessment.cluster import get_pod_labels
from interlock.core.assessment.live_objects import LiveObjects
from interlock.core.assessment.model import ChangeFinding
from interlock.core.assessment.routine import is_reached_from_outside
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.rules.network_policies import list_rule_peers
from interlock.core.clusters.selectors import matches_label_selector
from interlock.core.formats.json_view import JsonView


def list_policy_peers(policy: KubeObject) -> list[JsonView]:
    """Return the entries of every `from` and `to` of a NetworkPolicy."""
    rules = (*policy.get_children("spec", "ingress"), *policy.get_children("spec", "egress"))
    return [peer for rule in rules for peer in list_rule_peers(rule)]


def iter_label_grants(versions: ObjectVersions, live: LiveObjects) -> Iterator[ChangeFinding]:
    """Yield a note for each kind of new access. It names no policy, because that may be another namespace's."""
    before, after = map(KubeObject, versions)
    old_labels = _get_selectable_labels(before)
    new_labels = _get_selectable_labels(after)
    if not after.raw or old_labels == new_labels:
        return
    selectors_by_text = {
        "gets labels that a rule of a NetworkPolicy allows": _iter_peer_selectors(after.namespace, live),
        "gets labels that a Service exposes outside the cluster": _iter_exposing_selectors(
            after.namespace, live
        ),
    }
    for text, selectors in selectors_by_text.items():
        new_matches = (selector for selector in selectors if matches_label_selector(selector, new_labels))
        if not all(matches_label_selector(selector, old_labels) for selector in new_matches):
            yield ChangeFinding(rule="public", level="note", subject=str(after), text=text, key=text)


def _get_selectable_labels(subject: KubeObject) -> Mapping[str, str]:
    return subject.labels if subject.kind == "Pod" else get_pod_labels(subject)


def _iter_peer_selectors(namespace: str, live: LiveObjects) -> Iterator[JsonView]:
    """Yield the pod selectors that may apply to the namespace. Every namespace selector is taken to match."""
    policies = live.list_objects("NetworkPolicy", "") or live.list_objects("NetworkPolicy", namespace) or {}
    for policy in policies.values():
        for peer in list_policy_peers(policy):
            if policy.namespace == namespace or peer.get_value("namespaceSelector") is not None:
                yield peer.get_child("podSelector")


def _iter_exposing_selectors(namespace: str, live: LiveObjects) -> Iterator[JsonView]:
    services = live.list_objects("Service", namespace) or {}
    for service in filter(is_reached_from_outside, services.values()):
        yield JsonView({"matchLabels": service.get_value("spec", "selector")})
