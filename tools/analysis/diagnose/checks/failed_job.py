"""Jobs that failed.

Detects: condition Failed True with its reason (BackoffLimitExceeded, DeadlineExceeded, PodFailurePolicy) and how its
last pod ended.
Source: Kubernetes API, JobCondition; docs, "Jobs", Pod backoff failure policy.
Severity: critical
Fix: read the log of the last pod of the Job.
Example: Job has reached the specified backoff limit.
Elsewhere: k8sgpt job.go.
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import datetime, timedelta

from interlock.core.clusters.objects import KubeObject, ObjectRef
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.terminations import find_last_termination
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_condition_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.model import Brief, Category, Finding, Statement, build_get_object_call
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_MAX_JOB_FAILURE_AGE, _MAX_CRONJOB_FAILURE_AGE = timedelta(hours=12), timedelta(days=8)


def find_failed_jobs(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each failed Job, including the Jobs of CronJobs."""
    for job in context.list_objects("jobs"):
        failed_condition = job.get_condition("Failed")
        if failed_condition.get_text("status") == "True":
            yield _build_failed_job_finding(context, job)


def _build_failed_job_finding(context: DiagnosisContext, job: KubeObject) -> Finding:
    ref = ObjectRef("Job", job.namespace, job.name)
    failed_condition = job.get_condition("Failed")
    owner = context.resolve_owning_workload(ref)
    failed_at = failed_condition.get_time("lastTransitionTime") or job.created_at
    reason = failed_condition.get_text("reason")
    headline = f"{ref} failed with reason {reason}" if reason else f"{ref} failed"
    details = []
    if message := failed_condition.get_text("message"):
        details.append(
            Statement.from_quoted_message(ref, quote_excerpt(message), (build_get_object_call(ref),))
        )
    category: Category = "configuration_error" if reason == "DeadlineExceeded" else "code_defect"
    for pod in _list_newest_job_pod(context, ref):
        for container in pod.containers:
            termination = find_last_termination(context, pod, container)
            if termination and termination.code:
                reason_clause = f"reason {termination.reason} and " if termination.reason else ""
                termination_text = f"Container {container.name} of {pod.ref} terminated with {reason_clause}exit code {termination.code}"
                details.append(Statement(termination_text, (termination.evidence_call,)))
                category = "resource_exhaustion" if termination.is_oom_kill else category
                break
    succeeded_at = _find_next_job_success_time(context, ref, owner, failed_at)
    # The last run of a CronJob counts until the next run, because a daily or weekly job has no other state.
    max_age = _MAX_CRONJOB_FAILURE_AGE if owner.kind == "CronJob" else _MAX_JOB_FAILURE_AGE
    has_recovered = succeeded_at is not None or (failed_at is not None and context.now - failed_at > max_age)
    return Finding("failed_job", category, ref, owner, Statement(headline, (build_get_object_call(ref),)),
                   "recovered" if has_recovered else "active", since=failed_at, until=succeeded_at, details=tuple(details[:3]), severity="warning",
                   facts={"reason": reason}, moments=build_condition_timeline_entry(ref, failed_condition))  # fmt: skip


def _list_newest_job_pod(context: DiagnosisContext, job: ObjectRef) -> list[Pod]:
    job_pods = [
        pod
        for pod in context.pods
        if pod.raw.controller == ("Job", job.name) and pod.raw.namespace == job.namespace
    ]
    return sorted(job_pods, key=lambda pod: pod.raw.created_at or context.now, reverse=True)[:1]


def _find_next_job_success_time(
    context: DiagnosisContext, failed_job: ObjectRef, owner: ObjectRef, failed_at: datetime | None
) -> datetime | None:
    """Return the time when a Job of the same owner first completed after the failure, or None."""
    if owner == failed_job or failed_at is None:
        return None
    completion_times = [
        completed_at
        for job in context.list_objects("jobs")
        if (completed_at := job.get_time("status", "completionTime"))
        and completed_at > failed_at
        and context.resolve_owning_workload(ObjectRef("Job", job.namespace, job.name)) == owner
    ]
    return min(completion_times, default=None)


def build_failed_job_brief(finding: Finding) -> Brief:
    reason = finding.facts["reason"]
    problem = "has a failed Job" if finding.workload.kind == "CronJob" else "fails"
    return Brief(f"{problem} with reason {reason}" if reason else problem, "read the log of its last pod")


CHECK = Check(
    find_failed_jobs,
    build_failed_job_brief,
    symptom=Symptom.JOB_FAILED,
    remedy=RemedyKind.INVESTIGATE,
)
