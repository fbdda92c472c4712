"""Splits names and questions into words, and scores how well a code location matches a question.

The score uses the words of the question that may say where to look, such as a folder's name.
"""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache
from posixpath import splitext

from interlock.core.text.linear_regex import compile_linear
from interlock.index.code.model import LineRange

_TOKEN_PATTERN = compile_linear(r"[A-Za-z0-9_][A-Za-z0-9_./-]*[A-Za-z0-9]|[A-Za-z0-9]")
_CAMEL_CASE_BOUNDARY_PATTERN = re.compile(r"(?<=[a-z0-9])(?=[A-Z])")
_WORD_SEPARATOR_PATTERN = re.compile(r"[^a-z0-9]+")
STOP_WORDS = frozenset(
    [
        "a",
        "an",
        "and",
        "are",
        "as",
        "at",
        "be",
        "by",
        "code",
        "default",
        "defaults",
        "defined",
        "does",
        "for",
        "from",
        "how",
        "in",
        "is",
        "it",
        "its",
        "kind",
        "of",
        "on",
        "or",
        "set",
        "sets",
        "that",
        "the",
        "this",
        "to",
        "value",
        "variable",
        "was",
        "what",
        "where",
        "which",
        "who",
        "with",
        "our",
        "we",
        "there",
        "number",
        "configured",
        "specified",
        "uses",
        "use",
        "used",
        "using",
    ]
)
LOW_PRIORITY_FOLDERS = ("deprecated", "examples", "example", "tests", "test", "docs", "fixtures")
"""Folders whose code is rarely the code that runs.

Matches in them rank lower, unless the question names the folder.
"""


def split_lowercase_tokens(text: str) -> list[str]:
    """Split text into lower-case words and names, leaving each name in one piece."""
    return [token.lower() for token in _TOKEN_PATTERN.list_matched_strings(text)]


@lru_cache(maxsize=100_000)
def split_name_into_words(name: str) -> tuple[str, ...]:
    """Split a name into lower-case singular words.

    `kubeStateMetrics`, `kube-state-metrics` and `kube_state_metrics` give the same result.
    """
    parts = _WORD_SEPARATOR_PATTERN.split(_CAMEL_CASE_BOUNDARY_PATTERN.sub(" ", name).lower())
    return tuple(singularize_word(part) for part in parts if part)


def singularize_word(word: str) -> str:
    """Remove a plural `s`, so `replicas` becomes `replica`.

    Short words and words that end in `ss` do not change.
    """
    return word[:-1] if len(word) > 3 and word.endswith("s") and not word.endswith("ss") else word


def normalize_name(name: str) -> str:
    """Lower-case a name and replace underscores with hyphens, so that `eks_cluster` equals `eks-cluster`."""
    return name.lower().replace("_", "-")


class LocationQuery:
    """The words of a question that may describe a location in the code.

    These are all its words except stop words and `ignored_words`.
    """

    def __init__(self, text: str, ignored_words: Iterable[str] = ()) -> None:
        excluded_words = {*ignored_words, *STOP_WORDS}
        location_tokens = [
            token
            for token in split_lowercase_tokens(text)
            if token not in excluded_words and singularize_word(token) not in excluded_words
        ]
        self.tokens = tuple(dict.fromkeys(location_tokens))

    def score_location(self, location: LineRange | str, *names: str) -> float:
        """Score how well a location and its names match the query.

        A token scores 1 if it equals a whole path component or name, and 0.5 if it is only part of one. A
        token with a slash scores 2 if the path contains it.
        """
        path = location if isinstance(location, str) else location.path
        full_names, name_words = _collect_location_terms(path, names)
        return sum(_score_token_match(token, path, full_names, name_words) for token in self.tokens)

    def list_unmatched_tokens(self, location: LineRange | str, *names: str) -> list[str]:
        """Return the query tokens that match neither the location nor the names."""
        path = location if isinstance(location, str) else location.path
        full_names, name_words = _collect_location_terms(path, names)
        return [token for token in self.tokens if not _score_token_match(token, path, full_names, name_words)]


def find_low_priority_folder(path: str, query_tokens: Iterable[str] = ()) -> str:
    """Return the low-priority folder in a path, such as `examples`.

    Return '' if there is none or the query names it.
    """
    requested_names = {singularize_word(token) for token in query_tokens}
    return next(
        (
            folder
            for folder in path.split("/")[:-1]
            if folder in LOW_PRIORITY_FOLDERS and singularize_word(folder) not in requested_names
        ),
        "",
    )


@lru_cache(maxsize=50_000)
def _collect_location_terms(path: str, names: tuple[str, ...]) -> tuple[frozenset[str], frozenset[str]]:
    path_components = [splitext(component)[0] for component in path.split("/")]
    components = [*path_components, *(piece for name in names for piece in re.split(r"[\s/]+", name))]
    full_names = {singularize_word(normalize_name(component)) for component in components}
    return frozenset(full_names), frozenset(
        word for component in components for word in split_name_into_words(component)
    )


def _score_token_match(
    token: str, path: str, full_names: frozenset[str], name_words: frozenset[str]
) -> float:
    if "/" in token:
        return 2.0 if f"/{normalize_name(token)}/" in f"/{normalize_name(path)}/" else 0.0
    if singularize_word(normalize_name(token)) in full_names:
        return 1.0
    return 0.5 if all(word in name_words for word in split_name_into_words(token)) else 0.0
