"""Reports a measured symptom before and after a change, as a turn of the conversation with a chart.

A turn carries its evidence, so only people who may read the source see the values.
"""

from __future__ import annotations

from collections.abc import Sequence
from contextlib import suppress
from dataclasses import dataclass
from datetime import timedelta
from itertools import pairwise
from math import ceil
from typing import TYPE_CHECKING, Protocol

from interlock.agent.access.interfaces import HasApprovals, HasConversations, HasStore
from interlock.agent.access.visibility.audience import VisibilityServices
from interlock.agent.access.visibility.call_records import add_call_records
from interlock.agent.access.visibility.data_origins import OriginTracker
from interlock.agent.answers.answer import ClaimOut, build_plain_answer, build_shown_evidence
from interlock.agent.answers.charts.model import Chart, ChartMark, ChartSeries
from interlock.agent.answers.charts.summary import summarize_chart
from interlock.agent.answers.turns import Turn
from interlock.agent.changes.follow_up.measurement import describe_value, format_probe_value, get_probe_unit
from interlock.agent.incidents.record import describe_remaining_work, load_incident_record
from interlock.core.clusters.read_tracking import ObjectNames
from interlock.core.errors import Forbidden
from interlock.core.text.wording import capitalize_sentence

if TYPE_CHECKING:
    from interlock.agent.changes.follow_up.series import SymptomSeries
    from interlock.approvals.record.changes import Change
    from interlock.approvals.record.follow_ups import Progress
    from interlock.approvals.record.symptoms import MeasuredSymptom, SymptomSample
    from interlock.core.evidence.model import Evidence
    from interlock.core.evidence.provenance import CallRecord
    from interlock.core.identity import Principal

REPORTED_STAGES = ("gone", "not_helped", "unknown")
SECOND_LOOK = "again"
JOB_LOG = "job-log"
LESSON = "lesson"
TURN_KEY_PREFIX = "follow:"
_MAX_CHART_STEPS = 360
_MAX_REPORTS_OF_STAGE = 3
"""A symptom that comes and goes reaches a stage again and again. The change itself shows every verdict."""


class ReportServices(VisibilityServices, HasStore, HasApprovals, HasConversations, Protocol):
    """What adding a turn to a conversation needs."""


@dataclass(frozen=True)
class RecoveryReport:
    """A follow-up at one of `REPORTED_STAGES`.

    `evidence` begins with that of the series, or else of the newest sample. `samples` are the values to draw.
    """

    change: Change
    progress: Progress
    symptom: MeasuredSymptom
    evidence: Sequence[Evidence]
    samples: Sequence[SymptomSample]
    request_count: str
    series: SymptomSeries | None = None


def build_turn_key(change_id: str, occasion: str) -> str:
    """Return the key under which the follow-up stores a turn, so that a retry adds no second one."""
    return f"{TURN_KEY_PREFIX}{change_id}:{occasion}"


def list_report_keys(change_id: str, stage: str) -> list[str]:
    """Return the keys of the first, second and later reports of a stage."""
    repeats = [f"{stage}-{number}" for number in range(2, _MAX_REPORTS_OF_STAGE + 1)]
    return [build_turn_key(change_id, occasion) for occasion in (stage, *repeats)]


def list_follow_up_turns(runtime: HasConversations, change_id: str) -> list[Turn]:
    """Return a Job's log, the reports, the second investigation and the proposed note of a change, oldest first."""
    keys = [build_turn_key(change_id, occasion) for occasion in (JOB_LOG, SECOND_LOOK, LESSON)]
    keys += [key for stage in REPORTED_STAGES for key in list_report_keys(change_id, stage)]
    turns = [turn for key in keys if (turn := runtime.conversations.find_turn_by_delivery_key(key))]
    return sorted(turns, key=lambda turn: turn.number)


def store_recovery_report(runtime: ReportServices, requester: Principal, report: RecoveryReport) -> None:
    """Add the report to the change's conversation, once."""
    change = report.change
    *earlier_stages, stage = [milestone.stage for milestone in report.progress.milestones]
    keys = list_report_keys(change.id, stage)
    key = keys[min(earlier_stages.count(stage), len(keys) - 1)]
    if not change.conversation or runtime.conversations.find_turn_by_delivery_key(key):
        return
    comparison = f"{capitalize_sentence(_compare_values(report))} {report.request_count}"
    evidence_ids = [f"E{number}" for number in range(1, len(report.evidence) + 1)]
    citations = "".join(f"[{evidence_id}]" for evidence_id in evidence_ids)
    if report.progress.stage == "gone":
        # The change's own message has the verdict. It names other changes, which each reader may see or not.
        brief = comparison
        text = f"The symptom is gone. {comparison} {citations}"
    else:
        brief = f"{report.progress.milestones[-1].text} {comparison}"
        text = f"{brief} {citations}"
    origins = OriginTracker(runtime, report.symptom.cluster)
    inherited_calls: list[CallRecord] = []
    finding, finding_turn = load_incident_record(runtime, requester, change.conversation).find_change_finding(
        change
    )
    remaining_work = describe_remaining_work(finding, change)
    if finding_turn and remaining_work and report.progress.stage == "gone":
        brief += f" {remaining_work}"
        text += f" {remaining_work}"
        inherited_calls += finding_turn.answer.calls
        origins.add_turn_origins([finding_turn])
    answer = build_plain_answer(brief, text)
    details = {
        "claims": [ClaimOut(text=comparison, evidence=evidence_ids, verified=True)],
        "evidence": list(map(build_shown_evidence, evidence_ids, report.evidence, strict=True)),
        "charts": [_build_recovery_chart(report, evidence_ids)],
        "limits": list(dict.fromkeys(limit for evidence in report.evidence for limit in evidence.limits)),
    }
    answer_json = answer.model_copy(update=details).model_dump(mode="json")
    stored_answer = add_call_records(
        answer_json, report.evidence, inherited_calls, ObjectNames(), runtime.sources
    )
    for evidence in report.evidence:
        origins.add_evidence_origins(evidence)
    turn = Turn(
        change.conversation,
        f"How is the symptom after {change.id}?",
        stored_answer,
        origins.to_json(),
        key=key,
    )
    with suppress(Forbidden):  # another person's own conversation; the change's page still has the verdict
        runtime.conversations.add_turn(turn, requester, shared=True)


def _compare_values(report: RecoveryReport) -> str:
    if report.series:
        is_merge = report.progress.find_stage_time("synced") is not None
        ended_at = report.progress.symptom_ended_at if report.progress.stage == "gone" else None
        course = report.series.describe_course(ended_at=ended_at, is_write_estimated=is_merge)
        has_vanished = report.series.find_sample(report.progress.milestones[-1].at) is None
        return f"{course}, and no value since." if has_vanished else f"{course}."
    probe = report.symptom.probe
    value_now = describe_value(probe, report.progress.samples[-1].value)
    value_before = format_probe_value(probe, report.symptom.baseline.value)
    return f"{value_now}; when the fix was offered, it was {value_before}."


def _build_recovery_chart(report: RecoveryReport, evidence_ids: Sequence[str]) -> Chart:
    """Draw the samples, with a mark at the change. Each time step shows its worst value."""
    symptom = report.symptom
    samples = report.samples
    end = samples[-1].at
    gaps = sorted((later.at - earlier.at).total_seconds() for earlier, later in pairwise(samples))
    # Wide enough for most pauses between samples; a longer pause stays a gap.
    usual_gap = gaps[(len(gaps) - 1) * 9 // 10] if gaps else 0
    step_seconds = ceil(max(usual_gap, (end - samples[0].at).total_seconds() / _MAX_CHART_STEPS, 1))
    step = timedelta(seconds=step_seconds)
    # The steps are counted from the end, so that the last one holds only the newest minute.
    step_count = (end - samples[0].at) // step + 1
    values: list[float | None] = [None] * step_count
    for sample in sorted(samples, key=lambda sample: symptom.probe.compute_excess(sample.value)):
        values[-1 - (end - sample.at) // step] = sample.value
    changed_at = report.progress.changed_at or samples[0].at
    chart = Chart(
        kind="line",
        title=capitalize_sentence(symptom.probe.title),
        unit=get_probe_unit(symptom.probe),
        start=end - (step_count - 1) * step,
        step_seconds=step_seconds,
        series=(ChartSeries(name=symptom.probe.title, values=tuple(values)),),
        marks=(ChartMark(kind="change", at=changed_at, label=f"{report.change.id} in effect"),),
        limit=symptom.probe.bound,
        evidence=tuple(evidence_ids),
    )
    return chart.model_copy(update={"summary": summarize_chart(chart)})
