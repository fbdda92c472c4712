"""Reads and writes large JSON documents, such as lists of thousands of cluster objects, with orjson.

orjson rejects some input that `json` accepts: NaN, numbers beyond 64 bits, lone surrogates and deep nesting.
Such documents fall back to `json`, which also produces the error messages.
"""

from __future__ import annotations

import gc
import json
from typing import Any

import orjson


def parse_large_json(json_text: bytes | str) -> Any:  # noqa: ANN401 - JSON of any shape
    """Parse a JSON document.

    Raises ValueError or RecursionError, as `json.loads` does.
    """
    was_gc_enabled = gc.isenabled()
    # JSON has no reference cycles, and searching for them during parsing takes longer than the parsing
    # itself. No context manager is used, because entering one takes longer than parsing a log line.
    # Only the thread that found it enabled disables it. Otherwise it could stay disabled for good.
    if was_gc_enabled:
        gc.disable()
    try:
        return orjson.loads(json_text)
    except orjson.JSONDecodeError:
        return json.loads(json_text)
    finally:
        if was_gc_enabled:
            gc.enable()


def encode_compact_json(value: object) -> bytes:
    """Encode a value as compact JSON in UTF-8, without escaping non-ASCII characters."""
    try:
        return orjson.dumps(value)
    except orjson.JSONEncodeError:
        return json.dumps(value, separators=(",", ":"), ensure_ascii=False).encode()


def may_be_deeply_nested(document: object) -> bool:
    """Return whether a document may be nested deeper than 254 levels.

    orjson refuses to write deeper documents, and trying it is faster than measuring the depth in Python. The
    result is also True if orjson cannot write the document for another reason.
    """
    try:
        orjson.dumps(document)
    except orjson.JSONEncodeError:
        return True
    return False
