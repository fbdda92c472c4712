"""Containers the runtime cannot start: the program is absent, not executable, or the sandbox fails.

Detects: waiting reasons RunContainerError, CreateContainerError and StartError, and runtime messages.
Source: Kubernetes API, ContainerStateWaiting.reason; OCI runtime message `exec: "x": executable file not found in $PATH`.
Severity: critical
Fix: correct the command or the image.
Example: exec: "/app/server": stat /app/server: no such file or directory.
Elsewhere: k8sgpt pod.go.
"""

from __future__ import annotations

from collections.abc import Iterator

from interlock.core.text.linear_regex import compile_linear, compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check, Trait
from interlock.tools.analysis.diagnose.findings.signal_findings import (
    build_signal_finding,
    group_matching_signals,
)
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.model import Brief, Category, Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

_START_ERROR_PATTERN = compile_whole_word_pattern(
    r"RunContainerError|CreateContainerError|StartError|ContainerCannotRun|OCI runtime create failed"
    r"|executable file not found|exec format error|failed to (create|start) containerd task|FailedCreatePodSandBox"
    r"|exec: \S+: (permission denied|stat)",
)
_EXEC_ERROR_PATTERN = compile_linear(
    r"exec: \\?\"([^\"\\]+)\\?\": (?:stat \S+ )?(executable file not found|no such file|permission denied)"
)
_SANDBOX_ERROR_PATTERN = compile_linear(r"FailedCreatePodSandBox", ignore_case=True)


def find_container_start_failures(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield findings for the containers that the runtime could not start."""
    for signal_group in group_matching_signals(context, _START_ERROR_PATTERN):
        is_sandbox_error = any(
            _SANDBOX_ERROR_PATTERN.search(group_signal.reason_and_text)
            for group_signal, _ in signal_group.signals
        )
        category: Category = "infrastructure" if is_sandbox_error else "configuration_error"
        headline = f"A container of {signal_group.subject} cannot start: {signal_group.match[0]}"
        exec_match = next(
            (
                match
                for signal, _ in signal_group.signals
                if (match := _EXEC_ERROR_PATTERN.search(signal.text))
            ),
            None,
        )
        facts = {"reason": signal_group.match[0], "sandbox": "yes" if is_sandbox_error else ""}
        facts |= {"program": exec_match[1], "why": exec_match[2]} if exec_match else {}
        yield build_signal_finding(
            context, "container_cannot_start", category, signal_group, headline, facts=facts
        )


def build_start_failure_brief(finding: Finding) -> Brief:
    if program := finding.facts.get("program"):
        reason = (
            "may not be executed" if finding.facts["why"] == "permission denied" else "is not in the image"
        )
        return Brief(
            f"cannot start: its program {program} {reason}",
            "correct the command or the image of the container",
        )
    problem = f"cannot start its container: {finding.facts['reason']}"
    if finding.facts.get("sandbox"):
        step = "look at the container runtime and the network plugin of its node"
        return Brief(problem, step, remedy=RemedyKind.REPAIR_NODE)
    return Brief(problem, "correct the command or the image of the container")


CHECK = Check(
    find_container_start_failures,
    build_start_failure_brief,
    symptom=Symptom.CANNOT_START,
    remedy=RemedyKind.FIX_CONFIG,
    traits=Trait.POD_FAULT | Trait.FIX_REPLACES_PODS,
)
