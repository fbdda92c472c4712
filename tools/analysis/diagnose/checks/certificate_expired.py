"""TLS handshakes that fail for a certificate: expired, not yet valid, for another name, or of an unknown authority.

Detects: x509 and OpenSSL verification messages in logs.
Source: RFC 5280 validity; Go crypto/x509 and OpenSSL `certificate verify failed` messages.
Severity: critical
Fix: renew the certificate, or trust the authority that signed it.
Example: x509: certificate has expired or is not yet valid: current time 2026-01-02T10:00:00Z is after ...
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clock import format_time
from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.old_certificates import find_stale_mounted_certificate
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import is_cluster_internal_host, resolve_host_to_peer
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.hosts import extract_called_host_and_port

PATTERN = compile_whole_word_pattern(
    r"x509: certificate is (?:valid for|not valid for any names).{0,300}|x509: [\w ]+|does not match certificate's altnames.{0,300}"
    r"|hostname mismatch.{0,200}|hostname '.{1,200}' doesn't match .{1,300}|wrong version number|server gave HTTP response to HTTPS client|no subject alternative (?:DNS )?names? .{1,200}|certificate (?:[\w=:.-]+ |\([^)]{1,80}\) )?(?:has )?expired|CERT_HAS_EXPIRED|certificate verify failed(: [\w ]+)?|certificate is not yet valid"
    r"|unable to verify the first certificate|\w*SELF_SIGNED_CERT\w*|ssl handshake failed|tls: (bad|expired|unknown) certificate"
    r"|PKIX path (building|validation) failed",
)


_CERTIFICATE_REFUSED_PATTERN = compile_linear(
    r"tls: (?:bad|expired|revoked|unknown) certificate|alert (?:bad certificate|certificate (?:expired|revoked|unknown))"
    r"|client certificate (?:[\w=.:-]+ |\([^)]{1,80}\) )?(?:has |is |was )?(?:expired|revoked|refused|rejected|invalid|not (?:accepted|valid))",
    ignore_case=True,
)
"""Matches errors in which the peer refuses the certificate of the workload that logs the line."""
_EXPECTED_NAME_PATTERN = compile_linear(
    r"certificate is (?:valid for .{1,300}|not valid for any names), (?:not|but wanted to match) ([\w.*-]{1,253})"
)


def _extract_tls_peer_name(context: DiagnosisContext, text: str) -> str:
    """Return the name of the peer that a TLS error line says was called, or an empty string.

    In a name mismatch error, this is the name that the certificate lacks. A pod address is replaced by the
    name of its workload.
    """
    expected_name_match = _EXPECTED_NAME_PATTERN.search(text)
    host, port = extract_called_host_and_port(text)
    pod = context.pod_by_ip.get(host) if host else None  # a pending pod has no address yet
    if pod and not expected_name_match:
        return pod.workload.name
    return expected_name_match[1] if expected_name_match else ":".join(part for part in (host, port) if part)


def _describe_certificate_problem(peer: str, error_text: str, *, refused: bool) -> str:
    """Describe the certificate problem in a clause that follows the name of the workload."""
    if refused:
        return f"has a certificate that {peer or 'a peer'} refuses: {error_text}"
    return f"cannot use TLS{peer and f' with {peer}'}{error_text and f': {error_text}'}"


def find_certificate_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and peer with a certificate error."""
    for group in group_matching_log_lines(
        context, PATTERN, lambda line, _: _extract_tls_peer_name(context, line.text)
    ):
        error_match = PATTERN.search(group.sample.text)
        host = group.key.split(":")[0]
        is_external = (
            bool(host)
            and not host[0].isdigit()
            and not is_cluster_internal_host(host, context, group.workload.namespace)
        )
        error_text = error_match[0].strip() if error_match else ""
        refused = _CERTIFICATE_REFUSED_PATTERN.search(group.sample.text) is not None
        headline = f"{group.subject} {_describe_certificate_problem(group.key, error_text, refused=refused)}"
        finding = build_log_finding(
            context,
            "certificate_expired",
            "dependency_failure" if is_external and not refused else "configuration_error",
            group,
            headline,
            PATTERN,
            facts={"host": group.key, "said": error_text, "refused": "yes" if refused else ""},
        )
        if "expired" in error_text.lower():
            finding = _add_stale_certificate_cause(context, group, finding)
        yield finding


def _add_stale_certificate_cause(context: DiagnosisContext, group: LogLineGroup, finding: Finding) -> Finding:
    """Add the cause to the finding if the Secret was renewed but the workload that presents the expired
    certificate has not read it.
    """
    host, _, port = group.key.partition(":")
    called_workloads = (
        resolve_host_to_peer(context, host, port, group.workload.namespace).workloads if host else ()
    )
    holders = (group.workload,) if finding.facts["refused"] else called_workloads
    stale_certificates = (find_stale_mounted_certificate(context, holder) for holder in holders)
    stale_certificate = next(filter(None, stale_certificates), None)
    if stale_certificate is None:
        return finding
    pods_label = (
        "its pods"
        if stale_certificate.workload == group.workload
        else f"the pods of {stale_certificate.workload.name}"
    )
    secret_label = f"Secret {stale_certificate.secret.name}"
    reason = (
        f"{secret_label} was renewed, but {pods_label} mount it by subPath and still use the old one"
        if stale_certificate.is_certain
        else f"{secret_label} was renewed after {pods_label} started, and they probably still use the old one"
    )
    text = f"{stale_certificate.secret} was changed at {format_time(stale_certificate.updated_at)}, after pods of {stale_certificate.workload} started"
    finding = replace(finding, related=(stale_certificate.workload,))
    return finding.with_cause_details(
        Statement(text, (build_get_object_call(stale_certificate.secret),))
    ).with_facts(
        old=reason,
        next=f"restart {stale_certificate.workload.name}, so that its pods read the renewed certificate",
    )


def build_certificate_error_brief(finding: Finding) -> Brief:
    peer, refused = finding.facts["host"], bool(finding.facts["refused"])
    if stale_reason := finding.facts.get("old"):
        presents_clause = f"shows {peer or 'a peer'} an expired certificate"
        problem = presents_clause if refused else f"gets an expired certificate from {peer}"
        return Brief(f"{problem}: {stale_reason}", finding.facts["next"], remedy=RemedyKind.RESTART)
    if refused:
        owner_clause = f" that {finding.workload.name} itself shows"
    elif peer:
        owner_clause = f" of {peer}"
    else:
        owner_clause = ""
    return Brief(
        _describe_certificate_problem(peer, finding.facts["said"], refused=refused),
        f"{'renew' if refused else 'check'} the certificate{owner_clause}",
    )


CHECK = Check(
    find_certificate_errors,
    build_certificate_error_brief,
    symptom=Symptom.CERTIFICATE,
    remedy=RemedyKind.RENEW_CREDENTIAL,
    traits=Trait.LOGGED,
)
