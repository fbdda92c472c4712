"""Says of which repository and commit a review wants the team's Terraform plans."""

from __future__ import annotations

from interlock.core.formats.git_address import GitAddress
from interlock.index.git.base_files import ReviewBase
from interlock.tools.drafts.editing.repository import DraftRepository
from interlock.tools.terraform.pipeline.model import PlannedCommit
from interlock.tools.terraform.state_places import identify_clone
from interlock.tools.terraform.team_plans import TeamPlans
from interlock.tools.terraform.workspaces import Workspaces
from interlock.tools.tool import Context


def open_team_plans(
    repository: DraftRepository, head: str, pull_request: int, context: Context
) -> TeamPlans | None:
    """`head` is '' for a work tree, of which the team has no plan."""
    workspaces = context.get_backend(Workspaces)
    if not workspaces or not workspaces.settings.workspaces or not repository.git:
        return None
    remote = repository.named.source.git
    name = GitAddress.from_text(remote.url).repository if remote else identify_clone(repository.git.root)
    return TeamPlans(workspaces, PlannedCommit(name, head, pull_request), context.get_backend(ReviewBase))
