"""Keeps a file valid when the reader puts the typed text in place of an ambiguous value."""

from __future__ import annotations

from collections.abc import Callable
from functools import partial
from itertools import count

from pydantic import BaseModel, ValidationError

from interlock.core.errors import BadInput

_MAX_VALIDATIONS = 500
_IsValid = Callable[[object], bool]


def select_valid_changes(model: type[BaseModel], old_document: object, new_document: object) -> object:
    """Return the old document with those parts of the new one that add no error."""
    old_errors = _collect_errors(model, old_document)
    validation_numbers = count()

    def is_acceptable(document: object) -> bool:
        if next(validation_numbers) >= _MAX_VALIDATIONS:
            return False
        return _collect_errors(model, document) <= old_errors

    document = _select_changes(old_document, new_document, is_acceptable)
    # A list that was cut short could lack entries of its default.
    return document if next(validation_numbers) <= _MAX_VALIDATIONS else old_document


def _collect_errors(model: type[BaseModel], document: object) -> set[object]:
    try:
        model.model_validate(document)
    except ValidationError as error:
        return {(details["loc"], details["msg"]) for details in error.errors()}
    except BadInput as error:
        return {error.message}
    return set()


def _select_changes(old: object, new: object, is_valid: _IsValid) -> object:
    if old == new or is_valid(new):
        return new
    if isinstance(new, dict) and isinstance(old, dict | None):
        return _select_keys(old or {}, new, is_valid) or old
    if isinstance(new, list) and isinstance(old, list | None):
        return _select_entries(old or [], new, is_valid) or old
    return old


def _select_keys(
    old: dict[object, object], new: dict[object, object], is_valid: _IsValid
) -> dict[object, object]:
    mapping = dict(old)

    def is_valid_value(key: object, value: object) -> bool:
        return is_valid({**mapping, key: value})

    for key, new_value in new.items():
        value = _select_changes(old.get(key), new_value, partial(is_valid_value, key))
        if value is not None:
            mapping[key] = value
    return mapping


def _select_entries(old: list[object], new: list[object], is_valid: _IsValid) -> list[object]:
    if len(new) < len(old):
        return old
    entries = list(old)

    def is_valid_entry(index: int, entry: object) -> bool:
        return is_valid([*entries[:index], entry, *entries[index + 1 :]])

    for index, old_entry in enumerate(old):
        entries[index] = _select_changes(old_entry, new[index], partial(is_valid_entry, index))
    for added_entry in new[len(old) :]:
        if is_valid([*entries, added_entry]):
            entries.append(added_entry)
    return entries
