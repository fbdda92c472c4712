"""Redacts, orders and searches the records of metric stores and monitoring systems.

A store orders its records by their real labels, or by a hash of them, so they are ordered again here. A
`redaction` of None is a read outside a tool call, such as for a recording, which is redacted when it is written.

A search finds no part of a hidden value, and finds an address only as a whole.
"""

from __future__ import annotations

import json
from collections.abc import Callable, Collection, Mapping, Sequence
from dataclasses import replace

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView
from interlock.core.redaction.marker_numbers import remove_marker_numbers
from interlock.core.redaction.markers import MARKER_TEXT_PATTERN
from interlock.tools.read_redaction import ReadRedaction
from interlock.tools.sources.metrics.series import Series
from interlock.tools.tool import HIDDEN_TEXT_NOTE

_ORDER_FIELDS = ("scrapePool", "labels", "annotations", "value")


def redact_document(document: Mapping[str, JsonValue], redaction: ReadRedaction | None) -> JsonView:
    """Return a document as the running tool may see it."""
    if redaction is None or redaction.serves_fixed_checks:
        return JsonView(document)
    redacted_document = redaction.redactor.clean_value(dict(document))[0]
    assert isinstance(redacted_document, dict)
    return JsonView(redacted_document)


def redact_records(records: Sequence[JsonView], redaction: ReadRedaction | None) -> list[JsonView]:
    """Redact records together, so that a secret of one is also hidden where another repeats it."""
    document: dict[str, JsonValue] = {"records": [dict(record.raw) for record in records]}
    return redact_document(document, redaction).get_children("records")


def sort_records(records: Sequence[JsonView], redaction: ReadRedaction | None) -> list[JsonView]:
    """Order alerts or targets by what is visible of them. Without a hidden value, the order stays."""
    if redaction is None or len(records) < 2:
        return list(records)
    keys: JsonValue = [[record.get_value(name) for name in _ORDER_FIELDS] for record in records]
    redacted_keys = redaction.redactor.clean_value(keys)[0]
    if redacted_keys == keys:
        return list(records)
    assert isinstance(redacted_keys, list)
    key_texts = map(_format_sort_key, redacted_keys)
    return [record for _, record in sorted(zip(key_texts, records, strict=True), key=lambda pair: pair[0])]


def redact_series(
    all_series: Sequence[Series], chosen_labels: Collection[str], redaction: ReadRedaction | None
) -> tuple[Series, ...]:
    """Return the series as the running tool may see them. Without a hidden value, their order stays.

    A query can write a guess into `chosen_labels`. They are redacted apart from the others, because a right guess
    would otherwise be hidden as a copy of its secret.
    """
    if redaction is None:
        return tuple(all_series)

    def redact_labels(*, is_chosen: bool) -> list[JsonView]:
        label_sets: JsonValue = [
            {name: value for name, value in series.labels.items() if (name in chosen_labels) == is_chosen}
            for series in all_series
        ]
        return JsonView({"sets": redaction.redactor.clean_value(label_sets)[0]}).get_children("sets")

    entries = []
    label_parts = zip(redact_labels(is_chosen=False), redact_labels(is_chosen=True), strict=True)
    for series, (stored_part, chosen_part) in zip(all_series, label_parts, strict=True):
        labels = stored_part.get_string_map() | chosen_part.get_string_map()
        entries.append((replace(series, labels=labels), series))
    if all(redacted_series.labels == series.labels for redacted_series, series in entries):
        return tuple(all_series)
    entries.sort(
        key=lambda entry: (_format_sort_key(entry[0].labels), entry[0].points, entry[0].non_finite_values)
    )
    return tuple(series if redaction.serves_fixed_checks else redacted for redacted, series in entries)


def search_records[RecordT](
    records: Sequence[RecordT],
    format_record: Callable[[RecordT], str],
    search_texts: Sequence[str],
    redaction: ReadRedaction,
) -> tuple[list[RecordT], tuple[str, ...]]:
    """Return the redacted records that contain all texts in any case, and the limits of an empty result."""
    hidden_values = redaction.hidden_values
    mask_markers = hidden_values.build_marker_mask(*search_texts)
    terms = [text.casefold() for text in search_texts]
    record_texts = list(map(format_record, records))
    matching_records = []
    for record, text in zip(records, record_texts, strict=True):
        masked_text = mask_markers(text).casefold()
        if all(term in masked_text for term in terms):
            matching_records.append(record)
    if not matching_records and any(map(MARKER_TEXT_PATTERN.search, record_texts)):
        return [], (HIDDEN_TEXT_NOTE,)
    return matching_records, ()


def _format_sort_key(redacted_fields: object) -> str:
    return remove_marker_numbers(json.dumps(redacted_fields, sort_keys=True))
