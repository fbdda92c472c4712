"""Finds the process's own credentials in text, in plain and in encoded form."""

from __future__ import annotations

import base64
import json
from collections.abc import Iterable, Iterator
from urllib.parse import quote, quote_plus

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.literals import build_literals_pattern
from interlock.core.redaction.model import SecretMatch

_MIN_SECRET_LENGTH = 4
_GO_JSON_ESCAPES = {ord(char): f"\\u{ord(char):04x}" for char in "<>&\u2028\u2029"}
"""The JSON escapes that Go programs, such as Terraform and kubectl, write for these characters."""


def list_secret_encodings(value: str) -> set[str]:
    """Return the forms in which a secret may appear: raw, JSON-escaped, URL-encoded and base64.

    Base64 is covered on its own and inside a longer base64 string, at each of the three alignments. Such an
    inner form is included only if it has at least eight characters.
    """
    raw = value.encode()
    encodings = {value, quote(value, safe=""), quote(value), quote_plus(value)}
    for is_ascii in (True, False):  # Go and JavaScript leave other letters as they are
        json_escaped = json.dumps(value, ensure_ascii=is_ascii)[1:-1]
        encodings |= {json_escaped, json_escaped.translate(_GO_JSON_ESCAPES)}
    for encode in (base64.b64encode, base64.urlsafe_b64encode):
        encodings.add(encode(raw).decode())
        encodings |= {
            stable_part
            for stable_part in (
                _extract_stable_base64_part(encode(b"\x00" * shift + raw).decode(), shift, raw)
                for shift in (0, 1, 2)
            )
            if len(stable_part) >= 8
        }
    return encodings


def _extract_stable_base64_part(encoded: str, shift: int, raw: bytes) -> str:
    """Return the base64 characters that do not depend on the neighbouring bytes."""
    return encoded[-(-8 * shift // 6) : 8 * (shift + len(raw)) // 6]


def build_secrets_pattern(secrets: Iterable[str]) -> bytes:
    """Build one pattern that matches the secrets in the forms that `list_secret_encodings` gives.

    Secrets shorter than four characters are left out. The pattern is empty if none remains.
    """
    return build_literals_pattern(
        encoding
        for secret in secrets
        if len(secret) >= _MIN_SECRET_LENGTH
        for encoding in list_secret_encodings(secret)
    )


def find_pattern_matches(pattern: bytes, raw: bytes, kind: str, rank: int) -> Iterator[SecretMatch]:
    """Yield a secret match for each occurrence of a pattern of literals."""
    if pattern:
        yield from (
            SecretMatch(*match.span(), kind, rank) for match in compile_re2_pattern(pattern).finditer(raw)
        )
