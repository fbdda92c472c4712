"""The two guards of following a runbook. The model judges the steps and the conditions.

A card names only a page that exists and that the asker may read. An answer that stops has no button.
"""

from __future__ import annotations

import re

from interlock.core.formats.json_view import view_json
from interlock.tools.tool import Context

_STOP_PATTERN = re.compile(r"Runbook stopped[*_` ]{0,4}[:：]", re.IGNORECASE)
_LINE_SUFFIX_PATTERN = re.compile(r":\d{1,9}(?:-\d{1,9})?$")


def resolve_followed_page(cited_path: str, context: Context) -> str:
    """Return the path of a page that a model cites. Raises NotFound if the asker has no such page."""
    path = _LINE_SUFFIX_PATTERN.sub("", cited_path)
    evidence = context.call_tool("runbook_read", {"path": path, "end_line": 1})
    return view_json(evidence.data).get_text("about")


def reports_runbook_stop(model_text: str) -> bool:
    """Return whether the model has written the mark that its prompt gives for a failed condition."""
    return _STOP_PATTERN.search(model_text) is not None
