"""Tells a failure that stays on record, such as a failed Job or a count of restarts, from a present symptom.

No fix ends such a record, so it counts against a change only if the failure came after the change.
"""

from __future__ import annotations

import re
from datetime import datetime

from interlock.agent.changes.follow_up.job_end import list_started_jobs
from interlock.agent.investigation.names import parse_object_ref
from interlock.approvals.record.changes import Change
from interlock.approvals.record.follow_ups import Progress, SymptomToEnd
from interlock.approvals.record.symptoms import MeasuredSymptom
from interlock.approvals.sequences.request_steps import list_request_steps
from interlock.tools.analysis.diagnose.problem import Problem, Symptom

_JOB_KINDS = ("Job", "CronJob")
_RECORD_SERIES = re.compile(
    r"kube_job_(status_)?failed|_status_restarts_total|_terminated_reason|kube_pod_status_reason"
    r"|kube_pod_status_phase\{[^}]*phase=\W{1,2}Failed"
)
"""The series of kube-state-metrics that keep their value for as long as the object exists."""
_CHANGE_OVER_TIME = re.compile(r"\b(i?rate|increase|i?delta|changes|offset)\b")


def is_past_failure(problem: Problem, changed_at: datetime) -> bool:
    is_ended_run = problem.subject.kind in _JOB_KINDS and problem.symptom in (
        Symptom.CRASH,
        Symptom.OOM_KILLED,
    )
    is_record = is_ended_run or problem.symptom in (Symptom.JOB_FAILED, Symptom.EVICTED)
    return is_record and (problem.since is None or problem.since <= changed_at)


def counts_only_past_failures(measured: MeasuredSymptom, progress: Progress) -> bool:
    """Return whether the number counts records, and has not risen since the change."""
    changed_at = progress.judged_since
    values = [sample.value for sample in progress.samples if changed_at and sample.at >= changed_at]
    return _counts_records(measured) and (not values or values[-1] <= values[0])


def drop_failed_runs(symptom: SymptomToEnd, change: Change) -> SymptomToEnd:
    """Return what is left to judge. If the change starts a Job, that Job's end answers for the failed runs."""
    has_task = any(action == "run-task" for action, _ in list_request_steps(change.action, change.args))
    if not (has_task or list_started_jobs(change)):
        return symptom
    subjects = tuple(
        subject
        for subject in symptom.subjects
        if not ((ref := parse_object_ref(subject)) and ref.kind in _JOB_KINDS)
    )
    measured = None if symptom.measured and _counts_records(symptom.measured) else symptom.measured
    return symptom.model_copy(update={"subjects": subjects, "measured": measured})


def _counts_records(measured: MeasuredSymptom) -> bool:
    query = measured.probe.query
    return bool(_RECORD_SERIES.search(query)) and not _CHANGE_OVER_TIME.search(query)
