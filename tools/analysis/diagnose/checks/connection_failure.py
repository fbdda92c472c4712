"""Peers a workload cannot reach: refused, timed out, reset, no route, or answering with 5xx.

Detects: the error words of sockets and HTTP clients in logs, with the peer's host and port, and looks up which Service
and workload the peer is.
Source: POSIX connect(2) errors ECONNREFUSED, ETIMEDOUT, ECONNRESET, EHOSTUNREACH; HTTP 502, 503, 504.
Severity: critical
Fix: look at the peer that is named: its pods, its port, its policies.
Example: dial tcp 10.96.4.7:6379: connect: connection refused.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, Pattern, compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait, cache_findings_per_context
from interlock.tools.analysis.diagnose.checks import (
    credential_refused,
    credit_used_up,
    dns_failure,
    pool_exhausted,
    quota_used_up,
)
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import (
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import (
    Peer,
    is_cluster_internal_host,
    resolve_host_to_peer,
)
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.hosts import extract_called_host_and_port, iter_hosts_in_text

PATTERN = compile_whole_word_pattern(
    r"connection refused|(?:WSA)?ECONNREFUSED|connect(ion)? timed out|ETIMEDOUT|i/o timeout|connection reset|ECONNRESET"
    r"|connect(?:ing|ion)? to \S{1,120} timed out|no route to host|EHOSTUNREACH|ENETUNREACH|network is unreachable|upstream connect error|no healthy upstream"
    r"|context deadline exceeded|connection closed unexpectedly|server closed the connection|could not connect to server"
    r"|upstream (timed out|prematurely closed)|50[234] (Bad Gateway|Service Unavailable|Gateway Time-?out)"
    r"|time(?:d )?-?out after \d+ ?m?s(?:ec)?|(?:no|did not|does not|gave no) (?:answer|response|reply|respond) (?:with)?in \d+ ?m?s(?:ec)?"
    r"|failed to connect|cannot connect|could not connect|unable to connect|connection errors?|Read timed out|dial tcp"
    r"|\b\w*(?:Timeout|Communications|Connect|Connection)Exception\b|\b\w*TimeoutError\b|\b(?-i:Connection\w*Error)\b|\b(?:Read|Connect)Timeout\b"
    r"|Communications link failure|Failed connecting to|connection to .{0,120}could not be established"
    r"|timed out \(configured timeouts|No replica set members|not present in metadata after \d+ ?ms|429 Too Many Requests|can't connect|failed to open TCP connection|\bOpenTimeout\b|request time(?:d )?-?out"
    r"|error sending request for url \S{1,300} (?:[\w ()]{1,40}: )?operation timed out|Client\.Timeout exceeded while awaiting headers"
    r"|(?:answered|status(?: code)?:?|returned|HTTP|error:?) 50[234]\b|\bRateLimit\w*(?:Error|Exception)|\bThrottl\w{2,20}(?:Exception|Error)\b"
    r"|\brate (?:limit )?(?:exceeded|reached)|\bResource_?Exhausted\b|(?:status(?: code)?|HTTP|HTTP/\d(?:\.\d)?)[:= ]{1,2}429\b",
)
_CLOSED_BY_CALLER_PATTERN = compile_linear(
    r"context cancell?ed|operation was cancell?ed|use of closed network connection|transport is closing"
)
"""Matches errors that mean that the program closed the connection itself."""
_PROBE_FAILURE_PATTERN = compile_linear(r"probe (failed|errored)", ignore_case=True)
_EXPIRED_CERTIFICATE_PATTERN = compile_linear(r"certificate .{0,100}expired", ignore_case=True)
"""Matches expired certificate errors. A peer that refuses a certificate is reachable."""
_VAGUE_ERROR_PATTERN = compile_linear(
    r"^(dial tcp|(failed|cannot|could not|unable) (to )?connect|failed connecting to|connection error|\w+(exception|error)$)",
    ignore_case=True,
)
_TIMEOUT_PATTERN = compile_linear(r"timed? ?-?out|TIMEDOUT|timeout|deadline exceeded", ignore_case=True)
_RATE_LIMIT_PATTERN = compile_linear(
    r"^(?:429\b|rate|throttl|resource_?exhausted)|[:= ]429$", ignore_case=True
)
_OWN_CLIENT_LIMIT_PATTERN = compile_linear(
    r"\bfor (?:client|user|tenant|ip)\b|\bof (?:the )?client\b", ignore_case=True
)
"""Matches lines in which a program limits its own clients. That is normal operation."""
_MORE_SPECIFIC_PATTERNS: tuple[Pattern, ...] = (
    pool_exhausted.PATTERN,
    credit_used_up.REFUSAL,
    quota_used_up.REFUSAL,
    compile_linear(credential_refused.MQTT_LOGIN_REFUSED_REGEX, ignore_case=True),
)


@dataclass(frozen=True)
class TimeOut:
    """Calls of a workload that got no answer.

    The target is either the workloads in `peers` or a host outside the cluster.
    """

    workload: ObjectRef
    peers: tuple[ObjectRef, ...]
    external_host: str = ""


def _extract_unreachable_address(line: WorkloadLogLine, match: Match) -> str | None:
    if (
        line.is_informational
        or _CLOSED_BY_CALLER_PATTERN.search(line.text)
        or any(pattern.search(line.text) for pattern in _MORE_SPECIFIC_PATTERNS)
    ):
        return None
    if (
        dns_failure.PATTERN.search(line.text)
        or _PROBE_FAILURE_PATTERN.search(line.text)
        or _EXPIRED_CERTIFICATE_PATTERN.search(line.text)
        or _OWN_CLIENT_LIMIT_PATTERN.search(line.text)
    ):
        return None
    host, port = extract_called_host_and_port(line.text)
    return f"{host}:{port}" if port else host


@cache_findings_per_context
def find_connection_failures(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and peer that its log reports as unreachable.

    Errors that name no peer are reported only if no other connection error of the workload names one.
    """
    failure_groups = group_matching_log_lines(context, PATTERN, _extract_unreachable_address)
    workloads_with_named_peer = {group.workload for group in failure_groups if group.key}
    for group in failure_groups:
        if group.key or group.workload not in workloads_with_named_peer:
            yield _build_connection_failure_finding(context, group)


def find_call_timeouts(context: DiagnosisContext) -> Iterator[TimeOut]:
    """Yield the calls that got no answer at all, for example because packets are dropped on the way."""
    for group in group_matching_log_lines(context, PATTERN, _extract_unreachable_address):
        host, port = extract_called_host_and_port(group.sample.text)
        if not _TIMEOUT_PATTERN.search(_extract_connection_error(group.sample.text)):
            continue
        if not host:  # the line names no peer, so use all dependencies of the workload
            yield TimeOut(group.workload, tuple(context.get_dependencies(group.workload)))
        else:
            namespace = group.workload.namespace
            is_in_cluster = is_cluster_internal_host(host, context, namespace) or host[0].isdigit()
            yield TimeOut(
                group.workload,
                resolve_host_to_peer(context, host, port, namespace).workloads,
                "" if is_in_cluster else host,
            )


def _extract_connection_error(text: str) -> str:
    """Return the phrase that says how the connection failed.

    The last specific phrase is used, because in a chain of wrapped errors it is closest to the socket.
    """
    error_phrases = [match[0] for match in PATTERN.finditer(text)]
    specific_phrases = [phrase for phrase in error_phrases if not _VAGUE_ERROR_PATTERN.search(phrase)]
    error_text = (specific_phrases or error_phrases or [""])[-1]
    return error_text.rpartition(": ")[2] if error_text.startswith("error sending request") else error_text


def _build_connection_failure_finding(context: DiagnosisContext, group: LogLineGroup) -> Finding:
    host, port = extract_called_host_and_port(group.sample.text)
    peer = _resolve_called_peer(context, group, host, port)
    facts = {
        "host": host,
        "peer": group.key,
        "how": _extract_connection_error(group.sample.text),
        "service": str(peer.service) if peer and peer.service else "",
        "peers": ", ".join(map(str, peer.workloads)) if peer else "",
    }
    headline = _format_connection_failure_headline(group, peer)
    return build_log_finding(
        context, "connection_failure", "dependency_failure", group, headline, PATTERN, facts=facts
    )


def _resolve_called_peer(context: DiagnosisContext, group: LogLineGroup, host: str, port: str) -> Peer | None:
    """Resolve the peer that was called, or return None if `host` is empty.

    If nothing is known at that address, use another known host that the same log line names.
    """
    namespace = group.workload.namespace
    called_peer = resolve_host_to_peer(context, host, port, namespace) if host else None
    if called_peer is None or called_peer.service or called_peer.workloads:
        return called_peer
    other_peers = (
        resolve_host_to_peer(context, other_host, other_port, namespace)
        for other_host, other_port in iter_hosts_in_text(group.sample.text)
    )
    return next(
        (other_peer for other_peer in other_peers if other_peer.service or other_peer.workloads), called_peer
    )


def _format_connection_failure_headline(group: LogLineGroup, peer: Peer | None) -> str:
    """Format a headline that names the caller, the peer and the error.

    An IP address alone is not informative, so its Service is named too.
    """
    error_text = _extract_connection_error(group.sample.text)
    if error_text.endswith("could not be established"):
        return f"{group.subject} logged {quote_excerpt(error_text)}"
    if not group.key and _RATE_LIMIT_PATTERN.search(error_text):
        return f"{group.subject} is rate limited: {error_text}"
    if not group.key or not error_text:
        return f"{group.subject} cannot reach a peer"
    peer_label = group.key
    if peer and peer.service and peer.host[0].isdigit():
        peer_label += f", which is {peer.service},"
    if _RATE_LIMIT_PATTERN.search(error_text):
        return f"{peer_label} limits the rate of {group.subject}: {error_text}"
    return f"{group.subject} cannot reach {peer_label.rstrip(',')}: {error_text}"


def build_connection_failure_brief(finding: Finding) -> Brief:
    peer, error_text = finding.facts["peer"] or "a peer", finding.facts["how"]
    if finding.facts["service"] and peer[0].isdigit():  # an IP address alone does not identify the peer
        peer = f"{finding.facts['service'].rpartition('/')[2]} ({peer})"
    if _RATE_LIMIT_PATTERN.search(error_text):
        return Brief(f"is rate limited by {peer}: {error_text}", f"call {peer} less often or raise the limit")
    return Brief(
        f"cannot reach {peer}: {error_text}" if error_text else f"cannot reach {peer}",
        f"check whether {peer} answers",
    )


CHECK = Check(
    find_connection_failures,
    build_connection_failure_brief,
    symptom=Symptom.UNREACHABLE,
    remedy=RemedyKind.REPAIR_DEPENDENCY,
    traits=Trait.LOGGED,
)
