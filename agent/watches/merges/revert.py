"""Drafts the revert of a merge, and offers it under the rules of every other draft. It requests nothing."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from interlock.agent.answers.drafts import AnswerDraft
from interlock.agent.answers.offers import Offer
from interlock.agent.changes.offers.drafts import offer_draft
from interlock.agent.intake.watches import FollowedMerge
from interlock.approvals.pull_requests.repositories import matches_repository_name
from interlock.approvals.settings import ApprovalsSettings
from interlock.core.drafts.model import Draft
from interlock.core.errors import NotFound, NotServed
from interlock.tools.iac.drafts.editing.repository import iter_draft_repositories
from interlock.tools.iac.drafts.report import DRAFT_TOOL, DraftConversation, DraftReport
from interlock.tools.knowledge.folders import KnowledgeSource
from interlock.tools.knowledge.library import KnowledgeBase
from interlock.tools.registry import ToolRunner


class _RevertDraft(DraftConversation):
    """Keeps the exact draft. A revert holds only the repository's own text, so it copies from no other source."""

    draft: Draft

    def select_named_environments(self, environments: Sequence[str]) -> list[str]:
        return []

    def check_new_text(
        self,
        text: str,
        repository: str,
        source: KnowledgeSource,
        files: Mapping[str, bytes],
        *,
        commit_message: str,
    ) -> set[str]:
        return set()

    def keep_draft(self, draft: Draft, report: DraftReport, origins: set[str]) -> None:
        self.draft = draft


def offer_revert(
    tool_runner: ToolRunner, settings: ApprovalsSettings, merge: FollowedMerge, revisions: str
) -> Offer:
    """Raises an InterlockError that says why there is no offer."""
    if not (settings.enabled and settings.forges):
        raise NotServed("pull requests are off (approvals.forges)")
    revert = _RevertDraft()
    tool_runner.add_backend(revert)
    draft_args = {
        "title": f"Revert pull request {merge.number}",
        "revert": revisions,
        "repository": _find_source_name(tool_runner.get_backend(KnowledgeBase), merge.repository),
    }
    report = tool_runner.call_tool(DRAFT_TOOL, draft_args).parse_data(DraftReport)
    # It is meant for every environment that the merge changed.
    report = report.model_copy(update={"environments": tuple(report.preview.environments)})
    answer_draft, offers = offer_draft(settings, revert.draft, AnswerDraft(**dict(report)))
    if not offers:
        raise NotServed("; ".join(answer_draft.notes or report.preview.warning_texts))
    reason = f"Workloads got worse after pull request {merge.number}."
    return offers[0].model_copy(update={"label": report.title, "reason": reason})


def _find_source_name(library: KnowledgeBase | None, repository: str) -> str:
    for candidate in iter_draft_repositories(library):
        if matches_repository_name(candidate.find_address(), repository):
            return candidate.name
    raise NotFound(f"no readable knowledge source holds {repository}")
