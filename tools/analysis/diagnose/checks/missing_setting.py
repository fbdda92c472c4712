"""Programs that say they lack a setting, or that a password they were given is refused.

Detects: missing environment variables and options, and rejected passwords.
Source: the Twelve-Factor App, config; PostgreSQL 28P01.
Severity: critical
Fix: set the variable or password that is named.
Example: KeyError: 'DATABASE_URL'.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import Match, compile_linear, compile_whole_word_pattern
from interlock.core.text.wording import format_name_list
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.changed_secrets import (
    add_changed_secret_detail,
    list_used_secret_names,
    suggest_restart_for_changed_secret,
)
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import (
    excerpt_text_around_match,
    extract_error_text,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(
    r"KeyError: ['\"](?-i:[A-Z][A-Z0-9_]{2,})|environment variable\b.{0,60}\b(not set|missing|required|undefined|empty)"
    r"|(missing|required|undefined|unset) (required )?(environment|env) var\w*|missing (required )?(config|setting|option)\w*"
    r"|required (config\w*|setting|key|env\w*|variable)\b.{0,40}\b(missing|not set|not found)|(?-i:[A-Z][A-Z0-9]*_[A-Z0-9_]+) (is|must be|not) (not )?(set|required|defined|missing)"
    r"|invalid (config|configuration|settings?)|config(uration)? (file )?(errors?|invalid|not found)|unknown (config|flag|option)s?"
    r"|password authentication failed|Access denied for user|authentication failed|invalid (api key|credentials)",
)
_FAILURE_WORD_PATTERN = compile_linear(
    r"KeyError|not set|required|denied|failed|cannot|invalid|missing|unknown|undefined", ignore_case=True
)

_LOGIN_FAILURE_PATTERN = compile_linear(
    r"authentication failed|Access denied for user|invalid credentials", ignore_case=True
)


def _extract_config_error_key(line: WorkloadLogLine, match: Match) -> str | None:
    return match[0] if line.bad or _FAILURE_WORD_PATTERN.search(match[0]) else None


def find_logged_configuration_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for the missing or invalid settings and rejected credentials that workloads log.

    Rejected logins in the log of a database are skipped, because they are the client's problem.
    """
    for group in group_matching_log_lines(context, PATTERN, _extract_config_error_key):
        text = f"{group.subject} reports a configuration error: {quote_excerpt(excerpt_text_around_match(group.sample.text, PATTERN, 60))}"
        error_text = extract_error_text(group.sample.body, PATTERN)
        is_login_failure = _LOGIN_FAILURE_PATTERN.search(error_text) is not None
        if is_login_failure and _is_database_workload(context, group.workload):
            continue  # a database logs the logins that it rejects, but the problem is the client's
        finding = build_log_finding(
            context,
            "missing_setting",
            "configuration_error",
            group,
            text,
            PATTERN,
            facts={"said": error_text},
        )
        if is_login_failure:
            secret_names = list_used_secret_names(context, group.workload)
            finding = add_changed_secret_detail(context, finding).with_facts(
                secret=format_name_list(secret_names) if len(secret_names) < _TOO_MANY_SECRETS_TO_LIST else ""
            )
        yield finding


_TOO_MANY_SECRETS_TO_LIST = 3
_DATABASE_IMAGE_PATTERN = compile_linear(
    r"(?:^|[/-])(?:postgres\w*|postgis|timescaledb|mysql|mariadb|percona\w*|mongo\w*|redis|valkey)(?:[-:@]|$)"
)


def _is_database_workload(context: DiagnosisContext, workload: ObjectRef) -> bool:
    """Return whether the workload runs a database image."""
    return any(
        _DATABASE_IMAGE_PATTERN.search(container.image)
        for pod in context.list_workload_pods(workload)[:1]
        for container in pod.containers
    )


def build_missing_setting_brief(finding: Finding) -> Brief:
    """Return the summary and next step for a configuration error or a rejected login."""
    error_text = finding.facts["said"]
    return Brief(
        f"{'is refused its login' if _LOGIN_FAILURE_PATTERN.search(error_text) else 'reports a configuration error'}: {quote_excerpt(error_text, 100)}",
        suggest_restart_for_changed_secret(finding) or _suggest_setting_fix(finding),
        Symptom.REFUSED if _LOGIN_FAILURE_PATTERN.search(error_text) else None,
        RemedyKind.RESTART if suggest_restart_for_changed_secret(finding) else None,
    )


def _suggest_setting_fix(finding: Finding) -> str:
    """Return the next step for a configuration error.

    For a rejected login, the step names the Secrets that the workload uses, if there are one or two.
    """
    secret = finding.facts.get("secret")
    return (
        f"make the password in Secret {secret} the one that is accepted" if secret else "correct the setting"
    )


CHECK = Check(
    find_logged_configuration_errors,
    build_missing_setting_brief,
    symptom=Symptom.MISCONFIGURED,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.LOGGED,
)
