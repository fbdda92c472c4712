"""Finds the attribute that a question about code asks for, such as the retention in `what retention does Loki have?`."""

from __future__ import annotations

import re
from itertools import dropwhile, takewhile

from interlock.agent.builtin.language.vocabulary import AUXILIARIES
from interlock.agent.question.words import FUNCTION_WORDS, parse_word_set, tokenize_text

_ATTRIBUTE_BY_ADJECTIVE = {
    "long": "duration",
    "big": "size",
    "large": "size",
    "often": "interval",
    "frequently": "interval",
}
"""The attribute that `how long` or `how big` asks for."""
_QUESTION_LEAD_WORDS = parse_word_set("what whats which where wheres")
_WORDS_BEFORE_NOUN = AUXILIARIES | parse_word_set("""
    the our my a an we i you set sets configure configured define defined kind sort current default exact
""")
_WORDS_AFTER_NOUN = parse_word_set("""
    set configured defined declared specified pinned stored used installed deployed run runs running across between vs
    versus per within inside under over behind
""")
_COMMON_ATTRIBUTES = parse_word_set(
    "version type types class size policy region image port tier sku limit retention schedule"
)
"""Common attribute nouns. They end a noun phrase even if a verb follows, as in `which version backs it?`."""
_CLOUDS = parse_word_set("aws azure gcp")
_WORD_PATTERN = re.compile(r"[A-Za-z][\w-]{2,80}")
_IDENTIFIER_PATTERN = re.compile(r"\w[_-]\w|[a-z][A-Z][a-z]|[A-Z]{2}[a-z]+\d")
_NON_ATTRIBUTE_NOUNS = parse_word_set("file files code different difference value")


def extract_requested_attributes(text: str) -> tuple[str, ...]:
    """Return the noun that each clause of a question asks for. A yes/no question has none."""
    words = tokenize_text(text)
    nouns = (
        _find_requested_noun(word, words[index + 1 :])
        for index, word in enumerate(words)
        if word in _QUESTION_LEAD_WORDS | {"how"}
    )
    attributes = tuple(dict.fromkeys(noun for noun in nouns if noun and noun not in _NON_ATTRIBUTE_NOUNS))
    # `chart version?`
    is_fragment = bool(words) and words[0] not in _QUESTION_LEAD_WORDS | AUXILIARIES | {"how"}
    return attributes or tuple(word for word in words if is_fragment and word in _COMMON_ATTRIBUTES)[-1:]


def is_setting_question(text: str) -> bool:
    """Return whether a question asks for a common attribute, such as a region or a version."""
    return not _COMMON_ATTRIBUTES.isdisjoint(extract_requested_attributes(text))


def extract_required_words(text: str) -> tuple[str, ...]:
    """Return the words that an answer must mention: identifiers such as `IMDSv2` or `fraud-scorer`, and the
    cloud if exactly one is named.
    """
    identifiers = [word.lower() for word in _WORD_PATTERN.findall(text) if _IDENTIFIER_PATTERN.search(word)]
    clouds = _CLOUDS.intersection(tokenize_text(text))
    return (*identifiers, *(clouds if len(clouds) == 1 else ()))


def _find_requested_noun(question_word: str, following_words: tuple[str, ...]) -> str:
    """Return the main noun of the phrase that follows a question word, or '' if there is none."""
    if question_word == "how":
        if following_words[:1] not in (("many",), ("much",)):
            return _ATTRIBUTE_BY_ADJECTIVE.get(following_words[0], "") if following_words else ""
        following_words = following_words[1:]
    elif question_word == "what" and following_words[:1] in (("does",), ("do",), ("did",), ("happens",)):
        return ""
    phrase_onward = dropwhile(lambda word: word in _WORDS_BEFORE_NOUN, following_words)
    phrase = list(
        takewhile(lambda word: word not in FUNCTION_WORDS | AUXILIARIES | _WORDS_AFTER_NOUN, phrase_onward)
    )
    if phrase[-1:] in (["number"], ["amount"]) and "of" in following_words:
        return next(iter(following_words[following_words.index("of") + 1 :]), "")
    return next(
        (word for word in reversed(phrase) if word in _COMMON_ATTRIBUTES), phrase[-1] if phrase else ""
    )
