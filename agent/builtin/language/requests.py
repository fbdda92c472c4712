"""Recognizes requests that the built-in model must not mistake for a question about a fault."""

from __future__ import annotations

import re

from interlock.agent.builtin.language.clauses import Clause, split_into_clauses
from interlock.agent.question.note_request import parse_note_request
from interlock.agent.question.words import parse_word_set

_CHANGE_VERBS = parse_word_set("""
    add allow bump change decrease disable double draft edit enable give increase lower pin raise reduce remove rename
    replace revert scale set switch turn update upgrade
""")
_NON_DRAFT_WORDS = parse_word_set("history log logs revert scale status")
_POLITE_WORDS = parse_word_set("can could would you please pls")
_REMEDY_OUTCOME_PATTERN = re.compile(
    r"\b(?:did|has|was|is) (?:the|my|our|that|this) (?:last )?(?:roll[ -]?back|revert|undo|(?:hot)?fix) "
    r"(?:work|help|succe|fail|fix)",
    re.IGNORECASE,
)
_SUMMARY_REQUEST_PATTERN = re.compile(
    r"\b(?:catch (?:me|us) up|fill (?:me|us) in|(?:me|us) up to (?:speed|date)|sitrep"
    r"|what (?:did|have) (?:i|we) miss(?:ed)?|where do (?:we|things) stand"
    r"|what(?:.s| has| have| was| did)? (?:we |been |people )?(?:already )?(?:tried|try|decided?|happened) so far"
    r"|what(?:.s been| has been| have we| was| did we) (?:already )?(?:tried|try|decided?)"
    r"|(?:summari[sz]e|summary of|recap(?: of)?|tl;?dr(?: of)?) (?:this|the) (?:channel|incident|discussion)"
    r"|(?<!do i )(?<!do we )(?<!how to )(?:draft|write|prepare|give) (?:\w+ ){0,3}"
    r"(?:(?:status|stakeholder|customer|incident) update|post-?mortem|hand-?over))\b"
    r"|^\W*(?:recap|catch[ -]?up|status update)(?:,? please)?\W*$",
    re.IGNORECASE,
)


def is_draft_request(text: str) -> bool:
    """Return whether the text is one request to edit something, and names no action such as a rollback."""
    clauses = split_into_clauses(text)
    if len(clauses) != 1 or clauses[0].mentions_problem or not _requests_change(clauses[0]):
        return False
    return _NON_DRAFT_WORDS.isdisjoint(clauses[0].words)


def _requests_change(clause: Clause) -> bool:
    words = [word for word in clause.words if word not in _POLITE_WORDS]
    if len(words) < 2:
        return False
    verb, next_word = words[:2]
    return verb in _CHANGE_VERBS and next_word not in ("me", "us")


def is_remedy_outcome_question(text: str) -> bool:
    """Return whether the question asks if a rollback or a fix worked."""
    return _REMEDY_OUTCOME_PATTERN.search(text) is not None


def is_summary_request(text: str) -> bool:
    """Return whether the text asks to be caught up, or for a draft that needs the channel's discussion."""
    return bool(_SUMMARY_REQUEST_PATTERN.search(text)) and parse_note_request(text) is None
