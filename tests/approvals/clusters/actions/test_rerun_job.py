"""A finished Job runs again unchanged, once that is enabled."""

from contextlib import closing
from dataclasses import replace

import pytest

from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.permits import RERUN_ANNOTATION, require_stamped_cronjob_job
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION, normalize_object
from interlock.core.store import open_default_sqlite_store
from tests.approvals.tasks.gate import build_step
from tests.support.acting.cases import job as create_finished_job
from tests.support.database.migrated import migrated
from tests.support.gate.action_cases import FurnishedGate

RERUN = build_step("rerun-job", name="failed")


@pytest.fixture
def gate(tmp_path):
    with closing(open_default_sqlite_store(migrated(tmp_path))) as store:
        yield FurnishedGate(store, tmp_path)


def edit_job(gate, patch):
    gate.board.edit("jobs.batch", "shop", "failed", patch)


def build_pod_patch(**fields):
    return {"spec": {"template": {"spec": fields}}}


def set_condition(name):
    return {"status": {"conditions": [{"type": name, "status": "True"}]}}


def test_a_failed_job_runs_again_with_its_spec_and_without_the_marks_of_its_deployer(gate):
    labels = {"kueue.x-k8s.io/queue-name": "gpu", "app.kubernetes.io/name": "train"}
    annotations = {"argocd.argoproj.io/tracking-id": "shop:batch/Job:shop/failed"}
    edit_job(
        gate,
        {
            "metadata": {
                "labels": {**labels, "app.kubernetes.io/instance": "shop"},
                "annotations": annotations,
            }
        },
    )
    change = gate.approve_change(gate.request_action(RERUN))
    assert (change.card.risk, gate.executor.execute_change(change.id)) == ("medium", "SUCCEEDED")
    new_job = gate.board.objects["jobs.batch", "shop", f"failed-{change.digest[:10]}"]
    assert new_job["spec"] == gate.board.objects["jobs.batch", "shop", "failed"]["spec"]
    assert new_job["metadata"]["labels"] == labels
    assert set(new_job["metadata"]["annotations"]) == {RERUN_ANNOTATION, PROPOSAL_ANNOTATION}


@pytest.mark.parametrize(
    ("patch", "warning"),
    [
        (set_condition("Complete"), "succeeded"),
        (build_pod_patch(hostPID=True), "the node's processes"),
        (
            build_pod_patch(
                initContainers=[
                    {"name": "i", "securityContext": {"capabilities": {"add": ["NET_BIND_SERVICE"]}}}
                ]
            ),
            "the Job has the capability NET_BIND_SERVICE",
        ),
        (build_pod_patch(volumes=[{"name": "root", "hostPath": {"path": "/"}}]), "the node's path /"),
        (
            build_pod_patch(initContainers=[{"name": "i", "securityContext": {"privileged": True}}]),
            "privileged",
        ),
    ],
)
def test_a_job_that_succeeded_or_has_access_to_its_node_is_high_risk(gate, patch, warning):
    edit_job(gate, patch)
    card = gate.request_action(RERUN).card
    assert card.risk == "high"
    assert warning in " ".join(card.warnings)


@pytest.mark.parametrize(
    ("patch", "reason"),
    [
        (set_condition("Suspended"), "has not ended"),
        ({"metadata": {"labels": {"interlock.io/task": "reindex"}}}, "belongs to a task"),
        (build_pod_patch(serviceAccountName="interlock-task-reindex"), "belongs to a task"),
        ({"metadata": {"labels": {"app.kubernetes.io/name": "interlock"}}}, "Interlock's own"),
        ({"metadata": {"annotations": {"helm.sh/hook": "pre-upgrade"}}}, "hook of Helm"),
        ({"metadata": {"annotations": {"argocd.argoproj.io/hook": "PreSync"}}}, "hook of Argo CD"),
    ],
)
def test_a_running_job_a_tasks_job_and_a_hook_are_refused(gate, patch, reason):
    edit_job(gate, patch)
    change = gate.request_action(RERUN)
    assert change.state == "DENIED"
    assert reason in change.note


@pytest.mark.parametrize(
    ("edits", "setting"),
    [({}, "rerun_jobs"), ({"rerun_jobs": True, "protected_namespaces": ["shop"]}, "protected_namespaces")],
)
def test_a_refusal_by_the_settings_names_the_setting(gate, edits, setting):
    gate.settings = ApprovalsSettings.model_validate({"edits": edits})
    change = gate.request_action(RERUN)
    assert change.state == "DENIED"
    assert f"approvals.edits.{setting}" in change.note


def test_the_mutator_sends_no_rerun_until_it_is_enabled():
    metadata = {
        "annotations": {RERUN_ANNOTATION: "a", PROPOSAL_ANNOTATION: "b"},
        "ownerReferences": [{"kind": "CronJob"}],
    }
    require_stamped_cronjob_job({"kind": "Job", "metadata": metadata}, EditSettings(rerun_jobs=True))
    with pytest.raises(NotSent, match="rerun_jobs"):
        require_stamped_cronjob_job({"kind": "Job", "metadata": metadata})


@pytest.mark.parametrize("step", [RERUN, build_step("cronjob-run", name="suspended")])
def test_the_card_shows_that_the_cronjob_is_suspended(gate, step):
    edit_job(
        gate,
        {"metadata": {"ownerReferences": [{"kind": "CronJob", "name": "suspended", "controller": True}]}},
    )
    assert (
        "the CronJob suspended is suspended, and this runs it anyway"
        in gate.request_action(step).card.warnings
    )


def test_a_real_server_runs_the_copy_under_the_usual_role(stage):
    args = create_finished_job(stage).args
    edits = EditSettings(rerun_jobs=True)
    with (
        closing(HttpMutator(stage.endpoint, edits=edits)) as mutator,
        closing(ClusterPreviewer(stage.endpoint, edits=edits)) as previewer,
    ):
        stage = replace(stage, edits=edits, mutator=mutator, previewer=previewer)
        preview = stage.preview("rerun-job", args)
        assert stage.preview("rerun-job", args).diff.digest == preview.diff.digest
        result = stage.apply("rerun-job", args, preview)
        assert stage.verdict("rerun-job", args, result).state == "verified"
    new_job = stage.object("jobs.batch", f"once-{result.intent.digest[:10]}")
    assert normalize_object(new_job)["spec"] == normalize_object(stage.object("jobs.batch", "once"))["spec"]
