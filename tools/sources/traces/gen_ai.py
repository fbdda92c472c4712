"""Names the GenAI attributes of OpenTelemetry that a span keeps. Only exact keys count, so no prompt gets in.

The model that answered takes precedence over the requested one.
"""

from __future__ import annotations

import re
from collections.abc import Mapping

MODEL_KEYS = ("gen_ai.response.model", "gen_ai.request.model")
OPERATION_KEY = "gen_ai.operation.name"
TOOL_KEYS = ("gen_ai.tool.name",)
# The second key of each count is its former name in the conventions.
INPUT_TOKEN_KEYS = ("gen_ai.usage.input_tokens", "gen_ai.usage.prompt_tokens")
OUTPUT_TOKEN_KEYS = ("gen_ai.usage.output_tokens", "gen_ai.usage.completion_tokens")
USAGE_KEYS = frozenset({*MODEL_KEYS, *INPUT_TOKEN_KEYS, *OUTPUT_TOKEN_KEYS})
_COUNT_PATTERN = re.compile(r"[0-9]{1,9}")
"""Stores send integers as text too. Nine digits are too few for a card number."""


def select_token_counts(raw_attributes: Mapping[str, object]) -> dict[str, str]:
    """Return the token counts that are integers."""
    texts = {key: str(raw_attributes.get(key)) for key in (*INPUT_TOKEN_KEYS, *OUTPUT_TOKEN_KEYS)}
    return {key: text for key, text in texts.items() if _COUNT_PATTERN.fullmatch(text)}
