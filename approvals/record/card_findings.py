"""Redacts and words the findings that a card leads with."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from interlock.core.assessment.model import ChangeFinding, sort_findings
from interlock.core.clusters.object_diff import escape_invisible_chars
from interlock.core.redaction import Redactor


def redact_findings(findings: Iterable[ChangeFinding], redactor: Redactor) -> tuple[ChangeFinding, ...]:
    """Return the findings, worst first, with every text redacted and on one line."""

    def redact_finding(finding: ChangeFinding) -> ChangeFinding:
        texts = {
            name: " ".join(redactor.clean_text(escape_invisible_chars(getattr(finding, name))).splitlines())
            for name in ("subject", "text", "environment", "cluster", "key")
        }
        return finding.model_copy(update={**texts, "affected_names": ()})

    return sort_findings(map(redact_finding, findings))


def list_warning_sentences(findings: Iterable[ChangeFinding]) -> tuple[str, ...]:
    """Word the harms and the final effects, for clients that read only `warnings`."""
    sentences = (finding.format_sentence() for finding in findings if finding.is_harm or finding.is_final)
    return tuple(dict.fromkeys(sentences))


def merge_equal_findings(findings: Sequence[ChangeFinding]) -> tuple[ChangeFinding, ...]:
    """Keep the first of the findings that read the same, with the environments of all of them."""
    findings_by_sentence: dict[str, list[ChangeFinding]] = {}
    for finding in findings:
        findings_by_sentence.setdefault(finding.format_sentence(), []).append(finding)
    merged_findings = []
    for equal_findings in findings_by_sentence.values():
        environments = dict.fromkeys(finding.environment for finding in equal_findings if finding.environment)
        merged_findings.append(equal_findings[0].model_copy(update={"environment": ", ".join(environments)}))
    return tuple(merged_findings)


def format_finding(finding: ChangeFinding) -> str:
    """Word a finding with the environments in which it occurs."""
    sentence = finding.format_sentence()
    return f"{sentence} (environment: {finding.environment})" if finding.environment else sentence
