"""ConfigMaps that were edited after the pods started that take them as variables: the edit is not in use.

Detects: for the workload asked about, a write to the data of such a ConfigMap, by its `managedFields`, that is later than
the start of every container that reads it. Mounted files are renewed, and are left out.
Source: Kubernetes docs, "ConfigMaps": those consumed as environment variables are not updated and need a pod restart.
Severity: info
Fix: restart the workload.
Example: Deployment shop/quotes has not read the edit of ConfigMap price-rules, which is newer than its pods.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime

from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.clusters.pod_template import list_config_references
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_unread_config_edits(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a note for each target workload that has not read an edit of a ConfigMap.

    This is not reported as a problem, because the edit may be waiting for a release.
    """
    for workload in sorted(context.target_workloads):
        start_times = (
            _map_config_keys_to_starts(context, workload) if workload.kind not in ("Job", "CronJob") else {}
        )
        for config_map in (
            context.list_optional_in_namespace("configmaps", workload.namespace) if start_times else ()
        ):
            key_start_times = [
                (key, started_at)
                for (name, key), started_at in start_times.items()
                if name == config_map.name
            ]
            unread_edit_times = [
                written_at
                for key, start in key_start_times
                if (written_at := _find_key_write_time(config_map, key)) and written_at > start
            ]
            if unread_edit_times:
                yield _build_unread_config_finding(workload, config_map, max(unread_edit_times))


def _map_config_keys_to_starts(
    context: DiagnosisContext, workload: ObjectRef
) -> dict[tuple[str, str], datetime]:
    """Map each ConfigMap name and key to the latest start of a container that reads it.

    A restarted container reads the values again.
    """
    start_times: dict[tuple[str, str], datetime] = {}
    for pod in context.list_workload_pods(workload):
        for container in pod.containers if not pod.has_succeeded else ():
            started_at = container.running_since or context.now
            for source in _list_env_config_map_keys(container.spec):
                start_times[source] = max(started_at, start_times.get(source, started_at))
    return start_times


def _list_env_config_map_keys(container: JsonView) -> set[tuple[str, str]]:
    references = list_config_references(JsonView({"containers": [dict(container.raw)]}))
    return {(reference.name, reference.key) for reference in references if reference.kind == "ConfigMap"}


def _find_key_write_time(config_map: KubeObject, key: str) -> datetime | None:
    """Return when a field manager that owns the key last wrote to the ConfigMap, or None.

    The API server stores no time for the key itself. An empty `key` stands for any key.
    """
    managed_fields = config_map.get_children("metadata", "managedFields")
    keys_by_manager = (
        (manager_entry, manager_entry.get_child("fieldsV1", "f:data").raw) for manager_entry in managed_fields
    )
    write_times = (
        manager_entry.get_time("time")
        for manager_entry, keys in keys_by_manager
        if (f"f:{key}" in keys if key else keys)
    )
    return max((written_at for written_at in write_times if written_at), default=None)


def _build_unread_config_finding(workload: ObjectRef, config_map: KubeObject, edited_at: datetime) -> Finding:
    ref = ObjectRef("ConfigMap", config_map.namespace, config_map.name)
    problem = f"reads ConfigMap {ref.name} only when it starts, and its pods are older than the edit at {format_time(edited_at)}"
    edit_statement = Statement(
        f"{ref} was changed at {format_time(edited_at)}", (build_get_object_call(ref),)
    )
    return build_object_finding(
        "config_not_read", workload, problem, f"restart {workload.name}",
        key=ref.name, severity="info", part="context", details=(edit_statement,),
    )  # fmt: skip


CHECK = Check(find_unread_config_edits, symptom=Symptom.MISCONFIGURED, remedy=RemedyKind.RESTART)
