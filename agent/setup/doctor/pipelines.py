"""Tries the `pipeline` of each workspace. It asks for a commit that cannot exist, so it downloads no plan."""

from __future__ import annotations

from collections.abc import Iterator
from pathlib import Path

from interlock.agent.health import Health
from interlock.index.git.base_files import find_clone_root
from interlock.tools.iac.drafts.review.team_plans import iter_repositories
from interlock.tools.iac.terraform.pipeline.model import PlannedCommit
from interlock.tools.iac.terraform.state_places import identify_clone
from interlock.tools.iac.terraform.team_plans import TeamPlans
from interlock.tools.iac.terraform.workspaces import Workspaces
from interlock.tools.knowledge.library import KnowledgeBase

_NO_COMMIT = "0" * 40


def check_pipelines(workspaces: Workspaces, library: KnowledgeBase) -> Iterator[Health]:
    def list_repositories() -> list[str]:
        """`interlock review` also connects the clone in which it runs."""
        clone_root = find_clone_root(Path.cwd())
        return [*iter_repositories(library), *([identify_clone(clone_root)] if clone_root else [])]

    for place in workspaces.list_state_places():
        if not workspaces.settings.workspaces[place.name].pipeline:
            continue
        title = f"pipeline {place.name}"
        wanted = PlannedCommit(place.repository, _NO_COMMIT)
        plans = TeamPlans(workspaces, wanted, list_repositories=list_repositories)
        if problem := plans.describe_unknown_repository(place):
            yield Health(title, "warn", "reviews cannot use its plans", problem)
        elif errors := plans.search_plans(place.name).errors:
            hint = errors[0].hint or "see `interlock manual guides/terraform`"
            yield Health(title, "warn", errors[0].message, hint)
        else:
            yield Health(title, "ok", "the search for plans works; no folder, artifact or plan was tried")
