"""Property: a manifest meets every rule that its edits meet alone, whether or not the namespace is open.

If an edit is refused, so is the manifest. Otherwise the manifest falls under each action, risk and namespace of the
edit, signs its harms, and needs at least its approvers. So a team's rule, cap or freeze that selects one selects both.
"""

from __future__ import annotations

from random import Random

from interlock.approvals.gate.rules.effective_policy import build_action_scope
from interlock.core.errors import BadInput, PolicyDenied
from tests.approvals.tasks.gate import build_apply, build_edit_step, build_step
from tests.support.gate.properties.shop import AMOUNTS, DEPLOYMENTS, CaseResult, build_edit, open_shop

_POD_SPECS = (
    {"containers": [{"name": "app", "image": "web:1"}]},
    {"containers": [{"name": "app", "image": "other.example/web:2"}]},
    {"containers": [{"name": "app", "image": "web:2", "envFrom": [{"secretRef": {"name": "payments"}}]}]},
    {"containers": [{"name": "app", "image": "web:2", "securityContext": {"privileged": True}}]},
    {"containers": [{"name": "app", "image": "web:2"}], "serviceAccountName": "admin"},
)


def check_applied_manifest(open_store, seed):
    random = Random(seed)
    edits = [draw_edit(random, seed // 2)]
    if random.random() < 0.5:
        edits.append(
            build_step(
                "patch-object",
                kind="Deployment",
                name="mail",
                fields={"metadata": {"annotations": {"a": "b"}}},
            )
        )
        random.shuffle(edits)
    is_open = bool(seed % 2)
    applied_rules = _collect_rules(open_store, build_apply(*edits), is_open=is_open)
    rules_by_edit = [_collect_rules(open_store, edit, is_open=is_open) for edit in edits]
    case = f"{edits} with is_open={is_open}"
    if (None in rules_by_edit) != (applied_rules is None):
        return CaseResult(is_compared=True, violation=f"{case}: only one route is refused")
    if applied_rules is None:
        return CaseResult(is_compared=False)
    if missed_rules := set().union(*rules_by_edit) - applied_rules:
        return CaseResult(is_compared=True, violation=f"{case}: the manifest escapes {missed_rules}")
    return CaseResult(is_compared=True)


def draw_edit(random, index):
    edits = [amount.build_requests(amount.draw_value(random))[-1] for amount in AMOUNTS]
    other_edits = [
        build_edit_step("new"),
        build_edit_step("new", namespace="kube-system"),
        build_edit("cronjobs.batch", "nightly", suspend=True),
        build_edit("networkpolicies.networking.k8s.io", "first", ingress=[{}]),
        _build_creation("ConfigMap", data={"mode": "new"}),
        _build_creation("Service", spec={"type": "LoadBalancer", "ports": [{"port": 80}]}),
        _build_creation("NetworkPolicy", spec={"podSelector": {}, "ingress": [{}]}),
        _build_creation("RoleBinding", roleRef={"kind": "ClusterRole", "name": "admin"}),
    ]
    for pod_spec in _POD_SPECS:
        other_edits.append(build_edit(DEPLOYMENTS, "web", template={"spec": pod_spec}))
        other_edits.append(_build_creation("Pod", spec=pod_spec))
        other_edits.append(_build_creation("Job", spec={"template": {"spec": pod_spec}}))
    # The stride mixes the two lists, so that a short run has some of each.
    all_edits = [*edits, *other_edits]
    return all_edits[index * 7 % len(all_edits)]


def _build_creation(kind, **fields):
    return build_step("create-object", kind=kind, name="new", fields=fields)


def _collect_rules(open_store, request, *, is_open):
    """Return what a request is checked against, or None if it is refused."""
    with open_shop(open_store, is_open=is_open) as shop:
        try:
            change = shop.request_action(request)
        except BadInput, PolicyDenied:
            return None
        if change.state != "PROPOSED":
            return None
        proposal = shop.change_store.read_row(change.id).load_proposal()
        questions = build_action_scope(proposal).list_authz_requests("request")
        rules = {(question.tool, question.risk, question.namespace) for question in questions}
        rules.update(("harm", digest) for digest in proposal.harms)
        rules.update(("approver", number) for number in range(change.card.need["quorum"]))
        rules.update(("pod", number) for number in range(proposal.pods))
        return rules
