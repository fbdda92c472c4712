"""Recognises the markers that replace secrets, and inserts them into text. `marker_numbers` creates them.

Examples are `<secret:aws-key#1>`, `<card:visa-1111#1>`, `<email#1>` and `<iban#1>`.

Guarantees: a marker is never redacted itself. A card marker shows only the brand and the last four digits. A
connection string marker shows the target address: `<secret:connection-string#1 postgres
db.internal:5432/ledger>`.

Threat: text imitates a marker to carry a secret past the rules. So a marker's kind must consist of plain
words. Its address must be plain (`connections.is_plain_address`) and must contain no rule match and no known
secret. Anything else is not treated as a marker.
"""

from __future__ import annotations

import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Iterable, Sequence
from dataclasses import dataclass, field

from interlock.core.redaction import connections
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_APPEARANCE, RANK_FORMAT, SecretMatch
from interlock.core.redaction.scan import scan_for_secrets

MARKER_PATTERN = (
    rb"<(?:secret:(?:connection-string#[0-9]{1,12} [a-z0-9]{2,21}(?: [A-Za-z0-9._:,/\[\]-]{1,140})?>"
    rb"|(?:base64|[a-z]{1,16})(?:-[a-z]{1,16}){0,4}(?:#[0-9]{1,12})?>)"
    rb"|(?:card:[a-z]{2,12}-[0-9]{4}|email|iban)(?:#[0-9]{1,12})?>)"
)
MARKER_TEXT_PATTERN = re.compile(MARKER_PATTERN.decode())
_MARKER_LOOKALIKE_PATTERN = rb"<(?:secret|card):[^<>\n\x00]{1,300}>"
_TEXT_SEPARATOR = b"\n\x00\n"  # no rule matches across this separator
_MAX_ADDRESS_HITS = 200  # more hits mean hostile text, and counting them would not take linear time


def has_secret_marker(text: str) -> bool:
    """Return whether redacted text has the marker of a secret or of a card number."""
    return "<secret:" in text or "<card:" in text


def count_markers_by_kind(text: str) -> Counter[str]:
    """Count the markers in redacted text, by the kinds that the redactor reports."""
    labels = (marker[1:-1].partition("#")[0] for marker in MARKER_TEXT_PATTERN.findall(text))
    return Counter(label.removeprefix("secret:").partition(":")[0] for label in labels)


def find_markers_and_imitations(
    raw: bytes, known_secret_patterns: Sequence[bytes] = ()
) -> tuple[list[tuple[int, int]], list[SecretMatch]]:
    """Return the spans of the markers already in the text, in order, and the matches of text that imitates a
    marker.

    An imitation is treated as a secret. `known_secret_patterns` match values that must not appear in a
    marker's address.
    """
    if b"<" not in raw or (b"#" not in raw and b"<secret:" not in raw and b"<card:" not in raw):
        return [], []
    candidates = [
        (match.span(), match.group()[:-1].partition(b" ")[2])
        for match in compile_re2_pattern(MARKER_PATTERN).finditer(raw)
    ]
    safe_addresses = filter_safe_addresses(
        {address.decode() for _, address in candidates if address}, known_secret_patterns
    )
    spans = [span for span, address in candidates if not address or address.decode() in safe_addresses]
    genuine_spans = frozenset(spans)
    imitation_spans = (
        match.span()
        for match in compile_re2_pattern(_MARKER_LOOKALIKE_PATTERN).finditer(raw)
        if match.span() not in genuine_spans
    )
    return spans, [SecretMatch(*span, "imitation", RANK_FORMAT) for span in imitation_spans]


def filter_safe_addresses(
    addresses: Iterable[str], known_secret_patterns: Sequence[bytes] = ()
) -> frozenset[str]:
    """Return the addresses of connection strings that are safe to show in a marker.

    An address must pass `connections.is_plain_address`, and no redaction rule or pattern of known secrets may
    match in it. With more than `_MAX_ADDRESS_HITS` matches in total, the result is empty.
    """
    plain_addresses = sorted(
        address for address in set(addresses) if address and connections.is_plain_address(address)
    )
    if not plain_addresses:
        return frozenset()
    joined = _TEXT_SEPARATOR.join(address.encode() for address in plain_addresses)
    hit_offsets = [secret.start for secret in scan_for_secrets(joined)]
    hit_offsets += [
        match.start()
        for pattern in known_secret_patterns
        if pattern
        for match in compile_re2_pattern(pattern, ignore_case=True).finditer(joined)
    ]
    unsafe_indexes = {joined.count(_TEXT_SEPARATOR, 0, offset) for offset in hit_offsets[:_MAX_ADDRESS_HITS]}
    return (
        frozenset(address for index, address in enumerate(plain_addresses) if index not in unsafe_indexes)
        if len(hit_offsets) <= _MAX_ADDRESS_HITS
        else frozenset()
    )


def merge_overlapping_matches(matches: Iterable[SecretMatch]) -> list[SecretMatch]:
    """Merge overlapping matches into matches that cover the same text. The best-ranked match gives the kind.

    A match based only on appearance is dropped when it overlaps a better-ranked one. Examples are a URL's
    password and host that look like an e-mail address, and a random-looking word that runs into the next
    field.
    """
    merged_matches: list[SecretMatch] = []
    for match in sorted(matches, key=lambda candidate: (candidate.start, candidate.rank, -candidate.end)):
        if merged_matches and match.start < merged_matches[-1].end:
            previous = merged_matches[-1]
            if (match.rank == RANK_APPEARANCE) is not (previous.rank == RANK_APPEARANCE):
                merged_matches[-1] = min(previous, match, key=lambda candidate: candidate.rank)
                continue
            best_ranked = min(previous, match, key=lambda candidate: candidate.rank)
            merged_matches[-1] = SecretMatch(
                previous.start, max(previous.end, match.end), best_ranked.kind, best_ranked.rank
            )
        elif match.end > match.start:
            merged_matches.append(match)
    return merged_matches


def exclude_markers_from_matches(
    matches: Iterable[SecretMatch], marker_spans: Sequence[tuple[int, int]], raw: bytes
) -> list[SecretMatch]:
    """Return the matches with the spans of existing markers cut out of them.

    A match that starts inside a marker is dropped. A piece of a cut match is kept only if it contains a
    letter, a digit or a non-ASCII character.
    """
    marker_starts = [start for start, _ in marker_spans]
    pieces: list[SecretMatch] = []
    for match in matches:
        index = max(0, bisect_right(marker_starts, match.start) - 1)
        position, was_split = match.start, False
        if index < len(marker_spans) and marker_spans[index][0] < match.start < marker_spans[index][1]:
            continue  # words inside a marker must not count as context for the text after it
        while index < len(marker_spans) and marker_spans[index][0] < match.end:
            start, end = marker_spans[index]
            if end > position:
                pieces += _narrow_match_to_span(match, position, min(start, match.end), raw)
                position, was_split = max(position, end), True
            index += 1
        pieces += _narrow_match_to_span(match, position, match.end, raw) if was_split else [match]
    return pieces


def _narrow_match_to_span(match: SecretMatch, start: int, end: int, raw: bytes) -> list[SecretMatch]:
    content = raw[start:end] if end > start else b""
    if not any(chr(byte).isalnum() or byte >= 0x80 for byte in content):
        return []
    start += len(content) - len(content.lstrip())
    return [match._replace(start=start, end=start + len(content.strip()))]


@dataclass(slots=True)
class MarkedText:
    """Text with markers inserted, and a map from its unchanged segments to the original text."""

    raw: bytes
    marker_spans: list[tuple[int, int]] = field(default_factory=list)
    _segment_starts: list[int] = field(default_factory=list)
    _original_starts: list[int] = field(default_factory=list)

    def to_original_offset(self, offset: int) -> int:
        """Return the offset that an unchanged byte of this text had in the original text."""
        index = bisect_right(self._segment_starts, offset) - 1
        return self._original_starts[index] + offset - self._segment_starts[index]


def replace_matches_with_markers(
    raw: bytes, matches: Sequence[SecretMatch], markers: Sequence[str]
) -> MarkedText:
    """Replace each match with its marker.

    Newlines inside a match are kept, so that line numbers do not change.
    """
    pieces: list[bytes] = []
    marked_text = MarkedText(b"")
    previous_end = output_length = 0
    for match, marker_text in zip(matches, markers, strict=True):
        marked_text._segment_starts.append(output_length)
        marked_text._original_starts.append(previous_end)
        replacement = marker_text.encode() + b"\n" * raw.count(b"\n", match.start, match.end)
        pieces += (raw[previous_end : match.start], replacement)
        output_length += match.start - previous_end + len(replacement)
        marked_text.marker_spans.append((output_length - len(replacement), output_length))
        previous_end = match.end
    marked_text._segment_starts.append(output_length)
    marked_text._original_starts.append(previous_end)
    marked_text.raw = b"".join((*pieces, raw[previous_end:]))
    return marked_text


def map_byte_to_char_offsets(raw: bytes, offsets: Iterable[int]) -> dict[int, int]:
    """Map byte offsets to character offsets in one pass."""
    if raw.isascii():
        return {ascii_offset: ascii_offset for ascii_offset in offsets}
    char_offsets: dict[int, int] = {}
    previous_offset = char_count = 0
    for offset in sorted(set(offsets)):
        char_count += len(raw[previous_offset:offset].decode("utf-8"))
        char_offsets[offset], previous_offset = char_count, offset
    return char_offsets


def map_char_to_byte_offsets(text: str, offsets: Iterable[int]) -> dict[int, int]:
    """Map character offsets to byte offsets in one pass."""
    if text.isascii():
        return {ascii_offset: ascii_offset for ascii_offset in offsets}
    byte_offsets: dict[int, int] = {}
    previous_offset = byte_count = 0
    for offset in sorted(set(offsets)):
        byte_count += len(text[previous_offset:offset].encode())
        byte_offsets[offset], previous_offset = byte_count, offset
    return byte_offsets
