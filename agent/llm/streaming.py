"""Waits for one model call, and forwards its text as it arrives.

The call runs in a thread, so that the wait can end at a deadline or a cancellation. The thread then ends at
its next bytes or at the library's timeout.
"""

from __future__ import annotations

import json
import threading
from collections.abc import Callable, Mapping, Sequence
from contextlib import suppress
from contextvars import copy_context
from queue import Empty, SimpleQueue
from typing import Any

from langchain.agents.middleware import ModelRequest, ModelResponse
from langchain_core.callbacks import BaseCallbackHandler
from langchain_core.messages import AIMessage, AIMessageChunk
from langchain_core.messages.ai import add_ai_message_chunks
from langchain_core.runnables import RunnableLambda
from langchain_core.runnables.config import ensure_config, merge_configs

from interlock.agent.llm.draft import Draft
from interlock.agent.llm.failures import (
    Failure,
    ModelFailed,
    attach_response_headers,
    is_output_truncated,
    read_finish_reason,
)
from interlock.agent.llm.model_calls import ModelCalls, extract_progress_note, strip_model_reasoning
from interlock.agent.llm.response_watch import CURRENT_WATCHER
from interlock.agent.llm.waiting import STATUS_INTERVAL_SECONDS, format_time_after
from interlock.core.cancellation import raise_if_stopped
from interlock.core.messaging.events import StatusEvent
from interlock.core.slots import release_slots_while_waiting

_THINK_OPEN_TAG = "<think>"
_POLL_SECONDS = 0.25
ModelHandler = Callable[[ModelRequest], ModelResponse]


class _BackgroundCall(BaseCallbackHandler):
    """A model call that queues its chunks, and then its response or its error. None is a sign of life."""

    def __init__(self) -> None:
        self.queue: SimpleQueue[AIMessageChunk | ModelResponse | BaseException | None] = SimpleQueue()
        self._headers: Mapping[str, str] = {}
        self.is_abandoned = False

    def call_model(self, request: ModelRequest, handler: ModelHandler) -> None:
        CURRENT_WATCHER.set(self)
        try:
            config = merge_configs(ensure_config(), {"callbacks": [self]})
            self.queue.put(RunnableLambda(handler).invoke(request, config))
        except BaseException as error:
            if not self.is_abandoned:  # A queued traceback would keep the connection open.
                attach_response_headers(error, self._headers)
                self.queue.put(error)

    def note_headers(self, headers: Mapping[str, str]) -> None:
        self._headers = headers

    def note_bytes(self) -> None:
        if self.is_abandoned:
            raise GeneratorExit
        self.queue.put(None)

    def on_llm_new_token(self, token: object, **kwargs: Any) -> None:  # noqa: ANN401 - LangChain's signature
        if self.is_abandoned:
            raise GeneratorExit  # LangChain would log an Exception and read on.
        if chunk := kwargs.get("chunk"):
            self.queue.put(chunk.message)

    def tap_output_iter(self, run_id: object, output: object) -> object:
        return output

    # LangChain streams a call if one of its callbacks has these two methods.
    tap_output_aiter = tap_output_iter


def stream_model_reply(calls: ModelCalls, request: ModelRequest, handler: ModelHandler) -> AIMessage:
    """Let `handler` call the model, emit the redacted text without `<think>` reasoning, and return the reply.

    Raises ModelFailed if the stream breaks off or the time runs out.
    """
    draft = Draft(calls.context.redact, request.runtime.stream_writer)
    chunks: list[AIMessageChunk] = []
    text = forwarded_text = phase = ""

    def forward_chunk(chunk: AIMessageChunk) -> None:
        nonlocal text, forwarded_text, phase
        chunks.append(chunk)
        # Only the first chunk of each of OpenAI's messages has its phase.
        phase = next(
            (block["phase"] for block in chunk.content if isinstance(block, dict) and "phase" in block), phase
        )
        text += "" if phase == "commentary" else chunk.text
        visible_text = strip_model_reasoning(text) if text.lstrip().startswith(_THINK_OPEN_TAG) else text
        if len(visible_text) > len(forwarded_text) and not _THINK_OPEN_TAG.startswith(text.lstrip()):
            draft.append_chunk(visible_text[len(forwarded_text) :])
            forwarded_text = visible_text

    def announce_wait(remaining_seconds: float) -> None:
        if not draft.is_shown:  # After a status, the surfaces would drop the text so far.
            status = (
                f"waiting for {calls.fallbacks.name}, at most until {format_time_after(remaining_seconds)}"
            )
            request.runtime.stream_writer(StatusEvent(text=status))

    with release_slots_while_waiting():
        message = _wait_for_response(calls, request, handler, forward_chunk, announce_wait).result[0]
    assert isinstance(message, AIMessage)
    # Databricks and some gateways repeat the usage so far in every chunk, and LangChain adds the chunks up.
    usages = [
        chunk.usage_metadata
        for chunk in chunks
        if chunk.usage_metadata and chunk.usage_metadata["input_tokens"]
    ]
    is_usage_repeated = len(usages) > 1 and usages[0]["input_tokens"] == usages[-1]["input_tokens"]
    if is_usage_repeated:
        message.usage_metadata = usages[-1]
    # Some gateways send no finish reason, and end with a chunk that holds only the usage.
    has_usage_chunk = not is_usage_repeated and any(
        chunk.usage_metadata and not chunk.text for chunk in chunks[1:]
    )
    # A model object from the caller has no provider in its name, and follows no known protocol.
    if chunks and ":" in calls.fallbacks.name and not read_finish_reason(message) and not has_usage_chunk:
        raise ModelFailed(Failure.BROKEN)
    if not is_output_truncated(message) and _count_unfinished_calls(chunks) > len(message.invalid_tool_calls):
        raise ModelFailed(Failure.MALFORMED)
    draft.flush_remaining_text()
    thinks_aloud = "progress_updates" in (request.model.metadata or {})
    if message.tool_calls and (note := extract_progress_note(message, thinks_aloud=thinks_aloud)):
        draft.emit_plan(note)
    return message


def _count_unfinished_calls(chunks: Sequence[AIMessageChunk]) -> int:
    """Count the tool calls whose arguments are no whole JSON.

    LangChain completes such arguments, so `"replicas": 2` could be the start of 20. A gateway may cut a call
    and still send the usual finish reason.
    """
    call_chunks = [chunk for chunk in chunks if chunk.tool_call_chunks]
    if not call_chunks:
        return 0
    unfinished_count = 0
    for call in add_ai_message_chunks(*call_chunks).tool_call_chunks:
        try:
            json.JSONDecoder(strict=False).raw_decode((call["args"] or "").strip() or "{}")
        except ValueError:
            unfinished_count += 1
    return unfinished_count


class _CallDeadline:
    """The time at which a call is given up, in seconds since the question began. Signs of life move it."""

    def __init__(self, calls: ModelCalls) -> None:
        spend = calls.context.spend
        max_call_seconds = calls.context.limits.max_call_seconds
        remaining_seconds = spend.get_remaining_model_seconds()
        self.started_at = spend.get_elapsed_seconds()
        self._silence_seconds = calls.max_wait_seconds
        self.expires_at = self.started_at + self._silence_seconds
        self.latest_at = self.started_at + min(max_call_seconds, remaining_seconds)
        # A stream that only pings may be stuck, so it must leave time for the next model.
        self._latest_ping_at = min(
            self.latest_at, self.started_at + remaining_seconds - calls.fallback_seconds
        )

    def extend(self, now: float, *, has_output: bool) -> None:
        limit = self.latest_at if has_output else self._latest_ping_at
        self.expires_at = max(self.expires_at, min(now + self._silence_seconds, limit))


def _wait_for_response(
    calls: ModelCalls,
    request: ModelRequest,
    handler: ModelHandler,
    on_chunk: Callable[[AIMessageChunk], None],
    on_long_wait: Callable[[float], None],
) -> ModelResponse:
    get_time = calls.context.spend.get_elapsed_seconds
    deadline = _CallDeadline(calls)
    if deadline.expires_at <= deadline.started_at:
        raise ModelFailed(Failure.TIMEOUT)
    next_status_at = deadline.started_at + STATUS_INTERVAL_SECONDS
    call = _BackgroundCall()
    threading.Thread(target=copy_context().run, args=(call.call_model, request, handler), daemon=True).start()
    try:
        while (now := get_time()) < deadline.expires_at:
            raise_if_stopped()
            if now >= next_status_at:
                next_status_at = now + STATUS_INTERVAL_SECONDS
                on_long_wait(deadline.latest_at - now)
            with suppress(Empty):
                output = call.queue.get(timeout=min(deadline.expires_at - now, _POLL_SECONDS))
                if isinstance(output, BaseException):
                    raise output
                if isinstance(output, ModelResponse):
                    call_seconds = get_time() - deadline.started_at
                    calls.slowest_call_seconds = max(calls.slowest_call_seconds, call_seconds)
                    return output
                deadline.extend(get_time(), has_output=output is not None)
                if output is not None:
                    on_chunk(output)
        waited_seconds = round(deadline.expires_at - deadline.started_at, 1)
        raise ModelFailed(Failure.TIMEOUT, f"no whole answer after {waited_seconds:g} seconds")
    finally:
        call.is_abandoned = True
