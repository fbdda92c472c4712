"""Kubernetes objects with secrets, and the stand-ins that serve them."""

from __future__ import annotations

import base64
import json
from collections import defaultdict
from contextlib import closing

from interlock.core.store import open_default_sqlite_store
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.core.history.recording import put_config_map, record
from tests.fakes.watched_kube import WatchedKube
from tests.system.two_worlds.planted_logs import POD, format_pod_log

NODE = "worker-1"


def build_object(stage, secrets, api_version, kind, name, **body):
    metadata = {
        "name": name,
        "namespace": stage.namespace,
        "labels": {"app": "web", "card": secrets.card, "password": secrets.password},
        "annotations": {"note": secrets.sentence, "kubernetes.io/change-cause": secrets.sentence},
    }
    return {"apiVersion": api_version, "kind": kind, "metadata": metadata, **body}


def build_pod_spec(stage, secrets):
    variables = {
        "DB_PASSWORD": secrets.password,
        "DATABASE_URL": secrets.database_url,
        "DB_PASSWORD_REPLICA": secrets.pod_password,
        "GITHUB_TOKEN": secrets.token,
        "LAST_ERROR": secrets.sentence,
        "LEDGER_URL": f"http://app:{secrets.url_password}@ledger:80",
    }
    container = {
        "name": "web",
        "image": stage.local_texts["registry.address"] + "/web:1",
        "args": [f"--password={secrets.password}", f"--card={secrets.card}"],
        "env": [{"name": name, "value": value} for name, value in variables.items()],
        "envFrom": [{"configMapRef": {"name": "settings"}}, {"secretRef": {"name": "login"}}],
    }
    return {"containers": [container]}


def build_workload_spec(stage, secrets):
    template = {"metadata": {"labels": {"app": "web"}}, "spec": build_pod_spec(stage, secrets)}
    return {"replicas": 0, "selector": {"matchLabels": {"app": "web"}}, "template": template}


def build_deployment(stage, secrets):
    """It is paused, because a real controller would name its ReplicaSet by a hash of the secrets."""
    spec = build_workload_spec(stage, secrets) | {"paused": True}
    return build_object(stage, secrets, "apps/v1", "Deployment", "web", spec=spec)


def build_settings(secrets):
    return {
        "password": secrets.password,
        "card": secrets.card,
        "note": secrets.sentence,
        "app.yaml": f"pool: 5\nauth:\n  password: {secrets.password}\ndatabase: {secrets.database_url}\n",
    }


def build_config_map(stage, secrets, name="settings"):
    return build_object(stage, secrets, "v1", "ConfigMap", name, data=build_settings(secrets))


def build_pod(stage, secrets, name):
    ending = {"exitCode": 1, "reason": "Error", "message": secrets.sentence}
    ending["finishedAt"] = stage.format_time(9)
    spec = build_pod_spec(stage, secrets) | {"nodeName": NODE, "automountServiceAccountToken": False}
    container_status = {
        "name": "web",
        "image": spec["containers"][0]["image"],
        "imageID": "",
        "ready": False,
        "restartCount": 4,
        "state": {"waiting": {"reason": "CrashLoopBackOff", "message": secrets.sentence}},
        "lastState": {"terminated": ending},
    }
    condition = {"type": "Ready", "status": "False", "lastTransitionTime": stage.format_time(20)}
    status = {"phase": "Running", "conditions": [condition], "containerStatuses": [container_status]}
    return build_object(stage, secrets, "v1", "Pod", name, spec=spec, status=status)


def build_event(stage, secrets, name, kind, object_name):
    event = build_object(stage, secrets, "v1", "Event", name)
    return event | {
        "type": "Warning",
        "reason": "Failed",
        "message": f"{secrets.sentence}; {secrets.bare_sentence}",
        "count": 4,
        "firstTimestamp": stage.format_time(20),
        "lastTimestamp": stage.format_time(9),
        "involvedObject": {"kind": kind, "name": object_name, "namespace": stage.namespace},
    }


def list_core_objects(stage, secrets):
    """Return the objects that a real API server stores, and that its controllers leave alone."""
    earlier_secrets = stage.secrets.build_earlier_secrets()
    encoded_password = base64.b64encode(secrets.password.encode()).decode()
    service_spec = {"clusterIP": "None", "ports": [{"port": 80}]}
    selector = {"card": secrets.card, "password": secrets.password}
    return [
        build_deployment(stage, secrets),
        build_config_map(stage, secrets),
        build_config_map(stage, earlier_secrets, "settings-old"),
        build_object(stage, secrets, "v1", "Secret", "login", data={"password": encoded_password}),
        build_object(stage, secrets, "v1", "Service", "ledger", spec=service_spec | {"selector": selector}),
        build_pod(stage, secrets, POD),
        build_pod(stage, earlier_secrets, "web-6b4d8c7f95-p1x7k"),
        build_event(stage, secrets, "web.1", "Pod", POD),
        build_event(stage, earlier_secrets, "web.2", "Pod", POD),
        build_event(stage, secrets, "refund.1", "Refund", f"card-{secrets.card}"),
    ]


def build_owner_references(api_version, kind, name):
    return [
        {"apiVersion": api_version, "kind": kind, "name": name, "uid": f"{kind}-{name}", "controller": True}
    ]


def build_replica_set(stage, secrets, name, revision):
    spec = build_workload_spec(stage, secrets)
    replica_set = build_object(stage, secrets, "apps/v1", "ReplicaSet", name, spec=spec)
    metadata = replica_set["metadata"]
    metadata["annotations"]["deployment.kubernetes.io/revision"] = str(revision)
    metadata["ownerReferences"] = build_owner_references("apps/v1", "Deployment", "web")
    metadata["creationTimestamp"] = stage.format_time(50 / revision)
    return replica_set


def list_custom_resources(stage, secrets):
    condition = {"type": "Ready", "status": "False", "reason": "Declined", "message": secrets.sentence}
    refund = build_object(stage, secrets, "pay.example/v1", "Refund", "nightly")
    refund["spec"] = {"card": secrets.card, "password": secrets.password, "secretName": "login"}
    refund["status"] = {"conditions": [condition]}
    report = build_object(stage, secrets, "aquasecurity.github.io/v1alpha1", "VulnerabilityReport", "web")
    report["report"] = {
        "artifact": {"repository": "web", "tag": "1"},
        "registry": {"server": stage.local_texts["registry.address"]},
        "summary": {"criticalCount": 1},
        "vulnerabilities": [
            {"vulnerabilityID": "CVE-2019-20367", "severity": "CRITICAL", "resource": secrets.sentence}
        ],
    }
    return [refund, report]


def list_recorded_objects(stage, secrets):
    """Return the core objects, with what controllers and operators would add."""
    earlier_secrets = stage.secrets.build_earlier_secrets()
    node_status = {"conditions": [{"type": "Ready", "status": "True"}]}
    objects = [
        *list_core_objects(stage, secrets),
        *list_custom_resources(stage, secrets),
        build_replica_set(stage, earlier_secrets, "web-6b4d8c7f95", revision=1),
        build_replica_set(stage, secrets, "web-5c9f7d8b64", revision=2),
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": stage.namespace}},
        {"apiVersion": "v1", "kind": "Node", "metadata": {"name": NODE}, "status": node_status},
    ]
    for kube_object in objects:
        metadata = kube_object["metadata"]
        metadata["uid"] = f"{kube_object['kind']}-{metadata['name']}"
        metadata.setdefault("creationTimestamp", stage.format_time(50))
        if kube_object["kind"] == "Pod":
            owner_name = metadata["name"].rpartition("-")[0]
            metadata["ownerReferences"] = build_owner_references("apps/v1", "ReplicaSet", owner_name)
    return objects


def serve_cluster(stage, name, secrets):
    objects_by_path = defaultdict(list)
    for kube_object in list_recorded_objects(stage, secrets):
        namespace = kube_object["metadata"].get("namespace", ".")
        group = kube_object["apiVersion"].rpartition("/")[0]
        suffix = f".{group}" if "." in group else ""
        objects_by_path[f"{namespace}/{kube_object['kind'].lower()}s{suffix}.json"].append(kube_object)
        if kube_object["kind"] == "Pod":
            pod_name = kube_object["metadata"]["name"]
            stage.write_file(f"{name}/cluster/{namespace}/{pod_name}/logs.txt", format_pod_log(stage))
    for path, objects in objects_by_path.items():
        document = {"apiVersion": "v1", "kind": "List", "items": objects}
        stage.write_file(f"{name}/cluster/{path}", json.dumps(document))
    manifest = stage.write_file(f"{name}/replay.yaml", f"now: {stage.format_time(0)}\ncluster: cluster\n")
    server = stage.cleanup.enter_context(create_replay_server(Replay.load(manifest.parent)))
    stage.note_address(name, server.url)
    return {"url": server.url}


def plant_clusters(stage):
    clusters = {
        "prod": serve_cluster(stage, "prod", stage.secrets),
        "staging": serve_cluster(stage, "staging", stage.secrets.build_earlier_secrets()),
    }
    return {"clusters": {"named": clusters, "default": "prod"}}


def plant_history(stage):
    """Record two versions of a ConfigMap in the world's database."""
    earlier_settings = build_settings(stage.secrets.build_earlier_secrets())
    with WatchedKube() as api, closing(open_default_sqlite_store(stage.folder / "state")) as store:
        put_config_map(api, earlier_settings, at=stage.format_time(50))
        with record(api, store) as recording:
            put_config_map(api, build_settings(stage.secrets), at=stage.format_time(25))
            recording.step()
    return {}
