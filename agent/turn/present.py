"""Builds the answer from a checked reply: its evidence, limits, diagnosis, offers and charts."""

from __future__ import annotations

import json
from collections.abc import Sequence

from interlock.agent.answers.answer import (
    Answer,
    CheckedReply,
    DiagnosisOut,
    Shown,
    build_plain_answer,
    collect_answer_limits,
    extract_diagnosis_verdict,
    list_cited_evidence,
    list_cited_ids,
)
from interlock.agent.answers.charts import Chart
from interlock.agent.answers.code_citations import put_cited_code_first
from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.finding import Finding
from interlock.agent.answers.offers import Offer
from interlock.agent.answers.written_citations import restrict_citations
from interlock.agent.backends.metrics import list_available_metric_tools
from interlock.agent.charts.curves import METRIC_TOOLS
from interlock.agent.charts.evidence import (
    measure_symptom,
    select_chart_evidence,
)
from interlock.agent.charts.results import build_named_tables, iter_result_notices
from interlock.agent.charts.selection import ChartSources, build_answer_charts
from interlock.agent.citations.sentences import extract_cited_ids
from interlock.agent.incidents.finding import derive_finding
from interlock.agent.incidents.quoted_files import collect_quoted_lines
from interlock.agent.offers.drafts import offer_draft
from interlock.agent.offers.fix_tool import build_checked_offers
from interlock.agent.offers.followed_runbook import is_team_runbook
from interlock.agent.offers.owners import GitOwnershipChecker
from interlock.agent.offers.remedies import MAX_OFFERS, build_offers_for_reply
from interlock.agent.offers.runbook_tasks import build_runbook_task_offers
from interlock.agent.offers.runbook_update import find_outdated_runbook
from interlock.agent.question.quotes import CHAT_TOOL
from interlock.agent.settings import BUILT_IN_MODEL
from interlock.agent.turn import cluster_coverage
from interlock.agent.turn.named_offers import list_named_offers
from interlock.agent.turn.notes import list_proposal_sources
from interlock.agent.turn.state import MAX_FRESH_AGE, ActiveTurn
from interlock.agent.visibility.call_records import list_uncited_calls
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.clock import format_short_age
from interlock.core.evidence.model import Evidence, FileLocator
from interlock.core.evidence.provenance import CLUSTER_PREFIX
from interlock.core.formats.json_view import JsonView, view_json
from interlock.core.source_outages import limit_source_wait

DIAGNOSIS_TOOL = "diagnose"


def build_final_answer(turn: ActiveTurn, reply: CheckedReply) -> Answer:
    """Build the complete answer from a checked reply.

    If tools were called but the answer shows no data from the cluster, and the cluster is unreachable,
    raise that error instead.
    """
    verdict = _select_diagnosis_verdict(turn, reply)
    if turn.mode != BUILT_IN_MODEL:
        turn.uncited_calls += list_uncited_calls(turn.list_focused_evidence(), turn.previous_turns)
    turn.uncited_calls += list_proposal_sources(turn)
    turn_limits = [
        *turn.limit_messages,
        *turn.notes.limits,
        *([f"stopped early: {turn.spend.stop_reason}"] if turn.spend.stop_reason else []),
    ]
    turn_limits += (
        cluster_coverage.describe_unchecked_clusters(
            turn.target, turn.tool_runner, turn.evidence, turn.runtime.clusters.default
        )
        + turn.unread_notices
    )
    if exceeded_reason := turn.tool_runner.time_limits.exceeded_reason:
        turn_limits.append(f"not everything was read: {exceeded_reason}")
        turn.notices.append(turn_limits[-1])
    draft, draft_offers = _present_draft(turn)
    offers = _select_offers(turn, reply, draft_offers)
    drafts = [draft] if draft else []
    tables, table_notices = build_named_tables(turn.evidence, reply.named_forms, turn.named_series)
    reply = _report_cluster_coverage(turn, reply)
    reply = _add_command_footnote(turn, reply, offers)
    cited_evidence = list_cited_evidence(
        turn.evidence, reply.claims, verdict, (*reply.parts, *offers, *drafts, *tables)
    )
    turn.finding = _derive_turn_finding(turn, reply, verdict, cited_evidence)
    if charts := _build_charts(turn, reply, verdict, {evidence.id for evidence in cited_evidence}):
        cited_evidence = list_cited_evidence(
            turn.evidence, reply.claims, verdict, (*reply.parts, *offers, *drafts, *tables, *charts)
        )
    if turn.mode != BUILT_IN_MODEL:
        cited_evidence = [_lead_with_cited_code(evidence, reply) for evidence in cited_evidence]
    outdated_runbook = ""
    if turn.mode != BUILT_IN_MODEL and draft is None:
        outdated_runbook = find_outdated_runbook(reply.text, cited_evidence, turn.runtime)
    limits = collect_answer_limits(turn.evidence, turn_limits, reply.limits, cited_evidence)
    result_notices = list(iter_result_notices(turn.evidence, cited_evidence, tables))
    has_read_data = any(
        evidence.tool not in (DIAGNOSIS_TOOL, CHAT_TOOL, "fleet_find") for evidence in cited_evidence
    )
    if turn.mode != BUILT_IN_MODEL:
        attached_ids = list_cited_ids([], verdict, (*offers, *drafts, *tables, *charts))
        reply, cited_evidence = _hide_unwritten_citations(turn, reply, cited_evidence, attached_ids)
    answer = Answer(
        mode=turn.mode,
        brief=reply.brief,
        answer=reply.text,
        verdict=verdict,
        claims=reply.claims,
        evidence=cited_evidence,
        limits=limits,
        requests=[],
        usage=turn.spend.get_usage(),
        about=list(reply.subjects),
        parts=list(reply.parts),
        sections=list(reply.sections),
        offers=offers,
        charts=charts,
        tables=tables,
        draft=draft,
        outdated_runbook=outdated_runbook,
        note=turn.notes.proposal,
        needs_cluster=reply.needs_cluster,
        notices=[
            *_remark_on_undone_fixes(turn),
            *result_notices,
            *table_notices,
            *_describe_old_evidence(turn, cited_evidence),
            *turn.notices,
            *(turn.change_requester.notices if turn.change_requester else ()),
            *turn.unread_notices,
        ],
    )
    if answer.usage.tool_calls and not has_read_data:
        # No cluster data was read. If the reason is an unreachable cluster, raise that error instead of
        # answering.
        _require_reachable_cluster(turn)
    return (
        turn.briefing.attach_guidance_to_answer(answer)
        if turn.briefing and turn.mode != BUILT_IN_MODEL
        else answer
    )


def _remark_on_undone_fixes(turn: ActiveTurn) -> list[str]:
    """The model never gets the remarks, so it cannot copy one into a draft or a request."""
    changes = turn.changed_code.list_changes()
    if not changes:
        return []
    from interlock.agent.turn.undone_fixes import find_undone_fixes

    runner = turn.runtime.calls(turn.question.principal, turn.conversation)
    runner.add_backend(turn)
    remarks, calls = find_undone_fixes(turn.runtime, runner, changes)
    turn.uncited_calls += calls
    return remarks


def _describe_old_evidence(turn: ActiveTurn, cited_evidence: Sequence[Shown]) -> list[str]:
    """Return a notice of the age of the cited reads that are no longer fresh. Files and messages do not age."""
    now = turn.runtime.clock.now()
    cited_ids = {evidence.id for evidence in cited_evidence if evidence.tool != CHAT_TOOL}
    read_time_by_id = {
        display_id: evidence.taken_at
        for display_id, evidence in turn.evidence.list_with_display_ids()
        if display_id in cited_ids and now - evidence.taken_at > MAX_FRESH_AGE
        if not (evidence.kind == "document" and _has_file_locator(evidence))
    }
    if not read_time_by_id:
        return []
    age = format_short_age(now, min(read_time_by_id.values()))
    return [f"{', '.join(read_time_by_id)}: read up to {age} before this answer"]


def _hide_unwritten_citations(
    turn: ActiveTurn, reply: CheckedReply, cited_evidence: Sequence[Shown], attached_ids: set[str]
) -> tuple[CheckedReply, list[Shown]]:
    """Leave out the evidence that only the check cited. It still decides who may read the answer.

    `attached_ids` belong to what code shows beside the text, such as the verdict and the offers.
    """
    written_ids = set(extract_cited_ids(reply.text))
    if lookup := turn.route.lookup:  # the claims about it are Interlock's own
        written_ids.add(turn.evidence.get_display_id(lookup.id))
    shown_ids = {*written_ids, *attached_ids, turn.finding.diagnosis_id}
    # Other guards ask whether an answer shows messages of a chat.
    shown_ids.update(evidence.id for evidence in cited_evidence if evidence.tool == CHAT_TOOL)
    hidden_ids = {evidence.id for evidence in cited_evidence} - shown_ids
    for display_id, evidence in turn.evidence.list_with_display_ids():
        if display_id in hidden_ids:
            turn.uncited_calls += evidence.list_call_records()
    shown_evidence = [evidence for evidence in cited_evidence if evidence.id in shown_ids]
    return restrict_citations(reply, written_ids), shown_evidence


def _present_draft(turn: ActiveTurn) -> tuple[AnswerDraft | None, list[Offer]]:
    latest_draft = turn.drafts.find_latest_draft()
    if latest_draft is None or turn.mode == BUILT_IN_MODEL:
        return None, []
    draft, answer_draft = latest_draft
    if turn.change_requester is None:
        return answer_draft, []
    return offer_draft(turn.runtime.settings.get_section(ApprovalsSettings), draft, answer_draft)


def _select_offers(turn: ActiveTurn, reply: CheckedReply, draft_offers: list[Offer]) -> list[Offer]:
    """Put the changes that a person named first. An equal checked fix replaces one, because it has a symptom."""
    offers = list_named_offers(turn.evidence)
    if offers and (turn.mode == BUILT_IN_MODEL or not turn.can_offer):
        turn.notices.append("This answer has no button. Ask for the change in a new message.")
        return []
    if not offers:
        return _select_fix_offers(turn, reply, draft_offers)
    if "stopped" not in turn.step_marks:
        offers += build_checked_offers(turn.evidence, draft_offers)
    offers = [*{json.dumps([offer.action, offer.args], sort_keys=True): offer for offer in offers}.values()]
    if len({offer.label for offer in offers}) < len(offers):
        for index, offer in enumerate(offers):
            offers[index] = offer.model_copy(update={"label": f"({index + 1}) {offer.label}"})
    return offers


def _select_fix_offers(turn: ActiveTurn, reply: CheckedReply, draft_offers: list[Offer]) -> list[Offer]:
    if "stopped" in turn.step_marks or not turn.can_offer:
        return []
    if turn.step_marks:
        return (
            build_checked_offers(turn.evidence, draft_offers)
            if "offered" in turn.step_marks
            else draft_offers
        )
    offers = draft_offers
    if turn.mode != BUILT_IN_MODEL:
        offers = build_checked_offers(turn.evidence, draft_offers)
    return offers or build_change_offers(turn, reply)


def _list_claim_evidence(turn: ActiveTurn, reply: CheckedReply) -> list[Evidence]:
    cited_ids = {display_id for claim in reply.claims for display_id in claim.evidence}
    return [
        evidence for display_id, evidence in turn.evidence.list_with_display_ids() if display_id in cited_ids
    ]


def _has_file_locator(evidence: Evidence) -> bool:
    return any(isinstance(locator, FileLocator) for locator in evidence.locators)


def _add_command_footnote(turn: ActiveTurn, reply: CheckedReply, offers: Sequence[Offer]) -> CheckedReply:
    could_be_requested = bool(turn.change_requester and (offers or reply.suggested_actions))
    if turn.mode == BUILT_IN_MODEL or not could_be_requested:
        return reply
    from interlock.agent.commands.cautions import add_command_footnote

    documents = [
        evidence.full_text
        for evidence in _list_claim_evidence(turn, reply)
        if evidence.kind == "document" and _has_file_locator(evidence)
    ]
    return add_command_footnote(reply, "\n".join(documents))


def _is_about_no_cluster(turn: ActiveTurn, reply: CheckedReply) -> bool:
    """Return whether a model read no cluster or cited only files, so that no cluster's name belongs in its text.

    The answer's limits still list the clusters that were not read.
    """
    if turn.mode == BUILT_IN_MODEL:
        return False
    if turn.route.note or turn.tool_runner.unreachable_clusters:
        return False
    used_evidence = _list_claim_evidence(turn, reply)
    if not used_evidence or not all(map(_has_file_locator, used_evidence)):
        used_evidence = [evidence for _, evidence in turn.evidence.list_with_display_ids()]
    calls = (call for evidence in used_evidence for call in evidence.list_call_records())
    return not any(call.find_source_reads(CLUSTER_PREFIX) for call in calls)


def _lead_with_cited_code(evidence: Shown, reply: CheckedReply) -> Shown:
    from interlock.agent.answers.used_pages import put_used_pages_first

    statements = [claim.text for claim in reply.claims if evidence.id in claim.evidence]
    locators = put_used_pages_first(evidence.locators, evidence.text, statements)
    return evidence.model_copy(update={"locators": put_cited_code_first(locators, [reply.text])})


def _report_cluster_coverage(turn: ActiveTurn, reply: CheckedReply) -> CheckedReply:
    """Make the reply name its cluster, the other clusters that have its workload, and those not read."""
    is_model_reply = turn.mode != BUILT_IN_MODEL
    is_about_no_cluster = _is_about_no_cluster(turn, reply)
    if (
        is_model_reply
        and not is_about_no_cluster
        and turn.single_cluster
        and turn.single_cluster not in turn.tool_runner.unreachable_clusters
        and not cluster_coverage.has_read_other_clusters(turn.target, turn.evidence, turn.route.lookup)
    ):
        reply = cluster_coverage.name_cluster_in_model_reply(reply, turn.single_cluster)
    if lookup := turn.route.lookup:
        reply = cluster_coverage.cite_workload_lookup(reply, lookup, turn.evidence.get_display_id(lookup.id))
    if is_about_no_cluster:
        return reply
    sentences = [
        turn.route.note,
        *cluster_coverage.list_coverage_sentences(turn.target, turn.tool_runner, turn.evidence),
    ]
    return cluster_coverage.append_sentences_to_brief(
        reply, [*filter(None, sentences)], is_markdown=is_model_reply
    )


def _require_reachable_cluster(turn: ActiveTurn) -> None:
    clusters, time_limits = turn.runtime.clusters, turn.tool_runner.time_limits
    time_limits.raise_if_not_responding(turn.target.cluster or clusters.default)
    if not time_limits.exceeded_reason:
        clusters.require_reachable(turn.question.principal, turn.target.cluster)


def build_change_offers(turn: ActiveTurn, reply: CheckedReply) -> list[Offer]:
    """Return the redacted offers for a reply: change requests that one button press submits.

    There are none if changes are disabled, or the question is about several clusters.
    """
    if turn.change_requester is None:
        return []
    if turn.fleet_report or len(set(turn.investigated_clusters)) > 1:
        return []

    cluster = turn.target.cluster or turn.runtime.clusters.default
    if turn.mode != BUILT_IN_MODEL:
        turn.release_snapshots()
    owners = GitOwnershipChecker(turn.runtime, turn.change_requester.change_client)
    offers: list[Offer] = []
    refusals: list[str] = []
    if turn.mode == BUILT_IN_MODEL or not any(map(is_team_runbook, _list_claim_evidence(turn, reply))):
        offers, refusals = build_offers_for_reply(
            reply, turn.evidence, turn.tool_runner, cluster, turn.question_text, owners
        )
    catalogue = turn.runtime.settings.get_section(ApprovalsSettings).task_catalogue
    task_offers, task_refusals = build_runbook_task_offers(reply, turn.evidence, catalogue, cluster)
    offers = [*offers, *task_offers][:MAX_OFFERS]
    refusals += task_refusals
    turn.notices += map(turn.runtime.redactor.clean_text, refusals)
    redact = turn.runtime.redactor.clean_value
    return [Offer.model_validate(redact(offer.model_dump(mode="json"))[0]) for offer in offers]


def _derive_turn_finding(
    turn: ActiveTurn, reply: CheckedReply, verdict: DiagnosisOut | None, cited_evidence: Sequence[Shown]
) -> Finding:
    data_by_id = {display_id: evidence.data for display_id, evidence in turn.evidence.list_with_display_ids()}
    new_evidence = [evidence for evidence in cited_evidence if evidence.id not in turn.evidence.earlier_ids]
    answer = build_plain_answer(reply.brief, reply.text, turn.mode)
    answer = answer.model_copy(update={"claims": reply.claims, "verdict": verdict, "evidence": new_evidence})

    def load_data(evidence: Shown) -> JsonView:
        return view_json(data_by_id[evidence.id])

    finding = derive_finding(answer, load_data, turn.prompt_time)
    answer = answer.model_copy(update={"sections": reply.sections, "evidence": cited_evidence})
    return finding.model_copy(update={"quoted_lines": collect_quoted_lines(answer, load_data)})


def _build_charts(
    turn: ActiveTurn, reply: CheckedReply, verdict: DiagnosisOut | None, cited_ids: set[str]
) -> list[Chart]:
    """Return the charts of a reply. They are drawn from redacted evidence, never from the reply's text."""
    is_built_in = turn.mode == BUILT_IN_MODEL
    if not ((is_built_in and reply.shows_charts) or turn.named_series):
        return []
    evidence = select_chart_evidence(turn.evidence, {*cited_ids, *turn.named_series})
    diagnosis = None
    if verdict and verdict.state != "healthy" and not (is_built_in and turn.finding.suspect):
        diagnosis = _select_diagnosis(turn, reply)
    elif verdict is None:
        diagnosis = evidence.get(turn.finding.diagnosis_id)
    if list_available_metric_tools(turn.tool_runner) and not any(
        entry.tool in METRIC_TOOLS for entry in evidence.values()
    ):
        measurement = None
        if diagnosis and is_built_in and not turn.spend.stop_reason:
            with limit_source_wait(turn.runtime.limits.source_seconds):
                measurement = measure_symptom(diagnosis, turn.tool_runner.call_tool)
        if measurement:
            evidence[turn.evidence.get_display_id(measurement.id)] = measurement
    diagnosis_id = turn.evidence.get_display_id(diagnosis.id) if diagnosis else ""
    if diagnosis:
        evidence[diagnosis_id] = diagnosis
    sources = ChartSources(
        evidence,
        diagnosis_id,
        finding=turn.finding,
        named_series=turn.named_series,
        alert=turn.alert,
    )
    return build_answer_charts(sources)


def _select_diagnosis_verdict(turn: ActiveTurn, reply: CheckedReply) -> DiagnosisOut | None:
    diagnosis = _select_diagnosis(turn, reply)
    return extract_diagnosis_verdict(diagnosis, turn.evidence) if diagnosis else None


def _select_diagnosis(turn: ActiveTurn, reply: CheckedReply) -> Evidence | None:
    """Return the diagnosis that goes with the reply, or None.

    Use the diagnosis that the reply specifies, else the one that its first claim cites, else the last one
    about its subjects. Other diagnoses were only exploratory.
    """
    diagnoses = {
        display_id: evidence
        for display_id, evidence in turn.evidence.list_with_display_ids()
        if evidence.tool == DIAGNOSIS_TOOL
    }
    if reply.diagnosis_id is not None:
        return diagnoses[reply.diagnosis_id] if reply.diagnosis_id else None
    first_claim_ids = reply.claims[0].evidence if reply.claims else ()
    cited_diagnoses = [diagnoses[display_id] for display_id in first_claim_ids if display_id in diagnoses]
    candidates = (
        cited_diagnoses
        or [evidence for evidence in diagnoses.values() if _is_relevant_diagnosis(evidence, reply.subjects)][
            -1:
        ]
    )
    return candidates[0] if candidates else None


def _is_relevant_diagnosis(diagnosis: Evidence, subjects: Sequence[str]) -> bool:
    """Return whether a diagnosis belongs with an answer about `subjects`.

    It does if it has an explicit scope, if `subjects` is empty, if it has no facts, or if its first fact is
    about one of the subjects.
    """
    if diagnosis.args.keys() - {"cluster"} or not subjects:
        return True
    verdict = view_json(diagnosis.data).get_child("verdict")
    first_facts = verdict.get_children("brief_facts")[:1]
    return all(
        fact.get_text("subject", "name") in {name.split("/")[-1].split()[-1] for name in subjects}
        for fact in first_facts
    )
