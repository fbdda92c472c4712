"""Turns a cluster's answer that something does not exist into a result that a language model can cite."""

from __future__ import annotations

from interlock.core.errors import InterlockError
from interlock.core.evidence.model import QueryLocator
from interlock.tools.tool import Result

_OBJECT_TOOL_PREFIXES = ("kubernetes_", "pod_logs", "rollout_history")


def build_absence_result(tool_name: str, cluster: str, error: InterlockError) -> Result | None:
    """Return the result, or None if the error proves nothing or the tool does more than read objects."""
    if not error.proves_absence or not tool_name.startswith(_OBJECT_TOOL_PREFIXES):
        return None
    lines = [f"Not found in cluster {cluster}: {error.message}", error.hint]
    return Result(
        kind="report",
        subject="",
        data=None,
        text="\n".join(filter(None, lines)),
        locators=(QueryLocator(system="kubernetes", query=error.message),),
        summary="not found",
        says_none_found=True,
    )
