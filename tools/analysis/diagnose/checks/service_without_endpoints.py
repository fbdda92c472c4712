"""Services behind which nobody answers: no pod selected, no selected pod Ready, or a port nobody has.

Detects: a selector that matches no pod, one whose pods are none of them Ready, and a targetPort that no container of the
selected pods declares: a named one always, a number where a caller is refused,
the pods say that they listen elsewhere, or their last rollout took the port away. A port that is forwarded by UDP to a TCP server.
If another port of the Service is served, a numeric one counts only where a failed call went to it or a rollout took it away.
Source: Kubernetes docs, "Service", "EndpointSlices": only Ready pods become endpoints.
Severity: critical
Fix: correct the selector or the targetPort, or bring the pods up.
Example: Service shop/cart selects app=cart-v2, which no pod carries.
Elsewhere: k8sgpt service.go; Popeye svc.go (1100, 1105, 1106).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.formats.json_view import JsonView
from interlock.core.text.linear_regex import LineBlocks
from interlock.core.text.wording import format_name_list, truncate_words_with_ellipsis
from interlock.tools.analysis.diagnose.check import Check, cache_findings_per_context
from interlock.tools.analysis.diagnose.checks import connection_failure
from interlock.tools.analysis.diagnose.findings.phrases import (
    quote_excerpt,
    read_note_annotation,
)
from interlock.tools.analysis.diagnose.findings.probes import LISTENING_PORT_PATTERN
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.revisions import find_last_rollout
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import (
    Brief,
    ChainPart,
    Finding,
    Statement,
    build_get_object_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_PUBLIC_SERVICE_TYPES = ("LoadBalancer", "NodePort")
_DEFAULT_PORT_BY_SCHEME = {"http": "80", "https": "443"}


@cache_findings_per_context
def find_services_without_endpoints(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for Services that select no Ready pod or forward to the wrong port or protocol.

    Services without a selector are skipped.
    """
    for ref, service in context.services.items():
        if not service.get_string_map("spec", "selector") or not context.can_read_kind("pods", ref.namespace):
            continue
        pods = [pod for pod in context.list_service_pods(ref) if not pod.has_succeeded]
        if not pods:
            yield from _diagnose_service_without_pods(context, ref, service)
        elif not any(pod.ready for pod in pods):
            text = f"{ref} has 0 ready endpoints: 0 of {len(pods)} selected pods are Ready"
            yield _build_no_endpoints_finding(context, ref, text, pods, "effect")
        elif (mismatch_text := _describe_port_protocol_mismatch(service, pods)) and _is_tcp_traffic_expected(
            context, ref, pods
        ):
            yield _build_no_endpoints_finding(
                context, ref, f"{ref} {mismatch_text}", pods, "fault"
            ).with_facts(other_protocol=mismatch_text)
        elif undeclared_port := _find_undeclared_named_target_port(service, pods):
            text = f"{ref} targets port {undeclared_port}, which no container of its pods declares"
            yield _build_no_endpoints_finding(context, ref, text, pods, "fault").with_facts(
                port=undeclared_port, names=format_name_list(sorted(_collect_port_names(pods) - {""}))
            )
        elif mismatch_text := _describe_undeclared_numeric_target_port(context, ref, pods):
            yield _build_no_endpoints_finding(
                context, ref, f"{ref} {mismatch_text}", pods, "fault"
            ).with_facts(other_port=mismatch_text)
        elif (logged_mismatch_text := _describe_logged_port_mismatch(context, service, pods)) and str(
            ref
        ) in _collect_unreachable_services(context):
            yield _build_no_endpoints_finding(
                context, ref, f"{ref} {logged_mismatch_text}", pods, "fault"
            ).with_facts(other_port=logged_mismatch_text)


def _is_tcp_traffic_expected(context: DiagnosisContext, service_ref: ObjectRef, pods: list[Pod]) -> bool:
    """Return whether TCP is really needed: a probe uses a target port of the Service, or a caller cannot
    connect.
    """
    probes = (
        container.spec.get_child(f"{probe_type}Probe")
        for container in pods[0].containers
        for probe_type in ("readiness", "liveness")
    )
    probe_ports = {
        probe.get_text(handler, "port") for probe in probes for handler in ("httpGet", "tcpSocket", "grpc")
    }
    target_ports = {
        _get_target_port(port) for port in context.services[service_ref].get_children("spec", "ports")
    }
    return bool(probe_ports & target_ports) or str(service_ref) in _collect_unreachable_services(context)


def _diagnose_service_without_pods(
    context: DiagnosisContext, ref: ObjectRef, service: KubeObject
) -> Iterator[Finding]:
    selector = ", ".join(
        f"{key}={value}" for key, value in service.get_string_map("spec", "selector").items()
    )
    backend_workloads = [
        workload for workload in context.list_service_workloads(ref) if workload in context.workloads
    ]
    if backend_workloads and all(
        context.workloads[workload].get_int("spec", "replicas") == 0 for workload in backend_workloads
    ):
        # The workload was scaled down on purpose. That is a problem only if the user asks about it, an alert
        # fired, or a caller needs it.
        is_needed = (
            ref in context.targets
            or backend_workloads[0] in context.targets
            or context.scope.alert is not None
        )
        note = read_note_annotation(context.workloads[backend_workloads[0]])
        is_needed = is_needed or (bool(context.scope.namespaces) and not context.targets and not note)
        text = f"{ref} has 0 endpoints: {backend_workloads[0]} is scaled to 0 replicas"
        finding = _build_no_endpoints_finding(context, ref, text, [], "fault", backend_workloads[0])
        finding = finding.with_facts(scaled_down=backend_workloads[0].name, note=note)
        if note:
            finding = finding.with_details(
                Statement(
                    f"{backend_workloads[0]} says {quote_excerpt(note)}",
                    (build_get_object_call(backend_workloads[0]),),
                )
            )
        has_impact = is_needed or str(ref) in _collect_unreachable_services(context)
        yield finding if has_impact else replace(finding, part="context", severity="info")
    elif backend_workloads:
        yield _build_no_endpoints_finding(
            context,
            ref,
            f"{ref} has 0 endpoints: {backend_workloads[0]} has 0 pods",
            [],
            "effect",
            backend_workloads[0],
        )
    else:
        intended_workload = _guess_intended_service_workload(context, ref, service)
        text = f"{ref} has 0 endpoints: its selector {selector} matches 0 pods"
        selector_finding = _build_no_endpoints_finding(context, ref, text, [], "fault", intended_workload)
        selector_finding = selector_finding.with_facts(selector=selector)
        if intended_workload:
            differences = _describe_selector_label_differences(context, service, intended_workload)
            calls = (build_get_object_call(intended_workload),)
            statements = [Statement(f"The pods of {intended_workload} {text}", calls) for text in differences]
            yield selector_finding.with_details(*statements).with_facts(differing=" and ".join(differences))
        elif _is_service_in_use(context, ref):
            yield selector_finding
        else:
            yield replace(selector_finding, part="context", severity="info")


def _is_service_in_use(context: DiagnosisContext, ref: ObjectRef) -> bool:
    """Return whether the Service was asked about, is routed to, is public or is called by a workload.

    Clusters have many unused Services that outlived their workload or wait for a pod to take a role.
    """
    if (
        ref in context.targets
        or ref in context.routes.services
        or context.services[ref].get_text("spec", "type") in _PUBLIC_SERVICE_TYPES
    ):
        return True
    callers = (workload for workload in context.workloads if workload.namespace == ref.namespace)
    return str(ref) in _collect_unreachable_services(context) or any(
        ref in context.get_dependencies(caller) for caller in callers
    )


def _describe_selector_label_differences(
    context: DiagnosisContext, service: KubeObject, workload: ObjectRef
) -> list[str]:
    """Describe how the labels of the workload's pods differ from the Service's selector."""
    labels = context.workloads[workload].get_string_map("spec", "template", "metadata", "labels")
    selector_labels = service.get_string_map("spec", "selector").items()
    return [
        f"have {key}={labels[key]}, not {key}={value}" if key in labels else f"have no label {key}"
        for key, value in selector_labels
        if labels.get(key) != value
    ]


def _collect_unreachable_services(context: DiagnosisContext) -> set[str]:
    """Return the Services that a workload cannot reach, according to its log.

    This evidence is needed because a port can be open even if no container declares it.
    """
    return {finding.facts["service"] for finding in connection_failure.find_connection_failures(context)}


def _describe_port_protocol_mismatch(service: KubeObject, pods: list[Pod]) -> str:
    """Describe a port that the containers serve over TCP but the Service forwards only over another protocol,
    or return ''.
    """
    container_ports = [
        port for container in pods[0].containers for port in container.spec.get_children("ports")
    ]
    protocols_by_target_port: dict[str, set[str]] = {}
    for port in service.get_children("spec", "ports"):
        target_port = _get_target_port(port)
        protocols_by_target_port.setdefault(target_port, set()).add(port.get_text("protocol") or "TCP")
    for target_port, protocols in protocols_by_target_port.items():
        served_protocols = {
            container_port.get_text("protocol") or "TCP"
            for container_port in container_ports
            if target_port in (container_port.get_text("containerPort"), container_port.get_text("name"))
        }
        # Report only pods that serve TCP. A declared port defaults to TCP, so a UDP program is often declared
        # wrongly and still works.
        if served_protocols and not served_protocols & protocols and "TCP" in served_protocols:
            return f"forwards port {target_port} by protocol {format_name_list(sorted(protocols))}, and its pods serve TCP there"
    return ""


def _describe_undeclared_numeric_target_port(
    context: DiagnosisContext, ref: ObjectRef, pods: list[Pod]
) -> str:
    """Describe a numeric target port that no container declares and that is shown to be broken, or return ''.

    A Service often has a spare port, such as 443. If another port is served, the failure must concern this one.
    """
    number_by_port_name = {name: number for pod in pods for name, number in pod.port_numbers.items()}
    declared_ports = set(number_by_port_name.values())
    service_ports = context.services[ref].get_children("spec", "ports")
    target_ports = {
        number_by_port_name.get(target, target) for target in map(_get_target_port, service_ports)
    }
    for port in service_ports if declared_ports else ():
        target_port = _get_target_port(port)
        if not target_port.isdigit() or target_port in declared_ports:
            continue
        failed_ports = _collect_failed_call_ports(context, ref)
        has_failed_call = bool(failed_ports)
        if target_ports & declared_ports:
            has_failed_call = port.get_text("port") in failed_ports
        listening_ports = _collect_logged_listening_ports(context, pods)
        listens_elsewhere = bool(listening_ports) and target_ports.isdisjoint(listening_ports)
        if has_failed_call or listens_elsewhere or target_port in _collect_removed_ports(context, pods):
            return f"sends port {port.get_text('port')} to {target_port}, and its pods listen on {', '.join(sorted(declared_ports))}"
    return ""


def _get_target_port(service_port: JsonView) -> str:
    return service_port.get_text("targetPort") or service_port.get_text("port")


def _collect_failed_call_ports(context: DiagnosisContext, ref: ObjectRef) -> set[str]:
    """Return the ports of the Service that failed calls went to. An unknown port is ''."""
    ports = set()
    for finding in connection_failure.find_connection_failures(context):
        if finding.facts["service"] != str(ref):
            continue
        host = finding.facts["host"]
        default_ports = (
            port
            for scheme, port in _DEFAULT_PORT_BY_SCHEME.items()
            if any(f"{scheme}://{host}" in line.text for line in finding.lines)
        )
        ports.add(finding.facts["peer"].removeprefix(host).lstrip(":") or next(default_ports, ""))
    return ports


def _collect_removed_ports(context: DiagnosisContext, pods: list[Pod]) -> set[str]:
    """Return the container ports that the last rollout of the pods removed."""
    change = find_last_rollout(context, pods[0].workload)
    return {str(field.old) for field in change.fields if ".ports" in field.path} if change else set()


def _collect_logged_listening_ports(context: DiagnosisContext, pods: list[Pod]) -> set[str]:
    """Return the ports on which the pods listen, according to their logs."""
    logs = (LineBlocks([line.text for line in context.list_pod_log_lines(pod.ref)]) for pod in pods)
    return {match[1] for log in logs for _, match in log.iter_matching_lines(LISTENING_PORT_PATTERN)}


def _describe_logged_port_mismatch(context: DiagnosisContext, service: KubeObject, pods: list[Pod]) -> str:
    """Describe the mismatch if the pods log that they listen on other ports than the Service's target ports,
    or return ''.
    """
    listening_ports = _collect_logged_listening_ports(context, pods)
    port_mappings = [
        (port.get_text("port"), port.get_text("targetPort")) for port in service.get_children("spec", "ports")
    ]
    if not (listening_ports and port_mappings) or any(
        not target.isdigit() or target in listening_ports for _, target in port_mappings
    ):
        return ""
    port, target = port_mappings[0]
    return f"sends port {port} to {target}, and its pods listen on {', '.join(sorted(listening_ports))}"


def _guess_intended_service_workload(
    context: DiagnosisContext, ref: ObjectRef, service: KubeObject
) -> ObjectRef | None:
    """Return the workload that the Service was probably meant for, or None.

    That workload's name equals the Service's name or one of its selector values.
    """
    candidate_names = {*service.get_string_map("spec", "selector").values(), ref.name}
    return next(
        (
            workload
            for workload in context.workloads
            if workload.namespace == ref.namespace and workload.name in candidate_names
        ),
        None,
    )


def _collect_port_names(pods: list[Pod]) -> set[str]:
    containers = (container for pod in pods for container in pod.containers)
    return {
        port.get_text("name") for container in containers for port in container.spec.get_children("ports")
    }


def _find_undeclared_named_target_port(service: KubeObject, pods: list[Pod]) -> str:
    port_names = _collect_port_names(pods)
    for port in service.get_children("spec", "ports"):
        target_port = port.get_value("targetPort")
        if isinstance(target_port, str) and not target_port.isdigit() and target_port not in port_names:
            return target_port
    return ""


def _build_no_endpoints_finding(
    context: DiagnosisContext,
    ref: ObjectRef,
    text: str,
    pods: list[Pod],
    part: ChainPart,
    workload: ObjectRef | None = None,
) -> Finding:
    details: tuple[Statement, ...] = ()
    service = context.services[ref]
    selector = service.get_string_map("spec", "selector")
    if part == "fault" and selector:
        key, value = next(iter(selector.items()))
        details = (Statement(f"The selector of {ref} has {key} {value}", (build_get_object_call(ref),)),)
    return Finding(
        "service_without_endpoints", "configuration_error", ref, pods[0].workload if pods else workload or ref,
        Statement(text), part=part, details=details, facts={"service": str(ref)}, is_certain=context.can_read_kind("pods", ref.namespace),
    )  # fmt: skip


def build_no_endpoints_brief(finding: Finding) -> Brief:
    """Return the summary and next step that fit the reason why the Service has no working endpoint."""
    selector, port, scaled_down_name = (
        finding.facts.get(key, "") for key in ("selector", "port", "scaled_down")
    )
    if finding.facts.get("other_port"):
        return Brief(finding.facts["other_port"], "correct the targetPort")
    if finding.facts.get("other_protocol"):
        return Brief(finding.facts["other_protocol"], "set the protocol of that port of the Service to TCP")
    if selector:
        label_differences = finding.facts.get("differing")
        return Brief(
            f"selects no pod: no pod has the labels {selector}{f'; the pods of {finding.workload.name} {label_differences}' if label_differences else ''}",
            "correct the selector or the labels of the pods",
        )
    if port:
        declared_ports_text = f", only {finding.facts['names']}" if finding.facts["names"] else ""
        return Brief(
            f"has no endpoint: no container declares its port {port}{declared_ports_text}",
            "correct the targetPort",
        )
    note = finding.facts.get("note")
    note_text = f" (its note says “{truncate_words_with_ellipsis(note, 90)}”)" if note else ""
    return Brief(
        f"has no endpoint: {scaled_down_name} is scaled to 0{note_text}"
        if scaled_down_name
        else "has no ready endpoint",
        f"scale up {scaled_down_name} if it is meant to run" if scaled_down_name else "",
        remedy=RemedyKind.SCALE if scaled_down_name else None,
    )


CHECK = Check(
    find_services_without_endpoints,
    build_no_endpoints_brief,
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.FIX_CONFIG,
)
