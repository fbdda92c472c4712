"""The Job that a rerun creates, and what the rerun is bound to."""

from dataclasses import replace

import pytest

from interlock.approvals.clusters.actions.rerun_job import ACTIONS
from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import Assessment
from interlock.approvals.contract.writes import Create
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.permits import RERUN_ANNOTATION
from interlock.core.errors import BadInput, PolicyDenied
from tests.support.gate.board import Board

[ACTION] = ACTIONS
ARGS = ACTION.parse_args({"cluster": "prod", "namespace": "shop", "name": "train"})
POD = {"spec": {"containers": [{"name": "app"}]}}
SELECTOR = {"matchLabels": {"controller-uid": "1", "a": "b"}}
SPEC = {"selector": SELECTOR, "template": POD | {"metadata": {"labels": {"controller-uid": "1", "a": "b"}}}}


def build_context(condition="Failed", spec=SPEC, **metadata):
    board, status = Board(), {"conditions": [{"type": condition, "status": "True"}]}
    board.put(
        "jobs.batch",
        "shop",
        "train",
        apiVersion="batch/v1",
        kind="Job",
        metadata=metadata,
        spec=spec,
        status=status,
    )
    board.put(
        "cronjobs.batch",
        "shop",
        "nightly",
        apiVersion="batch/v1",
        spec={"suspend": True},
        metadata={"uid": "7"},
    )
    return ActionContext(None, None, board, edits=EditSettings(rerun_jobs=True))


def read_state(*arguments, **fields):
    return ACTION.read_current_state(ARGS, build_context(*arguments, **fields))


def test_the_copy_has_neither_the_derived_selector_nor_a_deployers_marks():
    labels = {f"app.kubernetes.io/{name}": "a" for name in ("name", "component", "part-of", "version")}
    observed = read_state(
        labels=labels | {"app.kubernetes.io/instance": "a"},
        annotations={"meta.helm.sh/release-name": "a", "b": "c"},
    )
    spec = {"template": POD | {"metadata": {"labels": {"a": "b"}}}}
    metadata = {"namespace": "shop", "labels": labels, "annotations": {"b": "c", RERUN_ANNOTATION: "train"}}
    body = {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": spec}
    assert ACTION.write(ARGS, observed) == Create("jobs.batch", "shop", "train", body)
    assert observed.fields == {"spec": spec, "its result": False, "its CronJob's spec.suspend": False}
    manual_spec = SPEC | {"manualSelector": True}
    assert ACTION.write(ARGS, read_state(spec=manual_spec)).body["spec"] == manual_spec
    assert (ACTION.name, ACTION.title, ACTION.risks) == (
        "rerun-job",
        "Run a finished Job again",
        ("medium", "high"),
    )
    assert ACTION.can_be_gitops_managed is False


@pytest.mark.parametrize(
    ("kind", "name"), [("CronJob", "nightly"), ("CronJob", "gone"), ("Workflow", "nightly")]
)
def test_only_an_existing_cronjob_owns_the_copy(kind, name):
    owner = {"apiVersion": "batch/v1", "kind": kind, "name": name, "uid": "7", "controller": True}
    observed, is_owned = read_state(ownerReferences=[owner]), (kind, name) == ("CronJob", "nightly")
    assert ACTION.write(ARGS, observed).body["metadata"].get("ownerReferences", []) == [owner] * is_owned
    assert observed.fields["its CronJob's spec.suspend"] is is_owned
    assert len(ACTION.warnings(ARGS, observed)) == (name != "gone")


def test_the_first_reason_for_high_risk_is_that_the_job_succeeded():
    assert ACTION.assess_preview(ARGS, read_state(), None, build_context()) == Assessment("medium")
    observed = read_state("Complete", {"template": {"spec": {"hostPID": True}}})
    assessment = ACTION.assess_preview(ARGS, observed, None, build_context("Complete"))
    assert (assessment.risk, len(assessment.reasons), observed.fields["its result"]) == ("high", 2, True)
    assert assessment.reasons[0] == "the Job succeeded, so its work is done twice"


@pytest.mark.parametrize(
    ("fields", "message"),
    [
        ({"labels": {"interlock.io/task": "a"}}, "belongs to a task"),
        ({"spec": {"template": {"spec": {"serviceAccountName": "interlock-task-a"}}}}, "belongs to a task"),
        ({"labels": {"app.kubernetes.io/name": "interlock"}}, "Interlock's own"),
        ({"annotations": {"helm.sh/hook": "a"}}, "hook of Helm"),
        ({"annotations": {"argocd.argoproj.io/hook": "a"}}, "hook of Argo CD"),
    ],
)
def test_what_another_tool_runs_is_not_rerun(fields, message):
    with pytest.raises(PolicyDenied, match=message):
        read_state(**fields)


def test_a_rerun_needs_its_setting_an_open_namespace_and_an_ended_job():
    for edits in (EditSettings(), EditSettings(rerun_jobs=True, protected_namespaces=("shop",))):
        with pytest.raises(PolicyDenied):
            ACTION.read_current_state(ARGS, replace(build_context(), edits=edits))
    with pytest.raises(BadInput, match="has not ended"):
        read_state("Suspended")
