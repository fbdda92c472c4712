"""Detects the language of a text, which decides how its numbers are written."""

from __future__ import annotations

import re

_COMMON_WORDS_BY_LANGUAGE = {
    "german": frozenset(["der", "die", "das", "ist", "nicht", "wie", "was", "wer", "warum", "wieso", "wann", "ein", "eine", "ich", "wir", "hat", "und", "auf", "den", "dem", "zu", "noch", "läuft", "welche", "gibt", "es", "heute", "alles", "wo", "sind", "kann", "seit", "geht", "hängen", "steht", "ab", "wird", "werden", "für", "von"]),
    "french": frozenset(["le", "la", "les", "est", "pas", "qui", "que", "pourquoi", "quand", "un", "une", "je", "on", "et", "sur", "des", "du", "ça", "ce", "il", "quel", "quelle", "combien", "depuis", "marche", "où"]),
    "spanish": frozenset(["el", "la", "los", "las", "es", "no", "que", "qué", "quién", "por", "cuándo", "cuando", "un", "una", "se", "y", "en", "del", "de", "está", "cuál", "cuántos", "hay", "lo", "desde", "esto", "eso", "falla", "le", "su", "al", "cuánto", "cuanto", "cuánta", "cuántas"]),
    "english": frozenset(["the", "is", "not", "who", "what", "why", "when", "how", "i", "we", "has", "and", "on", "of", "to", "it", "are", "did", "does", "do", "can", "for", "my", "was", "with", "still", "any", "which", "from", "this", "that", "there", "should", "isnt", "cant", "about", "our", "you", "your", "they", "their", "them", "if", "but", "please", "show", "been", "have", "had", "would", "could", "after", "before", "than", "now", "today", "whats"]),
}  # fmt: skip
WORD_PATTERN = re.compile(r"[^\W\d_]+(?:['-][^\W\d_]+)*")


def detect_language(text: str) -> str:
    """Detect the language of a text from its common words. Return "english" if no language clearly leads."""
    if re.search("[¿¡ñ]", text):
        return "spanish"
    words = set(WORD_PATTERN.findall(text.lower()))
    counts = {
        language: len(words & common_words) for language, common_words in _COMMON_WORDS_BY_LANGUAGE.items()
    }
    best_language = max(counts, key=lambda language: (counts[language], language == "english"))
    if counts[best_language] > 1 and best_language != "english":
        return best_language
    return best_language if counts[best_language] and not counts["english"] else "english"
