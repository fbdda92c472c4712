"""Remembers the defaults that a server has refused, so that its model is opened without them from then on.

A deployment has a name of the operator's choice. Only a refusal tells that its model takes tools only through
the Responses API, has no room for our output limit, or cannot stream tool arguments or notes as they are written.
A setting that the operator made is never changed.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Literal

if TYPE_CHECKING:
    from langchain_core.language_models import BaseChatModel

    from interlock.agent.llm.access import ModelAccess

Default = Literal["chat_api", "output_limit", "progress_updates", "eager_arguments"]
DEFAULT_OUTPUT_TOKENS = 16_384
"""The output limit where a server may have none. Claude gets it on Bedrock, which reserves it from the quota."""
CLAUDE_OUTPUT_TOKENS = 32_000
"""What every Claude since 4 accepts. The library gives an unknown one 4,096, which thinking can fill."""
_REFUSAL_PATTERNS: dict[Default, re.Pattern[str]] = {
    "chat_api": re.compile(r"v1/responses|responses (?:api|endpoint)", re.IGNORECASE),
    "output_limit": re.compile(rf"max_\w*tokens|\b{DEFAULT_OUTPUT_TOKENS}\b"),
    "progress_updates": re.compile(r"thinking\W.{0,30}display|anthropic_beta|beta flag"),
    "eager_arguments": re.compile(
        r"eager_input_streaming|fine-grained-tool-streaming|anthropic_beta|beta flag"
    ),
}
_refusals: set[tuple[Default, str]] = set()


def select_unrefused_defaults(access: ModelAccess, defaults: list[Default]) -> dict[Default, str]:
    """Map each default that the model's server has not refused to that server. This is the model's metadata."""
    endpoint = f"{access.url} {access.model}"
    return {default: endpoint for default in defaults if (default, endpoint) not in _refusals}


def note_refused_default(model: BaseChatModel, error: Exception) -> bool:
    """Remember a default of the model that the error refuses. Return whether there is one."""
    from interlock.agent.llm.failures import Failure, classify_provider_error

    if classify_provider_error(error) not in (Failure.REJECTED, Failure.OVERFLOW):
        return False
    for default, pattern in _REFUSAL_PATTERNS.items():
        if model.metadata and default in model.metadata and pattern.search(str(error)):
            _refusals.add((default, model.metadata[default]))
            return True
    return False
