"""The gate binds a Helm rollback to a time, and warns about direct edits of what Helm manages."""

from __future__ import annotations

import pytest

from interlock.agent.changes.offers.action_list import describe_enabled_actions
from interlock.approvals.contract.model import Target
from interlock.approvals.record.request_phrases import describe_change_request
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.manifests import build_task_manifests
from interlock.core.clock import format_time
from interlock.core.clusters.relations import ManagedBy
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import JsonView
from interlock.core.identity.display_names import DisplayNames
from interlock.surfaces.change_summary import format_request_lines
from tests.approvals.tasks.gate import IMAGE, SETTINGS, build_scale_step, build_step
from tests.support.stuck_pods import STATEFUL_SET, StatefulSetController

HELM_SETTINGS = ApprovalsSettings.model_validate(
    SETTINGS | {"task_image": IMAGE, "tasks": {"rollback": {"uses": "helm-rollback", "namespace": "shop"}}}
)
HELM_METADATA = {
    "labels": {"app.kubernetes.io/managed-by": "Helm"},
    "annotations": {"meta.helm.sh/release-name": "store", "meta.helm.sh/release-namespace": "shop"},
}


@pytest.fixture
def helm_gate(gate):
    gate.settings = HELM_SETTINGS
    gate.board.put("serviceaccounts", "shop", "interlock-task-rollback")
    gate.board.edit("deployments.apps", "shop", "web", {"metadata": HELM_METADATA})
    gate.around.owned["web"] = ManagedBy("helm", "shop/store", "its annotation", reverts=False)
    return gate


def request_rollback(gate, release="store", **args):
    return gate.request_action(
        build_step("run-task", task="rollback", parameters={"release": release}, **args)
    )


@pytest.mark.parametrize("seen_at", ["", "2999-01-01T00:00:00Z", "2001-01-01T00:00:00Z"])
def test_the_job_is_bound_to_a_time_that_is_not_after_the_request(helm_gate, seen_at):
    expected_time = seen_at if seen_at.startswith("2001") else format_time(helm_gate.clock.now())
    change = request_rollback(helm_gate, seen_at=seen_at)
    assert change.card.need["quorum"] == 2
    for fact in ("not previewed: the revisions", "the release has Deployment web", expected_time):
        assert fact in change.card.render_text()
    helm_gate.board.job_log = 'interlock-undo: {"from_revision": "3", "to_revision": "2"}'
    helm_gate.clock.pass_by(seconds=60)
    change = helm_gate.run_change(change)
    [job] = helm_gate.board.list_objects("jobs.batch").objects
    [container] = job.get_children("spec", "template", "spec", "containers")
    assert {"name": "PARAM_SEEN_AT", "value": expected_time} in container.get_value("env")
    undo_text = helm_gate.request_undo(change).card.render_text()
    assert format_time(helm_gate.clock.now()) in undo_text
    assert expected_time not in undo_text


def test_a_release_of_flux_and_an_unknown_release_are_refused(helm_gate):
    assert "no workload in shop belongs to a Helm release web" in request_rollback(helm_gate, "web").note
    flux_metadata = {"labels": {"helm.toolkit.fluxcd.io/name": "store"}}
    helm_gate.board.edit("deployments.apps", "shop", "web", {"metadata": flux_metadata})
    change = request_rollback(helm_gate)
    assert change.state == "DENIED"
    assert "flux" in change.note.lower()


def test_the_model_learns_of_the_task_only_where_it_is_installed():
    assert "helm rollback" in describe_enabled_actions(HELM_SETTINGS)
    assert "helm" not in describe_enabled_actions(ApprovalsSettings.model_validate(SETTINGS))


def test_the_account_gets_no_right_beyond_its_namespace():
    tasks = HELM_SETTINGS.task_catalogue.load_all_tasks()
    manifests = list(map(JsonView, build_task_manifests(tasks, namespace="ops", account="approvals")))
    rules = [rule for manifest in manifests for rule in manifest.get_children("rules")]
    grants = {word for rule in rules for words in rule.raw.values() for word in words}
    assert grants.isdisjoint({"*", "rbac.authorization.k8s.io", "bind", "escalate", "impersonate"})
    assert not [manifest for manifest in manifests if manifest.get_text("kind").startswith("ClusterRole")]
    with pytest.raises(BadInput, match="Interlock's own Secrets"):
        build_task_manifests(tasks, namespace="shop", account="approvals")


@pytest.mark.parametrize(
    ("operation", "effect"), [("Apply", "fails with a conflict"), ("Update", "can undo this change, unless")]
)
def test_a_direct_change_says_what_the_next_upgrade_does(helm_gate, operation, effect):
    metadata = {"managedFields": [{"manager": "helm", "operation": operation}]}
    helm_gate.board.edit("deployments.apps", "shop", "web", {"metadata": metadata})
    card_text = helm_gate.request_action(build_scale_step(5)).card.render_text()
    assert f"the next `helm upgrade` of store {effect}" in card_text
    assert ("--force-conflicts" in card_text) == (operation == "Apply")
    assert "the task rollback with release store" in card_text


def test_a_restart_gets_no_warning_because_an_upgrade_keeps_it(helm_gate):
    change = helm_gate.request_action(build_step("rollout-restart", kind="Deployment", name="web"))
    assert "helm upgrade" not in change.card.render_text()


def test_the_pod_cap_counts_the_pods_of_the_release(helm_gate):
    StatefulSetController(helm_gate.board)
    helm_gate.board.edit(*STATEFUL_SET, {"metadata": HELM_METADATA})
    assert "shop/db-0" in request_rollback(helm_gate).card.radius[0]
    helm_gate.changes(caps=[{"name": "small", "pods": 0}])
    change = request_rollback(helm_gate)
    assert change.state == "DENIED"
    assert "cap small" in change.note


@pytest.mark.parametrize(
    ("parameters", "revision"), [({}, "its previous revision"), ({"to_revision": 4}, "revision 4")]
)
def test_the_card_and_the_button_say_which_release_goes_back(helm_gate, parameters, revision):
    tasks = {"helm-rollback-shop": {"uses": "helm-rollback", "namespace": "shop"}}
    helm_gate.settings = ApprovalsSettings.model_validate(SETTINGS | {"task_image": IMAGE, "tasks": tasks})
    helm_gate.board.put("serviceaccounts", "shop", "interlock-task-helm-rollback-shop")
    step = build_step("run-task", task="helm-rollback-shop", parameters={"release": "store", **parameters})
    phrase = f"roll the Helm release store back to {revision}"
    for change in (helm_gate.request_action(step), helm_gate.request_steps(step, build_scale_step(5))):
        headline, *lines = format_request_lines(change, DisplayNames())
        assert f" asks to {phrase}" in headline
        assert "from_revision" not in headline
        assert describe_change_request(change.action, change.args).startswith(phrase)
        assert not [line for line in lines if "(not set)" in line or "Run `helm rollback`" in line]
    other_args = {"task": "notify", "parameters": {"release": "store"}}
    assert describe_change_request("run-task", other_args) == "run notify (release store)"


def test_a_rollback_signs_the_workloads_of_its_release_for_locking(helm_gate):
    row, _ = helm_gate.change_store.get(request_rollback(helm_gate).id)
    assert row.load_proposal().other_targets == (Target("prod", "deployments.apps", "shop", "web"),)
