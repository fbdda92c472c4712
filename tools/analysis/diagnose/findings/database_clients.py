"""Finds the database that ran out of connection slots."""

from __future__ import annotations

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import resolve_host_to_peer
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.sources.logs.hosts import extract_called_host_and_port

_SLOTS_EXHAUSTED_PATTERN = compile_whole_word_pattern(
    r"too many (connections|clients)|remaining connection slots"
)
_DATABASE_IMAGE_PATTERN = compile_linear(
    r"(?:^|/)(?:postgres(?:ql)?|postgis|timescaledb[\w-]*|spilo[\w-]*|mysql|mariadb)(?:[:@]|$)"
)
_DATABASE_PORTS = frozenset({5432, 3306})


def find_database_out_of_connections(context: DiagnosisContext, group: LogLineGroup) -> ObjectRef | None:
    """Return the database that the log lines show to be out of connection slots, or None if unclear.

    It is the workload that wrote the lines, the database that the lines name, or a database that the writer
    depends on. If no address is known, it is a database in the same namespace that logs the same error.
    """
    if not _SLOTS_EXHAUSTED_PATTERN.search(group.sample.text):
        return None
    if is_database_workload(context, group.workload):
        return group.workload
    host, port = extract_called_host_and_port(group.sample.text)
    called_workloads = (
        resolve_host_to_peer(context, host, port, group.workload.namespace).workloads if port else None
    )
    candidates = context.get_dependencies(group.workload) if called_workloads is None else called_workloads
    databases = [ref for ref in candidates if is_database_workload(context, ref)]
    if not databases and called_workloads is None:
        # The address is in a Secret, so choose the database in the same namespace that logs the same error.
        same_namespace_workloads = (
            ref for ref in context.lines_by_workload if ref.namespace == group.workload.namespace
        )
        databases = [
            ref
            for ref in same_namespace_workloads
            if is_database_workload(context, ref)
            and any(context.search_workload_log(ref, _SLOTS_EXHAUSTED_PATTERN))
        ]
    exhausted_databases = [
        ref for ref in databases if any(context.search_workload_log(ref, _SLOTS_EXHAUSTED_PATTERN))
    ] or databases
    return exhausted_databases[0] if len(exhausted_databases) == 1 else None


def is_database_workload(context: DiagnosisContext, ref: ObjectRef) -> bool:
    """Return whether the workload runs a PostgreSQL or MySQL server."""
    workload = context.workloads.get(ref)
    # Check only the first container, because an application may have a database proxy as a sidecar.
    containers = workload.get_children("spec", "template", "spec", "containers")[:1] if workload else []
    return ref.kind in ("Deployment", "StatefulSet") and any(
        _DATABASE_IMAGE_PATTERN.search(container.get_text("image"))
        or any(port.get_int("containerPort") in _DATABASE_PORTS for port in container.get_children("ports"))
        for container in containers
    )
