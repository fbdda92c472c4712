"""Containers killed because they reached their memory limit.

Detects: `reason: OOMKilled` of a present or past termination, the same words in events and messages, and the kernel's
own lines in logs; names the limit in force, also the pod's, and a resize that waits.
Source: Kubernetes API, ContainerStateTerminated.reason; kernel log `Memory cgroup out of memory: Killed process`.
Severity: critical
Fix: raise the memory limit, or find the leak.
Example: lastState terminated, reason OOMKilled, exit code 137, resources.limits.memory 128Mi.
Elsewhere: k8sgpt pod.go; Popeye container.go (110, 112, usage).
"""

from __future__ import annotations

from collections.abc import Iterator
from datetime import timedelta

from interlock.core.clusters.rules.pod_resources import describe_waiting_resize
from interlock.core.text.linear_regex import compile_whole_word_pattern
from interlock.core.text.wording import format_count
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.onset import list_pod_onset_moments
from interlock.tools.analysis.diagnose.findings.phrases import (
    excerpt_text_around_match,
    quote_excerpt,
)
from interlock.tools.analysis.diagnose.findings.terminations import Termination, find_last_termination
from interlock.tools.analysis.diagnose.findings.timeline_entries import build_termination_timeline_entry
from interlock.tools.analysis.diagnose.findings.workload_state import is_container_stable, is_pod_superseded
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod
from interlock.tools.analysis.diagnose.model import (
    Brief,
    Finding,
    Moment,
    State,
    Statement,
    build_get_object_call,
)
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_KERNEL_OOM_PATTERN = compile_whole_word_pattern(
    r"Memory cgroup out of memory|Out of memory: Kill(ed)?|oom-kill|OOMKilled"
)
_MAX_KILL_AGE = timedelta(hours=24)


def find_oom_killed_containers(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each container whose last termination was a recent OOM kill.

    Pods that a rollout has replaced are skipped.
    """
    for pod in context.pods:
        for container in (
            pod.containers
            if _has_possible_termination_evidence(context, pod) and not is_pod_superseded(context, pod)
            else ()
        ):
            termination = find_last_termination(context, pod, container)
            if (
                termination
                and termination.is_oom_kill
                and (termination.at is None or context.now - termination.at <= _MAX_KILL_AGE)
            ):
                yield _build_oom_kill_finding(context, pod, container, termination)


def _has_possible_termination_evidence(context: DiagnosisContext, pod: Pod) -> bool:
    """Return whether the pod is unhealthy, or has signals or log lines that could report a termination."""
    return not pod.is_healthy or bool(
        context.list_signals_about(pod.ref) or context.list_pod_log_lines(pod.ref)
    )


def _build_oom_kill_finding(
    context: DiagnosisContext, pod: Pod, container: Container, termination: Termination
) -> Finding:
    exit_code_text = f" with exit code {termination.code}" if termination.code is not None else ""
    text = f"Container {container.name} of {pod.ref} was OOMKilled{exit_code_text}"
    state: State = "recovered" if is_container_stable(context, container) else "active"
    first_kill_moments = _find_first_oom_kill_moments(context, pod, container, termination)
    wanted_limit = container.waiting_memory_limit
    resize = describe_waiting_resize(pod.raw, wanted_limit) if wanted_limit else ""
    return Finding(
        "oom_killed", "resource_exhaustion", pod.ref, pod.workload, Statement(text, (termination.evidence_call,)),
        state, since=min((moment.at for moment in first_kill_moments), default=None), until=container.running_since if state == "recovered" else None,
        details=tuple(_iter_oom_kill_details(context, pod, container)), moments=tuple(dict.fromkeys((*first_kill_moments, *build_termination_timeline_entry(pod.ref, container.name, termination)))),
        facts={"key": container.name, "container": container.name, "limit": container.memory_limit, "node": pod.node, "resize": resize,
               "hash": pod.template_hash, "again": str(container.restart_count) if state == "active" and container.running else ""},
    )  # fmt: skip


def _iter_oom_kill_details(context: DiagnosisContext, pod: Pod, container: Container) -> Iterator[Statement]:
    if container.memory_limit:
        text = f"The memory limit of container {container.name} of {pod.ref} is {container.memory_limit}"
        yield Statement(text, (build_get_object_call(pod.ref),))
    if container.restart_count > 1:
        yield Statement(
            f"Container {container.name} of {pod.ref} had {format_count(container.restart_count, 'restart')}",
            (build_get_object_call(pod.ref),),
        )
    for line in reversed(context.list_pod_log_lines(pod.ref)):
        if _KERNEL_OOM_PATTERN.search(line.text) and line.container in ("", container.name):
            log_excerpt = excerpt_text_around_match(line.body, _KERNEL_OOM_PATTERN, 60)
            yield Statement(
                f"{pod.ref.name} logged {quote_excerpt(log_excerpt)}",
                (line.build_evidence_call(log_excerpt[:40]),),
            )
            return
    if not container.memory_limit:
        yield Statement(f"Container {container.name} of {pod.ref} ran out of memory")


def _find_first_oom_kill_moments(
    context: DiagnosisContext, pod: Pod, container: Container, termination: Termination
) -> tuple[Moment, ...]:
    """Return the timeline entries that may mark the first OOM kill.

    These are the entries for when the pod's problem began. The container status holds only the last kill,
    which is added if the container restarted at most once, because it is then also the first.
    """
    single_kill_moments = (
        build_termination_timeline_entry(pod.ref, container.name, termination)
        if container.restart_count <= 1
        else ()
    )
    return (*list_pod_onset_moments(context, pod), *single_kill_moments)


def build_oom_kill_brief(finding: Finding) -> Brief:
    """Return the summary and next step for an OOM-killed container."""
    limit, restart_count = finding.facts["limit"], finding.facts["again"]
    limit_text = f" at its limit of {limit}" if limit else ""
    restarts_text = f" time and again ({restart_count} restarts)" if int(restart_count or 0) > 1 else ""
    problem = f"is killed for memory{limit_text}{restarts_text}"
    if resize := finding.facts.get("resize"):
        return Brief(f"{problem}; {resize}", "look at why the resize waits", remedy=RemedyKind.INVESTIGATE)
    return Brief(problem, "raise the memory limit")


CHECK = Check(
    find_oom_killed_containers,
    build_oom_kill_brief,
    symptom=Symptom.OOM_KILLED,
    remedy=RemedyKind.SET_RESOURCES,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS | Trait.ENDS_WHEN_READY,
)
