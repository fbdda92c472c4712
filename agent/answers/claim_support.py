"""Checks whether cited evidence supports a sentence: as an exact quotation, as a statement of a report, or
fact by fact.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from interlock.agent.citations.sentences import unquote_evidence_line
from interlock.core.evidence.model import Evidence

if TYPE_CHECKING:
    from interlock.agent.citations import CitedText
    from interlock.agent.citations.lookup import IndexedText

_SCOPE_ARGUMENTS = ("kind", "namespace", "workload", "labels", "minutes", "since_minutes")
_LINES_PER_CLAIM = 3
_LOG_QUOTE_PATTERN = re.compile(
    r"^(?:(?P<at>\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)Z )?(?:[A-Z][A-Za-z]+ )?(?P<who>\S+) (?:logged|reports) [“\"](?P<words>.{12,})[”\"]\.?$"
)


def is_supported_by_citations(text: str, citations: Sequence[tuple[str, Evidence]]) -> bool:
    """Return whether the cited evidence supports a sentence.

    An exact quotation of a whole line is accepted, and so is a statement of a report. If the sentence is a
    report's inference from other cited evidence, its names and numbers must appear in that evidence. Any
    other sentence goes through the claim check.
    """
    from interlock.agent.citations import check_claim, one_occurrence

    if _is_exact_evidence_quote(text, citations):
        return True
    stating_reports = [
        evidence
        for _, evidence in citations
        if evidence.kind == "report" and text in _collect_normalized_lines(evidence)
    ]
    if stating_reports:
        other_evidence = [evidence for _, evidence in citations if evidence not in stating_reports]
        return not other_evidence or (
            _has_evidence_for_all_values(text, other_evidence)
            and one_occurrence(text, _build_selected_cited_texts(citations, other_evidence))
        )

    return check_claim(text, _build_all_cited_texts(citations)).verified


def is_copied_from_evidence(text: str, citations: Sequence[tuple[str, Evidence]]) -> bool:
    """Return whether a sentence is a line, or part of a line, of the evidence that it cites."""
    from interlock.agent.citations.lookup import remove_echoes

    return _is_exact_evidence_quote(text, citations) or any(
        text.rstrip(".") in remove_echoes(evidence.full_text, evidence.echoes) for _, evidence in citations
    )


def _is_exact_evidence_quote(text: str, citations: Sequence[tuple[str, Evidence]]) -> bool:
    line = unquote_evidence_line(text)
    if line and any(line in _collect_normalized_lines(evidence) for _, evidence in citations):
        return True
    return any(
        _is_verified_log_quote(text, evidence) or _matches_whole_row_or_field(text, evidence)
        for _, evidence in citations
    )


def index_evidence(evidence: Evidence) -> IndexedText:
    """Index everything that a model saw of the evidence: the untruncated text, its subject and its limits.

    Only the arguments that describe the scope of the read are included. Search terms are excluded because
    they prove nothing, and so are their echoes in the text.
    """
    from interlock.agent.citations.lookup import build_text_index

    scope_terms = [f"{key} {evidence.args[key]}" for key in _SCOPE_ARGUMENTS if evidence.args.get(key)]
    return build_text_index(
        "\n".join(
            [
                evidence.full_text,
                " ".join([_describe_evidence_scope(evidence) or "", *scope_terms]),
                *evidence.limits,
            ]
        ),
        wraps_lines=evidence.kind == "document",
        echoes=evidence.echoes,
    )


def prepend_omitted_cited_lines(evidence: Evidence, claims: Sequence[str]) -> Evidence:
    """Return the evidence with the lines that the claims rely on added at the top, if truncation removed
    those lines.
    """
    claims = [text for text in claims if text not in evidence.text] if evidence.uncut else []
    if not claims:
        return evidence
    from interlock.agent.citations.lookup import build_text_index, select_related_lines

    indexed_text = build_text_index(evidence.full_text)
    related_lines = (
        line for text in claims for line in select_related_lines(text, indexed_text, _LINES_PER_CLAIM)
    )
    omitted_lines = [line for line in dict.fromkeys(related_lines) if line not in evidence.text]
    return replace(evidence, text="\n".join([*omitted_lines, evidence.text])) if omitted_lines else evidence


def _build_all_cited_texts(citations: Sequence[tuple[str, Evidence]]) -> list[CitedText]:
    return _build_selected_cited_texts(citations, [evidence for _, evidence in citations])


def _build_selected_cited_texts(
    citations: Sequence[tuple[str, Evidence]], selected_evidence: Sequence[Evidence]
) -> list[CitedText]:
    from interlock.agent.citations import CitedText

    return [
        CitedText(display_id, evidence.text, evidence.kind, _describe_evidence_scope(evidence))
        for display_id, evidence in citations
        if evidence in selected_evidence
    ]


def _describe_evidence_scope(evidence: Evidence) -> str | None:
    """Describe the scope of the evidence: its cluster, for logs also the namespace and time window, and then
    its subject.

    Log lines name neither the cluster nor the namespace.
    """
    cluster, namespace = evidence.args.get("cluster"), evidence.args.get("namespace")
    scope_terms = [f"cluster {cluster}"] if cluster else []
    scope_terms += [f"namespace {namespace}"] if namespace and evidence.kind == "log" else []
    since_minutes = evidence.args.get("since_minutes")
    scope_terms += (
        [f"of the last {since_minutes} minutes"] if since_minutes and evidence.kind == "log" else []
    )
    return " ".join([*scope_terms, evidence.subject]).strip() or None


def _matches_whole_row_or_field(text: str, evidence: Evidence) -> bool:
    """Return whether the text is a whole table row, or a whole field that follows the name of its object."""
    if evidence.kind == "object" and evidence.subject and text.startswith(f"{evidence.subject}: "):
        return " ".join(text.removeprefix(f"{evidence.subject}: ").split()) in _collect_normalized_lines(
            evidence
        )
    return evidence.kind == "table" and " ".join(text.split()) in _collect_normalized_lines(evidence)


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
    from interlock.agent.citations.lookup import find_missing_values
    from interlock.agent.citations.values import extract_checkable_values

    return not find_missing_values(
        extract_checkable_values(text, english=False), list(map(index_evidence, sources))
    )


def _collect_normalized_lines(evidence: Evidence) -> set[str]:
    """Return the lines of the evidence with whitespace collapsed.

    Lines of documents and logs are also included without their first word, which is their location.
    """
    normalized_lines = [" ".join(line.split()) for line in evidence.full_text.split("\n")]
    return {
        *normalized_lines,
        *(line.partition(" ")[2] for line in normalized_lines if evidence.kind in ("document", "log")),
    }
