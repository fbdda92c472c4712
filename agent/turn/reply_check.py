"""Checks a language model's reply against the evidence. Importing this module loads LangChain."""

from __future__ import annotations

from dataclasses import replace

from interlock.agent.answers.answer import CheckedReply
from interlock.agent.answers.charts.named_series import remove_display_lines
from interlock.agent.answers.finding import REVISION_LINE_PATTERN
from interlock.agent.llm.agent_loop import ModelAnswer, ask_checker_model, request_corrected_answer
from interlock.agent.llm.checking import second_reading
from interlock.agent.llm.checking.agreement import (
    agrees_with_diagnosis,
    select_diagnosis_for_answer,
    summarize_diagnosis,
)
from interlock.agent.llm.checking.repair import check_and_repair_answer
from interlock.agent.llm.checking.statements import StatementChecker
from interlock.agent.llm.commands.cautions import add_command_cautions
from interlock.agent.llm.commands.review import CommandReviewer
from interlock.agent.llm.model_calls import ModelCalls, ModelFallbacks
from interlock.agent.llm.model_choice import build_fallback_model
from interlock.agent.llm.offered_tools import build_tool_offering
from interlock.agent.spend import Spend
from interlock.agent.turn.clusters import build_cluster_contexts, describe_readable_clusters
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.core.clock import format_time


def remove_control_lines(text: str) -> str:
    return remove_display_lines(REVISION_LINE_PATTERN.sub("", text))


def check_model_reply(
    runtime: TurnServices,
    inquiry: Inquiry,
    reads: TurnReads,
    text: str,
    model_output: ModelAnswer,
    model_calls: ModelCalls,
    *,
    is_about_fleet: bool,
) -> CheckedReply:
    """Check a model's reply against the evidence, with a review by a model and one round of repair.

    The repair is skipped if the `repair` setting is off.
    """
    limits = runtime.limits
    check_models = [build_fallback_model(limits.check_model, runtime)] if limits.check_model else []
    check_model = ModelCalls(ModelFallbacks(check_models), model_calls.context) if check_models else None
    now = format_time(reads.prompt_time)
    clusters = describe_readable_clusters(runtime, inquiry, reads)
    preface = f"It is {now}. {clusters} The question was: {inquiry.prompt}\n\n"
    diagnosis_id = "" if is_about_fleet else select_diagnosis_for_answer(text, reads.evidence)
    checker = StatementChecker(
        reads.evidence,
        lambda prompt: ask_checker_model(
            model_calls, check_model, second_reading.REVIEW_SYSTEM_PROMPT, preface + prompt
        ),
        f"{inquiry.prompt}\n{clusters}",
        summarize_diagnosis(diagnosis_id, reads.evidence),
        now=now,
        conversation=model_output.conversation,
    )
    reviewer = CommandReviewer(
        reads.create_context_reader(lambda _: None, Spend(limits)),
        runtime.cache_dir,
        has_code="iac_owner" not in build_tool_offering(runtime.sources, reads.tool_runner).omitted_tools,
        contexts=build_cluster_contexts(runtime, inquiry, reads, is_from_model=True),
    )
    reply = check_and_repair_answer(
        text,
        checker,
        lambda instruction: (
            remove_control_lines(request_corrected_answer(model_calls, model_output, instruction))
            if limits.repair
            else ""
        ),
        reviewer.review_commands,
    )
    reply = add_command_cautions(reply, reviewer.contexts)
    if agrees_with_diagnosis(reply, diagnosis_id):
        return replace(reply, diagnosis_id=diagnosis_id)
    return replace(reply, rejects_diagnosis=True)
