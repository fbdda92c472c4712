"""Search expressions as log stores have them: words side by side all hold, `OR`, `NOT` and parentheses, `field:(a OR b)`."""

from __future__ import annotations

import re
from collections.abc import Callable
from fnmatch import fnmatchcase
from functools import cache
from typing import TypeVar

T = TypeVar("T")
Test = Callable[[T], bool]
_TOKEN = re.compile(r'\s*(\(|\)|[^\s()"]*"[^"]*"|[^\s()]+)')


class Unreadable(Exception):
    """No such expression."""


def parsed[T](text: str, leaf: Callable[[str], Test[T]]) -> Test[T]:
    """The expression as a test; `leaf` reads one term."""
    tokens = [found[1] for found in _TOKEN.finditer(text)]
    test = _any(tokens, leaf, "")
    if tokens:
        raise Unreadable(f"unbalanced parentheses at {tokens[0]!r}")
    return test


def like(pattern: str, value: str) -> bool:
    """A value with stars, in any case."""
    return fnmatchcase(value.lower(), pattern.lower())


def has_word(pattern: str, text: str) -> bool:
    """Whether a word of the text is like the pattern: stores of this kind index words."""
    return any(like(pattern, word) for word in re.findall(r"[A-Za-z0-9_]+", text))


def has_phrase(phrase: str, text: str) -> bool:
    """Whether the text has the phrase in any case, with no letter or digit next to it."""
    return bool(_compile_phrase(phrase).search(text))


@cache
def _compile_phrase(phrase: str) -> re.Pattern[str]:
    return re.compile(rf"(?i)(?<![^\W_]){re.escape(phrase)}(?![^\W_])")


def _any[T](tokens: list[str], leaf: Callable[[str], Test[T]], field: str) -> Test[T]:
    tests = [_all(tokens, leaf, field)]
    while tokens and tokens[0] == "OR":
        tokens.pop(0)
        tests.append(_all(tokens, leaf, field))
    return lambda one: any(test(one) for test in tests)


def _all[T](tokens: list[str], leaf: Callable[[str], Test[T]], field: str) -> Test[T]:
    tests: list[Test[T]] = []
    while tokens and tokens[0] not in (")", "OR"):
        token = tokens.pop(0)
        if token == "AND":
            continue
        if token == "(" or (token.endswith(":") and tokens[:1] == ["("]):
            if token != "(":
                tokens.pop(0)
            tests.append(_any(tokens, leaf, field if token == "(" else token))
            if not tokens or tokens.pop(0) != ")":
                raise Unreadable("unbalanced parentheses")
        else:
            tests.append(leaf(field + token))
    if not tests:
        raise Unreadable("an operator without a term")
    return lambda one: all(test(one) for test in tests)
