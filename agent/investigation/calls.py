"""Runs the tool calls of one question, and runs each distinct call only once.

Calls can be started ahead, in parallel. Their evidence ids, events and budget still follow the order in which
the results are asked for.

Guarantees: a failed call returns a result and raises no exception. The same applies to a call that exceeds
the budget; the reply then uses the data that was read so far. Every call that runs emits an event before it
starts and after it ends.
"""

from __future__ import annotations

import threading
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from copy import copy
from dataclasses import dataclass, field
from datetime import datetime
from functools import partial

from pydantic import JsonValue

from interlock.agent.answers.citations.sentences import quote_evidence_line
from interlock.agent.answers.evidence_list import EvidenceList, summarize_evidence
from interlock.agent.spend import Spend
from interlock.core.cancellation import BackgroundCall, raise_if_stopped
from interlock.core.errors import Forbidden, InterlockError
from interlock.core.evidence.model import Evidence
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.messaging.events import Event, ToolFinished, ToolStarted
from interlock.core.source_outages import limit_source_wait
from interlock.tools.sources.kubernetes.tables import render_table_row
from interlock.tools.tool import ToolCall
from interlock.tools.typed_tool import ToolData

ToolCaller = Callable[[str, Mapping[str, JsonValue]], Evidence]
MONTH_MINUTES = 30 * 24 * 60
"""The time window, in minutes, of a tool call that looks back one month."""
_MIN_CALLS_TO_READ_AHEAD = 30
"""With a smaller budget of tool calls, reading ahead could exceed it."""
_SURVEY_TOOLS = frozenset({"diagnose", "compare", "dependencies", "metrics_rank"})
"""These read sources that the user did not ask for, so each source gets a short deadline."""


@dataclass(frozen=True)
class Fact:
    """A statement and the display ids of the evidence that supports it."""

    text: str
    evidence: tuple[str, ...]


@dataclass(frozen=True)
class CompletedCall:
    """A tool call with its evidence or its error. `refusal` says what the user is not allowed to see."""

    call: ToolCall
    display_id: str = ""
    evidence: Evidence | None = None
    error: str = ""
    display_ids: Mapping[str, str] = field(default_factory=dict)
    refusal: str = ""
    error_type: type[InterlockError] | None = None

    @property
    def data(self) -> JsonView:
        """The data of the evidence. It is empty after an error."""
        return view_json(self.evidence.data if self.evidence else None)

    def parse_data[DataT: ToolData](self, data_type: type[DataT]) -> DataT:
        """Return the data as the model of its tool. The model is empty after an error."""
        return self.evidence.parse_data(data_type) if self.evidence else data_type()

    @property
    def rows(self) -> list[JsonView]:
        """The rows of the result, if the result is a table."""
        return self.data.get_children("rows")

    def build_fact(self, text: str) -> Fact:
        """Return a fact with this text that cites the evidence of this call."""
        return Fact(text, (self.display_id,) if self.display_id else ())

    def build_row_fact(self, row: JsonView) -> Fact:
        """Return a fact that quotes a table row as the evidence shows it."""
        return self.build_fact(
            quote_evidence_line(render_table_row(self.data.get_string_list("columns"), row))
        )

    def build_fact_with_citations(self, text: str, evidence_ids: Iterable[str]) -> Fact:
        """Return a fact for one statement of a report, citing the evidence with the given global ids.

        The id `self` means the report itself. Unknown ids are skipped; if none is left, the fact cites the
        report.
        """
        display_ids_by_name = {"self": self.display_id, **self.display_ids}
        cited_ids = tuple(
            dict.fromkeys(display_ids_by_name[name] for name in evidence_ids if name in display_ids_by_name)
        )
        return Fact(text.rstrip("."), cited_ids or (self.display_id,))


class QuestionCalls:
    """Runs the tool calls of one question within its budget, and caches their results."""

    def __init__(
        self,
        call_tool: ToolCaller,
        evidence: EvidenceList,
        spend: Spend,
        emit: Callable[[Event], None],
        now: datetime,
    ) -> None:
        self._call_tool = call_tool
        self._evidence = evidence
        self._spend = spend
        self._emit = emit
        self._completed_calls: dict[str, CompletedCall] = {}
        self._started_calls: dict[str, BackgroundCall[Evidence]] = {}
        self._start_lock = threading.Lock()
        self._is_reading_ahead = False
        self.now = now
        self.call_id_prefix = "call"
        self.unavailable_tools: frozenset[str] = frozenset()
        self.unavailable_reason = "not read: nothing is configured for it"
        self.has_namespace_rules = False

    @contextmanager
    def read_ahead(self, readers: Sequence[Callable[[QuestionCalls], object]]) -> Iterator[None]:
        """Run each function in parallel with the block, so that the block finds its calls already started.

        What the functions return or raise is dropped, and their results have no display ids.
        """
        rehearsals = []
        if self._spend.get_remaining_tool_calls() >= _MIN_CALLS_TO_READ_AHEAD:
            rehearsals = [BackgroundCall(partial(read, self._copy_for_reading_ahead())) for read in readers]
        try:
            yield
        except BaseException:
            for rehearsal in rehearsals:
                rehearsal.cancel()
            raise
        for rehearsal in rehearsals:
            rehearsal.wait()

    def run_calls_in_parallel(self, calls: Sequence[ToolCall]) -> list[CompletedCall]:
        """Run independent calls, and return their results in order."""
        new_calls = [call for call in calls if call.key not in self._completed_calls]
        with self.read_ahead([partial(QuestionCalls.run_cached_call, call=call) for call in new_calls[1:]]):
            return [self.run_cached_call(call) for call in calls]

    def call_tool(self, tool: str, **args: JsonValue) -> CompletedCall:
        """Call a tool by name. A repeated identical call returns the cached result."""
        return self.run_cached_call(ToolCall.from_arguments(tool, **args))

    def run_cached_call(self, call: ToolCall) -> CompletedCall:
        """Run a prepared tool call. A repeated identical call returns the cached result."""
        if call.tool in self.unavailable_tools:
            return CompletedCall(call, error=self.unavailable_reason)
        if call.key not in self._completed_calls:
            self._completed_calls[call.key] = self._execute_tool_call(call)
        return self._completed_calls[call.key]

    def __iter__(self) -> Iterator[CompletedCall]:
        return iter(self._completed_calls.values())

    def list_access_refusals(self) -> list[str]:
        """Return the distinct messages of the calls that were refused. A refusal always limits the answer."""
        return list(dict.fromkeys(completed.refusal for completed in self if completed.refusal))

    def _copy_for_reading_ahead(self) -> QuestionCalls:
        calls = copy(self)
        calls._completed_calls = dict(self._completed_calls)
        calls._is_reading_ahead = True
        return calls

    def _start_call(self, call: ToolCall) -> BackgroundCall[Evidence]:
        raise_if_stopped()
        with self._start_lock:
            if call.key not in self._started_calls:
                self._started_calls[call.key] = BackgroundCall(partial(self._read_evidence, call))
            return self._started_calls[call.key]

    def _read_evidence(self, call: ToolCall) -> Evidence:
        if call.tool not in _SURVEY_TOOLS:
            return self._call_tool(call.tool, call.args)
        with limit_source_wait(self._spend.limits.source_seconds):
            return self._call_tool(call.tool, call.args)

    def _execute_tool_call(self, call: ToolCall) -> CompletedCall:
        if self._is_reading_ahead:
            try:
                return CompletedCall(call, evidence=self._start_call(call).peek_result())
            except InterlockError as error:
                return CompletedCall(call, error=error.message, error_type=type(error))
        if not self._spend.can_call_model() or not self._spend.try_reserve_tool_call():
            return CompletedCall(call, error=f"not read: {self._spend.stop_reason}")
        call_id = f"{self.call_id_prefix}_{len(self._completed_calls)}"
        self._emit(ToolStarted(call=call_id, tool=call.tool, args=dict(call.args)))
        try:
            evidence = self._start_call(call).take_result()
        except InterlockError as error:
            error_text = error.format_with_hint()
            self._emit(ToolFinished(call=call_id, tool=call.tool, error=error_text))
            # The text after the colon comes from the server and contains the user's long name.
            refusal = error.message.partition(": ")[0] if isinstance(error, Forbidden) else ""
            return CompletedCall(call, error=error_text, refusal=refusal, error_type=type(error))
        self._evidence.add(evidence)
        display_id = self._evidence.get_display_id(evidence.id)
        self._emit(
            ToolFinished(
                call=call_id, tool=call.tool, evidence=display_id, summary=summarize_evidence(evidence)
            )
        )
        return CompletedCall(call, display_id, evidence, display_ids=self._evidence.get_display_id_map())
