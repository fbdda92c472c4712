"""Saves memory by sharing the equal parts of consecutive JSON documents.

The pods of a workload differ only in names, addresses and times, and a list of 20,000 pods takes a gigabyte
as Python objects. Lists are sorted by name, so similar objects are adjacent. Each document reuses the equal
parts of the previous one.

Documents must not be modified afterwards. Each field of a Kubernetes kind has one type, so `1` and `true`,
which are equal in Python, are never compared.
"""

from __future__ import annotations

from typing import Any

_MAX_SHARING_DEPTH = 6
"""Maximum depth at which parts are shared.

Deeper parts are small, so comparing them one by one costs more than it saves.
"""
_CONTAINER_TYPES = (dict, list)


def share_equal_subtrees(previous: Any, value: Any, depth: int = _MAX_SHARING_DEPTH) -> Any:  # noqa: ANN401 - JSON of any shape
    """Return `value` with parts that equal the same part of `previous` replaced by that part's object.

    Parts more than `depth` levels down are not shared on their own. `value` is modified in place.
    """
    if type(value) is not type(previous):
        return value
    if value == previous:
        return previous
    if depth and isinstance(value, dict | list):
        _share_children(previous, value, depth - 1)
    return value


def _share_children(previous: Any, value: Any, depth: int) -> None:  # noqa: ANN401 - two dicts or two lists
    # This loop runs for every field of every listed object, so it calls a function only to descend.
    if type(value) is dict:
        for key, child in value.items():
            previous_child = previous.get(key)
            if type(child) is type(previous_child):
                if child == previous_child:
                    value[key] = previous_child
                elif depth and type(child) in _CONTAINER_TYPES:
                    _share_children(previous_child, child, depth - 1)
    else:
        for index, (previous_child, child) in enumerate(zip(previous, value, strict=False)):
            if type(child) is type(previous_child):
                if child == previous_child:
                    value[index] = previous_child
                elif depth and type(child) in _CONTAINER_TYPES:
                    _share_children(previous_child, child, depth - 1)
