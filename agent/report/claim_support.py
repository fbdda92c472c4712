"""Checks a fact of a report. It must be a whole line of evidence, so a swapped or negated fact fails."""

from __future__ import annotations

import re
from collections.abc import Sequence

from interlock.agent.answers.citations.lookup import find_missing_values
from interlock.agent.answers.citations.values import extract_checkable_values
from interlock.agent.answers.claim_support import (
    collect_normalized_lines,
    index_evidence,
    is_copy_of_line,
)
from interlock.core.evidence.model import Evidence

_LOG_QUOTE_PATTERN = re.compile(
    r"^(?:(?P<at>\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d)Z )?(?:[A-Z][A-Za-z]+ )?(?P<who>\S+) (?:logged|reports) [“\"](?P<words>.{12,})[”\"]\.?$"
)


def is_supported_by_citations(
    text: str, citations: Sequence[Evidence], all_evidence: Sequence[Evidence] = ()
) -> bool:
    """Return whether the text quotes the cited evidence, or a tool states it on the basis of that evidence.

    The stating result may be among `all_evidence`. Its statement's values must then appear in the cited evidence.
    """
    if any(
        is_copy_of_line(text, evidence) or _is_verified_log_quote(text, evidence) for evidence in citations
    ):
        return True
    if not citations or not any(_states_text(evidence, text) for evidence in (*citations, *all_evidence)):
        return False
    other_evidence = [evidence for evidence in citations if not _states_text(evidence, text)]
    values = extract_checkable_values(text, english=False) if other_evidence else []
    return not find_missing_values(values, list(map(index_evidence, other_evidence)))


def _states_text(evidence: Evidence, text: str) -> bool:
    if evidence.kind in ("log", "document"):  # other people's words are only ever quoted
        return False
    words = " ".join(text.split())
    return any(words in (line, line.rstrip(".")) for line in collect_normalized_lines(evidence))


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
