"""Tells which kind of follow-up to an incident a question is, by the most similar line of `follow_ups.tsv`.

Unlike `classify_question`, it can decline: a word that no example has counts against every example. The kind `open`
has questions that only a language model can answer, and `other` has those that do not depend on the incident.
If a question gets the wrong kind, add it as a line.
"""

from __future__ import annotations

import math
from collections import Counter
from collections.abc import Collection, Iterable, Sequence
from functools import cache
from itertools import pairwise
from pathlib import Path

from interlock.agent.question.words import (
    correct_spelling,
    extract_content_words,
    parse_word_set,
    select_topic_words,
    tokenize_text,
)
from interlock.tools.kubernetes.relevance import extract_word_stems, stem_word

_EXAMPLES_PATH = Path(__file__).with_name("follow_ups.tsv")
_FILLER_WORDS = parse_word_set("""
    a actually an and but exactly hmm it its just me my our please pls really so that the then these this those us
""")
_CONTRACTIONS = {"whats": "what is", "whos": "who is", "dont": "do not", "hows": "how is"}
_MIN_SIMILARITY = 0.55
_WORD_PAIR_WEIGHT = 0.5


def classify_follow_up(masked_words: Sequence[str], incident_text: str = "") -> str:
    """Return the kind of a follow-up, or '' if no example is close enough or it brings a topic of its own.

    Names must be replaced by `it`. Words of `incident_text`, such as `payments`, stand for the incident too.
    """
    examples, rarities = _load_examples()
    incident_stems = {stem for stem in extract_word_stems(incident_text) if stem not in rarities}
    features = _extract_features(masked_words, incident_stems)
    weights = _weigh_features(features, rarities)
    similarity, kind = max(
        (sum(weight * example.get(feature, 0) for feature, weight in weights.items()), kind)
        for kind, example in examples
    )
    object_words = (word for previous, word in pairwise(masked_words) if previous in ("for", "about"))
    topic_words = (*select_topic_words(extract_content_words(" ".join(masked_words))), *object_words)
    topic_features = features & _extract_features(topic_words)
    kind_features = {
        feature for example_kind, example in examples if example_kind == kind for feature in example
    }
    has_own_topic = any(" " not in feature for feature in topic_features - kind_features)
    return "" if has_own_topic or similarity < _MIN_SIMILARITY else kind


def _extract_features(words: Iterable[str], ignored_stems: Collection[str] = ()) -> set[str]:
    full_words = [part for word in words for part in _CONTRACTIONS.get(word, word).split()]
    stems = [
        "0" if word[0].isdigit() else stem_word(correct_spelling(word))
        for word in full_words
        if word not in _FILLER_WORDS
    ]
    stems = [stem for stem in stems if stem not in ignored_stems]
    return {*stems, *map(" ".join, pairwise(["^", *stems]))}


def _weigh_features(features: Collection[str], rarities: dict[str, float]) -> dict[str, float]:
    """Return a vector of length 1. An unknown word weighs most, and an unknown pair of words nothing."""
    highest_rarity = max(rarities.values())
    weights = {
        feature: _WORD_PAIR_WEIGHT * rarities.get(feature, 0)
        if " " in feature
        else rarities.get(feature, highest_rarity)
        for feature in features
    }
    length = math.hypot(*weights.values()) or 1
    return {feature: weight / length for feature, weight in weights.items()}


@cache
def _load_examples() -> tuple[list[tuple[str, dict[str, float]]], dict[str, float]]:
    """Return each example's kind and vector, and the inverse document frequency of each feature."""
    rows = [line.split("\t") for line in _EXAMPLES_PATH.read_text("utf-8").splitlines()]
    examples = [(kind, _extract_features(tokenize_text(text))) for kind, text in rows]
    counts = Counter(feature for _, features in examples for feature in features)
    rarities = {feature: math.log(len(examples) / count) for feature, count in counts.items()}
    return [(kind, _weigh_features(features, rarities)) for kind, features in examples], rarities
