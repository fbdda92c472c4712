"""Lets the user's model investigate the demo with the real tools, for `interlock doctor --investigate`.

The model sees only the demo's data. Its calls count toward the user's daily budget and enter the user's audit log.
"""

from __future__ import annotations

from collections.abc import Generator, Iterator, Sequence
from typing import TYPE_CHECKING, Any

from interlock.agent.answers.answer import NO_MODEL_TEXT_NOTICE
from interlock.agent.answers.events import AnswerEvent, TurnEvent
from interlock.agent.changes.offers.fix_tool import FIX_TOOL_NAME
from interlock.agent.health import Health
from interlock.agent.spend import Usage
from interlock.core.messaging.events import ToolFinished
from interlock.surfaces.demo.model_access import dump_agent_section

if TYPE_CHECKING:
    from interlock.agent.runtime import Runtime
    from interlock.agent.settings import AgentSettings

CHECK_NAME = "investigation"
QUESTION = "Why are all payments in wisteria declined? Offer a fix."
FOLLOW_UP = "Read releases/wisteria/acquirer.yaml with iac_read. Which image tag does it set?"
MAX_MODEL_CALLS = 10
"""For each of the two questions."""


def build_trial_agent_section(limits: AgentSettings) -> dict[str, Any]:
    """Return the user's `agent` section for a short run. It has no fallbacks, which would hide a failure."""
    section = dump_agent_section(limits)
    return section | {"fallbacks": [], "max_model_calls": min(limits.max_model_calls, MAX_MODEL_CALLS)}


def investigate_demo(runtime: Runtime, demo_runtime: Runtime) -> list[Health]:
    """Ask the demo's question and a follow-up, and report each outcome, each failure, the time and the tokens.

    Raises PolicyDenied if the daily budget of `runtime` is used up.
    """
    with runtime.budgets.reserve_model_tokens(runtime.principal, 1) as report_usage:
        try:
            return list(_ask_both_questions(demo_runtime))
        finally:
            report_usage(_copy_model_call_records(runtime, demo_runtime))


def _ask_both_questions(demo_runtime: Runtime) -> Iterator[Health]:
    model_name = demo_runtime.limits.model
    events = list(demo_runtime.ask(QUESTION))
    if not (yield from _iter_findings(model_name, events)):
        return
    if not _has_called(events, FIX_TOOL_NAME):
        hint = "its answers may have no button; try a higher `effort` or a larger model"
        yield Health(CHECK_NAME, "warn", f"{model_name} offered no fix", hint)
    events = list(demo_runtime.ask(FOLLOW_UP, continued=True))
    has_answered = yield from _iter_findings(model_name, events, prefix="follow-up: ")
    if has_answered and not _has_called(events, "iac_read"):
        hint = "it may answer about code without reading it; try a higher `effort` or a larger model"
        yield Health(
            CHECK_NAME, "warn", f"{model_name} did not read the file that it was asked to read", hint
        )


def _has_called(events: Sequence[TurnEvent], tool: str) -> bool:
    return any(isinstance(event, ToolFinished) and event.tool == tool and not event.error for event in events)


def _copy_model_call_records(runtime: Runtime, demo_runtime: Runtime) -> int:
    """Write the demo's model calls to the user's audit log, and return their tokens."""
    tokens = 0
    for record in demo_runtime.audit.since():
        if record.kind == "model.call":
            body = {**record.body, "principal": runtime.principal.id, "conversation": "doctor"}
            runtime.audit.note(record.kind, body)
            tokens += sum(int(str(body.get(key, 0))) for key in ("tokens_in", "tokens_out"))
    return tokens


def _iter_findings(
    model_name: str, events: Sequence[TurnEvent], prefix: str = ""
) -> Generator[Health, None, bool]:
    """Yield the findings of one question, and return whether the model answered it."""
    answer = next(event.answer for event in events if isinstance(event, AnswerEvent))
    usage_text = _describe_usage(answer.usage)
    has_answered = answer.mode == model_name and NO_MODEL_TEXT_NOTICE not in answer.notices
    if has_answered:
        yield Health(CHECK_NAME, "ok", f"{prefix}{model_name} answered in {usage_text}")
    else:
        yield Health(
            CHECK_NAME, "fail", f"{prefix}{model_name} gave no answer; the question took {usage_text}"
        )
    for notice in answer.notices:
        yield Health(CHECK_NAME, "warn", notice)
    tool_calls = [event for event in events if isinstance(event, ToolFinished)]
    for call in tool_calls:
        if call.error:
            yield Health(CHECK_NAME, "warn", f"a call of {call.tool} failed: {call.error}")
    return has_answered


def _describe_usage(usage: Usage) -> str:
    parts = [
        f"model calls {usage.model_calls}",
        f"tool calls {usage.tool_calls}",
        f"input tokens {usage.input_tokens:,} ({usage.cached_input_tokens:,} cached)",
        f"output tokens {usage.output_tokens:,}",
    ]
    if usage.cost_usd:
        parts.append(f"{usage.cost_usd:.2f} US dollars")
    estimate_note = "; the tokens are estimated" if usage.tokens_estimated else ""
    return f"{usage.seconds:.0f} s: {', '.join(parts)}{estimate_note}"
