"""Ingresses whose TLS Secret does not exist: clients get a default certificate, or none.

Detects: `spec.tls[].secretName` that names no Secret of the namespace, where Secrets may be read.
Source: Kubernetes docs, "Ingress", TLS.
Severity: warning
Fix: create the Secret, or see why cert-manager did not.
Example: Ingress shop/web wants its certificate from Secret web-tls, which does not exist.
Elsewhere: k8sgpt ingress.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace
from datetime import timedelta

from interlock.core.clusters.objects import build_ref
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks.ingress_backend import find_ingress_workload
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_LONG_STANDING_AGE = timedelta(days=1)
"""The age after which an Ingress without its Secret is assumed to use a default certificate.

Any other problem then ranks higher.
"""


def find_missing_ingress_tls_secrets(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each TLS Secret that an Ingress names and that does not exist."""
    for ingress in context.list_optional_objects("ingresses"):
        secret_names = {
            tls.get_text("secretName"): None
            for tls in ingress.get_children("spec", "tls")
            if tls.get_text("secretName")
        }
        secrets = context.get_objects_by_name("secrets", ingress.namespace) if secret_names else None
        for secret_name in secret_names if secrets is not None else ():
            if secrets is None or secret_name in secrets:
                continue
            uses_cert_manager = any("cert-manager.io/" in key for key in ingress.annotations)
            next_step = (
                f"see why cert-manager did not make Certificate {secret_name}"
                if uses_cert_manager
                else f"create Secret {secret_name} or correct its name"
            )
            workload = find_ingress_workload(context, ingress)
            problem = f"wants its certificate from Secret {secret_name}, which does not exist"
            finding = build_object_finding(
                "ingress_certificate",
                build_ref(ingress),
                problem,
                next_step,
                workload=workload,
                key=secret_name,
                severity="warning",
            )
            is_long_standing = (
                ingress.created_at is not None and context.now - ingress.created_at > _LONG_STANDING_AGE
            )
            yield replace(finding, facts={**finding.facts, "fresh": "no"}) if is_long_standing else finding


CHECK = Check(
    find_missing_ingress_tls_secrets,
    symptom=Symptom.CERTIFICATE,
    remedy=RemedyKind.CREATE_OBJECT,
)
