"""Reads what an all-clear needs beside its subject: the Services that its settings name, and its callers' logs.

Of another namespace, only the Services, pods and ConfigMaps are listed. A host such as `db.data` counts only if
that Service is seen, because it may be a public name.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from datetime import timedelta

from interlock.core.clusters.objects import KubeObject, ObjectRef, build_ref
from interlock.core.clusters.pod_status import has_pod_ended
from interlock.core.formats.json_view import JsonView
from interlock.tools.analysis.diagnose.inputs.container_logs import read_container_log
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.dependencies import (
    iter_hosts_in_log_line,
    iter_hosts_in_setting,
    iter_manifest_settings,
)
from interlock.tools.analysis.diagnose.inputs.hosts import parse_service_host, resolve_host_to_peer
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.sources.logs.telemetry import is_telemetry_setting

_MAX_NAMESPACES, _MAX_CALLERS, _MIN_CALLER_ERRORS = 8, 4, 3
_CALLER_WINDOW = timedelta(minutes=5)


@dataclass(frozen=True)
class ConfiguredService:
    """A Service that a setting names. `fault` follows "which", and is '' if it has a ready pod."""

    ref: ObjectRef
    origin: str
    fault: str = ""
    pods: tuple[KubeObject, ...] = ()
    external_name: str = ""


def iter_configured_services(context: DiagnosisContext) -> Iterator[ConfiguredService]:
    """Yield the Services that the workloads in question reach, also through other Services."""
    pending = [
        (ref, _iter_configured_hosts(context, ref, workload))
        for ref, workload in context.workloads.items()
        if context.is_in_question(ref) and (context.targets or _is_running(context, ref))
    ]
    seen_services: set[ObjectRef] = set()
    namespaces = set(context.scope.namespaces)
    while pending:
        caller, hosts = pending.pop(0)
        for host, location in hosts:
            ref = ObjectRef("Service", *parse_service_host(host, caller.namespace))
            if ref in seen_services:
                continue
            seen_services.add(ref)
            namespaces.add(ref.namespace)
            origin = f"{caller} is set to reach {host} by {location}"
            if len(namespaces) > _MAX_NAMESPACES and ref.namespace not in context.namespaces:
                context.record_limitation(
                    f"dependencies in more than {_MAX_NAMESPACES} namespaces were not read"
                )
            elif service := _read_service(context, ref, origin, is_certain="svc" in host.split(".")[2:3]):
                yield service
                for pod in service.pods[:1]:
                    manifest = JsonView({"spec": {"template": dict(pod.raw)}})
                    pending.append((ref, _iter_configured_hosts(context, ref, manifest)))
                if _may_be_service(service.external_name):
                    pending.append((ref, iter([(service.external_name, "its externalName")])))


def _is_running(context: DiagnosisContext, workload: ObjectRef) -> bool:
    return any(not has_pod_ended(pod.raw) for pod in context.list_workload_pods(workload))


def _iter_configured_hosts(
    context: DiagnosisContext, caller: ObjectRef, manifest: JsonView
) -> Iterator[tuple[str, str]]:
    for setting in iter_manifest_settings(context, caller, manifest):
        for host, _ in () if is_telemetry_setting(setting.key) else iter_hosts_in_setting(setting):
            if _may_be_service(host):
                yield host, setting.location


def _may_be_service(host: str) -> bool:
    return bool(host) and host.split(".")[2:3] in ([], ["svc"])


def _read_service(
    context: DiagnosisContext, ref: ObjectRef, origin: str, *, is_certain: bool
) -> ConfiguredService | None:
    services = context.list_optional_in_namespace("services", ref.namespace)
    service = next((candidate for candidate in services if candidate.name == ref.name), None)
    if service is None and not is_certain:
        return None
    if service is None:
        is_read = context.can_read_kind("services", ref.namespace)
        return ConfiguredService(ref, origin, "does not exist" if is_read else "was not read")
    selector = service.get_string_map("spec", "selector").items()
    if not selector:
        return ConfiguredService(ref, origin, external_name=service.get_text("spec", "externalName"))
    if not context.can_read_kind("pods", ref.namespace):
        return ConfiguredService(ref, origin, "was not read")
    pods = tuple(
        pod
        for pod in context.list_optional_in_namespace("pods", ref.namespace)
        if selector <= pod.labels.items() and not has_pod_ended(pod)
    )
    has_ready_pod = any(pod.has_condition("Ready") for pod in pods)
    return ConfiguredService(ref, origin, "" if has_ready_pod else "has no ready pod", pods)


def find_failing_caller(context: DiagnosisContext) -> tuple[ObjectRef, list[WorkloadLogLine]] | None:
    """Return a caller of the target workloads whose newest errors name them, with these lines."""
    targets = context.target_workloads
    ready_times = (pod.get_condition("Ready").get_time("lastTransitionTime") for pod in context.target_pods)
    start = max([context.now - _CALLER_WINDOW, *filter(None, ready_times)])
    for namespace in sorted(_find_caller_namespaces(context))[:_MAX_CALLERS]:
        context.add_namespace(namespace)
    callers = [
        ref
        for ref in (sorted(context.workloads.keys() - targets) if targets else ())
        if _is_running(context, ref) and not targets.isdisjoint(context.get_dependencies(ref))
    ]
    for caller in callers[:_MAX_CALLERS]:
        errors = [
            line
            for line in context.lines_by_workload.get(caller) or _read_caller_lines(context, caller)
            if line.bad and line.at and line.at > start and _names_target(context, caller, line)
        ]
        if len(errors) >= _MIN_CALLER_ERRORS:
            return caller, errors
    return None


def _find_caller_namespaces(context: DiagnosisContext) -> set[str]:
    """Return the namespaces with a Deployment whose variables or arguments name a Service of the targets."""
    addresses = {
        (ref.namespace, ref.name)
        for ref in context.services
        if context.target_workloads.intersection(context.list_service_workloads(ref))
    }
    return {
        workload.namespace
        for workload in (context.list_in_all_namespaces("deployments") if addresses else ())
        for setting in iter_manifest_settings(
            context, build_ref(workload), workload, include_config_maps=False
        )
        for host, _ in iter_hosts_in_setting(setting)
        if parse_service_host(host, workload.namespace) in addresses
    }


def _read_caller_lines(context: DiagnosisContext, caller: ObjectRef) -> Iterator[WorkloadLogLine]:
    pod = next(pod for pod in context.list_workload_pods(caller) if not has_pod_ended(pod.raw))
    for container in filter(lambda container: container.running, pod.containers):
        log = read_container_log(context, pod, container)
        context.report_unread_log(log)
        yield from log.lines


def _names_target(context: DiagnosisContext, caller: ObjectRef, line: WorkloadLogLine) -> bool:
    return any(
        context.target_workloads.intersection(
            resolve_host_to_peer(context, *address, caller.namespace).workloads
        )
        for address in iter_hosts_in_log_line(context, line.text, caller)
    )
