"""Gives markers their numbers.

Threat: one marker stands for two values, so that a draft removes the wrong person. Or someone types a guess,
and compares its marker with that of a secret.

Mechanism: a number is a digest of the value under the installation's key. A secret in typed text gets no number,
except that the secrets of an attached file are counted. Card numbers are few enough to try them all, so their key
is never stored.

Guarantee: two markers with the same twelve digits mean the same value, in every process. A shorter number was
counted within one file, recording or earlier process, and matches nothing outside it.
"""

from __future__ import annotations

import hashlib
import os
import re
import threading
import zlib
from dataclasses import dataclass
from typing import Literal
from urllib.parse import unquote

TextOrigin = Literal["typed", "file", "live"]
"""`typed` is any text that a person or a model can shape. `file` and `live` text is read from a source."""
PERSONAL_KINDS = ("email", "iban")
KEYED_DIGITS = 12
"""One digit more, and a number could pass for a card number."""
PERSONAL_MARKER_PATTERN = re.compile(rf"<(?:email|iban)#[0-9]{{{KEYED_DIGITS}}}>")
_NUMBER_PATTERN = re.compile(
    r"<(secret:[a-z0-9-]{1,90}|card:[a-z]{2,12}-[0-9]{4}|email|iban)#([0-9]{1,12})([> ])"
)
_CONNECTION_LABEL = "secret:connection-string"
_MAX_COUNTED_VALUES = 200_000
"""Further values get no number, which bounds memory on hostile input."""
_FILE_BLOCK_SIZE, _FILE_BLOCK_COUNT = 10**6, 90_000
_CARD_KEY = os.urandom(32)


@dataclass(frozen=True, repr=False)
class KeyedMarkers:
    """Derives each marker from its value, so it keeps no state."""

    key: bytes
    origin: TextOrigin = "typed"

    def build_marker(self, kind: str, value: str, address: str = "") -> str:
        """Return a value's marker. `address` is shown for a connection string, and must be safe to show."""
        return _format_marker(_format_label(kind, value), self._derive_number(kind, value), address)

    def _derive_number(self, kind: str, value: str) -> int:
        if kind in PERSONAL_KINDS:
            return _compute_number(self.key, kind, normalize_personal_value(value))
        if self.origin == "typed":
            return 0
        if not kind.startswith("card-"):
            return _compute_number(self.key, "secret", value)
        if self.origin == "file":  # other processes compare the cached text with their own
            return 0
        return _compute_number(_CARD_KEY, "card", "".join(filter(str.isdigit, value)))


class CountedMarkers:
    """Counts the values of each kind, for output that belongs to no installation. It is thread-safe."""

    def __init__(self, first_number: int = 1) -> None:
        self._first_number = first_number
        self._digest_key = os.urandom(32)
        self._lock = threading.Lock()
        self._entries_by_digest: dict[bytes, tuple[str, int]] = {}
        self._last_number_by_label: dict[str, int] = {}

    def build_marker(self, kind: str, value: str, address: str = "") -> str:
        """Return a value's marker. A value keeps the kind under which it was first seen."""
        digest = _compute_digest(self._digest_key, value)
        with self._lock:
            entry = self._entries_by_digest.get(digest)
            label, number = entry or self._count_value(digest, _format_label(kind, value))
        return _format_marker(label, number, address)

    def _count_value(self, digest: bytes, label: str) -> tuple[str, int]:
        if len(self._entries_by_digest) >= _MAX_COUNTED_VALUES:
            return label, 0
        number = self._last_number_by_label.get(label, self._first_number - 1) + 1
        self._last_number_by_label[label] = number
        self._entries_by_digest[digest] = (label, number)
        return label, number


class AttachmentMarkers:
    """Counts the secrets of one attached file, so that SQL can tell them apart.

    A number depends on the file's name and on the order of its values, so an attached guess confirms nothing.
    Each name has its own block of numbers, because equal markers in two files would join different secrets.
    """

    def __init__(self, key: bytes, file_name: str) -> None:
        block = zlib.crc32(file_name.encode(errors="replace")) % _FILE_BLOCK_COUNT + 1
        self._counted_markers = CountedMarkers(first_number=block * _FILE_BLOCK_SIZE + 1)
        self._keyed_markers = KeyedMarkers(key)

    def build_marker(self, kind: str, value: str, address: str = "") -> str:
        if kind in PERSONAL_KINDS:
            return self._keyed_markers.build_marker(kind, value)
        if kind.startswith("card-"):
            value = "".join(filter(str.isdigit, value))
        return self._counted_markers.build_marker(kind, value, address)


Markers = KeyedMarkers | CountedMarkers | AttachmentMarkers


def normalize_personal_value(value: str) -> str:
    """Return the one spelling by which e-mail addresses and IBANs are compared."""
    address = unquote(value) if "%40" in value else value
    if "@" in address:
        address = re.sub(r"\\u(0[0-9a-fA-F]{3})", lambda escape: chr(int(escape[1], 16)), address)
        return address.lower()
    return "".join(filter(str.isalnum, value)).upper()


def remove_marker_numbers(text: str) -> str:
    """Remove the numbers from all markers, for text that is signed, published or compared by its digest."""
    return _NUMBER_PATTERN.sub(_remove_number, text)


def remove_unsought_numbers(text: str, search_text: str) -> str:
    """Remove the numbers from the markers that a search does not name, so that its digits do not match them."""
    return _NUMBER_PATTERN.sub(
        lambda marker: marker[0] if f"#{marker[2]}" in search_text else _remove_number(marker), text
    )


def remove_counted_numbers(text: str) -> str:
    """Remove the short numbers from stored text, so that no reader takes two such markers for one value."""
    return _NUMBER_PATTERN.sub(
        lambda marker: marker[0] if len(marker[2]) == KEYED_DIGITS else _remove_number(marker), text
    )


def _remove_number(marker: re.Match[str]) -> str:
    return f"<{marker[1]}>" if marker[3] == ">" else f"<{marker[1]}#0 "


def _compute_digest(key: bytes, text: str) -> bytes:
    return hashlib.blake2b(text.encode(errors="replace"), key=key, digest_size=16).digest()


def _compute_number(key: bytes, domain: str, value: str) -> int:
    smallest_number: int = 10 ** (KEYED_DIGITS - 1)
    digest = _compute_digest(key, f"{domain}:{value}")
    return smallest_number + int.from_bytes(digest) % (9 * smallest_number)


def _format_label(kind: str, value: str) -> str:
    if kind.startswith("card-"):
        digits = "".join(filter(str.isdigit, value))
        return f"card:{kind.removeprefix('card-')}-{digits[-4:]}"
    return kind if kind in PERSONAL_KINDS else f"secret:{kind}"


def _format_marker(label: str, number: int, address: str) -> str:
    if address and label == _CONNECTION_LABEL:
        return f"<{label}#{number} {address}>"
    return f"<{label}#{number}>" if number else f"<{label}>"
