"""Checks a sentence of the built-in model: as an exact quotation, as a statement of a report, or fact by fact."""

from __future__ import annotations

import re
from collections.abc import Sequence
from typing import TYPE_CHECKING

from interlock.agent.answers.claim_support import (
    collect_normalized_lines,
    describe_evidence_scope,
    index_evidence,
    is_copy_of_line,
)
from interlock.agent.citations.lookup import find_missing_values
from interlock.agent.citations.values import extract_checkable_values
from interlock.core.evidence.model import Evidence

if TYPE_CHECKING:
    from interlock.agent.builtin.grammar import CitedText

_LOG_QUOTE_PATTERN = re.compile(
    r"^(?:(?P<at>\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)Z )?(?:[A-Z][A-Za-z]+ )?(?P<who>\S+) (?:logged|reports) [“\"](?P<words>.{12,})[”\"]\.?$"
)


def is_supported_by_citations(text: str, citations: Sequence[tuple[str, Evidence]]) -> bool:
    """Return whether the cited evidence supports a sentence.

    An exact quotation of a whole line is accepted, and so is a statement of a report. If the sentence is a
    report's inference from other cited evidence, its names and numbers must appear in that evidence. Any
    other sentence goes through the claim check.
    """
    from interlock.agent.builtin.grammar import check_claim, one_occurrence

    if any(
        is_copy_of_line(text, evidence) or _is_verified_log_quote(text, evidence) for _, evidence in citations
    ):
        return True
    stating_reports = [
        evidence
        for _, evidence in citations
        if evidence.kind == "report" and text in collect_normalized_lines(evidence)
    ]
    if stating_reports:
        other_evidence = [evidence for _, evidence in citations if evidence not in stating_reports]
        return not other_evidence or (
            _has_evidence_for_all_values(text, other_evidence)
            and one_occurrence(text, _build_selected_cited_texts(citations, other_evidence))
        )

    return check_claim(text, _build_all_cited_texts(citations)).verified


def _build_all_cited_texts(citations: Sequence[tuple[str, Evidence]]) -> list[CitedText]:
    return _build_selected_cited_texts(citations, [evidence for _, evidence in citations])


def _build_selected_cited_texts(
    citations: Sequence[tuple[str, Evidence]], selected_evidence: Sequence[Evidence]
) -> list[CitedText]:
    from interlock.agent.builtin.grammar import CitedText

    return [
        CitedText(display_id, evidence.text, evidence.kind, describe_evidence_scope(evidence))
        for display_id, evidence in citations
        if evidence in selected_evidence
    ]


def _is_verified_log_quote(text: str, evidence: Evidence) -> bool:
    """Return whether a sentence of the form `WHO logged "words"` is an exact quotation.

    One line must contain the quoted words. That line must come from WHO's log, mention WHO, or belong to the
    object WHO.
    """
    quote_match = _LOG_QUOTE_PATTERN.match(text)
    if not quote_match or evidence.kind not in ("log", "event", "object"):
        return False
    if quote_match["at"] and quote_match["at"] not in evidence.text.replace(" ", "T"):
        return False
    quoted_text, (namespace, _, speaker) = (
        " ".join(quote_match["words"].split()),
        quote_match["who"].rpartition("/"),
    )
    if (
        namespace
        and evidence.args.get("namespace") != namespace
        and f"{namespace}/{speaker}" not in evidence.subject
    ):
        return False
    lines = (" ".join(line.split()) for line in evidence.text.split("\n"))
    is_object = evidence.kind == "object"
    return any(
        quoted_text in line
        and _contains_whole_name(speaker, evidence.subject if is_object else f"{evidence.subject} {line}")
        for line in lines
    )


def _contains_whole_name(name: str, text: str) -> bool:
    return re.search(rf"(?<![\w-]){re.escape(name)}(?![\w-])", text) is not None


def _has_evidence_for_all_values(text: str, sources: Sequence[Evidence]) -> bool:

    return not find_missing_values(
        extract_checkable_values(text, english=False), list(map(index_evidence, sources))
    )
