"""Splits a claim into clauses of one statement each.

A clause without a subject inherits the subject of the previous clause.
"""

from __future__ import annotations

import re

from interlock.agent.builtin.grammar.model import Clause, Token
from interlock.agent.builtin.grammar.tokenizer import tokenize_text
from interlock.agent.citations import lexicon

_CITATION_PATTERN = re.compile(r"\s*[\[(]\s*E\d+(?:\s*,\s*E\d+)*\s*[\])]")
_CLAUSE_BOUNDARY_PATTERN = re.compile(
    r"\s*;\s*|(?<=[.!?])\s+(?=[A-Z`\"'])|\s+[-–—]\s+|,?\s+(?:while|whereas|because|although|though|but)\s+"
    r"|,\s+(?:since|as|so)\s+|,\s+and\s+|\s+since\s+(?=[a-z]*[A-Za-z]{3})|:\s+(?=[A-Za-z]+\s+\S+\s+(?:is|was|has|had|are|were)\b)",
)
_QUOTE_PATTERN = re.compile(r"`([^`]+)`|\"([^\"]+)\"|“([^”]+)”|(?<!\w)'([^'\n]+)'(?!\w)")
_MODAL_FRAMING_PATTERN = re.compile(
    r"\b(?:runbook|section|document|documentation|page|guide|recommends?|advises?|(?<!as )if|when|whenever|should|would)\b",
    re.I,
)


def split_clauses(claim: str, evidence_ids: frozenset[str] = frozenset()) -> tuple[Clause, ...]:
    """Split a claim into clauses. Citation marks are removed first."""
    text = _CITATION_PATTERN.sub("", claim).strip().rstrip(".")
    for evidence_id in evidence_ids:
        text = re.sub(rf"(?<![\w-]){re.escape(evidence_id)}(?![\w-])", "", text)
    clauses: list[Clause] = []
    inherited_subjects: tuple[Token, ...] = ()
    for clause_text in _split_at_clause_boundaries(text):
        clause = parse_clause(clause_text, inherited_subjects)
        inherited_subjects = list_clause_subjects(clause) or inherited_subjects
        clauses.append(clause)
    return tuple(clauses)


def _split_at_clause_boundaries(text: str) -> list[str]:
    """Split the text at clause boundaries, but never inside a quoted span."""
    quoted_spans = [match.group() for match in _QUOTE_PATTERN.finditer(text)]
    masked_text = _QUOTE_PATTERN.sub(lambda match: f"\x00{quoted_spans.index(match.group())}\x00", text)
    parts = [part for part in _CLAUSE_BOUNDARY_PATTERN.split(masked_text) if part and part.strip(" .,\n")]
    return [re.sub("\x00(\\d+)\x00", lambda match: quoted_spans[int(match.group(1))], part) for part in parts]


def parse_clause(text: str, previous_subjects: tuple[Token, ...] = ()) -> Clause:
    """Parse one clause. It inherits `previous_subjects` unless it names its own subject."""
    quotes = tuple(
        next(group for group in match.groups() if group) for match in _QUOTE_PATTERN.finditer(text)
    )
    clause = Clause(
        text.strip(), tokenize_text(text), quotes, is_modal=bool(_MODAL_FRAMING_PATTERN.search(text))
    )
    inherited_subjects = () if list_clause_subjects(clause) else previous_subjects
    return Clause(clause.text, clause.tokens, quotes, inherited_subjects, clause.is_modal)


def list_clause_subjects(clause: Clause) -> tuple[Token, ...]:
    """Return the object names in a clause, which are the names with a hyphen or a slash.

    Reasons such as OOMKilled and constants are not object names.
    """
    return tuple(token for token in clause.tokens if token.kind == "name" and _is_object_name(token.text))


def _is_object_name(text: str) -> bool:
    return (
        ":" not in text
        and bool(re.search(r"[a-z0-9][-/][a-z0-9]", text))
        and "." not in text.split("/", maxsplit=1)[0][:1]
    )


def is_clause_checkable(clause: Clause) -> bool:
    """Return whether a clause says anything that evidence could support or contradict."""
    return any(token.kind in ("name", "quantity") or token.is_predicate for token in clause.tokens) or bool(
        clause.quotes
    )


def list_clause_splits(clause: Clause) -> list[tuple[Clause, Clause]]:
    """Return the ways to split a clause in two at a comma or a word such as `and`, `with` or `after`.

    A split inside a quotation, or with a half that has nothing to check, is skipped. Both halves keep the
    subject.
    """
    splits: list[tuple[Clause, Clause]] = []
    for match in re.finditer(r",?\s+(?:and|with|after|before|then|which|that)\s+|,\s+", clause.text):
        left, right = clause.text[: match.start()], clause.text[match.end() :]
        if _is_inside_quote(clause.text, match.start()):
            continue
        first = parse_clause(left, clause.inherited_subjects)
        second = parse_clause(right, list_clause_subjects(first) or clause.inherited_subjects)
        if is_clause_checkable(first) and is_clause_checkable(second):
            splits.append((first, second))
    return splits


def extract_joining_words(clause: Clause, first: Clause, second: Clause) -> str:
    """Return the words between the two halves of a clause."""
    return clause.text[len(first.text) : len(clause.text) - len(second.text)].strip(" ,").lower()


def _is_inside_quote(text: str, position: int) -> bool:
    return any(match.start() < position < match.end() for match in _QUOTE_PATTERN.finditer(text))


def list_content_tokens(clause: Clause) -> list[tuple[int, Token]]:
    """Return the meaningful words and names of a clause, with their positions."""
    return [
        (position, token)
        for position, token in enumerate(clause.tokens)
        if token.kind in ("word", "name")
        and (token.kind == "name" or not lexicon.is_filler_word(token.text))
        and token.text.lower() not in lexicon.NEGATORS
    ]
