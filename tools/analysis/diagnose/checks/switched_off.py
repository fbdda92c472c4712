"""Features that a setting switches off, while requests for them are refused.

Detects: lines that refuse a request or skip work and name the setting, and looks up where the setting is made.
Source: the Twelve-Factor App, config; RFC 9110, 503 Service Unavailable.
Severity: warning
Fix: switch the feature on if it is wanted.
Example: POST /redeem 503: gift cards are switched off (GIFT_CARDS_ENABLED=false).
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\b(?P<name>[A-Za-z][\w.-]{2,80}) ?[=:] ?[\"']?(?P<value>false|off|disabled|no)\b"
    r"|\bfeature flag [\"']?(?P<flag>[\w.-]{2,80})|\bmaintenance mode (?:is )?(?:on|active|enabled)",
    ignore_case=True,
)
_DISABLED_PATTERN = compile_linear(
    r"switched off|turned off|disabled|not enabled|is off\b|deactivated|maintenance mode", ignore_case=True
)
_REFUSAL_PATTERN = compile_linear(
    r"\b(?:403|404|423|501|503)\b|\brefus(?:es|ed|ing)\b|\breject(?:s|ed|ing)\b", ignore_case=True
)
"""Matches a refused request.

A disabled feature is a problem only if requests are refused, not if work is skipped.
"""


def _extract_disabling_setting(line: WorkloadLogLine, match: Match) -> str | None:
    if not (_DISABLED_PATTERN.search(line.text) and _REFUSAL_PATTERN.search(line.text)):
        return None
    return f"{match['name']}={match['value']}" if match["name"] else match["flag"] or match[0]


def find_disabled_feature_refusals(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload and setting where the setting disables a feature and requests are
    refused.
    """
    for group in group_matching_log_lines(context, PATTERN, _extract_disabling_setting):
        headline = f"{group.subject} refuses requests because a setting switches the feature off: {group.key}"
        finding = build_log_finding(context, "switched_off", "configuration_error", group, headline, PATTERN)
        yield finding.with_details(*_describe_setting_origin(context, group))


def _describe_setting_origin(context: DiagnosisContext, group: LogLineGroup) -> Iterator[Statement]:
    """Yield statements that name the ConfigMap or container that defines the setting."""
    setting_name, _, _ = group.key.partition("=")
    pod = context.pod_by_ref.get(group.subject)
    for container in pod.containers if pod else ():
        for variable in container.spec.get_children("env"):
            if pod and variable.get_text("name") == setting_name and variable.get_text("value"):
                text = (
                    f"Container {container.name} of {pod.ref} has {setting_name} {variable.get_text('value')}"
                )
                yield Statement(text, (build_get_object_call(pod.ref),))
        config_maps = (context.get_objects_by_name("configmaps", pod.ref.namespace) or {}) if pod else {}
        for source in container.spec.get_children("envFrom"):
            config_map = config_maps.get(source.get_text("configMapRef", "name"))
            if config_map and config_map.get_text("data", setting_name):
                ref = ObjectRef("ConfigMap", config_map.namespace, config_map.name)
                yield Statement(
                    f"{ref} has {setting_name} {config_map.get_text('data', setting_name)}",
                    (build_get_object_call(ref),),
                )


def build_disabled_feature_brief(finding: Finding) -> Brief:
    """Return the summary, which names the disabling setting, and the next step."""
    return Brief(
        f"refuses requests: {finding.facts['key']} switches the feature off",
        "switch the feature on if it is wanted",
    )


CHECK = Check(
    find_disabled_feature_refusals,
    build_disabled_feature_brief,
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.LOGGED,
)
