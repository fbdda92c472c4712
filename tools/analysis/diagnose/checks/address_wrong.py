"""Settings that name a Service which does not exist, or a port which the Service does not offer.

Detects: the host and port of a failed call compared with the Services, where a setting of a workload holds that address.
Whoever passes the error on is told as affected.
Source: Kubernetes docs, "Service": a cluster IP forwards only the ports in spec.ports.
Severity: critical
Fix: correct the setting.
Example: Deployment shop/web is set to reach db:5433 by variable DB_URL, and Service db offers port 5432.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.diagnose.check import Check, cache_findings_per_context
from interlock.tools.analysis.diagnose.checks import connection_failure
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.dependencies import (
    Setting,
    iter_hosts_in_setting,
    iter_workload_settings,
)
from interlock.tools.analysis.diagnose.inputs.hosts import (
    is_cluster_internal_host,
    parse_service_host,
    resolve_host_to_peer,
)
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


@cache_findings_per_context
def find_wrong_addresses(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for settings that name a missing Service or port to which calls are failing."""
    failures = [
        connection_finding
        for connection_finding in connection_failure.find_connection_failures(context)
        if connection_finding.state == "active" and connection_finding.facts["host"]
    ]
    for failure in failures:
        namespace = failure.workload.namespace
        host, _, port = failure.facts["peer"].partition(":")
        if not (reason := _explain_unreachable_address(context, host, port, namespace)):
            continue
        service_namespace, service_name = parse_service_host(host, namespace)
        lacks_service = ObjectRef("Service", service_namespace, service_name) not in context.services and any(
            (ref.namespace, ref.name) == (service_namespace, service_name) for ref in context.workloads
        )
        reason = f"workload {service_name} has no Service" if lacks_service else reason
        neighbours = (ref for ref in context.workloads if ref.namespace == namespace)
        for ref in (failure.workload, *neighbours):
            if setting := _find_setting_with_address(context, ref, host, port):
                problem = f"is set to reach {failure.facts['peer']} by {setting.location}, and {reason}"
                finding = build_object_finding(
                    "address_wrong", ref, problem, f"create Service {service_name}" if lacks_service else f"correct {setting.location}", since=failure.since,
                    details=failure.details[:1], key=failure.facts["peer"],
                )  # fmt: skip
                yield finding.with_facts(
                    line=failure.facts["line"],
                    absent=f"{service_namespace}/{service_name}",
                    unexposed="yes" if lacks_service else "",
                )
                break


def _explain_unreachable_address(context: DiagnosisContext, host: str, port: str, namespace: str) -> str:
    """Return the reason why the address leads nowhere: its Service is missing or lacks the port.

    Return an empty string if neither can be shown, for example for a host outside the cluster.
    """
    service = resolve_host_to_peer(context, host, port, namespace).service
    if service is None:
        if not is_cluster_internal_host(host, context, namespace) or host == "localhost" or not port:
            return ""
        service_namespace, service_name = parse_service_host(host, namespace)
        services_were_read = service_namespace in context.namespaces and context.can_read_kind(
            "services", service_namespace
        )
        is_pod = any(pod.ref.name == service_name for pod in context.pods)
        return (
            "no Service has that name" if services_were_read and not is_pod and host.count(".") <= 4 else ""
        )
    service_object = context.services[service]
    offered_ports = [port_spec.get_text("port") for port_spec in service_object.get_children("spec", "ports")]
    # A headless Service resolves to the addresses of its pods, where any port may be open.
    forwards_ports = (
        service_object.get_text("spec", "clusterIP") != "None"
        and service_object.get_text("spec", "type") != "ExternalName"
    )
    is_port_missing = forwards_ports and port and offered_ports and port not in offered_ports
    return f"Service {service.name} offers port {format_name_list(offered_ports)}" if is_port_missing else ""


def _find_setting_with_address(
    context: DiagnosisContext, workload: ObjectRef, host: str, port: str
) -> Setting | None:
    """Find the setting that holds this address.

    If one setting holds only the host, return the separate setting that holds the port.
    """
    workload_settings = list(iter_workload_settings(context, workload))
    service = resolve_host_to_peer(context, host, port, workload.namespace).service
    for setting in workload_settings:
        for setting_host, setting_port in iter_hosts_in_setting(setting):
            if setting_host != host and (
                service is None
                or resolve_host_to_peer(context, setting_host, setting_port, workload.namespace).service
                != service
            ):
                continue
            if setting_port == port or (service is None and not setting_port):
                return setting
            if port_setting := next(
                (
                    other_setting
                    for other_setting in workload_settings
                    if not setting_port and other_setting.text == port
                ),
                None,
            ):
                return port_setting
    return None


def link_wrong_address_to_failure(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Return the reason why a wrong address explains a connection failure, or an empty string.

    The address must be in the error of the workload itself, or of a workload in its namespace that passes the
    error on.
    """
    is_same_address = (
        cause.facts["key"] == effect.facts["peer"] and cause.workload.namespace == effect.workload.namespace
    )
    return f"{effect.workload} logs the address that {cause.workload} is set to" if is_same_address else ""


CHECK = Check(find_wrong_addresses, symptom=Symptom.UNREACHABLE, remedy=RemedyKind.FIX_CONFIG)
