"""Gives the demo the address and the login of the user's model, and none of the user's other settings.

Without them, the key of a gateway would go to the provider's public address.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, Any

if TYPE_CHECKING:
    from interlock.agent.settings import AgentSettings

_ACCESS_KEYS = ("model", "base_url", "models", "context_tokens")


def dump_agent_section(settings: AgentSettings) -> dict[str, Any]:
    """Return the keys that the user has set, with the real values of headers."""
    section = settings.model_dump(exclude_unset=True)
    for name, entry in section.get("models", {}).items():
        headers = settings.models[name].headers
        entry["headers"] = {header: value.get_secret_value() for header, value in headers.items()}
    return section


def select_model_access(settings: AgentSettings) -> dict[str, Any]:
    """Return an `agent` section that reaches the model as any other command would."""
    section = dump_agent_section(settings)
    return {key: section[key] for key in _ACCESS_KEYS if key in section}
