"""Indexes evidence for the check, and finds the lines that a sentence copies or relies on."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import replace
from typing import TYPE_CHECKING

from interlock.agent.answers.citations.sentences import unquote_evidence_line
from interlock.core.evidence.model import Evidence

if TYPE_CHECKING:
    from interlock.agent.answers.citations.lookup import IndexedText

_SCOPE_ARGUMENTS = ("kind", "namespace", "workload", "labels", "minutes", "since_minutes")
_LINES_PER_CLAIM = 3


def is_copy_of_line(text: str, evidence: Evidence) -> bool:
    """Return whether a sentence is a whole quoted line, a whole table row or a whole field of the evidence."""
    quoted_line = unquote_evidence_line(text)
    if quoted_line and quoted_line in collect_normalized_lines(evidence):
        return True
    return _matches_whole_row_or_field(text, evidence)


def index_evidence(evidence: Evidence) -> IndexedText:
    """Index everything that a model saw of the evidence: the untruncated text, its subject and its limits.

    Only the arguments that describe the scope of the read are included. Search terms are excluded because
    they prove nothing, and so are their echoes in the text.
    """
    from interlock.agent.answers.citations.lookup import build_text_index

    scope_terms = [f"{key} {evidence.args[key]}" for key in _SCOPE_ARGUMENTS if evidence.args.get(key)]
    return build_text_index(
        "\n".join(
            [
                evidence.full_text,
                " ".join([describe_evidence_scope(evidence) or "", *scope_terms]),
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
    from interlock.agent.answers.citations.lookup import build_text_index, select_related_lines

    indexed_text = build_text_index(evidence.full_text)
    related_lines = (
        line for text in claims for line in select_related_lines(text, indexed_text, _LINES_PER_CLAIM)
    )
    omitted_lines = [line for line in dict.fromkeys(related_lines) if line not in evidence.text]
    return replace(evidence, text="\n".join([*omitted_lines, evidence.text])) if omitted_lines else evidence


def describe_evidence_scope(evidence: Evidence) -> str | None:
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
        return " ".join(text.removeprefix(f"{evidence.subject}: ").split()) in collect_normalized_lines(
            evidence
        )
    return evidence.kind == "table" and " ".join(text.split()) in collect_normalized_lines(evidence)


def collect_normalized_lines(evidence: Evidence) -> set[str]:
    """Return the lines of the evidence with whitespace collapsed.

    Lines of documents and logs are also included without their first word, which is their location.
    """
    normalized_lines = [" ".join(line.split()) for line in evidence.full_text.split("\n")]
    return {
        *normalized_lines,
        *(line.partition(" ")[2] for line in normalized_lines if evidence.kind in ("document", "log")),
    }
