"""The only place that changes what a model has already been sent in a question. All else only appends.

The history changes for a fallback model, a full context, or a refused signature. Each time, the reasoning that
the change invalidates is removed from the start of the history and never put back, as Anthropic documents
under "Preserved thinking". Later requests append to the changed history.
"""

from __future__ import annotations

from dataclasses import dataclass, field, replace

from langchain.agents.middleware import AgentMiddleware, ModelRequest, ModelResponse
from langchain_core.messages import AIMessage, AnyMessage
from langchain_core.tools import BaseTool

from interlock.agent.llm.access import PROVIDERS
from interlock.agent.llm.failures import Failure, classify_provider_error
from interlock.agent.llm.messages import (
    AUTHOR_KEY,
    MIN_EVIDENCE_CHARS,
    has_bound_thinking,
    measure_longest_evidence,
    remove_reasoning,
    trim_history_and_evidence,
)
from interlock.agent.llm.model_calls import ContextFit, ModelCalls
from interlock.agent.llm.refused_defaults import note_refused_default
from interlock.agent.llm.streaming import ModelHandler
from interlock.agent.llm.tool_list import shorten_tool_list

_FIT_KEY = "interlock_fit"
"""The key in a reply's metadata for the fit of its request."""


@dataclass(eq=False)
class ContextFitting(AgentMiddleware):
    """Fits the tools and the messages to the current model."""

    calls: ModelCalls
    _short_tool_lists: dict[tuple[int | None, tuple[str, ...]], list[BaseTool]] = field(
        default_factory=dict, init=False
    )

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        """Call the model with as much as it accepts. The answer's limits say what did not fit."""
        name = self.calls.fallbacks.name
        while True:
            fit = self.calls.fit_by_model.get(name, ContextFit())
            fitted_request, omissions = self._fit_request(request, fit)
            try:
                response = handler(fitted_request)
            except Exception as error:
                next_fit = self._choose_next_fit(fit, request, error)
                if next_fit == fit:
                    raise
                self.calls.fit_by_model[name] = next_fit
            else:
                response.result[0].response_metadata |= {AUTHOR_KEY: name, _FIT_KEY: repr(fit)}
                self._report_omissions(omissions)
                return response

    def _choose_next_fit(self, fit: ContextFit, request: ModelRequest, error: Exception) -> ContextFit:
        """Return a fit that may end the error, or `fit` if there is none."""
        failure = classify_provider_error(error)
        if failure is Failure.SIGNATURE:
            # Something outside this class changes the requests, such as a gateway, and will do so again.
            return replace(fit, returns_reasoning=False)
        if failure is not Failure.OVERFLOW or note_refused_default(request.model, error):
            return fit
        max_chars = fit.max_evidence_chars or measure_longest_evidence(request.messages)
        return replace(fit, max_evidence_chars=max(max_chars // 3, MIN_EVIDENCE_CHARS))

    def _choose_tool_limit(self) -> int | None:
        name = self.calls.fallbacks.name
        provider = PROVIDERS.get(name.partition(":")[0])
        provider_limit = provider.max_tools if provider else None
        return self.calls.context.limits.get_model_settings(name).max_tools or provider_limit

    def _shorten_tools(self, tools: list[BaseTool]) -> list[BaseTool]:
        """Every call of a run has the same tools, so their list is shortened once for each limit."""
        limit = self._choose_tool_limit()
        key = limit, tuple(tool.name for tool in tools)
        if key not in self._short_tool_lists:
            self._short_tool_lists[key] = shorten_tool_list(tools, limit)
        return self._short_tool_lists[key]

    def _fit_request(self, request: ModelRequest, fit: ContextFit) -> tuple[ModelRequest, list[str]]:
        """Return the request, and the names of what was shortened."""
        tools = self._shorten_tools([tool for tool in request.tools if isinstance(tool, BaseTool)])
        messages = [self._drop_invalid_reasoning(message, fit) for message in request.messages]
        omissions: list[str] = []
        if fit.max_evidence_chars:
            messages, omissions = trim_history_and_evidence(messages, fit.max_evidence_chars)
        return request.override(tools=[*tools], messages=messages), omissions

    def _drop_invalid_reasoning(self, message: AnyMessage, fit: ContextFit) -> AnyMessage:
        if not isinstance(message, AIMessage):
            return message
        metadata = message.response_metadata
        is_foreign = metadata.get(AUTHOR_KEY) != self.calls.fallbacks.name
        is_outdated = metadata.get(_FIT_KEY) != repr(fit) and has_bound_thinking(message)
        if is_foreign or is_outdated or not fit.returns_reasoning:
            return remove_reasoning(message)
        return message

    def _report_omissions(self, omissions: list[str]) -> None:
        fallbacks = self.calls.fallbacks
        for omission in omissions:
            limit = f"{fallbacks.name} did not read all of {omission}: its context was full"
            if limit not in fallbacks.limits:
                fallbacks.limits.append(limit)
