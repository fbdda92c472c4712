"""Under the night rule one person ends a fault. Without any one of its conditions, the approval is refused."""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Mapping, Sequence
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field, replace
from datetime import timedelta
from pathlib import Path
from typing import Any

import pytest
from sqlalchemy import create_engine, delete, insert, update
from sqlalchemy.exc import ProgrammingError

from interlock.approvals.clusters.alert_confirmation import AlertConfirmation
from interlock.approvals.gate.decisions import Decision, SignedDecision, Signer
from interlock.approvals.gate.execution.preflight import PreflightValidator
from interlock.approvals.gate.review.workflow import ApprovalWorkflow
from interlock.approvals.gate.rules.checks import NoAnswer, ProposalInvalid, RetryLater
from interlock.approvals.gate.rules.night_gate import NightGate
from interlock.approvals.record.change_text import render_change_text
from interlock.approvals.record.changes import Change
from interlock.core.audit.keys import load_or_create_signing_key
from interlock.core.clusters.settings import ClustersSettings
from interlock.core.errors import (
    BadInput,
    Forbidden,
    InterlockError,
    PolicyDenied,
    Unauthenticated,
    Unreachable,
)
from interlock.core.messaging.outbox import Outbox
from interlock.core.messaging.thread_store import ThreadStore
from interlock.core.store import Store, open_store, tables
from tests.approvals.tasks.gate import ControlledCluster
from tests.support.gate.night import WEB, NightWorld, activate_signed_bundle
from tests.support.gate.policy_values import PROPOSAL, decision
from tests.support.gate.sqlite_only import store_kind  # noqa: F401 - a fixture
from tests.support.gate.world import RULES
from tests.support.night_rule import ALERT_NAME, build_alert, deliver_alert

Scenario = Callable[[NightWorld], Change]
ANA_MAY_NOT_DECIDE = '@id("not-ana") forbid (principal == Interlock::Person::"oidc:ana", action == Interlock::Action::"decide", resource);'


@dataclass
class FakeAlertmanager:
    label_sets: list[dict[str, str]] = field(default_factory=list)
    is_down: bool = False

    def list_silences(self) -> Sequence[Mapping[str, Any]]:
        return []

    def list_alerts(self) -> Sequence[Mapping[str, Any]]:
        if self.is_down:
            raise Forbidden("HTTP 403")
        return [{"labels": labels} for labels in self.label_sets]


@dataclass
class BoardWithHiddenAutoscalers(ControlledCluster):
    def list_objects(self, resource: str, *args: Any, **kwargs: Any) -> Any:
        if resource == "horizontalpodautoscaler":
            raise Forbidden("autoscalers may not be listed")
        return super().list_objects(resource, *args, **kwargs)


def build_night_world(store: Store, folder: Path) -> NightWorld:
    world = NightWorld(store, folder)
    world.board = ControlledCluster()
    world.board.discovery = world.board
    world.board.workload()
    world.sign_night_rule()
    deliver_alert(store, world.clock, build_alert())
    return world


@pytest.fixture
def night(either_store: Store, tmp_path: Path) -> NightWorld:
    return build_night_world(either_store, tmp_path)


def connect_alertmanager(night: NightWorld, **labels: str) -> FakeAlertmanager:
    alertmanager = FakeAlertmanager([{"alertname": ALERT_NAME, "namespace": "shop", **labels}])
    clusters = ClustersSettings.model_validate({"named": {"prod": {"aliases": ["eu-*"]}, "dev": {}}})
    night.alert_confirmation = AlertConfirmation(
        alertmanager, "prod", is_default_cluster=True, clusters=clusters
    )
    return alertmanager


def resolve_alert(night: NightWorld) -> None:
    deliver_alert(night.store, night.clock, build_alert().copy_as_resolved(night.clock.now()))
    night.clock.pass_by(seconds=1)


def hide_autoscalers(night: NightWorld) -> None:
    night.board = BoardWithHiddenAutoscalers(objects=night.board.objects, discovery=night.board)


def test_one_person_on_call_approves_alone_and_every_record_says_so(night: NightWorld) -> None:
    change = night.scale("ana", 4, co_requester_ids=("slack:T1/ANA", "svc:alerts"))
    assert "or the requester alone, under the night rule" in change.card.render_text()
    assert change.card.need["night_rule"] is True
    assert night.state(change) == "PROPOSED"

    change = night.say("ana", change)
    assert night.executor.execute_change(change.id) == "SUCCEEDED"

    _, (signed_decision,) = night.change_store.get(change.id)
    assert night.signer.verify_decision(signed_decision).night_alert == ALERT_NAME
    (record,) = night.audit.of_kind("change.approve", after=0)
    assert record.body["night_rule"]["alert"] == ALERT_NAME
    assert change.to_json()["decisions"][0]["night_alert"] == ALERT_NAME
    assert change.to_json()["night_approval"]["review"] is None
    assert "approved this alone" in render_change_text(change, "")
    assert "approved alone under the night rule" in [
        event.note for event in night.change_store.read_history(change.id)
    ]


def test_several_listed_steps_are_approved_alone(night: NightWorld) -> None:
    steps = [{"action": "scale", "args": {**WEB, "replicas": 4}}, {"action": "rollout-restart", "args": WEB}]
    change = night.request_action("steps", cluster="prod", steps=steps)
    assert night.say("ana", change).state == "APPROVED"


def test_another_person_approves_as_before_and_no_review_is_due(night: NightWorld) -> None:
    change = night.say("cho", night.scale("ana"))
    assert (change.state, change.night_approval) == ("APPROVED", None)
    assert b"night" not in night.change_store.get(change.id)[1][0].body


def test_without_the_rule_a_requester_is_refused_and_the_proposal_has_no_new_field(night: NightWorld) -> None:
    activate_signed_bundle(night, {})
    change = night.scale("ana")
    assert b"night" not in night.change_store.get(change.id)[0].proposal
    with pytest.raises(PolicyDenied) as refusal:
        night.say("ana", change)
    assert refusal.value.rule == "own-request"


def request_under(changes: dict[str, Any] | None = None, rules: str = RULES, **fields: Any) -> Scenario:
    def request_scaling(night: NightWorld) -> Change:
        night.sign_night_rule(changes, rules, **fields)
        return night.scale("ana")

    return request_scaling


def request_with_only_alert(*, is_authenticated: bool = True, **alert_fields: str) -> Scenario:
    def request_scaling(night: NightWorld) -> Change:
        resolve_alert(night)
        deliver_alert(
            night.store, night.clock, build_alert(**alert_fields), is_authenticated=is_authenticated
        )
        return night.scale("ana")

    return request_scaling


def request_with_alertmanager(**labels: str) -> Scenario:
    def request_scaling(night: NightWorld) -> Change:
        connect_alertmanager(night, **labels)
        return night.scale("ana")

    return request_scaling


def request_steps(second_action: str, **second_args: Any) -> Scenario:
    def request_two_steps(night: NightWorld) -> Change:
        night.board.workload(namespace="bank")
        steps = [
            {"action": "scale", "args": {**WEB, "replicas": 4}},
            {"action": second_action, "args": {**WEB, **second_args}},
        ]
        return night.request_action("steps", cluster="prod", steps=steps)

    return request_two_steps


def request_rollback_from(current_pod_spec: dict[str, Any], earlier_pod_spec: dict[str, Any]) -> Scenario:
    def request_rollback(night: NightWorld) -> Change:
        night.sign_night_rule(actions=["rollout-undo"])
        workload = night.board.objects["deployments.apps", "shop", "web"]
        workload["metadata"]["annotations"] = {"deployment.kubernetes.io/revision": "2"}
        workload["spec"]["template"]["spec"] = current_pod_spec
        owner = {"kind": "Deployment", "name": "web", "uid": workload["metadata"]["uid"], "controller": True}
        for revision, pod_spec in (("1", earlier_pod_spec), ("2", current_pod_spec)):
            metadata = {
                "labels": {"app": "web"},
                "annotations": {"deployment.kubernetes.io/revision": revision},
                "ownerReferences": [owner],
            }
            spec = {"template": {**workload["spec"]["template"], "spec": pod_spec}}
            night.board.put(
                "replicasets.apps", "shop", f"web-{revision}", kind="ReplicaSet", metadata=metadata, spec=spec
            )
        return night.request_action("rollout-undo", **WEB, revision=1)

    return request_rollback


def build_pod_spec_with_volume(mount_path: str) -> dict[str, Any]:
    return {
        "containers": [{"name": "app", "volumeMounts": [{"name": "data", "mountPath": mount_path}]}],
        "volumes": [{"name": "data", "persistentVolumeClaim": {"claimName": "data"}}],
    }


def request_with_gaps(night: NightWorld) -> Change:
    hide_autoscalers(night)
    return night.scale("ana")


def request_steps_with_gaps(night: NightWorld) -> Change:
    hide_autoscalers(night)
    return request_steps("rollout-restart")(night)


def request_after_resolution(night: NightWorld) -> Change:
    resolve_alert(night)
    return night.scale("ana")


def request_after_late_delivery(night: NightWorld) -> Change:
    late_alert = replace(build_alert(), starts_at=night.clock.now())
    resolve_alert(night)
    deliver_alert(night.store, night.clock, late_alert)
    return night.scale("ana")


def request_after_renewal_by_a_person(night: NightWorld) -> Change:
    night.clock.pass_by(minutes=61)
    deliver_alert(night.store, night.clock, build_alert(), is_authenticated=False)
    return night.scale("ana")


def request_over_the_cap(night: NightWorld) -> Change:
    night.approve_alone()
    night.say("ana", night.scale("ana"), alias="local:ana")
    return night.scale("ana", 5)


def request_with_overdue_review(night: NightWorld) -> Change:
    night.executor.execute_change(night.approve_alone().id)
    night.clock.pass_by(hours=24)
    deliver_alert(night.store, night.clock, build_alert())
    return night.scale("ana")


PLAIN_POD = {"containers": [{"name": "app"}]}
POD_WITH_SECRET = {"containers": [{"name": "app", "envFrom": [{"secretRef": {"name": "keys"}}]}]}
MISSING_CONDITIONS: dict[str, tuple[Scenario, str]] = {
    "not on call": (request_under(group="owners"), "only for the group owners"),
    "may not decide": (request_under(rules=RULES + ANA_MAY_NOT_DECIDE), "does not let this person decide"),
    "a second requester": (lambda night: night.scale("ana", co_requester_ids=["oidc:cho"]), "another person"),
    "not the first requester": (lambda night: night.scale("cho", co_requester_ids=["oidc:ana"]), "another person"),
    "automated": (lambda night: night.change_client.request_change(
        replace(night.who("ana"), id="service:bot", kind="service"), "scale", {**WEB, "replicas": 4}, reason="load",
        co_requester_ids=["oidc:ana"]), "automated or emergency"),
    "emergency": (lambda night: night.scale("ana", break_glass=True), "automated or emergency"),
    "unlisted action": (request_under(actions=["rollout-restart"]), "does not list scale"),
    "unlisted step": (request_steps("annotate", annotations={"note": "x"}), "does not list annotate"),
    "two namespaces": (request_steps("rollout-restart", namespace="bank"), "not lie in one namespace"),
    "unlisted namespace": (request_under(namespaces=["bank"]), "does not list the namespace shop"),
    "unlisted environment": (request_under(environments=["test"]), "every environment of the cluster prod"),
    "high risk": (lambda night: night.scale("ana", 0), "high risk"),
    "loses data": (
        request_rollback_from(build_pod_spec_with_volume("/new"), build_pod_spec_with_volume("/old")), "lose data"),
    "grants a right": (request_rollback_from(PLAIN_POD, POD_WITH_SECRET), "grants a right"),
    "gaps": (request_with_gaps, "could not all be checked"),
    "gaps in a step": (request_steps_with_gaps, "could not all be checked"),
    "a rule needs two": (request_under({"rules": [{"name": "two", "quorum": 2}]}), "rule two needs 2 approvers"),
    "a rule needs a group": (
        request_under({"rules": [{"name": "own", "groups": ["owners"]}]}), "needs an approver of owners"),
    "resolved alert": (request_after_resolution, "no alert from an authenticated sender"),
    "late delivery": (request_after_late_delivery, "no alert from an authenticated sender"),
    "unauthenticated alert": (request_with_only_alert(is_authenticated=False), "no alert from an authenticated"),
    "dropped alert": (request_with_only_alert(name="Watchdog"), "no alert from an authenticated sender"),
    "alert of another namespace": (request_with_only_alert(namespace="bank"), "fires for shop in prod"),
    "alert of another cluster": (request_with_only_alert(cluster="dev"), "fires for shop in prod"),
    "stale alert": (request_after_renewal_by_a_person, "was sent within the last 1h"),
    "confirmed under another name": (request_with_alertmanager(alertname="Other"), "does not confirm"),
    "confirmed for another namespace": (request_with_alertmanager(exported_namespace="bank"), "does not confirm"),
    "confirmed for another cluster": (request_with_alertmanager(cluster="dev"), "does not confirm"),
    "over the cap": (request_over_the_cap, "cap of 2 in 12h"),
    "overdue review": (request_with_overdue_review, "suspended until another person has reviewed chg-"),
}  # fmt: skip


@pytest.mark.parametrize("condition", MISSING_CONDITIONS)
def test_without_one_condition_nobody_approves_alone(condition: str, night: NightWorld) -> None:
    request_change, expected_reason = MISSING_CONDITIONS[condition]
    change = request_change(night)
    assert change.state == "PROPOSED", change.note
    with pytest.raises(PolicyDenied, match=expected_reason) as refusal:
        night.say("ana", change)
    assert refusal.value.rule == "night-rule"
    assert "night" not in change.card.quorum
    assert night.change_store.get(change.id)[1] == []


@pytest.mark.parametrize(
    ("login", "expected_reason"),
    [
        ({"age": 301}, "a sign-in within the last 5m"),
        ({"age": -61}, "a sign-in within the last 5m"),
        ({"channel": "slack"}, "not decided over slack"),
    ],
)
def test_approving_alone_needs_a_fresh_sign_in_on_an_allowed_channel(
    login: dict[str, Any], expected_reason: str, night: NightWorld
) -> None:
    with pytest.raises(InterlockError, match=expected_reason):
        night.say("ana", night.scale("ana"), **login)


def test_somebody_who_did_not_sign_in_does_not_approve_alone(night: NightWorld) -> None:
    change = night.scale("ana")
    approver = replace(night.decider("ana"), login_at=None)
    with pytest.raises(Unauthenticated, match=r"^the night rule does not apply: it needs a sign-in"):
        night.workflow.submit_decision(approver, change.id, change.digest, "approve", "it is down")


def test_the_cap_is_for_each_person_and_period(night: NightWorld) -> None:
    request_over_the_cap(night)
    assert night.approve_alone("ben").state == "APPROVED"
    night.clock.pass_by(hours=12)
    deliver_alert(night.store, night.clock, build_alert())
    assert night.approve_alone("ana").state == "APPROVED"


@pytest.mark.parametrize(
    ("interfere", "expected_reason"),
    [
        (resolve_alert, "no alert from an authenticated sender"),
        (lambda night: night.clock.pass_by(minutes=31), "was sent within the last 30m"),
        (lambda night: connect_alertmanager(night, namespace="bank"), "does not confirm"),
        (hide_autoscalers, "could not all be checked"),
        (lambda night: night.restart({"oidc:cho": ("oidc:ana",)}), "only for the group on-call"),
    ],
)
def test_the_executor_checks_the_night_rule_again(
    interfere: Callable[[NightWorld], object], expected_reason: str, night: NightWorld
) -> None:
    night.sign_night_rule(alert_within="30m")
    change = night.approve_alone()
    interfere(night)
    assert night.executor.execute_change(change.id) == "REVOKED"
    assert expected_reason in night.change_store.get(change.id)[0].note
    assert night.board.written == []


def test_an_alertmanager_that_does_not_answer_lets_nothing_through_and_ends_nothing(
    night: NightWorld,
) -> None:
    alertmanager = connect_alertmanager(night, cluster="eu-1")
    change = night.approve_alone()
    alertmanager.is_down = True
    with pytest.raises(Unreachable, match="Alertmanager"):
        night.approve_alone()
    with pytest.raises(NoAnswer):
        night.executor.execute_change(change.id)
    alertmanager.is_down = False
    assert night.executor.execute_change(change.id) == "SUCCEEDED"


@pytest.mark.parametrize(
    "changes",
    [
        {
            "freezes": [
                {"name": "stop", "dated": [{"since": "2026-11-23", "until": "2026-11-24", "zone": "UTC"}]}
            ]
        },
        {"caps": [{"name": "stop", "executions_per_hour": 1}]},
    ],
)
def test_freezes_and_caps_hold_back_what_was_approved_alone(
    changes: dict[str, Any], night: NightWorld
) -> None:
    night.executor.execute_change(night.approved("ana", "ben", replicas=5).id)
    night.sign_night_rule(changes)
    with pytest.raises(RetryLater, match="stop"):
        night.executor.execute_change(night.approve_alone().id)


@pytest.mark.parametrize(("is_firing", "state"), [(True, "SUCCEEDED"), (False, "REVOKED")])
def test_a_change_that_waits_for_a_cap_asks_alertmanager_only_when_it_can_start(
    is_firing: bool, state: str, night: NightWorld
) -> None:
    night.executor.execute_change(night.approved("ana", "ben", replicas=5).id)
    night.clock.pass_by(minutes=55)
    night.sign_night_rule({"caps": [{"name": "calm", "executions_per_hour": 1}]})
    deliver_alert(night.store, night.clock, build_alert())
    alertmanager = connect_alertmanager(night)
    change = night.approve_alone()
    alertmanager.is_down = True
    with pytest.raises(RetryLater, match="cap calm"):
        night.executor.execute_change(change.id)
    alertmanager.is_down = False
    if not is_firing:
        alertmanager.label_sets.clear()
    night.clock.pass_by(minutes=6)
    assert night.executor.execute_change(change.id) == state


def test_a_halt_stops_an_approval_under_the_night_rule(night: NightWorld) -> None:
    change = night.scale("ana")
    night.change_store.halt_all_changes("something is odd", actor="oidc:cho")
    with pytest.raises(PolicyDenied, match="halted"):
        night.say("ana", change)


def test_the_mark_of_the_night_rule_cannot_be_added_to_a_stored_decision(night: NightWorld) -> None:
    change = night.approved("ana", "ben")
    _, (signed_decision,) = night.change_store.get(change.id)
    forged_body = json.loads(signed_decision.body) | {"alias": "oidc:ana", "night_alert": ALERT_NAME}
    with night.store.write() as connection:
        connection.execute(update(tables.decision).values(body=json.dumps(forged_body).encode()))
    assert night.executor.execute_change(change.id) == "REVOKED"


def test_an_overdue_review_is_reported_once(night: NightWorld) -> None:
    change = night.approve_alone()
    night.executor.execute_change(change.id)
    event_counts = []
    for hours in (23, 1, 1):
        night.clock.pass_by(hours=hours)
        night.workflow.report_overdue_reviews()
        event_counts.append(len(Outbox(night.store).list_undelivered_events()))
    assert event_counts[0] + 1 == event_counts[1] == event_counts[2]
    assert len(night.audit.of_kind("change.overdue", after=0)) == 1
    overdue_change = night.change_client.get(night.who("cho"), change.id)
    assert "The rule is suspended" in overdue_change.night_approval.format_status()


def test_a_late_review_by_another_approver_ends_the_suspension(night: NightWorld) -> None:
    next_change = request_with_overdue_review(night)
    (unreviewed_change,) = night.change_client.list_unreviewed_changes(night.who("cho"))
    assert night.change_client.list_unreviewed_changes(night.who("eve")) == []

    reviewed_change = night.review_change("cho", unreviewed_change)

    assert reviewed_change.to_json()["night_approval"]["review"]["principal"] == "oidc:cho"
    assert night.change_store.read_history(reviewed_change.id)[-1].event == "review"
    assert len(night.audit.of_kind("change.review", after=0)) == 1
    assert night.change_client.list_unreviewed_changes(night.who("cho")) == []
    assert night.say("ana", next_change).state == "APPROVED"


def test_only_another_signed_in_approver_reviews_once_and_afterwards(night: NightWorld) -> None:
    change = night.approve_alone()
    with pytest.raises(BadInput, match="has not ended"):
        night.review_change("cho", change)
    night.executor.execute_change(change.id)
    with pytest.raises(PolicyDenied, match="their own"):
        night.review_change("ana", change, alias="local:ana")
    with pytest.raises(PolicyDenied, match="may not decide"):
        night.review_change("eve", change)
    with pytest.raises(InterlockError, match="not fresh"):
        night.review_change("cho", change, age=timedelta(hours=2).total_seconds())
    with pytest.raises(BadInput, match="needs no review"):
        night.review_change("cho", night.scale("ana"))
    night.review_change("cho", change)
    with pytest.raises(BadInput, match="reviewed already"):
        night.review_change("dan", change)


def test_whoever_may_not_read_a_change_cannot_review_it(night: NightWorld) -> None:
    read_ban = '@id("no-shop") forbid (principal == Interlock::Person::"oidc:cho", action == Interlock::Action::"read", resource) when { context.namespace == "shop" };'
    night.sign_night_rule(rules=RULES + read_ban)
    change = night.approve_alone()
    night.executor.execute_change(change.id)
    with pytest.raises(PolicyDenied, match="no-shop"):
        night.review_change("cho", change)
    assert not night.review_change("dan", change).awaits_review


class RendezvousSigner(Signer):
    """Lets two transactions go on only when both have counted the earlier uses."""

    barrier = threading.Barrier(2, timeout=60)

    def sign_decision(self, decision: Decision) -> SignedDecision:
        self.barrier.wait()
        return super().sign_decision(decision)


def test_two_replicas_cannot_pass_the_cap_together(postgres_url: str, tmp_path: Path) -> None:
    night = build_night_world(open_store(postgres_url), tmp_path)
    night.approve_alone()
    signer = RendezvousSigner(load_or_create_signing_key(tmp_path / "approvals.key"))

    def approve_on_own_replica(change: Change) -> str:
        workflow = ApprovalWorkflow(
            night.change_store, night.change_client, night.rules, night, signer, night.redactor
        )
        try:
            return workflow.submit_decision(
                night.decider("ana"), change.id, change.digest, "approve", "down"
            ).state
        except PolicyDenied as refusal:
            return refusal.rule

    changes = [night.scale("ana", 5), night.scale("ana", 6)]
    with ThreadPoolExecutor(2) as pool:
        outcomes = sorted(pool.map(approve_on_own_replica, changes))
    assert outcomes == ["APPROVED", "night-rule"]
    assert sorted(map(night.state, changes)) == ["APPROVED", "PROPOSED"]
    assert night.audit.verify().intact
    night.store.close()


def open_store_as_role(url: str, role: str) -> Store:
    return Store(create_engine(url, connect_args={"options": f"-c role={role}"}))


def test_the_chat_side_can_neither_review_nor_reset_the_cap(
    postgres_url: str, repo_root: Path, tmp_path: Path
) -> None:
    owner_store = open_store(postgres_url)
    with owner_store.engine.begin() as connection:
        connection.exec_driver_sql((repo_root / "deploy/postgres-roles.sql").read_text().replace("%", "%%"))
    chat_store = open_store_as_role(postgres_url, "interlock_chat")
    night = NightWorld(open_store_as_role(postgres_url, "interlock_approvals"), tmp_path)
    night.board.workload()
    night.sign_night_rule()
    deliver_alert(chat_store, night.clock, build_alert())
    change = night.approve_alone()
    assert night.executor.execute_change(change.id) == "SUCCEEDED"
    for statement in (
        update(tables.night_approval).values(review={"principal": "oidc:cho"}),
        delete(tables.night_approval),
        insert(tables.night_approval).values(change="x", principal="", alias="", at="", review_due_at=""),
    ):
        with (
            chat_store.engine.begin() as connection,
            pytest.raises(ProgrammingError, match="permission denied"),
        ):
            connection.execute(statement)
    assert not night.review_change("cho", change).awaits_review
    for store in (owner_store, chat_store, night.store):
        store.close()


@pytest.mark.parametrize(
    ("alias_ids", "co_requester_ids", "is_offered"),
    [
        (["slack:T9/PRESSED"], [], True),
        ([], ["slack:T9/WROTE"], True),
        (["slack:T9/PRESSED"], ["slack:T9/STRANGER"], False),
        (["slack:T1/BEN"], [], False),
    ],
)
def test_an_unlisted_id_of_the_requester_is_not_another_person(
    alias_ids: list[str], co_requester_ids: list[str], is_offered: bool, night: NightWorld
) -> None:
    threads = ThreadStore(night.store, night.clock)
    threads.record_speaker("talk", ["slack:T9/STRANGER"])
    night.clock.pass_by(seconds=1)
    threads.record_speaker("talk", ["oidc:ana", "slack:T9/WROTE"])
    change = night.scale("ana", conversation="talk", alias_ids=alias_ids, co_requester_ids=co_requester_ids)
    assert change.card.need.get("night_rule", False) is is_offered
    if is_offered:
        night.say("ana", change)
        assert night.executor.execute_change(change.id) == "SUCCEEDED"


def test_a_use_counts_against_the_cap_after_its_review_but_not_against_itself(night):
    night.sign_night_rule(max_uses=1, review_within="1m")
    change = night.approve_alone()
    assert night.executor.execute_change(change.id) == "SUCCEEDED"
    night.review_change("cho", change)
    night.clock.pass_by(minutes=2)
    with pytest.raises(PolicyDenied, match="cap of 1"):
        night.approve_alone(replicas=5)


def test_an_alert_that_ends_during_the_dry_run_stops_the_change(night):
    def resolve_during_dry_run(point):
        if point == "dry run":
            resolve_alert(night)

    change = night.approve_alone()
    night.board.reached = resolve_during_dry_run
    assert night.executor.execute_change(change.id) == "REVOKED"


def test_after_its_alert_a_change_may_resume_but_gets_no_dry_run_to_start(night):
    row, decisions = night.change_store.get(night.approve_alone().id)
    former_approval = decision("oidc:eve", change=row.id, digest=row.digest)
    decisions.insert(0, night.signer.sign_decision(former_approval))
    resolve_alert(night)
    cluster_calls = []
    night.board.reached = cluster_calls.append
    validator = PreflightValidator(night.change_store, night.rules, night.signer, night)
    validator.validate_for_resume(row, decisions)
    with pytest.raises(ProposalInvalid, match="no alert"):
        validator.validate_for_execution(row, decisions)
    assert cluster_calls == []


def test_alertmanager_is_not_asked_if_no_alert_was_delivered(night):
    connect_alertmanager(night).is_down = True
    resolve_alert(night)
    assert NightGate(night.change_store, night).list_firing_alerts(PROPOSAL) == []


def require_valid_night_decision(night, signin_alias="", own_aliases=()):
    proposal = replace(
        PROPOSAL,
        args={**WEB, "replicas": 2},
        requesters=("oidc:ana", *own_aliases),
        own_aliases=own_aliases,
        night_effect="harmless",
    )
    night_decision = decision("oidc:ana", alias=signin_alias, night_alert=ALERT_NAME)
    gate = NightGate(night.change_store, night)
    gate.require_valid_decision(proposal, night_decision, night.rules(), reads_alerts=False)


def test_a_decision_belongs_to_whoever_has_its_sign_in_now(night):
    require_valid_night_decision(night)
    with pytest.raises(ProposalInvalid, match="another person"):
        require_valid_night_decision(night, signin_alias="local:ben")


def test_a_listed_person_does_not_pass_for_an_alias_of_the_requester(night):
    with pytest.raises(ProposalInvalid, match="another person"):
        require_valid_night_decision(night, own_aliases=("oidc:ben",))


def test_a_decision_ends_when_the_night_rule_is_removed(night):
    activate_signed_bundle(night, {})
    with pytest.raises(ProposalInvalid, match="no night rule"):
        require_valid_night_decision(night)


def test_a_return_rests_on_the_night_rule_and_needs_no_firing_alert(night: NightWorld) -> None:
    change = night.say("ana", night.request_action("scale", **WEB, replicas=4, until="1h"))
    night.executor.execute_change(change.id)
    resolve_alert(night)
    attempt = night.request_action("end-change", change=change.id)
    night.executor.execute_change(attempt.id)
    assert night.board.get("deployments.apps", "web", "shop").get_int("spec", "replicas") == 3
