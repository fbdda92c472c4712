"""Describes the built-in tools without importing them, so that a question loads only the tools that it calls.

`make docs` writes `summaries.json` from the tools, and a test compares the two.
"""

from __future__ import annotations

import json
from collections.abc import Mapping
from dataclasses import dataclass
from functools import cache
from pathlib import Path
from typing import Any

SUMMARIES_FILE = Path(__file__).with_name("summaries.json")


@dataclass(frozen=True)
class ToolSummary:
    """The declarations of one tool. `schema` is the JSON schema of its arguments, and must not be changed."""

    name: str
    module: str
    title: str
    systems: tuple[str, ...]
    description: str
    schema: Mapping[str, Any]


@cache
def load_tool_summaries() -> Mapping[str, ToolSummary]:
    """Return the summaries of all built-in tools, sorted by name."""
    records = json.loads(SUMMARIES_FILE.read_bytes())
    return {
        record["name"]: ToolSummary(**record | {"systems": tuple(record["systems"])}) for record in records
    }
