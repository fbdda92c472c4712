"""Certificates that cert-manager cannot renew, because their issuer is missing or not ready.

Detects: such words in the log of cert-manager. Where a workload shows an expired certificate, the conditions of its
Certificate and CertificateRequests and that log are read for them, and the finding is about that workload.
Source: cert-manager docs, "Troubleshooting"; annotation cert-manager.io/certificate-name.
Severity: critical
Fix: restore the issuer, or name one that is ready in the Certificate.
Example: cannot renew certificate=lab/gateway-tls: clusterissuer.cert-manager.io "internal-ca" not found.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.clusters.objects import ObjectRef, build_ref
from interlock.core.text.linear_regex import LineBlocks, Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks import certificate_expired
from interlock.tools.analysis.diagnose.findings.changed_secrets import list_used_secret_names
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.container_logs import read_container_log
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import resolve_host_to_peer
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\b(?P<kind>(?:cluster)?issuer)\.cert-manager\.io \\?\"(?P<name>[\w.-]+)\\?\" (?:not found|(?:is )?not ready)"
    r"|Referenced issuer does not have a Ready status condition",
    ignore_case=True,
)
_CONDITION_MESSAGE_PATTERN = compile_linear(
    r"\b(?P<kind>(?:cluster)?issuer)(?:\.cert-manager\.io)? \"?(?P<name>[\w.-]+)\"? (?:not found|(?:is )?not ready)"
    r"|issuer (?:does not have a Ready status condition|(?:is )?not ready|not found)",
    ignore_case=True,
)
_CERTIFICATE_NAME_PATTERN = compile_linear(
    r"\b(?:certificate|key)\"?[=:]\s?\"?([a-z0-9-]+/[a-z0-9.-]*[a-z0-9])"
)
_CHECK_ID, _CONTROLLER_NAME = "certificate_not_renewed", "cert-manager"
_NEXT_STEP = "restore the issuer, or name one that is ready in the Certificate"
_MAX_CONTROLLER_PODS = 2


def find_unrenewed_certificates(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for expired certificates with the reason why they were not renewed.

    Then yield the other certificates that cert-manager logs errors for.
    """
    expiry_findings = {
        holder: certificate_finding
        for certificate_finding in certificate_expired.find_certificate_errors(context)
        for holder in _list_expired_certificate_holders(context, certificate_finding)
    }
    explained_certificates = set()
    for holder, expiry_finding in expiry_findings.items():
        for certificate in _list_workload_certificates(context, holder):
            if reason := _find_issuer_error_in_conditions(context, certificate) or _find_issuer_error_in_log(
                context, certificate
            ):
                explained_certificates.add(certificate)
                yield _build_unrenewed_certificate_finding(holder, certificate, expiry_finding, *reason)
    for group in group_matching_log_lines(
        context,
        PATTERN,
        lambda line, _: None if line.is_informational else _extract_certificate_name(line.text),
    ):
        match = PATTERN.search(group.sample.text)
        if match and not any(
            _matches_certificate_or_request(group.key, certificate) for certificate in explained_certificates
        ):
            problem = f"cannot renew {f'certificate {group.key}' if group.key else 'a certificate'}: {_describe_issuer_error(match)}"
            finding = build_log_finding(
                context, _CHECK_ID, "configuration_error", group, f"{group.subject} {problem}", PATTERN
            )
            yield replace(finding, headline=Statement(finding.headline.text)).with_facts(
                what=problem, next=_NEXT_STEP
            )


def _list_expired_certificate_holders(
    context: DiagnosisContext, expiry_finding: Finding
) -> tuple[ObjectRef, ...]:
    """List the workloads that present the certificate that the finding reports as expired.

    The result is empty if the finding is not active, or if the certificate was renewed and the pods only use
    the old one.
    """
    if expiry_finding.state != "active" or expiry_finding.facts.get("old"):
        return ()
    if expiry_finding.facts["refused"]:
        return (expiry_finding.workload,) if "expired" in expiry_finding.facts["said"] else ()
    host, _, port = expiry_finding.facts["host"].partition(":")
    is_expired = host and "expired" in expiry_finding.facts["said"].lower()
    return (
        tuple(resolve_host_to_peer(context, host, port, expiry_finding.workload.namespace).workloads)
        if is_expired
        else ()
    )


def _list_workload_certificates(context: DiagnosisContext, workload: ObjectRef) -> list[ObjectRef]:
    """List the cert-manager Certificates whose Secrets the workload uses.

    If no Certificate object names such a Secret, the names come from the annotations of the Secrets. Their
    data is not used.
    """
    secret_names = list_used_secret_names(context, workload)
    if not secret_names:
        return []
    certificates = context.list_optional_in_namespace("certificates.cert-manager.io", workload.namespace)
    names = {
        certificate.name
        for certificate in certificates
        if certificate.get_text("spec", "secretName") in secret_names
    } or {
        secret.annotations.get("cert-manager.io/certificate-name", "")
        for secret in context.list_optional_in_namespace("secrets", workload.namespace)
        if secret.name in secret_names
    }
    return [ObjectRef("Certificate", workload.namespace, name) for name in sorted(names) if name]


def _find_issuer_error_in_conditions(
    context: DiagnosisContext, certificate: ObjectRef
) -> tuple[str, Statement] | None:
    for kind in ("certificates.cert-manager.io", "certificaterequests.cert-manager.io"):
        for resource in context.list_optional_in_namespace(kind, certificate.namespace):
            belongs_to_certificate = _matches_certificate_or_request(
                f"{resource.namespace}/{resource.name}", certificate
            )
            for condition in resource.get_children("status", "conditions") if belongs_to_certificate else ():
                if match := _CONDITION_MESSAGE_PATTERN.search(condition.get_text("message")):
                    ref = build_ref(resource)
                    return _describe_issuer_error(match), Statement.from_quoted_message(
                        ref, quote_excerpt(match[0]), (build_get_object_call(ref),)
                    )
    return None


def _find_issuer_error_in_log(
    context: DiagnosisContext, certificate: ObjectRef
) -> tuple[str, Statement] | None:
    lines = [line for _, line, _ in context.search_application_logs(PATTERN)] or _read_cert_manager_log(
        context
    )
    for index, match in reversed(
        list(LineBlocks([line.text for line in lines]).iter_matching_lines(PATTERN))
    ):
        line = lines[index]
        if _matches_certificate_or_request(_extract_certificate_name(line.text), certificate):
            evidence_call = line.build_evidence_call(match["name"] or match[0])
            return _describe_issuer_error(match), Statement(
                f"{line.emitter} logged {quote_excerpt(match[0])}", (evidence_call,)
            )
    return None


def _read_cert_manager_log(context: DiagnosisContext) -> list[WorkloadLogLine]:
    """Read the log of cert-manager in its usual namespace, which is rarely in the scope of a diagnosis."""
    workload = ObjectRef("Deployment", _CONTROLLER_NAME, _CONTROLLER_NAME)
    pods = [
        Pod(pod_object, workload)
        for pod_object in (
            context.list_optional_in_namespace("pods", _CONTROLLER_NAME) if context.cluster else ()
        )
        if pod_object.name.startswith(_CONTROLLER_NAME)
        and "webhook" not in pod_object.name
        and "cainjector" not in pod_object.name
    ]
    logs = (
        read_container_log(context, pod, container)
        for pod in pods[:_MAX_CONTROLLER_PODS]
        for container in pod.containers
    )
    return [line for log in logs for line in log.lines]


def _extract_certificate_name(text: str) -> str:
    match = _CERTIFICATE_NAME_PATTERN.search(text)
    return match[1] if match else ""


def _matches_certificate_or_request(qualified_name: str, certificate: ObjectRef) -> bool:
    """Return whether `namespace/name` names the Certificate or one of its numbered requests."""
    name, _, number = qualified_name.rpartition("-")
    return f"{certificate.namespace}/{certificate.name}" in (qualified_name, name if number.isdigit() else "")


def _describe_issuer_error(match: Match) -> str:
    kind = "ClusterIssuer" if (match["kind"] or "").lower() == "clusterissuer" else "Issuer"
    issuer = f"{kind} {match['name']}" if match["name"] not in (None, "", "is") else "its issuer"
    return f"{issuer} is not {'found' if 'not found' in match[0] else 'ready'}"


def _build_unrenewed_certificate_finding(
    holder: ObjectRef,
    certificate: ObjectRef,
    expiry_finding: Finding,
    reason: str,
    evidence_statement: Statement,
) -> Finding:
    problem = f"shows an expired certificate: cert-manager cannot renew {certificate.name}, because {reason}"
    return Finding(
        _CHECK_ID, "configuration_error", holder, holder, Statement(f"{holder} {problem}"), since=expiry_finding.since, details=(evidence_statement,),
        moments=expiry_finding.moments,
        facts={"key": str(certificate), "what": problem, "next": f"{_NEXT_STEP} {certificate.name}", "lasts": "yes"},
    )  # fmt: skip


def link_failed_renewal_to_effect(context: DiagnosisContext, cause: Finding, effect: Finding) -> str:
    """Return the reason why a failed renewal explains another finding, or an empty string.

    It explains the failed handshakes on both sides, and the Certificate that reports that it is not ready.
    """
    if effect.check == "custom_resource":
        is_effect = str(effect.subject) == cause.facts["key"]
    else:
        is_own_certificate = effect.workload == cause.workload and bool(effect.facts["refused"])
        is_effect = is_own_certificate or cause.workload in _list_expired_certificate_holders(context, effect)
    return f"{cause.facts['key']} is not renewed" if is_effect else ""


CHECK = Check(
    find_unrenewed_certificates,
    pattern=PATTERN,
    symptom=Symptom.CERTIFICATE,
    remedy=RemedyKind.FIX_CONFIG,
)
