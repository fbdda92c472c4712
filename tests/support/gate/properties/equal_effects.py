"""Property: under the policy that `init` writes, requests with one effect need the same number of approvers.

The dry run of a request shows its effect. The same effect is then requested as an edit, a manifest, a restored version and a step.
"""

from __future__ import annotations

from dataclasses import replace
from random import Random

from interlock.approvals.clusters.field_merge import compute_fields
from interlock.core.clusters.object_diff import normalize_object
from interlock.core.errors import BadInput, PolicyDenied
from tests.approvals.tasks.gate import build_apply, build_step
from tests.support.gate.action_cases import CLUSTER_REQUESTS, FORGE_REQUESTS, WEB, list_plain_actions
from tests.support.gate.board import DryRuns
from tests.support.gate.properties.shop import AMOUNTS, CaseResult, open_shop, wrap_in_steps

_OTHER_REQUESTS = (
    build_step("scale", **WEB, replicas=0),
    build_step("set-image", **WEB, container="app", image="web:3"),
    build_step("set-image", **WEB, container="app", image="other.example/web:2"),
    build_step("set-resources", **WEB, container="app", requests={"memory": "1Gi"}),
)


def check_equal_effects(open_store, seed):
    request = draw_request(seed)
    quorum, effect = _preview_request(open_store, request)
    if quorum is None:
        return CaseResult(is_compared=False)
    quorum_by_route = {request["action"]: quorum}
    quorum_by_route["a step"], _ = _preview_request(open_store, wrap_in_steps(request))
    for other_request, content in _list_other_requests(effect):
        other_quorum, other_effect = _preview_request(open_store, other_request, content)
        if other_effect == effect:
            quorum_by_route.setdefault(other_request["action"], other_quorum)
    quorums = [quorum for quorum in quorum_by_route.values() if quorum is not None]
    if len(set(quorums)) > 1:
        return CaseResult(is_compared=True, violation=f"{request} needs {quorum_by_route}")
    return CaseResult(is_compared=len(quorums) > 1)


def draw_request(seed):
    """Go through the registry with the odd seeds, and through the amounts with the even ones."""
    index, is_odd = divmod(seed, 2)
    if is_odd:
        requests = [CLUSTER_REQUESTS[name] for name in list_plain_actions() if name not in FORGE_REQUESTS]
        requests += _OTHER_REQUESTS
        return requests[index % len(requests)]
    amount = AMOUNTS[index % len(AMOUNTS)]
    value = amount.draw_value(Random(seed))
    return amount.build_requests(value)[0]


class _RecordingDryRuns(DryRuns):
    """Keeps the content of each object before and after its patch or deletion."""

    def __init__(self, shop):
        super().__init__(shop.board)
        self._contents = shop.read_contents()
        self.effect = {}

    def patch(self, kind, namespace, name, *args):
        document = super().patch(kind, namespace, name, *args)
        key = kind, namespace, name
        self.effect[key] = self._contents[key], normalize_object(document)
        return document

    def delete(self, kind, namespace, name, **preconditions):
        key = kind, namespace, name
        self.effect[key] = self._contents[key], None
        return super().delete(kind, namespace, name, **preconditions)


def _preview_request(open_store, request, recorded_content=None):
    """Return the quorum, or None for a refusal, and the effect. Each request has a shop of its own."""
    with open_shop(open_store) as shop:
        shop.recorded_content = recorded_content or shop.recorded_content
        dry_runs = _RecordingDryRuns(shop)
        open_connection = shop.open_connection
        shop.open_connection = lambda cluster: replace(open_connection(cluster), previewer=dry_runs)
        try:
            change = shop.request_action(request)
        except BadInput, PolicyDenied:
            return None, {}
        if change.state != "PROPOSED":
            return None, {}
        return change.card.need["quorum"], dry_runs.effect


def _list_other_requests(effect):
    """Return the requests that may have the same effect, each with the version that it restores."""
    if len(effect) != 1:
        return []
    [((resource, namespace, name), (before, after))] = effect.items()
    if after is None:
        return [(build_step("delete-object", namespace, kind=resource, name=name), None)]
    edit = build_step(
        "patch-object", namespace, kind=resource, name=name, fields=compute_fields(before, after)
    )
    restoration = build_step("restore-version", namespace, kind=after["kind"], name=name, version="0" * 16)
    return [(edit, None), (build_apply(edit), None), (restoration, after)]
