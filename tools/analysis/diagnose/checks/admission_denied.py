"""Pods refused at admission: a webhook, Pod Security, a LimitRange, an invalid template.

Detects: FailedCreate events that say `is forbidden`, `denied the request`, `violates PodSecurity`, `failed calling webhook`.
Source: Kubernetes docs, "Admission Control", "Pod Security Admission", "Limit Ranges".
Severity: critical
Fix: change the pod template to what the rule named in the event allows.
Example: admission webhook "images.example.com" denied the request: image is not signed.
Elsewhere: k8sgpt rs.go (quotes the event).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.core.text.wording import join_first_names
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Category, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_DENIAL_PATTERN = compile_whole_word_pattern(
    r"admission webhook \\?\"(?P<hook>[^\"\\]+)\\?\" denied|violates PodSecurity|failed calling webhook"
    r"|(?P<range>(maximum|minimum) \S+ usage per (Container|Pod))|is invalid: spec"
    r"|denied the request",
)


_EXPIRED_WEBHOOK_PATTERN = compile_linear(
    r"failed calling webhook \\?\"([\w.-]+)\\?\".*certificate has expired"
)
_POD_SECURITY_PATTERN = compile_linear(r"violates PodSecurity \\?\"(\w+)[^\"]*\": (.+)")
_RULE_DETAILS_PATTERN = compile_linear(r" \([^)]*\)?")
"""Matches the text in parentheses after each violated rule, which names the containers and the field to set.
"""
_DENIAL_MESSAGE_PATTERN = compile_linear(r"denied (?:the )?request: (.+)")
_MAX_LISTED_RULES = 3


def find_admission_denials(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload whose pods were refused at admission."""
    for signal_group in group_matching_signals(context, _DENIAL_PATTERN):
        webhook, range_violation = signal_group.match["hook"], signal_group.match["range"]
        is_webhook_down = "failed calling webhook" in signal_group.primary_signal.text
        category: Category = "dependency_failure" if is_webhook_down else "configuration_error"
        if webhook:
            denial = f"admission webhook {webhook} denied"
        elif range_violation:
            denial = f"LimitRange: {range_violation}"
        else:
            denial = signal_group.match[0]
        headline = f"{signal_group.subject} cannot create pods: {denial}"
        expired_match = is_webhook_down and _EXPIRED_WEBHOOK_PATTERN.search(signal_group.primary_signal.text)
        facts = {
            "hook": webhook or "",
            "range": range_violation or "",
            "expired": expired_match[1] if expired_match else "",
        }
        facts |= _parse_denial_facts(" ".join(signal_group.primary_signal.text.split()))
        yield build_signal_finding(context, "admission_denied", category, signal_group, headline, facts=facts)


def _parse_denial_facts(text: str) -> dict[str, str]:
    """Extract the Pod Security level and the violated rules from a denial.

    For other denials, extract the message, or nothing if there is none.
    """
    if security_match := _POD_SECURITY_PATTERN.search(text):
        rules = _RULE_DETAILS_PATTERN.sub("", security_match[2]).split(", ")
        return {"level": security_match[1], "rules": join_first_names(rules, _MAX_LISTED_RULES)}
    message_match = _DENIAL_MESSAGE_PATTERN.search(text)
    return {"message": quote_excerpt(message_match[1], 120)} if message_match else {}


def build_admission_denial_brief(finding: Finding) -> Brief:
    webhook, range_violation = finding.facts["hook"], finding.facts["range"]
    if expired_webhook := finding.facts["expired"]:
        problem = f"cannot create pods: the certificate of admission webhook {expired_webhook} has expired"
        return Brief(problem, "renew the certificate of the webhook")
    if finding.category == "dependency_failure":
        return Brief(
            "cannot create pods: the admission webhook does not answer", "restore the admission webhook"
        )
    if level := finding.facts.get("level"):
        return Brief(
            f"cannot create pods: Pod Security level {level} denies them ({finding.facts['rules']})",
            f"make the pod template meet level {level}, or lower pod-security.kubernetes.io/enforce of the namespace",
        )
    message_suffix = f": {message}" if (message := finding.facts.get("message")) else ""
    if webhook:
        return Brief(
            f"cannot create pods: admission webhook {webhook} denies them{message_suffix}",
            f"meet the rule of {webhook}",
        )
    reason = range_violation or f"admission denies them{message_suffix}"
    return Brief(f"cannot create pods: {reason}", "change the pod template to what admission allows")


CHECK = Check(
    find_admission_denials,
    build_admission_denial_brief,
    symptom=Symptom.NOT_CREATED,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS,
)
