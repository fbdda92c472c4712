"""Lets the tool calls of a model's round run in parallel, with the outcome that they would have in sequence."""

from __future__ import annotations

import threading
from collections.abc import Callable, Collection, Sequence
from dataclasses import dataclass, field
from typing import Any

from langchain.agents.middleware import AgentMiddleware
from langchain_core.messages import AIMessage, BaseMessage, ToolCall, ToolMessage
from langgraph.prebuilt.tool_node import ToolCallRequest
from langgraph.types import Command

from interlock.agent.llm.guard import identify_tool_call
from interlock.agent.llm.tool_list import resolve_tool_call
from interlock.agent.spend import Spend
from interlock.core.call_order import Branch, create_ordered_branches

MAX_PARALLEL_TOOL_CALLS = 6


@dataclass(eq=False)
class _PlannedCall:
    call: ToolCall
    branch: Branch
    waits_for: Sequence[threading.Event] = ()
    finished: threading.Event = field(default_factory=threading.Event)


class ToolCallOrder(AgentMiddleware):
    """Numbers evidence in call order.

    A call waits for the earlier ones if its tool has state, if it repeats one, or if the budget may not cover it.
    """

    def __init__(self, spend: Spend, stateful_tools: Collection[str]) -> None:
        self._spend = spend
        self._stateful_tools = stateful_tools
        self._lock = threading.Lock()
        self._round_id: str | None = None
        self._unstarted_calls: list[_PlannedCall] = []

    def wrap_tool_call(
        self, request: ToolCallRequest, handler: Callable[[ToolCallRequest], ToolMessage | Command[Any]]
    ) -> ToolMessage | Command[Any]:
        """Run the call in its branch of the round."""
        planned = self._claim_call(request.tool_call, request.state["messages"])
        try:
            with planned.branch.run_and_merge():
                for finished in planned.waits_for:
                    finished.wait()
                return handler(request)
        except BaseException:
            planned.finished.set()
            self._skip_unstarted_calls()
            raise
        finally:
            planned.finished.set()

    def _claim_call(self, call: ToolCall, messages: Sequence[BaseMessage]) -> _PlannedCall:
        with self._lock:
            if messages[-1].id != self._round_id:
                self._round_id = messages[-1].id
                self._unstarted_calls = self._plan_round(_list_unanswered_calls(messages))
            for planned in self._unstarted_calls:
                if planned.call["id"] == call["id"] and identify_tool_call(
                    planned.call
                ) == identify_tool_call(call):
                    self._unstarted_calls.remove(planned)
                    return planned
        return _PlannedCall(call, Branch())

    def _plan_round(self, calls: Sequence[ToolCall]) -> list[_PlannedCall]:
        plan: list[_PlannedCall] = []
        keys: set[str] = set()
        for call, branch in zip(calls, create_ordered_branches(len(calls)), strict=True):
            planned = _PlannedCall(call, branch)
            direct_call = resolve_tool_call(call)
            key = identify_tool_call(direct_call)
            may_exceed_budget = len(plan) >= self._spend.get_remaining_tool_calls()
            if direct_call["name"] in self._stateful_tools or key in keys or may_exceed_budget:
                planned.waits_for = [earlier.finished for earlier in plan]
            keys.add(key)
            plan.append(planned)
        return plan

    def _skip_unstarted_calls(self) -> None:
        """After an exception LangGraph cancels these calls, and no later call may wait for them."""
        with self._lock:
            skipped_calls = self._unstarted_calls
            self._unstarted_calls = []
        for planned in skipped_calls:
            planned.finished.set()
            planned.branch.merge()


def _list_unanswered_calls(messages: Sequence[BaseMessage]) -> list[ToolCall]:
    answered_ids = set()
    for message in reversed(messages):
        if isinstance(message, AIMessage):
            return [call for call in message.tool_calls if call["id"] not in answered_ids]
        if isinstance(message, ToolMessage):
            answered_ids.add(message.tool_call_id)
    return []
