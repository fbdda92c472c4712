"""Shows which options a configured model would get."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

from interlock.agent.llm.access import resolve_model_access
from interlock.agent.llm.options import build_chat_model_options
from interlock.agent.settings import AgentSettings


def resolve_model_options(
    name: str, settings: AgentSettings, environment: Mapping[str, str]
) -> dict[str, Any]:
    """Return the constructor arguments for the LangChain class of the named model."""
    return build_chat_model_options(resolve_model_access(name, settings, environment), settings, environment)
