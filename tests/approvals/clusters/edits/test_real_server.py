"""Edits on a real API server, under the generated role. `lab-edits` tries the admission policy."""

import json
from contextlib import closing
from dataclasses import replace

import pytest

from interlock.approvals.clusters.edits.manifests import (
    build_edit_manifests,
)
from interlock.approvals.clusters.field_merge import merge_fields
from interlock.approvals.gate.execution.mutator import HttpMutator
from interlock.approvals.gate.previewer import ClusterPreviewer
from interlock.approvals.gate.rules.effective_policy import ActionScope
from interlock.approvals.gate.rules.routine import describe_routine_change
from interlock.approvals.registry import find_action
from tests.approvals.clusters.edits.shop import (
    ALL_VERBS,
    build_app_fields,
    build_settings,
)
from tests.support.acting.stage import template, workload

KINDS = {
    "deployments.apps": {"fields": ["spec.template", "spec.strategy"]},
    "services": ALL_VERBS,
    "configmaps": ALL_VERBS,
    "jobs.batch": {"verbs": ["delete"]},
    "cronjobs.batch": {},
}


@pytest.fixture
def edit_stage(stage):
    edits = build_settings(kinds=KINDS)
    manifests = build_edit_manifests(edits, stage.namespace, "interlock", name=f"edits-{stage.namespace}")
    stage.cluster.apply([manifest for manifest in manifests if manifest["kind"].startswith("ClusterRole")])
    workload(stage, replicas=0)
    with (
        closing(HttpMutator(stage.endpoint, edits=edits)) as mutator,
        closing(ClusterPreviewer(stage.endpoint, edits=edits)) as previewer,
    ):
        yield replace(stage, edits=edits, mutator=mutator, previewer=previewer)


def run_edit(stage, action, args):
    preview = stage.preview(action, args)
    assert stage.preview(action, args).diff.digest == preview.diff.digest
    result = stage.apply(action, args, preview)
    status = stage.verdict(action, args, result)
    assert status.state == "verified", stage.said(status)
    return result.intent.inverse


def test_a_workload_is_edited_and_the_edit_is_undone(edit_stage):
    old_spec = edit_stage.object("deployments.apps", "web")["spec"]
    fields = build_app_fields(
        env=[{"name": "POOL", "value": 9}],
        resources={"limits": {"cpu": 0.5}},
        readinessProbe={"httpGet": {"port": 80}},
    )
    fields["spec"]["strategy"] = {"type": "Recreate", "rollingUpdate": None}
    undo = run_edit(
        edit_stage, "patch-object", edit_stage.named(kind="Deployment", name="web", fields=fields)
    )
    run_edit(edit_stage, undo.action, undo.args)
    assert edit_stage.object("deployments.apps", "web")["spec"] == old_spec


def test_objects_are_created_patched_deleted_and_brought_back(edit_stage):
    service = {"spec": {"type": "NodePort", "selector": {"app": "web"}, "ports": [{"port": 80}]}}
    for kind, fields in (("Service", service), ("ConfigMap", {"data": {"MODE": "slow"}})):
        deletion = run_edit(
            edit_stage, "create-object", edit_stage.named(kind=kind, name="web", fields=fields)
        )
        creation = run_edit(edit_stage, deletion.action, deletion.args)
        run_edit(edit_stage, creation.action, creation.args)
        run_edit(
            edit_stage,
            "patch-object",
            edit_stage.named(kind=kind, name="web", fields={"metadata": {"labels": {"a": "b"}}}),
        )
    job_spec = {"template": merge_fields(template(), {"spec": {"restartPolicy": "Never"}})}
    edit_stage.cluster.apply(
        {
            "apiVersion": "batch/v1",
            "kind": "Job",
            "metadata": {"name": "flood", "namespace": edit_stage.namespace},
            "spec": job_spec,
        }
    )
    assert run_edit(edit_stage, "delete-object", edit_stage.named(kind="Job", name="flood")).action is None


def run_kubectl(stage, *arguments, stdin=None):
    stage.cluster.kubectl(f"--namespace={stage.namespace}", *arguments, stdin=stdin, check=True)


def describe_patch(stage, kind, fields):
    raw_args = stage.named(kind=kind, name="web", fields=fields)
    preview = stage.preview("patch-object", raw_args)
    scope = ActionScope("patch-object", "medium", "", stage.namespace).apply_assessment(preview.assessment)
    return describe_routine_change(
        find_action("patch-object").parse_args(raw_args), preview, scope, stage.context
    )


def test_what_kubectl_overwrote_or_removed_after_an_apply_is_an_earlier_value(edit_stage):
    service = {"spec": {"selector": {"app": "web"}, "ports": [{"port": 80, "targetPort": 8080}]}}
    for kind, fields, fault in (
        ("Service", service, {"spec": {"ports": [{"port": 80, "targetPort": 8081}]}}),
        ("ConfigMap", {"data": {"MODE": "slow", "POOL": "2"}}, {"data": {"POOL": None}}),
    ):
        manifest = {"apiVersion": "v1", "kind": kind, "metadata": {"name": "web"}, **fields}
        run_kubectl(edit_stage, "apply", "--filename=-", stdin=json.dumps(manifest))
        run_kubectl(edit_stage, "patch", kind, "web", f"--patch={json.dumps(fault)}")
        assert describe_patch(edit_stage, kind, fields).endswith("which were last applied")


def test_the_variable_of_a_completed_job_is_an_earlier_value(edit_stage):
    pod_template = merge_fields(template(), {"spec": {"restartPolicy": "Never"}})
    old_fields = build_app_fields(env=[{"name": "POOL", "value": "9"}])
    # The Job starts no pod, so only the test completes it.
    old_template = merge_fields({"spec": {"template": pod_template, "parallelism": 0}}, old_fields)
    faulty_template = merge_fields(old_template, build_app_fields(env=[{"name": "POOL", "value": "0"}]))
    spec = {"schedule": "0 0 1 1 *", "jobTemplate": faulty_template}
    metadata = {"name": "web", "namespace": edit_stage.namespace}
    cron_job_type = {"apiVersion": "batch/v1beta1", "kind": "CronJob"}
    (cron_job,) = edit_stage.cluster.apply({**cron_job_type, "metadata": metadata, "spec": spec})
    metadata["ownerReferences"] = [{**cron_job_type, "name": "web", "uid": cron_job["metadata"]["uid"]}]
    job_spec = old_template["spec"]
    (job,) = edit_stage.cluster.apply(
        {"apiVersion": "batch/v1", "kind": "Job", "metadata": metadata, "spec": job_spec}
    )
    fields = {"spec": {"jobTemplate": old_fields}}
    assert not describe_patch(edit_stage, "CronJob", fields)
    conditions = [{"type": "Complete", "status": "True"}]
    status = {"completionTime": job["metadata"]["creationTimestamp"], "conditions": conditions}
    edit_stage.cluster.patch_status("batch/v1", "Job", edit_stage.namespace, "web", status)
    assert describe_patch(edit_stage, "CronJob", fields).endswith("with which a Job completed")
