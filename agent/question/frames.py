"""Chooses the frame of a question, which decides a language model's first evidence.

A doubtful question gets the frame `open`, which has everything. A wrong frame costs one round of tool calls.
"""

from __future__ import annotations

import re
from typing import Literal

from interlock.agent.question.classify import classify_question
from interlock.agent.question.clauses import Clause, split_into_clauses, strip_courtesy_phrases
from interlock.agent.question.language import translate_words_to_english
from interlock.agent.question.words import KIND_WORDS, parse_word_set, tokenize_text
from interlock.tools.kubernetes.relevance import stem_word

Frame = Literal["incident", "open", "how_to", "inventory", "lookup", "change"]
"""`inventory` counts or lists live objects. `lookup` asks for a value, a difference or the history of code."""

DIAGNOSING_FRAMES = ("incident", "open")

_LOOKUP_LABELS = parse_word_set(
    "amount code count exact expiry owner runbook same scaling schedule setting version where"
)
_MIN_LOOKUP_PROBABILITY = 0.6
_INCIDENT_LABELS = parse_word_set("cause crashed events logs monitors over release since state")
_MIN_INCIDENT_PROBABILITY = 0.5
_MIN_HOW_TO_PROBABILITY = 0.85
_CHANGE_VERBS = parse_word_set("""
    add allow bump change decrease disable double draft edit enable give increase lower pin raise reduce remove rename
    replace revert scale set switch turn update upgrade
""")
_NON_DRAFT_WORDS = parse_word_set("history log logs revert scale status")
_READING_VERBS = parse_word_set("compare describe explain open plan read review summarise summarize validate")
_FILE_QUALIFIERS = parse_word_set("a for in last latest me my newest of our request requests the this to")
_FILE_WORDS = parse_word_set("""
    branch chart code commit diff file helm manifest module mr plan pr pull repo repository runbook terraform
""")
_POLITE_WORDS = parse_word_set("can could would you please pls")
_COMPARISON_WORDS = parse_word_set("between compare differ differs difference differences same versus vs")
_REMEDY_OUTCOME_PATTERN = re.compile(
    r"\b(?:did|has|was|is) (?:the|my|our|that|this) (?:last )?(?:roll[ -]?back|revert|undo|(?:hot)?fix) "
    r"(?:work|help|succe|fail|fix)",
    re.IGNORECASE,
)
_ENVIRONMENT_WORDS = parse_word_set("dev environment environments envs prod production stage staging")


def choose_question_frame(text: str, *, has_live_sources: bool) -> Frame:
    """Return the frame for a question without an alert. Without live sources, no incident can be investigated."""
    english_text = strip_courtesy_phrases(translate_words_to_english(text))
    clauses = split_into_clauses(english_text)
    words = {word for clause in clauses for word in clause.words}
    probabilities = classify_question(english_text)
    likeliest_label, highest_probability = probabilities[0]
    if likeliest_label == "runbook" and highest_probability >= _MIN_HOW_TO_PROBABILITY:
        return "how_to"
    is_lookup = _add_probabilities(probabilities, _LOOKUP_LABELS) >= _MIN_LOOKUP_PROBABILITY
    reports_problem = any(clause.mentions_problem and not _requests_change(clause) for clause in clauses)
    if has_live_sources and _add_probabilities(probabilities, _INCIDENT_LABELS) >= _MIN_INCIDENT_PROBABILITY:
        return "incident"
    if has_live_sources and reports_problem:
        return "open"
    if any(map(_requests_change, clauses)):
        return "change"
    if words & _COMPARISON_WORDS and words & _ENVIRONMENT_WORDS:
        return "lookup"
    if has_live_sources and not (is_lookup and any(clause.is_question for clause in clauses)):
        return "open"
    if likeliest_label == "runbook":
        return "how_to"
    if has_live_sources and likeliest_label in ("exact", "count") and words & KIND_WORDS:
        return "inventory"
    return "lookup"


def is_about_files_only(text: str) -> bool:
    """Return whether the text is an order to read code or documents, and has no word about anything else.

    Any other word may describe a symptom.
    """
    english_text = strip_courtesy_phrases(translate_words_to_english(text))
    words = [word for word in tokenize_text(english_text) if word not in _POLITE_WORDS]
    if not words or words[0] not in _READING_VERBS:
        return False
    topic_words = [word for word in words[1:] if word not in _FILE_QUALIFIERS and not word.isdecimal()]
    file_stems = set(map(stem_word, _FILE_WORDS))
    return bool(topic_words) and all(stem_word(word) in file_stems for word in topic_words)


def is_draft_request(text: str) -> bool:
    """Return whether the text is one request to edit something, and names no action such as a rollback."""
    clauses = split_into_clauses(text)
    if len(clauses) != 1 or clauses[0].mentions_problem or not _requests_change(clauses[0]):
        return False
    return _NON_DRAFT_WORDS.isdisjoint(clauses[0].words)


def _add_probabilities(probabilities: list[tuple[str, float]], labels: frozenset[str]) -> float:
    return sum(probability for label, probability in probabilities if label in labels)


def _requests_change(clause: Clause) -> bool:
    words = [word for word in clause.words if word not in _POLITE_WORDS]
    if len(words) < 2:
        return False
    verb, next_word = words[:2]
    return verb in _CHANGE_VERBS and next_word not in ("me", "us")


def is_remedy_outcome_question(text: str) -> bool:
    """Return whether the question asks if a rollback or a fix worked."""
    return _REMEDY_OUTCOME_PATTERN.search(text) is not None
