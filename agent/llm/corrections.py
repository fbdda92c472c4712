"""Asks a model again after a reply that cannot be used: a cut or malformed tool call, or a forbidden one.

The unusable reply is dropped, and none of its calls runs. Each attempt counts as a model call.
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from langchain.agents.middleware import AgentMiddleware, ModelRequest, ModelResponse
from langchain_core.messages import AIMessage, AnyMessage, HumanMessage

from interlock.agent.llm.failures import Failure, classify_provider_error
from interlock.agent.llm.model_calls import ModelCalls
from interlock.agent.llm.streaming import ModelHandler
from interlock.core.messaging.events import StatusEvent

MAX_CORRECTIONS = 2
CORRECTION_PROMPTS = {
    Failure.CUT: (
        "Your last reply reached the output limit and was dropped; none of its calls ran. Think less and write "
        "less. In a draft, send only the lines that change; if that is too much, draft a part and say what remains."
    ),
    Failure.MALFORMED: (
        "Your last tool call was malformed and did not run. Send it again, with arguments that follow the "
        "tool's schema. If it was long, make it smaller."
    ),
}
TEXT_ONLY_PROMPT = (
    "Your last reply called a tool, which did not run. Write your answer now, without any call."
)
_CORRECTION_KEY = "interlock_correction"
"""The key in a reply's metadata for the correction that preceded it."""


@dataclass(eq=False)
class Correction(AgentMiddleware):
    """Tells the model what was wrong with its reply, while the budget allows another call."""

    calls: ModelCalls

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        """Return the first usable response."""
        request = request.override(messages=list(_restore_corrections(request.messages)))
        if not request.tools:
            return handler(request)
        if request.tool_choice == "none":
            return self._request_text(request, handler)
        return self._request_whole_reply(request, handler)

    def _request_whole_reply(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        correction = ""
        remaining_corrections = MAX_CORRECTIONS
        while True:
            try:
                return _call_with_correction(request, handler, correction)
            except Exception as error:
                failure = classify_provider_error(error)
                if failure not in CORRECTION_PROMPTS or not remaining_corrections or not self._has_budget():
                    raise
            remaining_corrections -= 1
            correction = CORRECTION_PROMPTS[failure]
            status = f"asking {self.calls.fallbacks.name} again: {failure.reason}"
            request.runtime.stream_writer(StatusEvent(text=status))

    def _request_text(self, request: ModelRequest, handler: ModelHandler) -> ModelResponse:
        """Ask in words first. Claude bills all messages anew for another tool choice, and some servers have none."""
        response = self._request_whole_reply(request.override(tool_choice=None), handler)
        reply = response.result[0]
        has_calls = isinstance(reply, AIMessage) and bool(reply.tool_calls or reply.invalid_tool_calls)
        if has_calls and self._has_budget():
            return _call_with_correction(request, handler, TEXT_ONLY_PROMPT)
        return response

    def _has_budget(self) -> bool:
        return not self.calls.context.spend.find_exhaustion_reason()


def _call_with_correction(request: ModelRequest, handler: ModelHandler, correction: str) -> ModelResponse:
    if not correction:
        return handler(request)
    response = handler(request.override(messages=[*request.messages, HumanMessage(correction)]))
    response.result[0].response_metadata[_CORRECTION_KEY] = correction
    return response


def _restore_corrections(messages: Sequence[AnyMessage]) -> Iterator[AnyMessage]:
    """Put each correction back before its reply. Signed thinking and the cache need an unchanged history."""
    for message in messages:
        if correction := message.response_metadata.get(_CORRECTION_KEY):
            yield HumanMessage(correction)
        yield message
