"""Nodes whose limit of file watches is used up: programs cannot watch their files.

Detects: messages about inotify in logs.
Source: inotify(7), /proc/sys/fs/inotify/max_user_watches and max_user_instances.
Severity: critical
Fix: raise fs.inotify.max_user_watches and max_user_instances on the node.
Example: Error: ENOSPC: System limit for number of file watchers reached.
Elsewhere: k8sgpt log.go (any line with error or failure words).
"""

from __future__ import annotations

from interlock.core.patterns import linear
from interlock.tools.diagnose.findings.log_check import log_check
from interlock.tools.diagnose.problem import RemedyKind, Symptom

PATTERN = linear(
    r"System limit for number of file watchers reached|inotify (?:watch(?:es)? )?limit (?:reached|exceeded)|(?:inotify_(?:init1?|add_watch)|fsnotify watcher)\b.{0,30}(?:too many open files|no space left on device)|inotify instances",
    ignore_case=True,
)
CHECK = log_check(
    "watch_limit",
    "resource_exhaustion",
    PATTERN,
    "cannot watch files",
    "raise fs.inotify.max_user_watches and max_user_instances on the node",
    symptom=Symptom.SATURATED,
    remedy=RemedyKind.REPAIR_NODE,
)
