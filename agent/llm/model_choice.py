"""Lists the language models of a question, without importing LangChain."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from typing import TYPE_CHECKING, Protocol

from interlock.agent.access.interfaces import HasPolicy, HasSettings, HasStore
from interlock.agent.llm.access import require_trusted_address
from interlock.agent.llm.model_calls import FallbackModel, ModelCallContext
from interlock.agent.llm.models import open_chat_model, validate_model_configuration
from interlock.agent.spend import Spend
from interlock.core.identity import Principal
from interlock.core.policy.egress import Origins

if TYPE_CHECKING:
    from langchain.agents.middleware import AgentMiddleware
    from langchain_core.language_models import BaseChatModel

INJECTED_MODEL_NAME = "given"
"""The name used for a model that the caller supplies instead of a configured one."""


class ModelServices(HasSettings, HasStore, HasPolicy, Protocol):
    """What choosing and calling a language model needs."""

    @property
    def middleware(self) -> Sequence[AgentMiddleware]: ...
    @property
    def model(self) -> Callable[[], BaseChatModel] | None: ...


def list_configured_models(runtime: ModelServices, primary_name: str) -> list[FallbackModel]:
    """Return the primary language model, and then the configured fallbacks.

    Raises BadInput if the primary model cannot be used. The message names the missing piece.
    """
    limits = runtime.limits
    if runtime.model:
        return [FallbackModel(INJECTED_MODEL_NAME, runtime.model)]
    validate_model_configuration(primary_name, limits, runtime.environment)
    names = [primary_name, *limits.fallbacks]
    if primary_name != limits.model:
        names = list(dict.fromkeys(names))
    return [build_fallback_model(name, runtime) for name in names]


def build_fallback_model(name: str, runtime: ModelServices) -> FallbackModel:
    """Describe a configured model, which is opened when it is asked."""
    require_trusted_address(name, runtime.settings.withheld)
    limits = runtime.limits
    return FallbackModel(
        name, lambda: open_chat_model(name, limits, runtime.environment), limits.prices.get(name)
    )


def build_call_context(
    runtime: ModelServices,
    principal: Principal,
    conversation: str,
    spend: Spend,
    get_origins: Callable[[], Origins],
) -> ModelCallContext:
    return ModelCallContext(
        audit=runtime.audit,
        policy=runtime.policy,
        principal=principal,
        conversation=conversation,
        spend=spend,
        redact=runtime.redactor.clean_text,
        origins=get_origins,
        budgets=runtime.budgets,
        limits=runtime.limits,
        middleware=runtime.middleware,
    )
