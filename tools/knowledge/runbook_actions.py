"""Reads the actions that a page declares in its front matter, and decides whether the page is trusted to
declare them.

Threat: Anyone who can edit a page (in a wiki, a folder or a branch) could have changes proposed in the page's
name.

Mechanism: A page is trusted only if it comes with the product, or from a Git source whose configured ref is a
full commit id. The page must also have an owner and a review date.

Guarantee: A merge or an edit cannot make a page trusted, because someone must pin the commit by hand. A
declared action is still only a request that people decide on.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from dataclasses import dataclass
from datetime import date

import yaml

from interlock.core.errors import BadInput
from interlock.core.formats.documents import load_yaml
from interlock.tools.knowledge.library import KnowledgeBase, shipped_folder
from interlock.tools.knowledge.page import Page

MAX_FRONT_MATTER_LINES = 200
_FULL_COMMIT_ID_PATTERN = re.compile(r"[0-9a-f]{40}|[0-9a-f]{64}")


@dataclass(frozen=True)
class DeclaredActions:
    """The actions that a page declares.

    `untrusted_reason` says why they are ignored, and is '' if the page is trusted.
    """

    actions: tuple[str, ...]
    untrusted_reason: str = ""


def read_declared_actions(library: KnowledgeBase, page: Page) -> DeclaredActions:
    """Return the actions that a page declares, with the reason if the page is not trusted."""
    front_matter = parse_front_matter(page.lines)
    actions = list_declared_action_names(front_matter)
    return DeclaredActions(
        actions,
        (_explain_missing_commit_pin(library, page) or _explain_missing_owner_or_review(front_matter))
        if actions
        else "",
    )


def require_page_declares_action(library: KnowledgeBase, path: str, action: str) -> str:
    """Check that a trusted page declares the action, and return the page's path as it is cited.

    Raises NotFound if the page does not exist. Raises BadInput if the page does not declare this action or is
    not trusted.
    """
    page = library.page(path)
    declared = read_declared_actions(library, page)
    if action not in declared.actions:
        reason = f"it names {', '.join(declared.actions)}" if declared.actions else "it names none"
        raise BadInput(f"{page.path} does not name the action {action}", hint=reason)
    if declared.untrusted_reason:
        raise BadInput(
            f"{page.path} names {action}, and its word does not count: {declared.untrusted_reason}"
        )
    return page.path


def parse_front_matter(lines: Sequence[str]) -> dict[str, object]:
    """Parse a page's YAML front matter. Return an empty dict if it is missing or invalid."""
    if not lines or lines[0].rstrip() != "---":
        return {}
    end_indexes = (
        number
        for number, line in enumerate(lines[1:MAX_FRONT_MATTER_LINES], start=1)
        if line.rstrip() == "---"
    )
    try:
        document = load_yaml("\n".join(lines[1 : next(end_indexes, 0)]))
    except yaml.YAMLError, ValueError, RecursionError:
        return {}
    return {str(key): value for key, value in document.items()} if isinstance(document, dict) else {}


def list_declared_action_names(front_matter: dict[str, object]) -> tuple[str, ...]:
    """Return the catalogue action names from the `action: NAME` and `actions: [NAME, ...]` fields."""
    single_action, action_list = front_matter.get("action"), front_matter.get("actions")
    names = [single_action] if isinstance(single_action, str) else []
    names += [name for name in action_list if isinstance(name, str)] if isinstance(action_list, list) else []
    if isinstance(front_matter.get("tasks"), dict):
        names.append("run-task")
    return tuple(dict.fromkeys(names))


def _explain_missing_commit_pin(library: KnowledgeBase, page: Page) -> str:
    if page.folder == str(shipped_folder()):
        return ""
    for folder in library.folders:
        if str(folder.path) == page.folder and folder.git:
            is_pinned = (
                bool(_FULL_COMMIT_ID_PATTERN.fullmatch(folder.git.ref)) and folder.commit == folder.git.ref
            )
            return "" if is_pinned else f"{folder.label} is not pinned to a commit (ref)"
    return "it is not of a Git source that is pinned to a commit"


def _explain_missing_owner_or_review(front_matter: dict[str, object]) -> str:
    if not isinstance(front_matter.get("owner"), str) or not str(front_matter["owner"]).strip():
        return "it has no owner"
    try:
        date.fromisoformat(str(front_matter.get("last_reviewed"))[:10])
    except ValueError:
        return "it is not known to have been reviewed (last_reviewed)"
    return ""
