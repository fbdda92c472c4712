"""Adapts a request with tools to its provider. Other requests are too rarely repeated to cache.

Prompt caching is used with Nova, GPT and Claude. Claude is also cached on Databricks and behind an
OpenAI-compatible gateway, with `api: auto` or `chat`.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass
from functools import partial
from typing import Any

from langchain.agents.middleware import AgentMiddleware, ModelRequest, ModelResponse
from langchain_core.tools import BaseTool

from interlock.agent.llm.failures import Failure, classify_provider_error
from interlock.agent.llm.messages import add_prompt_cache_markers
from interlock.agent.llm.model_calls import ModelCalls
from interlock.agent.llm.refused_defaults import note_refused_default
from interlock.agent.llm.schemas import Schema, to_gemini_schema, to_ollama_schema
from interlock.agent.llm.streaming import ModelHandler

_GEMINI_CLASS = "ChatGoogleGenerativeAI"
_SCHEMA_CONVERTER_BY_CLASS = {_GEMINI_CLASS: to_gemini_schema, "ChatOllama": to_ollama_schema}
_NO_TOOL_CHOICE_BY_CLASS: dict[str, object] = {
    "ChatAnthropic": {"type": "none"},
    "ChatOpenAI": "none",
    "AzureChatOpenAI": "none",
    "GatewayChat": "none",
    _GEMINI_CLASS: "none",
}
"""How each class forbids tool calls. Bedrock and Ollama have no such choice."""


@dataclass(eq=False)
class ProviderOptions(AgentMiddleware):
    """Adds what a provider needs in a request with tools."""

    calls: ModelCalls

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        """Send the request with cache markers and its tool choice. If that is rejected, try once without them."""
        if not request.tools:
            return handler(request)
        name = self.calls.fallbacks.name
        plain_request = _translate_tools(request.override(tool_choice=None))
        full_request = self._add_optional_fields(plain_request, request.tool_choice)
        if name in self.calls.plain_models or full_request is plain_request:
            return handler(plain_request)
        try:
            return handler(full_request)
        except Exception as error:
            if classify_provider_error(error) is not Failure.REJECTED or note_refused_default(
                request.model, error
            ):
                raise
            _, provider_reason = self.calls.describe_call_failure(error)
        response = handler(plain_request)
        self.calls.plain_models.add(name)
        self.calls.fallbacks.limits.append(
            f"{name} rejected a request, and answered without cache markers or a tool choice ({provider_reason})"
        )
        return response

    def _add_optional_fields(self, request: ModelRequest, tool_choice: object) -> ModelRequest:
        name = self.calls.fallbacks.name
        model_settings = self.calls.context.limits.get_model_settings(name)
        if model_settings.cache:
            request = add_prompt_cache_markers(
                request, model_settings.base_model or f"{name} {model_settings.name}"
            )
        if tool_choice == "none":
            tool_choice = _NO_TOOL_CHOICE_BY_CLASS.get(type(request.model).__name__)
        return request.override(tool_choice=tool_choice) if tool_choice else request


def _translate_tools(request: ModelRequest) -> ModelRequest:
    model = request.model
    class_name = type(model).__name__
    if getattr(model, "use_responses_api", False):
        # This API makes schemas strict by default, and a strict schema requires every argument.
        request = request.override(model_settings={**request.model_settings, "strict": False})
    if class_name == "ChatAnthropic" and "eager_arguments" in (model.metadata or {}):
        request = _update_tools(request, _build_eager_fields)
    if convert_schema := _SCHEMA_CONVERTER_BY_CLASS.get(class_name):
        request = _update_tools(request, partial(_build_schema_fields, convert_schema))
    return request


def _update_tools(request: ModelRequest, build_fields: Callable[[BaseTool], dict[str, Any]]) -> ModelRequest:
    tools = [
        tool.model_copy(update=build_fields(tool)) if isinstance(tool, BaseTool) else tool
        for tool in request.tools
    ]
    return request.override(tools=tools)


def _build_eager_fields(tool: BaseTool) -> dict[str, Any]:
    return {"extras": {**(tool.extras or {}), "eager_input_streaming": True}}


def _build_schema_fields(convert_schema: Callable[[Schema], Schema], tool: BaseTool) -> dict[str, Any]:
    return {"args_schema": convert_schema(tool.args_schema)} if isinstance(tool.args_schema, dict) else {}
