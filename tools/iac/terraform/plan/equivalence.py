"""Recognizes values that a provider stored in another spelling, although nothing changed."""

from __future__ import annotations

import json

from pydantic import JsonValue

from interlock.tools.iac.terraform.plan.values import ValueDifference

_EMPTY_VALUES: tuple[JsonValue, ...] = (None, "", [], {})


def is_same_meaning(difference: ValueDifference) -> bool:
    """Return whether both values are empty, or are the same JSON document.

    Key order and white space never matter. In an IAM policy, the order of a list does not matter either, and
    a list of one element equals that element. In other documents, order may have a meaning.
    """
    before, after = difference.before, difference.after
    if difference.unknown:
        return False
    if before in _EMPTY_VALUES and after in _EMPTY_VALUES:
        return True
    if not (isinstance(before, str) and isinstance(after, str) and before.lstrip().startswith(("{", "["))):
        return False
    try:
        return _serialize_canonically(json.loads(before)) == _serialize_canonically(json.loads(after))
    except ValueError, RecursionError:
        return False


def _serialize_canonically(document: JsonValue) -> str:
    is_policy = isinstance(document, dict) and "Statement" in document
    return json.dumps(_normalize_policy(document) if is_policy else document, sort_keys=True)


def _normalize_policy(value: JsonValue) -> JsonValue:
    if isinstance(value, dict):
        return {key: _normalize_policy(member) for key, member in value.items()}
    if not isinstance(value, list):
        return value
    members = sorted(map(_normalize_policy, value), key=lambda member: json.dumps(member, sort_keys=True))
    return members[0] if len(members) == 1 else members
