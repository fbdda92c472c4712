"""Runs Terraform on a workspace that has files which the asker may not read.

Threat: a plan or an error quotes such a file. Or the file is left out, and the verdict improves.
Mechanism: the real run gets every file. Its values are shown only if a run without those files gives the same.

If such a file is code or variables of the plan, all values are withheld, and for code the names of resources too. A
message of `validate` is withheld unless it also occurs without the file. A pipeline's plan does not say what it
read, so any such file withholds its values. A stored result is hidden from readers who may read less than its
asker.
"""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass, replace
from posixpath import basename, join, normpath

from interlock.core.errors import InterlockError, PolicyDenied
from interlock.core.hcl.module_files import list_module_code_files
from interlock.tools.iac.terraform.code.tree import build_module_tree
from interlock.tools.iac.terraform.code_limits import CodeLimits
from interlock.tools.iac.terraform.planner.errors import PlannerUnavailable
from interlock.tools.iac.terraform.review.acceptance import ACCEPTANCE_FILE_NAME
from interlock.tools.iac.terraform.run.inputs import is_plan_input_file
from interlock.tools.iac.terraform.run.model import TerraformRun
from interlock.tools.iac.terraform.terragrunt.units import read_terragrunt_unit
from interlock.tools.iac.terraform.workspaces import Workspaces

WITHHELD_MESSAGE = "the message is withheld, because it can quote a file that you may not read"


@dataclass(frozen=True)
class HiddenInputs:
    """The hidden files of a run. `has_code` and `has_values` say whether it is known to read such files."""

    names: frozenset[str] = frozenset()
    has_code: bool = False
    has_values: bool = False

    @classmethod
    def from_workspace(cls, workspaces: Workspaces, name: str, limits: CodeLimits) -> HiddenInputs:
        if not limits.digests:
            return cls()
        workspace = workspaces.load_local_files(name)
        job = workspace.job
        own_names = filter(is_plan_input_file, job.inputs.files)
        names = frozenset(name for name in own_names if limits.is_file_hidden(workspace.root / name))
        value_names = {normpath(join(job.folder, name)) for name in job.var_files}
        value_names.update(job.inputs.list_auto_loaded_files(job.folder))
        value_names.update(name for name in names if basename(name) == ACCEPTANCE_FILE_NAME)
        has_code = bool(names) and not names.isdisjoint(_iter_code_files(job))
        return cls(names, has_code=has_code, has_values=not names.isdisjoint(value_names))

    @contextmanager
    def withhold_code_errors(self) -> Iterator[None]:
        """Enclose work that reads only the code, such as fetching its modules."""
        try:
            yield
        except InterlockError as error:
            raise (_withhold_error(error) if self.has_code else error) from None

    def run_with_and_without[ResultT](
        self, job: TerraformRun, run: Callable[[TerraformRun], ResultT], *, needs_comparison: bool = True
    ) -> tuple[ResultT, ResultT | None]:
        """Return the real result, and the one without the hidden files, or None if there is no such result.

        An error keeps its message only if it also occurs without those files.
        """
        if not self.names:
            result = run(job)
            return result, result
        open_result = None
        open_error = None
        if needs_comparison:
            files = {name: content for name, content in job.inputs.files.items() if name not in self.names}
            try:
                open_result = run(replace(job, inputs=replace(job.inputs, files=files)))
            except InterlockError as error:
                open_error = error
        try:
            return run(job), open_result
        except InterlockError as error:
            if open_error and open_error.message == error.message:
                raise open_error from None
            raise _withhold_error(error) from None


def _iter_code_files(job: TerraformRun) -> Iterator[str]:
    files = job.inputs.files
    if unit := read_terragrunt_unit(files, job.folder):
        yield from (layer.file for layer in unit.layers)
    for folder in (job.folder, job.code):
        tree = build_module_tree(files, folder, job.inputs.links, job.variables)
        for module in tree.modules:
            yield from list_module_code_files(files, module.folder)


def _withhold_error(error: InterlockError) -> InterlockError:
    if isinstance(error, PolicyDenied | PlannerUnavailable):
        return error
    return InterlockError(
        f"Terraform failed; {WITHHELD_MESSAGE}", hint="run Terraform in a clone of the repository to see it"
    )
