"""Has a language model investigate a question, and checks its reply. Importing this module loads LangChain."""

from __future__ import annotations

from collections.abc import Generator, Sequence
from dataclasses import replace
from functools import partial

from interlock.agent.answers.answer import NO_MODEL_TEXT_NOTICE, CheckedReply
from interlock.agent.answers.finding import REVISION_LINE_PATTERN, REVISION_PROMPT
from interlock.agent.charts.named_series import (
    CHART_PROMPT,
    parse_named_forms,
    parse_named_series,
    remove_display_lines,
)
from interlock.agent.checking import second_reading
from interlock.agent.checking.agreement import (
    agrees_with_diagnosis,
    select_diagnosis_for_answer,
    summarize_diagnosis,
)
from interlock.agent.checking.repair import check_and_repair_answer
from interlock.agent.checking.statements import StatementChecker
from interlock.agent.commands.cautions import add_command_cautions
from interlock.agent.commands.review import CommandReviewer
from interlock.agent.llm.agent_loop import (
    ModelAnswer,
    ModelRun,
    ask_checker_model,
    request_corrected_answer,
    run_agent_loop,
)
from interlock.agent.llm.earlier_evidence import load_earlier_evidence
from interlock.agent.llm.model_calls import ModelCalls, ModelFallbacks
from interlock.agent.llm.offered_tools import build_tool_offering
from interlock.agent.llm.prompts import build_system_prompt
from interlock.agent.offers.followed_runbook import read_step_marks
from interlock.agent.spend import Spend
from interlock.agent.turn.channel_tool import build_channel_tool
from interlock.agent.turn.clusters import adopt_read_cluster, describe_readable_clusters
from interlock.agent.turn.investigation_tool import build_investigation_tool
from interlock.agent.turn.model_choice import build_call_context, build_fallback_model
from interlock.agent.turn.model_tool_calls import call_tool_for_model
from interlock.agent.turn.record_context import format_incident_record
from interlock.agent.turn.state import ActiveTurn
from interlock.agent.visibility.call_records import list_uncited_calls
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import format_time
from interlock.core.messaging.events import Event, ProposalEvent, StatusEvent
from interlock.tools.iac.drafts.report import DRAFT_TOOL


def ask_language_models(
    turn: ActiveTurn, initial_context: str, change_events: Sequence[ProposalEvent]
) -> Generator[Event, None, CheckedReply | None]:
    """Ask the configured models. Yield progress events, and return the checked reply or None if all fail."""
    runtime = turn.runtime
    redact = runtime.redactor.clean_text
    turn.limit_cluster_reads(runtime.limits.max_seconds)
    if previous_evidence := load_earlier_evidence(turn.previous_turns, runtime, turn.question, turn.evidence):
        initial_context += f"\n\n{previous_evidence}"
    initial_context += turn.drafts.describe_earlier_draft()
    offering = build_tool_offering(runtime.sources, turn.tool_runner)
    composite_tools = [] if "diagnose" in offering.omitted_tools else [build_investigation_tool(turn)]
    if read_channel := turn.question.read_channel:
        composite_tools.append(build_channel_tool(turn, read_channel))
    fallbacks = ModelFallbacks(turn.models, limits=turn.limit_messages, notices=turn.notices)
    call_context = build_call_context(
        runtime, turn.question.principal, turn.conversation, turn.spend, turn.origin_tracker.get_origins
    )
    model_run = ModelRun(
        ModelCalls(fallbacks, call_context),
        turn.evidence,
        partial(call_tool_for_model, turn),
        {**runtime.remote, **turn.extra_tools},
        replace(offering, omitted_tools=offering.omitted_tools | {"diagnose"}),
        system_prompt=build_system_prompt(
            can_request_changes=bool(turn.change_requester),
            allows_steps=runtime.settings.get_section(ApprovalsSettings).steps,
            can_draft=DRAFT_TOOL not in offering.omitted_tools,
        )
        + CHART_PROMPT
        + REVISION_PROMPT,
        initial_context=initial_context,
        composite_tools=composite_tools,
        load_instructions=turn.briefing.load_instructions_for_evidence if turn.briefing else lambda _: "",
    )
    model_output = ModelAnswer("", failed=True)
    for event in run_agent_loop(
        model_run,
        turn.previous_turns,
        turn.question_prompt + _format_default_namespace_hint(turn),
        format_incident_record(turn, change_events),
    ):
        if isinstance(event, ModelAnswer):
            model_output = event
        else:
            yield event
    turn.mode = fallbacks.name
    if fallbacks.quotes_provider:  # A refusal can repeat what the model read.
        turn.uncited_calls += list_uncited_calls(turn.list_focused_evidence(), turn.previous_turns)
    if model_output.failed:
        return None
    adopt_read_cluster(turn)
    text = _remove_control_lines(redact(model_output.text))
    turn.named_series = parse_named_series(model_output.text)
    is_later_answer = bool(turn.previous_turns) and not (turn.alert or turn.summary_conversation)
    turn.revises_finding = is_later_answer and bool(REVISION_LINE_PATTERN.search(model_output.text))
    named_forms = parse_named_forms(model_output.text)
    if named_forms and not text:
        text = f"See {', '.join(named_forms)}."
        return CheckedReply(
            text, claims=[], brief=text, diagnosis_id="", rejects_diagnosis=True, named_forms=named_forms
        )
    if not text:
        turn.notices.append(NO_MODEL_TEXT_NOTICE)
        from interlock.agent.turn.fallback import build_budget_exhausted_reply

        return build_budget_exhausted_reply(turn)
    turn.notices += [f"stopped early: {turn.spend.stop_reason}"] if turn.spend.stop_reason else []
    yield StatusEvent(text="checking the answer against its evidence")
    reply = _check_and_repair_reply(turn, text, model_output, model_run.calls)
    return replace(reply, named_forms=named_forms)


def _remove_control_lines(text: str) -> str:
    return remove_display_lines(REVISION_LINE_PATTERN.sub("", text))


def _check_and_repair_reply(
    turn: ActiveTurn, text: str, model_output: ModelAnswer, model_calls: ModelCalls
) -> CheckedReply:
    """Check a model's reply against the evidence, with a review by a model and one round of repair.

    The repair is skipped if the `repair` setting is off.
    """
    limits = turn.runtime.limits
    check_models = [build_fallback_model(limits.check_model, turn.runtime)] if limits.check_model else []
    check_model = ModelCalls(ModelFallbacks(check_models), model_calls.context) if check_models else None
    now = format_time(turn.prompt_time)
    clusters = describe_readable_clusters(turn)
    preface = f"It is {now}. {clusters} The question was: {turn.question_prompt}\n\n"
    diagnosis_id = "" if turn.fleet_report else select_diagnosis_for_answer(text, turn.evidence)
    checker = StatementChecker(
        turn.evidence,
        lambda prompt: ask_checker_model(
            model_calls, check_model, second_reading.REVIEW_SYSTEM_PROMPT, preface + prompt
        ),
        f"{turn.question_prompt}\n{clusters}",
        summarize_diagnosis(diagnosis_id, turn.evidence),
        now=now,
    )
    reviewer = CommandReviewer(
        turn.create_context_reader(lambda _: None, Spend(limits)),
        turn.runtime.cache_dir,
        has_code="iac_owner" not in build_tool_offering(turn.runtime.sources, turn.tool_runner).omitted_tools,
        contexts=turn.build_cluster_contexts(),
    )
    reply = check_and_repair_answer(
        text,
        checker,
        lambda instruction: (
            _remove_control_lines(request_corrected_answer(model_calls, model_output, instruction))
            if limits.repair
            else ""
        ),
        reviewer.review_commands,
    )
    reply = add_command_cautions(reply, reviewer.contexts)
    turn.notices += reply.notices
    # A repair may drop a sentence that failed the check, but that does not undo a stop.
    turn.step_marks = read_step_marks(reply.text) | (read_step_marks(text) & {"stopped"})
    if agrees_with_diagnosis(reply, diagnosis_id):
        return replace(reply, diagnosis_id=diagnosis_id)
    return replace(reply, diagnosis_id="", rejects_diagnosis=True)


def _format_default_namespace_hint(turn: ActiveTurn) -> str:
    namespace = turn.default_namespace
    return f"\n\nWhere the question names none, namespace {namespace} is meant." if namespace else ""
