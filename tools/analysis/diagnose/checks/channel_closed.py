"""Consumers whose channel the broker closed and that have done nothing since, while their pods are Ready.

Detects: a closed AMQP channel or a cancelled consumer in a log, and for a quarter of an hour no later line of that
container but errors and answers to probes.
Source: RabbitMQ setting `consumer_timeout`: the broker closes the channel with PRECONDITION_FAILED.
Severity: critical
Fix: restart the consumer; let it connect again by itself, and raise consumer_timeout for long work.
Example: Received remote Channel.Close (406): "PRECONDITION_FAILED - delivery acknowledgement on channel 1 timed out"
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import replace

from interlock.core.text.linear_regex import compile_whole_word_pattern
from interlock.tools.analysis.diagnose.check import Check
from interlock.tools.analysis.diagnose.findings.log_findings import (
    build_log_finding,
    group_matching_log_lines,
)
from interlock.tools.analysis.diagnose.findings.phrases import quote_excerpt
from interlock.tools.analysis.diagnose.findings.workload_state import RECENT_WINDOW, is_recent
from interlock.tools.analysis.diagnose.inputs.context import DiagnosisContext
from interlock.tools.analysis.diagnose.inputs.log_line_group import LogLineGroup
from interlock.tools.analysis.diagnose.inputs.probe_requests import may_be_probe
from interlock.tools.analysis.diagnose.model import Finding
from interlock.tools.analysis.diagnose.problem import RemedyKind, Symptom

PATTERN = compile_whole_word_pattern(
    r"delivery acknowledgement on channel \d+ timed out|Received remote Channel\.Close|Channel closed by (?:server|broker)"
    r"|ChannelClosedByBroker|ChannelWrongStateError|consumer (?:was )?cancell?ed by (?:the )?(?:server|broker)"
)
_ACK_TIMEOUT_PATTERN = compile_whole_word_pattern(r"delivery acknowledgement on channel \d+ timed out")
_BROKER_LOG_PATTERN = compile_whole_word_pattern(r"channel exception|Channel error on connection")


def find_disconnected_consumers(context: DiagnosisContext) -> Iterator[Finding]:
    """Yield a finding for each consumer pod that did not reconnect after the broker closed its channel."""
    for group in group_matching_log_lines(
        context, PATTERN, lambda line, _: None if _BROKER_LOG_PATTERN.search(line.text) else line.pod
    ):
        if _is_idle_since_channel_closed(context, group):
            yield _build_closed_channel_finding(context, group)


def _is_idle_since_channel_closed(context: DiagnosisContext, group: LogLineGroup) -> bool:
    closing_line, pod = group.sample, context.pod_by_ref.get(group.subject)
    if (
        pod is None
        or not pod.ready
        or closing_line.previous
        or closing_line.at is None
        or is_recent(context, closing_line.at, RECENT_WINDOW)
    ):
        return False
    container_lines = (
        line for line in context.list_pod_log_lines(pod.ref) if line.container == closing_line.container
    )
    return not any(
        log_line.at
        and log_line.at > closing_line.at
        and not log_line.bad
        and not may_be_probe(log_line.text, log_line.probe_paths)
        for log_line in container_lines
    )


def _build_closed_channel_finding(context: DiagnosisContext, group: LogLineGroup) -> Finding:
    timeout_lines = [line for line in group.lines if _ACK_TIMEOUT_PATTERN.search(line.text)][-1:]
    pattern = _ACK_TIMEOUT_PATTERN if timeout_lines else PATTERN
    group = LogLineGroup(group.workload, "", tuple(timeout_lines or group.lines[-1:]))
    match = pattern.search(group.sample.text)
    quoted_error = quote_excerpt(match[0] if match else group.sample.body, 110)
    problem = f"has logged no work since the broker closed its channel: {quoted_error}"
    step = (
        "restart it, and raise consumer_timeout of the broker for long work"
        if timeout_lines
        else "restart it"
    )
    finding = build_log_finding(
        context, "channel_closed", "dependency_failure", group, f"{group.subject} {problem}", pattern,
        facts={"what": problem, "next": step, "fresh": "yes"},
    )  # fmt: skip
    return replace(finding, state="active", until=None)


CHECK = Check(
    find_disconnected_consumers,
    explains=frozenset({"application_errors", "fell_silent"}),
    symptom=Symptom.STALLED,
    remedy=RemedyKind.RESTART,
)
