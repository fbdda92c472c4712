"""The redactor, which all external text must pass through.

Threat: credentials, card numbers and hidden characters in backend output reach a model, a chat or a stored
record.

Mechanism: control characters are removed first. Then secrets are found by structure (Secrets, kubeconfig,
Terraform), by the rule table, and as copies of secrets already found. Both sides of a diff are scanned like
files. Each secret is replaced by a marker such as `<secret:aws-key#1>`. This repeats until nothing more is
found, for at most six passes.

Guarantee: cleaning clean text changes nothing, and line numbers stay the same.

A secret that looks like an ordinary word is not recognised unless a name, a structure or a known format
identifies it.
"""

from __future__ import annotations

import hashlib
import os
import re
from bisect import bisect_right
from collections import Counter
from collections.abc import Callable, Collection, Iterable, Iterator, Mapping, Sequence
from contextlib import AbstractContextManager, contextmanager
from contextvars import ContextVar
from copy import copy
from functools import cache
from itertools import accumulate, chain, islice
from pathlib import Path
from typing import Literal

from interlock.core.content_cache import ContentCache, compute_content_key
from interlock.core.context_variables import set_for_block
from interlock.core.formats.large_json import encode_compact_json
from interlock.core.redaction import markers, own_credentials, structure
from interlock.core.redaction.control import strip_control_characters
from interlock.core.redaction.decoded_parts import DecodedParts
from interlock.core.redaction.diffs import iter_diff_sides
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.literals import build_literals_pattern, iter_literals_patterns
from interlock.core.redaction.marker_numbers import (
    PERSONAL_KINDS,
    AttachmentMarkers,
    CountedMarkers,
    KeyedMarkers,
    Markers,
    TextOrigin,
)
from interlock.core.redaction.markers import (
    MarkedText,
    exclude_markers_from_matches,
    filter_safe_addresses,
    map_byte_to_char_offsets,
    map_char_to_byte_offsets,
    merge_overlapping_matches,
    replace_matches_with_markers,
)
from interlock.core.redaction.model import (
    RANK_CONTEXT,
    RANK_OWN_SECRET,
    Cleaned,
    JsonValue,
    SecretMatch,
    Span,
)
from interlock.core.redaction.references import exclude_references
from interlock.core.redaction.rule import is_standalone_token
from interlock.core.redaction.rules.addresses import (
    CONNECTION_STRING_KIND,
    extract_connection_address,
    narrow_connection_strings,
)
from interlock.core.redaction.rules.documents import find_decoded_cell_secrets, map_secret_names
from interlock.core.redaction.rules.people import read_marked_value
from interlock.core.redaction.scan import (
    decode_base64_text,
    scan_for_secrets,
    widen_matches_to_char_boundaries,
)
from interlock.core.text.untrusted import CleanText, Untrusted

Pii = Literal["email", "iban"]
_MAX_PASSES = 6
_MAX_DECODING_DEPTH = 2  # CSV in a JSON log, or a JSON log in CSV
_MAX_DIFF_DEPTH = 2  # the diff of a patch file
_MAX_COPY_VALUES = 500
_PERSONAL_DATA_KINDS = ("card", "iban", "email")
_MAX_SEEN_SPELLINGS = 4_000
_PROCESS_KEY = os.urandom(32)
_MATCH_BYTES = 200
MAX_COUNTED_TEXT_BYTES = 50_000
_TEXT_SEPARATOR = "\n\x00\n"
_JSON_TEXT_PATTERN = re.compile(rb'"(?:[^"\\]++|\\.)*+"')
_SCAN_CACHE: ContentCache[tuple[SecretMatch, ...]] = ContentCache(max_bytes=8 << 20)
"""The positions and kinds of the secrets in recent texts, without their values."""
_SHARED_MARKERS: ContextVar[Markers | None] = ContextVar("shared_markers", default=None)


class Redactor:
    """Redacts secrets from text and JSON values.

    It is thread-safe, and stores no secrets except the process's own and, in a copy, those of one call. With the installation's `marker_key`,
    it treats text as typed; see `copy_for_origin`. Without a key, it counts the values that it meets.
    """

    def __init__(
        self,
        *,
        own_secrets: Iterable[str] = (),
        pii: Collection[Pii] = ("email", "iban"),
        marker_key: bytes = b"",
    ) -> None:
        self._marker_key = marker_key
        self._markers: Markers = _SHARED_MARKERS.get() or CountedMarkers()
        if marker_key:
            self._markers = KeyedMarkers(marker_key)
        self._own_secrets_pattern = own_credentials.build_secrets_pattern(own_secrets)
        self._hides_whole_connection_strings = True
        self._typed_bytes = b""
        self._seen_spellings: set[bytes] | None = None
        self._earlier_spellings: Collection[bytes] = ()
        self._source_patterns: list[bytes] | None = None
        self._select_personal_kinds(pii)

    def _select_personal_kinds(self, pii: Collection[Pii]) -> None:
        self._skipped_rule_ids = frozenset(PERSONAL_KINDS) - set(pii)
        self._settings = repr((self._own_secrets_pattern, sorted(pii)))
        self._settings_key = compute_content_key(self._settings)

    def copy_for_origin(self, origin: TextOrigin) -> Redactor:
        """Return a redactor for text of this origin. Only for text from a source does it number secrets."""
        redactor = copy(self)
        if self._marker_key:
            redactor._markers = KeyedMarkers(self._marker_key, origin)
        return redactor

    def copy_for_attachment(self, file_name: str) -> Redactor:
        """Return a redactor that counts the secrets of one attached file."""
        redactor = copy(self)
        if self._marker_key:
            redactor._markers = AttachmentMarkers(self._marker_key, file_name)
        return redactor

    def copy_for_call(self) -> Redactor:
        """Return a redactor for one tool call. It notes the secrets that it finds, for `copy_for_result`."""
        redactor = copy(self)
        redactor._seen_spellings = set()
        redactor._source_patterns = []
        return redactor

    def add_source_secrets(self, spellings: Collection[str]) -> None:
        """Hide what one source knows as secrets in all later texts of this call, also in this redactor's copies."""
        if self._source_patterns is not None:
            self._source_patterns += iter_literals_patterns(spellings)

    def find_source_secrets(self, text: str | bytes) -> set[bytes]:
        """Return those of the added spellings that a text has."""
        if not self._source_patterns:
            return set()
        raw = text.encode(errors="replace") if isinstance(text, str) else text
        patterns = map(compile_re2_pattern, tuple(self._source_patterns))
        return {match.group() for pattern in patterns for match in pattern.finditer(raw)}

    def copy_for_result(self, typed_text: str) -> Redactor:
        """Return a redactor that also hides the copies of the secrets which the call's readers have found.

        No part of `typed_text` counts as a copy, because that would confirm a guess.
        """
        redactor = copy(self)
        redactor._typed_bytes = typed_text.encode(errors="replace").lower()
        redactor._earlier_spellings = tuple(self._seen_spellings or ())
        return redactor

    def copy_with_known_secrets(self, spellings: Iterable[str]) -> Redactor:
        """Return a redactor that also hides these texts."""
        redactor = copy(self)
        redactor._earlier_spellings = (*self._earlier_spellings, *(text.encode() for text in spellings))
        return redactor

    def copy_with_seen_secrets(self) -> Redactor:
        """Return a redactor that also hides the copies of the secrets which this call has found so far."""
        return self.copy_with_known_secrets(map(bytes.decode, tuple(self._seen_spellings or ())))

    def learn_secrets(self, text: str) -> set[str]:
        """Note the secrets of a text that is not shown, and return the spellings that their copies can have."""
        scanner = copy(self)
        scanner._skipped_rule_ids |= set(_PERSONAL_DATA_KINDS)  # these have no copies, and cost the most
        raw = strip_control_characters(text).text.encode()
        matches, copy_values = scanner._apply_rules(raw, _MAX_DECODING_DEPTH)
        spellings = _list_secret_spellings(raw, copy_values, matches)
        if spellings:
            marker_spans, _ = markers.find_markers_and_imitations(raw, [self._own_secrets_pattern])
            self._remember_spellings(spellings, raw, marker_spans)
        return {spelling.decode() for spelling in (*spellings, *self.find_source_secrets(raw))}

    def has_plain_secret(self, text: str) -> bool:
        """Return whether a rule finds a secret, without decoding CSV cells or JSON strings. Nothing is noted."""
        scanner = copy(self)
        scanner._skipped_rule_ids |= set(_PERSONAL_DATA_KINDS)
        return any(scanner._apply_rules(strip_control_characters(text).text.encode(), depth=0))

    @contextmanager
    def hide_copies_found_in(self, contents: Iterable[bytes]) -> Iterator[bool]:
        """Find the secrets of this call in JSON, and hide them in all texts of the block. Yield whether any is there."""
        spellings = {encode_compact_json(text.decode())[1:-1]: text for text in self._seen_spellings or ()}
        copies = {
            spellings[content[match.start : match.end]]
            for content in (contents if spellings else ())
            for match in _find_secret_copies(content, spellings)
        }
        earlier_spellings = self._earlier_spellings
        self._earlier_spellings = (*earlier_spellings, *copies)
        try:
            yield bool(copies)
        finally:
            self._earlier_spellings = earlier_spellings

    def take_copy_hider(self) -> Callable[[bytes], bytes] | None:
        """Return a function that hides, in JSON, the copies of the secrets that this call has found. Forget them.

        It serves a tool that hides copies before it computes. Return None if no secret was found.
        """
        if not self._seen_spellings:
            return None
        spellings = [encode_compact_json(text.decode())[1:-1] for text in self._seen_spellings]
        self._seen_spellings.clear()

        def hide_copies(content: bytes) -> bytes:
            copies = {content[match.start : match.end] for match in _find_secret_copies(content, spellings)}
            if not copies:
                return content
            pattern = re.compile(build_literals_pattern(copies))
            return _JSON_TEXT_PATTERN.sub(lambda text: pattern.sub(b"<secret:copy>", text[0]), content)

        return hide_copies

    def compute_keyed_digest(self, text: str) -> str:
        """Return a digest against which nobody without the installation's key can test a guess."""
        key = self._marker_key or _PROCESS_KEY
        return hashlib.blake2b(
            text.encode(errors="replace"), key=key, digest_size=32, person=b"digest"
        ).hexdigest()

    def share_markers(self) -> AbstractContextManager[None]:
        """Give this redactor's markers to those that are created without a key, such as that of a Terraform plan."""
        return set_for_block(_SHARED_MARKERS, self._markers)

    def copy_with_pii(self, pii: Collection[Pii]) -> Redactor:
        """Return a redactor that hides the same secrets, but only these kinds of personal data."""
        redactor = copy(self)
        redactor._select_personal_kinds(pii)
        return redactor

    def copy_for_matching(self) -> Redactor:
        """Return a redactor that hides only what a search must not match. Its output is not for display.

        It leaves personal data, and the parts of a connection string that would be visible without a password.
        """
        redactor = self.copy_with_pii(())
        redactor._hides_whole_connection_strings = False
        return redactor

    @property
    def cache_key(self) -> str:
        """Identifies the rules, the own secrets and the marker key, for caches of redacted text."""
        settings_digest = hashlib.blake2b(self._settings.encode(), key=self._marker_key, digest_size=8)
        return f"{compute_redaction_rules_digest()}-{settings_digest.hexdigest()}"

    @property
    def detection_key(self) -> bytes:
        """Equal for the redactors of this process that find the same secrets, whatever their markers."""
        options = (self._hides_whole_connection_strings, self._typed_bytes, self._earlier_spellings)
        return compute_content_key(
            self._settings_key + repr(options).encode() + b"".join(self._source_patterns or ())
        )

    def iter_personal_values(self, text: str) -> Iterator[tuple[str, str]]:
        """Yield the marker and the value of each e-mail address and IBAN. None is a part of a secret."""
        visible_text = strip_control_characters(text).text
        for span, value in self.locate_personal_values(visible_text):
            yield self.build_marker(span.kind, value), value

    def locate_personal_values(self, text: str) -> Iterator[tuple[Span, str]]:
        """Yield the hidden span and the whole value of each e-mail address and IBAN."""
        spans = [span for span in self.clean(Untrusted(text)).spans if span.kind in PERSONAL_KINDS]
        if not spans:
            return
        raw = text.encode()
        offsets = map_char_to_byte_offsets(
            text, (offset for span in spans for offset in (span.start, span.end))
        )
        for span in spans:
            yield span, read_marked_value(raw, SecretMatch(offsets[span.start], offsets[span.end], span.kind))

    def clean(self, text: Untrusted) -> Cleaned:
        """Redact secrets and remove hidden characters. The returned spans are positions in the original text."""
        visible_text = strip_control_characters(text._Untrusted__text)
        redacted_text, matches = self._redact_until_stable(visible_text.text, frozenset())
        spans = tuple(
            Span(
                visible_text.to_original_offset(match.start),
                visible_text.to_original_end_offset(match.end),
                _strip_card_brand_from_kind(match.kind),
            )
            for match in matches
        )
        return Cleaned(
            CleanText(redacted_text), spans, _count_matches_by_kind(matches, visible_text.control_count)
        )

    def clean_text(self, text: str) -> CleanText:
        """Redact a plain external string and return only the redacted text."""
        return self.clean(Untrusted(text)).text

    def clean_texts(self, texts: Sequence[str]) -> list[str]:
        """Redact many external strings in one pass. No rule matches across two, but copies of a secret do."""
        if not texts:
            return []
        joined_text = " ".join(texts)
        if strip_control_characters(joined_text).text is not joined_text:
            texts = [strip_control_characters(text).text for text in texts]
        redacted_text, _ = self._redact_until_stable(_TEXT_SEPARATOR.join(texts), frozenset())
        return redacted_text.split(_TEXT_SEPARATOR)

    def clean_rows(
        self, rows: Sequence[list[str]], names: Mapping[str, str] | None = None
    ) -> list[list[str]]:
        """Redact the decoded cells of a table, each alone and with its row and column. The table keeps its shape.

        `names` is the result of `map_secret_names` for all cells, if the caller has it.
        """
        rows = list(filter(None, rows))
        cells = list(chain.from_iterable(rows))
        joined_text = " ".join(cells)
        if strip_control_characters(joined_text).text != joined_text:
            visible_cells = {cell: strip_control_characters(cell).text for cell in set(cells)}
            rows = [list(map(visible_cells.__getitem__, row)) for row in rows]
            cells = list(chain.from_iterable(rows))
            names = names and {visible_cells[cell]: name for cell, name in names.items()}
        names = map_secret_names(cells) if names is None else names
        matches_by_index, copy_values = self._find_secrets_across_cells(rows, names)
        # Equal cells are redacted once, unless their row or column hides a part of one.
        distinct_cells = list(dict.fromkeys(cells))
        texts = [*(cells[index] for index in matches_by_index), *distinct_cells]
        known_matches = [
            match._replace(start=offset + match.start, end=offset + match.end)
            for offset, matches in zip(_iter_cell_offsets(texts), matches_by_index.values(), strict=False)
            for match in matches
        ]
        redacted_texts = self._redact_cells(texts, known_matches, copy_values)
        if redacted_texts == texts:
            return rows
        redacted_by_cell = dict(zip(distinct_cells, redacted_texts[len(matches_by_index) :], strict=False))
        cells = list(map(redacted_by_cell.__getitem__, cells))
        for index, text in zip(matches_by_index, redacted_texts, strict=False):
            cells[index] = text
        remaining_cells = iter(cells)
        return [list(islice(remaining_cells, len(row))) for row in rows]

    def _find_secrets_across_cells(
        self, rows: Sequence[Sequence[str]], names: Mapping[str, str]
    ) -> tuple[dict[int, list[SecretMatch]], set[str]]:
        """Read the rows as lines. Return the matches within each cell by its index, and the secrets that may have copies."""
        lines = (" \0 ".join(row).replace("\t", " ").replace("\n", " ") for row in rows)
        raw = "  \n".join(lines).replace("\0", "\t").encode()
        line_redactor = copy(self)
        line_redactor._skipped_rule_ids |= {"csv-column", "email"}  # these read the decoded cells instead
        matches, copy_values = line_redactor._apply_rules(raw, depth=0)
        cell_matches = find_decoded_cell_secrets(rows, raw, len(_TEXT_SEPARATOR), names)
        matches += exclude_references(raw, list(cell_matches))
        if not matches:
            return {}, copy_values
        copy_values |= _select_distinctive_values(raw, matches)
        offsets = list(_iter_cell_offsets(chain.from_iterable(rows)))
        marker_spans, _ = markers.find_markers_and_imitations(raw, [self._own_secrets_pattern])
        matches_by_index: dict[int, list[SecretMatch]] = {}
        for match in exclude_markers_from_matches(
            widen_matches_to_char_boundaries(raw, matches), sorted(marker_spans), raw
        ):
            for index in range(bisect_right(offsets, match.start) - 1, bisect_right(offsets, match.end)):
                start = max(match.start - offsets[index], 0)
                end = min(match.end, offsets[index + 1] - len(_TEXT_SEPARATOR)) - offsets[index]
                if start < end:
                    matches_by_index.setdefault(index, []).append(match._replace(start=start, end=end))
        return matches_by_index, copy_values

    def _redact_cells(
        self, cells: Sequence[str], known_matches: Sequence[SecretMatch], copy_values: Collection[str]
    ) -> list[str]:
        text = _TEXT_SEPARATOR.join(cells)
        raw = text.encode()
        # A counted value keeps its first kind, which should be that of its column and not `copy`.
        if isinstance(self._markers, AttachmentMarkers):
            self._build_markers_for_matches(
                raw, merge_overlapping_matches(known_matches), [self._own_secrets_pattern]
            )
        _, cell_matches = self._redact_until_stable(text, copy_values)
        matches = merge_overlapping_matches([*known_matches, *_convert_to_byte_matches(text, cell_matches)])
        marker_texts = self._build_markers_for_matches(raw, matches, [self._own_secrets_pattern])
        return replace_matches_with_markers(raw, matches, marker_texts).raw.decode().split(_TEXT_SEPARATOR)

    def clean_value(self, value: JsonValue) -> tuple[JsonValue, Mapping[str, int]]:
        """Return a parsed JSON document with its secrets redacted, and the number of redactions per kind.

        Secrets are found by the document's structure first. Keys are redacted as text.
        """
        from interlock.core.redaction.json_documents import redact_json_document

        return redact_json_document(value, self.build_marker, self._redact_until_stable)

    def build_marker(self, kind: str, value: str) -> str:
        """Return the marker of a value whose kind is known."""
        return self._markers.build_marker(kind, normalize_secret_value(kind, value))

    def _redact_until_stable(self, text: str, copy_values: Collection[str]) -> tuple[str, list[SecretMatch]]:
        """Redact the text repeatedly until nothing more is found, in at most `_MAX_PASSES` passes.

        Return the redacted text and the matches, which use character offsets in `text`. `copy_values` are
        secrets found elsewhere, whose copies are redacted too.
        """
        raw = text.encode()
        all_matches: list[SecretMatch] = []
        known_secret_patterns = [self._own_secrets_pattern]
        marked_text = replace_matches_with_markers(raw, (), ())
        for _ in range(_MAX_PASSES):
            new_matches = self._find_unredacted_secrets(marked_text, copy_values, known_secret_patterns)
            if not new_matches:
                break
            original_matches = (
                match._replace(
                    start=marked_text.to_original_offset(match.start),
                    end=marked_text.to_original_offset(match.end - 1) + 1,
                )
                for match in new_matches
            )
            all_matches = merge_overlapping_matches([*all_matches, *original_matches])
            marked_text = replace_matches_with_markers(
                raw, all_matches, self._build_markers_for_matches(raw, all_matches, known_secret_patterns)
            )
        char_offsets = map_byte_to_char_offsets(
            raw, (offset for match in all_matches for offset in (match.start, match.end))
        )
        return marked_text.raw.decode(), [
            match._replace(start=char_offsets[match.start], end=char_offsets[match.end])
            for match in all_matches
        ]

    def _build_markers_for_matches(
        self, raw: bytes, matches: Sequence[SecretMatch], known_secret_patterns: Sequence[bytes]
    ) -> list[str]:
        secrets = [normalize_secret_value(match.kind, read_marked_value(raw, match)) for match in matches]
        connection_strings = {
            secret
            for match, secret in zip(matches, secrets, strict=True)
            if match.kind == CONNECTION_STRING_KIND
        }
        addresses = {secret: extract_connection_address(secret) for secret in connection_strings}
        displayable_addresses = filter_safe_addresses(addresses.values(), known_secret_patterns)
        marker_addresses = (
            addresses[secret] if secret in addresses and addresses[secret] in displayable_addresses else ""
            for secret in secrets
        )
        return [
            self._markers.build_marker(match.kind, secret, address)
            for match, secret, address in zip(matches, secrets, marker_addresses, strict=True)
        ]

    def _find_unredacted_secrets(
        self, marked_text: MarkedText, copy_values: Collection[str], known_secret_patterns: list[bytes]
    ) -> list[SecretMatch]:
        """Find the secrets outside the existing markers.

        The pattern that was used to search for copies is appended to `known_secret_patterns`.
        """
        raw = marked_text.raw
        matches, structural_values = self._scan_text(raw)
        if not self._hides_whole_connection_strings:
            matches = narrow_connection_strings(raw, matches)
        spellings = _list_secret_spellings(raw, {*copy_values, *structural_values}, matches)
        new_spellings = tuple(spellings)
        spellings += [spelling for spelling in self._earlier_spellings if spelling in raw]
        spellings += self.find_source_secrets(raw)
        known_secret_patterns.append(build_literals_pattern(spellings))
        spellings = [spelling for spelling in spellings if spelling.lower() not in self._typed_bytes]
        matches += _find_secret_copies(raw, _select_repeated_spellings(raw, spellings, matches))
        existing_marker_spans, imitations = markers.find_markers_and_imitations(raw, known_secret_patterns)
        inserted_marker_spans = frozenset(marked_text.marker_spans)
        self._remember_spellings(new_spellings, raw, [*inserted_marker_spans, *existing_marker_spans])
        matches += [match for match in imitations if (match.start, match.end) not in inserted_marker_spans]
        return merge_overlapping_matches(
            exclude_markers_from_matches(
                widen_matches_to_char_boundaries(raw, matches),
                sorted({*inserted_marker_spans, *existing_marker_spans, *_iter_separator_spans(raw)}),
                raw,
            )
        )

    def _remember_spellings(
        self, spellings: Sequence[bytes], raw: bytes, marker_spans: Iterable[tuple[int, int]]
    ) -> None:
        """A rule takes what follows `<secret:` in a marker for a secret. Hiding its copies would break the marker."""
        if not spellings or self._seen_spellings is None or len(self._seen_spellings) >= _MAX_SEEN_SPELLINGS:
            return
        labels = {_cut_marker_label(raw[start:end].partition(b":")[2]) for start, end in marker_spans}
        self._seen_spellings.update(text for text in spellings if _cut_marker_label(text) not in labels)

    def _scan_text(self, raw: bytes) -> tuple[list[SecretMatch], set[str]]:
        """Return the matches that the text alone determines, and the secrets that its structure reveals."""
        cache_key = self._settings_key + compute_content_key(raw)
        cached_matches = _SCAN_CACHE.get_value(cache_key)
        if cached_matches is not None:
            return list(cached_matches), set()
        matches, copy_values = self._apply_rules(raw, _MAX_DECODING_DEPTH)
        if not copy_values:  # these are secrets, which the cache must not hold
            _SCAN_CACHE.store_value(cache_key, tuple(matches), _MATCH_BYTES * len(matches))
        return matches, copy_values

    def _apply_rules(
        self, raw: bytes, depth: int, diff_depth: int = _MAX_DIFF_DEPTH
    ) -> tuple[list[SecretMatch], set[str]]:
        matches = [
            *own_credentials.find_pattern_matches(self._own_secrets_pattern, raw, "own", RANK_OWN_SECRET),
            *scan_for_secrets(raw, skipped_rule_ids=self._skipped_rule_ids),
        ]
        text = raw.decode()
        structural_secrets = structure.find_structural_secrets_in_text(text)
        matches += _convert_to_byte_matches(text, structural_secrets.matches)
        copy_values = structural_secrets.copy_values
        parts = DecodedParts(raw) if depth else None
        if parts is not None and parts.raw:
            decoded_matches, decoded_values = self._apply_rules(bytes(parts.raw), depth - 1, diff_depth)
            matches = parts.merge_matches(matches, decoded_matches)
            copy_values |= decoded_values
        for side in iter_diff_sides(raw) if diff_depth else ():
            side_matches, side_values = self._apply_rules(side.raw, depth, diff_depth - 1)
            matches += side.locate_matches(side_matches)
            copy_values |= side_values
        return matches, copy_values


def _convert_to_byte_matches(text: str, matches: Sequence[SecretMatch]) -> list[SecretMatch]:
    offsets = map_char_to_byte_offsets(
        text, (offset for match in matches for offset in (match.start, match.end))
    )
    return [match._replace(start=offsets[match.start], end=offsets[match.end]) for match in matches]


def _iter_separator_spans(raw: bytes) -> Iterator[tuple[int, int]]:
    """Yield the span of each separator between the joined strings of a parsed document."""
    offset = raw.find(b"\n\x00\n") if b"\x00" in raw else -1
    while offset >= 0:
        yield offset, offset + 3
        offset = raw.find(b"\n\x00\n", offset + 2)


def _list_secret_spellings(
    raw: bytes, copy_values: Collection[str], matches: Iterable[SecretMatch]
) -> list[bytes]:
    """List the known secrets in the encodings in which their copies may appear.

    The secrets are `copy_values` and the distinctive values of `matches`, but not personal data or matches
    based only on appearance. Only the `_MAX_COPY_VALUES` longest are included.
    """
    secrets = {*copy_values, *_select_distinctive_values(raw, matches)}
    return [
        encoding.encode()
        for secret in sorted(secrets, key=lambda secret: (-len(secret), secret))[:_MAX_COPY_VALUES]
        for encoding in structure.list_copy_encodings(secret)
    ]


def _select_distinctive_values(raw: bytes, matches: Iterable[SecretMatch]) -> set[str]:
    matched_values = {
        raw[match.start : match.end]
        for match in matches
        if match.rank <= RANK_CONTEXT
        and 8 <= match.end - match.start <= 512
        and not match.kind.startswith(_PERSONAL_DATA_KINDS)
    }
    texts = (value.decode("utf-8", "replace") for value in matched_values)
    return {value for value in texts if structure.should_redact_copies(value, strict=True)}


def _cut_marker_label(text: bytes) -> bytes:
    return text.partition(b">")[0].partition(b" ")[0]


def _iter_cell_offsets(cells: Iterable[str]) -> Iterator[int]:
    return accumulate((len(cell.encode()) + len(_TEXT_SEPARATOR) for cell in cells), initial=0)


def _select_repeated_spellings(
    raw: bytes, spellings: list[bytes], matches: Iterable[SecretMatch]
) -> list[bytes]:
    """Leave out the spellings that occur only as matches. In a short text, that costs less than a large pattern."""
    if not spellings or len(raw) > MAX_COUNTED_TEXT_BYTES:
        return spellings
    spans = {(match.start, match.end) for match in matches if match.rank <= RANK_CONTEXT}
    match_counts = Counter(raw[start:end] for start, end in spans)
    return [spelling for spelling in spellings if raw.count(spelling) > match_counts[spelling]]


def _find_secret_copies(raw: bytes, spellings: Iterable[bytes]) -> list[SecretMatch]:
    """Find copies of known secrets that appear without the name or structure that identified them."""
    pattern = build_literals_pattern(spellings)
    return [
        match
        for match in own_credentials.find_pattern_matches(pattern, raw, "copy", RANK_CONTEXT)
        if match.end - match.start >= 12 or is_standalone_token(raw, match.start, match.end)
    ]


def normalize_secret_value(kind: str, value: str) -> str:
    """Return the value by which two secrets are compared.

    Base64 in a Secret counts as the value that it encodes.
    """
    if kind in ("secret-data", "base64"):
        decoded_bytes = decode_base64_text(value.encode()) if value.isascii() else None
        return value if decoded_bytes is None else decoded_bytes.decode()
    return value


def _strip_card_brand_from_kind(kind: str) -> str:
    return "card" if kind.startswith("card-") else kind


def _count_matches_by_kind(matches: Iterable[SecretMatch], control_count: int) -> Mapping[str, int]:
    counts = Counter(_strip_card_brand_from_kind(match.kind) for match in matches)
    if control_count:
        counts["control"] = control_count
    return dict(sorted(counts.items()))


@cache
def compute_redaction_rules_digest() -> str:
    """Return a digest of this package's source code.

    It changes with any change to a rule, a guard or the order of passes.
    """
    digest = hashlib.sha256()
    for file in sorted(Path(__file__).parent.rglob("*.py")):
        digest.update(file.read_bytes())
    return f"redactor-{digest.hexdigest()[:16]}"
