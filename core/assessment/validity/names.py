"""Checks names, labels and annotations."""

from __future__ import annotations

import re
from collections import Counter
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from pydantic import JsonValue

from interlock.core.assessment.validity.faults import ObjectFault, is_filled_in_later
from interlock.core.formats.json_view import JsonView

_DNS_LABEL = r"[a-z0-9](?:[-a-z0-9]*+(?<!-))?"
_DNS_NAME = rf"{_DNS_LABEL}(?:\.{_DNS_LABEL})*+"
_LABEL_TEXT = r"[A-Za-z0-9](?:[-\w.]{0,61}[A-Za-z0-9])?"


@dataclass(frozen=True)
class NameFormat:
    """What a name may look like. `advice` completes "may have only"."""

    regex: str
    max_length: int
    advice: str

    def iter_faults(self, field: str, name: JsonValue) -> Iterator[ObjectFault]:
        """Pass an empty name and a value of another type, which the schema judges."""
        if not name or not isinstance(name, str) or is_filled_in_later(name):
            return
        if len(name) > self.max_length:
            yield ObjectFault.from_value(field, name, f"may have at most {self.max_length} characters")
        elif not re.fullmatch(self.regex, name, re.ASCII):
            yield ObjectFault.from_value(field, name, f"may have only {self.advice}")


DNS_LABEL = NameFormat(_DNS_LABEL, 63, "lower-case letters and digits, with - between them")
DNS_NAME = NameFormat(_DNS_NAME, 253, "lower-case letters and digits, with - or . between them")
HOST_NAME = NameFormat(rf"(?:\*\.)?{_DNS_NAME}", 253, DNS_NAME.advice)
PORT_NAME = NameFormat(
    r"(?=.*[a-z])[a-z0-9]++(?:-[a-z0-9]++)*",
    15,
    "lower-case letters (at least one) and digits, with - between them",
)
DATA_KEY = NameFormat(r"[-\w.]+", 253, "letters, digits, -, _ and .")
_LABEL_VALUE = NameFormat(_LABEL_TEXT, 63, "letters and digits, with -, _ or . between them")
_KEY_ADVICE = "a DNS name and /, and then up to 63 letters and digits, with -, _ or . between them"
_LABEL_KEY = NameFormat(rf"(?:{_DNS_NAME}/)?{_LABEL_TEXT}", 317, _KEY_ADVICE)
_ANNOTATION_KEY = NameFormat(f"(?i){_LABEL_KEY.regex}", 317, _KEY_ADVICE)


def iter_metadata_faults(metadata: JsonView) -> Iterator[ObjectFault]:
    yield from iter_label_faults(metadata, "labels")
    for key in metadata.get_child("annotations").raw:
        yield from _ANNOTATION_KEY.iter_faults("annotations: a key", key)


def iter_label_faults(parent: JsonView, field: str) -> Iterator[ObjectFault]:
    for key, value in parent.get_child(field).raw.items():
        yield from _LABEL_KEY.iter_faults(f"{field}: a key", key)
        yield from _LABEL_VALUE.iter_faults(f"{field}.{key}", value)


def iter_repetitions(field: str, noun: str, names: Sequence[str]) -> Iterator[ObjectFault]:
    for name, count in Counter(names).items():
        if name and count > 1 and not is_filled_in_later(name):
            yield ObjectFault(field, f"has the {noun} {name} more than once")
