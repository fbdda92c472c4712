"""Elasticsearch and OpenSearch indices that take no writes, because a data node has little disk left.

Detects: the flood-stage block in logs of clients and nodes.
Source: Elasticsearch `cluster_block_exception`, "disk usage exceeded flood-stage watermark".
Severity: critical
Fix: free or add disk on the data nodes.
Example: index [orders] blocked by: [TOO_MANY_REQUESTS/12/disk usage exceeded flood-stage watermark, index has read-only-allow-delete block]
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"\bdisk usage exceeded flood-stage watermark|\bindex read-only / allow delete|\bflood stage disk watermark \[[^\]]{1,20}\] exceeded",
    ignore_case=True,
)
CHECK = log_check(
    "index_read_only",
    "resource_exhaustion",
    PATTERN,
    "cannot write to a search index",
    "free or add disk on the data nodes of the search cluster",
    symptom=Symptom.DISK_FULL,
    remedy=RemedyKind.FREE_SPACE,
)
