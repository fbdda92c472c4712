"""CronJobs that do not run: suspended, or without a run for long past their schedule.

Detects: `spec.suspend: true`, and a schedule that was missed twice.
Source: Kubernetes docs, "CronJob"; CronJobStatus.lastScheduleTime.
Severity: warning, info where it is suspended on purpose
Fix: resume the CronJob, or look at its last Job.
Example: schedule */5 * * * *, lastScheduleTime two hours ago.
Elsewhere: k8sgpt cronjob.go; Popeye cronjob.go (1500-1502).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from functools import lru_cache
from itertools import islice, pairwise

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt, read_note_annotation
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Finding, Moment, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_SCHEDULE_ALIASES = {
    "@hourly": "0 * * * *",
    "@daily": "0 0 * * *",
    "@midnight": "0 0 * * *",
    "@weekly": "0 0 * * 0",
}
_REFERENCE_SUNDAY = datetime(2026, 3, 1, tzinfo=UTC)
_SAMPLED_RUN_COUNT = 16
"""The number of scheduled runs that are compared. It is enough to include the weekend of a weekday schedule.
"""


@lru_cache(maxsize=4096)
def compute_longest_cron_interval(schedule: str) -> timedelta | None:
    """Return the longest time between two runs of a cron schedule, or None if the schedule cannot be parsed."""
    from cronsim import CronSim, CronSimError

    try:
        runs = list(
            islice(
                CronSim(_SCHEDULE_ALIASES.get(schedule.strip(), schedule), _REFERENCE_SUNDAY),
                _SAMPLED_RUN_COUNT,
            )
        )
    except CronSimError:
        return None
    return max((later - earlier for earlier, later in pairwise(runs)), default=None)


def find_late_cronjobs(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for CronJobs that are late or suspended."""
    for cronjob in context.list_objects("cronjobs"):
        ref = ObjectRef("CronJob", cronjob.namespace, cronjob.name)
        last_scheduled_at = cronjob.get_time("status", "lastScheduleTime")
        run_interval = compute_longest_cron_interval(cronjob.get_text("spec", "schedule"))
        if cronjob.get_bool("spec", "suspend"):
            # Somebody suspended the CronJob on purpose. That is a fault only if the user asked about this
            # CronJob.
            is_target = ref in context.targets
            yield Finding("cronjob_late", "configuration_error", ref, ref,
                          Statement(f"{ref} has suspend true", (build_get_object_call(ref),)), severity="warning" if is_target else "info",
                          part="fault" if is_target else "context", facts={"key": "suspended", "note": read_note_annotation(cronjob)},
                          details=_build_cronjob_note_statements(ref, cronjob))  # fmt: skip
        elif (
            last_scheduled_at
            and run_interval
            and context.now - last_scheduled_at > 2 * run_interval + timedelta(minutes=1)
        ):
            last_run_statement = Statement(f"{ref} was last scheduled", (build_get_object_call(ref),))
            headline = f"{ref} was last scheduled at {cronjob.get_text('status', 'lastScheduleTime')}"
            schedule_statement = Statement(
                f"{ref} has spec.schedule {quote_excerpt(cronjob.get_text('spec', 'schedule'))}",
                (build_get_object_call(ref),),
            )
            yield Finding("cronjob_late", "configuration_error", ref, ref, Statement(headline, (build_get_object_call(ref),)),
                          severity="warning", since=last_scheduled_at + run_interval, details=(schedule_statement,),
                          facts={"key": "late", "schedule": cronjob.get_text("spec", "schedule")},
                          moments=(Moment(last_scheduled_at, last_run_statement),))  # fmt: skip


def _build_cronjob_note_statements(ref: ObjectRef, cronjob: KubeObject) -> tuple[Statement, ...]:
    note = read_note_annotation(cronjob)
    return (Statement(f"{ref} says {quote_excerpt(note)}", (build_get_object_call(ref),)),) if note else ()


def build_late_cronjob_brief(finding: Finding) -> Brief:
    if finding.facts["key"] == "suspended":
        note = finding.facts["note"]
        note_clause = f" (its note says “{truncate_words_with_ellipsis(note, 90)}”)" if note else ""
        return Brief(
            f"is suspended{note_clause}", "resume it if it is meant to run", remedy=RemedyKind.RESUME
        )
    return Brief(f"is late for its schedule {finding.facts['schedule']}", "check why no Job was started")


CHECK = Check(
    find_late_cronjobs,
    build_late_cronjob_brief,
    symptom=Symptom.JOB_LATE,
    remedy=RemedyKind.INVESTIGATE,
)
