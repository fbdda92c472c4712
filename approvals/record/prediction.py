"""What the chat side can tell about a change from reads alone. Only the proposal's dry run is signed."""

from __future__ import annotations

from dataclasses import dataclass

from interlock.approvals.contract.model import Preview, Risk, Target
from interlock.approvals.record.card_findings import list_warning_sentences, redact_findings
from interlock.approvals.record.differences import format_difference_lines
from interlock.approvals.record.masked_diff import list_card_differences
from interlock.core.redaction import Redactor


@dataclass(frozen=True)
class Prediction:
    """The expected risk and redacted difference. `diff` is empty if only the approvals can compute it."""

    target: Target
    risk: Risk
    diff: tuple[str, ...] = ()
    warnings: tuple[str, ...] = ()
    approvals: str = ""

    @classmethod
    def from_preview(cls, preview: Preview, risk: Risk, redactor: Redactor) -> Prediction:
        """Redact a preview."""
        sentences = list_warning_sentences(redact_findings(preview.assessment.findings, redactor))
        warnings = dict.fromkeys((*sentences, *map(redactor.clean_text, preview.warnings)))
        lines = format_difference_lines(list_card_differences(preview.diff, redactor))
        return cls(preview.target, risk, lines, tuple(warnings))
