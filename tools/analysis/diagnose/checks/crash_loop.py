"""Containers that end and are started again, with how they ended.

Detects: `state.waiting.reason: CrashLoopBackOff`, a container that terminated and does not run, and restarts; tells
OOM, error exit, signal and completion apart by `lastState.terminated` or by what events and messages say.
Source: Kubernetes API, ContainerStatus (state, lastState, restartCount); a container that ran ten minutes is forgiven.
Severity: critical
Fix: follow the exit code and the log of the run before.
Example: back-off 5m0s restarting failed container; lastState terminated, reason Error, exit code 1.
Elsewhere: k8sgpt pod.go; Popeye container_status.go (205).
"""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from datetime import datetime, timedelta

from interlock.core.text.linear_regex import compile_linear
from interlock.core.text.wording import format_count, truncate_to_whole_words
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.onset import list_pod_onset_moments
from interlock.tools.analysis.diagnose.findings.phrases import (
    format_since_time,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.findings.terminations import (
    EXIT_CODE_MEANINGS,
    Termination,
    find_last_termination,
    parse_exit_code_and_reason,
)
from interlock.tools.analysis.diagnose.findings.timeline_entries import (
    build_condition_timeline_entry,
    build_container_start_timeline_entry,
    build_termination_timeline_entry,
)
from interlock.tools.analysis.diagnose.findings.workload_state import (
    classify_pod_state,
    find_current_template_hash,
    is_container_stable,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import (
    Brief,
    Category,
    Finding,
    Moment,
    Statement,
    build_get_object_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.message import extract_log_message

_BACKOFF_REASON = "CrashLoopBackOff"
_MAX_RESTART_AGE = timedelta(hours=24)
_BACKOFF_PATTERN = compile_linear(r"Back-off restarting failed|CrashLoopBackOff")
# Stack frames and trailers that runtimes print below the reason for a crash.
_STACK_FRAME_PATTERN = compile_linear(
    r"^\s*(?:at |File \"|\.\.\. \d+ more|goroutine |\^|Node\.js v|\[signal |exit status|[})\]]*$)|^\s{2,}"
)
_FAILURE_PATTERN = compile_linear(
    r"error|fail|fatal|cannot|can't|could not|unable|invalid|illegal|unknown|\bbad\b|missing|not found|no such|denied|must |refus|violat",
    ignore_case=True,
)
_PROCESS_PREFIX_PATTERN = compile_linear(r"^(?:nginx: )?(?:\[emerg\] )?(?:\d+#\d+: )?")
_STOP_EXIT_CODES = (0, 137, 143)
_TAIL_LINE_COUNT, _CLEANUP_LINE_COUNT = 30, 8
_MAX_QUOTE_LENGTH = 240


def find_crash_loops(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for containers that are crashing, have recovered from a restart, or are left over from a
    completed rollout.
    """
    yield from _find_crash_loops_in_events(context)
    for pod in context.pods:
        for container in pod.containers if not pod.is_healthy else ():
            if _is_crash_looping(pod, container):
                yield _build_crash_loop_finding(context, pod, container)
            elif _is_running_after_recent_restart(context, container):
                yield _build_restarted_container_finding(context, pod, container)


def _find_crash_loops_in_events(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for the back-offs that events report for pods without a recorded container status."""
    for signal_group in group_matching_signals(context, _BACKOFF_PATTERN):
        pod = context.pod_by_ref.get(signal_group.subject)
        if signal_group.subject.kind != "Pod" or (
            pod and any(container.status for container in pod.containers)
        ):
            continue
        parsed_endings = (
            (signal, parsed_ending)
            for signal, _ in signal_group.signals
            if (parsed_ending := parse_exit_code_and_reason(signal.text))
        )
        signal, (exit_code, reason) = next(parsed_endings, (signal_group.primary_signal, (None, "")))
        termination = Termination(exit_code, reason, signal.last_seen, signal.evidence_call)
        headline = f"{signal_group.subject} is said to be restarting: {quote_excerpt(signal_group.primary_signal.text)}"
        facts = {
            "code": "" if exit_code is None else str(exit_code),
            "oom": "yes" if termination.is_oom_kill else "",
        }
        crash_finding = build_signal_finding(
            context, "crash_loop", _categorize_termination(termination), signal_group, headline, facts=facts
        )
        if termination.description:
            text = f"{signal_group.subject} terminated{termination.description}"
            crash_finding = crash_finding.with_details(Statement(text, (termination.evidence_call,)))
        yield crash_finding


def _is_crash_looping(pod: Pod, container: Container) -> bool:
    if container.waiting == _BACKOFF_REASON:
        return True
    terminated_state = container.status.get_child("state", "terminated")
    has_failed = (
        bool(terminated_state)
        and (terminated_state.get_int("exitCode") or 0) != 0
        and pod.workload.kind not in ("Job", "CronJob")
    )
    return has_failed and pod.phase != "Failed" and not (container.is_init and container.ready)


def _is_running_after_recent_restart(context: DiagnosisContext, container: Container) -> bool:
    restarted_at = container.running_since or container.last_termination.get_time("finishedAt")
    is_recent = restarted_at is not None and context.now - restarted_at <= _MAX_RESTART_AGE
    return container.restart_count > 0 and container.running and is_recent


def _build_crash_loop_finding(context: DiagnosisContext, pod: Pod, container: Container) -> Finding:
    state = classify_pod_state(context, pod)
    if state == "expected":
        return _build_superseded_pod_finding(context, pod, container)
    termination = find_last_termination(context, pod, container)
    onset_moments = _find_crash_onset_moments(context, pod, container, termination)
    container_label = "Init container" if container.is_init else "Container"
    state_clause = f"is in {_BACKOFF_REASON}" if container.waiting == _BACKOFF_REASON else "has terminated"
    headline = f"{container_label} {container.name} of {pod.ref} {state_clause} with {format_count(container.restart_count, 'restart')}"
    return Finding(
        "crash_loop", _categorize_termination(termination), pod.ref, pod.workload, Statement(headline, (build_get_object_call(pod.ref),)), "active",
        since=min((moment.at for moment in onset_moments), default=None), details=_build_crash_details(context, pod, container, termination), facts={**_build_crash_facts(pod, container, termination), **_build_last_log_line_facts(context, pod, container)},
        moments=tuple(dict.fromkeys((*onset_moments, *build_termination_timeline_entry(pod.ref, container.name, termination)))),
    )  # fmt: skip


def _build_restarted_container_finding(context: DiagnosisContext, pod: Pod, container: Container) -> Finding:
    termination = find_last_termination(context, pod, container)
    onset_moments = _find_crash_onset_moments(context, pod, container, termination)
    state = "recovered" if is_container_stable(context, container) else classify_pod_state(context, pod)
    readiness_text = "Running and Ready" if container.ready else "Running, not Ready,"
    healthy_since = _get_healthy_since_time(pod, container)
    headline = (
        f"Container {container.name} of {pod.ref} had {format_count(container.restart_count, 'restart')} "
        f"and is {readiness_text}{format_since_time(healthy_since)}"
    )
    return Finding(
        "crash_loop", _categorize_termination(termination), pod.ref, pod.workload, Statement(headline, (build_get_object_call(pod.ref),)),
        "recovered" if state == "recovered" else "active", "warning", since=min((moment.at for moment in onset_moments), default=None),
        until=healthy_since, details=_build_crash_details(context, pod, container, termination),
        facts={**_build_crash_facts(pod, container, termination), **_build_last_log_line_facts(context, pod, container)},
        moments=tuple(dict.fromkeys((*onset_moments, *build_termination_timeline_entry(pod.ref, container.name, termination), *build_container_start_timeline_entry(pod.ref, container),
                                     *_build_ready_again_moments(pod, container)))),
    )  # fmt: skip


def _build_ready_again_moments(pod: Pod, container: Container) -> tuple[Moment, ...]:
    return (
        build_condition_timeline_entry(pod.ref, pod.get_condition("Ready"))
        if container.ready and pod.ready
        else ()
    )


def _get_healthy_since_time(pod: Pod, container: Container) -> datetime | None:
    """Return the time since which the container has been running and, if it is Ready, also Ready.

    A container becomes Ready after it starts. That time comes from the Ready condition of its pod.
    """
    ready_at = (
        pod.get_condition("Ready").get_time("lastTransitionTime") if container.ready and pod.ready else None
    )
    return max((timestamp for timestamp in (container.running_since, ready_at) if timestamp), default=None)


def _build_superseded_pod_finding(context: DiagnosisContext, pod: Pod, container: Container) -> Finding:
    terminating_clause = "is terminating and " if pod.deletion_time else ""
    headline = f"{pod.ref} {terminating_clause}belongs to the old ReplicaSet {pod.replicaset}, which a completed rollout replaced"
    reason_statement = Statement(
        f"Container {container.name} of {pod.ref} has reason {container.waiting or 'terminated'}",
        (build_get_object_call(pod.ref),),
    )
    current_template_hash = find_current_template_hash(context, pod.workload)
    if pod.deletion_time and pod.template_hash == current_template_hash:
        headline = f"{pod.ref} is terminating, and enough other pods are Ready"
    return Finding(
        "crash_loop", "healthy", pod.ref, pod.workload, Statement(headline), "expected", "info",
        since=pod.deletion_time, details=(reason_statement,), facts={**_build_crash_facts(pod, container, None),  "remnant": "yes"},
    )  # fmt: skip


def _build_crash_details(
    context: DiagnosisContext, pod: Pod, container: Container, termination: Termination | None
) -> tuple[Statement, ...]:
    """Build the statements about the last log line of the container and about how it terminated.

    The usual meaning of the exit code is added only if there is no log line.
    """
    log_statement = build_last_log_line_statement(context.list_pod_log_lines(pod.ref), container)
    statements = [log_statement] if log_statement else []
    if termination and termination.description:
        statements.append(
            Statement(
                f"Container {container.name} of {pod.ref} terminated{termination.description}",
                (termination.evidence_call,),
            )
        )
    if (
        termination
        and termination.code in EXIT_CODE_MEANINGS
        and termination.description
        and not termination.is_oom_kill
        and not log_statement
    ):
        statements.append(
            Statement(
                f"Exit code {termination.code} of container {container.name} usually means: {EXIT_CODE_MEANINGS[termination.code]}"
            )
        )
    return tuple(statements)


def _build_last_log_line_facts(context: DiagnosisContext, pod: Pod, container: Container) -> dict[str, str]:
    """Return the facts about the last log line of the terminated container.

    There are none if the line is not an error and either shows normal work or the container was stopped from
    outside.
    """
    line = find_last_line_before_crash(context.list_pod_log_lines(pod.ref), container)
    was_stopped = container.last_termination.get_int("exitCode") in _STOP_EXIT_CODES
    if line is None or (not line.bad and (was_stopped or line.is_informational)):
        return {}
    is_failure = line.bad or _FAILURE_PATTERN.search(line.text)
    return {
        "said" if is_failure else "last": _PROCESS_PREFIX_PATTERN.sub("", extract_log_message(line.body)),
        "line": truncate_to_whole_words(line.body, 400),
    }


def _build_crash_facts(pod: Pod, container: Container, termination: Termination | None) -> dict[str, str]:
    return {
        "key": container.name,
        "container": container.name,
        "node": pod.node,
        "hash": pod.template_hash,
        "code": "" if termination is None or termination.code is None else str(termination.code),
        "oom": "yes" if termination and termination.is_oom_kill else "",
        "restarts": str(container.restart_count),
        "init": "yes" if container.is_init else "",
    }


def _categorize_termination(termination: Termination | None) -> Category:
    if termination and termination.is_oom_kill:
        return "resource_exhaustion"
    if termination is None or termination.code is None:
        return "unknown"
    if termination.code in (0, 126, 127, 128, 143):
        return "configuration_error"
    return "code_defect" if termination.code != 137 else "unknown"


def _find_crash_onset_moments(
    context: DiagnosisContext, pod: Pod, container: Container, termination: Termination | None
) -> tuple[Moment, ...]:
    """Return the timeline entries for the first back-off, or for when the pod stopped being Ready.

    If neither is known, use the last termination, but only if the container has restarted at most once.
    """
    only_termination = (
        build_termination_timeline_entry(pod.ref, container.name, termination)
        if container.restart_count <= 1
        else ()
    )
    return list_pod_onset_moments(context, pod) or only_termination


def build_crash_loop_brief(finding: Finding) -> Brief:
    exit_code, step = finding.facts["code"], "read the container's log from before the crash"
    log_clause = f": {quote_excerpt(finding.facts['said'], 120)}" if finding.facts.get("said") else ""
    if finding.facts["oom"]:
        return Brief(
            "is killed for memory", "raise the memory limit", Symptom.OOM_KILLED, RemedyKind.SET_RESOURCES
        )
    if log_clause and exit_code != "0":
        step = ""
    if last_logged_text := finding.facts.get("last"):
        log_clause = f" after it logs {quote_excerpt(last_logged_text, 120)}"
    if finding.facts.get("init") and exit_code:
        return Brief(
            f"fails in its init container {finding.facts['container']} with exit code {exit_code}{log_clause}",
            step,
        )
    if exit_code == "0":
        return Brief(f"ends by itself with exit code 0 and is restarted{log_clause}", step)
    if exit_code:
        return Brief(f"crashes with exit code {exit_code}{log_clause}", step)
    restarts = int(finding.facts.get("restarts", "0"))
    return Brief(
        f"has {format_count(restarts, 'restart')} of a container" if restarts else "restarts a container",
        step,
    )


CHECK = Check(
    find_crash_loops,
    build_crash_loop_brief,
    symptom=Symptom.CRASH,
    remedy=RemedyKind.INVESTIGATE,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS | Trait.ENDS_WHEN_READY,
)


def build_last_log_line_statement(lines: Sequence[WorkloadLogLine], container: Container) -> Statement | None:
    """Build the statement that quotes the last log line of a terminated container, or return None if there is
    no line.
    """
    line = find_last_line_before_crash(lines, container)
    if line is None:
        return None
    evidence_call = line.build_evidence_call(line.body[:80].strip())
    return Statement(f"{line.pod} logged {quote_excerpt(line.body, _MAX_QUOTE_LENGTH)}", (evidence_call,))


def find_last_line_before_crash(
    lines: Sequence[WorkloadLogLine], container: Container
) -> WorkloadLogLine | None:
    """Return the last error line of the run that terminated, or else its last line.

    Only the last 30 lines count, and stack frames are skipped. Return None if no other line of that run was
    read.
    """
    container_lines = [line for line in lines if line.source == "pod" and line.container == container.name]
    # If the container runs again, the terminated run is in its previous log. If it is waiting, that run is in
    # its current log.
    ended_run_lines = [line for line in container_lines if line.previous == container.running] or [
        line for line in container_lines if line.previous
    ]
    message_lines = [
        line for line in ended_run_lines[-_TAIL_LINE_COUNT:] if not _STACK_FRAME_PATTERN.search(line.body)
    ]
    error_lines = [line for line in message_lines if line.bad]
    # A script logs its failure without a level and then logs its cleanup.
    failure_lines = [
        line
        for line in message_lines[-_CLEANUP_LINE_COUNT:]
        if not line.is_informational and _FAILURE_PATTERN.search(line.text)
    ]
    candidates = (
        error_lines
        or (failure_lines if container.last_termination.get_int("exitCode") not in _STOP_EXIT_CODES else [])
        or message_lines
    )
    return candidates[-1] if candidates else None
