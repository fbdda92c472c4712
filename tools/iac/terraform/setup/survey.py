"""Scans a repository for code that can be planned: root modules and Terragrunt units, with their variable
files, backend files, modules and providers.
"""

from __future__ import annotations

import os
from collections.abc import Iterable, Iterator, Mapping
from dataclasses import dataclass
from functools import cached_property
from pathlib import Path
from posixpath import basename, commonpath, dirname, join

from interlock.core.errors import BadInput
from interlock.core.hcl.module_files import CODE_FILE_SUFFIXES, VARIABLE_FILE_SUFFIXES
from interlock.core.hcl.terragrunt_configs import STACK_FILE, UNIT_FILE
from interlock.index.ignored_paths import IgnoredPaths
from interlock.tools.iac.terraform.code.file_reads import find_file_reads
from interlock.tools.iac.terraform.code.tree import ModuleTree, build_module_tree
from interlock.tools.iac.terraform.run.inputs import MAX_INPUT_BYTES, MAX_INPUT_FILES
from interlock.tools.iac.terraform.setup.templates import (
    GENERATED_STACK_FOLDER,
    find_stack_templates,
    list_ungenerated_stacks,
    needs_caller,
)
from interlock.tools.iac.terraform.state.backend_declarations import find_declared_backend
from interlock.tools.iac.terraform.terragrunt.needs import find_unit_source_folder
from interlock.tools.iac.terraform.terragrunt.units import Unit, read_terragrunt_units
from interlock.tools.sources.upstream.module_addresses import ModuleAddress, parse_module_address

_SCANNED_SUFFIXES = (*CODE_FILE_SUFFIXES, *VARIABLE_FILE_SUFFIXES, ".hcl", ".tfbackend", ".conf")
_SKIPPED_FOLDERS = frozenset({"node_modules", "vendor", "site-packages"})
_NON_ROOT_FOLDERS = frozenset({"modules", "examples", "test", "tests", "fixtures"})


@dataclass(frozen=True)
class Survey:
    """The Terraform and Terragrunt files under `root`."""

    root: Path
    files: Mapping[str, bytes]
    ignored_folders: frozenset[str] = frozenset()
    """Those whose code Git ignores. Other code can call it, but it is no root."""

    @cached_property
    def units(self) -> Mapping[str, Unit]:
        """The Terragrunt units by folder."""
        return {unit.path: unit for unit in read_terragrunt_units(self.files)}

    @cached_property
    def module_trees(self) -> Mapping[str, ModuleTree]:
        """The tree of called modules for each folder that contains code."""
        return {folder: build_module_tree(self.files, folder) for folder in self._code_folders}

    @cached_property
    def _code_folders(self) -> list[str]:
        return sorted({dirname(name) for name in self.files if name.endswith(CODE_FILE_SUFFIXES)})

    @cached_property
    def plannable_folders(self) -> list[str]:
        """The folders of all Terragrunt units and root modules."""
        return [folder for folder in self._uncalled_folders if not self._is_plain_module(folder)]

    def describe_skipped_folders(self) -> Iterator[str]:
        """Say what the user can do about each stack or uncalled module that gives no workspace."""
        for folder in list_ungenerated_stacks(self.files):
            path = os.path.relpath(self.root / folder)
            yield f"{path} is a Terragrunt stack: run `terragrunt stack generate` there, then this command again"
        for folder in sorted(set(self._uncalled_folders) - set(self.plannable_folders)):
            path = os.path.relpath(self.root / folder)
            yield f"{path} looks like a module, because nothing sets its variables: to plan it, add a .tfvars file"

    def _is_plain_module(self, folder: str) -> bool:
        if folder in self.units or not needs_caller(self.files, folder):
            return False
        has_state = find_declared_backend(self.files, folder) or any((self.root / folder).glob("*.tfstate*"))
        nearby_files = (name for names in self.list_nearby_files(folder) for name in names)
        return not has_state and not any(name.endswith(VARIABLE_FILE_SUFFIXES) for name in nearby_files)

    @cached_property
    def _uncalled_folders(self) -> list[str]:
        """The folders of possible root modules, and of the units that are no templates of a stack.

        A root module is a folder that no other code calls. Under folders such as `examples` and
        `modules`, it must also declare a backend.
        """
        called_folders = {
            module.folder for tree in self.module_trees.values() for module in tree.modules if module.calls
        }
        called_folders |= {
            source for unit in self.units if (source := find_unit_source_folder(self.files, unit)) is not None
        }
        roots = [
            folder
            for folder in self.module_trees.keys() - called_folders
            if _NON_ROOT_FOLDERS.isdisjoint(folder.split("/")) or find_declared_backend(self.files, folder)
        ]
        folders = {*roots, *self.units} - find_stack_templates(self.files)
        return sorted(folders - self.ignored_folders)

    def list_remote_modules(self) -> list[ModuleAddress]:
        """List the Git and registry modules that the code refers to."""
        sources = [call.source for tree in self.module_trees.values() for call in tree.missing_modules]
        sources += [str(unit.source.value) for unit in self.units.values() if unit.source]
        return [address for source in dict.fromkeys(sources) if (address := parse_module_address(source))]

    def list_nearby_files(self, folder: str) -> list[list[str]]:
        """List the files that may belong to a root module.

        Return two lists: the files under its folder, then the files under its parent folder. Files in the
        folders of other modules and units are left out.
        """
        other_code_folders = [
            f"{code_folder}/"
            for code_folder in (*self._code_folders, *self.units)
            if not f"{folder}/".startswith(f"{code_folder}/")
        ]
        unclaimed_files = [
            name for name in sorted(self.files) if not name.startswith(tuple(other_code_folders))
        ]
        return [
            [
                name
                for name in unclaimed_files
                if name.startswith(f"{search_folder}/" if search_folder else "")
            ]
            for search_folder in (folder, dirname(folder))
        ]


def scan_terraform_repository(repository_folder: Path) -> Survey:
    """Read the Terraform files of a repository.

    The survey's root is the folder that contains all of the Terraform code and the files that it reads.

    Raises BadInput if there is no Terraform code, or too much of it.
    """
    paths = list(_iter_terraform_files(repository_folder))
    if len(paths) > MAX_INPUT_FILES or sum(path.stat().st_size for path in paths) > MAX_INPUT_BYTES:
        raise BadInput(
            f"{repository_folder} holds too many files to look at",
            hint="run it in the folder of the Terraform code",
        )
    files = {path.relative_to(repository_folder).as_posix(): path.read_bytes() for path in paths}
    if not any(
        name.endswith(CODE_FILE_SUFFIXES) or basename(name) in (UNIT_FILE, STACK_FILE) for name in files
    ):
        raise BadInput(f"{repository_folder} holds no Terraform code", hint="run it in your repository")
    uses_repo_root = any(b"repo_root" in content for name, content in files.items() if name.endswith(".hcl"))
    common_folder = (
        "" if uses_repo_root else commonpath([dirname(name) for name in files if not name.endswith(".conf")])
    )
    if common_folder:
        common_folder = commonpath([common_folder, *_iter_read_folders(Survey(repository_folder, files))])
    prefix = f"{common_folder}/" if common_folder else ""
    return Survey(
        repository_folder / common_folder,
        {
            name.removeprefix(prefix): file_content
            for name, file_content in files.items()
            if name.startswith(prefix)
        },
        frozenset(
            join(folder, "").removeprefix(prefix).rstrip("/")
            for folder in _collect_ignored_folders(repository_folder, files)
        ),
    )


def _collect_ignored_folders(repository_folder: Path, paths: Iterable[str]) -> set[str]:
    """Teams ignore the units that a stack generates, and deploy them all the same."""
    ignored_paths = IgnoredPaths(repository_folder)
    code_paths = [path for path in paths if path.endswith((*CODE_FILE_SUFFIXES, UNIT_FILE))]
    shared_paths = [
        path for path in code_paths if GENERATED_STACK_FOLDER in path or not ignored_paths.has_path(path)
    ]
    return set(map(dirname, code_paths)) - set(map(dirname, shared_paths))


def _iter_read_folders(survey: Survey) -> Iterator[str]:
    """Yield the folders of the repository in which file functions read."""
    for folder in survey.plannable_folders:
        variable_files = [
            name for name in survey.files if dirname(name) == folder and name.endswith(".tfvars")
        ]
        tree = survey.module_trees.get(folder) or build_module_tree(survey.files, folder)
        for read in find_file_reads(survey.files, tree, variable_files):
            if not read.is_outside_root:
                yield dirname(read.path)


def _iter_terraform_files(repository_folder: Path) -> Iterator[Path]:
    for folder, folders, names in os.walk(repository_folder):
        folders[:] = [
            name
            for name in folders
            if name == GENERATED_STACK_FOLDER or not (name.startswith(".") or name in _SKIPPED_FOLDERS)
        ]
        for path in (Path(folder) / name for name in names if name.endswith(_SCANNED_SUFFIXES)):
            if path.is_file() and path.resolve().is_relative_to(repository_folder):
                yield path
