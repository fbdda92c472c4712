"""Builds checks that detect one reason why an external provider refuses a workload's account.

No change to code or pods fixes such a refusal. A finding names the provider if the log does, and quotes the
provider's message. A workload's own responses to its clients do not count as refusals.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from itertools import pairwise

from interlock.core.text.linear_regex import LinearRegex, Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.hosts import HOST_REGEX
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_PROVIDER_FIELD_PATTERN = compile_linear(
    r"\b(?:provider|vendor|gateway|upstream)\"?(?:=\"?|:\s?\")([A-Za-z][\w.-]{1,60})(?:[\"\s,]|$)"
)
_URL_HOST_PATTERN = compile_linear(rf"\b(?:https?|s?ftp)://(?:[^@/\s]*@)?({HOST_REGEX})")
_FOR_URL_PATTERN = compile_linear(rf"\bfor url:? ['(]?https?://(?:[^@/\s]*@)?({HOST_REGEX})")
"""Matches the address that requests and httpx put at the end of an error.

Any other address after a refusal is a help page.
"""
_PROVIDER_SIGNATURE_PATTERN = compile_linear(
    r"\b(Anthropic|OpenAI|Twilio|SendGrid|Microsoft)\b|\b[Hh]ost key for (?:server ')?\[?([a-z0-9][\w.-]*\w)"
    r"|\b(openai|anthropic|twilio)\.|\bCannot open server '([\w.-]+)'"
)
_INCOMING_REQUEST_PATTERN = compile_linear(
    r"\b(?:GET|POST|PUT|PATCH|DELETE) /\S*(?: HTTP/[\d.]+)?\"?:? (?:-> |status=)?4\d\d\b"
    r"|\b(?:path|route|uri|url)\"?[=:]\s?\"?/"
)
_RESPONSE_TO_CLIENT_PATTERN = compile_linear(
    r"\b(?:for|to|of) (?:the )?(?:client|user|tenant|customer)\b|\b(?:answering|returning|responding with) 4\d\d\b",
    ignore_case=True,
)
_REFUSAL_STATUS_PATTERN = compile_linear(r"\b4(?:0[0-3]|10|29)\b")
_STRING_DELIMITER_PATTERN = compile_linear(r"\\*\"|: '|', '|'[})]|$")
_SENTENCE_PATTERN = compile_linear(r"\S+ \S+ \S+ \S")
_MIN_REFUSALS, _MAX_QUOTE_LENGTH, _BRACE_LOOKBEHIND = 3, 130, 24


@dataclass(frozen=True)
class RefusalMatcher:
    """The patterns that recognise one reason for a refusal in a log.

    Any program may log text that matches `pattern`, so the line must also contain a status code or a
    provider. `unique` matches text that only a provider writes. `topic` matches the sentence that gives the
    reason. A line that matches `unless` is about something else.
    """

    pattern: LinearRegex
    topic: LinearRegex
    unique: LinearRegex | None = None
    unless: LinearRegex | None = None
    overridden_by: RefusalMatcher | None = None
    """Another refusal that takes precedence when a line matches both."""

    def search(self, text: str, /) -> Match | None:
        """Return the match if the text shows a provider refusing the workload, else None."""
        match = self.pattern.search(text)
        if match is None or any(other and other.search(text) for other in (self.unless, self.overridden_by)):
            return None
        if (self.unique and self.unique.search(text)) or _extract_provider_name(text, match):
            return match
        return (
            match
            if _REFUSAL_STATUS_PATTERN.search(text)
            and not _INCOMING_REQUEST_PATTERN.search(text)
            and not _RESPONSE_TO_CLIENT_PATTERN.search(text)
            else None
        )

    def extract_provider_message(self, text: str) -> str:
        """Return the provider's sentence, or else the rest of the line starting at the match."""
        delimiters = list(_STRING_DELIMITER_PATTERN.finditer(text))
        strings = (text[opening.end() : closing.start()] for opening, closing in pairwise(delimiters))
        sentences = [
            candidate
            for candidate in strings
            if _SENTENCE_PATTERN.search(candidate) and self.topic.search(candidate)
        ]
        if sentences:
            return sentences[-1]
        match = self.pattern.search(text)
        start = match.start() if match else 0
        brace_index = text.rfind("{", max(start - _BRACE_LOOKBEHIND, 0), start)
        return text[start if brace_index < 0 else brace_index :]


def build_provider_refusal_check(
    check_id: str,
    refusal: RefusalMatcher,
    problem_template: str,
    next_step_template: str,
    *,
    remedy: RemedyKind,
    is_persistent: bool = True,
    amend: Callable[[DiagnosisContext, Finding], Finding] = lambda _context, finding: finding,
) -> Check:
    """Build a check for one reason why a provider refuses a workload.

    `problem_template` and `next_step_template` may contain `{provider}`. Set `is_persistent` for a refusal
    that does not end by itself, even if the workload's other work succeeds.
    """

    def get_refusal_group_key(line: WorkloadLogLine, _match: Match) -> str | None:
        return "" if not line.is_informational and refusal.search(line.text) else None

    def find_provider_refusals(context: DiagnosisContext) -> Iterator[Finding]:
        for group in group_matching_log_lines(context, refusal.pattern, get_refusal_group_key):
            line = group.sample
            match = refusal.pattern.search(line.text)
            provider = _extract_provider_name(line.text, match) if match else ""
            quoted_reason = quote_excerpt(refusal.extract_provider_message(line.body), _MAX_QUOTE_LENGTH)
            headline = f"{group.subject} {problem_template.format(provider=provider or 'a provider')}: {quoted_reason}"
            finding = build_log_finding(
                context, check_id, "dependency_failure", group, headline, refusal.pattern
            )
            if (
                is_persistent
                and finding.state == "recovered"
                and _is_refusal_ongoing(context, group, provider)
            ):
                finding = replace(finding, state="active", until=None).with_facts(fresh="yes")
            finding = finding.with_facts(
                what=f"{problem_template.format(provider=provider or 'a provider')}: {quoted_reason}",
                next=next_step_template.format(provider=provider or "the provider"),
            )
            yield amend(context, finding)

    return Check(
        find_provider_refusals,
        pattern=refusal,
        symptom=Symptom.REFUSED,
        remedy=remedy,
    )


def _extract_provider_name(text: str, refusal_match: Match) -> str:
    name_match = (
        _PROVIDER_FIELD_PATTERN.search(text)
        or _URL_HOST_PATTERN.search(text[: refusal_match.start()])
        or _FOR_URL_PATTERN.search(text)
    )
    if name_match:
        return name_match[1]
    signature_match = _PROVIDER_SIGNATURE_PATTERN.search(text)
    return (
        (signature_match[1] or signature_match[2] or signature_match[3] or signature_match[4])
        if signature_match
        else ""
    )


def _is_refusal_ongoing(context: DiagnosisContext, group: LogLineGroup, provider: str) -> bool:
    """Return whether the next refusal is not overdue and no later call to the provider has succeeded.

    Calls can be rare, so a quiet period alone does not mean that the refusals have ended. Return False if
    there are fewer than three refusals.
    """
    refusal_times = sorted(line.at for line in group.lines if line.at)
    if len(refusal_times) < _MIN_REFUSALS:
        return False
    later_info_lines = (
        candidate
        for candidate in context.lines_by_workload[group.workload]
        if candidate.at and candidate.at > refusal_times[-1] and candidate.is_informational
    )
    if provider and any(
        provider in line.text and not _REFUSAL_STATUS_PATTERN.search(line.body) for line in later_info_lines
    ):
        return False
    longest_gap = max(next_at - previous_at for previous_at, next_at in pairwise(refusal_times))
    return context.now - refusal_times[-1] <= min(2 * longest_gap, context.window)
