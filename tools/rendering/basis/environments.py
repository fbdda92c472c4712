"""Reads the names of environments from paths, by the conventions that repositories follow."""

from __future__ import annotations

import re
from collections.abc import Iterable
from functools import lru_cache

DEFAULT_ENVIRONMENT = "default"
SHARED_NAMES = frozenset(
    {"base", "common", "default", "defaults", "global", "globals", "shared", "terraform"}
)
_PARENT_FOLDERS = frozenset({"env", "envs", "environment", "environments", "overlays", "stages"})
_SYNONYMS = (
    "production prod prd", "staging stg stage", "development dev", "sandbox sbox sbx", "integration int",
    "test tst", "preproduction preprod", "nonprod", "qa", "uat", "demo", "perf", "review", "preview",
)  # fmt: skip
_FULL_NAMES = {word: words.split()[0] for words in _SYNONYMS for word in words.split()}


def split_environment(path: str) -> tuple[str, str]:
    """Return the environment that a folder belongs to, and the folder with `*` in its place."""
    parts = path.split("/")
    if "clusters" in parts[:-1]:
        start = parts.index("clusters") + 1
        end = start + 1
        if end < len(parts) and (re.search(r"\d$", parts[end]) or find_environment_word(parts[end])):
            end += 1
        return "/".join(parts[start:end]), "/".join([*parts[:start], "*", *parts[end:]])
    indexes = [index for index, part in enumerate(parts) if part.lower() in _FULL_NAMES]
    indexes += [index + 1 for index, part in enumerate(parts[:-1]) if part in _PARENT_FOLDERS]
    indexes += [
        index for index, part in enumerate(parts) if _split_words(part)[:1] == [find_environment_word(part)]
    ]
    if not indexes:
        return DEFAULT_ENVIRONMENT, path or "."
    index = indexes[0]
    return parts[index], "/".join([*parts[:index], "*", *parts[index + 1 :]])


def find_environment_word(text: str) -> str:
    """Return the full name of the first usual environment in a text, or ''."""
    return next((word for word in _split_words(text) if word in _FULL_NAMES), "")


def matches_environment(name: str, requested_names: Iterable[str]) -> bool:
    """Return whether a name has all words of one request. `prod` selects `production` and `prod/01`."""
    return any(set(_split_words(request)) <= set(_split_words(name)) for request in requested_names)


def list_environment_spellings(name: str) -> list[str]:
    synonyms = [word for word, full_name in _FULL_NAMES.items() if [full_name] == _split_words(name)]
    return list(dict.fromkeys([name, name.replace("/", "-"), *synonyms]))


def remove_environment(name: str, environment: str) -> str:
    """Remove an environment's prefix or suffix from a name, so that the name is equal in all environments."""
    words = "|".join(map(re.escape, list_environment_spellings(environment)))
    return re.sub(rf"(?<![\w-])(?:{words})-|-(?:{words})\b", "", name)


@lru_cache(maxsize=4096)
def _split_words(text: str) -> list[str]:
    joined_text = re.sub(r"(non|pre)[-_]prod", r"\1prod", text.lower())
    return [_FULL_NAMES.get(word, word) for word in re.findall("[a-z]+|[0-9]+", joined_text)]
