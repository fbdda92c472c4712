"""The innermost middleware of every model call: checks policy and budget, and writes the audit record.

Threat: data is sent to a provider that may not see it, or is sent without a trace. Mechanism: before each
attempt, the policy is checked for every cluster and source whose data the messages may contain. The audit log
gets the provider, the model, and the sizes and SHA-256 digests of request and response, but not their text.
"""

from __future__ import annotations

import hashlib
import json
import re
from collections.abc import Sequence
from dataclasses import dataclass

from langchain.agents.middleware import AgentMiddleware, ModelRequest
from langchain_core.messages import AIMessage, BaseMessage
from langchain_core.tools import BaseTool

from interlock.agent.llm.daily_budget import reserve_model_cost
from interlock.agent.llm.failures import (
    Failure,
    ModelFailed,
    has_broken_off,
    has_malformed_call,
    is_output_truncated,
    raise_if_filtered_or_refused,
)
from interlock.agent.llm.model_calls import FallbackModel, ModelCalls, extract_answer_text
from interlock.agent.llm.streaming import ModelHandler, stream_model_reply
from interlock.agent.llm.text_calls import convert_text_to_tool_calls
from interlock.agent.llm.tool_list import list_callable_names
from interlock.core.cancellation import poll_for_stop
from interlock.core.clock import SystemClock
from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.policy import authorize as ruled
from interlock.core.policy import check, refusal
from interlock.core.policy.egress import iter_egress_authz_requests

_CACHE_WRITE_PATTERN = re.compile(r"cache_creation|ephemeral_")
_TOKENS_PER_PICTURE = 1_600
BYTES_PER_TOKEN = 4
"""An estimate for English text.

It is used when a provider reports no token usage, and the answer then says `estimated`.
"""


@dataclass(eq=False)
class PolicyAndAudit(AgentMiddleware):
    """Lets one attempt through to the provider."""

    calls: ModelCalls

    def wrap_model_call(self, request: ModelRequest, handler: ModelHandler) -> AIMessage:
        """Call the model if policy and budget allow it, and audit the attempt whatever its outcome."""
        poll_for_stop()
        context = self.calls.context
        fallback_model = self.calls.fallbacks.models[self.calls.fallbacks.at]
        request_bytes = _serialize_messages_canonically(
            [*filter(None, [request.system_message]), *request.messages]
        )
        tools = [tool for tool in request.tools if isinstance(tool, BaseTool)]
        tools_size = sum(len(tool.description) + len(json.dumps(tool.args, default=str)) for tool in tools)
        message: AIMessage | None = None
        billed_size = _estimate_billed_size(request.messages, len(request_bytes))
        tokens = (billed_size // BYTES_PER_TOKEN, 0)
        outcome = "answered"
        cost_usd: float | None = None
        input_price = fallback_model.price.input if fallback_model.price else 0
        expected_usd = (billed_size + tools_size) / BYTES_PER_TOKEN * input_price / 1_000_000
        today = SystemClock().now().date()
        try:
            if request.model is not self.calls.open_current_model():
                raise InterlockError("a middleware replaced the model", hint="use agent.fallbacks")
            self._enforce_egress_policy(fallback_model)
            with (
                context.budgets.reserve_model_tokens(context.principal, tokens[0]) as report_usage,
                reserve_model_cost(
                    context.audit.store, context.limits, context.principal, today, expected_usd
                ) as report_cost,
            ):
                message = stream_model_reply(self.calls, request, handler)
                tokens, cost_usd = self._record_token_usage(fallback_model, message, billed_size + tools_size)
                report_usage(sum(tokens))
                report_cost(cost_usd or 0)
            text = extract_answer_text(_require_usable_response(message))
            return convert_text_to_tool_calls(message, text, list_callable_names(tools))
        except BaseException as error:
            # The audit log has always used the outcome "Refused" for a policy denial.
            outcome = "Refused" if isinstance(error, PolicyDenied) else type(error).__name__
            raise
        finally:
            self._write_model_call_to_audit_log(
                fallback_model, request_bytes, message, tokens, outcome, cost_usd=cost_usd
            )

    def _record_token_usage(
        self, fallback_model: FallbackModel, message: AIMessage, bytes_out: int
    ) -> tuple[tuple[int, int], float | None]:
        """Add the tokens of a call to the question's spend. Return the input and output token counts, and the cost."""
        usage, spend = message.usage_metadata, self.calls.context.spend
        if not usage or not usage["input_tokens"] + usage["output_tokens"]:
            tokens = (
                bytes_out // BYTES_PER_TOKEN,
                len(_serialize_messages_canonically([message])) // BYTES_PER_TOKEN,
            )
            cost_usd = spend.record_model_call(*tokens, fallback_model.price, estimated=True)
            return tokens, cost_usd
        tokens = (usage["input_tokens"], usage["output_tokens"])
        details = usage.get("input_token_details", {})  # A tier is a prefix, as in `priority_cache_read`.
        counts = [(kind, count) for kind, count in details.items() if isinstance(count, int)]
        name = fallback_model.name
        base_model = self.calls.context.limits.get_model_settings(name).base_model
        model_id = base_model or f"{name} {message.response_metadata.get('model_name')}"
        cost_usd = spend.record_model_call(
            *tokens,
            fallback_model.price and fallback_model.price.fill_cache_prices(model_id),
            cache_read_tokens=sum(count for kind, count in counts if kind.endswith("cache_read")),
            cache_write_tokens=sum(count for kind, count in counts if _CACHE_WRITE_PATTERN.search(kind)),
        )
        return tokens, cost_usd

    def _enforce_egress_policy(self, fallback_model: FallbackModel) -> None:
        """Check that the policy allows all data in the messages to be sent to this provider.

        Raises PolicyDenied, which names the cluster or source and the rule.
        """
        context = self.calls.context
        for request in iter_egress_authz_requests(fallback_model.provider, "model", context.origins()):
            decision = ruled(context.policy, context.principal, request)
            if not decision.allowed:
                audit_fields = refusal(context.principal, request, decision)
                context.audit.note("policy.refused", {"conversation": context.conversation, **audit_fields})
            check(decision, context.principal, request)

    def _write_model_call_to_audit_log(
        self,
        fallback_model: FallbackModel,
        request_bytes: bytes,
        message: AIMessage | None,
        tokens: tuple[int, int],
        outcome: str,
        cost_usd: float | None,
    ) -> None:
        response_bytes = _serialize_messages_canonically([message]) if message else b""
        # Reads continue if the audit log cannot be written. The tool results already report that in the
        # answer's limits.
        self.calls.context.audit.note(
            "model.call",
            {
                "principal": self.calls.context.principal.id,
                "conversation": self.calls.context.conversation,
                "provider": fallback_model.provider,
                "model": fallback_model.name.partition(":")[2] or fallback_model.provider,
                "outcome": outcome,
                "bytes_out": len(request_bytes),
                "sha256_out": hashlib.sha256(request_bytes).hexdigest(),
                "bytes_in": len(response_bytes),
                "sha256_in": hashlib.sha256(response_bytes).hexdigest(),
                "tokens_in": tokens[0],
                "tokens_out": tokens[1],
                **({} if cost_usd is None else {"cost_microusd": round(cost_usd * 1_000_000)}),
            },
        )


def _estimate_billed_size(messages: Sequence[BaseMessage], size: int) -> int:
    """Correct a request's size for its pictures, whose tokens do not depend on their bytes."""
    for message in messages:
        for block in message.content if isinstance(message.content, list) else []:
            if isinstance(block, dict) and block.get("type") == "image":
                size += _TOKENS_PER_PICTURE * BYTES_PER_TOKEN - len(block.get("base64", ""))
    return size


def _require_usable_response(message: AIMessage) -> AIMessage:
    raise_if_filtered_or_refused(message)
    if has_broken_off(message):
        raise ModelFailed(Failure.BROKEN)
    if has_malformed_call(message):
        raise ModelFailed(Failure.MALFORMED)
    tool_calls = message.tool_calls or message.invalid_tool_calls
    if is_output_truncated(message) and (tool_calls or not extract_answer_text(message)):
        # LangChain completes truncated JSON, so a truncated call would run with arguments that the model did
        # not intend.
        raise ModelFailed(Failure.CUT)
    if not tool_calls and not extract_answer_text(message):
        raise ModelFailed(Failure.EMPTY)
    return message


def _serialize_messages_canonically(messages: Sequence[BaseMessage]) -> bytes:
    message_documents = [
        {
            "role": message.type,
            "content": message.content,
            "calls": [
                {"name": call["name"], "args": call["args"]} for call in getattr(message, "tool_calls", [])
            ],
        }
        for message in messages
    ]
    return json.dumps(
        message_documents, sort_keys=True, ensure_ascii=False, separators=(",", ":"), default=str
    ).encode("utf-8", "replace")
