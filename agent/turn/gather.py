"""Gathers the text that a language model gets with the question."""

from __future__ import annotations

from collections.abc import Callable, Iterable

from interlock.agent.answers.markers import wrap_in_evidence_markers
from interlock.agent.backends.metrics import has_monitors
from interlock.agent.backends.platforms import build_connected_platforms_evidence
from interlock.agent.context.everyday import plan_cluster_reads, plan_code_reads
from interlock.agent.context.reader import Reader
from interlock.agent.llm.evidence_text import format_evidence_for_model
from interlock.agent.llm.offered_tools import has_live_sources, list_unavailable_tools
from interlock.agent.question.discussion import DISCUSSION_PROMPT, convert_discussion_to_evidence
from interlock.agent.question.frames import (
    DIAGNOSING_FRAMES,
    Frame,
    choose_question_frame,
    is_about_files_only,
)
from interlock.agent.question.model import read_stored_question
from interlock.agent.spend import Spend
from interlock.agent.turn.first_runbooks import FirstRunbookSearch, can_send_source
from interlock.agent.turn.notes import recall_notes_for_model
from interlock.agent.turn.own_records import OWN_RECORDS_PROMPT, OWN_RECORDS_SUBJECT, collect_own_records
from interlock.agent.turn.state import ActiveTurn
from interlock.core.clock import format_time
from interlock.core.evidence.model import Evidence
from interlock.core.messaging.events import Event
from interlock.tools.tool import ToolCall

UNREAD_CONTENT_PROMPT = (
    "Some messages or files were not read, as readers are told. Do not guess what they hold."
)
FOLLOW_UP_PROMPT = (
    "This is a follow-up, and no system was read for it. Answer only what it asks, in the shape that fits. "
    "Read anew before you say how anything stands now; for a new fault, begin with `diagnose`."
)
LINKED_RECORDS_SUBJECT = f"{OWN_RECORDS_SUBJECT} in the linked thread"
FLEET_PROMPT = (
    "The question is about several clusters. Name the cluster of each finding, and show several as a table. "
    "Conclude nothing about a cluster that was not read."
)


def gather_initial_context(turn: ActiveTurn, emit: Callable[[Event], None]) -> str:
    """Choose the turn's frame, and return its first evidence and the team's instructions.

    A follow-up gets no reads of the cluster or the code: the model decides what is missing.
    """
    reader = turn.create_context_reader(emit, Spend(turn.runtime.limits))
    turn.prompt_time = reader.now
    reader.calls.unavailable_tools = list_unavailable_tools(turn.runtime.sources, turn.tool_runner)
    previous_question = ""
    if not turn.route.fleet_call:
        if turn.previous_turns:
            previous_question = read_stored_question(turn.previous_turns[-1]).text
        turn.frame = _choose_frame(turn, reader)
    runbook_search = FirstRunbookSearch(turn, previous_question)
    if turn.route.fleet_call:
        blocks = _gather_fleet_blocks(turn, reader, turn.route.fleet_call)
    elif turn.is_follow_up:
        blocks = [f"It is {format_time(reader.now)}. {FOLLOW_UP_PROMPT}"]
        blocks += _format_evidence_blocks(turn, build_connected_platforms_evidence(turn.tool_runner))
        blocks += _format_evidence_blocks(turn, [turn.route.lookup])
    else:
        blocks = _gather_frame_blocks(turn, reader, previous_question)
    blocks += runbook_search.collect_blocks(emit)
    blocks += _format_evidence_blocks(turn, turn.quoted_evidence.values())
    linked_records = collect_own_records(turn, turn.question.linked_conversations)
    linked_evidence = convert_discussion_to_evidence(linked_records, turn.tool_runner, LINKED_RECORDS_SUBJECT)
    blocks += _format_evidence_blocks(turn, linked_evidence)
    blocks += recall_notes_for_model(turn, previous_question)
    if turn.question.asks_for_summary:
        blocks += _gather_summary_blocks(turn)
    if turn.unread_notices:
        blocks.append(UNREAD_CONTENT_PROMPT)
    context_text = "\n\n".join(blocks)
    if turn.briefing is None:
        return context_text
    both_questions = f"{turn.question_prompt} {previous_question}"
    provider = turn.models[0].provider
    earlier_briefs = [str(previous_turn.answer.get("brief", "")) for previous_turn in turn.previous_turns]
    known_text = "\n".join([context_text, *earlier_briefs])
    return context_text + turn.briefing.load_team_instructions(provider, reader, both_questions, known_text)


def _gather_summary_blocks(turn: ActiveTurn) -> list[str]:
    discussion = convert_discussion_to_evidence(turn.question.discussion, turn.tool_runner)
    blocks = [*_format_evidence_blocks(turn, discussion), DISCUSSION_PROMPT]
    if own_records := collect_own_records(turn, turn.question.summarized_conversations):
        record_evidence = convert_discussion_to_evidence(own_records, turn.tool_runner, OWN_RECORDS_SUBJECT)
        blocks += [*_format_evidence_blocks(turn, record_evidence), OWN_RECORDS_PROMPT]
    if turn.unread_notices:
        notices = "\n".join(turn.unread_notices)
        blocks.append(wrap_in_evidence_markers("Readers see this below the answer", notices))
    return blocks


def _gather_frame_blocks(turn: ActiveTurn, reader: Reader, previous_question: str) -> list[str]:
    text = f"{turn.append_default_namespace(reader)} {previous_question}".strip()
    if turn.frame in DIAGNOSING_FRAMES:
        blocks = [_describe_incident(turn, reader, text)]
        calls = []
    else:
        is_live = has_live_sources(reader.calls.unavailable_tools)
        blocks = [f"It is {format_time(reader.now)}.{' Nothing was checked for faults.' if is_live else ''}"]
        calls = list(plan_cluster_reads(reader, text, turn.frame))
    if failed_call := reader.names.find_missing_namespace(turn.question_text):
        turn.notices.append(f"there is {failed_call.error}")
        blocks.append(f"The question has a false premise: there is {failed_call.error}")
    platforms = build_connected_platforms_evidence(turn.tool_runner)
    blocks += _format_evidence_blocks(turn, [*platforms, turn.route.lookup])
    # The model gets the following results whole, so they count as its own calls for who may see the answer.
    turn.initial_evidence_count = len(turn.evidence.list_with_display_ids())
    labels = {folder.label for folder in turn.runtime.knowledge.folders}
    if all(can_send_source(turn, label) for label in labels) and not turn.question.asks_for_summary:
        calls += plan_code_reads(text, turn.frame)
    results = [call.evidence for call in reader.calls.run_calls_in_parallel(calls)]
    return blocks + _format_evidence_blocks(turn, results)


def _choose_frame(turn: ActiveTurn, reader: Reader) -> Frame:
    """Return the question's frame. In a first question, quoted text keeps the diagnosis in view."""
    if turn.alert:
        return "incident"
    is_live = has_live_sources(reader.calls.unavailable_tools)
    if turn.question.asks_for_summary and is_live:
        return "open"
    frame = choose_question_frame(turn.question_text, has_live_sources=is_live)
    if turn.is_follow_up:
        return frame
    if frame == "open" and is_about_files_only(turn.question_text):
        names_object = any(
            mention.is_exact for mention in reader.names.find_object_mentions(turn.question_text)
        )
        frame = "open" if names_object else "lookup"
    if frame in DIAGNOSING_FRAMES or not is_live:
        return frame
    return "open" if turn.quoted_evidence else frame


def _describe_incident(turn: ActiveTurn, reader: Reader, text: str) -> str:
    from interlock.agent.context.initial_context import build_initial_context
    from interlock.agent.context.telemetry import TELEMETRY_TOOLS

    alert = turn.alert
    if alert is None and turn.quoted_evidence:
        from interlock.agent.context.quoted_alerts import select_referenced_alert

        names_object = any(mention.is_exact for mention in reader.names.find_object_mentions(text))
        quoted_subject = None if names_object else select_referenced_alert(turn.quoted_evidence, reader)
        if quoted_subject and quoted_subject[1]["labels"]:
            alert = quoted_subject[1]
    return build_initial_context(
        reader,
        text,
        turn.runtime.redactor.clean_text,
        alert=alert,
        has_monitoring=has_monitors(turn.tool_runner),
        telemetry_tools=TELEMETRY_TOOLS - reader.calls.unavailable_tools,
    )


def _gather_fleet_blocks(turn: ActiveTurn, reader: Reader, fleet_call: ToolCall) -> list[str]:
    call = turn.call_fleet_tool(reader, fleet_call)
    blocks = [f"It is {format_time(reader.now)}.", FLEET_PROMPT]
    if call.evidence is None:
        blocks.append(f"{fleet_call.tool} failed, so no cluster was read: {call.error}")
    return blocks + _format_evidence_blocks(turn, [call.evidence])


def _format_evidence_blocks(turn: ActiveTurn, results: Iterable[Evidence | None]) -> list[str]:
    return [
        format_evidence_for_model(turn.evidence.get_display_id(evidence.id), evidence)
        for evidence in results
        if evidence
    ]
