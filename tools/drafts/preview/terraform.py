"""Validates changed Terraform code, and plans it where a configured workspace holds the same code.

Threat: code that nobody has approved uses credentials, or prints a secret of the files or the state.
Mechanism: state and modules are loaded for the unchanged code, and the changed code runs without network and
credentials. `validate` gets redacted files. Of a plan, only actions, rules, addresses and the verdict are passed on.
"""

from __future__ import annotations

import io
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass, field, replace
from posixpath import dirname, join, normpath, relpath

from interlock.core.assessment.terraform import mask_instance_keys
from interlock.core.drafts.model import apply_hunks
from interlock.core.drafts.preview import PreviewWarning, TerraformCheck
from interlock.core.errors import BadInput, InterlockError
from interlock.core.formats.file_tree import Files, join_repository_path, list_folder_files
from interlock.core.formats.text_file import decode_text
from interlock.core.hcl.blocks import parse_hcl_file
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES, list_module_code_files, list_variable_files
from interlock.core.hcl.parser import read_node_text
from interlock.core.text.wording import truncate_words_with_ellipsis
from interlock.index.chunks import RedactText
from interlock.tools.drafts.editing.files import ChangedFile, redact_file
from interlock.tools.drafts.editing.lines import transfer_change
from interlock.tools.drafts.preview.differences import get_block_address
from interlock.tools.drafts.preview.targets import ChangedTree
from interlock.tools.rendering.basis.model import Evaluation, Target
from interlock.tools.rendering.basis.unknowns import format_placeholders, prepare_redacted_file
from interlock.tools.rendering.terraform.module import ModuleEvaluation
from interlock.tools.rendering.terraform.roots import TerraformRoot
from interlock.tools.rendering.terraform.terragrunt import TerragruntUnit
from interlock.tools.terraform.code.tree import FETCHED_FOLDER
from interlock.tools.terraform.loaded_workspace import Permit, Workspace
from interlock.tools.terraform.planner.errors import PlannerUnavailable
from interlock.tools.terraform.review.effects import list_plan_harms
from interlock.tools.terraform.run.inputs import Inputs
from interlock.tools.terraform.run.model import Runner, TerraformRun
from interlock.tools.terraform.workspaces import Workspaces

_MAX_REASON_CHARS = 200
_OFFLINE_AWS_ARGUMENTS = """
  access_key = "none"
  secret_key = "none"
  profile = null
  max_retries = 1
  skip_credentials_validation = true
  skip_requesting_account_id = true
  skip_metadata_api_check = true
"""


@dataclass
class TerraformChecker:
    """Checks the roots of one change, and collects their `warnings`."""

    tree: ChangedTree
    changes: Sequence[ChangedFile]
    workspaces: Workspaces
    permit: Permit
    redact: RedactText
    is_code_only: bool = False
    warnings: list[PreviewWarning] = field(default_factory=list)
    _errors_by_folder: dict[str, list[str]] = field(default_factory=dict)

    def check_root(self, before: Target | None, after: Target, evaluation: Evaluation) -> TerraformCheck:
        if self.is_code_only and _needs_downloads(evaluation):
            return TerraformCheck(notes=("not validated: it needs providers or modules",))
        folder = _get_run_folder(after)
        notes = []
        workspace = None
        try:
            workspace = self._open_workspace(before) if before else None
        except InterlockError as error:
            notes.append(f"no plan: {error.message}")
        try:
            if folder not in self._errors_by_folder:
                self._errors_by_folder[folder] = self._list_new_errors(after, workspace)
        except InterlockError as error:
            reason = truncate_words_with_ellipsis(self.redact(error.message), _MAX_REASON_CHARS)
            return TerraformCheck(notes=(*notes, f"not validated: {reason}"))
        if errors := self._errors_by_folder[folder]:
            self.warnings += [
                PreviewWarning(kind="invalid", text=f"terraform validate: {error}") for error in errors
            ]
            return TerraformCheck(is_valid=False)
        if workspace:
            try:
                return self._plan_workspace(workspace, after)
            except PlannerUnavailable as error:
                notes.append(f"no plan: {error.message}")
            except InterlockError:  # the message can quote the state
                notes.append(f"no plan: {workspace.name} cannot be planned without network and credentials")
        return TerraformCheck(is_valid=True, notes=tuple(notes))

    def _create_runner(self) -> Runner:
        return self.workspaces.create_runner(is_draft=True)

    def _open_workspace(self, target: Target) -> Workspace | None:
        folder = _get_run_folder(target)
        for name, settings in self.workspaces.settings.workspaces.items():
            code_folder = self.workspaces.get_code_folder(name)
            if code_folder is None or not str(code_folder.resolve()).endswith(f"/{folder}".rstrip("/")):
                continue
            if isinstance(target, TerraformRoot):
                variable_files = {join_repository_path(folder, path) for path in settings.var_files}
                variable_files.update(list_variable_files(self.tree.base.files, folder))
                if variable_files != set(target.variable_files):
                    continue
            if self._has_same_code(self.workspaces.load_local_files(name).job, target):
                self.permit(name)
                return self.workspaces.open_workspace(name, permit=self.permit)
        return None

    def _has_same_code(self, job: TerraformRun, target: Target) -> bool:
        for path in target.paths:
            name = _to_job_path(job, _get_run_folder(target), path)
            content = prepare_redacted_file(
                path, redact_file(path, job.inputs.files.get(name), self.redact) or b""
            )
            if format_placeholders(content.decode()) != format_placeholders(
                self.tree.base.files[path].decode()
            ):
                return False
        return True

    def _list_new_errors(self, target: Target, workspace: Workspace | None) -> list[str]:
        """Validate the code. Errors of the old code do not count, because redaction can cause them."""
        folder = _get_run_folder(target)
        if not workspace and not self._validate_own_files(target):
            return []
        old_job = TerraformRun(Inputs(self.tree.base.files, {}), folder)
        new_job = TerraformRun(Inputs(self.tree.head.files, {}), folder)
        if workspace:
            new_job = self._redact_job(self._apply_changes(workspace.job, folder), folder)
        errors = self._create_runner().validate_configuration(new_job).errors
        if not errors or not any(path.startswith(join(folder, "")) for path in old_job.inputs.files):
            return list(errors)
        if workspace:
            old_job = self._redact_job(workspace.job, folder)
        old_errors = self._create_runner().validate_configuration(old_job).errors
        old_messages = {re.sub(r"\d+", "", error) for error in old_errors}
        if new_errors := [error for error in errors if re.sub(r"\d+", "", error) not in old_messages]:
            return new_errors
        raise BadInput(f"the redacted code fails without the change too: {errors[0]}")

    def _validate_own_files(self, target: Target) -> Sequence[str]:
        """Return the errors without the rest of the repository, which spares copying it for valid code."""
        files = self.tree.head.files
        folders = {dirname(path) for path in target.paths if path.endswith(CODE_FILE_SUFFIXES)}
        paths = target.paths.union(*(list_folder_files(files, folder) for folder in folders))
        job = TerraformRun(Inputs({path: files[path] for path in sorted(paths)}, {}), _get_run_folder(target))
        return self._create_runner().validate_configuration(job).errors

    def _redact_job(self, job: TerraformRun, folder: str) -> TerraformRun:
        """Keep only the modules and the files that the person may read, redacted."""
        readable_names = {
            _to_job_path(job, folder, path) for path in {*self.tree.head.files, *self.tree.base.files}
        }
        files = {
            name: prepare_redacted_file(name, redact_file(name, content, self.redact) or b"")
            for name, content in job.inputs.files.items()
            if name in readable_names or {FETCHED_FOLDER, ".terraform"} & set(name.split("/"))
        }
        inputs = replace(job.inputs, files=files)
        return replace(job, inputs=inputs, state=b"", state_digest="", dependency_states=(), environment=None)

    def _apply_changes(self, job: TerraformRun, folder: str) -> TerraformRun:
        files = dict(job.inputs.files)
        for change in self.changes:
            name = _to_job_path(job, folder, change.path)
            if name.startswith("../"):
                continue
            content = files.pop(name, None)
            if change.after is None:
                continue
            files[name] = change.after
            if content and change.before and content != change.before:  # loading rewrites module sources
                old_text, new_text, loaded_text = (
                    decode_text(version, name) for version in (change.before, change.after, content)
                )
                files[name] = apply_hunks(
                    loaded_text.encode(), transfer_change(name, old_text, new_text, loaded_text)
                )
        job = job.drop_secret_environment(self.redact)
        return replace(job, inputs=replace(job.inputs, files=files), refresh=False, network=None)

    def _plan_workspace(self, workspace: Workspace, target: Target) -> TerraformCheck:
        if workspace.missing_state_reason or workspace.gaps:
            return TerraformCheck(
                is_valid=True, notes=(f"no plan: {workspace.name} lacks its state or other inputs",)
            )
        job = self._apply_changes(workspace.job, _get_run_folder(target))
        if overrides := "".join(_iter_offline_providers(job.inputs.files, job.code)):
            name = join(job.folder, job.inputs.choose_last_override_filename(job.folder, job.code))
            job = replace(
                job, inputs=replace(job.inputs, files={**job.inputs.files, name: overrides.encode()})
            )
        from interlock.tools.terraform.plan.document import read_plan
        from interlock.tools.terraform.review.assemble import review_plan

        plan = read_plan(io.BytesIO(self._create_runner().make_plan(job).document), "the plan")
        review = review_plan(plan, rules_folder=self.workspaces.rules_folder)
        actions: dict[str, set[str]] = {}
        for change in review.changes:
            address = mask_instance_keys(change.address)
            actions.setdefault(address, set()).add(change.action)
            if change.action == "replace":
                text = f"{address} would be replaced in {workspace.name}: destroyed and created again"
                self.warnings.append(
                    PreviewWarning(kind="replacement", text=text, environment=target.environment)
                )
        rules = sorted({finding.rule for finding in review.findings if finding.level != "note"})
        return TerraformCheck(
            is_valid=True,
            verdict=review.verdict,
            actions={address: ", ".join(sorted(verbs)) for address, verbs in actions.items()},
            notes=tuple(f"finding: {rule}" for rule in rules),
            findings=list_plan_harms(review, target.environment),
        )


def _needs_downloads(evaluation: Evaluation) -> bool:
    """Return whether the code has a remote module, or a resource that is not built into Terraform."""
    if isinstance(evaluation, ModuleEvaluation) and evaluation.remote_calls:
        return True
    addresses = map(get_block_address, {setting.subject for setting in evaluation.settings})
    kinds = {address.removeprefix("data.").partition(".")[0] for address in addresses}
    return not kinds <= {"var", "local", "module", "output", "terraform_data", "terraform_remote_state"}


def _get_run_folder(target: Target) -> str:
    return target.unit_folder if isinstance(target, TerragruntUnit) else target.folder or ""


def _to_job_path(job: TerraformRun, folder: str, path: str) -> str:
    return normpath(join(job.folder, relpath(f"/{path}", f"/{folder}")))


def _iter_offline_providers(files: Files, folder: str) -> Iterator[str]:
    """Yield overrides with which the AWS provider plans without signing in."""
    for path in list_module_code_files(files, folder):
        file = parse_hcl_file(files[path], path)
        for block in file.find_nested_blocks("provider") if file else ():
            if block.name == "aws":
                alias = block.attributes.get("alias")
                alias_line = f"  alias = {read_node_text(alias.expression)}\n" if alias else ""
                yield f'provider "aws" {{{_OFFLINE_AWS_ARGUMENTS}{alias_line}}}\n'
