"""Explains why one pod is not Ready, if its own log says that it is still starting."""

from __future__ import annotations

from dataclasses import replace

from interlock.core.text.linear_regex import compile_linear
from interlock.tools.analysis.diagnose.causes.case import Case
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.inputs.views import Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import Brief, Chain, Statement
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom
from interlock.tools.sources.logs.message import extract_log_message

_PROGRESS_PATTERN = compile_linear(r"\b\d{1,3}(?:\.\d+)? ?%|\b\d+ of \d+\b|\s\d+/\d+(?:\s|$)")


def explain_by_unready_pod_log(case: Case, chain: Chain) -> Chain:
    """Reword the root finding with a log line of the only pod that fails its readiness probe.

    The line must show the startup progress of a new replica. The chain also loses its cause and its changes.
    """
    root, pods = chain.root, case.context.list_workload_pods(case.workload)
    unready_pods = [pod for pod in pods if not pod.ready and not pod.has_succeeded]
    if (
        root.check != "probe_failing"
        or root.facts["probe"] != "readiness"
        or root.facts.get("why")
        or len(unready_pods) != 1
    ):
        return chain
    pod, lines = unready_pods[0], case.context.list_pod_log_lines(unready_pods[0].ref)
    is_new_replica = len(pods) > 1 and not any(container.restart_count for container in pod.containers)
    if (
        is_new_replica
        and lines
        and not lines[-1].warns
        and _PROGRESS_PATTERN.search(extract_log_message(lines[-1].body))
    ):
        problem = (
            f"has a pod that is still starting: {quote_excerpt(extract_log_message(lines[-1].body), 160)}"
        )
        brief = Brief(problem, "wait until it is up", Symptom.STARTING, RemedyKind.WAIT)
        return replace(_reword_root_from_log_line(chain, pod, lines[-1], brief), changes=(), cause=None)
    return chain


def _reword_root_from_log_line(chain: Chain, pod: Pod, line: WorkloadLogLine, brief: Brief) -> Chain:
    log_statement = Statement(
        f"{line.pod} logged {quote_excerpt(line.body, 200)}",
        (line.build_evidence_call(line.body[:60].strip()),),
    )
    return chain.with_root(
        replace(chain.root, brief=brief, related=(pod.ref,)).with_cause_details(log_statement)
    )
