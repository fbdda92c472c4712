"""Derives times and ids. An id depends only on its arguments, and an age counts from the start of the process."""

from __future__ import annotations

import hashlib
import json
import time
import uuid

STARTED_AT = int(time.time())
HOUR, DAY = 3_600, 86_400
_SUFFIX_LETTERS = "bcdfghjklmnpqrst"


def format_time_ago(age_seconds: int) -> str:
    return time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime(STARTED_AT - age_seconds))


def compute_age_of_now() -> int:
    """Return the age of the present moment, which is negative after the first second."""
    return STARTED_AT - int(time.time())


def format_age(age_seconds: int) -> str:
    if age_seconds > 2 * DAY:
        return f"{age_seconds // DAY}d"
    if age_seconds > 2 * HOUR:
        return f"{age_seconds // HOUR}h"
    return f"{age_seconds // 60}m"


def derive_digest(*parts: object) -> str:
    return hashlib.sha256(repr(parts).encode()).hexdigest()


def derive_uid(*parts: object) -> str:
    return str(uuid.UUID(derive_digest(*parts)[:32]))


def derive_suffix(length: int, *parts: object) -> str:
    return "".join(_SUFFIX_LETTERS[int(digit, 16)] for digit in derive_digest(*parts)[:length])


def encode_json(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))
