"""Checks a fact of a report: it quotes its evidence, or its names, numbers and quotations stand there."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.answers.claim_support import (
    collect_normalized_lines,
    index_evidence,
    is_copy_of_line,
)
from interlock.agent.citations.lookup import find_missing_values
from interlock.agent.citations.values import extract_checkable_values
from interlock.core.evidence.model import Evidence

_LOG_QUOTE_PATTERN = re.compile(
    r"^(?:(?P<at>\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)Z )?(?:[A-Z][A-Za-z]+ )?(?P<who>\S+) (?:logged|reports) [“\"](?P<words>.{12,})[”\"]\.?$"
)


def is_supported_by_citations(text: str, citations: Sequence[Evidence]) -> bool:
    """Return whether the cited evidence supports a sentence that code wrote from it.

    If the sentence is a report's inference from other cited evidence, its values must appear in that evidence.
    """
    if any(
        is_copy_of_line(text, evidence) or _is_verified_log_quote(text, evidence) for evidence in citations
    ):
        return True
    other_evidence = [
        evidence
        for evidence in citations
        if evidence.kind != "report" or text not in collect_normalized_lines(evidence)
    ]
    if not other_evidence:
        return bool(citations)
    values = extract_checkable_values(text, english=False)
    return not find_missing_values(values, list(map(index_evidence, other_evidence)))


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
