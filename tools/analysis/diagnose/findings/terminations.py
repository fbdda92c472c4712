"""Determines how a container terminated, from its status or from events, status messages and logs."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from datetime import datetime

from interlock.core.text.linear_regex import LineBlocks, compile_linear
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.views import Container, Pod
from interlock.tools.analysis.diagnose.log_lines import WorkloadLogLine
from interlock.tools.analysis.diagnose.model import build_get_object_call
from interlock.tools.tool import ToolCall

_EXIT_CODE_PATTERN = compile_linear(
    r"\bexit(?:ed with)?[ _-]?(?:code|status)?[ _:=]*(?:code|status)?[ :=]*(\d{1,3})\b", ignore_case=True
)
_OOM_PATTERN = compile_linear(
    r"\bOOM[- ]?Kill|out of memory: Kill|Memory cgroup out of memory|oom-kill", ignore_case=True
)
_REASON_PATTERN = compile_linear(r"\breason[:=]\s*([A-Z]\w+)")
EXIT_CODE_MEANINGS = {
    0: "the process ended by itself without an error",
    1: "the process reported an error",
    2: "the process was called wrongly or reported an error",
    126: "the command cannot be executed",
    127: "the command was not found",
    128: "the container could not be started",
    134: "the process aborted itself (SIGABRT)",
    137: "the process was killed (SIGKILL)",
    139: "the process touched memory it may not (SIGSEGV)",
    143: "the process was told to stop (SIGTERM)",
}


@dataclass(frozen=True)
class Termination:
    """The exit code and reason of a container's last termination.

    `evidence_call` is the tool call that shows them.
    """

    code: int | None
    reason: str
    at: datetime | None
    evidence_call: ToolCall

    @property
    def description(self) -> str:
        """The text ` with reason X and exit code N`, reduced to the parts that are known."""
        # A recording with reason Error and exit code 0 contradicts itself, so show only the reason.
        should_show_code = self.code is not None and (self.code != 0 or self.reason != "Error")
        parts = [f"reason {self.reason}"] if self.reason else []
        parts += [f"exit code {self.code}"] if should_show_code else []
        return f" with {' and '.join(parts)}" if parts else ""

    @property
    def is_oom_kill(self) -> bool:
        """Whether the container was killed because it ran out of memory."""
        return bool(_OOM_PATTERN.search(self.reason))


def find_last_termination(context: DiagnosisContext, pod: Pod, container: Container) -> Termination | None:
    """Return the container's last termination, or None.

    The container status is tried first, then events and status messages, then log lines.
    """
    terminated_state = container.last_termination
    if terminated_state:
        code, reason = terminated_state.get_int("exitCode"), terminated_state.get_text("reason")
        if reason or code is not None:
            return Termination(
                code, reason, terminated_state.get_time("finishedAt"), build_get_object_call(pod.ref)
            )
    for signal in context.list_signals_about(pod.ref):
        if signal.container in ("", container.name):
            code_and_reason = parse_exit_code_and_reason(signal.text)
            if code_and_reason:
                # The status message of a waiting container reports a termination but not its time.
                at = signal.last_seen if signal.channel != "status" else None
                return Termination(code_and_reason[0], code_and_reason[1], at, signal.evidence_call)
    for line in reversed(_filter_termination_lines(context.list_pod_log_lines(pod.ref))):
        code_and_reason = parse_exit_code_and_reason(line.text)
        if code_and_reason and line.container in ("", container.name):
            return Termination(
                code_and_reason[0], code_and_reason[1], line.at, line.build_evidence_call(line.text[:60])
            )
    return None


def _filter_termination_lines(lines: Sequence[WorkloadLogLine]) -> list[WorkloadLogLine]:
    blocks = LineBlocks([line.text for line in lines])
    patterns = (_EXIT_CODE_PATTERN, _OOM_PATTERN)
    indexes = {index for pattern in patterns for index, _ in blocks.iter_matching_lines(pattern)}
    return [lines[index] for index in sorted(indexes)]


def parse_exit_code_and_reason(text: str) -> tuple[int | None, str] | None:
    """Parse the exit code and reason from a text about a container's termination.

    Returns None if it mentions no exit code or OOM kill.
    """
    code_match, reason_match = _EXIT_CODE_PATTERN.search(text), _REASON_PATTERN.search(text)
    oom_match = _OOM_PATTERN.search(text)
    if not code_match and not oom_match:
        return None
    exit_code = int(code_match[1]) if code_match else None
    if reason_match:
        return exit_code, reason_match[1]
    return exit_code, "OOMKilled" if oom_match else ""
