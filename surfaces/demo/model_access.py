"""Gives the demo the address and the login of the user's model, and none of the user's other settings.

Without them, the key of a gateway would go to the provider's public address.
"""

from __future__ import annotations

from typing import Any

from interlock.agent.llm.access import require_trusted_address
from interlock.agent.settings import AgentSettings
from interlock.core.settings import load_settings

# A slow model needs its time limits too, and the message about a timeout advises raising them.
_ACCESS_KEYS = ("model", "base_url", "models", "context_tokens", "max_seconds", "call_seconds")


def dump_agent_section(settings: AgentSettings) -> dict[str, Any]:
    """Return the keys that the user has set, with the real values of headers."""
    section = settings.model_dump(exclude_unset=True)
    for name, entry in section.get("models", {}).items():
        headers = settings.models[name].headers
        entry["headers"] = {header: value.get_secret_value() for header, value in headers.items()}
    return section


def load_model_access(model: str) -> dict[str, Any]:
    """Return an `agent` section that reaches the model. People try the demo in any folder, so its file needs trust."""
    settings = load_settings(
        flags={"agent": {"model": model}}, only_section="agent", trusts_current_folder=False
    )
    require_trusted_address(model, settings.withheld)
    section = dump_agent_section(settings.get_section(AgentSettings))
    return {key: section[key] for key in _ACCESS_KEYS if key in section}
