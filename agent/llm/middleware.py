"""The LangChain middleware around every model call: the investigation, the check, the repair and `doctor`."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from langchain.agents import create_agent
from langchain.agents.middleware import AgentMiddleware, ModelRequest, ModelResponse
from langchain_core.messages import AIMessage, AnyMessage
from langchain_core.runnables.config import var_child_runnable_config
from langchain_core.tools import BaseTool

from interlock.agent.llm.audited_call import PolicyAndAudit
from interlock.agent.llm.context_fitting import ContextFitting
from interlock.agent.llm.corrections import Correction
from interlock.agent.llm.failures import classify_provider_error, parse_retry_delay
from interlock.agent.llm.model_calls import ModelCalls
from interlock.agent.llm.provider_options import ProviderOptions
from interlock.agent.llm.refused_defaults import note_refused_default
from interlock.agent.llm.streaming import ModelHandler
from interlock.agent.llm.tool_list import ToolLookup
from interlock.agent.llm.waiting import (
    RetrySchedule,
    open_shared_quota,
    wait_for_older_questions,
    wait_for_retry,
)
from interlock.core.cancellation import Stopped
from interlock.core.context_variables import set_for_block
from interlock.core.errors import InterlockError


def build_call_middleware(calls: ModelCalls) -> list[AgentMiddleware]:
    """Return the middleware for calls of the current model, outermost first."""
    outer_middleware = [Retry(calls), ContextFitting(calls), Correction(calls), *calls.context.middleware]
    return [*outer_middleware, ProviderOptions(calls), PolicyAndAudit(calls)]


def ask_current_model(
    calls: ModelCalls,
    system_prompt: str,
    messages: Sequence[AnyMessage],
    tools: Sequence[BaseTool] = (),
    *,
    outer_middleware: Sequence[AgentMiddleware] = (),
) -> AIMessage:
    """Make one call of the current model. The tools are offered, but never run."""
    tool_middleware = [ToolLookup(tools)] if tools else []
    middleware = [*tool_middleware, *outer_middleware, *build_call_middleware(calls)]
    agent = create_agent(
        calls.open_current_model(), tools, system_prompt=system_prompt, middleware=middleware
    )
    # Inside a tool, the call would become a part of the outer graph, and its interrupt would be an error.
    with set_for_block(var_child_runnable_config, None):
        reply: AIMessage = agent.invoke({"messages": [*messages]}, interrupt_after=["model"])["messages"][-1]
    return reply


@dataclass(eq=False)
class Fallback(AgentMiddleware):
    """Moves to the next model when one fails. Unlike LangChain's fallback, it stays there for later calls."""

    calls: ModelCalls

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        """Return the first response. Raises NoModelAnswered if every model fails."""
        if self.calls.context.spend.find_final_call_reason(self.calls.slowest_call_seconds):
            request = request.override(tool_choice="none")  # the closing call of the investigation
        return self.calls.try_models_in_order(lambda: handler(request), request.runtime.stream_writer)


@dataclass(eq=False)
class Retry(AgentMiddleware):
    """Retries a transient failure. Unlike LangChain's retry, it obeys `Retry-After` and the deadline."""

    calls: ModelCalls

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        """Call the current model until it answers, or until the retries or the time are used up."""
        calls = self.calls
        name = calls.fallbacks.name
        quota = open_shared_quota(name)
        schedule = RetrySchedule(calls.context.limits.retries, calls.outlasts_throttling, quota)
        while True:
            if calls.outlasts_throttling:
                get_remaining_seconds = calls.context.spend.get_remaining_model_seconds
                wait_for_older_questions(get_remaining_seconds, name, request.runtime.stream_writer)
            model = calls.open_current_model()
            try:
                response = handler(request.override(model=model))
            except InterlockError, Stopped:
                raise
            except Exception as error:
                if note_refused_default(model, error):
                    del calls.opened_models[name]
                    continue
                failure = classify_provider_error(error)
                wait_seconds = schedule.plan_next_wait(failure, parse_retry_delay(error))
                if wait_seconds is None or wait_seconds >= calls.max_wait_seconds:
                    raise
            else:
                if quota:
                    quota.record_success()
                return response
            schedule.claim_provider(failure, wait_seconds)
            wait_for_retry(wait_seconds, name, failure, request.runtime.stream_writer)
