"""Runs the agent on one change, in a fresh conversation.

Threat: text in the change tells the model to request something, or to bring other data to the advice's readers.
Mechanism: the caller lists the tools and fixes their arguments; every other call is refused before it runs.
"""

from __future__ import annotations

from collections.abc import Collection, Mapping, Sequence
from dataclasses import dataclass, field, replace
from functools import partial
from hashlib import sha256
from typing import Protocol

from pydantic import JsonValue

from interlock.agent.access.source_contract.source import SourceServices
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.evidence_list import EvidenceList
from interlock.agent.changes.advice.changed_files import MAX_WHOLE_BYTES
from interlock.agent.changes.advice.concerns import CheckedConcerns, ConcernChecker
from interlock.agent.changes.advice.model import Advice
from interlock.agent.changes.advice.prompts import ADVICE_PROMPT, ADVICE_REPAIR_PROMPT, FINAL_ADVICE_PROMPT
from interlock.agent.intake.quotes import ChatRead, Quote
from interlock.agent.llm.agent_loop import ModelAnswer, ModelRun, request_corrected_answer, run_agent_loop
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.llm.model_calls import ModelCalls, ModelFallbacks
from interlock.agent.llm.model_choice import ModelServices, build_call_context, list_configured_models
from interlock.agent.llm.offered_tools import build_tool_offering
from interlock.agent.spend import Spend
from interlock.core.cancellation import raise_if_stopped
from interlock.core.clock import format_time
from interlock.core.drafts.preview import FileDiff
from interlock.core.errors import BadInput, InterlockError, NotFound, UnknownName
from interlock.core.evidence.model import Evidence
from interlock.core.evidence.provenance import CallRecord
from interlock.core.identity import Principal
from interlock.core.progress import report_progress
from interlock.core.store.conversations import generate_conversation_id
from interlock.core.text.truncation import truncate_middle_lines
from interlock.core.text.wording import format_count
from interlock.tools.summaries import load_tool_summaries

_MAX_DIFF_BYTES = 48_000
_MAX_PART_BYTES = 16_000


@dataclass(frozen=True)
class ToolScope:
    """The tools that the model may call, and the arguments that it cannot choose."""

    names: Collection[str]
    fixed_arguments: Mapping[str, JsonValue] = field(default_factory=dict)


class SessionServices(SourceServices, ModelServices, Protocol):
    """The sources and the models."""


class AdviceSession:
    """The evidence and the budget of one piece of advice. It reads with the rights of `principal`."""

    def __init__(self, runtime: SessionServices, principal: Principal, cluster: str = "") -> None:
        self._runtime = runtime
        self._principal = principal
        self._evidence = EvidenceList()
        self._passages: dict[str, Mapping[str, str]] = {}
        self._incomplete_tools: list[str] = []
        self._tried_count = 0
        self._has_read = False
        self.has_model_failed = False
        self._spend = Spend(runtime.limits)
        self.conversation = generate_conversation_id()
        self.unread: list[str] = []
        self.origins = OriginTracker(runtime, cluster)
        self.tool_runner = runtime.calls(
            principal,
            self.conversation,
            watch=self.origins.add_evidence_origins,
            cluster=cluster,
            origins=self.origins.get_origins,
        )
        seconds = runtime.limits.max_seconds
        self.tool_runner.time_limits.limit_question(seconds, f"{seconds:g} seconds were used up")

    def add_change(self, *, files: Sequence[FileDiff], findings: str, claim: str) -> None:
        diffs = {f"the diff of {file.path}": f"{file.operation}\n{file.diff}" for file in files}
        if diffs:
            self._add_passages("the diff", diffs, _MAX_DIFF_BYTES)
        self._add_passages("the effects, and what the rules found", {"the preview": findings})
        if claim.strip():
            self._add_passages("the author's claim", {"the author's unproven words": claim})

    def add_whole_files(self, texts: Mapping[str, str]) -> None:
        if texts:  # they were chosen to fit, but names, indentation and markers add to them
            self._add_passages("the edited files, whole", texts, 2 * MAX_WHOLE_BYTES)

    def add_evidence(self, evidence: Evidence) -> None:
        self._evidence.add(evidence)

    def read_evidence(self, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        """Call a tool, and keep its result for the model. A wrong name or argument leaves nothing unread."""
        try:
            evidence = self.origins.wrap_tool_call(self.tool_runner.call_tool)(name, args)
        except InterlockError as error:
            if not isinstance(error, BadInput | NotFound | UnknownName):
                self._incomplete_tools.append(name)
            raise
        if any(gap.is_needed and gap.reason != "budget" for gap in evidence.gaps):
            self._incomplete_tools.append(name)
        self._evidence.add(evidence)
        return evidence

    def list_call_records(self) -> list[CallRecord]:
        """Return every call, because a concern can repeat a result that it does not quote."""
        entries = self._evidence.list_with_display_ids()
        calls = [call for _, evidence in entries for call in evidence.list_call_records()]
        return [*calls, *self.tool_runner.failed_calls]

    def ask_model(self, question: str, scope: ToolScope) -> Advice:
        """Return the advice. A model that fails gives unfinished advice, not an error."""
        runtime = self._runtime
        try:
            fallbacks = ModelFallbacks(list_configured_models(runtime, runtime.limits.model))
        except InterlockError as error:
            return Advice(state="unfinished", reason=runtime.redactor.clean_text(error.format_with_hint()))
        context = build_call_context(
            runtime, self._principal, self.conversation, self._spend, self.origins.get_origins
        )
        calls = ModelCalls(fallbacks, context)
        answer = self._run_agent(calls, question, scope)
        checked_concerns = self._check_answer(calls, answer)
        reason = self._spend.stop_reason or checked_concerns.problem
        if not checked_concerns.could_judge:
            reason = reason or "the model could not judge this change"
        self.has_model_failed = answer.failed
        if answer.failed:
            reason = fallbacks.last_failure
        return Advice(
            state="unfinished" if reason else "finished",
            concerns=checked_concerns.concerns,
            reason=reason,
            unread=self._list_unread_parts(),
            model=fallbacks.name,
            usage=self._spend.get_usage(),
        )

    def audit_advice(self, advice: Advice, **subject: str) -> None:
        fields: dict[str, JsonValue] = {
            **subject,
            "principal": self._principal.id,
            "conversation": self.conversation,
            "state": advice.state,
            "concerns": len(advice.concerns),
            "sha256": sha256(advice.model_dump_json().encode()).hexdigest(),
        }
        self._runtime.audit.note("advice.given", fields)

    def _add_passages(
        self, subject: str, passages: Mapping[str, str], max_bytes: int = _MAX_PART_BYTES
    ) -> None:
        quotes = [Quote("question", name, text) for name, text in passages.items()]
        tool = ChatRead("question", quotes, subject)
        evidence = self.tool_runner.store_user_input_as_evidence(tool, tool.result)
        excerpt = truncate_middle_lines(evidence.full_text, max_bytes)
        evidence = replace(
            evidence,
            kind="report",
            text=excerpt.text,
            uncut=evidence.full_text if excerpt.omitted_bytes else "",
            omitted_lines=excerpt.omitted_lines,
            omitted_bytes=excerpt.omitted_bytes,
        )
        self._passages[evidence.id] = passages
        self._evidence.add(evidence)

    def _run_agent(self, calls: ModelCalls, question: str, scope: ToolScope) -> ModelAnswer:
        offering = build_tool_offering(self._runtime.sources, self.tool_runner)
        unused_arguments = {
            name: (*offering.unused_arguments.get(name, ()), *scope.fixed_arguments) for name in scope.names
        }
        omitted_tools = offering.omitted_tools | set(load_tool_summaries()).difference(scope.names)
        entries = self._evidence.list_with_display_ids()
        model_run = ModelRun(
            calls,
            self._evidence,
            call_tool=partial(self._call_in_scope, scope),
            extra_tools={},
            offer=replace(offering, omitted_tools=omitted_tools, unused_arguments=unused_arguments),
            system_prompt=ADVICE_PROMPT,
            initial_context="\n\n".join(format_evidence_for_model(*entry) for entry in entries),
            closing_prompt=FINAL_ADVICE_PROMPT,
        )
        now = format_time(self.tool_runner.clock.now())
        answer = ModelAnswer("")
        report_progress(f"asking {calls.fallbacks.name} for a second opinion; Ctrl-C skips it")
        for event in run_agent_loop(model_run, (), f"It is {now}. {question}", ""):
            raise_if_stopped()
            if isinstance(event, ModelAnswer):
                answer = event
        return answer

    def _call_in_scope(self, scope: ToolScope, name: str, args: Mapping[str, JsonValue]) -> Evidence:
        self._tried_count += 1
        if name not in scope.names:
            raise BadInput(f"{name} is not available for advice")
        evidence = self.read_evidence(name, {**args, **scope.fixed_arguments})
        self._has_read = True
        return evidence

    def _check_answer(self, calls: ModelCalls, answer: ModelAnswer) -> CheckedConcerns:
        checker = ConcernChecker(self._evidence, self._passages, self._runtime.redactor.clean_text)
        first_check = checker.check_reply(answer.text)
        if not first_check.problem or not self._runtime.limits.repair:
            return first_check
        text = request_corrected_answer(
            calls, answer, ADVICE_REPAIR_PROMPT.format(problem=first_check.problem)
        )
        second_check = checker.check_reply(text, min_count=first_check.claimed_count)
        is_better = not second_check.problem or len(second_check.concerns) > len(first_check.concerns)
        better_check = second_check if is_better else first_check
        return replace(better_check, could_judge=first_check.could_judge and second_check.could_judge)

    def _list_unread_parts(self) -> tuple[str, ...]:
        parts = list(self.unread)
        for _, evidence in self._evidence.list_with_display_ids():
            if evidence.omitted_bytes:
                parts.append(f"possibly the middle of {evidence.subject or 'a long result'}")
        if self._incomplete_tools:
            results = format_count(len(self._incomplete_tools), "result")
            parts.append(f"all or part of {results} of {', '.join(sorted(set(self._incomplete_tools)))}")
        elif self._tried_count and not self._has_read:
            parts.append("everything that the model asked for")
        return tuple(dict.fromkeys(parts))
