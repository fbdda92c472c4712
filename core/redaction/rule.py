"""Defines a redaction rule: an id, the source that documents its format, a finder, an example and a
counterexample.

A vendor's token format is one `build_token_format_rule(...)` entry in a table under `rules/`. A rule that
depends on context (headers, URLs, key names) is a `Rule` with its own finder. Examples are assembled from
pieces at run time, so that no file contains text that looks like a secret.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass
from typing import NamedTuple

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_FORMAT, SecretMatch

ALNUM = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"
HEX = "0123456789abcdef"
BASE32 = "ABCDEFGHIJKLMNOPQRSTUVWXYZ234567"


class FakeSecret(NamedTuple):
    """A part of an example that is generated at run time, as `length` characters from `alphabet`."""

    length: int
    alphabet: str = ALNUM


Example = tuple[str | FakeSecret, ...]


@dataclass(frozen=True, slots=True)
class Rule:
    """A rule that recognises one kind of secret.

    If it has `keywords`, it runs only on text that contains one of them. `source` says where the format is
    documented. `example` is text that the rule must match, and `counter` is text that it must not.
    """

    id: str
    source: str
    keywords: tuple[bytes, ...]
    find: Callable[[bytes], Iterable[SecretMatch]]
    example: Example
    counter: str


def build_token_format_rule(
    id: str,
    keywords: str,
    pattern: str,
    *example: str | FakeSecret,
    counter: str,
    source: str,
    accept: Callable[[bytes], bool] = lambda _: True,
) -> Rule:
    """Build the rule for a vendor's token format.

    The rule redacts the first group that matched, or the whole match if there is none. That span must
    not be part of a longer word.
    """

    group_count = pattern.count("(") - pattern.count("(?")

    def find_tokens(raw: bytes) -> Iterator[SecretMatch]:
        for match in compile_re2_pattern(pattern).finditer(raw):
            spans = (match.span(group) for group in (*range(1, group_count + 1), 0))
            start, end = next(span for span in spans if span[0] >= 0)
            if is_standalone_token(raw, start, end) and accept(raw[start:end]):
                yield SecretMatch(start, end, id, RANK_FORMAT)

    return Rule(
        id, source, tuple(keyword.encode() for keyword in keywords.split()), find_tokens, example, counter
    )


def is_standalone_token(raw: bytes, start: int, end: int) -> bool:
    r"""Return whether the span is not part of a longer word.

    A written-out escape before the span, such as `\\n` or `%3D`, does not count as part of the word.
    """
    if raw[end : end + 1].isalnum():
        return False
    preceding_bytes = raw[max(0, start - 3) : start]
    if not preceding_bytes[-1:].isalnum():
        return True
    return preceding_bytes[-2:] in (b"\\n", b"\\t", b"\\r") or (
        preceding_bytes[:1] == b"%" and len(preceding_bytes) == 3
    )
