"""A job that succeeded and yet did not do its work: its last run says what the run before did not.

Detects: the newest complete run of a CronJob logs a failure, or a count of 0, where the run before logged none.
Source: a Job is Complete when its container ends with code 0, whatever it logged (Kubernetes docs, "Jobs").
Severity: warning
Fix: compare the input of the last two runs.
Example: GET https://feeds.test/2027.zip: 404 Not Found ... done, 0 rows imported.
Elsewhere: none.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.core.clusters.objects import ObjectRef
from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_first_log_timeline_entry
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Finding, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_FAILURE_PATTERN = compile_linear(
    r"\b(?:fail\w*|errors?|refused|denied|not found|unauthorized|timed? ?out|cannot|could not|unable|missing|aborted|skipp\w+)\b"
    r"|[: ](?:40[0-9]|5\d\d)\b",
    ignore_case=True,
)
_ZERO_COUNT_PATTERN = compile_linear(
    r"\b(?:0|no) [a-z]+ (?:\w+ )?(?:\w+ed|written|sent|found)\b|\b\w+ed:? 0\b", ignore_case=True
)
_HARMLESS_PATTERN = compile_linear(
    r"\b[1-9]\d* (?:[a-z]+ ){1,3}(?:written|sent|imported|stored|copied|updated|processed|done)\b|\b(?:0|no) (?:\w+ )?(?:errors?|fail\w*|skipped|missing)\b|(?:errors?|fail\w*|skipped|missing)[:=] ?0\b",
    ignore_case=True,
)
_NUMBER_PATTERN = re.compile(r"\d+")
MAX_CRONJOBS = 10
COMPARED_RUN_COUNT = 2


def iter_latest_successful_cronjob_runs(context: DiagnosisContext) -> Iterator[tuple[ObjectRef, list[Pod]]]:
    """Yield CronJobs with the pods of their two newest runs, newest first, if both runs succeeded.

    Only the first `MAX_CRONJOBS` CronJobs are examined.
    """
    for cronjob in context.list_objects("cronjobs")[:MAX_CRONJOBS]:
        ref = ObjectRef("CronJob", cronjob.namespace, cronjob.name)
        pods = [pod for pod in context.list_workload_pods(ref) if pod.raw.created_at]
        pods.sort(key=lambda pod: str(pod.raw.created_at), reverse=True)
        if len(pods) >= COMPARED_RUN_COUNT and all(pod.has_succeeded for pod in pods[:COMPARED_RUN_COUNT]):
            yield ref, pods[:COMPARED_RUN_COUNT]


def find_empty_cronjob_runs(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for CronJobs whose last run succeeded but logged a failure or no work done.

    The run before must also have succeeded, without logging the same.
    """
    for ref, (newest_pod, previous_pod) in iter_latest_successful_cronjob_runs(context):
        usual_messages = {
            _NUMBER_PATTERN.sub("#", line.body)
            for line in context.list_pod_log_lines(previous_pod.ref)
            if not _mentions_no_work_done(line)
        }
        suspicious_lines = [
            line for line in context.list_pod_log_lines(newest_pod.ref) if _mentions_failure_or_no_work(line)
        ]
        new_lines = [
            line
            for line in suspicious_lines
            if _mentions_no_work_done(line) or _NUMBER_PATTERN.sub("#", line.body) not in usual_messages
        ]
        # If the previous run logged the same, this is how the job normally ends.
        if (
            not new_lines
            or not usual_messages
            or any(_mentions_no_work_done(line) for line in context.list_pod_log_lines(previous_pod.ref))
        ):
            continue
        line = new_lines[0]
        headline = f"{ref} succeeded, but its last run logged {quote_excerpt(line.body, 160)}"
        yield Finding(
            "empty_run", "dependency_failure", ref, ref, Statement(headline, (line.build_evidence_call(line.body[:40]),)),
            severity="warning", since=line.at, moments=build_first_log_timeline_entry(new_lines),
            details=tuple(Statement(f"{newest_pod.raw.name} logged {quote_excerpt(extra_line.body, 120)}", (extra_line.build_evidence_call(extra_line.body[:40]),)) for extra_line in new_lines[1:2]),
            facts={"key": "empty", "said": line.body}, is_certain=False,
        )  # fmt: skip


def _mentions_failure_or_no_work(line: WorkloadLogLine) -> bool:
    return not _HARMLESS_PATTERN.search(line.text) and bool(
        _FAILURE_PATTERN.search(line.body) or _mentions_no_work_done(line)
    )


def _mentions_no_work_done(line: WorkloadLogLine) -> bool:
    """Return whether the line reports a count of zero for the work done."""
    return bool(_ZERO_COUNT_PATTERN.search(line.body)) and not _HARMLESS_PATTERN.search(line.body)


def build_empty_run_brief(finding: Finding) -> Brief:
    return Brief(
        f"succeeded, but did not do its work: it logged {quote_excerpt(finding.facts['said'], 110)}",
        "correct what its log names, then run it again",
    )


CHECK = Check(
    find_empty_cronjob_runs,
    build_empty_run_brief,
    symptom=Symptom.STALE_DATA,
    remedy=RemedyKind.INVESTIGATE,
)
