"""Elasticsearch and OpenSearch nodes that refuse requests to keep their heap from running full.

Detects: tripped memory circuit breakers in logs.
Source: Elasticsearch `circuit_breaking_exception`, "Data too large".
Severity: critical
Fix: send smaller requests, or give the nodes more heap.
Example: circuit_breaking_exception: [parent] Data too large, data for [<http_request>] would be [2040109465/1.8gb]
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"\[(?:parent|fielddata|request|in_?flight_requests)\] Data too large|\bcircuit_?breaking_?exception\b",
    ignore_case=True,
)
CHECK = log_check(
    "search_heap_full",
    "resource_exhaustion",
    PATTERN,
    "is refused for lack of heap in the search cluster",
    "send smaller requests, or give the search nodes more heap",
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.SET_RESOURCES,
)
