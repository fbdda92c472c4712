"""Runs the rule table over bytes and returns the secret matches.

A rule is skipped if none of its keywords is in the text, or if its gate does not match.
"""

from __future__ import annotations

import base64
import binascii
import re
from bisect import bisect_left
from collections.abc import Callable, Iterable, Iterator
from functools import cache

from interlock.core.redaction.engine import compile_pattern_finder, compile_re2_pattern
from interlock.core.redaction.gates import GATES_BY_RULE_ID
from interlock.core.redaction.model import RANK_APPEARANCE, RANK_CONTEXT, SecretMatch
from interlock.core.redaction.references import exclude_references
from interlock.core.redaction.rule import Rule
from interlock.core.redaction.rules import load_all_redaction_rules

_BASE64_BLOB_PATTERN = rb"[A-Za-z0-9+/_-]{24,}={0,2}"
_MAX_BASE64_DEPTH = 2  # a Secret's data may hold base64 of base64
_ESCAPED_PUNCTUATION_PATTERN = re.compile(rb"\\{1,4}u00(2[267bB]|3[cdeCDE])")
_LINE_NUMBER_PATTERN = re.compile(rb"(?:[^\s:]{1,300}:)?(\d{1,7}):?(?=\s|\Z)")
PERSONAL_RULE_IDS = frozenset(("email",))


def scan_for_secrets(
    raw: bytes, *, skipped_rule_ids: frozenset[str] = frozenset(), depth: int = _MAX_BASE64_DEPTH
) -> list[SecretMatch]:
    """Return the matches of all rules except `skipped_rule_ids`, unordered and possibly overlapping.

    A base64 blob that contains a secret is also a match. Up to `depth` levels of base64 are decoded.
    """
    matches = [
        match
        for rule in list_triggered_rules(raw)
        if rule.id not in skipped_rule_ids
        for match in rule.find(raw)
    ]
    matches = [match for match in exclude_references(raw, matches) if not _is_line_number(raw, match)]
    if depth:
        matches += _find_base64_encoded_secrets(raw, depth)
        matches += _find_secrets_behind_escapes(raw, skipped_rule_ids)
    return matches


def _is_line_number(raw: bytes, match: SecretMatch) -> bool:
    """Return whether a match is only the `13` or `path:13` that starts the line after line 12 of a listing."""
    number = _LINE_NUMBER_PATTERN.fullmatch(raw, match.start, match.end)
    if number is None:
        return False
    *earlier_lines, indentation = raw[max(match.start - 2_000, 0) : match.start].rsplit(b"\n", 2)
    if not earlier_lines or indentation.strip():
        return False
    previous_number = _LINE_NUMBER_PATTERN.match(earlier_lines[-1].lstrip())
    return previous_number is not None and int(previous_number[1]) + 1 == int(number[1])


def _find_secrets_behind_escapes(raw: bytes, skipped_rule_ids: frozenset[str]) -> Iterator[SecretMatch]:
    """Scan again with the punctuation that some JSON writers escape, because the rules look for it."""
    if b"\\" not in raw or b"\\u00" not in raw:  # one byte is found much faster
        return
    escape_offsets: list[int] = []
    removed_counts = [0]

    def decode_escape(escape: re.Match[bytes]) -> bytes:
        escape_offsets.append(escape.start() - removed_counts[-1])
        removed_counts.append(removed_counts[-1] + len(escape[0]) - 1)
        return binascii.unhexlify(escape[1])

    plain_bytes = _ESCAPED_PUNCTUATION_PATTERN.sub(decode_escape, raw)
    if not escape_offsets:
        return
    for match in scan_for_secrets(plain_bytes, skipped_rule_ids=skipped_rule_ids, depth=0):
        yield match._replace(
            start=match.start + removed_counts[bisect_left(escape_offsets, match.start)],
            end=match.end + removed_counts[bisect_left(escape_offsets, match.end)],
        )


@cache
def _index_rules_by_keyword() -> tuple[dict[bytes, list[int]], Callable[[bytes], list[bytes]]]:
    """Return the positions of the rules by keyword, and a finder of keywords. `b""` has the rules without one."""
    positions_by_keyword: dict[bytes, list[int]] = {b"": []}
    for position, rule in enumerate(load_all_redaction_rules()):
        for keyword in rule.keywords or (b"",):
            positions_by_keyword.setdefault(re.escape(keyword), []).append(position)
    for gate in GATES_BY_RULE_ID.values():
        positions_by_keyword.setdefault(gate, [])
    return positions_by_keyword, compile_pattern_finder([*filter(None, positions_by_keyword)])


def list_triggered_rules(raw: bytes) -> list[Rule]:
    """List the rules that have their gate and a keyword in the text, if they need them, in the order of the table."""
    positions_by_keyword, find_patterns = _index_rules_by_keyword()
    patterns = {b"", *find_patterns(raw)}
    positions = {position for pattern in patterns for position in positions_by_keyword[pattern]}
    rules = map(load_all_redaction_rules().__getitem__, sorted(positions))
    return [rule for rule in rules if GATES_BY_RULE_ID.get(rule.id, b"") in patterns]


def _find_base64_encoded_secrets(raw: bytes, depth: int) -> Iterator[SecretMatch]:
    """Find base64 blobs that contain a secret. The whole blob is a secret, regardless of the text around it."""
    for match in compile_re2_pattern(_BASE64_BLOB_PATTERN).finditer(raw):
        decoded_bytes = decode_base64_text(match.group())
        if decoded_bytes is not None and any(
            inner_match.rank < RANK_APPEARANCE
            for inner_match in scan_for_secrets(
                decoded_bytes, skipped_rule_ids=PERSONAL_RULE_IDS, depth=depth - 1
            )
        ):
            yield SecretMatch(*match.span(), "base64", RANK_CONTEXT)


def decode_base64_text(blob: bytes) -> bytes | None:
    """Decode standard or URL-safe base64. Return None if the result is not printable UTF-8 text."""
    unpadded = blob.rstrip(b"=")
    try:
        decoded_bytes = base64.b64decode(
            unpadded + b"=" * (-len(unpadded) % 4),
            altchars=b"-_" if b"-" in unpadded or b"_" in unpadded else None,
        )
        decoded_text = decoded_bytes.decode("utf-8")
    except binascii.Error, ValueError:
        return None
    return (
        decoded_bytes if all(char.isprintable() or char in "\n\r\t" for char in decoded_text[:512]) else None
    )


def widen_matches_to_char_boundaries(raw: bytes, matches: Iterable[SecretMatch]) -> Iterator[SecretMatch]:
    """Yield the matches, widened so that neither end splits a UTF-8 character."""
    for match in matches:
        start, end = match.start, match.end
        while start > 0 and raw[start] & 0xC0 == 0x80:
            start -= 1
        while end < len(raw) and raw[end] & 0xC0 == 0x80:
            end += 1
        if start < end:
            yield match._replace(start=start, end=end)
