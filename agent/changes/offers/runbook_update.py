"""Offers to correct a runbook, after an incident or when an answer finds it outdated.

The button asks a question, so the usual rules of drafts apply.
"""

from __future__ import annotations

import re
from typing import TYPE_CHECKING, Protocol

from interlock.agent.access.interfaces import HasRepositories
from interlock.agent.answers.code_citations import resolve_code_citation

if TYPE_CHECKING:
    from collections.abc import Sequence

    from interlock.agent.answers.answer import Shown

RUNBOOK_UPDATE_LABEL = "Improve the runbook"
RUNBOOK_CORRECTION_LABEL = "Correct the runbook"
RUNBOOK_CORRECTION_QUESTION = "draft the correction of the outdated runbook"
"""It names no path, because a question counts as the person's own words."""
_OUTDATED_LINE_PATTERN = re.compile(r"^[ \t>*_-]*+Outdated[*_]*+:(.*)", re.MULTILINE)
_PAGE_PATTERN = re.compile(r"(?<![\w./@+-])[\w./@+-]{1,300}\.(?:md|markdown|mdx|rst|adoc|txt)\b")


class RunbookUpdateServices(HasRepositories, Protocol):
    """What decides whether a correction can be drafted."""

    @property
    def has_language_model(self) -> bool: ...


def can_offer_runbook_update(runtime: RunbookUpdateServices) -> bool:
    """Return whether there is a model to write a draft, and a source of the team's own to change."""
    from interlock.tools.knowledge.library import shipped_folder

    return runtime.has_language_model and any(
        not source.was_cited_as(str(shipped_folder())) for source in runtime.knowledge.folders
    )


def find_outdated_runbook(text: str, cited_evidence: Sequence[Shown], runtime: HasRepositories) -> str:
    """Return the path of the page that an `Outdated:` line names, if it was read and a draft can change it.

    A line that failed the check begins with its mark, and so does not count.
    """
    from interlock.tools.knowledge.library import shipped_folder

    locators = [locator for evidence in cited_evidence for locator in evidence.locators]
    paths = (path for line in _OUTDATED_LINE_PATTERN.findall(text) for path in _PAGE_PATTERN.findall(line))
    for page in filter(None, (resolve_code_citation(path, locators) for path in paths)):
        if any(
            source.was_cited_as(page.root)
            and not source.remote
            and not source.was_cited_as(str(shipped_folder()))
            for source in runtime.knowledge.folders
        ):
            return page.path
    return ""


def format_runbook_update_question(incident_id: str) -> str:
    return (
        f"Update our runbook with the cause and the fix of the past incident {incident_id}. "
        "Draft only what is wrong or missing, or a new page if none covers its alert."
    )
