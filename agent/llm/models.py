"""Opens a language model by its name (`provider:model`), and raises errors that tell the user what to do.

A provider's library is imported only when one of its models is opened.
"""

from __future__ import annotations

import os
from collections.abc import Mapping
from importlib import import_module
from importlib.util import find_spec
from typing import TYPE_CHECKING, Any

from pydantic import ValidationError

from interlock.agent.llm.access import (
    PROVIDERS,
    ModelAccess,
    resolve_configured_model_url,
    resolve_model_access,
)
from interlock.agent.llm.logins import (
    build_entra_token_provider,
    build_tls_context,
    get_http_client,
    hide_ipv6_ranges_from_libraries,
)
from interlock.agent.llm.options import build_chat_model_options, is_recent_claude
from interlock.agent.llm.refused_defaults import CLAUDE_OUTPUT_TOKENS
from interlock.agent.llm.response_watch import add_response_hook
from interlock.agent.settings import AgentSettings
from interlock.core.errors import BadInput, InterlockError
from interlock.core.extensions.extras import build_missing_extra_error, format_install_command

if TYPE_CHECKING:
    from langchain_core.language_models import BaseChatModel

_CHAT_CLASS_BY_MODULE = {
    "langchain_anthropic": "ChatAnthropic",
    "langchain_aws": "ChatBedrockConverse",
    "langchain_google_genai": "ChatGoogleGenerativeAI",
    "langchain_ollama": "ChatOllama",
    "langchain_openai": "ChatOpenAI",
}


def validate_model_configuration(name: str, settings: AgentSettings, environment: Mapping[str, str]) -> None:
    """Validate the configuration of a model without importing its library or sending a request.

    Raises BadInput if the library, the URL, the key or a required price is missing, or if the model cannot
    use its configured Entra login.
    """
    access = resolve_model_access(name, settings, environment)
    provider, settings_path = PROVIDERS[access.provider], f"agent.models['{name}']"
    if find_spec(access.module) is None:
        raise BadInput(
            f"the model {name} needs a library that is not installed",
            hint=format_install_command(access.module),
        )
    if provider.private and not access.url:
        raise BadInput(
            f"the model {name} needs an address",
            hint=f"set `url` in {settings_path}, or {provider.url_variables[0]}",
        )
    uses_entra = access.settings.login == "entra"
    # A self-hosted server often needs no key.
    has_custom_url = bool(resolve_configured_model_url(name, settings, environment))
    if uses_entra and not (has_custom_url and access.module in ("langchain_openai", "langchain_anthropic")):
        raise BadInput(
            f"the model {name} cannot use an Entra login",
            hint="it is for Azure, Azure Databricks, and a gateway named by `url`",
        )
    has_other_login = uses_entra or access.headers or access.settings.client_certificate
    if not (access.key or provider.keyless or (has_other_login if provider.private else has_custom_url)):
        custom_key_hint = f"set `key_variable`, `key_file` or `login` in {settings_path}"
        hint = custom_key_hint if access.settings.url else f"set {provider.key_variable} in the environment"
        raise BadInput(f"the model {name} needs a key", hint=hint)
    if (settings.max_cost_usd is not None or settings.daily_budget_usd) and name not in settings.prices:
        limit_name = "daily_budget_usd" if settings.daily_budget_usd else "max_cost_usd"
        raise BadInput(
            f"agent.{limit_name} is set, but the price of {name} is not known",
            hint=f"add it: agent.prices: {{'{name}': {{input: USD, output: USD}}}} per million tokens",
        )


def open_chat_model(name: str, settings: AgentSettings, environment: Mapping[str, str]) -> BaseChatModel:
    """Return a chat model that is ready for calls. No prompt is sent yet.

    Raises BadInput as `validate_model_configuration` does. Raises InterlockError if the provider's library
    cannot create the model.
    """
    validate_model_configuration(name, settings, environment)
    disable_langsmith_tracing()
    hide_ipv6_ranges_from_libraries()
    access = resolve_model_access(name, settings, environment)
    try:
        options = build_chat_model_options(access, settings, environment)
        class_name = (
            "AzureChatOpenAI" if "azure_endpoint" in options else _CHAT_CLASS_BY_MODULE[access.module]
        )
        module = access.module
        if class_name == "ChatOpenAI" and options.get("base_url"):
            module, class_name = "interlock.agent.llm.signatures", "GatewayChat"
        model: BaseChatModel = getattr(import_module(module), class_name)(model=access.model, **options)
        if access.module == "langchain_anthropic":
            _replace_anthropic_client(model, access, environment)
            knows_output_limit = "max_tokens" in options or (model.profile or {}).get("max_output_tokens")
            if not knows_output_limit and is_recent_claude(access):
                vars(model)["max_tokens"] = CLAUDE_OUTPUT_TOKENS
        if access.module == "langchain_ollama":
            _forbid_ollama_truncation(model)
        add_response_hook(model, access.module)
    except ImportError as error:
        raise build_missing_extra_error(error) or BadInput(
            f"the model {name} needs the Python package {error.name}",
            hint=format_install_command(access.module),
        ) from error
    except InterlockError:
        raise
    except Exception as error:  # provider exceptions have no common base class
        raise InterlockError(
            f"the model {name} cannot be opened: {_describe_library_error(error)}",
            hint="check its entry in agent.models",
        ) from error
    return model


def disable_langsmith_tracing() -> None:
    """Disable LangSmith tracing in this process.

    Tracing would send evidence out without an egress policy check.
    """
    import langsmith

    langsmith.configure(enabled=False)
    # With tracing off, LangChain rejects every call while one of these retired variables is set.
    for retired_variable in ("LANGCHAIN_TRACING", "LANGCHAIN_HANDLER"):
        os.environ.pop(retired_variable, None)


def _replace_anthropic_client(
    model: BaseChatModel, access: ModelAccess, environment: Mapping[str, str]
) -> None:
    """Replace the cached client of a `ChatAnthropic` model if it needs custom TLS or an Azure login.

    The class has no arguments for these.
    """
    context, uses_entra = build_tls_context(access.settings), access.settings.login == "entra"
    is_on_azure = uses_entra or access.provider == "azure_ai"
    if context is None and not is_on_azure:
        return
    from anthropic import Anthropic, AnthropicFoundry, DefaultHttpxClient

    arguments = dict(model._client_params)  # type: ignore[attr-defined]
    proxy = getattr(model, "anthropic_proxy", None)
    arguments["http_client"] = get_http_client(DefaultHttpxClient, context, proxy) if context else None
    if uses_entra:
        arguments |= {
            "api_key": None,
            "azure_ad_token_provider": build_entra_token_provider(access.provider, environment),
        }
    vars(model)["_client"] = (AnthropicFoundry if is_on_azure else Anthropic)(**arguments)


def _forbid_ollama_truncation(model: Any) -> None:  # noqa: ANN401 - the library is optional
    """Make Ollama report a full context. By default it drops the oldest text, and with it the question.

    Its client has no arguments for these fields.
    """
    send_request = model._client._request

    def send_whole_prompt(*args: object, json: Mapping[str, object], **options: object) -> object:
        return send_request(*args, json={**json, "truncate": False, "shift": False}, **options)

    model._client._request = send_whole_prompt


def _describe_library_error(error: Exception) -> str:
    """Describe an error from a provider library.

    The input values that pydantic quotes are omitted, because they include the key.
    """

    if isinstance(error, ValidationError):
        return "; ".join(
            f"{'.'.join(map(str, detail['loc']))} {detail['msg']}".strip() for detail in error.errors()
        )
    return f"{type(error).__name__}: {error}"
