"""The guards of following a runbook. The model judges the steps and the conditions.

A card names only a page that exists and that the asker may read. Code cannot judge a page's conditions, so it
derives no button from a page's steps. An answer that stops, or marks no step as offered, has no button.
"""

from __future__ import annotations

import re

from interlock.core.evidence.model import Evidence, FileLocator
from interlock.core.formats.json_view import view_json
from interlock.tools.knowledge.library import shipped_folder
from interlock.tools.knowledge.page import strip_cited_commit
from interlock.tools.tool import Context

_MARK_PATTERN = re.compile(
    r"(?:\*\*|__)(checked|offered|for you)\b|runbook[*_ ]{1,5}(stopped)", re.IGNORECASE
)
"""Matches the marks that the system prompt asks for."""
_LINE_SUFFIX_PATTERN = re.compile(r":\d{1,9}(?:-\d{1,9})?$")


def resolve_followed_page(cited_path: str, context: Context) -> str:
    """Return the path of a page that a model cites. Raises NotFound if the asker has no such page."""
    path = _LINE_SUFFIX_PATTERN.sub("", cited_path)
    evidence = context.call_tool("runbook_read", {"path": path, "end_line": 1})
    return view_json(evidence.data).get_text("about")


def read_step_marks(model_text: str) -> set[str]:
    """Return the marks of an answer that follows a runbook, in lower case."""
    return {"".join(groups).lower() for groups in _MARK_PATTERN.findall(model_text)}


def is_team_runbook(evidence: Evidence) -> bool:
    """Return whether evidence shows lines of one of the team's own pages, whichever tool read them."""
    from interlock.index.formats import select_kind_and_splitter

    files = [locator for locator in evidence.locators if isinstance(locator, FileLocator)]
    paths = [strip_cited_commit(file.path) for file in files if file.root != str(shipped_folder())]
    return evidence.kind == "document" and any(
        select_kind_and_splitter(path)[0] == "runbook" for path in paths
    )
