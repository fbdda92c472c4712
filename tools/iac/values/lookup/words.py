"""Matches the words of a question against names such as `memoryLimits` and `MEMORY_LIMIT`."""

from __future__ import annotations

import re
from collections.abc import Sequence


class Words:
    """Alternatives, separated by `|` or commas, of words that must each begin a word of the text.

    Case, `_` and `-` are ignored. Without words, everything matches.
    """

    def __init__(self, text: str) -> None:
        alternatives = (re.findall(r"\w+", fold_text(part)) for part in re.split("[|,]", text))
        self.alternatives = [words for words in alternatives if words]
        self._patterns = {word: _compile_word(word) for words in self.alternatives for word in words}
        self._spellings = {fold_text(word): word for word in re.findall(r"[\w-]+", text)}
        self._file_results: dict[tuple[str, bytes], bool] = {}

    def list_unmatched_words(self, texts: Sequence[str]) -> list[str]:
        """Return the words that no text has, as the question spells them."""
        words = (word for word, pattern in self._patterns.items() if not any(map(pattern.search, texts)))
        return [self._spellings.get(word, word) for word in words]

    def matches_text(self, text: str) -> bool:
        return not self.alternatives or any(
            all(self._patterns[word].search(text) for word in words) for words in self.alternatives
        )

    def has_any_word(self, text: str) -> bool:
        return any(pattern.search(text) for pattern in self._patterns.values())

    def matches_files(self, contents: Sequence[bytes]) -> bool:
        """Return whether the files together have the words.

        A number can be the index of a list entry, and YAML turns a key such as `on` into `true`.
        """

        def has_word(word: str) -> bool:
            is_derived = word.isdigit() or word in ("true", "false")
            return is_derived or any(self._is_word_in_file(word, content) for content in contents)

        return not self.alternatives or any(all(map(has_word, words)) for words in self.alternatives)

    def _is_word_in_file(self, word: str, content: bytes) -> bool:
        if (word, content) not in self._file_results:
            self._file_results[word, content] = bool(
                self._patterns[word].search(content.decode(errors="replace"))
            )
        return self._file_results[word, content]


def split_compound_names(text: str) -> str:
    """Separate the parts of a name such as `shop-prod-db`, which code can put together from variables."""
    return re.sub("[-_]", " ", text)


def fold_text(text: str) -> str:
    return text.lower().replace("_", "").replace("-", "")


def _compile_word(word: str) -> re.Pattern[str]:
    # The first letter comes before the tests of its neighbours, so that the search can skip ahead to it.
    # A word also starts after an escaped line break, as in inline values.
    boundary = r"(?<![A-Za-z].)|(?<=\\n.)|(?<=[a-z][A-Z])|(?<=[A-Z])(?=[a-z])|(?<=\d)"
    start = f"[{word[0]}{word[0].upper()}](?:{boundary})"
    return re.compile(start + f"(?i:{''.join(f'[_-]{{0,2}}{letter}' for letter in word[1:])})")
