"""Uses embeddings to recognise a question that the word parser does not understand.

The most similar example wins, but only with a large enough margin. Otherwise there is no match.

Names are masked, so that only the requests are compared. A question is rewritten only with a template that
covers all of its entities (see `template_filling`). A question that is most similar to an unsupported example
is not matched. Example vectors are computed once for each model and then cached.
"""

from __future__ import annotations

import pkgutil
import re
from collections import OrderedDict
from collections.abc import Sequence
from dataclasses import dataclass
from functools import cache, cached_property
from hashlib import sha256
from importlib import import_module
from pathlib import Path
from typing import TYPE_CHECKING
from uuid import uuid4

from interlock.agent.builtin.exact import entities as masks
from interlock.agent.builtin.exact import lexicon
from interlock.agent.builtin.exact.entities import EXAMPLE_OBJECTS, Entities, extract_entities
from interlock.agent.builtin.exact.normalize_text import strip_small_talk
from interlock.agent.builtin.exact.problem_words import is_troubleshooting_question
from interlock.agent.builtin.exact.template import PLACEHOLDERS, QuestionTemplate
from interlock.agent.builtin.exact.template_filling import fill_question_template
from interlock.agent.builtin.exact.templates.unsupported_questions import WORDINGS as UNSERVED
from interlock.agent.builtin.language.classify import load_example_questions
from interlock.core.clusters.objects import ObjectRef

if TYPE_CHECKING:
    from interlock.index.embedding import Embedder, Vectors

MIN_SIMILARITY, MIN_LEAD, MAX_GAP_TO_TOP = 0.60, 0.02, 0.04
"""Thresholds for a match: the minimum similarity to an example, the minimum lead over other targets that fit
the question, and the maximum gap behind a target that does not fit.
"""
MIN_SUGGESTION_SIMILARITY = 0.5
"""The minimum similarity at which a template is suggested for an unclear question."""
MAX_CACHED_VECTORS = 5_000
"""The maximum number of text vectors in the memory cache. Each takes 1.5 KB."""
HIGH_SIMILARITY = 0.9
"""At or above this similarity, half of `MIN_LEAD` is enough."""
TEMPLATE_COVERED_ASPECTS = frozenset({"count", "version", "where", "exact"})
"""Question labels whose examples are not matched, because the templates express them more precisely."""
KEYWORD_FIELDS = frozenset({"resource", "setting", "probe"})
NON_DIAGNOSTIC_ASPECTS = frozenset({"outside", "act"})
"""Question labels that never match a troubleshooting question."""


@dataclass(frozen=True)
class Aspect:
    """A type of question that no template answers, with its label (`name`) and example questions.

    A question that is most similar to these examples is not an exact question.
    """

    name: str
    examples: tuple[str, ...]


@dataclass(frozen=True)
class QuestionMatch:
    """The match for a question: a template with the rewritten exact question, or an `Aspect`.

    For an `Aspect`, `canonical_question` is ''.
    """

    target: QuestionTemplate | Aspect | None
    canonical_question: str
    similarity: float


@dataclass(frozen=True)
class _ScoredTarget:
    target: QuestionTemplate | Aspect | None
    similarity: float


class SemanticMatcher:
    """Compares questions with all example questions, using one embedder."""

    def __init__(self, embedder: Embedder, cache_dir: Path | None = None) -> None:
        self._embedder = embedder
        self._cache_dir = cache_dir
        self._vector_cache: OrderedDict[str, Vectors] = OrderedDict()

    def score_similarities(self, question: str, texts: Sequence[str]) -> list[float]:
        """Return the similarity of each text to the question."""
        return (
            [float(similarity) for similarity in self.embed_texts(texts) @ self.embed_text(question)]
            if texts
            else []
        )

    def embed_texts(self, texts: Sequence[str]) -> Vectors:
        """Return a matrix with one vector for each text.

        The vectors are cached in memory, because the texts from a cluster often repeat.
        """
        import numpy as np

        vector_by_text = {
            text: vector for text in texts if (vector := self._vector_cache.get(text)) is not None
        }
        if uncached_texts := [text for text in dict.fromkeys(texts) if text not in vector_by_text]:
            vector_by_text |= zip(uncached_texts, self._embedder.embed(uncached_texts), strict=True)
            self._vector_cache |= vector_by_text
        while len(self._vector_cache) > MAX_CACHED_VECTORS:
            self._vector_cache.popitem(last=False)
        return np.stack([vector_by_text[text] for text in texts])

    def embed_text(self, text: str) -> Vectors:
        """Return the vector of one text. The vector is cached, because a question is compared many times."""
        vector = self._vector_cache.get(text)
        if vector is None:
            vector = self._vector_cache[text] = self._embedder.embed([text])[0]
        return vector

    @property
    def embedder(self) -> Embedder:
        """The embedder, for callers that compare other texts."""
        return self._embedder

    def match_question(self, text: str, cluster_objects: Sequence[ObjectRef] = ()) -> QuestionMatch | None:
        """Return the template or `Aspect` that best matches a question, or None if there is no clear match.

        `cluster_objects` supplies the known names.
        """
        names = {name for ref in cluster_objects for name in (ref.name, ref.namespace)}
        entities = extract_entities(strip_small_talk(text, names), cluster_objects)
        for field_name, field_values in extract_entities(text, cluster_objects).fields.items():
            if field_name not in KEYWORD_FIELDS:
                entities.fields.setdefault(field_name, field_values)
        ranked_targets = self.rank_targets_by_similarity(entities)
        matches = [
            QuestionMatch(scored_target.target, canonical_question, scored_target.similarity)
            for scored_target in ranked_targets
            if (canonical_question := _rewrite_question_for_target(scored_target.target, entities))
            is not None
        ]
        best_match = matches[0] if matches else None
        return (
            best_match
            if best_match is not None and _is_confident_match(best_match, matches[1:], ranked_targets[0])
            else None
        )

    def suggest_similar_questions(self, text: str, cluster_objects: Sequence[ObjectRef] = ()) -> list[str]:
        """Return up to two exact questions that are most similar to an unclear question.

        They are meant to be suggested to the user, not answered.
        """
        entities = extract_entities(strip_small_talk(text), cluster_objects)
        similar_targets = [
            scored_target
            for scored_target in self.rank_targets_by_similarity(entities)
            if scored_target.similarity >= MIN_SUGGESTION_SIMILARITY
        ]
        suggestions = dict.fromkeys(
            fill_question_template(scored_target.target, entities)
            for scored_target in similar_targets
            if isinstance(scored_target.target, QuestionTemplate)
        )
        return [f"{suggestion}?" for suggestion in suggestions if suggestion][:2]

    def rank_targets_by_similarity(self, entities: Entities) -> list[_ScoredTarget]:
        """Rank the match targets by the similarity of their closest example to the question, best first.

        A target is a template, an `Aspect`, or None for unsupported questions. An empty question gets only
        the None target.
        """
        import numpy as np

        if not entities.masked_text:
            return [_ScoredTarget(None, 0.0)]
        query_texts = [entities.masked_text]
        if entities.namespaces:
            query_texts.append(f"{entities.masked_text} in {PLACEHOLDERS['namespace']}")
        target_indexes, example_vectors = self._example_vectors
        scores = np.asarray(example_vectors @ self._embedder.embed(query_texts).T)
        all_targets = load_match_targets()
        best_scores = [-1.0] * len(all_targets)
        for target_index, example_scores in zip(target_indexes, scores.tolist(), strict=True):
            # The namespace counts only for aspects, which can ask about a whole namespace. Templates have a
            # field for it.
            best_scores[target_index] = max(
                best_scores[target_index],
                max(example_scores) if isinstance(all_targets[target_index], Aspect) else example_scores[0],
            )
        scored_targets = [
            _ScoredTarget(target, score) for target, score in zip(all_targets, best_scores, strict=True)
        ]
        return sorted(scored_targets, key=lambda scored_target: -scored_target.similarity)

    @cached_property
    def _example_vectors(self) -> tuple[list[int], Vectors]:
        """For each example question, the index of its target in `load_match_targets()`, and its vector."""
        examples = _list_masked_examples()
        cache_path = self._build_vector_cache_path(examples)
        cached_vectors = _load_cached_vectors(cache_path) if cache_path is not None else None
        if cached_vectors is not None and cached_vectors.shape == (len(examples), self._embedder.dimensions):
            return [target_index for target_index, _ in examples], cached_vectors
        computed_vectors = self._embedder.embed(
            [extract_entities(text, EXAMPLE_OBJECTS).masked_text for _, text in examples]
        )
        if cache_path is not None:
            _save_vectors_to_cache(cache_path, computed_vectors)
        return [target_index for target_index, _ in examples], computed_vectors

    def _build_vector_cache_path(self, examples: Sequence[tuple[int, str]]) -> Path | None:
        # The vectors are computed from masked texts, so they stay valid only while the examples and the
        # masking code are unchanged.
        masking_source_digests = [
            sha256(Path(module.__file__ or "").read_bytes()).hexdigest() for module in (masks, lexicon)
        ]
        cache_key = "\n".join([self._embedder.id, *masking_source_digests, *(text for _, text in examples)])
        digest = sha256(cache_key.encode()).hexdigest()[:24]
        return self._cache_dir / "intent" / f"{digest}.npy" if self._cache_dir else None


def _is_confident_match(
    best_match: QuestionMatch, other_matches: Sequence[QuestionMatch], top_target: _ScoredTarget
) -> bool:
    """Return whether the best match is reliable enough to use.

    It must be similar enough, lead the other matches by a margin, and not be far behind a target that does
    not fit the question.
    """
    rivals = [
        match
        for match in other_matches
        if match.canonical_question != best_match.canonical_question or not best_match.canonical_question
    ]
    if isinstance(best_match.target, QuestionTemplate):
        rivals = [match for match in rivals if not isinstance(match.target, Aspect)]
    lead = best_match.similarity - max((match.similarity for match in rivals), default=0.0)
    required_lead = MIN_LEAD / 2 if best_match.similarity >= HIGH_SIMILARITY else MIN_LEAD
    is_similar_enough = (
        best_match.similarity >= MIN_SIMILARITY
        and best_match.similarity >= top_target.similarity - MAX_GAP_TO_TOP
    )
    return (
        best_match.target is not None
        and top_target.target is not None
        and is_similar_enough
        and lead >= required_lead
    )


@cache
def load_match_targets() -> tuple[QuestionTemplate | Aspect | None, ...]:
    """Return the targets that a question can match: every template, the `Aspect` objects and None.

    None stands for unsupported questions.
    """
    import interlock.agent.builtin.exact.templates as room

    modules = [
        import_module(module_info.name)
        for module_info in pkgutil.iter_modules(room.__path__, room.__name__ + ".")
    ]
    templates = [template for module in modules for template in getattr(module, "FORMS", ())]
    return (
        None,
        *(
            Aspect(*label_and_examples)
            for label_and_examples in load_example_questions().items()
            if label_and_examples[0] not in TEMPLATE_COVERED_ASPECTS
        ),
        *templates,
    )


def _list_masked_examples() -> list[tuple[int, str]]:
    """Return each example question's index in `load_match_targets()` and its text with names masked."""
    return [
        (target_index, extract_entities(text, EXAMPLE_OBJECTS).masked_text)
        for target_index, target in enumerate(load_match_targets())
        for text in _list_target_example_questions(target)
    ]


def _list_target_example_questions(target: QuestionTemplate | Aspect | None) -> Sequence[str]:
    if target is None:
        return UNSERVED
    if isinstance(target, QuestionTemplate):
        return (target.example_question, *target.alternative_wordings)
    return [re.sub(r"\bit\b", PLACEHOLDERS["name"], text) for text in target.examples]


def _rewrite_question_for_target(target: QuestionTemplate | Aspect | None, entities: Entities) -> str | None:
    """Return the exact question if the target is a template, or '' for any other target.

    Return None if the target does not fit the question.
    """
    if isinstance(target, QuestionTemplate):
        return fill_question_template(target, entities)
    if target is None:
        return ""
    is_list_or_count = target.name in ("state", "cause") and (
        entities.asks_for_count or _starts_with_list_request(entities)
    )
    needs_diagnosis = target.name in NON_DIAGNOSTIC_ASPECTS and is_troubleshooting_question(
        " ".join(entities.words)
    )
    return None if is_list_or_count or needs_diagnosis else ""


def _starts_with_list_request(entities: Entities) -> bool:
    """Return whether the question starts by asking for objects of a kind, as in `what statefulsets`.

    Neither a diagnosis nor a summary gives such a list.
    """
    return entities.words[:1] in (["what"], ["which"], ["list"], ["show"]) and bool(
        set(entities.words[1:2]) & set(lexicon.KINDS)
    )


def _load_cached_vectors(cache_path: Path) -> Vectors | None:
    """Load the vectors from a cache file. Return None if the file is missing or unreadable."""
    import numpy as np

    try:
        vectors: Vectors = np.load(cache_path, allow_pickle=False)
    except (OSError, ValueError, EOFError):
        return None
    return vectors


def _save_vectors_to_cache(cache_path: Path, vectors: Vectors) -> None:
    """Write the vectors to a cache file atomically.

    Write errors are ignored, because a missing cache only costs time.
    """
    import numpy as np

    try:
        cache_path.parent.mkdir(parents=True, exist_ok=True)
        temporary_path = cache_path.with_name(f"{cache_path.stem}.{uuid4().hex}.npy")
        np.save(temporary_path, vectors)
        temporary_path.replace(cache_path)
    except OSError:
        return
