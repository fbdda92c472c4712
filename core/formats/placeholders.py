"""Recognises the words that stand for values which are unknown before deployment."""

from __future__ import annotations

import re

from pydantic import JsonValue

PLACEHOLDER_PATTERN = re.compile(r"UNKNOWN__(\w{1,200}?)__", re.IGNORECASE)


def is_known(value: JsonValue) -> bool:
    text = str(value)
    return "__" not in text or not PLACEHOLDER_PATTERN.search(text)
