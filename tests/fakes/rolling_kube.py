"""A watched Kubernetes API that also takes patches of Deployments, and rolls them out at once."""

import copy
import json

from interlock.approvals.clusters.patches import apply_json_patch, apply_merge_patch
from tests.fakes.http_service import Reply
from tests.fakes.watched_kube import PATH_PATTERN, WatchedKube, format_now

REVISION = "deployment.kubernetes.io/revision"


def build_owner(kind, namespace, name):
    return {
        "ownerReferences": [
            {"kind": kind, "name": name, "uid": f"uid-{namespace}-{name}", "controller": True}
        ]
    }


class RollingKube(WatchedKube):
    """`written_names` has the Deployment of each patch that was no dry run."""

    methods = ("GET", "POST", "PATCH")

    def __init__(self):
        super().__init__()
        self.written_names = []
        self._replicasets = {}

    def answer_request(self, request):
        if request.method != "PATCH":
            return super().answer_request(request)
        namespace, plural, name, _ = PATH_PATTERN.fullmatch(request.path).groups()
        apply_patch = apply_json_patch if isinstance(request.json, list) else apply_merge_patch
        document = apply_patch(copy.deepcopy(self.objects[plural, namespace, name]), request.json)
        if request.query.get("dryRun"):
            return Reply.of(document)
        self.written_names.append(name)
        self._roll_out(namespace, name, document["spec"], document["metadata"]["annotations"], format_now())
        return Reply.of(self.objects[plural, namespace, name])

    def deploy(self, namespace, name, *, replicas=1, log="", at="2026-01-01T00:00:00Z", **container):
        labels = {"app": name}
        containers = [{"name": "app", "image": f"{name}:1", **container}]
        template = {"metadata": {"labels": labels}, "spec": {"containers": containers}}
        spec = {"replicas": replicas, "selector": {"matchLabels": labels}, "template": template}
        self._roll_out(namespace, name, spec, {}, at, log)

    def apply_deployment(self, namespace, deployment):
        """Roll a Deployment out, unless it has this spec already."""
        name = deployment["metadata"]["name"]
        if self.objects.get(("deployments", namespace, name), {}).get("spec") != deployment["spec"]:
            self._roll_out(namespace, name, deployment["spec"], {}, format_now())

    def _roll_out(self, namespace, name, spec, annotations, at, log=""):
        old_deployment = self.objects.get(("deployments", namespace, name))
        revision = old_deployment["metadata"]["generation"] + 1 if old_deployment else 1
        replicasets = self._replicasets.setdefault((namespace, name), {})
        for old_name in replicasets.values():
            old_replicaset = self.objects["replicasets", namespace, old_name]
            for number in range(old_replicaset["spec"]["replicas"]):
                self.delete("Pod", namespace, f"{old_name}-p{number}")
            old_replicaset["spec"]["replicas"] = 0
            old_replicaset["status"] = {"replicas": 0}
        status = dict.fromkeys(
            ("replicas", "readyReplicas", "updatedReplicas", "availableReplicas"), spec["replicas"]
        )
        status["observedGeneration"] = revision
        fields = {"apiVersion": "apps/v1", "spec": spec, "status": status}
        metadata = {"generation": revision, "annotations": {**annotations, REVISION: str(revision)}}
        self.put("Deployment", namespace, name, metadata=metadata, **fields)
        replicaset = replicasets.setdefault(
            json.dumps(spec["template"], sort_keys=True), f"{name}-r{revision}"
        )
        common_metadata = {
            "labels": {"app": name, "pod-template-hash": replicaset.rpartition("-")[2]},
            "creationTimestamp": at,
        }
        metadata |= common_metadata | build_owner("Deployment", namespace, name)
        self.put("ReplicaSet", namespace, replicaset, metadata=metadata, **fields)
        pod_status = {
            "phase": "Running",
            "conditions": [{"type": "Ready", "status": "True", "lastTransitionTime": at}],
            "containerStatuses": [
                {"name": "app", "ready": True, "restartCount": 0, "state": {"running": {"startedAt": at}}}
            ],
        }
        pod_metadata = common_metadata | build_owner("ReplicaSet", namespace, replicaset)
        for number in range(spec["replicas"]):
            pod = f"{replicaset}-p{number}"
            self.put(
                "Pod", namespace, pod, metadata=pod_metadata, spec=spec["template"]["spec"], status=pod_status
            )
            self.logs[pod, False] = "".join(f"{format_now()} {line}\n" for line in log.splitlines())
