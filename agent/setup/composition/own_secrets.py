"""Collects Interlock's own credentials, which must not appear in any text: model keys, service tokens and the
credentials of every source.
"""

from __future__ import annotations

from collections.abc import Mapping

from interlock.agent.access.source_contract.registry import list_source_modules
from interlock.agent.llm.access import collect_model_secrets
from interlock.agent.settings import AgentSettings
from interlock.core.identity.settings import IdentitySettings
from interlock.core.settings import Settings


def collect_own_secrets(settings: Settings, environment: Mapping[str, str]) -> list[str]:
    """Return all of Interlock's own credentials, for use by a redactor."""
    api_keys = [value for name, value in environment.items() if name.endswith("_API_KEY") and len(value) > 7]
    modules = [module for module in list_source_modules() if module.is_configured(settings)]
    return [
        *api_keys,
        *(
            service_token.token.get_secret_value()
            for service_token in settings.get_section(IdentitySettings).tokens.values()
        ),
        *collect_model_secrets(settings.get_section(AgentSettings), environment),
        *(secret for module in modules for secret in module.list_secrets(settings, environment)),
    ]
