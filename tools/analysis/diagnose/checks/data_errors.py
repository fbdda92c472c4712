"""Input that a program cannot read: malformed, of another schema, or violating a constraint.

Detects: parse, decode, schema and validation errors in logs.
Source: JSON (RFC 8259) and Avro parsers' messages; SQL state 22xxx and 23xxx.
Severity: critical
Fix: repair or set aside the input that is quoted.
Example: json.decoder.JSONDecodeError: Expecting value: line 1 column 1.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.text.linear_regex import Match, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.checks import service_link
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
    r"JSONDecodeError|UnicodeDecodeError|JsonParseException|JsonMappingException|unexpected token .{1,20} in JSON|invalid character .{1,20} looking for"
    r"|schema (mismatch|validation|violations?|errors?)|\w*SchemaError|does not (match|conform to) (the )?schema"
    r"|validation (errors?|failed|failures?)|\w*ValidationError|violates (not-null|unique|check|foreign key) constraint|malformed (record|row|message|input|payload)s?"
    r"|(cannot|could not|failed to|unable to) (parse|decode|deserialize|cast)|invalid (record|row|input|date|timestamp|value)s?|corrupt(ed)? (record|row|data|file)s?"
    r"|\bexpected \w+,? (?:but )?(?:got|found)\b|\bFound \w+, expecting \w+|AvroTypeException|could not convert string to \w+|Expecting value\b"
    r"|\d+ (?:of|out of|/) ?\d+ (?:records|rows|messages|lines) (?:failed|could not|rejected)"
    r"|missing (required )?(column|field)s?|null values? in column|duplicate key value",
)

_DETAIL_PATTERNS = tuple(
    compile_whole_word_pattern(regex)
    for regex in (
        r"expected .{1,40}(got|found)|expecting|convert string",
        r"fields?|columns?|keys?|propert(y|ies)",
        r"(line|row) \d+|offset",
    )
)


def _get_error_line_group_key(line: WorkloadLogLine, match: Match) -> str | None:
    return "" if line.bad else None


def _score_error_line_detail(line: WorkloadLogLine) -> int:
    """Score how much detail a line gives about the error.

    The types, the field and the position in the input each count one point.
    """
    return sum(bool(pattern.search(line.text)) for pattern in _DETAIL_PATTERNS)


def find_input_data_errors(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each workload that cannot parse or validate its input."""
    for unsorted_group in group_matching_log_lines(context, PATTERN, _get_error_line_group_key):
        if any(context.search_workload_log(unsorted_group.workload, service_link.PATTERN)):
            continue  # the unreadable value is an environment variable, not input data
        # The finding quotes the last line, so sort the most detailed line to the end.
        group = replace(
            unsorted_group, lines=tuple(sorted(unsorted_group.lines, key=_score_error_line_detail))
        )
        error_text = extract_error_text(group.sample.body, PATTERN)
        headline = f"{group.subject} cannot read its input: {quote_excerpt(excerpt_text_around_match(group.sample.text, PATTERN, 60))}"
        yield build_log_finding(
            context, "data_errors", "data_quality", group, headline, PATTERN, facts={"said": error_text}
        )


def build_data_error_brief(finding: Finding) -> Brief:
    return Brief(
        f"cannot read its input: {quote_excerpt(finding.facts['said'], 100)}",
        "correct the input or its schema",
    )


CHECK = Check(
    find_input_data_errors,
    build_data_error_brief,
    symptom=Symptom.BAD_INPUT,
    remedy=RemedyKind.FIX_DATA,
    traits=Trait.LOGGED | Trait.UNSPECIFIC,
)
