"""A finished Job runs again unchanged, once that is enabled."""

from contextlib import closing
from dataclasses import replace

import pytest

from interlock.approvals.clusters.job_copies import copy_job_metadata, copy_job_spec, list_admitted_placements
from interlock.approvals.contract.errors import NotSent
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.permits import RERUN_ANNOTATION, require_stamped_cronjob_job
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.object_diff import PROPOSAL_ANNOTATION, normalize_object
from interlock.core.clusters.objects import KubeObject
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


def rerun_job(gate, name, condition):
    """Rerun a Job, give the copy this condition, and return its name."""
    change = gate.approve_change(gate.request_action(build_step("rerun-job", name=name)))
    assert gate.executor.execute_change(change.id) == "SUCCEEDED"
    copy_name = f"{name}-{change.digest[:10]}"
    gate.board.edit("jobs.batch", "shop", copy_name, set_condition(condition))
    gate.clock.pass_by(hours=25)
    return copy_name


@pytest.mark.parametrize(
    ("condition", "risk"), [("Failed", "medium"), ("Complete", "high"), ("Ready", "high")]
)
def test_a_rerun_is_high_risk_unless_the_earlier_reruns_failed(gate, condition, risk):
    rerun_job(gate, "failed", condition)
    assert gate.request_action(RERUN).card.risk == risk


def test_a_rerun_of_any_failed_run_knows_the_one_that_succeeded(gate):
    failed_copy = rerun_job(gate, "failed", "Failed")
    complete_copy = rerun_job(gate, failed_copy, "Complete")
    for name in ("failed", failed_copy):
        card = gate.request_action(build_step("rerun-job", name=name)).card
        assert card.risk == "high"
        assert any(complete_copy in warning for warning in card.warnings)


def test_a_deleted_rerun_may_have_succeeded(gate):
    del gate.board.objects["jobs.batch", "shop", rerun_job(gate, "failed", "Complete")]
    assert gate.request_action(RERUN).card.risk == "high"


def test_the_reruns_of_an_earlier_job_of_that_name_do_not_count(gate):
    copy_name = rerun_job(gate, "failed", "Complete")
    gate.board.edit(
        "jobs.batch", "shop", copy_name, {"metadata": {"creationTimestamp": "2020-01-01T00:00:00Z"}}
    )
    edit_job(gate, {"metadata": {"creationTimestamp": f"{gate.clock.now():%Y-%m-%dT%H:%M:%SZ}"}})
    assert gate.request_action(RERUN).card.risk == "medium"


def test_a_part_of_a_job_set_is_refused(gate):
    edit_job(
        gate, {"metadata": {"ownerReferences": [{"kind": "JobSet", "name": "train", "controller": True}]}}
    )
    assert "JobSet train" in gate.request_action(RERUN).note


def test_a_suspended_copy_is_not_called_running(gate):
    gate.board.landed = lambda key: gate.board.objects[key]["spec"].update(suspend=True)
    change = gate.approve_change(gate.request_action(RERUN))
    gate.executor.execute_change(change.id)
    assert "is suspended" in gate.change_client.get_redacted_change(change.id).outcome.evidence


def test_a_copy_lacks_what_a_queue_added_to_its_pods():
    def build_record(manager, label, pod_fields):
        template_fields = {"f:metadata": {"f:labels": {f"f:{label}": {}}}, "f:spec": pod_fields}
        return {"manager": manager, "fieldsV1": {"f:spec": {"f:template": template_fields}}}

    own_fields = {"f:containers": {}, "f:schedulingGates": {'k:{"name":"own"}': {}}}
    added_fields = {"f:nodeSelector": {}, "f:schedulingGates": {'k:{"name":"topology"}': {}}}
    records = [build_record("pipeline", "team", own_fields), build_record("kueue", "podset", added_fields)]
    pod = {"nodeSelector": {"pool": "spot"}, "schedulingGates": [{"name": "own"}, {"name": "topology"}]}
    template = {"metadata": {"labels": {"team": "ml", "podset": "main"}}, "spec": pod}
    job = KubeObject({"metadata": {"managedFields": records}, "spec": {"template": template}})
    assert copy_job_spec(job)["template"] == {
        "metadata": {"labels": {"team": "ml"}},
        "spec": {"nodeSelector": {"pool": "spot"}, "schedulingGates": [{"name": "own"}]},
    }
    assert list_admitted_placements(job) == ["nodeSelector"]


def test_on_a_real_server_a_copy_keeps_a_persons_label_and_lacks_a_controllers(stage):
    path = f"/apis/batch/v1/namespaces/{stage.namespace}/jobs"
    pod = {"restartPolicy": "Never", "containers": [{"name": "app", "image": "app:1"}]}
    job = {"metadata": {"name": "train", "labels": {"team": "ml"}}, "spec": {"template": {"spec": pod}}}
    stage.cluster.request("POST", f"{path}?fieldManager=pipeline", job)
    for manager, label in (("kubectl-label", "queue"), ("scheduler", "admitted")):
        status, _ = stage.cluster.request(
            "PATCH",
            f"{path}/train?fieldManager={manager}",
            {"metadata": {"labels": {label: "yes"}}},
            content_type="application/merge-patch+json",
        )
        assert status == 200
    labelled_job = stage.reads.get("jobs.batch", "train", stage.namespace)
    assert copy_job_metadata(labelled_job, "labels") == {"team": "ml", "queue": "yes"}
