"""Programs that the Kubernetes API server refuses: the account, what it may not do, and where.

Detects: the API server's own sentence about a request that no Role allows, in logs.
Source: Kubernetes docs, "Using RBAC Authorization"; message `X is forbidden: User "U" cannot VERB resource "R"`.
Severity: critical
Fix: bind a Role with the missing verb to the ServiceAccount.
Example: configmaps is forbidden: User "system:serviceaccount:shop:sync" cannot list resource "configmaps".
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.bindings import find_misdirected_role_binding
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_QUOTE_REGEX = r'\\?"'
PATTERN = compile_linear(
    rf"User {_QUOTE_REGEX}(?P<user>[^\"\\]{{1,300}}){_QUOTE_REGEX} cannot (?P<verb>[a-z]{{2,20}}) resource {_QUOTE_REGEX}(?P<resource>[\w./-]{{1,200}}){_QUOTE_REGEX}"
    rf"(?: in API group {_QUOTE_REGEX}[\w.-]{{0,200}}{_QUOTE_REGEX})?(?: in the namespace {_QUOTE_REGEX}(?P<namespace>[\w.-]{{1,63}}){_QUOTE_REGEX})?"
)


def _describe_missing_permission(match: Match) -> str:
    namespace_clause = f" in namespace {match['namespace']}" if match["namespace"] else ""
    return f"{match['user']} cannot {match['verb']} resource {match['resource']}{namespace_clause}"


def find_forbidden_api_requests(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload, account and permission that the API server refuses."""
    for group in group_matching_log_lines(
        context, PATTERN, lambda _, match: _describe_missing_permission(match)
    ):
        headline = f"The API server refuses {group.subject}: {group.key}"
        finding = build_log_finding(context, "api_forbidden", "configuration_error", group, headline, PATTERN)
        finding = finding.with_facts(
            what=f"is refused by the API server: {group.key}",
            next="give its service account a Role with that right",
        )
        refusal = PATTERN.search(group.sample.text)
        yield _add_wrong_role_binding(context, finding, refusal) if refusal else finding


def _add_wrong_role_binding(context: DiagnosisContext, finding: Finding, refusal: Match) -> Finding:
    """Add the RoleBinding that names the ServiceAccount in the wrong namespace to the finding, if there is
    one.
    """
    wrong_binding = find_misdirected_role_binding(
        context, refusal["user"], refusal["verb"], refusal["resource"], refusal["namespace"] or ""
    )
    if wrong_binding is None:
        return finding
    binding, account = wrong_binding.binding, wrong_binding.account
    subject_clause = f"names ServiceAccount {account.name} in namespace {wrong_binding.wrong_namespace}"
    return finding.with_cause_details(
        Statement(f"{binding} {subject_clause}", (build_get_object_call(binding),))
    ).with_facts(
        what=f"is refused by the API server when it tries to {refusal['verb']} {refusal['resource']}: "
        f"RoleBinding {binding.name} {subject_clause} instead of {account.namespace}",
        next=f"correct the namespace of that subject in {binding} to {account.namespace}",
    )


CHECK = Check(
    find_forbidden_api_requests,
    symptom=Symptom.REFUSED,
    remedy=RemedyKind.GRANT_ACCESS,
    traits=Trait.LOGGED,
)
