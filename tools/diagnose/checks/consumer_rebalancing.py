"""Kafka consumers that are put out of their group again and again, because a batch takes longer than they may pause.

Detects: poll time-outs and commits that fail for them in logs. An ordinary rebalance does not count.
Source: Kafka consumer setting `max.poll.interval.ms`; the Java client, "consumer poll timeout has expired".
Severity: critical
Fix: lower max.poll.records or raise max.poll.interval.ms.
Example: WARN consumer poll timeout has expired. This means the time between subsequent calls to poll() was longer than configured
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"\bconsumer poll timeout has expired|\bmaximum poll interval \(\d+ ?ms\) exceeded|\bcannot be completed since the group has already rebalanced",
    ignore_case=True,
)
CHECK = log_check(
    "consumer_rebalancing",
    "configuration_error",
    PATTERN,
    "is put out of its Kafka consumer group",
    "lower max.poll.records or raise max.poll.interval.ms",
    symptom=Symptom.STALLED,
    remedy=RemedyKind.FIX_CONFIG,
)
