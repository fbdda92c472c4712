"""Whatever a policy refuses as a named action, it refuses as an edit and as a step."""

from contextlib import closing
from types import SimpleNamespace

import pytest
from hypothesis import given, seed, settings
from hypothesis import strategies as st

from interlock.approvals.contract.errors import NothingToDo
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.connector import ClusterConnection
from interlock.approvals.gate.permits import RESTARTED_AT_ANNOTATION
from interlock.approvals.gate.proposal import ChangeRequest
from interlock.approvals.gate.review.proposal_builder import ProposalBuilder
from interlock.approvals.gate.rules.checks import (
    RetryLater,
    enforce_freezes_and_caps,
    get_proposal_approval_requirements,
    require_authorized_approver,
)
from interlock.approvals.registry import find_action
from interlock.core.errors import NotFound, PolicyDenied
from interlock.core.policy.changes import unmet_requirements
from interlock.core.store import open_store
from tests.approvals.clusters.edits.shop import (
    PASSWORD,
    Shop,
    build_app_fields,
    build_args,
)
from tests.support.database.migrated import migrated
from tests.support.gate.board import DryRuns
from tests.support.gate.world import HEADER, RULES, World

RESTART_TIME = "2026-01-01T00:00:00Z"
VERSION = "a" * 16
# The action, its target's kind, its own arguments, and the fields of the same edit; None is a deletion.
EQUIVALENTS = [
    ("scale", "Deployment", {"replicas": 4}, {"spec": {"replicas": 4}}),
    ("scale", "Deployment", {"replicas": 0}, {"spec": {"replicas": 0}}),
    ("set-image", "Deployment", {"container": "app", "image": "app:1"}, build_app_fields(image="app:1")),
    ("rollout-undo", "Deployment", {"revision": 1}, build_app_fields(image="app:1")),
    (
        "set-resources",
        "Deployment",
        {"container": "app", "limits": {"cpu": "1"}},
        build_app_fields(resources={"limits": {"cpu": "1"}}),
    ),
    (
        "rollout-restart",
        "Deployment",
        {"restarted_at": RESTART_TIME},
        {"spec": {"template": {"metadata": {"annotations": {RESTARTED_AT_ANNOTATION: RESTART_TIME}}}}},
    ),
    ("rollout-pause", "Deployment", {}, {"spec": {"paused": True}}),
    ("rollout-resume", "Deployment", {}, {"spec": {"paused": None}}),
    ("cronjob-suspend", "CronJob", {}, {"spec": {"suspend": True}}),
    ("cronjob-resume", "CronJob", {}, {"spec": {"suspend": False}}),
    ("hpa-limits", "hpa", {"max_replicas": 9}, {"spec": {"maxReplicas": 9}}),
    ("label", "Deployment", {"labels": {"a": "b"}}, {"metadata": {"labels": {"a": "b"}}}),
    ("annotate", "Deployment", {"annotations": {"a": "b"}}, {"metadata": {"annotations": {"a": "b"}}}),
    (
        "restore-version",
        "ConfigMap",
        {"version": VERSION, "keys": ["MODE"], "content": {"data": {"MODE": "fast"}}},
        {"data": {"MODE": "fast"}},
    ),
    ("delete-job", "Job", {}, None),
    ("delete-pod", "Pod", {}, None),
]
RISKS = st.sampled_from(["low", "medium", "high"])
ALWAYS = [{"since": "2026-11-01", "until": "2026-12-01", "zone": "UTC"}]


class ShopGate(World):
    def use_shop(self, shop):
        self.shop = shop
        self.board = shop.cluster

    def open_connection(self, cluster):
        return ClusterConnection(self.shop.context, self.rights, DryRuns(self.shop.cluster))


@pytest.fixture(scope="module")
def gate(tmp_path_factory):
    folder = tmp_path_factory.mktemp("gate")
    with closing(open_store(f"sqlite:///{migrated(folder)}/interlock.db")) as store:
        yield ShopGate(store, folder)


def draw_policy(data, action):
    """Draw one restriction, which may or may not select the action."""
    selected_action = data.draw(st.sampled_from([action, action, action, "drain"]))
    risks = data.draw(st.lists(RISKS, max_size=2, unique=True))
    selection = {
        "name": "drawn",
        "actions": [selected_action],
        "risks": risks,
        "namespaces": data.draw(st.sampled_from([[], ["shop"], ["bank"]])),
    }
    sections = {
        "rules": [
            selection
            | data.draw(st.sampled_from([{"quorum": 3}, {"groups": ["owners"]}, {"channels": ["cli"]}]))
        ],
        "freezes": [selection | {"dated": ALWAYS}],
        "caps": [selection | data.draw(st.sampled_from([{"executions_per_hour": 0}, {"pods": 0}]))],
        "defaults": {risk: {"quorum": 3} for risk in risks},
    }
    restriction = data.draw(st.sampled_from([*sections, "request", "decide"]))
    if restriction in sections:
        return HEADER | {"changes": {restriction: sections[restriction]}}, RULES
    condition = " && ".join(
        [f'context.action == "{selected_action}"', *(f'context.risk != "{risk}"' for risk in risks)]
    )
    return (
        HEADER,
        f'{RULES}@id("drawn") forbid (principal, action == Interlock::Action::"{restriction}", resource) when {{ {condition} }};',
    )


def can_run_with_two_approvals(gate, action, args):
    """Build the proposal, and run the checks that the workflow and the executor make on it."""
    policy = gate.rules()
    now = gate.clock.now()
    request = ChangeRequest(action, args, ("oidc:ana",), "a test", "web")
    builder = ProposalBuilder(gate.change_store, gate, gate.signer, gate.redactor)
    try:
        proposal = builder.build_proposal(
            SimpleNamespace(id="chg-1", requested_at=now), request, policy
        ).proposal
        require_authorized_approver(gate.decider("ben"), proposal, policy, "approve", now)
        enforce_freezes_and_caps(proposal, policy, now, ())
    except PolicyDenied, RetryLater:
        return False
    approvers = {approver: policy.get_groups(approver) for approver in ("oidc:ben", "oidc:dan")}
    return unmet_requirements(get_proposal_approval_requirements(proposal, policy), approvers) is None


@pytest.mark.matrix
@pytest.mark.system
@pytest.mark.parametrize("policy_seed", range(4))
@pytest.mark.parametrize(("action", "kind", "own_args", "fields"), EQUIVALENTS)
def test_what_a_policy_refuses_as_a_named_action_it_refuses_as_an_edit_and_as_a_step(
    gate, action, kind, own_args, fields, policy_seed
):
    gate.use_shop(Shop())
    if action.endswith("-resume"):
        gate.shop.get_object(kind)["spec"] |= dict.fromkeys(fields["spec"], True)
    named_kind = kind if "kind" in find_action(action).args.model_fields else ""
    named_request = (action, build_args(named_kind, **own_args))
    edit_request = ("delete-object", build_args(kind))
    if fields:
        edit_request = ("patch-object", build_args(kind, fields=fields))
    other_forms = [edit_request]
    for step_action, step_args in (named_request, edit_request):
        other_forms.append(
            ("steps", {"cluster": "prod", "steps": [{"action": step_action, "args": step_args}]})
        )
    gate.bundle(HEADER)
    assert all(can_run_with_two_approvals(gate, *request) for request in (named_request, *other_forms))
    refusing_policies = []

    @seed(policy_seed)
    @settings(max_examples=6, deadline=None)
    @given(st.data())
    def compare_forms(data):
        policy = draw_policy(data, action)
        gate.bundle(*policy)
        if not can_run_with_two_approvals(gate, *named_request):
            refusing_policies.append(policy)
            assert not any(can_run_with_two_approvals(gate, *request) for request in other_forms)

    compare_forms()
    assert refusing_policies


def test_the_prediction_equals_the_card_and_the_previewed_risk_sets_the_quorum(gate):
    gate.use_shop(Shop())
    gate.bundle(HEADER)
    args = build_args(
        "cm",
        fields={"data": {"NEW": "1"}},
        replace_text=[{"field": "app.ini", "old": "pool = 2", "new": "pool = 9"}],
    )
    prediction = gate.change_client.predict_change(gate.who("ana"), "patch-object", args, gate.shop.context)
    change = gate.change_client.request_change(gate.who("ana"), "patch-object", args, reason="a test")
    assert (prediction.risk, prediction.diff) == ("high", change.card.diff)
    assert gate.say("ben", change).state == "PROPOSED"
    assert gate.say("dan", change).state == "APPROVED"
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"
    assert PASSWORD not in repr(vars(gate.change_store.get(change.id)[0]))
    with pytest.raises(NothingToDo):
        gate.change_client.predict_change(
            gate.who("ana"), "patch-object", args | {"replace_text": []}, gate.shop.context
        )
    with pytest.raises(NotFound):
        gate.change_client.predict_change(
            gate.who("ana"), "patch-object", args | {"name": "api"}, gate.shop.context
        )


def approve_edit(gate, action, args):
    gate.use_shop(Shop())
    gate.bundle(HEADER)
    change = gate.change_client.request_change(gate.who("ana"), action, args, reason="a test")
    gate.say("ben", change)
    return gate.say("dan", change)


@pytest.mark.parametrize(("action", "name"), [("patch-object", "web"), ("create-object", "api")])
def test_an_edit_whose_answer_is_lost_is_found_by_its_stamp_and_not_sent_again(gate, action, name):
    change = approve_edit(gate, action, build_args("cm", name=name, fields={"data": {"NEW": "1"}}))
    gate.board.fault = "lost after"
    assert gate.executor.execute_change(change.id) == "OUTCOME_UNKNOWN"
    gate.executor.recover_abandoned_changes()
    assert (gate.state(change), gate.board.written) == ("SUCCEEDED", [change.digest])


def test_an_approved_edit_ends_when_its_grant_is_withdrawn_or_its_object_changes(gate):
    args = build_args("cm", fields={"data": {"NEW": "1"}})
    change = approve_edit(gate, "patch-object", args)
    gate.shop.settings = EditSettings()
    assert gate.executor.execute_change(change.id) == "REVOKED"
    change = approve_edit(gate, "patch-object", args)
    gate.shop.get_object("ConfigMap")["data"]["NEW"] = "other"
    assert gate.executor.execute_change(change.id) == "STALE"


def test_a_rule_against_high_risk_refuses_a_template_edit_as_it_refuses_the_restore(gate):
    gate.use_shop(Shop())
    edit_args = build_args("Deployment", fields=build_app_fields(env=[{"name": "POOL", "value": "9"}]))
    step_args = {"cluster": "prod", "steps": [{"action": "patch-object", "args": edit_args}]}
    restore_args = build_args("Deployment", version=VERSION, content={"spec.template": {"metadata": {}}})
    requests = [("restore-version", restore_args), ("patch-object", edit_args), ("steps", step_args)]
    gate.bundle(HEADER)
    assert all(can_run_with_two_approvals(gate, *request) for request in requests)
    freeze = {"name": "restores", "actions": ["restore-version"], "risks": ["high"], "dated": ALWAYS}
    gate.bundle(HEADER | {"changes": {"freezes": [freeze]}})
    assert not any(can_run_with_two_approvals(gate, *request) for request in requests)
