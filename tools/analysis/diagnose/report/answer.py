"""Converts a verdict into the tool's result.

It fetches the evidence for the claims through the registry, in few calls.

A claim that a check inferred from evidence cites that evidence and this report, which states the inference. A
claim of absence cites only this report.
"""

from __future__ import annotations

from collections.abc import Iterator, Mapping, Sequence
from dataclasses import replace
from datetime import datetime

from pydantic import JsonValue

from interlock.core.clock import format_time
from interlock.core.errors import InterlockError
from interlock.core.evidence.gaps import format_unread
from interlock.core.evidence.model import Evidence, QueryLocator
from interlock.core.formats.mappings import group_items
from interlock.core.text.wording import format_count, join_first_names
from interlock.tools.analysis.diagnose.engine import CheckedDiagnosis
from interlock.tools.analysis.diagnose.findings.workload_state import list_current_serving_pods
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding, Moment
from interlock.tools.analysis.diagnose.problem import Problem
from interlock.tools.analysis.diagnose.report.all_clear import list_unjudged_conditions
from interlock.tools.analysis.diagnose.report.changes import (
    build_timeline_focus,
    format_timeline_lines,
    read_change_timeline,
)
from interlock.tools.analysis.diagnose.report.code_owner import build_terraform_owner_claims
from interlock.tools.analysis.diagnose.report.data import (
    DiagnosisReport,
    ReportClaim,
    ReportMoment,
    ReportVerdict,
)
from interlock.tools.analysis.diagnose.report.problems import build_brief_facts_json, list_harmless_log_errors
from interlock.tools.analysis.diagnose.report.ruled_out import describe_passed_checks
from interlock.tools.analysis.diagnose.report.suggest import suggest_search_queries
from interlock.tools.analysis.diagnose.report.verbatim import (
    has_all_names_in_evidence,
    is_verbatim_in_evidence,
    mentions_field_change,
)
from interlock.tools.analysis.diagnose.report.verdict import Diagnosis
from interlock.tools.analysis.diagnose.sentences import (
    build_diagnosis_brief,
    describe_cause_origin,
    describe_next_step,
    describe_problem_cause,
    describe_problem_impact,
    describe_problem_state,
)
from interlock.tools.tool import Context, ToolCall
from interlock.tools.typed_tool import TypedResult

_MAX_EVIDENCE_CALLS = 14
SELF_EVIDENCE_ID = "self"
"""Placeholder for this result in the evidence ids of a claim.

The result gets its own id only after the tool returns.
"""


def build_diagnosis_result(
    diagnosis_context: DiagnosisContext,
    diagnosed: CheckedDiagnosis,
    verdict: Diagnosis,
    context: Context,
    subject: str,
) -> TypedResult[DiagnosisReport]:
    """Build the result of the diagnose tool from a verdict, and fetch the evidence for its claims."""
    collector = _EvidenceCollector(
        context, diagnosis_context.cloud.evidence_by_call if diagnosis_context.cloud else {}
    )
    if diagnosed.chains and verdict.state == "active":
        code_claims = build_terraform_owner_claims(diagnosed.chains[0], context)
        verdict = replace(verdict, claims=(*verdict.claims, *code_claims))
    evidence_ids_by_claim = {
        claim.text: tuple(collector.iter_claim_evidence_ids(claim.text, claim.evidence_calls))
        for claim in verdict.claims
    }
    claims = [
        ReportClaim(text=claim.text, evidence=list(evidence_ids_by_claim[claim.text]), role=claim.role)
        for claim in verdict.claims
    ]
    problems = [_attach_evidence_to_problem(problem, evidence_ids_by_claim) for problem in verdict.problems]
    noise = list_harmless_log_errors(diagnosis_context, diagnosed.noise)
    chains = diagnosed.chains if any(problem.is_ongoing for problem in problems) else ()
    timeline = [
        ReportMoment(
            at=format_time(moment.at),
            text=moment.statement.text,
            evidence=list(collector.iter_timeline_evidence_ids(moment)),
        )
        for moment in verdict.timeline
    ]
    suggested_queries = suggest_search_queries(diagnosis_context, diagnosed)
    brief_sentences = build_diagnosis_brief(
        problems, diagnosis_context.now, _describe_calm_state(diagnosis_context)
    )
    behaviour = diagnosis_context.behaviour
    has_failing_work = behaviour is not None and behaviour.harm_symptom is not None
    if verdict.caveat and has_failing_work and not any(problem.is_ongoing for problem in problems):
        brief_sentences = [verdict.caveat, "No check explains it."]
    elif verdict.caveat:
        brief_sentences = [brief_sentences[0], verdict.caveat][:: -1 if verdict.doubts_only_neighbours else 1]
    elif verdict.state == "unknown" and not problems:
        brief_sentences = list(verdict.summary[:1])
    omitted_sentences = _list_sentences_omitted_from_brief(problems, diagnosis_context.now, brief_sentences)
    report_lines = _iter_report_lines(
        diagnosed, verdict, [*omitted_sentences, *(noise_entry.support[0].text for noise_entry in noise)]
    )
    coverage = behaviour.coverage if behaviour else None
    focus = build_timeline_focus(diagnosis_context, chains, problems)
    changes = read_change_timeline(diagnosis_context, focus) if focus and chains else None
    change_reader = diagnosis_context.changes if chains else None
    limits = tuple(
        dict.fromkeys(
            (
                *diagnosis_context.list_limitations(),
                *_describe_unread_logs(diagnosis_context),
                *list_unjudged_conditions(diagnosis_context)[:3],
                *collector.limits,
                *(change_reader.limits if change_reader else ()),
                *(diagnosis_context.cloud.limits if diagnosis_context.cloud else ()),
            )
        )
    )
    data = DiagnosisReport(
        verdict=ReportVerdict(
            category=verdict.category,
            state=verdict.state,
            summary=" ".join(verdict.summary),
            cause_chain=list(verdict.chain),
            timeline=timeline,
            ruled_out=list(verdict.ruled_out),
            confidence=verdict.confidence,
            brief_facts=list(map(build_brief_facts_json, problems)),
        ),
        problems=problems,
        noise=list(noise),
        claims=claims,
        findings=[
            _finding_to_json(finding)
            for finding in diagnosed.findings
            if _should_list_finding(diagnosed, finding)
        ][:60],
        also_seen=[finding.headline.text for finding in diagnosed.side_findings[:10]],
        chains=[[finding.headline.text for finding in chain.findings] for chain in diagnosed.chains],
        limits=list(limits),
        suggested=suggested_queries,
        brief=" ".join(brief_sentences),
        report=[
            *brief_sentences,
            *([coverage.describe()] if coverage else []),
            *(line for line in report_lines if diagnosed.findings or f"{line}." not in brief_sentences),
            *describe_passed_checks(diagnosis_context, diagnosed),
            *format_timeline_lines(changes),
        ],
        caveat=verdict.caveat or None,
        doubts_only_neighbours=verdict.doubts_only_neighbours or None,
        harm=behaviour.harm_symptom if behaviour else None,
        stopped_work=behaviour.stopped_work if behaviour else None,
        coverage=coverage,
        focus=focus,
        what_changed=changes,
    )
    locator = QueryLocator(system="diagnose", query=subject or ", ".join(diagnosis_context.namespaces[:5]) or "everything",
                           start=diagnosis_context.now - diagnosis_context.window, end=diagnosis_context.now)  # fmt: skip
    return TypedResult(
        "report",
        subject,
        data,
        (
            locator,
            *(diagnosis_context.changes.locators if diagnosed.chains and diagnosis_context.changes else ()),
        ),
        limits,
        f"{verdict.state}: {verdict.category}",
    )


def _describe_calm_state(context: DiagnosisContext) -> str:
    pods = [pod for pod in list_current_serving_pods(context) if context.is_in_question(pod.workload)]
    if not pods:
        return "No check finds a fault."
    count = f"{sum(pod.ready for pod in pods)} of {format_count(len(pods), 'pod')}"
    return f"{count} {'is' if len(pods) == 1 else 'are'} ready, and no check finds a fault."


def _attach_evidence_to_problem(
    problem: Problem, evidence_ids_by_claim: Mapping[str, tuple[str, ...]]
) -> Problem:
    """Return the problem with only the statements that the verdict claims, and their evidence ids."""
    claimed_support = {
        statement.text: statement for statement in problem.support if statement.text in evidence_ids_by_claim
    }
    support = tuple(
        statement.model_copy(update={"evidence": evidence_ids_by_claim[text]})
        for text, statement in claimed_support.items()
    )
    evidence = tuple(
        dict.fromkeys(
            (*(evidence_id for statement in support for evidence_id in statement.evidence), SELF_EVIDENCE_ID)
        )
    )
    return problem.model_copy(update={"support": support, "evidence": evidence})


def _list_sentences_omitted_from_brief(
    problems: Sequence[Problem], now: datetime, brief_sentences: Sequence[str]
) -> list[str]:
    """Return the sentences about ongoing problems that are not in the brief (the opening summary)."""
    ongoing_problems = (problem for problem in problems if problem.is_ongoing)
    all_sentences = (
        sentence
        for problem in ongoing_problems
        for sentence in (
            describe_problem_state(problem, now),
            describe_problem_cause(problem),
            describe_cause_origin(problem, now),
            describe_next_step(problem),
            describe_problem_impact(problem),
        )
    )
    return [sentence for sentence in all_sentences if sentence and sentence not in brief_sentences]


class _EvidenceCollector:
    """Calls tools to get evidence, each call once and at most `_MAX_EVIDENCE_CALLS` in total.

    Failed calls are noted in `limits`.
    """

    def __init__(self, context: Context, known_evidence: Mapping[ToolCall, Evidence | None]) -> None:
        self._context = context
        self._evidence_by_call = dict(known_evidence)
        self.limits: list[str] = []

    def iter_claim_evidence_ids(self, text: str, calls: Sequence[ToolCall]) -> Iterator[str]:
        """Yield the ids of the evidence from `calls` that contains the sentence word for word.

        If there is none, yield the ids of all that evidence, provided that it contains every name in the
        sentence. Add the id of this report if there is no word-for-word match or the sentence mentions a
        field change.
        """
        for call in calls:
            if call not in self._evidence_by_call and len(self._evidence_by_call) < _MAX_EVIDENCE_CALLS:
                self._evidence_by_call[call] = self._fetch_evidence(call)
        evidence = [fetched for call in calls if (fetched := self._evidence_by_call.get(call)) is not None]
        verbatim_ids = [source.id for source in evidence if is_verbatim_in_evidence(text, source)]
        if verbatim_ids:
            yield from verbatim_ids
        elif evidence and has_all_names_in_evidence(text, evidence):
            yield from (source.id for source in evidence)
        if not verbatim_ids or mentions_field_change(text):
            yield SELF_EVIDENCE_ID

    def iter_timeline_evidence_ids(self, moment: Moment) -> Iterator[str]:
        """Yield the evidence ids of a timeline entry.

        Also yield the id of the diagnosis report itself if that evidence does not contain the entry's time.
        """
        text = moment.statement.text
        ids = [
            evidence_id
            for evidence_id in self.iter_claim_evidence_ids(text, moment.statement.evidence_calls)
            if evidence_id != SELF_EVIDENCE_ID
        ]
        yield from ids
        if not any(
            is_verbatim_in_evidence(f"{format_time(moment.at)} {text}", evidence)
            for evidence in self._evidence_by_call.values()
            if evidence and evidence.id in ids
        ):
            yield SELF_EVIDENCE_ID

    def _fetch_evidence(self, call: ToolCall) -> Evidence | None:
        try:
            return self._context.call_tool(call.tool, dict(call.args))
        except InterlockError as error:
            self.limits.append(f"no evidence by {call.tool}: {error.message}")
            return None


def _should_list_finding(diagnosed: CheckedDiagnosis, finding: Finding) -> bool:
    """Return whether a finding belongs in the list of findings: it is active or ended recently, and it is not
    only a note.
    """
    return not finding.is_note and (finding.state == "active" or finding in diagnosed.inactive_findings)


def _finding_to_json(finding: Finding) -> JsonValue:
    return {
        "check": finding.check,
        "severity": finding.severity,
        "category": finding.category,
        "subject": str(finding.subject),
        "workload": str(finding.workload),
        "state": finding.state,
        "since": format_time(finding.since) if finding.since else None,
        "until": format_time(finding.until) if finding.until else None,
        "statements": [finding.headline.text, *(statement.text for statement in finding.details)],
    }


def _describe_unread_logs(context: DiagnosisContext) -> Iterator[str]:
    gaps = sorted(context.unread_logs, key=lambda gap: gap.reason == "absent")
    if gaps:
        subjects = join_first_names([gap.text.removeprefix("logs of ") for gap in gaps])
        yield format_unread(f"logs of {subjects}")


def _iter_report_lines(
    diagnosed: CheckedDiagnosis, verdict: Diagnosis, sentences: Sequence[str]
) -> Iterator[str]:
    """Yield the report, one statement per line. The report contains every claim word for word."""
    yield from dict.fromkeys(claim.text for claim in verdict.claims)
    yield from sentences
    for moment in verdict.timeline:
        yield f"{format_time(moment.at)} {moment.statement.text}"
    for finding in diagnosed.side_findings[:20]:
        yield f"also seen: {finding.headline.text}"
    for check, findings in group_items(diagnosed.findings, lambda finding: finding.check).items():
        if outcome := _summarize_findings(findings):
            yield f"checked {check}: {outcome}"


def _summarize_findings(findings: Sequence[Finding]) -> str:
    outcomes = [f"a note: {finding.headline.text}" for finding in findings if finding.is_note]
    outcomes += [f"over now: {finding.headline.text}" for finding in findings if finding.state == "recovered"]
    return outcomes[0] if outcomes else ""
