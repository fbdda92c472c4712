"""Worker processes that the kernel kills for memory while their container lives on, so that no restart shows it.

Detects: a master process that logs the death of a child by signal 9 (gunicorn, uWSGI, PHP-FPM, nginx, PostgreSQL, Celery),
in a container with a memory limit, unless the master killed it for a timeout itself.
Source: Linux, cgroup OOM killer: it sends SIGKILL to the largest process, and under cgroup v1 to that one alone.
Severity: critical
Fix: raise the memory limit, or let a request use less.
Example: [WARNING] Worker with pid 46 was terminated due to signal 9
Elsewhere: none.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import Match, compile_linear
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_linear(
    r"\b(?:worker|child|process)\b.{0,80}\b(?:(?:terminated (?:due to|by)|exited on|killed by|exited with|prematurely:) '?signal 9\b"
    r"|was sent SIGKILL)",
    ignore_case=True,
)
_KILLED_BY_MASTER_PATTERN = compile_linear(r"WORKER TIMEOUT|HARAKIRI|Hard time limit|execution timed out")


def _get_container_name(line: WorkloadLogLine, _match: Match) -> str:
    return line.container


def find_killed_worker_processes(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for containers whose worker processes are killed by signal 9, probably for memory.

    Containers known to have no memory limit are skipped, and so are workloads whose log shows a worker
    timeout.
    """
    for group in group_matching_log_lines(context, PATTERN, _get_container_name):
        pod = context.pod_by_ref.get(group.subject)
        containers = pod.containers if pod else ()
        memory_limit = next(
            (container.memory_limit for container in containers if container.name == group.key), ""
        )
        if (pod and not memory_limit) or any(
            context.search_workload_log(group.workload, _KILLED_BY_MASTER_PATTERN)
        ):
            continue
        problem = f"loses worker processes to signal 9, probably for memory{f' at its limit of {memory_limit}' if memory_limit else ''}"
        finding = build_log_finding(
            context, "child_killed", "resource_exhaustion", group, f"{group.subject} {problem}", PATTERN
        )
        yield finding.with_facts(what=problem, next="raise the memory limit", limit=memory_limit)


CHECK = Check(
    find_killed_worker_processes,
    pattern=PATTERN,
    symptom=Symptom.OOM_KILLED,
    remedy=RemedyKind.SET_RESOURCES,
)
