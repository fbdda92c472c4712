"""Servers that listen only on loopback, on the port that their Service sends requests to.

Detects: a start-up line with 127.0.0.1, ::1 or localhost and the targetPort of a Service, where the container names no
other address for that port, no probe of the kubelet reaches it, and no sidecar may serve it. Many programs print
`http://localhost` whatever they listen on: that counts only where connections to the pods fail.
Source: Kubernetes docs, "Service": requests go to the address of the pod; RFC 1122, 3.2.1.3: loopback stays in a host.
Severity: critical
Fix: bind the server to 0.0.0.0.
Example: Uvicorn running on http://127.0.0.1:8080 (Press CTRL+C to quit).
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.checks import connection_failure
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.workload_state import is_pod_superseded
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"(?:\b(?:listen(?:s|ing)?|(?:running|serving|started|starting|ready|bound|binding)\b.{0,40}?\b(?:on|at|to|addr(?:ess)?)"
    r"|Local:|Network:)\W(?:.{0,60}?[^\w.:\[])??)"
    r"(?P<address>localhost|\d{1,3}(?:\.\d{1,3}){3}|\[[0-9a-f:]{2,39}\]|::1?|\*|)(?::|\"?,? port[ =]|\",\"port\":)(?P<port>\d{2,5})\b",
    ignore_case=True,
)
"""Matches a log line in which a server reports the address and port that it listens on.

The address does not have to be a loopback address.
"""
_LOOPBACK_PATTERN = compile_linear(r"localhost|127\.[\d.]+|\[?::1\]?", ignore_case=True)
_ALL_INTERFACES_PATTERN = compile_linear(
    r"all (?:addresses|interfaces)|\b0\.0\.0\.0\b|\[::\]", ignore_case=True
)
_INTERNAL_PORT_PATTERN = compile_linear(
    r"admin|metric|prometheus|debug|pprof|management|inspector|jmx", ignore_case=True
)
_OUTBOUND_CALL_PATTERN = compile_linear(
    r"\b(?:connect(?:ing|ed)?|dial(?:ing)?|proxy(?:ing)?|forward(?:ing)?|requests?|upstream)\b",
    ignore_case=True,
)
"""Matches words for an outbound call. An address after such a word belongs to a peer."""
_PROXY_NAME_PATTERN = compile_linear(
    r"proxy|envoy|nginx|istio|linkerd|consul|caddy|traefik|httpd|tunnel|socat|varnish|bouncer|gateway"
)
_NETWORK_PROBE_HANDLERS = ("httpGet", "tcpSocket", "grpc")


def find_loopback_only_servers(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for servers that listen only on loopback, so that their Service cannot reach them."""
    for workload, line, match in context.search_application_logs(PATTERN):
        if (
            line.previous
            or not _LOOPBACK_PATTERN.fullmatch(match["address"])
            or _INTERNAL_PORT_PATTERN.search(match[0])
        ):
            continue
        if _OUTBOUND_CALL_PATTERN.search(match[0]):
            continue
        pod = context.pod_by_ref.get(ObjectRef("Pod", workload.namespace, line.pod))
        if pod is None or pod.has_succeeded or pod.deletion_time or is_pod_superseded(context, pod):
            continue
        service = _find_service_targeting_port(context, pod, match["port"])
        if (
            service
            and not _is_port_possibly_reachable(context, pod, line, match["port"])
            and _is_logged_bind_address_credible(context, pod, line, match)
        ):
            yield _build_loopback_only_finding(pod, service, line, match)


def _find_service_targeting_port(context: DiagnosisContext, pod: Pod, port: str) -> ObjectRef | None:
    """Return the Service that sends client requests to this port of the pod, or None."""
    port_aliases = _collect_port_aliases(pod, port)
    for ref, service in context.services.items():
        for service_port in (
            service.get_children("spec", "ports") if ref.namespace == pod.ref.namespace else ()
        ):
            target_port = service_port.get_text("targetPort") or service_port.get_text("port")
            internal_match = _INTERNAL_PORT_PATTERN.search(
                " ".join((service_port.get_text("name"), *port_aliases))
            )
            if (
                target_port in port_aliases
                and not internal_match
                and pod.ref in {selected_pod.ref for selected_pod in context.list_service_pods(ref)}
            ):
                return ref
    return None


def _collect_port_aliases(pod: Pod, port: str) -> set[str]:
    return {port, *(name for name, number in pod.port_numbers.items() if number == port)} - {""}


def _is_port_possibly_reachable(
    context: DiagnosisContext, pod: Pod, line: WorkloadLogLine, port: str
) -> bool:
    """Return whether a probe, a sidecar or another log line suggests that the port is open on the pod's
    address.
    """
    sidecars = [
        container
        for container in pod.containers
        if container.name != line.container and (container.running or not container.is_init)
    ]
    if (pod.ready and _is_port_probed_by_kubelet(pod, port)) or (
        len(pod.containers) > 1 and any(_can_sidecar_serve_port(sidecar, port) for sidecar in sidecars)
    ):
        return True
    return any(
        (other_line.pod, other_line.previous, match["port"]) == (line.pod, False, port)
        and (
            not _LOOPBACK_PATTERN.fullmatch(match["address"])
            or _ALL_INTERFACES_PATTERN.search(other_line.text)
        )
        for other_line, match in context.search_workload_log(pod.workload, PATTERN)
    )


def _is_port_probed_by_kubelet(pod: Pod, port: str) -> bool:
    """Return whether a kubelet probe connects to this port on the pod's address.

    A probe that names a host connects to that host and does not count.
    """
    probes = [
        container.spec.get_child(probe_field, handler)
        for container in pod.containers
        for probe_field in ("readinessProbe", "livenessProbe", "startupProbe")
        for handler in _NETWORK_PROBE_HANDLERS
    ]
    return any(
        probe.get_text("port") in _collect_port_aliases(pod, port) and not probe.get_text("host")
        for probe in probes
    )


def _can_sidecar_serve_port(sidecar: Container, port: str) -> bool:
    env_values = [variable.get_text("value") for variable in sidecar.spec.get_children("env")]
    settings_text = " ".join(
        (*sidecar.spec.get_string_list("command"), *sidecar.spec.get_string_list("args"), *env_values)
    )
    declares_port = any(
        container_port.get_text("containerPort") == port
        for container_port in sidecar.spec.get_children("ports")
    )
    return (
        declares_port
        or port in settings_text
        or bool(_PROXY_NAME_PATTERN.search(f"{sidecar.name} {sidecar.image.rpartition('/')[2]}"))
    )


def _is_logged_bind_address_credible(
    context: DiagnosisContext, pod: Pod, line: WorkloadLogLine, match: Match
) -> bool:
    """Return whether the logged address is the real bind address, and not only a link that is printed for
    developers.
    """
    if "://localhost" not in match[0].lower() or "Uvicorn" in line.text:
        return True
    if not pod.ready:
        return _is_port_probed_by_kubelet(pod, match["port"]) and any(
            "connection refused" in event.message and context.is_event_recent(event)
            for event in context.list_events_about(pod.ref)
        )
    return any(
        failure.state == "active"
        and "refused" in failure.facts["how"].lower()
        and str(pod.workload) in failure.facts["peers"].split(", ")
        for failure in connection_failure.find_connection_failures(context)
    )


def _build_loopback_only_finding(
    pod: Pod, service: ObjectRef, line: WorkloadLogLine, match: Match
) -> Finding:
    address = f"{match['address']}:{match['port']}"
    problem = f"listens only on {address}, where requests through Service {service.name} do not arrive"
    log_quote = Statement(
        f"{line.pod} logged {quote_excerpt(line.body, 160)}", (line.build_evidence_call(match["address"]),)
    )
    next_step = f"bind its server to 0.0.0.0 instead of {match['address']}"
    finding = build_object_finding(
        "loopback_only",
        pod.workload,
        problem,
        next_step,
        since=line.at,
        details=[log_quote],
        key=match["port"],
    )
    return finding.with_facts(hash=pod.template_hash)


CHECK = Check(
    find_loopback_only_servers,
    explains=frozenset({"probe_failing"}),
    symptom=Symptom.ROUTING,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.POD_FAULT,
)
