"""Finds the workloads whose symptom a Helm rollback should end. Its request names only the release."""

from __future__ import annotations

from pydantic import JsonValue

from interlock.approvals.record.changes import Change
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.approvals.settings import ApprovalsSettings
from interlock.approvals.tasks.settings import HELM_ROLLBACK
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.formats.json_view import JsonView, view_json
from interlock.tools.registry import ToolRunner
from interlock.tools.sources.kubernetes.query import QueryData
from interlock.tools.sources.platforms.helm import RELEASE, get_helm_release_ref

_MAX_WORKLOADS = 50


def list_rolled_back_workloads(
    tool_runner: ToolRunner, change: Change, settings: ApprovalsSettings
) -> list[ObjectRef]:
    """Return the workloads of each release that the change rolls back, or raise the error of a failed read."""
    workloads: list[ObjectRef] = []
    for action, raw_args in list_request_steps(change.action, change.args):
        args = JsonView(raw_args)
        task = settings.tasks.get(args.get_text("task"))
        if action != "run-task" or task is None or task.uses != HELM_ROLLBACK:
            continue
        release = ObjectRef(RELEASE, task.namespace, args.get_text("parameters", "release"))
        workloads += _list_release_workloads(tool_runner, release)
    return workloads


def _list_release_workloads(tool_runner: ToolRunner, release: ObjectRef) -> list[ObjectRef]:
    query: dict[str, JsonValue] = {
        "kind": "workloads",
        "namespace": release.namespace,
        "labels": "app.kubernetes.io/managed-by=Helm",
        "limit": _MAX_WORKLOADS,
    }
    workloads = []
    for row in tool_runner.call_tool("kubernetes_query", query).parse_data(QueryData).rows:
        object_args = {"kind": row.kind.lower(), "namespace": row.namespace, "name": row.name}
        document = view_json(tool_runner.call_tool("kubernetes_get", object_args).data)
        if get_helm_release_ref(KubeObject(document.raw)) == release:
            workloads.append(ObjectRef(row.kind, row.namespace, row.name))
    return workloads
