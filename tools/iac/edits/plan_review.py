"""Reviews the plan that a Terraform edit would produce, if a configured workspace holds the same code.

The plan runs without network access and without credentials, because the edit is not signed yet. Only the
verdict, the counts, rules and addresses are passed on, because a plan contains state values and every reader of
the repository sees the text.
"""

from __future__ import annotations

import io
import posixpath
from dataclasses import replace

from interlock.approvals.pull_requests.repositories import Snapshot, apply_splices
from interlock.approvals.settings import TerraformFolder
from interlock.core.errors import InterlockError
from interlock.core.formats.file_tree import join_repository_path
from interlock.tools.iac.edits.model import CheckedEdit
from interlock.tools.iac.terraform.loaded_workspace import Workspace
from interlock.tools.iac.terraform.plan.document import read_plan
from interlock.tools.iac.terraform.planner.errors import PlannerUnavailable
from interlock.tools.iac.terraform.review.assemble import review_plan
from interlock.tools.iac.terraform.review.effects import list_plan_harms
from interlock.tools.iac.terraform.review.model import Review
from interlock.tools.iac.terraform.workspaces import Workspaces

_CODE_SUFFIXES = (".tf", ".tfvars", ".tofu")


def attach_plan_review(
    checked_edit: CheckedEdit, snapshot: Snapshot, root: TerraformFolder, workspaces: Workspaces | None
) -> CheckedEdit:
    """Return the edit with the review of its plan, or with the reason why no plan was made."""
    name = root.workspace
    if not name or workspaces is None:
        return _attach_missing_plan_reason(checked_edit, "no workspace is configured for this folder")
    try:
        workspace = workspaces.open_workspace(name)
        if workspace.missing_state_reason:
            return _attach_missing_plan_reason(checked_edit, f"the state of {name} is not at hand")
        files = _apply_edit_to_workspace_files(workspace, snapshot, root, checked_edit)
        if files is None:
            return _attach_missing_plan_reason(
                checked_edit, f"the workspace {name} holds other code than this commit"
            )
        inputs = replace(workspace.job.inputs, files=files)
        plan_output = workspaces.create_runner().make_plan(
            replace(workspace.job, inputs=inputs, refresh=False)
        )
        plan_review = review_plan(
            read_plan(io.BytesIO(plan_output.document), "the plan"), rules_folder=workspaces.rules_folder
        )
    except PlannerUnavailable as error:
        return _attach_missing_plan_reason(checked_edit, error.message)
    except InterlockError:  # the error message may quote the state
        return _attach_missing_plan_reason(
            checked_edit, f"{name} cannot be planned without a network; ask for its plan to see why"
        )
    summary_line = _summarize_plan_review(name, plan_review, is_partial=bool(workspace.gaps))
    if plan_review.verdict == "pass" and not workspace.gaps:
        return replace(checked_edit, checks=(*checked_edit.checks, summary_line))
    return replace(
        checked_edit, gaps=(*checked_edit.gaps, summary_line), findings=list_plan_harms(plan_review)
    )


def _attach_missing_plan_reason(checked_edit: CheckedEdit, reason: str) -> CheckedEdit:
    return replace(checked_edit, gaps=(*checked_edit.gaps, f"no plan was made: {reason}"))


def _apply_edit_to_workspace_files(
    workspace: Workspace, snapshot: Snapshot, root: TerraformFolder, checked_edit: CheckedEdit
) -> dict[str, bytes] | None:
    """Return the workspace's files with the edit applied.

    Return None if the workspace lacks the edited file or its code differs from the commit.
    """
    files, edit = workspace.job.inputs.files, checked_edit.edit
    name_by_repository_path = {
        join_repository_path(root.folder, posixpath.relpath(name, workspace.job.folder or ".")): name
        for name in files
    }
    shared_code = [
        path for path in name_by_repository_path if path.endswith(_CODE_SUFFIXES) and path in snapshot.files
    ]
    folders = {posixpath.dirname(path) for path in shared_code}
    missing_files = [
        path
        for path in snapshot.files
        if path.endswith(".tf") and posixpath.dirname(path) in folders and path not in name_by_repository_path
    ]
    if (
        edit.path not in name_by_repository_path
        or missing_files
        or any(files[name_by_repository_path[path]] != snapshot.files[path] for path in shared_code)
    ):
        return None
    return {
        **files,
        name_by_repository_path[edit.path]: apply_splices(snapshot.files[edit.path], edit.splices),
    }


def _summarize_plan_review(name: str, plan_review: Review, *, is_partial: bool) -> str:
    counts = (
        ", ".join(f"{count} {action}" for action, count in sorted(plan_review.counts.items())) or "no change"
    )
    rules = sorted({finding.rule for finding in plan_review.findings if finding.level != "note"})
    findings = f"; findings: {', '.join(rules)}" if rules else ""
    partial_note = "; some of its inputs were not at hand" if is_partial else ""
    return f"review of the plan of {name}, not refreshed: {plan_review.verdict} ({counts}){findings}{partial_note}"
