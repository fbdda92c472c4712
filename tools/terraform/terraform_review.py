"""The `terraform_review` tool. It reviews the plan that a pipeline posted or saved for a workspace."""

from __future__ import annotations

from collections.abc import Collection

from pydantic import Field, JsonValue

from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES
from interlock.core.text.wording import parse_time_or_none
from interlock.tools.terraform.plan.document import read_plan_file
from interlock.tools.terraform.review.model import Review
from interlock.tools.terraform.review_result import (
    build_plan_provenance,
    build_review_result,
    render_review_result,
)
from interlock.tools.terraform.settings import MAX_PULL_REQUEST_NUMBER
from interlock.tools.terraform.terraform_plan import (
    ABOUT_ARG_DESCRIPTION,
    WORKSPACE_ARG_DESCRIPTION,
    require_workspaces,
)
from interlock.tools.tool import Args, Context, Result, Tool


class TerraformReviewArgs(Args):
    """The workspace and pull request whose plan is reviewed, and an optional filter."""

    workspace: str = Field("", description=WORKSPACE_ARG_DESCRIPTION)
    about: str = Field("", description=ABOUT_ARG_DESCRIPTION)
    pull_request: int = Field(
        0, ge=0, le=MAX_PULL_REQUEST_NUMBER, description="its number; 0: the main branch"
    )


class TerraformReview(Tool[TerraformReviewArgs]):
    """The tool that reviews a plan made by a pipeline."""

    name = "terraform_review"
    title = "Review a saved Terraform plan"
    description = (
        "Reviews the plan that a pipeline made for a workspace or a pull request: whether it can be applied as it is, what would be lost or opened, "
        "what forces each replacement, by file and line, and what was changed outside of Terraform. Runs nothing."
    )
    systems = ("terraform",)
    args = TerraformReviewArgs

    def run(self, args: TerraformReviewArgs, context: Context) -> Result:
        """Read the posted or saved plan and review it."""
        from interlock.index.git.base_files import ReviewBase
        from interlock.tools.terraform.review.assemble import review_plan

        workspaces = require_workspaces(context)
        name = workspaces.resolve_workspace_name(args.workspace)
        limits = workspaces.record_code_limits(name)
        hidden_names = limits.list_hidden_files(workspaces.settings.workspaces[name].root)
        now = context.clock.now()
        if posted := workspaces.read_posted_plan(name, args.pull_request):
            provenance = (
                build_plan_provenance(posted.review, posted.planned_at, now) | posted.origin.model_dump()
            )
            plan_review = _withhold_hidden_files(posted.review, hidden_names)
            return build_review_result(name, plan_review, args.about, None, provenance, context)
        document = read_plan_file(workspaces.get_saved_plan_path(name))
        code_folder = workspaces.get_code_folder(name)
        plan_review = review_plan(
            document,
            code_folder,
            display_root=code_folder,
            rules_folder=workspaces.rules_folder,
            base=context.get_backend(ReviewBase),
            is_hidden=limits.is_file_hidden,
        )
        plan_review = _withhold_hidden_files(plan_review, hidden_names)
        return build_review_result(
            name,
            plan_review,
            args.about,
            code_folder,
            build_plan_provenance(plan_review, parse_time_or_none(plan_review.created), now),
            context,
        )

    def render_text(self, data: JsonValue) -> str:
        """Render the review as text, starting with the verdict."""
        return render_review_result(data)


def _withhold_hidden_files(review: Review, hidden_names: Collection[str]) -> Review:
    """A pipeline's plan does not say which files it read, so it may quote any of them."""
    from interlock.tools.terraform.review.withheld_review import withhold_plan_values

    if not hidden_names:
        return review
    has_code = any(name.endswith((*CODE_FILE_SUFFIXES, ".hcl")) for name in hidden_names)
    return withhold_plan_values(review, withholds_names=has_code)


TOOL = TerraformReview()
