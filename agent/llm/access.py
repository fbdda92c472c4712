"""Lists the model providers, and resolves the URL, key and headers for one model.

It imports no provider library.

Threat: the key of one model, or the prompt, is sent to the server of another model. Mechanism: a model with
its own `url` gets only the key that its entry names. A provider's standard key variable is sent only to that
provider's standard address or to `agent.base_url`. That URL applies only to the provider of `agent.model`.
"""

from __future__ import annotations

import os
import re
from collections.abc import Mapping
from contextlib import suppress
from dataclasses import dataclass, field
from pathlib import Path

from interlock.agent.settings import AgentSettings, ModelSettings
from interlock.core.errors import BadInput, UnknownName
from interlock.core.settings.withheld import WithheldSettings

EXAMPLE_MODEL_NAME = "anthropic:claude-sonnet-5-6"
"""The one hosted model that the help and the manual name. Before each release, check that it is not retired.

Last checked: 2026-12-31.
"""
_NAME_FORMAT_HINT = f"write it as provider:name, for example {EXAMPLE_MODEL_NAME} or ollama:qwen3"
_CREDENTIAL_HEADER_PATTERN = re.compile(r"auth|key|token|secret|password|cookie|signature", re.IGNORECASE)
_CLOUD_SECRET_VARIABLES = ("AZURE_CLIENT_SECRET", "AWS_SECRET_ACCESS_KEY", "AWS_SESSION_TOKEN")
_MIN_SECRET_LENGTH = 8


@dataclass(frozen=True)
class Provider:
    """A model provider: its LangChain module, the environment variables for its key and URL, and its public
    URL.

    A `private` provider has no public URL and always needs a login. A `keyless` provider can work without a
    key.
    """

    module: str
    key_variable: str = ""
    url_variables: tuple[str, ...] = ()
    url: str = ""
    private: bool = False
    keyless: bool = False
    max_tools: int | None = None
    """The length of the list of tools, for models that are better at direct calls than at calls by name."""


# The public URLs are explicit, because without a URL LANGSMITH_GATEWAY sends the prompt to LangSmith.
PROVIDERS = {
    "anthropic": Provider(
        "langchain_anthropic",
        "ANTHROPIC_API_KEY",
        ("ANTHROPIC_API_URL", "ANTHROPIC_BASE_URL"),
        "https://api.anthropic.com",
    ),
    "openai": Provider(
        "langchain_openai",
        "OPENAI_API_KEY",
        ("OPENAI_API_BASE", "OPENAI_BASE_URL"),
        "https://api.openai.com/v1",
    ),
    "azure_openai": Provider(
        "langchain_openai", "AZURE_OPENAI_API_KEY", ("AZURE_OPENAI_ENDPOINT",), private=True
    ),
    "azure_ai": Provider("langchain_openai", "AZURE_AI_API_KEY", ("AZURE_AI_ENDPOINT",), private=True),
    "databricks": Provider("langchain_openai", "DATABRICKS_TOKEN", ("DATABRICKS_HOST",), private=True),
    "bedrock_converse": Provider("langchain_aws", "AWS_BEARER_TOKEN_BEDROCK", keyless=True),
    "google_genai": Provider(
        "langchain_google_genai",
        "GOOGLE_API_KEY",
        ("GOOGLE_GEMINI_BASE_URL",),
        "https://generativelanguage.googleapis.com/",
    ),
    "google_vertexai": Provider("langchain_google_genai", keyless=True),
    "ollama": Provider("langchain_ollama", keyless=True, max_tools=12),
}


@dataclass(frozen=True)
class ModelAccess:
    """The connection details of one model. `model` is its name at the provider. `url` and `key` may be empty."""

    provider: str
    model: str
    url: str
    settings: ModelSettings
    key: str = field(repr=False)
    headers: Mapping[str, str] = field(repr=False)

    @property
    def module(self) -> str:
        """The LangChain module for this model.

        Azure AI Foundry serves Claude through Anthropic's own protocol.
        """
        if self.provider == "azure_ai" and "/anthropic/" in f"{self.url}/".partition("://")[2]:
            return "langchain_anthropic"
        return PROVIDERS[self.provider].module


def parse_model_name(name: str) -> tuple[str, Provider]:
    """Split `provider:name` into the model name and its provider.

    Raises BadInput if `name` does not have that form. Raises UnknownName if the provider is not supported.
    """
    provider, _, model = name.partition(":")
    if not provider or not model:
        raise BadInput(f"{name!r} is not a model name", hint=_NAME_FORMAT_HINT)
    if provider not in PROVIDERS:
        raise UnknownName("model provider", provider, PROVIDERS)
    return model, PROVIDERS[provider]


def resolve_model_access(name: str, settings: AgentSettings, environment: Mapping[str, str]) -> ModelAccess:
    """Resolve the URL, key and headers of a model. The key is read at the time of this call.

    Raises BadInput if a variable or file that the model's entry names cannot be read.
    """
    model, provider = parse_model_name(name)
    model_settings = settings.get_model_settings(name)
    url = resolve_configured_model_url(name, settings, environment) or provider.url
    standard_key = (
        ""
        if model_settings.url or model_settings.login == "entra"
        else environment.get(provider.key_variable, "").strip()
    )
    return ModelAccess(
        name.partition(":")[0],
        model_settings.name or model,
        # Databricks' own tools accept a host without a scheme.
        url if not url or "://" in url or not provider.private else f"https://{url}",
        model_settings,
        _read_configured_api_key(model_settings, environment) or standard_key,
        {header: value.get_secret_value() for header, value in model_settings.headers.items()}
        | {
            header: _require_environment_variable(variable, environment)
            for header, variable in model_settings.header_variables.items()
        },
    )


def resolve_configured_model_url(name: str, settings: AgentSettings, environment: Mapping[str, str]) -> str:
    """Return the URL that the settings or the environment configure for a model, or '' if there is none."""
    primary_model = settings.model or name
    uses_base_url = name == primary_model or (
        name not in settings.models and name.partition(":")[0] == primary_model.partition(":")[0]
    )
    # The provider libraries have always read these from the process environment, whichever environment the
    # caller passes.
    environment_urls = (
        environment.get(variable) or os.environ.get(variable)
        for variable in parse_model_name(name)[1].url_variables
    )
    return (
        settings.get_model_settings(name).url
        or (settings.base_url if uses_base_url else "")
        or next(filter(None, environment_urls), "")
    )


def require_trusted_address(name: str, withheld: WithheldSettings) -> None:
    """Raise NeedsTrust if a file that waits for trust has the model's address or login.

    Neither choice would be safe: the file may be a stranger's, or the key may belong to its gateway.
    """
    keys = [*withheld.list_keys("agent", "base_url"), *withheld.list_keys("agent", "models", name)]
    withheld.refuse_keys(list(dict.fromkeys(keys)))


def collect_model_secrets(settings: AgentSettings, environment: Mapping[str, str]) -> list[str]:
    """Return the model keys and credential headers that can be read now, so that the redactor can remove
    them.
    """
    variables = [*_CLOUD_SECRET_VARIABLES, *(provider.key_variable for provider in PROVIDERS.values())]
    secrets = []
    for model_settings in settings.models.values():
        with suppress(BadInput):  # reported when the model is opened
            secrets.append(_read_configured_api_key(model_settings, environment))
        variables += model_settings.header_variables.values()
        secrets += [
            value.get_secret_value()
            for name, value in model_settings.headers.items()
            if _CREDENTIAL_HEADER_PATTERN.search(name)
        ]
    secrets += [environment.get(variable, "").strip() for variable in variables]
    # A server may print `Bearer TOKEN` without its scheme.
    parts = {part for secret in secrets for part in (secret, secret.rpartition(" ")[2])}
    return sorted(part for part in parts if len(part) >= _MIN_SECRET_LENGTH)


def _read_configured_api_key(model_settings: ModelSettings, environment: Mapping[str, str]) -> str:
    if model_settings.key_file:
        from interlock.core.formats.text_file import read_text_file

        return read_text_file(Path(model_settings.key_file), "the key of a model").strip()
    return (
        _require_environment_variable(model_settings.key_variable, environment)
        if model_settings.key_variable
        else ""
    )


def _require_environment_variable(name: str, environment: Mapping[str, str]) -> str:
    if not environment.get(name):
        raise BadInput(f"the environment variable {name} is not set", hint="agent.models names it; set it")
    return environment[name].strip()
