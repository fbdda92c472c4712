"""Gathers the text that a language model gets with the question."""

from __future__ import annotations

from collections.abc import Callable

from interlock.agent.backends.platforms import build_connected_platforms_evidence
from interlock.agent.question.discussion import convert_discussion_to_evidence
from interlock.agent.question.model import read_stored_question
from interlock.agent.question.quotes import convert_alert_payload_to_evidence
from interlock.agent.turn.channel_tool import format_discussion_blocks
from interlock.agent.turn.clusters import describe_readable_clusters
from interlock.agent.turn.first_runbooks import FirstRunbookSearch
from interlock.agent.turn.investigation_tool import describe_alert
from interlock.agent.turn.notes import recall_notes_for_model
from interlock.agent.turn.own_records import OWN_RECORDS_SUBJECT, collect_own_records
from interlock.agent.turn.state import ActiveTurn
from interlock.core.clock import format_time
from interlock.core.messaging.events import Event

UNREAD_CONTENT_PROMPT = (
    "Some messages or files were not read, as readers are told. Do not guess what they hold."
)
SEVERAL_CLUSTERS_PROMPT = "Name the cluster in each call, as each command's context, and in the answer."
FOLLOW_UP_PROMPT = "This is a follow-up. Read anew before you say how anything stands now."
LINKED_RECORDS_SUBJECT = f"{OWN_RECORDS_SUBJECT} in the linked thread"


def gather_initial_context(turn: ActiveTurn, emit: Callable[[Event], None]) -> str:
    """Return the time, the clusters, the runbook search, what came with the question, and the team's knowledge.

    Only an alert is investigated at once. For any other question the model decides what to read.
    """
    previous_question = read_stored_question(turn.previous_turns[-1]).text if turn.previous_turns else ""
    with turn.limit_unasked_reads():
        context_text = "\n\n".join(_gather_blocks(turn, previous_question, emit))
    if turn.briefing is None:
        return context_text
    earlier_briefs = [previous_turn.answer.brief for previous_turn in turn.previous_turns]
    return context_text + turn.briefing.load_instructions_for_question(
        turn.named_clusters or [turn.briefing.cluster],
        question_text=f"{turn.question_prompt} {previous_question}",
        known_text="\n".join([context_text, *earlier_briefs]),
    )


def _gather_blocks(turn: ActiveTurn, previous_question: str, emit: Callable[[Event], None]) -> list[str]:
    question = turn.question
    runbook_search = FirstRunbookSearch(turn, previous_question)
    blocks = [f"It is {format_time(turn.prompt_time)}. {describe_readable_clusters(turn)}"]
    if turn.target.cluster:
        blocks.append(SEVERAL_CLUSTERS_PROMPT)
    if turn.is_follow_up:
        blocks.append(FOLLOW_UP_PROMPT)
    if turn.is_about_alert:
        blocks += describe_alert(turn, emit)
    blocks += turn.format_evidence_blocks(build_connected_platforms_evidence(turn.tool_runner))
    blocks += runbook_search.collect_blocks(emit)
    blocks += turn.format_evidence_blocks(turn.quoted_evidence.values())
    payload_evidence = convert_alert_payload_to_evidence(turn.question.alert, turn.tool_runner)
    blocks += turn.format_evidence_blocks(payload_evidence)
    linked_records = collect_own_records(turn, question.linked_conversations)
    linked_evidence = convert_discussion_to_evidence(linked_records, turn.tool_runner, LINKED_RECORDS_SUBJECT)
    blocks += turn.format_evidence_blocks(linked_evidence)
    blocks += recall_notes_for_model(turn, previous_question)
    if question.asks_for_summary:
        blocks += format_discussion_blocks(turn, question.discussion, question.summarized_conversations)
    if turn.unread_notices:
        blocks.append(UNREAD_CONTENT_PROMPT)
    return blocks
