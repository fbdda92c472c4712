"""Host names that a workload cannot resolve, with the name.

Detects: getaddrinfo ENOTFOUND and EAI_AGAIN, `no such host`, NXDOMAIN, SERVFAIL, "Name or service not known",
"Temporary failure in name resolution", UnknownHostException, BusyBox's `bad address` in logs.
Source: POSIX getaddrinfo (EAI_NONAME, EAI_AGAIN); RFC 1035 response codes; Kubernetes docs, "DNS for Services and Pods".
Severity: critical
Fix: correct the name, or restore the DNS server of the cluster.
Example: getaddrinfo ENOTFOUND cache.shop.svc.cluster.local.
Elsewhere: k8sgpt log.go (any line with error or failure words); HolmesGPT runbooks/networking/dns_troubleshooting_instructions.md.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import datetime, timedelta
from difflib import get_close_matches

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait, cache_findings_per_context
from interlock.tools.analysis.diagnose.findings.forwarders import Forwarder, find_failing_dns_forwarder
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.stopped_errors import has_stopped_logging_errors
from interlock.tools.analysis.diagnose.inputs.container_logs import DNS_WORKLOAD_PREFIXES
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import is_cluster_internal_host, resolve_host_to_peer
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.hosts import DNS_LABEL_REGEX, iter_hosts_in_text

_RESOLVER_ERROR_REGEX = (
    r"ENOTFOUND|EAI_AGAIN|no such host|NXDOMAIN|SERVFAIL|Name or service not known|nodename nor servname"
    r"|Temporary failure in name resolution"
    r"|UnknownHostException|getaddrinfo (failed|error)|could not translate host name|NameResolutionError"
    r"|server misbehaving|dns lookup failed|name resolution failed|unresolvable host|host not found in upstream|lookup \S+ on \S+:53"
    r"|\w+: bad address '[\w.-]+|Unknown (?:MySQL )?server host"
)
_UNRESOLVED_HOST_REGEX = (
    r"(?:could ?n[o']t|cannot|can't|unable to|failed to) resolve"
    r"(?::|$|(?: \w+){0,2} (?:host\w*|names?|address\w*|dns|server|domain|proxy)\b| [\"'`]?[\w-]+(?:[\"'`:,;.]|$))"
)
"""Matches "cannot resolve" errors that are about a host or a single name.

Programs also resolve versions, dependencies and placeholders, and those errors must not match.
"""
PATTERN = compile_linear(rf"\b(?:{_RESOLVER_ERROR_REGEX})\b|\b{_UNRESOLVED_HOST_REGEX}", ignore_case=True)
_HOST_REGEX = rf"((?:{DNS_LABEL_REGEX}\.)*{DNS_LABEL_REGEX})\.?"
_HOST_NAME_PATTERN = compile_linear(
    rf"\b(?:ENOTFOUND|EAI_AGAIN|lookup|resolve(?: host(?:name)?)?:?|host name|hostname|UnknownHostException:|host:|name|not found in upstream|bad address|server host)"
    rf"\s+[\"'`]?{_HOST_REGEX}(?:[\"'`\s:;,)]|$)",
    ignore_case=True,
)
_NON_HOST_WORDS = frozenset(
    [
        "failed",
        "srv",
        "failure",
        "error",
        "host",
        "name",
        "on",
        "in",
        "the",
        "to",
        "service",
        "for",
        "hostname",
        "address",
        "or",
        "resolution",
        "is",
        "not",
        "of",
    ]
)


_NEGATIVE_CACHE_TIME = timedelta(seconds=90)
_RECOVERY_SILENCE = timedelta(seconds=10)
"""The time without failed lookups after which a busy caller counts as recovered, if the name exists now.

The name was then only cached as absent.
"""


def extract_unresolved_host(text: str) -> str:
    """Return the host name that a log line reports as unresolved, or an empty string."""
    for match in _HOST_NAME_PATTERN.finditer(text):
        if match[1].lower() not in _NON_HOST_WORDS and not match[1].isdigit():
            return match[1]
    return next((host for host, _ in iter_hosts_in_text(text)), "")


def _get_host_group_key(line: WorkloadLogLine, match: Match) -> str:
    return extract_unresolved_host(line.text)


@cache_findings_per_context
def find_dns_failures(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and host name that its log reports as unresolved.

    Errors that name no host are reported only if no other DNS error of the workload names one.
    """
    failure_groups = group_matching_log_lines(context, PATTERN, _get_host_group_key)
    workloads_with_named_host = {group.workload for group in failure_groups if group.key}
    for group in failure_groups:
        if group.key or group.workload not in workloads_with_named_host:
            yield _build_dns_failure_finding(context, group)


def _build_dns_failure_finding(context: DiagnosisContext, group: LogLineGroup) -> Finding:
    host = group.key
    unready_resolver = _find_unready_dns_pod(context)
    headline = (
        f"{group.subject} cannot resolve the DNS name {host}"
        if host
        else f"{group.subject} cannot resolve names by DNS"
    )
    failure = build_log_finding(context, "dns_failure", "infrastructure" if unready_resolver else "configuration_error", group, headline, PATTERN,
                  facts={"host": host})  # fmt: skip
    extra_details = []
    if host and is_cluster_internal_host(host, context, group.workload.namespace):
        target_peer = resolve_host_to_peer(context, host, "", group.workload.namespace)
        service_namespace = host.split(".")[1] if "." in host else group.workload.namespace
        service_object = context.services.get(target_peer.service) if target_peer.service else None
        if service_object and (external_name := service_object.get_text("spec", "externalName")):
            failure = failure.with_facts(target=external_name, service=service_object.name)
        elif (
            service_object
            and not unready_resolver
            and (
                _is_failure_before_service_creation(service_object.created_at, group)
                or has_stopped_logging_errors(context, group.workload, group.lines, _RECOVERY_SILENCE)
            )
        ):
            failure = replace(failure, state="recovered", until=group.last_seen)
        elif service_object and service_object.get_text("spec", "clusterIP") != "None":
            failure = failure.with_facts(exists="yes")
        if target_peer.service is None and context.can_read_kind("services", service_namespace):
            service_name = host.split(".")[0]
            workload_exists = any(
                ref.name == service_name and ref.namespace == service_namespace for ref in context.workloads
            )
            similar_names = (
                []
                if workload_exists
                else get_close_matches(
                    service_name, context.get_objects_by_name("services", service_namespace) or (), 1, 0.8
                )
            )
            failure = failure.with_facts(
                absent=f"{service_namespace}/{service_name}", unexposed="yes" if workload_exists else ""
            )
            suggestion_clause = f"; Service {similar_names[0]} does" if similar_names else ""
            failure = failure.with_facts(near=similar_names[0]) if similar_names else failure
            extra_details.append(
                Statement(
                    f"No Service {host.split('.')[0]} exists in namespace {service_namespace}{suggestion_clause}"
                )
            )
    if unready_resolver:
        extra_details.append(Statement(f"{unready_resolver} is not Ready"))
    is_external = host and not is_cluster_internal_host(host, context, group.workload.namespace)
    if is_external and (forwarder := find_failing_dns_forwarder(context, group)):
        failure = _add_failing_forwarder_cause(failure, forwarder)
    return failure.with_details(*extra_details)


def _is_failure_before_service_creation(service_created_at: datetime | None, group: LogLineGroup) -> bool:
    """Return whether the lookups failed only before the Service was created, or while resolvers still cached
    the name as absent.
    """
    return (
        service_created_at is not None
        and group.last_seen is not None
        and group.last_seen - service_created_at <= _NEGATIVE_CACHE_TIME
    )


def _add_failing_forwarder_cause(failure: Finding, forwarder: Forwarder) -> Finding:
    """Add a failing DNS forwarder to the finding as its cause.

    The name is correct, but the server that should resolve it does not answer.
    """
    reason = f"the cluster's DNS forwards it to {forwarder.address}, which {forwarder.how}"
    step = f"restore the DNS server {forwarder.address} or the route to it"
    if forwarder.recently_edited:
        reason += f"; ConfigMap {forwarder.config_map_name} was edited just before"
        step = f"check the forwarder {forwarder.address} in ConfigMap {forwarder.config_map_name}, or undo that edit"
    elif forwarder.config_map_name:
        step += f", or correct that address in ConfigMap {forwarder.config_map_name}"
    failure = replace(
        failure, category="configuration_error" if forwarder.recently_edited else "infrastructure"
    )
    return failure.with_cause_details(*forwarder.statements).with_facts(forwarder=reason, next=step)


def _find_unready_dns_pod(context: DiagnosisContext) -> ObjectRef | None:
    for pod in context.pods:
        if (
            any(pod.raw.name.startswith(name) for name in DNS_WORKLOAD_PREFIXES)
            and not pod.ready
            and not pod.has_succeeded
        ):
            return pod.ref
    return None


def build_dns_failure_brief(finding: Finding) -> Brief:
    host = finding.facts["host"]
    problem = f"cannot resolve the DNS name {host}" if host else "cannot resolve names by DNS"
    if forwarder_reason := finding.facts.get("forwarder"):
        return Brief(f"{problem}: {forwarder_reason}", finding.facts["next"])
    if external_name := finding.facts.get("target"):
        service = finding.facts["service"]
        return Brief(
            f"cannot resolve {external_name}, to which Service {service} leads",
            f"correct the externalName of Service {service}",
        )
    resolver_is_down = finding.category == "infrastructure"
    if finding.facts.get("exists"):
        problem = f"{problem}, though that Service exists"
        if resolver_is_down:
            return Brief(problem, "restore the DNS of the cluster", remedy=RemedyKind.REPAIR_DEPENDENCY)
        return Brief(
            problem, "check whether its pods reach the DNS of the cluster", remedy=RemedyKind.INVESTIGATE
        )
    if finding.facts.get("unexposed"):
        name = host.split(".")[0]
        return Brief(
            f"{problem}: workload {name} has no Service",
            f"create Service {name}",
            remedy=RemedyKind.CREATE_OBJECT,
        )
    if similar_name := finding.facts.get("near"):
        return Brief(
            f"{problem}: no Service has that name, but {similar_name} exists", f"call it {similar_name}"
        )
    # A name without a Service would not resolve with a healthy DNS either.
    if resolver_is_down and not finding.facts.get("absent"):
        return Brief(problem, "restore the DNS of the cluster")
    if not host:
        return Brief(problem, "check the host names in its settings", remedy=RemedyKind.INVESTIGATE)
    return Brief(problem, f"correct the host name {host} or create what it names")


CHECK = Check(
    find_dns_failures,
    build_dns_failure_brief,
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.LOGGED,
)
