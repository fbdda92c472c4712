"""Compares one workload with its state before a merge.

The diagnosis finds broken objects. Only the comparison decides whether errors in a log are new, because a rollout
replaces the pods, and the first error of a new pod always looks like a beginning.
"""

from __future__ import annotations

from collections.abc import Collection, Iterator, Sequence
from dataclasses import dataclass, replace
from datetime import datetime, timedelta
from typing import Literal

from interlock.agent.changes.follow_up.symptom import check_symptom, classify_symptom_state, diagnose_subject
from interlock.agent.watches.merges.deployers import CLOCK_SKEW
from interlock.agent.watches.merges.status import MergeStatus, Subject
from interlock.approvals.record.follow_ups import SymptomToEnd
from interlock.core.clock import format_time
from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.errors import NotFound, suppress_read_errors
from interlock.core.evidence.gaps import capture_gaps, report_gap
from interlock.core.evidence.good_news import GoodNews, conclude_good_news
from interlock.core.formats.json_view import view_json
from interlock.core.text.wording import shorten_with_ellipsis
from interlock.tools.analysis.compare.model import ComparisonReport
from interlock.tools.analysis.diagnose.problem import Problem, Symptom
from interlock.tools.analysis.diagnose.sentences import describe_problem_state
from interlock.tools.registry import ToolRunner

_MAX_ONSET_DELAY = timedelta(hours=1)
_MIN_EARLIER_LOG = timedelta(seconds=30)
_PROMPT_ONSET = timedelta(minutes=2)


@dataclass(frozen=True)
class Remark:
    """A sentence about a subject. `uncompared` limits good news, and `doubt` prevents it."""

    kind: Literal["harm", "doubt", "uncompared"]
    ref: ObjectRef
    text: str
    since: datetime | None = None
    symptom: str = ""
    other_cause: str = ""
    """Why no revert is offered for a harm. It does not change the report's verdict."""


def judge_subject(tool_runner: ToolRunner, subject: Subject, status: MergeStatus) -> list[Remark]:
    """Return no remark only if the subject is healthy, was read completely, and behaves as before."""
    ref = subject.ref
    diagnosis = diagnose_subject(tool_runner, ref)
    comparison = _compare_behaviour(tool_runner, subject)
    now = tool_runner.clock.now()
    problems = [
        problem
        for problem in diagnosis.problems
        if classify_symptom_state([problem], "", subject.changed_at, now).state != "gone"
    ]
    own_refs = {other.ref for other in status.subjects}.union(status.failed_releases)
    remarks = [_judge_problem(problem, subject, own_refs, comparison) for problem in problems]
    if all(_is_own_problem(problem, own_refs) for problem in problems):
        remarks += _iter_behaviour_remarks(comparison, subject)
    doubts = [subject.caveat, "" if subject.is_rolled_out else f"The rollout of {ref} is not complete."]
    if not remarks and (doubt := diagnosis.describe_doubt(str(ref), subject.changed_at)):
        doubts.append(f"Not proven: {doubt}.")
    remarks += [Remark("doubt", ref, text) for text in doubts if text]
    if not (remarks or ref.kind == "Service" or _has_earlier_log(comparison, subject)):
        text = f"{ref} has too few log lines from before. `history.enabled` or a log store keeps them."
        remarks.append(Remark("uncompared", ref, text))
    other_cause = _describe_other_cause(subject, status, comparison)
    remarks = [_check_onset(remark, subject, remarks) for remark in remarks]
    return [
        replace(remark, other_cause=other_cause or _describe_nearer_change(remark, subject, status, problems))
        for remark in remarks
    ]


def _describe_nearer_change(
    remark: Remark, subject: Subject, status: MergeStatus, problems: Sequence[Problem]
) -> str:
    """Name another change that came before the harm: one that the diagnosis names, or a later merge."""
    for problem in problems:
        change = problem.cause.change if problem.cause and problem.cause.certainty != "coincident" else None
        if not (change and change.at and status.is_foreign_change(change)):
            continue
        began_earlier = remark.since and remark.since < change.at - CLOCK_SKEW
        if remark.symptom in ("", problem.symptom.value) and not began_earlier:
            return f"the diagnosis names the {change.kind} of {change.subject} at {change.at:%H:%M} UTC"
    for neighbour in status.neighbours:
        is_between = neighbour.at and remark.since and subject.changed_at < neighbour.at <= remark.since
        if is_between and neighbour.is_later and subject.ref in neighbour.refs:
            return f"{neighbour.title} was deployed before it began"
    return ""


def _describe_other_cause(subject: Subject, status: MergeStatus, comparison: ComparisonReport) -> str:
    if not subject.is_traced:
        return f"only its timing ties {subject.ref} to this merge"
    for difference in comparison.differences:
        if difference.is_current_harm and difference.workload in status.other_changed_refs:
            return f"something else changed {difference.workload}, which got worse too"
    return ""


def has_recovered(tool_runner: ToolRunner, ref: ObjectRef, harmed_at: datetime) -> bool:
    """Return whether a harmed object is deleted, or is healthy and no longer behaves worse."""
    try:
        evidence = tool_runner.call_tool(
            "kubernetes_get", {"kind": ref.kind.lower(), "namespace": ref.namespace, "name": ref.name}
        )
    except NotFound:
        return True
    if ref.kind == "HelmRelease":
        return KubeObject(view_json(evidence.data).raw).get_condition("Ready").get_text("status") == "True"
    # A comparison around the merge reads only two hours. After that, the diagnosis decides alone.
    changed_at = max(harmed_at, tool_runner.clock.now() - 2 * _MAX_ONSET_DELAY)
    with capture_gaps() as gap_log:
        observation = check_symptom(tool_runner, SymptomToEnd(subjects=(str(ref),)), "", harmed_at)
        comparison = _compare_behaviour(tool_runner, Subject(ref=ref, changed_at=changed_at))
    is_worse = any(entry.is_current_harm and entry.workload == ref for entry in comparison.differences)
    is_read = isinstance(conclude_good_news("healthy", gap_log.list_gaps()), GoodNews)
    return observation.state == "gone" and is_read and not is_worse


def _compare_behaviour(tool_runner: ToolRunner, subject: Subject) -> ComparisonReport:
    ref = subject.ref
    if ref.kind == "Service":
        return ComparisonReport()
    changed_at = min(subject.changed_at, tool_runner.clock.now())
    compare_args = {"namespace": ref.namespace, "name": ref.name, "at": format_time(changed_at)}
    with suppress_read_errors():
        return tool_runner.call_tool("compare", compare_args).parse_data(ComparisonReport)
    report_gap("logs", "failed", f"the comparison of {ref}")
    return ComparisonReport()


def _has_earlier_log(comparison: ComparisonReport, subject: Subject) -> bool:
    if comparison.verdict == "too_little" or comparison.log_volume is None:
        return False
    return comparison.log_volume.other.start <= subject.changed_at - _MIN_EARLIER_LOG


def _is_own_problem(problem: Problem, own_refs: Collection[ObjectRef]) -> bool:
    cause = problem.cause
    is_own_cause = cause is not None and cause.certainty != "coincident" and cause.subject in own_refs
    return is_own_cause or problem.subject in own_refs


def _judge_problem(
    problem: Problem, subject: Subject, own_refs: Collection[ObjectRef], comparison: ComparisonReport
) -> Remark:
    text = describe_problem_state(problem)
    if not _is_own_problem(problem, own_refs):
        return Remark("doubt", subject.ref, f"{text} The merge did not change that object.")
    if problem.symptom is Symptom.STARTING:
        return Remark("doubt", subject.ref, text)
    since = problem.since
    if since is None and problem.cause and problem.cause.change:
        since = problem.cause.change.at
    if problem.last_logged:
        has_earlier_log = _has_earlier_log(comparison, subject)
        # Without its own earlier lines, those of its callers can show when it began.
        onsets = [
            difference.at
            for difference in comparison.differences
            if difference.at and difference.is_current_harm
            if difference.workload == subject.ref or not has_earlier_log
        ]
        if not onsets and has_earlier_log:
            return Remark("doubt", subject.ref, f"{text} Its log shows no rise since the merge.")
        since = min(onsets, default=None)
    return Remark("harm", subject.ref, text, since, problem.symptom.value)


def _iter_behaviour_remarks(comparison: ComparisonReport, subject: Subject) -> Iterator[Remark]:
    for difference in comparison.differences:
        if not (difference.is_significant and difference.trend == "worse"):
            continue
        text = f"{difference.workload}, “{shorten_with_ellipsis(difference.topic, 100)}”: {difference.text}."
        is_after_merge = difference.at is not None and difference.at >= subject.changed_at - CLOCK_SKEW
        if difference.workload != subject.ref:
            if is_after_merge and difference.at and difference.at <= subject.changed_at + _PROMPT_ONSET:
                yield Remark("doubt", subject.ref, f"At the same time, {text}")
        elif difference.is_current_harm:
            yield Remark("harm", subject.ref, text, difference.at)
        elif is_after_merge:
            yield Remark("doubt", subject.ref, f"{text} That is over.")


def _check_onset(remark: Remark, subject: Subject, remarks: Sequence[Remark]) -> Remark:
    """Turn a harm into a doubt, unless it began after this merge."""
    if remark.kind != "harm":
        return remark
    same_symptoms = [other for other in remarks if remark.symptom and other.symptom == remark.symptom]
    since = min((other.since for other in (remark, *same_symptoms) if other.since), default=None)
    if remark.symptom and subject.was_failing:
        reason = "It was already failing before the merge."
    elif since is None:
        reason = "I cannot tell whether that is new."
    elif since < subject.changed_at - CLOCK_SKEW:
        reason = "That began before the merge was deployed."
    elif since > subject.changed_at + _MAX_ONSET_DELAY:
        reason = "That began more than an hour after the deployment."
    else:
        return replace(remark, since=since)
    return replace(remark, kind="doubt", text=f"{remark.text} {reason}")
