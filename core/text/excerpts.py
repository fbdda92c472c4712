"""Shortens redacted texts so that the places where they differ stay visible."""

from __future__ import annotations

import re
from difflib import SequenceMatcher
from os.path import commonprefix

_CONTEXT_LENGTH = 30
_MAX_COMPARED_WORDS = 600
"""Comparing words takes quadratic time."""
_WORD_PATTERN = re.compile(r"\w+|\W")


def shorten_middle(text: str, max_length: int) -> str:
    """Keep the start and the end of a text, and count the characters between them."""
    if len(text) <= max_length:
        return text
    kept_length = max(max_length - len(f" …({len(text)} more characters)… "), 2)
    start = text[: kept_length - kept_length // 2]
    end = text[-(kept_length // 2) :]
    return f"{start} …({len(text) - kept_length} more characters)… {end}"


def shorten_equal_parts(old_text: str, new_text: str) -> tuple[str, str]:
    """Replace the long parts that two texts share with an ellipsis, and keep some context for each difference."""
    start_length = _count_common_start(old_text, new_text)
    end_length = _count_common_start(old_text[start_length:][::-1], new_text[start_length:][::-1])
    start = old_text[:start_length]
    end = old_text[len(old_text) - end_length :]
    old_middle, new_middle = _shorten_equal_words(
        old_text[start_length : len(old_text) - end_length],
        new_text[start_length : len(new_text) - end_length],
    )
    if len(start) > 2 * _CONTEXT_LENGTH:
        start = f"…{start[-_CONTEXT_LENGTH:]}"
    if len(end) > 2 * _CONTEXT_LENGTH:
        end = f"{end[:_CONTEXT_LENGTH]}…"
    return start + old_middle + end, start + new_middle + end


def _shorten_equal_words(old_text: str, new_text: str) -> tuple[str, str]:
    old_words = _WORD_PATTERN.findall(old_text)
    new_words = _WORD_PATTERN.findall(new_text)
    if max(len(old_words), len(new_words)) > _MAX_COMPARED_WORDS:
        return old_text, new_text
    old_parts = []
    new_parts = []
    for tag, old_start, old_end, new_start, new_end in SequenceMatcher(
        None, old_words, new_words
    ).get_opcodes():
        old_part = "".join(old_words[old_start:old_end])
        new_part = "".join(new_words[new_start:new_end])
        if tag == "equal" and len(old_part) > 3 * _CONTEXT_LENGTH:
            old_part = new_part = f"{old_part[:_CONTEXT_LENGTH]}…{old_part[-_CONTEXT_LENGTH:]}"
        old_parts.append(old_part)
        new_parts.append(new_part)
    return "".join(old_parts), "".join(new_parts)


def _count_common_start(first_text: str, second_text: str) -> int:
    return len(commonprefix([first_text, second_text]))  # noqa: RUF071 - these are no paths
