"""Requests one change of an object as an edit or as a draft."""

import tempfile
from contextlib import closing, contextmanager
from dataclasses import dataclass
from pathlib import Path

import yaml

from interlock.approvals.clusters.field_merge import compute_fields
from interlock.approvals.edit_settings import STARTING_KINDS
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.discovery import ResourceType
from interlock.core.store import open_default_sqlite_store
from tests.approvals.tasks.gate import TaskGate, build_step
from tests.fakes.forges import forge_server
from tests.support.database.migrated import migrated
from tests.support.gate.drafts import EDITABLE, request_draft
from tests.support.gate.git_world import GitWorld

RESOURCE_BY_KIND = {
    "Deployment": "deployments.apps",
    "StatefulSet": "statefulsets.apps",
    "DaemonSet": "daemonsets.apps",
    "CronJob": "cronjobs.batch",
    "Rollout": "rollouts.argoproj.io",
    "Service": "services",
    "ConfigMap": "configmaps",
    "NetworkPolicy": "networkpolicies.networking.k8s.io",
    "HorizontalPodAutoscaler": "horizontalpodautoscalers.autoscaling",
}
PATH = "apps/shop/objects.yaml"


@dataclass(frozen=True)
class Effect:
    before: dict
    after: dict | None
    neighbours: tuple = ()
    named_action: dict | None = None


@contextmanager
def open_store():
    with (
        tempfile.TemporaryDirectory() as name,
        closing(open_default_sqlite_store(migrated(Path(name)))) as store,
    ):
        yield store, Path(name)


def resolve_resource_type(name):
    kind = next((kind for kind, resource in RESOURCE_BY_KIND.items() if resource == name), name)
    plural, _, group = name.partition(".")
    return ResourceType(group, "v1", plural, kind, True)


@contextmanager
def open_gate(*documents):
    with open_store() as place:
        gate = TaskGate(*place)
        edits = {
            "kinds": {**STARTING_KINDS, "rollouts.argoproj.io": {}},
            "secrets": ["shop/*"],
            "host_access": ["shop/*"],
            "image_prefixes": ["other.example/"],
        }
        gate.settings = ApprovalsSettings.model_validate({"steps": True, "edits": edits})
        gate.board.resolve_resource_type = resolve_resource_type
        for document in documents:
            put_object(gate, document)
        yield gate


def put_object(gate, document):
    status = {"status": {"replicas": 3, "readyReplicas": 3}} if document["kind"] == "Deployment" else {}
    gate.board.put(
        RESOURCE_BY_KIND[document["kind"]], "shop", document["metadata"]["name"], **document, **status
    )


def build_edit(before, after):
    identity = {"kind": RESOURCE_BY_KIND[before["kind"]], "name": before["metadata"]["name"]}
    if after is None:
        return build_step("delete-object", **identity)
    return build_step("patch-object", **identity, fields=compute_fields(before, after))


def request_as_draft(effect):
    old_text = yaml.safe_dump_all([*effect.neighbours, effect.before])
    new_text = yaml.safe_dump_all(filter(None, [*effect.neighbours, effect.after]))
    with (
        open_store() as place,
        forge_server("gitea", {PATH: old_text}) as forge,
        closing(GitWorld(*place, forge.settings(editable=EDITABLE))) as world,
    ):
        return request_draft(world, forge, {PATH: new_text})
