"""Gathers the text that a language model gets with the question."""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import dataclass

from interlock.agent.access.backends.platforms import build_connected_platforms_evidence
from interlock.agent.intake.discussion import convert_discussion_to_evidence
from interlock.agent.intake.model import read_stored_question
from interlock.agent.intake.quotes import convert_alert_payload_to_evidence
from interlock.agent.team.briefing import TeamBriefing
from interlock.agent.turn.channel_tool import format_discussion_blocks
from interlock.agent.turn.clusters import describe_readable_clusters
from interlock.agent.turn.command_evidence import load_command_evidence
from interlock.agent.turn.first_runbooks import FirstRunbookSearch
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.investigation_tool import Investigator
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.notes import TurnNotes
from interlock.agent.turn.own_records import OWN_RECORDS_SUBJECT, OwnRecords
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.services import TurnServices
from interlock.core.clock import format_time
from interlock.core.messaging.events import Event

UNREAD_CONTENT_PROMPT = (
    "Some messages or files were not read, as readers are told. Do not guess what they hold."
)
SEVERAL_CLUSTERS_PROMPT = "Name the cluster in each call, as each command's context, and in the answer."
FOLLOW_UP_PROMPT = "This is a follow-up. Read anew before you say how anything stands now."
LINKED_RECORDS_SUBJECT = f"{OWN_RECORDS_SUBJECT} in the linked thread"


@dataclass(frozen=True)
class ContextGatherer:
    """Makes the first reads of a question."""

    runtime: TurnServices
    inquiry: Inquiry
    models: TurnModels
    reads: TurnReads
    remarks: Remarks
    briefing: TeamBriefing
    notes: TurnNotes
    own_records: OwnRecords
    investigator: Investigator

    def gather_initial_context(self, emit: Callable[[Event], None]) -> str:
        """Return the time, the clusters, the runbook search, what came with the question, and the team's knowledge.

        Only an alert is investigated at once. For any other question the model decides what to read.
        """
        previous_question = (
            read_stored_question(self.inquiry.previous_turns[-1]).text if self.inquiry.previous_turns else ""
        )
        with self.reads.limit_unasked_reads():
            context_text = "\n\n".join(self._gather_blocks(previous_question, emit))
        earlier_briefs = [previous_turn.answer.brief for previous_turn in self.inquiry.previous_turns]
        return context_text + self.briefing.load_instructions_for_question(
            self.inquiry.named_clusters or [self.briefing.cluster],
            question_text=f"{self.inquiry.prompt} {previous_question}",
            known_text="\n".join([context_text, *earlier_briefs]),
        )

    def _gather_blocks(self, previous_question: str, emit: Callable[[Event], None]) -> list[str]:
        question = self.inquiry.question
        runbook_search = FirstRunbookSearch(
            self.runtime, self.inquiry, self.models, self.reads, self.remarks, previous_question
        )
        blocks = [
            f"It is {format_time(self.reads.prompt_time)}. {describe_readable_clusters(self.runtime, self.inquiry, self.reads)}"
        ]
        if self.reads.target.cluster:
            blocks.append(SEVERAL_CLUSTERS_PROMPT)
        if self.inquiry.is_follow_up:
            blocks.append(FOLLOW_UP_PROMPT)
        if self.inquiry.is_about_alert:
            blocks += self.investigator.describe_alert(emit)
        blocks += self.reads.format_evidence_blocks(
            build_connected_platforms_evidence(self.reads.tool_runner)
        )
        blocks += runbook_search.collect_blocks(emit)
        blocks += self.reads.format_evidence_blocks(self.reads.quoted_evidence.values())
        if question.command_id:
            output = load_command_evidence(self.runtime, self.reads, self.inquiry.asker, question.command_id)
            blocks += self.reads.format_evidence_blocks([output])
        payload_evidence = convert_alert_payload_to_evidence(
            self.inquiry.question.alert, self.reads.tool_runner
        )
        blocks += self.reads.format_evidence_blocks(payload_evidence)
        linked_records = self.own_records.collect_quotes(question.linked_conversations)
        linked_evidence = convert_discussion_to_evidence(
            linked_records, self.reads.tool_runner, LINKED_RECORDS_SUBJECT
        )
        blocks += self.reads.format_evidence_blocks(linked_evidence)
        blocks += self.notes.recall_notes_for_model(previous_question)
        if question.asks_for_summary:
            blocks += format_discussion_blocks(
                self.reads,
                self.remarks,
                self.own_records,
                question.discussion,
                question.summarized_conversations,
            )
        if self.remarks.unread_notices:
            blocks.append(UNREAD_CONTENT_PROMPT)
        return blocks
