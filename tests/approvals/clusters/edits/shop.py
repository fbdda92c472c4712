"""A small namespace in memory, with edits enabled."""

from __future__ import annotations

from copy import deepcopy
from typing import Any

from interlock.approvals.contract.context import ActionContext
from interlock.approvals.contract.model import EffectStatus, Preview, WriteIntent
from interlock.approvals.edit_settings import STARTING_KINDS, EditSettings
from interlock.approvals.registry import find_action
from interlock.core.clock import SystemClock
from interlock.core.clusters.discovery import ResourceType
from interlock.core.formats.canonical_json import Digest
from tests.support.acting.senders import build_sender
from tests.support.gate.board import Board, DryRuns, Writes
from tests.support.gate.world import FixedSurroundings

Json = dict[str, Any]
PASSWORD = "Tr0ub4dor-horse-staple"
CONFIG_FILE = f"[db]\npassword = {PASSWORD}\npool = 2\ntimeout = 20\n[cache]\ntimeout = 20\n"
ALL_VERBS = {"verbs": ["patch", "create", "delete"]}
_TYPES = (
    ResourceType("", "v1", "configmaps", "ConfigMap", True),
    ResourceType("", "v1", "services", "Service", True),
    ResourceType("", "v1", "secrets", "Secret", True),
    ResourceType("", "v1", "pods", "Pod", True, ("po",)),
    ResourceType("apps", "v1", "deployments", "Deployment", True),
    ResourceType("batch", "v1", "cronjobs", "CronJob", True),
    ResourceType("batch", "v1", "jobs", "Job", True),
    ResourceType("autoscaling", "v2", "horizontalpodautoscalers", "HorizontalPodAutoscaler", True),
    ResourceType("example.com", "v1", "pools", "Pool", True),
    ResourceType("example.com", "v1", "regions", "Region", False),
)


class FixedDiscovery:
    def resolve_resource_type(self, name: str) -> ResourceType:
        return next(resource_type for resource_type in _TYPES if resource_type.matches_name(name))


def build_settings(**overrides: Any) -> EditSettings:
    kinds = {
        **STARTING_KINDS,
        "pools.example.com": ALL_VERBS,
        "deployments.apps": ALL_VERBS,
        "pods": {"verbs": ["delete"]},
    }
    return EditSettings.model_validate({"kinds": kinds, "ownership_by_field": True, **overrides})


def build_pod_fields(**pod_spec: Any) -> Json:
    return {"spec": {"template": {"spec": pod_spec}}}


def build_app_fields(**container: Any) -> Json:
    return build_pod_fields(containers=[{"name": "app", **container}])


def build_args(kind: str, **args: Any) -> Json:
    identity = {"cluster": "prod", "namespace": "shop", "name": "web"}
    if kind:
        identity["kind"] = kind
    return identity | args


class Shop:
    """One object named `web` of each kind. The Deployment ran `app:1` before."""

    def __init__(self, **settings: Any) -> None:
        self.settings = build_settings(**settings)
        self.cluster = Board(discovery=FixedDiscovery())
        self.relations = FixedSurroundings()
        variables = [{"name": "POOL", "value": "2"}, {"name": "DB_PASSWORD", "value": PASSWORD}]
        container = {
            "name": "app",
            "image": "app:2",
            "env": variables,
            "envFrom": [{"secretRef": {"name": "web"}}],
        }
        labels = {"app": "web"}
        template: Json = {
            "metadata": {"labels": labels},
            "spec": {"serviceAccountName": "web", "containers": [container]},
        }
        selector = {"matchLabels": labels}
        deployment = self.add_object(
            "Deployment", spec={"replicas": 3, "selector": selector, "template": template}
        )
        owners = [
            {"kind": "Deployment", "name": "web", "uid": deployment["metadata"]["uid"], "controller": True}
        ]
        for revision in ("1", "2"):
            old_template = deepcopy(template)
            old_template["spec"]["containers"][0]["image"] = f"app:{revision}"
            metadata = {
                "labels": labels,
                "ownerReferences": owners,
                "annotations": {"deployment.kubernetes.io/revision": revision},
            }
            self.cluster.put(
                "replicasets.apps",
                "shop",
                f"web-{revision}",
                kind="ReplicaSet",
                metadata=metadata,
                spec={"template": old_template},
            )
        self.add_object("Pod", metadata={"labels": labels, "ownerReferences": owners})
        self.add_object("ConfigMap", data={"app.ini": CONFIG_FILE, "MODE": "slow", "DB_PASSWORD": PASSWORD})
        self.add_object(
            "Service",
            spec={"selector": labels, "ports": [{"port": 80, "targetPort": 8080}], "clusterIP": "10.0.0.9"},
        )
        self.add_object(
            "CronJob", spec={"schedule": "0 * * * *", "jobTemplate": {"spec": {"template": template}}}
        )
        self.add_object(
            "Job", spec={"selector": selector}, status={"conditions": [{"type": "Failed", "status": "True"}]}
        )
        self.add_object(
            "HorizontalPodAutoscaler",
            spec={
                "minReplicas": 2,
                "maxReplicas": 5,
                "scaleTargetRef": {"kind": "Deployment", "name": "api"},
            },
        )
        self.add_object("Pool", spec={"size": 1})

    @property
    def context(self) -> ActionContext:
        return ActionContext(
            SystemClock(), self.relations, self.cluster, edits=self.settings, allows_steps=True
        )

    def add_object(self, kind: str, **content: Any) -> Json:
        resource_type = FixedDiscovery().resolve_resource_type(kind)
        api_version = f"{resource_type.group}/{resource_type.version}".removeprefix("/")
        return self.cluster.put(
            resource_type.full_name, "shop", "web", apiVersion=api_version, kind=kind, **content
        )

    def get_object(self, kind: str) -> Json:
        return self.cluster.objects[FixedDiscovery().resolve_resource_type(kind).full_name, "shop", "web"]

    def preview_action(self, name: str, raw_args: Any) -> Preview:
        action = find_action(name)
        args = action.resolve_time_args(action.parse_args(raw_args), SystemClock().now())
        return action.preview_with_dry_run(args, self.context, DryRuns(self.cluster))

    def preview_patch(self, kind: str, fields: Json, **args: Any) -> Preview:
        return self.preview_action("patch-object", build_args(kind, fields=fields, **args))

    def apply_action(self, name: str, raw_args: Any) -> WriteIntent:
        action = find_action(name)
        preview = self.preview_action(name, raw_args)
        digest = Digest("1" * 64)
        args = action.parse_args(raw_args)
        return action.apply(
            build_sender(Writes(self.cluster), self.context, digest, preview.writes),
            args,
            self.context,
            preview.preconditions,
            digest=digest,
            record_intent=lambda _: None,
        ).intent

    def check_effect(self, name: str, raw_args: Any, intent: WriteIntent) -> EffectStatus:
        action = find_action(name)
        return action.check_effect(action.parse_args(raw_args), self.context, intent)
