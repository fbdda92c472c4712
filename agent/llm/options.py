"""Converts the settings of a model into the constructor arguments of its provider's LangChain class.

Retries in the provider libraries are disabled. The `middleware` module retries instead, within the
question's deadline.
"""

from __future__ import annotations

import os
import re
from collections.abc import Callable, Mapping
from typing import Any
from urllib.parse import parse_qs, urlsplit

from interlock.agent.llm.access import ModelAccess
from interlock.agent.llm.logins import (
    build_bedrock_client,
    build_entra_token_provider,
    build_tls_context,
    get_http_client,
)
from interlock.agent.llm.refused_defaults import DEFAULT_OUTPUT_TOKENS, Default, select_unrefused_defaults
from interlock.agent.settings import AgentSettings
from interlock.core.connections.endpoint import is_https_url
from interlock.core.errors import BadInput
from interlock.core.http.ca_trust import get_client_tls_context

Options = dict[str, Any]
PLACEHOLDER_API_KEY = "none"
"""The key for a server that needs none.

Without any key, the libraries would send the key from the environment.
"""
_RESPONSES_API_MODEL_PATTERN = re.compile(r"^gpt-6|^gpt-5(?:\.\d+)?-(?:pro|sol)|codex", re.IGNORECASE)
"""Matches the OpenAI models that are available, or can call tools, only through the Responses API."""
_FOUNDRY_PATH_PATTERN = re.compile(r"/(?:models(?:/chat/completions)?|api/projects/[^/]+)/$")
_FIRST_AZURE_RESPONSES_VERSION = "2025-03-01"
_BEDROCK_EAGER_ARGUMENTS_BETA = "fine-grained-tool-streaming-2025-05-14"
_BEDROCK_PROGRESS_UPDATES_BETA = "thinking-display-updates-2026-08-18"
_PROGRESS_UPDATES_MODEL_PATTERN = re.compile(r"claude-(?:fable-5|mythos-5-[12]|opus-5-5)")
"""These models write their notes between tool calls as thinking, which is empty unless it is asked for."""
_PROGRESS_UPDATES = {"type": "adaptive", "display": "updates"}
_RECENT_CLAUDE_PATTERN = re.compile(r"claude-(?!3|2|v2|instant)")


def is_recent_claude(access: ModelAccess) -> bool:
    """Return whether the model is Claude 4 or newer. A Foundry deployment with Anthropic's API always is."""
    is_foundry_deployment = access.provider == "azure_ai" and access.module == "langchain_anthropic"
    return is_foundry_deployment or bool(
        _RECENT_CLAUDE_PATTERN.search(access.settings.base_model or access.model)
    )


def build_chat_model_options(
    access: ModelAccess, settings: AgentSettings, environment: Mapping[str, str]
) -> Options:
    """Build the constructor arguments for the model's LangChain class.

    Unset options are omitted, so that the library's defaults apply.
    """
    options = _OPTION_BUILDERS[access.module](access, settings, environment)
    options["disable_streaming"] = None if access.settings.stream else True
    return {name: value for name, value in options.items() if value not in (None, "", {})}


def resolve_bedrock_base_model(access: ModelAccess) -> str:
    """Return the id of the base model behind a Bedrock model name or ARN.

    Raises BadInput if an ARN does not name the model and `base_model` is not set.
    """
    model = access.settings.base_model or access.model.rpartition("/")[2]
    if access.model.startswith("arn:") and "." not in model:
        raise BadInput(
            "this Bedrock ARN does not say which model is behind it",
            hint="set `base_model` in the model's entry, such as anthropic.claude-sonnet-5-6",
        )
    return model


def _build_openai_options(
    access: ModelAccess, settings: AgentSettings, environment: Mapping[str, str]
) -> Options:
    model_settings = access.settings
    token_provider = (
        build_entra_token_provider(access.provider, environment) if model_settings.login == "entra" else None
    )
    defaults = _select_openai_defaults(access)
    options: Options = {
        "metadata": defaults,
        "base_url": access.url,
        "api_key": token_provider or access.key or PLACEHOLDER_API_KEY,
        "default_headers": dict(access.headers),
        "timeout": settings.call_timeout,
        "max_retries": 0,
        # The library turns this off when base_url is set. Without it, a stream reports no token usage.
        "stream_usage": True,
        "reasoning_effort": model_settings.effort,
        "max_tokens": DEFAULT_OUTPUT_TOKENS
        if "output_limit" in defaults
        else model_settings.max_output_tokens,
        # Always set, because the library may otherwise choose the Responses API, which stores every request
        # by default.
        "use_responses_api": _should_use_responses_api(access),
    }
    if _is_hosted_by_openai(access):
        # OpenAI can also store chat completions. Other servers with this API may reject the field.
        options["store"] = False
    if options["use_responses_api"]:
        # The provider stores no response, so the reasoning must be sent with each request.
        options |= {"store": False, "include": ["reasoning.encrypted_content"]}
    if context := build_tls_context(model_settings):
        from openai import DefaultHttpxClient

        options["http_client"] = get_http_client(DefaultHttpxClient, context)
    if access.provider == "databricks":
        root = access.url.rstrip("/")
        options["base_url"] = root if urlsplit(root).path else f"{root}/serving-endpoints"
        # Some endpoints reject `stream_options`. All report the usage without it.
        options["stream_usage"] = False
        options["marks_result_blocks"] = True
        # Databricks accepts the limit only under its older name.
        options["extra_body"] = {"max_tokens": limit} if (limit := options.pop("max_tokens")) else None
    return (
        options | _build_azure_options(access, token_provider)
        if access.provider.startswith("azure")
        else options
    )


def _is_hosted_by_openai(access: ModelAccess) -> bool:
    return access.provider == "openai" and urlsplit(access.url).hostname in (None, "api.openai.com")


def _select_openai_defaults(access: ModelAccess) -> dict[Default, str]:
    defaults: list[Default] = []
    if access.settings.api == "auto" and not _RESPONSES_API_MODEL_PATTERN.search(access.model):
        defaults.append("chat_api")
    if (
        access.provider == "openai"
        and not _is_hosted_by_openai(access)
        and not access.settings.max_output_tokens
    ):
        defaults.append("output_limit")
    return select_unrefused_defaults(access, defaults)


def _should_use_responses_api(access: ModelAccess) -> bool:
    return access.settings.api != "chat" and "chat_api" not in _select_openai_defaults(access)


def _build_azure_options(access: ModelAccess, token_provider: Callable[[], str] | None) -> Options:
    """Build the Azure-specific options.

    The URL may be the address of the resource, or a full URL that the Azure or Foundry portal shows.
    """
    url = urlsplit(access.url)
    prefix, _, openai_path = f"{url.path.rstrip('/')}/".partition("/openai/")
    foundry_path = None if openai_path else _FOUNDRY_PATH_PATTERN.search(prefix)
    root = (
        f"{url.scheme}://{url.netloc}{prefix[: foundry_path.start() if foundry_path else None].rstrip('/')}"
    )
    # The version in a Foundry address belongs to another API.
    version_in_url = "" if foundry_path else parse_qs(url.query).get("api-version", [""])[0]
    version = access.settings.api_version or version_in_url
    if not version or (_should_use_responses_api(access) and version < _FIRST_AZURE_RESPONSES_VERSION):
        # Azure API Management in front of a resource reads the key only from this header.
        headers = {"api-key": access.key} if access.key else {}
        return {"base_url": f"{root}/openai/v1/", "default_headers": {**headers, **access.headers}}
    return {
        "base_url": None,
        "azure_endpoint": root,
        "azure_deployment": access.model,
        "api_version": version,
        "api_key": access.key or PLACEHOLDER_API_KEY,
        "azure_ad_token_provider": token_provider,
    }


def _select_claude_defaults(access: ModelAccess) -> dict[Default, str]:
    """Ask for tool arguments as they are written. Otherwise Claude sends nothing of a draft until its end."""
    is_streaming_claude = is_recent_claude(access) and access.settings.stream
    defaults: list[Default] = ["eager_arguments"] if is_streaming_claude else []
    if _PROGRESS_UPDATES_MODEL_PATTERN.search(access.settings.base_model or access.model):
        defaults.append("progress_updates")
    return select_unrefused_defaults(access, defaults)


def _build_anthropic_options(access: ModelAccess, settings: AgentSettings, _: Mapping[str, str]) -> Options:
    defaults = _select_claude_defaults(access)
    return {
        "metadata": defaults,
        "thinking": _PROGRESS_UPDATES if "progress_updates" in defaults else None,
        "base_url": access.url.removesuffix("/v1/messages"),
        "api_key": access.key or PLACEHOLDER_API_KEY,
        "default_headers": dict(access.headers),
        "timeout": settings.call_timeout,
        "max_retries": 0,
        "effort": access.settings.effort,
        "max_tokens": access.settings.max_output_tokens,
    }


def _build_bedrock_options(
    access: ModelAccess, settings: AgentSettings, environment: Mapping[str, str]
) -> Options:
    # reports a bad file now; botocore reads the files only at the first call.
    build_tls_context(access.settings)
    base_model, client = (
        resolve_bedrock_base_model(access),
        build_bedrock_client(access, settings.call_timeout, environment),
    )
    auth_header = {"Authorization": f"Bearer {access.key}"} if access.key else {}
    is_arn = access.model.startswith("arn:")
    defaults = _select_claude_defaults(access)
    model_options = _build_bedrock_effort_options(base_model, access.settings.effort)
    if "eager_arguments" in defaults:
        request_fields = model_options.setdefault("additional_model_request_fields", {})
        request_fields["anthropic_beta"] = [_BEDROCK_EAGER_ARGUMENTS_BETA]
    if "progress_updates" in defaults:
        request_fields = model_options.setdefault("additional_model_request_fields", {})
        request_fields["thinking"] = _PROGRESS_UPDATES
        request_fields.setdefault("anthropic_beta", []).append(_BEDROCK_PROGRESS_UPDATES_BETA)
    return {
        "metadata": defaults,
        "client": client,
        # The library uses this client only to look up the model behind an ARN, which is already known.
        # Without it, the library would create a client with a separate login.
        "bedrock_client": client,
        "base_model": base_model if is_arn else access.settings.base_model,
        "provider": base_model.split(".")[1 if base_model.startswith(_BEDROCK_GEOGRAPHY_PREFIXES) else 0]
        if is_arn
        else None,
        "default_headers": {**auth_header, **access.headers},
        **model_options,
        "max_tokens": access.settings.max_output_tokens
        or (DEFAULT_OUTPUT_TOKENS if is_recent_claude(access) else None),
    }


def _build_bedrock_effort_options(base_model: str, effort: str) -> Options:
    """Translate `effort` for a model that is newer than the library, which would drop it."""
    if not effort:
        return {}
    from langchain_aws.chat_models.bedrock_converse import _get_default_model_profile
    from langchain_aws.utils import reasoning_effort_additional_fields

    if base_model.startswith(_BEDROCK_GEOGRAPHY_PREFIXES):
        base_model = base_model.partition(".")[2]
    fields = reasoning_effort_additional_fields(base_model, effort)
    if fields and not _get_default_model_profile(base_model):
        return {"additional_model_request_fields": dict(fields)}
    return {"reasoning_effort": effort}


def _build_google_options(
    access: ModelAccess, settings: AgentSettings, environment: Mapping[str, str]
) -> Options:
    model_settings, context = access.settings, build_tls_context(access.settings)
    options: Options = {
        "base_url": access.url,
        "additional_headers": dict(access.headers),
        "client_args": {"verify": context} if context else None,
        "timeout": settings.max_call_seconds,  # Google applies it to the whole call
        "max_retries": 1,  # Google's library counts attempts, not retries
        "thinking_level": model_settings.effort,
        "max_output_tokens": model_settings.max_output_tokens,
    }
    if access.provider == "google_genai":
        return options | {"api_key": access.key or PLACEHOLDER_API_KEY}
    from google.oauth2.credentials import Credentials

    return options | {
        "vertexai": True,
        "project": model_settings.project or environment.get("GOOGLE_CLOUD_PROJECT"),
        "location": model_settings.region or environment.get("GOOGLE_CLOUD_LOCATION") or "global",
        "credentials": Credentials(access.key) if access.key else None,
    }


def _build_ollama_options(access: ModelAccess, settings: AgentSettings, _: Mapping[str, str]) -> Options:
    auth_header = {"Authorization": f"Bearer {access.key}"} if access.key else {}
    client_options = {"timeout": settings.call_timeout, "headers": {**auth_header, **access.headers}}
    context = build_tls_context(access.settings)
    if context is None and is_https_url(access.url) and not os.environ.get("SSL_CERT_DIR"):
        context = get_client_tls_context()  # certifi, which httpx trusts by default
    return {
        "base_url": access.url,
        "client_kwargs": {**client_options, "verify": context} if context else client_options,
        # Ollama's default may be only 4,096 tokens.
        "num_ctx": settings.context_tokens,
        "reasoning": access.settings.effort,
        "num_predict": access.settings.max_output_tokens or DEFAULT_OUTPUT_TOKENS,
    }


_BEDROCK_GEOGRAPHY_PREFIXES = ("us.", "eu.", "apac.", "global.", "us-gov.", "jp.", "au.", "ca.")
_OPTION_BUILDERS: Mapping[str, Callable[[ModelAccess, AgentSettings, Mapping[str, str]], Options]] = {
    "langchain_openai": _build_openai_options,
    "langchain_anthropic": _build_anthropic_options,
    "langchain_aws": _build_bedrock_options,
    "langchain_google_genai": _build_google_options,
    "langchain_ollama": _build_ollama_options,
}
