"""Builds the answer from a checked reply: its evidence, limits, diagnosis, offers and charts."""

from __future__ import annotations

from collections.abc import Callable, Sequence
from dataclasses import dataclass

from interlock.agent.access.visibility.call_records import list_uncited_calls
from interlock.agent.answers.answer import (
    Answer,
    CheckedReply,
    Shown,
    collect_answer_limits,
    extract_diagnosis_verdict,
    list_cited_evidence,
    list_cited_ids,
)
from interlock.agent.answers.charts.results import build_named_tables, iter_result_notices
from interlock.agent.answers.citations.sentences import extract_cited_ids
from interlock.agent.answers.code_citations import put_cited_code_first
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.written_citations import restrict_citations
from interlock.agent.changes.offers.open_requests import find_open_requests
from interlock.agent.changes.offers.runbook_update import find_outdated_runbook
from interlock.agent.intake.quotes import CHAT_TOOL
from interlock.agent.spend import Spend
from interlock.agent.turn import cluster_coverage
from interlock.agent.turn.answer_charts import build_charts
from interlock.agent.turn.answer_clusters import report_cluster_coverage, require_reachable_cluster
from interlock.agent.turn.answer_offers import OfferChooser
from interlock.agent.turn.fixed_verdict import limit_good_news
from interlock.agent.turn.inquiry import Inquiry
from interlock.agent.turn.notes import TurnNotes
from interlock.agent.turn.outcome import Outcome
from interlock.agent.turn.reads import MAX_FRESH_AGE, TurnReads
from interlock.agent.turn.remarks import Remarks
from interlock.agent.turn.reply_evidence import (
    DIAGNOSIS_TOOL,
    derive_turn_finding,
    has_file_locator,
)
from interlock.agent.turn.services import TurnServices
from interlock.core.clock import format_short_age


@dataclass(frozen=True)
class AnswerBuilder:
    """Presents one outcome."""

    runtime: TurnServices
    inquiry: Inquiry
    reads: TurnReads
    remarks: Remarks
    spend: Spend
    outcome: Outcome
    notes: TurnNotes
    offer_chooser: OfferChooser
    request_notices: Sequence[str]
    remark_on_undone_fixes: Callable[[], list[str]]

    def build_answer(self) -> tuple[Answer, Finding]:
        """Build the complete answer, and the finding that is stored with it.

        If tools were called but the answer shows no data from the cluster, and the cluster is unreachable,
        raise that error instead.
        """
        reads = self.reads
        outcome = self.outcome
        reply = outcome.reply
        diagnosis = reads.evidence.find_by_display_id(reply.diagnosis_id)
        verdict = extract_diagnosis_verdict(diagnosis, reads.evidence) if diagnosis else None
        if outcome.is_from_model:
            reads.uncited_calls += list_uncited_calls(
                reads.list_focused_evidence(), self.inquiry.previous_turns
            )
        reads.uncited_calls += self.notes.list_proposal_sources()
        turn_limits = self._collect_turn_limits()
        draft, draft_offers = self.offer_chooser.present_draft()
        offers = self.offer_chooser.select_offers(reply, draft_offers)
        open_requests = find_open_requests(
            self.runtime, self.inquiry.question, self.inquiry.conversation, offers
        )
        reads.uncited_calls += open_requests.calls
        offers = open_requests.offers
        drafts = [draft] if draft else []
        tables, table_notices = build_named_tables(reads.evidence, reply.named_forms, outcome.named_series)
        reply = report_cluster_coverage(reads, outcome, reply)
        cited_evidence = list_cited_evidence(
            reads.evidence, reply.claims, verdict, (*reply.parts, *offers, *drafts, *tables)
        )
        finding = derive_turn_finding(reads, outcome, reply, verdict, cited_evidence)
        if charts := build_charts(
            self.runtime,
            self.inquiry,
            reads,
            self.spend,
            outcome,
            finding,
            reply,
            verdict=verdict,
            cited_ids={evidence.id for evidence in cited_evidence},
        ):
            cited_evidence = list_cited_evidence(
                reads.evidence, reply.claims, verdict, (*reply.parts, *offers, *drafts, *tables, *charts)
            )
        if outcome.is_from_model:
            cited_evidence = [_lead_with_cited_code(evidence, reply) for evidence in cited_evidence]
        outdated_runbook = ""
        if outcome.is_from_model and draft is None:
            outdated_runbook = find_outdated_runbook(reply.text, cited_evidence, self.runtime)
        limits = collect_answer_limits(reads.evidence, turn_limits, reply.limits, cited_evidence)
        result_notices = list(iter_result_notices(reads.evidence, cited_evidence, tables))
        has_read_data = any(
            evidence.tool not in (DIAGNOSIS_TOOL, CHAT_TOOL, "fleet_find") for evidence in cited_evidence
        )
        if outcome.is_from_model:
            attached_ids = list_cited_ids([], verdict, (*offers, *drafts, *tables, *charts))
            attached_ids.add(finding.diagnosis_id)
            reply, cited_evidence = _hide_unwritten_citations(reads, reply, cited_evidence, attached_ids)
        elif verdict and diagnosis:
            verdict = limit_good_news(verdict, diagnosis, reply.subjects)
        answer = Answer(
            mode=outcome.mode,
            brief=reply.brief,
            answer=reply.text,
            verdict=verdict,
            claims=reply.claims,
            evidence=cited_evidence,
            limits=limits,
            requests=[],
            usage=self.spend.get_usage(),
            about=list(reply.subjects),
            parts=list(reply.parts),
            sections=list(reply.sections),
            offers=offers,
            open_requests=open_requests.ids,
            charts=charts,
            tables=tables,
            draft=draft,
            outdated_runbook=outdated_runbook,
            note=self.notes.session.proposal,
            needs_cluster=reply.needs_cluster,
            notices=[
                *self.remark_on_undone_fixes(),
                *result_notices,
                *table_notices,
                *_describe_old_evidence(self.runtime, reads, cited_evidence),
                *self.remarks.notices,
                *self.request_notices,
                *open_requests.notices,
                *self.remarks.unread_notices,
            ],
        )
        if answer.usage.tool_calls and not has_read_data:
            # No cluster data was read. If the reason is an unreachable cluster, raise that error instead of
            # answering.
            require_reachable_cluster(self.runtime, self.inquiry, reads)
        return answer, finding

    def _collect_turn_limits(self) -> list[str]:
        turn_limits = [
            *self.remarks.limits,
            *self.notes.session.limits,
            *([f"stopped early: {self.spend.stop_reason}"] if self.spend.stop_reason else []),
        ]
        turn_limits += (
            cluster_coverage.describe_unchecked_clusters(
                self.reads.target, self.reads.tool_runner, self.reads.evidence, self.runtime.clusters.default
            )
            + self.remarks.unread_notices
        )
        if exceeded_reason := self.reads.tool_runner.time_limits.exceeded_reason:
            turn_limits.append(f"not everything was read: {exceeded_reason}")
            self.remarks.notices.append(turn_limits[-1])
        return turn_limits


def _describe_old_evidence(
    runtime: TurnServices, reads: TurnReads, cited_evidence: Sequence[Shown]
) -> list[str]:
    """Return a notice of the age of the cited reads that are no longer fresh. Files and messages do not age."""
    now = runtime.clock.now()
    cited_ids = {evidence.id for evidence in cited_evidence if evidence.tool != CHAT_TOOL}
    read_time_by_id = {
        display_id: evidence.taken_at
        for display_id, evidence in reads.evidence.list_with_display_ids()
        if display_id in cited_ids and now - evidence.taken_at > MAX_FRESH_AGE
        if not (evidence.kind == "document" and has_file_locator(evidence))
    }
    if not read_time_by_id:
        return []
    age = format_short_age(now, min(read_time_by_id.values()))
    return [f"{', '.join(read_time_by_id)}: read up to {age} before this answer"]


def _hide_unwritten_citations(
    reads: TurnReads, reply: CheckedReply, cited_evidence: Sequence[Shown], attached_ids: set[str]
) -> tuple[CheckedReply, list[Shown]]:
    """Leave out the evidence that only the check cited. It still decides who may read the answer.

    `attached_ids` belong to what code shows beside the text, such as the verdict and the offers.
    """
    written_ids = set(extract_cited_ids(reply.text))
    if lookup := reads.route.lookup:  # the claims about it are Interlock's own
        written_ids.add(reads.evidence.get_display_id(lookup.id))
    shown_ids = {*written_ids, *attached_ids}
    # Other guards ask whether an answer shows messages of a chat.
    shown_ids.update(evidence.id for evidence in cited_evidence if evidence.tool == CHAT_TOOL)
    hidden_ids = {evidence.id for evidence in cited_evidence} - shown_ids
    for display_id, evidence in reads.evidence.list_with_display_ids():
        if display_id in hidden_ids:
            reads.uncited_calls += evidence.list_call_records()
    shown_evidence = [evidence for evidence in cited_evidence if evidence.id in shown_ids]
    return restrict_citations(reply, written_ids), shown_evidence


def _lead_with_cited_code(evidence: Shown, reply: CheckedReply) -> Shown:
    from interlock.agent.answers.used_pages import put_used_pages_first

    statements = [claim.text for claim in reply.claims if evidence.id in claim.evidence]
    locators = put_used_pages_first(evidence.locators, evidence.text, statements)
    return evidence.model_copy(update={"locators": put_cited_code_first(locators, [reply.text])})
