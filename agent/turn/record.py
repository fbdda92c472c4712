"""Stores an answered question and writes it to the audit log."""

from __future__ import annotations

from contextlib import suppress
from dataclasses import dataclass
from hashlib import sha256

from pydantic import JsonValue

from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.places import select_place_calls
from interlock.agent.answers.answer import Answer
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.stored import FINDING_FIELD
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.offers.fix_tool import FIX_TOOL_NAME
from interlock.agent.incidents.memory_index import build_subject_key
from interlock.agent.intake.model import ALERT_QUESTION, Question, StoredQuestion, format_question_prompt
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.turn.change_request import CHANGE_TOOL_NAME
from interlock.agent.turn.destination import Destination
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.models import TurnModels
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.reads import TurnReads
from interlock.agent.turn.services import TurnServices
from interlock.approvals.record.request_phrases import list_request_targets
from interlock.core.errors import StoreFailed

NOT_STORED_MESSAGE = "not in the audit log: our own database could not be written"


@dataclass(frozen=True)
class TurnRecorder:
    """Stores one answer with all that decides who may see it."""

    runtime: TurnServices
    inquiry: Inquiry
    models: TurnModels
    reads: TurnReads
    destination: Destination
    outcome: Outcome
    finding: Finding

    def store_answer(self, answer: Answer) -> Answer:
        """Store and audit the turn. Return the answer, which then says what could not be stored."""
        if self.outcome.revises_finding and not self.destination.summary_conversation:
            from interlock.agent.turn.revision import KEPT_FINDING_NOTICE, mark_as_revision, revise_incident

            if revision := mark_as_revision(
                self.runtime, self.inquiry, self.finding, answer, self._build_stored_turn(answer)
            ):
                with suppress(StoreFailed):
                    if store_and_audit_turn(self.runtime, revision, self.inquiry.question):
                        revise_incident(self.runtime, self.inquiry, answer)
                        return answer
                return _add_not_stored_limit(answer)
            answer = answer.model_copy(update={"notices": [*answer.notices, KEPT_FINDING_NOTICE]})
        is_stored = store_and_audit_turn(self.runtime, self._build_stored_turn(answer), self.inquiry.question)
        return answer if is_stored else _add_not_stored_limit(answer)

    def _build_stored_turn(self, answer: Answer) -> Turn:
        """Build the turn to store, including its call records and data origins."""
        evidence = (evidence_entry for _, evidence_entry in self.reads.evidence.list_with_display_ids())
        uncited_calls = [*self.reads.uncited_calls, *self.reads.tool_runner.failed_calls]
        is_group_post = self.inquiry.question.group_reader and self.outcome.is_from_model
        if is_group_post or _holds_unchecked_text(self.reads, answer):
            for focused_evidence in self.reads.list_focused_evidence():
                uncited_calls += focused_evidence.list_call_records()
        answer_json = answer.model_dump(mode="json")
        if finding_json := self.finding.model_dump(mode="json", exclude_defaults=True):
            answer_json[FINDING_FIELD] = finding_json
        stored_answer = add_call_records(
            answer_json, evidence, uncited_calls, self.reads.tool_runner.object_names, self.runtime.sources
        )
        question = _build_stored_question(self.runtime, self.inquiry, self.outcome)
        if answer.offers and answer.mode != BUILT_IN_MODEL:
            question = question.model_copy(update={"reason_calls": self.reads.list_read_calls()})
        asked_cluster = self.inquiry.given_cluster if self.models.choices else question.cluster
        return Turn(
            self.destination.conversation,
            format_question_prompt(question.text, question.alert, asked_cluster),
            stored_answer,
            self.reads.origin_tracker.to_json(),
            key=self.inquiry.question.key,
            question_fields=question.model_dump(mode="json"),
            subject_keys=self._collect_subject_keys(answer),
        )

    def _collect_subject_keys(self, answer: Answer) -> tuple[str, ...]:
        """Add the objects that an investigation blames or offers to change, and the proposed note."""
        if self.destination.summary_conversation:
            return ()
        keys = {*self.destination.subject_keys, *([answer.note.id] if answer.note else [])}
        if self.reads.investigated_clusters or self.inquiry.alert:
            targets = {
                target for offer in answer.offers for target in list_request_targets(offer.action, offer.args)
            }
            if origin := self.finding.origin:
                targets.add((origin.namespace, origin.name))
            cluster = self.outcome.single_cluster or self.runtime.clusters.default
            keys.update(build_subject_key("object", cluster, *target) for target in targets)
        return tuple(sorted(keys))


def _add_not_stored_limit(answer: Answer) -> Answer:
    limits = list(dict.fromkeys([NOT_STORED_MESSAGE, *answer.limits]))
    return answer.model_copy(update={"limits": limits})


def _holds_unchecked_text(reads: TurnReads, answer: Answer) -> bool:
    """Return whether the answer has a model's reason or title, which no check compares with its citations."""
    has_offered_fix = any(
        evidence.tool == FIX_TOOL_NAME for _, evidence in reads.evidence.list_with_display_ids()
    )
    cites_reason = any(evidence.tool == CHANGE_TOOL_NAME for evidence in answer.evidence)
    return has_offered_fix or cites_reason or answer.draft is not None


def _build_stored_question(runtime: TurnServices, inquiry: Inquiry, outcome: Outcome) -> StoredQuestion:
    """Return the question to store. If a fleet tool's findings are in one cluster, a follow-up goes there."""
    findings = outcome.fleet_report.objects if outcome.fleet_report else ()
    clusters = {finding.cluster for finding in findings}
    cluster = clusters.pop() if len(clusters) == 1 else outcome.single_cluster
    text = runtime.redactor.clean_text(inquiry.question.text)
    asker = inquiry.asker
    has_place = bool(asker.channel and select_place_calls(inquiry.question.source_calls))
    uploads = [quote.upload for quote in inquiry.question.quotes if quote.origin == "question"]
    return StoredQuestion(
        text=text if text.strip() else ALERT_QUESTION,
        alert=inquiry.alert,
        cluster=cluster,
        asker_ids=[inquiry.asker.id, *inquiry.question.fed_by],
        is_public=inquiry.question.is_public,
        channel=inquiry.question.channel,
        is_for_members=has_place and asker.kind == "person",
        file_names=[runtime.redactor.clean_text(upload.name) for upload in uploads if upload],
    )


def store_and_audit_turn(runtime: TurnServices, turn: Turn, question: Question) -> bool:
    """Store the turn and write it to the audit log. Return whether both succeeded."""
    try:
        runtime.conversations.add_turn(turn, question.principal, shared=question.shared)
        is_stored = True
    except StoreFailed:
        is_stored = False
    audit_fields: dict[str, JsonValue] = {
        "principal": question.principal.id,
        "conversation": turn.conversation,
        "mode": turn.answer.mode,
        "sha256": sha256(turn.question.encode()).hexdigest(),
    }
    if question.is_automatic:
        audit_fields["automatic"] = True
    return runtime.audit.note("question.answered", audit_fields) and is_stored
