"""CronJobs whose next runs are skipped, because an earlier one does not end.

Detects: concurrencyPolicy Forbid, and an active Job that has run for more than two intervals.
Source: Kubernetes docs, "CronJob", Concurrency policy.
Severity: warning
Fix: end the Job that hangs, and give the Jobs an activeDeadlineSeconds.
Example: CronJob shop/sync skips its runs: Job sync-28012 has run for 3 hours.
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.clusters.objects import ObjectRef, build_ref
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.checks.cronjob_late import compute_longest_cron_interval
from interlock.tools.analysis.diagnose.findings.object_findings import (
    build_object_finding,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom


def find_blocked_cronjobs(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each CronJob that skips its runs because an earlier Job does not finish.

    That Job must have run for more than two schedule intervals and more than ten minutes.
    """
    for cronjob in context.list_objects("cronjobs"):
        run_interval = compute_longest_cron_interval(cronjob.get_text("spec", "schedule"))
        active_job_names = [
            active_job.get_text("name") for active_job in cronjob.get_children("status", "active")
        ]
        if (
            cronjob.get_text("spec", "concurrencyPolicy") != "Forbid"
            or run_interval is None
            or cronjob.get_bool("spec", "suspend")
        ):
            continue
        for name in active_job_names:
            job = context.workloads.get(ObjectRef("Job", cronjob.namespace, name))
            started_at = job.get_time("status", "startTime") if job else None
            if started_at and context.now - started_at > max(2 * run_interval, timedelta(minutes=10)):
                problem = f"skips its runs, because Job {name} does not end"
                step = f"read the log of Job {name} and end it; set activeDeadlineSeconds for the next ones"
                yield build_object_finding(
                    "cronjob_blocked",
                    build_ref(cronjob),
                    problem,
                    step,
                    severity="warning",
                    since=started_at,
                )
                break


CHECK = Check(
    find_blocked_cronjobs,
    explains=frozenset({"cronjob_late"}),
    symptom=Symptom.JOB_LATE,
    remedy=RemedyKind.DELETE_JOB,
)
