"""Holds the state that the model calls of one question share: the models, their failures and the limits."""

from __future__ import annotations

import re
from collections.abc import Callable, Sequence
from dataclasses import dataclass, field
from typing import TYPE_CHECKING

from interlock.agent.settings import AgentSettings, Price
from interlock.agent.spend import Spend
from interlock.core.audit import AuditLog
from interlock.core.cancellation import Stopped
from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.identity import Principal
from interlock.core.messaging.events import Event, StatusEvent
from interlock.core.policy import Policy
from interlock.core.policy.budgets import Budgets
from interlock.core.policy.egress import Origins

if TYPE_CHECKING:
    from langchain.agents.middleware import AgentMiddleware
    from langchain_core.language_models import BaseChatModel
    from langchain_core.messages import AIMessage

MAX_ERROR_DETAIL_LENGTH = 400
_REASONING_PATTERN = re.compile(
    r"\A(?:\s*<think>.*?(?:</think>|\Z)|.*?\n</think>$)\s*", re.DOTALL | re.MULTILINE
)
"""Matches the reasoning at the start of a reply.

Some chat templates write the opening tag themselves, so only the closing tag arrives.
"""


class NoModelAnswered(Exception):
    """None of the configured models answered."""


@dataclass(frozen=True)
class FallbackModel:
    """One model in the fallback order: its name, a function that opens it, and its price."""

    name: str
    open: Callable[[], BaseChatModel]
    price: Price | None = None

    @property
    def provider(self) -> str:
        """The provider name that policies use, such as `anthropic` for `anthropic:model`."""
        return self.name.partition(":")[0]


@dataclass
class ModelFallbacks:
    """The models of one question in fallback order, the index of the current model, and the failures so far.

    `limits` are limitations of the answer, and include the providers' own error text. `notices` report the
    same failures briefly, and quote only the reason for a refusal.
    """

    models: Sequence[FallbackModel]
    at: int = 0
    limits: list[str] = field(default_factory=list)
    notices: list[str] = field(default_factory=list)
    last_failure: str = field(default="", init=False)
    """The newest notice without the provider's words. Those can quote evidence, so only an answer shows them."""
    quotes_provider: bool = field(default=False, init=False)

    @property
    def name(self) -> str:
        """The name of the current model."""
        return self.models[self.at].name


@dataclass(frozen=True)
class ModelCallContext:
    """The policy, budgets, limits and audit log that apply to the model calls of one question."""

    audit: AuditLog
    policy: Policy
    principal: Principal
    conversation: str
    spend: Spend
    redact: Callable[[str], str]
    origins: Callable[[], Origins]
    budgets: Budgets
    limits: AgentSettings
    middleware: Sequence[AgentMiddleware] = ()


@dataclass(frozen=True)
class ContextFit:
    """How the requests to one model are reduced, after it has refused one."""

    max_evidence_chars: int | None = None
    returns_reasoning: bool = True


@dataclass
class ModelCalls:
    """The state of the model calls of one question."""

    fallbacks: ModelFallbacks
    context: ModelCallContext
    slowest_call_seconds: float = 0.0
    fallback_seconds: float = 0.0
    """The end of the question's time, which a silent or failing model must leave to the next one."""
    is_probe: bool = False
    """A probe reports a rate limit, and does not wait for its end."""
    opened_models: dict[str, BaseChatModel] = field(default_factory=dict)
    fit_by_model: dict[str, ContextFit] = field(default_factory=dict)
    plain_models: set[str] = field(default_factory=set)
    """The models that answered only without cache markers and a tool choice."""

    @property
    def max_wait_seconds(self) -> float:
        """How long the current model may take to start its reply."""
        remaining_seconds = self.context.spend.get_remaining_model_seconds() - self.fallback_seconds
        return min(self.context.limits.call_timeout, remaining_seconds)

    @property
    def outlasts_throttling(self) -> bool:
        """Whether to wait out a rate limit or an overload: no other model is left, and `retries` is not set."""
        is_last_model = self.fallbacks.at + 1 == len(self.fallbacks.models)
        return is_last_model and not self.is_probe and "retries" not in self.context.limits.model_fields_set

    def open_current_model(self) -> BaseChatModel:
        """Return the current model, which is opened on first use."""
        if self.fallbacks.name not in self.opened_models:
            self.opened_models[self.fallbacks.name] = self.fallbacks.models[self.fallbacks.at].open()
        return self.opened_models[self.fallbacks.name]

    def try_models_in_order[ResultT](
        self, attempt: Callable[[], ResultT], emit: Callable[[Event], None]
    ) -> ResultT:
        """Run `attempt`, and move to the next model each time it fails. Raises NoModelAnswered after the last."""
        fallbacks = self.fallbacks
        while True:
            has_next = fallbacks.at + 1 < len(fallbacks.models)
            if has_next:
                self.fallback_seconds = self.context.spend.get_remaining_model_seconds() / 2
            try:
                return attempt()
            except Stopped:
                raise
            except Exception as error:  # provider exceptions have no common base class
                self._report_model_failure(error)
                if not has_next:
                    raise NoModelAnswered from error
                fallbacks.at += 1
                emit(StatusEvent(text=f"{fallbacks.last_failure}; asking {fallbacks.name}"))
            finally:
                self.fallback_seconds = 0.0

    def _report_model_failure(self, error: Exception) -> None:
        from interlock.agent.llm.failures import classify_provider_error, extract_refusal_reason

        reason, detail = self.describe_call_failure(error)
        notice = f"the model {self.fallbacks.name} was not asked: {reason}"
        if not isinstance(error, InterlockError):
            hint = classify_provider_error(error).hint
            notice = f"the model {self.fallbacks.name} did not answer: {reason}; {hint}"
        self.fallbacks.last_failure = notice
        self.fallbacks.limits.append(f"{notice} ({detail})" if detail else notice)
        if refusal := " ".join(self.context.redact(extract_refusal_reason(error)).split()):
            self.fallbacks.quotes_provider = True
            notice += f". The provider said: “{refusal[:MAX_ERROR_DETAIL_LENGTH]}”"
        self.fallbacks.notices.append(notice)

    def describe_call_failure(self, error: Exception) -> tuple[str, str]:
        """Return Interlock's reason for a failed call, and a detail: the provider's error text or a hint.

        Neither contains secrets. The detail is empty for a policy denial.
        """
        from interlock.agent.llm.failures import ModelFailed, classify_provider_error, extract_http_status

        redact = self.context.redact
        if isinstance(error, InterlockError):
            return redact(error.message), "" if isinstance(error, PolicyDenied) else redact(error.hint or "")
        status = extract_http_status(error)
        reason = classify_provider_error(error).reason + (f", HTTP {status}" if status >= 400 else "")
        exception_prefix = "" if isinstance(error, ModelFailed) else f"{type(error).__name__}: "
        # Redact before truncating, because the redactor would not recognize half of a key.
        return reason, " ".join(redact(f"{exception_prefix}{error}").split())[:MAX_ERROR_DETAIL_LENGTH]


def strip_model_reasoning(text: str) -> str:
    """Return a model's text without the reasoning that open models write before their answer."""
    return _REASONING_PATTERN.sub("", text)


def extract_answer_text(message: AIMessage) -> str:
    """Return the final text of a message, without the model's reasoning and its remarks on the way."""
    blocks = [block for block in message.content if isinstance(block, dict)]
    final_texts = [block.get("text", "") for block in blocks if block.get("phase") == "final_answer"]
    return strip_model_reasoning("\n\n".join(final_texts) or str(message.text)).strip()


def extract_progress_note(message: AIMessage, *, thinks_aloud: bool) -> str:
    """Return a message's last note for the waiting asker. With `thinks_aloud`, thinking that has text is one."""
    notes = [""]
    for block in message.content_blocks if thinks_aloud else message.content:
        if isinstance(block, dict) and block.get("phase") == "commentary":
            notes.append(str(block.get("text", "")))
        elif isinstance(block, dict) and thinks_aloud:
            notes.append(str(block.get("reasoning", "")))
    return next(filter(None, map(str.strip, reversed(notes))), "")
