"""Tests a language model for `interlock doctor` and `/model` with one tool call and its result.

The test goes through the policy and is written to the audit log. It uses no cluster data.
"""

from __future__ import annotations

import secrets
from collections.abc import Callable
from typing import TYPE_CHECKING

from langchain_core.messages import AnyMessage, HumanMessage, ToolMessage
from langchain_core.tools import StructuredTool

from interlock.agent.health import Health
from interlock.agent.llm.access import require_trusted_address
from interlock.agent.llm.failures import classify_provider_error
from interlock.agent.llm.middleware import Fallback, ask_current_model
from interlock.agent.llm.model_calls import (
    FallbackModel,
    ModelCallContext,
    ModelCalls,
    ModelFallbacks,
    extract_answer_text,
)
from interlock.agent.llm.models import open_chat_model
from interlock.agent.spend import Spend, Usage
from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.policy.egress import Origins

if TYPE_CHECKING:
    from interlock.agent.access.source_contract.source import SourceServices

TOOL = "read_test_word"
_TEST_TOOL_SCHEMA = {"type": "object", "properties": {"reason": {"type": "string"}}}
_TOOL_CALLING_HINT = (
    "use a model that can call tools, and switch tool calling on in its server; "
    "its chat template must show earlier tool calls and their results"
)
_CACHING_HINT = (
    "long investigations cost more and end early without a cache; "
    "behind a gateway, set `base_model`, and let the gateway pass on cache markers and usage"
)
_CLOSING_REASON = "The test is over."
_FILLER = "".join(f"\nLine {number} only makes this prompt long enough for a cache." for number in range(400))
"""About 5,000 tokens. Providers cache no prompt below 1,024 to 4,096 tokens."""


def check_model_health(
    runtime: SourceServices,
    model_name: str,
    *,
    conversation: str = "doctor",
    origins: Callable[[], Origins] = Origins,
    is_long: bool = False,
) -> Health:
    """Ask a model to call a test tool and repeat the tool's result, and return the outcome as a health
    finding. The policy must allow the model to receive data of `origins`.

    With `is_long`, the test ends like a long investigation: it needs the provider's cache, and a closing call.
    """
    limits = runtime.limits
    model = FallbackModel(
        model_name,
        lambda: open_chat_model(model_name, limits, runtime.environment),
        limits.prices.get(model_name),
    )
    context = ModelCallContext(
        runtime.audit,
        runtime.policy,
        runtime.principal,
        conversation,
        Spend(limits),
        runtime.redactor.clean_text,
        origins,
        runtime.budgets,
        limits,
    )
    model_calls = ModelCalls(ModelFallbacks([model]), context, is_probe=True)
    try:
        require_trusted_address(model_name, runtime.settings.withheld)
        problem = _run_tool_calling_test(model_calls, is_long=is_long)
    except PolicyDenied as error:
        return Health(
            "model",
            "warn",
            f"{model_name} was not asked: {model_calls.describe_call_failure(error)[0]}",
            error.hint or "",
        )
    except InterlockError as error:
        return Health(
            "model", "fail", f"{model_name}: {model_calls.describe_call_failure(error)[0]}", error.hint or ""
        )
    except (
        Exception
    ) as error:  # Each provider raises its own exception types, which have no common base class.
        reason, detail = model_calls.describe_call_failure(error)
        return Health(
            "model",
            "fail",
            f"{model_name}: {reason}" + (f" ({detail})" if detail else ""),
            classify_provider_error(error).hint,
        )
    if problem:
        return Health("model", "fail", f"{model_name} {problem}", _TOOL_CALLING_HINT)
    if is_long:
        return _describe_caching(model_name, context.spend.get_usage())
    return Health(
        "model",
        "ok",
        f"{model_name} called a tool and read its result; a call took {model_calls.slowest_call_seconds:.1f} s",
    )


def _describe_caching(model_name: str, usage: Usage) -> Health:
    detail = f"{model_name} answered a closing call"
    if not usage.cached_input_tokens:
        return Health("model", "warn", f"{detail}, but reported no cached tokens", _CACHING_HINT)
    return Health("model", "ok", f"{detail}, and read {usage.cached_input_tokens:,} tokens from its cache")


def _run_tool_calling_test(calls: ModelCalls, *, is_long: bool) -> str:
    """Run the tool-calling test and return a description of the model's mistake, or an empty string if the
    model passed.
    """
    test_word = f"word-{secrets.randbelow(9_000) + 1_000}"
    tools = [
        StructuredTool(
            name=TOOL,
            description="Returns the test word.",
            args_schema=_TEST_TOOL_SCHEMA,
            func=lambda: test_word,
        )
    ]
    system_prompt = "This is a test of the connection."
    if is_long:
        system_prompt += _FILLER
    messages: list[AnyMessage] = [
        HumanMessage(f"Call the tool {TOOL} once, then answer with the word that it returns."),
    ]
    first_reply = ask_current_model(calls, system_prompt, messages, tools)
    if not first_reply.tool_calls:
        return "answers, but did not call the tool that it was asked to call"
    messages += [
        first_reply,
        *(ToolMessage(test_word, name=TOOL, tool_call_id=call["id"]) for call in first_reply.tool_calls),
    ]
    outer_middleware = []
    if is_long:
        calls.context.spend.set_stop_reason(_CLOSING_REASON)
        messages.append(HumanMessage(f"{_CLOSING_REASON} Call no tool. Answer with the word."))
        outer_middleware = [Fallback(calls)]
    second_reply = ask_current_model(calls, system_prompt, messages, tools, outer_middleware=outer_middleware)
    return (
        ""
        if test_word in extract_answer_text(second_reply)
        else "called the tool, but did not repeat its result"
    )
