"""Matches a user's words to names on a platform, such as `nightly training` to `fraud_nightly_training`.

A platform's client needs the real names for its requests. So the names are redacted here, where every client and
tool compares them with a query: no word of a hidden value matches.
"""

from __future__ import annotations

import re
from collections.abc import Iterable, Sequence
from contextvars import ContextVar

from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.kubernetes.relevance import extract_word_stems

_NAME_PART_PATTERN = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|\d+")
NAME_REDACTION: ContextVar[ReadRedaction | None] = ContextVar("name_redaction", default=None)
"""Set by `Platforms` during a read. A plug-in's methods take no redaction."""


def build_name_stem_set(name: str) -> frozenset[str]:
    """Return the stems of the words in a name, as a set."""
    return frozenset(extract_word_stems(" ".join(_NAME_PART_PATTERN.findall(name)).lower()))


def match_names(query: str, names: Iterable[str]) -> list[str]:
    """Return the names that match a query.

    An exact match, ignoring case, wins. Otherwise return the names that contain all words of the query. An
    empty query matches every name.
    """
    unique_names = list(dict.fromkeys(names))
    if not query:
        return unique_names
    name_pairs = list(zip(unique_names, mask_names(query, unique_names), strict=True))
    exact_matches = [name for name, visible in name_pairs if visible.casefold() == query.casefold()]
    query_stems = build_name_stem_set(query)
    if exact_matches or not query_stems:
        return exact_matches
    return [name for name, visible in name_pairs if query_stems <= build_name_stem_set(visible)]


def mask_names(query: str, names: Sequence[str]) -> list[str]:
    """Return what a search for the query may see of each name."""
    redaction = NAME_REDACTION.get()
    if redaction is None:
        return list(names)
    redacted_names = redaction.redactor.clean_value([*names])[0]
    assert isinstance(redacted_names, list)
    mask_markers = redaction.hidden_values.build_marker_mask(query)
    return [mask_markers(str(name)) for name in redacted_names]
