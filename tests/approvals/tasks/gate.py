"""The real gate with edits, tasks and steps enabled, before a cluster in memory whose controllers act at once."""

from __future__ import annotations

from dataclasses import replace

from interlock.approvals.clusters.edits.arguments import EditArgs, get_kind_name
from interlock.approvals.clusters.patches import apply_merge_patch
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clusters.discovery import ResourceType
from tests.support.gate.board import Board, DryRuns
from tests.support.gate.world import World

IMAGE = f"registry.example.com/tools@sha256:{'a' * 64}"
TEMPLATE = {
    "description": "Rebuild a tenant's index.",
    "image": IMAGE,
    "command": ["reindex", "--tenant", "$(PARAM_TENANT)"],
    "parameters": {"tenant": {"pattern": "(?s).*"}},
    "risk": "medium",
}
SETTINGS = {
    "steps": True,
    "edits": {
        "kinds": {"configmaps": {"verbs": ["patch", "create", "delete"]}, "deployments.apps": {}},
        "rerun_jobs": True,
    },
    "tasks": {"reindex": {"template": TEMPLATE, "namespace": "shop", "secret": "search"}},
}


def build_step(action, namespace="shop", **args):
    return {"action": action, "args": {"namespace": namespace, **args}}


def build_scale_step(replicas, **args):
    return build_step("scale", kind="Deployment", name="web", replicas=replicas, **args)


def build_edit_step(mode, **args):
    return build_step(
        "patch-object", kind="ConfigMap", name="settings", fields={"data": {"mode": mode}}, **args
    )


def build_task_step(tenant="eu", **args):
    return build_step("run-task", task="reindex", parameters={"tenant": tenant}, **args)


def build_object(step):
    """Return the object of a manifest that asks for what a `patch-object` or a `create-object` asks for."""
    args = step["args"]
    resource_type = resolve_resource_type(args["kind"])
    identity = {"name": args["name"], "namespace": args.get("namespace", "")}
    metadata = {**args["fields"].get("metadata", {}), **identity}
    return {
        **args["fields"],
        "apiVersion": resource_type.group_version,
        "kind": resource_type.kind,
        "metadata": metadata,
    }


def build_apply(*steps):
    return {"action": "apply", "args": {"objects": list(map(build_object, steps))}}


def resolve_resource_type(name):
    """Like discovery, this knows a kind by its plural, and by its name with or without its group."""
    kind = name.partition(".")[0]
    if kind[0].isupper():
        name = EditArgs.model_construct(kind=kind).resource
    plural, _, group = name.partition(".")
    return ResourceType(group, "v1", plural, get_kind_name(name), plural != "namespaces")


class ControlledCluster(Board):
    job_condition = "Complete"
    job_log = "rebuilt\n"
    unread_groups = ()

    def resolve_resource_type(self, name):
        return resolve_resource_type(name)

    def list_resource_types(self):
        names = sorted({resource for resource, _, _ in self.objects})
        return [replace(resolve_resource_type(name), verbs=("list", "delete")) for name in names]

    def logs(self, *_, limit_bytes, **options):
        return self.job_log[:limit_bytes]

    def run_controllers(self, key):
        kind, namespace, name = key
        if kind == "jobs.batch" and key in self.objects:
            self.objects[key]["status"] = {"conditions": [{"type": self.job_condition, "status": "True"}]}
            owner = {"kind": "Job", "name": name, "controller": True}
            self.put(
                "pods", namespace, name, metadata={"labels": {"job-name": name}, "ownerReferences": [owner]}
            )
        if kind == "deployments.apps" and key in self.objects:
            status = self.objects[key]["status"]
            status.update(updatedReplicas=status["replicas"], availableReplicas=status["replicas"])


class MutatingDryRuns(DryRuns):
    """Adds the cluster's `injected_fields`, as an admission webhook would."""

    def patch(self, *arguments):
        return apply_merge_patch(super().patch(*arguments), self._board.injected_fields)


class TaskGate(World):
    def __init__(self, store, folder):
        super().__init__(store, folder)
        self.settings = ApprovalsSettings.model_validate(SETTINGS)
        self.board = ControlledCluster()
        self.board.discovery = self.board
        self.board.landed = self.board.run_controllers
        self.board.injected_fields = {}
        self.board.workload()
        self.board.put("configmaps", "shop", "settings", kind="ConfigMap", data={"mode": "old"})
        self.board.put("serviceaccounts", "shop", "interlock-task-reindex")

    def open_connection(self, cluster):
        connection = super().open_connection(cluster)
        context = connection.context.with_grants(self.settings)
        return replace(connection, context=context, previewer=MutatingDryRuns(self.board))

    def request_action(self, step):
        return self.change_client.request_change(
            self.who("ana"), step["action"], {"cluster": "prod", **step["args"]}, reason="a fix"
        )

    def request_steps(self, *steps):
        return self.request_action({"action": "steps", "args": {"steps": list(steps)}})

    def request_undo(self, change):
        return self.change_client.request_undo(self.who("ana"), change.id, reason="it did not help")

    def approve_change(self, change):
        assert change.state == "PROPOSED", change.note
        for name in ("ben", "cho", "dan")[: change.card.need["quorum"]]:
            self.say(name, change)
        return change

    def run_change(self, change):
        self.executor.execute_change(self.approve_change(change).id)
        return self.change_client.get_redacted_change(change.id)

    def recover_change(self, change):
        for _ in range(2):
            self.clock.pass_by(seconds=185)
            self.another().recover_abandoned_changes()
        return self.change_client.get_redacted_change(change.id)
