"""Jobs, autoscalers, network objects and listed custom resources have versions, and none can be restored."""

import json
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from functools import partial

import pytest
from pydantic import ValidationError

from interlock.agent.intake.watches import Until
from interlock.agent.setup.composition.cluster_watches import ClusterWatches
from interlock.agent.setup.doctor.history import check_history_health
from interlock.agent.watches.conditions import check_watch_condition
from interlock.approvals.registry import find_action
from interlock.core.clock import SystemClock
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.errors import BadInput, NotFound
from interlock.core.history.settings import HistorySettings
from interlock.core.messaging.work_queue import WorkQueue
from interlock.tools.analysis.changes.edits import build_replica_field_changes, find_last_edit
from interlock.tools.analysis.changes.fields import describe_field_change
from interlock.tools.analysis.changes.last_applied import LAST_APPLIED_ANNOTATION
from tests.core.history.recording import managed_by, open_product, record

NEW_KINDS = ("Job", "HorizontalPodAutoscaler", "NetworkPolicy", "Ingress", "Widget")
REAL_OBJECTS = """
apiVersion: autoscaling/v1
kind: HorizontalPodAutoscaler
metadata: {name: web, namespace: SPACE}
spec: {maxReplicas: NUMBER, scaleTargetRef: {apiVersion: apps/v1, kind: Deployment, name: web}}
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
metadata: {name: web, namespace: SPACE}
spec: {podSelector: {}, ingress: [{ports: [{port: NUMBER}]}]}
---
apiVersion: networking.k8s.io/v1
kind: Ingress
metadata: {name: web, namespace: SPACE}
spec: {defaultBackend: {service: {name: web, port: {number: NUMBER}}}}
---
apiVersion: batch/v1
kind: Job
metadata: {name: web, namespace: SPACE}
spec:
  backoffLimit: 0
  activeDeadlineSeconds: NUMBER
  template: {spec: {restartPolicy: Never, containers: [{name: main, image: "import:7"}]}}
"""
GIZMO = """---
apiVersion: history.example.com/v1
kind: Gizmo
metadata: {name: web, namespace: SPACE}
spec: {size: NUMBER}
"""
GIZMO_DEFINITION = """
apiVersion: apiextensions.k8s.io/v1
kind: CustomResourceDefinition
metadata: {name: gizmos.history.example.com}
spec:
  group: history.example.com
  scope: Namespaced
  names: {plural: gizmos, kind: Gizmo}
  versions:
    - {name: v1, served: true, storage: true, schema: {openAPIV3Schema: {type: object, x-kubernetes-preserve-unknown-fields: true}}}
"""


def read_versions(runtime, kind, namespace="shop"):
    return runtime.call_tool("object_history", {"kind": kind, "namespace": namespace, "name": "web"}).text


def observe_job(runtime, since, namespace="shop"):
    until = Until(condition="finished", subject=ObjectRef("Job", namespace, "web"))
    return check_watch_condition(until, "", runtime.call_tool, runtime.redactor, since)


def test_each_kind_has_redacted_old_values_and_its_program(api, runtime):
    with record(api, runtime.store, custom_resources=["widgets.example.com"]) as recording:
        for size in (8, 3):
            for kind in NEW_KINDS:
                spec = {"size": size, "password": f"Zq{size}vX81mKw04pLr"}
                api.put(kind, "shop", "web", spec=spec, metadata=managed_by("helm", {"f:spec": {}}))
        recording.step()
    history = runtime.clusters.histories.find_archive("prod")
    assert "vX81m" not in str(history.list_current_versions("widgets.example.com", "")[0].parse_body().raw)
    for kind in NEW_KINDS:
        text = read_versions(runtime, kind)
        assert "size: 8 -> 3" in text and "changed by helm" in text and "vX81m" not in text
        args = {"cluster": "prod", "kind": kind, "namespace": "shop", "name": "web", "version": "0" * 16}
        with pytest.raises(BadInput, match="kind"):
            find_action("restore-version").parse_args(args)
    timeline = runtime.call_tool("recent_changes", {"namespace": "shop"}).text
    assert "NetworkPolicy shop/web edited by helm" in timeline and "Job shop/web edited" not in timeline


@pytest.mark.parametrize("resource", ["secrets", "secrets.v1", "secrets.v1.", "*.example.com"])
def test_only_custom_resources_can_be_listed(resource):
    with pytest.raises(ValidationError, match="pattern"):
        HistorySettings(custom_resources=[resource])


@pytest.mark.parametrize(
    ("condition", "outcome"),
    [("Complete", "succeeded"), ("Failed", "failed (DeadlineExceeded)"), ("Suspended", "not finished")],
)
def test_a_watch_reports_how_a_deleted_job_ended(api, runtime, condition, outcome):
    api.put("Job", "shop", "web")
    with record(api, runtime.store) as recording:
        started_at = datetime.now(UTC)
        conditions = [{"type": condition, "status": "True", "reason": "DeadlineExceeded"}]
        api.put("Job", "shop", "web", status={"conditions": conditions})
        api.delete("Job", "shop", "web")
        assert observe_job(runtime, started_at).state == "waiting"
        recording.step()
    assert observe_job(runtime, started_at).text == f"Job shop/web had {outcome} when it was deleted."
    with pytest.raises(NotFound):
        observe_job(runtime, started_at + timedelta(hours=1))


def test_a_missed_deletion_has_no_outcome(api, runtime):
    started_at = datetime.now(UTC)
    api.put("Job", "shop", "web")
    with record(api, runtime.store):
        api.delete("Job", "shop", "web")
    with record(api, runtime.store), pytest.raises(NotFound):
        observe_job(runtime, started_at)


def test_an_edit_back_to_the_applied_value_has_no_known_old_value():
    content = {"kind": "HorizontalPodAutoscaler", "spec": {"maxReplicas": 8}}
    metadata = managed_by("kubectl-patch", {"f:spec": {"f:maxReplicas": {}}})
    metadata["annotations"] = {LAST_APPLIED_ANNOTATION: json.dumps(content)}
    [field] = find_last_edit(KubeObject(content | {"metadata": metadata})).fields
    assert (field.known, describe_field_change(field)) == (False, "changed maxReplicas")
    assert not build_replica_field_changes("8", 8)[0].known


@pytest.mark.system
def test_a_real_api_server_gives_old_values_programs_and_the_end_of_a_job(
    kube_cluster, kube_programs, tmp_path
):
    """A custom resource is included if this build of the server can hold one."""
    namespace = kube_cluster.add_namespace()
    objects = REAL_OBJECTS.replace("SPACE", namespace)
    custom_resources = []
    if kube_programs.hold_custom_resources or kube_programs.is_current:
        custom_resources.append("gizmos.history.example.com")
        objects += GIZMO.replace("SPACE", namespace)
        kube_cluster.apply(GIZMO_DEFINITION)
        kube_cluster.wait_for(
            lambda: kube_cluster.request("GET", "/apis/history.example.com/v1")[0] == 200, "the kind"
        )
    kube_cluster.apply(objects.replace("NUMBER", "8000"), manager="helm")
    history = {"enabled": True, "namespaces": [namespace], "custom_resources": custom_resources}
    clusters = {"named": {"prod": {"kubeconfig": str(kube_cluster.kubeconfig)}}}

    def has_text(kind, text):
        with suppress(NotFound):
            return text in read_versions(runtime, kind, namespace)

    with open_product(None, tmp_path, clusters=clusters, history=history) as runtime:
        queue = WorkQueue(runtime.store, SystemClock())
        watches = ClusterWatches(runtime, queue)
        queue.start()
        watches.start()
        try:
            kube_cluster.wait_for(lambda: next(check_history_health(runtime)).state == "ok", "the recorder")
            started_at = datetime.now(UTC)
            kube_cluster.apply(objects.replace("NUMBER", "1"), manager="argocd")
            for kind in (*NEW_KINDS[:-1], *custom_resources):
                kube_cluster.wait_for(partial(has_text, kind, "changed by argocd"), f"the edit of {kind}")
                assert has_text(kind, "8000 -> ")
            kube_cluster.wait_for(
                lambda: observe_job(runtime, started_at, namespace).state == "failed", "the end"
            )
            kube_cluster.must(
                "DELETE", f"/apis/batch/v1/namespaces/{namespace}/jobs/web?propagationPolicy=Background"
            )
            kube_cluster.wait_for(partial(has_text, "Job", "deleted"), "the deletion")
            assert "had failed (DeadlineExceeded)" in observe_job(runtime, started_at, namespace).text
        finally:
            queue.stop()
            watches.stop()
