"""Who signs in a team of two approvers, Ana and Ben. Cho and Dan only request, and Cho is in `owners`."""

from dataclasses import replace
from functools import partial
from itertools import combinations

import pytest

from interlock.approvals.client.last_approver import TooFewApprovers
from interlock.approvals.contract.model import Preview, Target
from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.execution.outdated import CHECK_INTERVAL
from interlock.approvals.gate.rules.checks import RetryLater
from interlock.approvals.gate.rules.places import list_confined_namespaces
from interlock.core.assessment.documents import list_pod_specs
from interlock.core.clusters.object_diff import Diff
from interlock.core.clusters.objects import KubeObject
from interlock.core.errors import PolicyDenied, Unauthenticated
from interlock.core.identity.display_names import DisplayNames
from interlock.core.policy.change_rules import STARTING_SWITCHES
from interlock.surfaces.change_summary import format_request_conditions
from tests.approvals.tasks.gate import build_scale_step, build_step
from tests.support.change_routes import open_store
from tests.support.gate.action_cases import CLUSTER_REQUESTS, WEB
from tests.support.gate.night import activate_signed_bundle
from tests.support.gate.properties.shop import DEPLOYMENTS, Shop, build_edit, build_sequence
from tests.support.gate.world import RULES

TEAM_RULES = RULES.replace(
    '@id("sre-decide") permit (principal in Interlock::Group::"sre"',
    '@id("pair-decide") permit (principal in Interlock::Group::"on-call"',
)
SHOP = {"cluster": "prod", "namespace": "shop", "groups": ["on-call", "owners"]}
CLUSTER = {"cluster": "prod", "groups": ["on-call"]}
RESTART = CLUSTER_REQUESTS["rollout-restart"]
SCALE_TO_ZERO = build_scale_step(0)
LONG_SILENCE = {"action": "silence", "args": {**CLUSTER_REQUESTS["silence"]["args"], "minutes": 3 * 24 * 60}}
OFFICE_RESTART = {"action": "rollout-restart", "args": {**WEB, "namespace": "office"}}
OUTSIDE_ACTIONS = {
    "argocd-sync", "cordon", "drain", "flux-reconcile", "gitops-pause", "run-task", "silence", "silence-expire",
    "uncordon",
}  # fmt: skip


@pytest.fixture
def gate():
    with open_store() as place:
        shop = Shop(*place)
        set_policy(shop)
        yield shop


@pytest.fixture(scope="module")
def cards_in_production():
    with open_store() as place:
        shop = Shop(*place)
        set_policy(shop)
        return collect_cards(shop)


def set_policy(gate, cedar="", **changes):
    activate_signed_bundle(gate, STARTING_SWITCHES | changes, TEAM_RULES + cedar)


def request_change(gate, request, by="ana", **options):
    args = {"cluster": "prod", **request["args"]}
    return gate.change_client.request_change(gate.who(by), request["action"], args, reason="why", **options)


def cancel_change(gate, change):
    gate.workflow.revoke_change(gate.decider(change.requesters[0][5:]).principal, change.id, "counted")


def collect_cards(gate):
    """Return the card of each action that is not refused."""
    cards = {}
    for action, request in CLUSTER_REQUESTS.items():
        change = request_change(gate, request)
        if change.card:
            cards[action] = change.card
            cancel_change(gate, change)
    return cards


def build_limit_edit(memory):
    return build_step("set-resources", **WEB, container="app", limits={"memory": memory})


def execute_change(gate, change):
    gate.executor.execute_change(change.id)
    return gate.change_client.get_redacted_change(change.id)


def can_sign_alone(gate, request, by="ana", **options):
    change = request_change(gate, request, by, **options)
    if change.state == "DENIED":
        return False
    try:
        return gate.say(by, change).state == "APPROVED"
    except PolicyDenied:
        return False
    finally:
        cancel_change(gate, change)


def predict_approvals(gate, request, by="ana"):
    args = {"cluster": "prod", **request["args"]}
    context = gate.open_connection("prod").context
    return gate.change_client.predict_change(gate.who(by), request["action"], args, context).approvals


def list_signature_marks(gate):
    records = [record for record in gate.audit.since() if record.kind in ("change.vote", "change.approve")]
    return [
        [mark for mark in ("own_request", "not_production") if record.body.get(mark)] for record in records
    ]


@pytest.mark.parametrize(
    ("high_risk_request", "signers"),
    [(SCALE_TO_ZERO, ("ana", "ben")), (LONG_SILENCE, ("ben", "ana"))],
    ids=["scale", "silence"],
)
def test_two_people_finish_a_change_of_high_risk(gate, high_risk_request, signers):
    change = request_change(gate, high_risk_request)
    assert change.approvers.known_ids == ("oidc:ana", "oidc:ben")
    assert [gate.say(name, change).state for name in signers] == ["PROPOSED", "APPROVED"]
    assert execute_change(gate, change).outcome  # The executor accepted the signatures.
    assert list_signature_marks(gate) == [["own_request"] * (name == "ana") for name in signers]


def test_without_the_switch_the_offer_and_the_request_are_refused_and_name_it(gate):
    set_policy(
        gate,
        '@id("pair") forbid (principal, action, resource) unless { principal in Interlock::Group::"on-call" };',
        requester_may_sign=False,
    )
    assert "changes.requester_may_sign" in request_change(gate, LONG_SILENCE).note
    with pytest.raises(TooFewApprovers) as refusal:
        predict_approvals(gate, LONG_SILENCE)
    assert "changes.requester_may_sign" in refusal.value.hint


def test_a_requester_signs_only_with_a_fresh_login_and_never_in_slack(gate):
    set_policy(gate, not_production=[SHOP])
    with pytest.raises(Unauthenticated):
        gate.say("ana", request_change(gate, SCALE_TO_ZERO), age=301)
    with pytest.raises(PolicyDenied, match="own-request"):
        gate.say("ana", request_change(gate, CLUSTER_REQUESTS["annotate"]), channel="slack")


def test_a_change_that_needs_one_approver_still_needs_somebody_else(gate):
    routine_growth = build_edit("resourcequotas", "web", hard={"requests.nvidia.com/gpu": "200"})
    assert not can_sign_alone(gate, RESTART)
    assert not can_sign_alone(gate, routine_growth)


def test_a_requester_who_may_not_approve_has_no_seat(gate):
    change = request_change(gate, SCALE_TO_ZERO, "dan")
    with pytest.raises(PolicyDenied, match="own-request"):
        gate.say("dan", change)
    assert [gate.say(name, change).state for name in ("ana", "ben")] == ["PROPOSED", "APPROVED"]


def test_requesters_never_add_up_to_a_quorum(gate):
    activate_signed_bundle(gate, STARTING_SWITCHES)
    change = request_change(gate, SCALE_TO_ZERO)
    gate.say("ana", change)
    assert gate.say("ben", change).state == "APPROVED"
    assert request_change(gate, SCALE_TO_ZERO, "ben").state == "PROPOSED"
    request_change(gate, SCALE_TO_ZERO, "cho")
    assert gate.say("cho", change).state == "PROPOSED"
    assert gate.change_client.get(gate.who("ana"), change.id).approvers.known_ids == ("oidc:dan",)
    assert gate.say("dan", change).state == "APPROVED"


@pytest.mark.parametrize(
    ("rule", "enough_pairs"),
    [
        ({"quorum": 2}, {"ben cho"}),
        ({"quorum": 2, "others": 1}, {"ana ben", "ana cho", "ben cho"}),
        ({"groups": ["on-call"]}, {"ana ben", "ben cho"}),
    ],
)
def test_a_rule_says_how_many_must_be_somebody_else(gate, rule, enough_pairs):
    activate_signed_bundle(gate, STARTING_SWITCHES | {"rules": [{"name": "all", **rule}]})
    approving_pairs = set()
    for pair in combinations(("ana", "ben", "cho"), 2):
        change = request_change(gate, SCALE_TO_ZERO)
        for name in pair:
            if gate.workflow.find_approval_blocker(gate.decider(name), change.id) is None:
                change = gate.say(name, change)
        if change.state == "APPROVED":
            approving_pairs.add(" ".join(pair))
        cancel_change(gate, change)
    assert approving_pairs == enough_pairs


@pytest.mark.parametrize("name", ["ana", "cho"])
def test_a_member_of_a_place_signs_alone_even_if_they_approve_nothing_else(gate, name):
    set_policy(gate, not_production=[SHOP])
    assert "the asker can give" in predict_approvals(gate, RESTART, name)
    change = request_change(gate, RESTART, name)
    assert gate.change_client.is_eligible_approver(gate.who(name), change)
    assert gate.say(name, change).state == "APPROVED"
    assert execute_change(gate, change).outcome.changed
    assert list_signature_marks(gate) == [["own_request", "not_production"]]
    assert not can_sign_alone(gate, RESTART, "dan")


def test_exactly_the_mild_changes_inside_a_place_are_signed_alone(gate, cards_in_production):
    set_policy(gate, not_production=[CLUSTER])
    alone_actions = {action for action, request in CLUSTER_REQUESTS.items() if can_sign_alone(gate, request)}
    mild_actions = {action for action, card in cards_in_production.items() if card.risk != "high"}
    assert alone_actions == mild_actions - OUTSIDE_ACTIONS
    assert {"rollout-restart", "cronjob-run", "delete-job", "patch-object"} <= alone_actions


def test_every_step_must_lie_in_a_place_of_the_signer(gate):
    both_restarts = build_sequence(RESTART, OFFICE_RESTART)
    office = {**SHOP, "namespace": "office", "groups": ["owners"]}
    set_policy(gate, not_production=[SHOP, {**CLUSTER, "cluster": "dev"}])
    assert not can_sign_alone(gate, OFFICE_RESTART)
    assert not can_sign_alone(gate, both_restarts)
    set_policy(gate, not_production=[SHOP, office])
    assert not can_sign_alone(gate, both_restarts)
    assert can_sign_alone(gate, both_restarts, "cho")


def test_what_deploys_or_gives_a_pod_access_is_no_part_of_a_place(gate):
    set_policy(gate, not_production=[CLUSTER])
    gate.board.workload("web", namespace="argocd")
    gate.board.objects[DEPLOYMENTS, "argocd", "web"]["apiVersion"] = "apps/v1"
    gate.board.objects[DEPLOYMENTS, "shop", "mail"]["metadata"]["labels"] = {
        "app.kubernetes.io/part-of": "flux"
    }
    requests = (
        {"action": "rollout-restart", "args": {**WEB, "namespace": "argocd"}},
        build_step("rollout-restart", kind="Deployment", name="mail"),
        build_step("label", kind="Pod", name="db-0", labels={"role": "production"}),
    )
    for request in requests:
        assert not can_sign_alone(gate, request)
        assert request_change(gate, request).card.risk != "high"


@pytest.mark.parametrize(
    ("resource", "document", "is_confined"),
    [
        ("services", {"apiVersion": "v1", "kind": "Service", "spec": {"type": "ClusterIP"}}, True),
        ("services", {"apiVersion": "v1", "kind": "Service", "spec": {"type": "LoadBalancer"}}, False),
        ("ingresses.networking.k8s.io", {"apiVersion": "networking.k8s.io/v1", "kind": "Ingress"}, False),
        ("httproutes.gateway.networking.k8s.io", {}, False),
    ],
)
def test_the_writes_decide_and_not_the_target(resource, document, is_confined):
    preview = Preview(
        Target("prod", DEPLOYMENTS, "shop", "web"), "dry run", Diff(()), None, None,
        writes=(Patch(resource, "office", "door", {}),), versions=((document, document),),
    )  # fmt: skip
    assert list_confined_namespaces(preview) == ("office",) * is_confined
    assert not list_confined_namespaces(replace(preview, other_targets=(preview.target,)))


@pytest.mark.parametrize(
    ("cedar", "rule", "is_alone"),
    [
        ("", {"quorum": 1}, False),
        ("", {"groups": ["sre"]}, False),
        ("", {"quorum": 2, "namespaces": ["office"]}, True),
        ("", {"login_within": "5m"}, True),
        (
            '@id("no") forbid (principal, action == Interlock::Action::"decide", resource);',
            {"max_age": "9m"},
            False,
        ),
    ],
)
def test_rules_and_forbids_still_apply_in_a_place(gate, cedar, rule, is_alone):
    set_policy(gate, cedar, not_production=[SHOP], rules=[{"name": "all", **rule}])
    assert can_sign_alone(gate, RESTART, "cho") is is_alone


def test_the_floors_still_apply_in_a_place(gate):
    set_policy(gate, not_production=[SHOP])
    assert not can_sign_alone(gate, RESTART, automated=True)
    assert not can_sign_alone(gate, RESTART, break_glass=True)
    assert not can_sign_alone(gate, SCALE_TO_ZERO)


def test_a_denial_ends_signing_alone_on_that_target_for_a_day(gate):
    set_policy(gate, not_production=[SHOP])
    waiting_change = gate.say("ana", request_change(gate, RESTART))
    gate.say("ben", request_change(gate, build_scale_step(25)), "deny")
    assert execute_change(gate, waiting_change).state == "STALE"
    assert not can_sign_alone(gate, RESTART)
    gate.clock.pass_by(hours=25)
    assert can_sign_alone(gate, RESTART)


@pytest.mark.parametrize("places", [[], [{**SHOP, "groups": ["owners"]}]])
def test_a_signature_ends_with_its_place(gate, places):
    set_policy(gate, not_production=[SHOP])
    change = gate.say("ana", request_change(gate, RESTART))
    set_policy(gate, not_production=places)
    assert execute_change(gate, change).state == "REVOKED"


@pytest.mark.parametrize("places", [[], [SHOP]])
def test_an_offer_states_the_quorum_of_its_request(gate, places):
    set_policy(gate, not_production=places)
    growth = request_change(gate, build_limit_edit("64Gi"))
    assert execute_change(gate, gate.say("ben", growth)).outcome.changed
    requests = [
        *CLUSTER_REQUESTS.values(),
        LONG_SILENCE,
        build_limit_edit("8192Mi"),
        build_edit("resourcequotas", "web", hard={"requests.nvidia.com/gpu": "200"}),
        build_edit("resourcequotas", "web", hard={"requests.nvidia.com/gpu": "900"}),
    ]
    for request in requests:
        change = request_change(gate, request)
        if change.card:
            approvals = predict_approvals(gate, request)
            can_sign = gate.workflow.find_approval_blocker(gate.decider("ana"), change.id) is None
            assert approvals.startswith(f"needs {change.card.need['quorum']} "), request
            assert ("the asker can give" in approvals) is can_sign, request
            cancel_change(gate, change)


def test_an_offer_outside_the_writable_namespaces_is_refused_with_the_setting(gate):
    context = gate.open_connection("prod").context
    args = {"cluster": "prod", **RESTART["args"]}
    predict = partial(gate.change_client.predict_change, gate.who("ana"), RESTART["action"], args, context)
    assert predict(writable_namespaces=["shop"]).risk == "medium"
    with pytest.raises(PolicyDenied) as refusal:
        predict(writable_namespaces=["office"])
    assert "pilot.namespaces" in refusal.value.hint


@pytest.mark.parametrize(("places", "memory"), [([SHOP], "8192Mi"), ([], "9Gi")])
def test_one_signature_in_a_place_covers_the_return_while_the_place_lasts(gate, places, memory):
    set_policy(gate, not_production=[SHOP])
    request = build_limit_edit("9Gi")
    request["args"]["until"] = "2h"
    assert execute_change(gate, gate.say("cho", request_change(gate, request, "cho"))).outcome.changed
    set_policy(gate, not_production=places)
    gate.clock.pass_by(hours=2)
    for _ in range(2):
        gate.worker().run_single_pass()
    [container] = gate.board.objects[DEPLOYMENTS, "shop", "web"]["spec"]["template"]["spec"]["containers"]
    assert container["resources"]["limits"]["memory"] == memory


def give_pods_node_access(gate):
    template = {"spec": {"containers": [{"name": "app"}]}}
    for resource, name in (("jobs.batch", "finished"), ("statefulsets.apps", "db")):
        gate.board.edit(resource, "shop", name, {"spec": {"template": template}})
    for document in gate.board.objects.values():
        for pod_spec in list_pod_specs(KubeObject(document)).values():
            pod_spec.raw.update(
                hostPID=True, volumes=[{"name": "settings", "configMap": {"name": "settings"}}]
            )


def test_no_action_on_pods_with_access_to_the_node_is_signed_alone_and_no_quorum_moves(
    gate, cards_in_production
):
    def map_quorums(cards):
        return {action: card.need["quorum"] for action, card in cards.items() if action != "rerun-job"}

    give_pods_node_access(gate)
    assert map_quorums(collect_cards(gate)) == map_quorums(cards_in_production)
    set_policy(gate, not_production=[CLUSTER])
    alone_actions = {action for action, request in CLUSTER_REQUESTS.items() if can_sign_alone(gate, request)}
    assert alone_actions <= {"create-object"}
    assert "the node's processes" in request_change(gate, CLUSTER_REQUESTS["cronjob-run"]).card.render_text()


@pytest.mark.parametrize(
    ("place", "value", "is_alone"),
    [
        (SHOP, "api.shop.svc.cluster.local", True),
        (SHOP, "https://api.example.com/v1", True),
        (SHOP, "alias:5432", False),
        (SHOP, "api.office.cluster.local", False),
        (CLUSTER, "alias:5432", True),
        (CLUSTER, "api.office.cluster.local", True),
    ],
)
def test_a_new_address_of_the_cluster_must_lie_in_the_place(gate, place, value, is_alone):
    """`test_reach.py` has the forms of an address."""
    set_policy(gate, not_production=[place], urgent_fixes=True)
    gate.board.put("namespaces", "", "office")
    gate.board.put("services", "office", "api", kind="Service", spec={"clusterIP": "10.96.0.7"})
    gate.board.put("services", "shop", "alias", kind="Service", spec={"externalName": "api.office.svc."})
    gate.board.objects["configmaps", "shop", "settings"]["data"]["old"] = value
    container = {"name": "app", "env": [{"name": "DB_HOST", "value": "db"}]}
    gate.board.objects[DEPLOYMENTS, "shop", "mail"]["spec"]["template"]["spec"]["containers"] = [container]
    edited_container = {"name": "app", "env": [{"name": "DB_HOST", "value": value}]}
    for request in (
        build_step("patch-object", kind="ConfigMap", name="settings", fields={"data": {"mode": value}}),
        build_edit(DEPLOYMENTS, "mail", template={"spec": {"containers": [edited_container]}}),
    ):
        assert can_sign_alone(gate, request) is is_alone
    assert can_sign_alone(gate, CLUSTER_REQUESTS["patch-object"])


@pytest.mark.parametrize("is_approved", [False, True])
def test_a_change_that_has_outgrown_its_signatures_ends_and_takes_no_new_request(gate, is_approved):
    set_policy(gate, not_production=[SHOP])
    change = request_change(gate, RESTART)
    if is_approved:
        gate.say("ana", change)
    web = gate.board.objects[DEPLOYMENTS, "shop", "web"]
    web["spec"]["replicas"] = 55
    for number in range(55):
        owners = [{"kind": "ReplicaSet", "name": "web-2", "controller": True}]
        metadata = {"labels": {"app": "web", "pod-template-hash": "2"}, "ownerReferences": owners}
        gate.board.put("pods", "shop", f"web-2-{number}", kind="Pod", metadata=metadata)
    assert request_change(gate, RESTART).id != change.id
    gate.clock.at += CHECK_INTERVAL
    gate.worker().run_single_pass()
    assert gate.state(change) == "STALE"


def test_what_was_signed_alone_is_prolonged_alone_while_its_place_is_not_production(gate):
    set_policy(gate, not_production=[SHOP])
    label = CLUSTER_REQUESTS["label"]
    change = request_change(gate, {**label, "args": {**label["args"], "until": "1h"}})
    for _ in range(2):
        assert gate.say("ana", change).state == "APPROVED"
        assert execute_change(gate, change).state == "SUCCEEDED"
        prolonging = {"action": "keep-change", "args": {"change": change.id, "until": "1h"}}
        change = request_change(gate, prolonging)
    cancel_change(gate, change)
    set_policy(gate)
    assert not gate.change_client.is_eligible_approver(gate.who("ana"), request_change(gate, prolonging))


@pytest.mark.parametrize(
    ("capabilities", "is_alone"), [(["NET_BIND_SERVICE"], True), (["NET_BIND_SERVICE", "NET_ADMIN"], False)]
)
def test_binding_a_low_port_is_no_access_to_the_node(gate, capabilities, is_alone):
    set_policy(gate, not_production=[SHOP])
    [container] = gate.board.objects[DEPLOYMENTS, "shop", "web"]["spec"]["template"]["spec"]["containers"]
    container["securityContext"] = {"capabilities": {"add": capabilities}}
    assert can_sign_alone(gate, RESTART) is is_alone


def test_only_a_requester_who_can_sign_is_told_so(gate):
    for name, can_sign in (("ana", True), ("dan", False)):
        assert ("the asker can give" in predict_approvals(gate, SCALE_TO_ZERO, name)) is can_sign
        change = request_change(gate, SCALE_TO_ZERO, name)
        conditions = " ".join(format_request_conditions(change, DisplayNames()))
        assert ("The requester can sign too" in conditions) is can_sign
        assert "deployments.apps" not in conditions
        gate.workflow.revoke_change(gate.decider(name).principal, change.id, "counted")


def test_changes_that_one_person_may_sign_have_their_own_count(gate):
    set_policy(gate, not_production=[SHOP], defaults={"executions_per_hour": 1})
    assert "must wait" not in predict_approvals(gate, RESTART)
    assert execute_change(gate, gate.say("ana", request_change(gate, RESTART))).state == "SUCCEEDED"
    offer = predict_approvals(gate, CLUSTER_REQUESTS["annotate"])
    assert "must wait" in offer and "changes.defaults.executions_per_hour in a policy bundle" in offer
    with pytest.raises(RetryLater, match="for changes that one person may sign"):
        execute_change(gate, gate.say("ana", request_change(gate, CLUSTER_REQUESTS["annotate"])))
    assert "must wait" not in predict_approvals(gate, SCALE_TO_ZERO)
    change = request_change(gate, SCALE_TO_ZERO)
    assert change.cap_delay is None
    gate.say("ana", change)
    assert execute_change(gate, gate.say("ben", change)).outcome


def test_a_named_cap_counts_what_was_signed_alone_too(gate):
    set_policy(gate, not_production=[SHOP], caps=[{"name": "one", "executions_per_hour": 1}])
    assert execute_change(gate, gate.say("ana", request_change(gate, RESTART))).state == "SUCCEEDED"
    assert "must wait" in predict_approvals(gate, SCALE_TO_ZERO)
    change = gate.say("ana", request_change(gate, SCALE_TO_ZERO))
    with pytest.raises(RetryLater, match="cap one allows 1 executions an hour in prod, and 1"):
        execute_change(gate, gate.say("ben", change))


def test_an_objection_to_the_kept_object_ends_a_keep_that_was_signed_alone(gate):
    set_policy(gate, not_production=[SHOP])
    label = CLUSTER_REQUESTS["label"]
    change = gate.say("ana", request_change(gate, {**label, "args": {**label["args"], "until": "1h"}}))
    execute_change(gate, change)
    keep = gate.say("ana", request_change(gate, {"action": "keep-change", "args": {"change": change.id}}))
    gate.say("ben", request_change(gate, {**label, "args": {**label["args"], "labels": {"a": "b"}}}), "deny")
    assert execute_change(gate, keep).state == "STALE"
