"""The `terraform_validate` tool. It checks whether the code of a workspace is valid and formatted."""

from __future__ import annotations

from pydantic import Field, JsonValue

from interlock.core.evidence.model import QueryLocator
from interlock.core.formats.json_view import view_json
from interlock.core.text.wording import format_count
from interlock.tools.terraform.terraform_plan import (
    WORKSPACE_ARG_DESCRIPTION,
    build_workspace_permission_check,
    require_workspaces,
)
from interlock.tools.tool import Args, Context, Result, Tool


class TerraformValidateArgs(Args):
    """The workspace to validate."""

    workspace: str = Field("", description=WORKSPACE_ARG_DESCRIPTION)


class TerraformValidate(Tool[TerraformValidateArgs]):
    """The tool that validates a workspace's code in a sandbox."""

    name = "terraform_validate"
    title = "Validate a Terraform workspace"
    description = "Whether the code of a workspace is valid, by `terraform validate` and `terraform fmt -check` in a sandbox."
    systems = ("terraform",)
    cost = "moderate"
    args = TerraformValidateArgs

    def run(self, args: TerraformValidateArgs, context: Context) -> Result:
        """Validate the workspace's code and check its formatting."""
        workspaces = require_workspaces(context)
        workspace = workspaces.open_workspace(
            workspaces.resolve_workspace_name(args.workspace),
            with_state=False,
            permit=build_workspace_permission_check(self.name, context),
        )
        diagnostics = workspaces.create_runner().validate_configuration(workspace.job)
        data: dict[str, JsonValue] = {
            "workspace": workspace.name,
            "errors": [*diagnostics.errors],
            "warnings": [*diagnostics.warnings],
            "unformatted": [*diagnostics.unformatted_files],
        }
        return Result(
            kind="report",
            subject=f"Terraform workspace {workspace.name}",
            data=data,
            locators=(QueryLocator(system="terraform", query=f"validate {workspace.name}"),),
            summary="valid" if not diagnostics.errors else format_count(len(diagnostics.errors), "error"),
        )

    def render_text(self, data: JsonValue) -> str:
        """Render whether the code is valid, then one line per diagnostic."""
        node = view_json(data)
        errors = node.get_string_list("errors")
        verdict_line = f"the code of {node.get_text('workspace')} is " + (
            f"not valid: {format_count(len(errors), 'error')}" if errors else "valid"
        )
        warnings = [f"warning: {line}" for line in node.get_string_list("warnings")]
        return "\n".join(
            [
                verdict_line,
                *errors,
                *warnings,
                *(f"{name} is not formatted" for name in node.get_string_list("unformatted")),
            ]
        )


TOOL = TerraformValidate()
