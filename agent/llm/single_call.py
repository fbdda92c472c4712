"""Makes one model call without tools before a turn, under the policy, budget and audit of every other call."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass

from interlock.agent.llm import model_calls
from interlock.agent.llm.model_calls import FallbackModel
from interlock.agent.llm.model_choice import ModelServices, build_call_context
from interlock.agent.spend import Spend
from interlock.core.errors import BadInput
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins


@dataclass(frozen=True)
class SingleCall:
    """`origins` are the clusters and sources whose data the message may hold."""

    runtime: ModelServices
    principal: Principal
    conversation: str
    spend: Spend
    origins: Origins

    def ask_models(
        self, models: Sequence[FallbackModel], system_prompt: str, content: str | list[dict[str, str]]
    ) -> str:
        """Return the text of the first model that answers. Raises BadInput if none does."""
        from langchain_core.messages import HumanMessage

        from interlock.agent.llm.middleware import ask_current_model

        context = build_call_context(
            self.runtime, self.principal, self.conversation, self.spend, lambda: self.origins
        )
        calls = model_calls.ModelCalls(model_calls.ModelFallbacks(models), context)
        message = HumanMessage(content if isinstance(content, str) else [*content])
        try:
            reply = calls.try_models_in_order(
                lambda: ask_current_model(calls, system_prompt, [message]), lambda _: None
            )
        except model_calls.NoModelAnswered:
            raise BadInput(calls.fallbacks.last_failure) from None
        return model_calls.extract_answer_text(reply)
