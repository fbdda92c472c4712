"""Has a language model investigate a question, and returns the outcome. Importing this module loads LangChain."""

from __future__ import annotations

from collections.abc import Callable, Generator
from dataclasses import dataclass, replace

from interlock.agent.access.visibility.call_records import list_uncited_calls
from interlock.agent.answers.answer import NO_MODEL_TEXT_NOTICE, CheckedReply
from interlock.agent.answers.charts.named_series import CHART_PROMPT, parse_named_forms, parse_named_series
from interlock.agent.answers.finding import REVISION_LINE_PATTERN, REVISION_PROMPT
from interlock.agent.changes.offers.followed_runbook import read_step_marks
from interlock.agent.intake.speakers import is_service_id
from interlock.agent.investigation.calls import ToolCaller
from interlock.agent.llm.agent_loop import ModelAnswer, ModelRun, run_agent_loop
from interlock.agent.llm.earlier_evidence import load_earlier_evidence
from interlock.agent.llm.model_calls import ModelCalls, ModelFallbacks
from interlock.agent.llm.model_choice import build_call_context
from interlock.agent.llm.offered_tools import build_tool_offering
from interlock.agent.llm.prompts import build_system_prompt
from interlock.agent.llm.tools import CompositeTool
from interlock.agent.spend import Spend
from interlock.agent.team.briefing import TeamBriefing
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME
from interlock.agent.turn.clusters import adopt_read_cluster
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.reply_check import check_model_reply, remove_control_lines
from interlock.agent.turn.services import TurnServices
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.identity.display_names import load_display_names
from interlock.core.messaging.events import Event, StatusEvent
from interlock.tools.iac.drafts.report import DRAFT_TOOL


@dataclass(frozen=True)
class ModelInvestigation:
    """The agent loop of one question, with its tools."""

    runtime: TurnServices
    inquiry: Inquiry
    models: TurnModels
    reads: TurnReads
    remarks: Remarks
    spend: Spend
    briefing: TeamBriefing
    call_tool: ToolCaller
    investigation_tool: CompositeTool
    channel_tool: CompositeTool | None

    def ask_language_models(
        self, initial_context: str, earlier_draft: str, format_record: Callable[[], str]
    ) -> Generator[Event, None, Outcome | None]:
        """Ask the configured models. Yield progress events, and return the checked reply or None if all fail."""
        inquiry = self.inquiry
        reads = self.reads
        runtime = self.runtime
        reads.limit_cluster_reads(runtime.limits.max_seconds)
        if previous_evidence := load_earlier_evidence(
            inquiry.previous_turns, runtime, inquiry.question, reads.evidence
        ):
            initial_context += f"\n\n{previous_evidence}"
        initial_context += earlier_draft
        offering = build_tool_offering(runtime.sources, reads.tool_runner)
        composite_tools = [] if "diagnose" in offering.omitted_tools else [self.investigation_tool]
        if self.channel_tool:
            composite_tools.append(self.channel_tool)
        fallbacks = ModelFallbacks(
            self.models.choices, limits=self.remarks.limits, notices=self.remarks.notices
        )
        call_context = build_call_context(
            runtime, inquiry.asker, inquiry.conversation, self.spend, reads.origin_tracker.get_origins
        )
        name_speaker = self._build_speaker_namer()
        model_run = ModelRun(
            ModelCalls(fallbacks, call_context),
            reads.evidence,
            self.call_tool,
            {**runtime.remote, **reads.extra_tools},
            replace(offering, omitted_tools=offering.omitted_tools | {"diagnose"}),
            system_prompt=build_system_prompt(
                can_request_changes=CHANGE_TOOL_NAME in reads.extra_tools,
                allows_steps=runtime.settings.get_section(ApprovalsSettings).steps,
                can_draft=DRAFT_TOOL not in offering.omitted_tools,
            )
            + CHART_PROMPT
            + REVISION_PROMPT,
            initial_context=initial_context,
            composite_tools=composite_tools,
            load_instructions=self.briefing.load_instructions_for_evidence,
            name_speaker=name_speaker,
        )
        model_output = ModelAnswer("", failed=True)
        for event in run_agent_loop(
            model_run,
            inquiry.previous_turns,
            name_speaker(inquiry.asker.id) + inquiry.prompt + self._format_default_namespace_hint(),
            format_record(),
        ):
            if isinstance(event, ModelAnswer):
                model_output = event
            else:
                yield event
        if fallbacks.quotes_provider:  # A refusal can repeat what the model read.
            reads.uncited_calls += list_uncited_calls(reads.list_focused_evidence(), inquiry.previous_turns)
        if model_output.failed:
            return None
        return (yield from self._stream_outcome(model_output, model_run.calls))

    def _stream_outcome(
        self, model_output: ModelAnswer, model_calls: ModelCalls
    ) -> Generator[Event, None, Outcome]:
        mode = model_calls.fallbacks.name  # the check may move on to another model
        single_cluster, fleet_report = adopt_read_cluster(self.runtime, self.inquiry, self.reads)
        text = remove_control_lines(self.runtime.redactor.clean_text(model_output.text))
        named_forms = parse_named_forms(model_output.text)
        step_marks: set[str] = set()
        if text:
            if self.spend.stop_reason:
                self.remarks.notices.append(f"stopped early: {self.spend.stop_reason}")
            yield StatusEvent(text="checking the answer against its evidence")
            reply = check_model_reply(
                self.runtime,
                self.inquiry,
                self.reads,
                text,
                model_output,
                model_calls,
                is_about_fleet=bool(fleet_report),
            )
            reply = replace(reply, named_forms=named_forms)
            self.remarks.notices += reply.notices
            # A repair may drop a sentence that failed the check, but that does not undo a stop.
            step_marks = read_step_marks(reply.text) | (read_step_marks(text) & {"stopped"})
        elif named_forms:
            text = f"See {', '.join(named_forms)}."
            reply = CheckedReply(text, claims=[], brief=text, rejects_diagnosis=True, named_forms=named_forms)
        else:
            from interlock.agent.turn.fallback import build_budget_exhausted_reply

            self.remarks.notices.append(NO_MODEL_TEXT_NOTICE)
            reply = build_budget_exhausted_reply(self.runtime, self.reads, self.spend)
        is_later_answer = bool(self.inquiry.previous_turns) and not self.inquiry.alert
        return Outcome(
            reply,
            single_cluster,
            mode=mode,
            fleet_report=fleet_report,
            named_series=parse_named_series(model_output.text),
            step_marks=step_marks,
            revises_finding=is_later_answer and bool(REVISION_LINE_PATTERN.search(model_output.text)),
        )

    def _build_speaker_namer(self) -> Callable[[str], str]:
        """Several people write in a thread, so each question there says whose it is."""
        if not self.inquiry.question.shared:
            return lambda _: ""
        names = load_display_names(self.runtime.store, self.runtime.people)
        redact = self.runtime.redactor.clean_text
        return lambda speaker: (
            "" if is_service_id(speaker) else f"From {redact(names.format_name(speaker))}:\n"
        )

    def _format_default_namespace_hint(self) -> str:
        namespace = self.inquiry.choose_default_namespace(self.reads.quoted_evidence)
        return f"\n\nWhere the question names none, namespace {namespace} is meant." if namespace else ""
