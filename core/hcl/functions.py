"""The Terraform functions that are computed without Terraform: those that names, paths, tags and policies use."""

from __future__ import annotations

import json
import re
from collections.abc import Callable, Mapping, Sequence
from posixpath import basename, dirname, normpath

from interlock.core.hcl.conversion import build_set, unify_types
from interlock.core.hcl.expressions import UNKNOWN, Unknown, Value, convert_to_text

_ESCAPED_JSON_PATTERN = re.compile("[<>&\u2028\u2029]")


def call_terraform_function(name: str, arguments: Sequence[Value]) -> Value:
    """Return a function's result. It is unknown for other functions, and for unknown or invalid arguments."""
    function = _FUNCTIONS.get(name)
    if name in _TEXT_FUNCTIONS:
        function = _TEXT_FUNCTIONS[name]
        arguments = [convert_to_text(argument) for argument in arguments]
    if function is None or any(isinstance(argument, Unknown) for argument in arguments):
        return UNKNOWN
    if name in ("lower", "upper") and not str(arguments).isascii():
        return UNKNOWN  # Go and Python differ on letters such as ß
    try:
        return function(*arguments)
    except TypeError, ValueError, AttributeError:
        return UNKNOWN


def _encode_json(value: Value) -> str:
    if isinstance(value, Mapping):
        return (
            "{" + ",".join(f"{_encode_json(key)}:{_encode_json(value[key])}" for key in sorted(value)) + "}"
        )
    if isinstance(value, list):
        return "[" + ",".join(map(_encode_json, value)) + "]"
    if isinstance(value, int | float):
        return str(convert_to_text(value))
    text = json.dumps(value, ensure_ascii=False)  # raises TypeError for an unknown value
    return _ESCAPED_JSON_PATTERN.sub(lambda match: f"\\u{ord(match[0]):04x}", text)


def _merge_maps(*maps: Mapping[str, Value] | None) -> Value:
    return {key: value for mapping in maps for key, value in (mapping or {}).items()}


def _replace_text(text: str, old: str, new: str) -> Value:
    is_regular_expression = len(old) > 1 and old.startswith("/") and old.endswith("/")
    return UNKNOWN if is_regular_expression else text.replace(old, new)


def _clean_path(path: str) -> str:
    return normpath(re.sub("^/+", "/", path))


_TEXT_FUNCTIONS: Mapping[str, Callable[..., Value]] = {
    "basename": lambda path: basename(path.rstrip("/")) or path[:1] or ".",
    "dirname": lambda path: _clean_path(dirname(path)),
    "lower": str.lower,
    "upper": str.upper,
    "replace": _replace_text,
    "tostring": str,
}
_FUNCTIONS: Mapping[str, Callable[..., Value]] = {
    "jsonencode": _encode_json,
    "merge": _merge_maps,
    "tolist": lambda elements: unify_types(elements) if isinstance(elements, list) else UNKNOWN,
    "toset": lambda elements: build_set(unify_types(elements)) if isinstance(elements, list) else UNKNOWN,
}
FUNCTION_NAMES = frozenset({*_TEXT_FUNCTIONS, *_FUNCTIONS})
