"""Finds Terraform's root modules, and pairs them with the variable files of each environment.

Terraform does not record this pairing; a pipeline does. Unless the settings declare it, it is inferred from paths
and variable names.
"""

from __future__ import annotations

import re
from collections.abc import Collection, Iterator, Mapping
from dataclasses import dataclass
from posixpath import basename, dirname

from interlock.core.errors import BadInput
from interlock.core.formats.file_tree import (
    Files,
    is_in_folder,
    iter_parent_folders,
    join_repository_path,
    skim_file,
)
from interlock.core.hcl.blocks import parse_hcl_file
from interlock.core.hcl.module_files import (
    CODE_FILE_SUFFIXES,
    VARIABLE_FILE_SUFFIXES,
    list_module_code_files,
    list_variable_files,
)
from interlock.core.hcl.parser import read_node_text
from interlock.tools.iac.rendering.basis.declared_units import iter_declared_units
from interlock.tools.iac.rendering.basis.environments import (
    DEFAULT_ENVIRONMENT,
    SHARED_NAMES,
    find_declared_environment,
    find_environment_word,
    split_environment,
)
from interlock.tools.iac.rendering.basis.model import Certainty, Evaluation, Target
from interlock.tools.iac.rendering.basis.setup import get_rendering_settings
from interlock.tools.iac.rendering.terraform.module import evaluate_root_module
from interlock.tools.iac.rendering.terraform.module_code import collect_module_files
from interlock.tools.iac.rendering.terraform.named_files import select_terraform_inputs
from interlock.tools.iac.rendering.terraform.reach import ModuleGraph, Reach
from interlock.tools.iac.rendering.terraform.variables import parse_variable_block, parse_variable_file

_DECLARATION_PATTERN = re.compile(rb'(?m)^[ \t]*variable\s+"?([\w-]+)')
_CONTENT_PATTERN = re.compile(rb"(?m)^[ \t]*(?:resource|module|data|locals|output)\s")
_PROVIDER_PATTERN = re.compile(rb"(?m)^provider[ \t]")
_REFERENCE_PATTERN = re.compile(r"\bvar\.([\w-]+)")
_VARIABLE_FOLDER_PATTERN = re.compile(
    r"_?(?:envs?|environments?|stages|(?:tf)?vars|variables|configs?|workspaces)"
)
LIBRARY_FOLDERS = frozenset({"modules", "examples", "vendor"})
_BACKEND_KEYS = frozenset({"key", "bucket", "storage_account_name", "prefix"})
_CLOUD_BY_FOLDER = {"aws": "aws", "gcp": "google", "google": "google", "azure": "azure"}
_DECLARED_NOTE = "variable files are those of rendering.roots; -var and TF_VAR_ are not read"
_PIPELINE_NOTE = (
    "variable files were paired by their paths; -var, TF_VAR_ and workspace variables are not read"
)


@dataclass(frozen=True, eq=False, kw_only=True)
class TerraformRoot(Target):
    """A root module with its variable files, lowest precedence first."""

    variable_files: tuple[str, ...]
    provider_variables: tuple[str, ...] = ()
    """The variables that its provider blocks read."""
    reach: Reach | None = None
    """What a change or a question reaches, or None to evaluate everything."""

    def build_graph(self, files: Files) -> ModuleGraph:
        return ModuleGraph(files, self.folder or "", self.variable_files)

    def select_inputs(self, files: Files, paths: frozenset[str]) -> frozenset[str]:
        foreign_paths = {path for path in paths - self.paths if path.endswith(".tfvars")}
        if foreign_paths and not self._can_open_variable_files(files):
            paths -= foreign_paths
        return select_terraform_inputs(files, self, paths)

    def _can_open_variable_files(self, files: Files) -> bool:
        code_paths = (path for path in self.paths if path.endswith(CODE_FILE_SUFFIXES) and path in files)
        return any(skim_file(files, path, _mentions_variable_files) for path in code_paths)

    def evaluate(self, files: Files) -> Evaluation:
        for path in self.variable_files:
            if path not in files:
                raise BadInput(f"{path}, which rendering.roots names, is not among the readable files")
        inputs = [value for path in self.variable_files for value in parse_variable_file(path, files[path])]
        return evaluate_root_module(
            files, self.folder or "", inputs, {}, runs_in_folder=True, reach=self.reach
        )


def find_terraform_targets(files: Files, terragrunt_folders: Collection[str | None]) -> list[TerraformRoot]:
    declared_roots = list(_iter_declared_roots(files))
    declared_folders = {root.folder for root in declared_roots}
    declared_paths = {path for root in declared_roots for path in root.variable_files}
    guessed_roots = _guess_roots(files, terragrunt_folders, declared_paths)
    return declared_roots + [root for root in guessed_roots if root.folder not in declared_folders]


def _iter_declared_roots(files: Files) -> Iterator[TerraformRoot]:
    for declaration in get_rendering_settings().roots:
        for unit in iter_declared_units(files, declaration.match, declaration.environment):
            folder = join_repository_path("", unit.fill_template(declaration.folder))
            if not list_module_code_files(files, folder):  # the settings also serve other repositories
                continue
            variable_files = (
                *list_variable_files(files, folder),
                *unit.list_layers(files, declaration.variables),
            )
            yield TerraformRoot(
                deployer="terraform",
                environment=unit.environment,
                unit=unit.name_unit(declaration.folder),
                folder=folder,
                paths=collect_module_files(files, folder).union(variable_files),
                variable_files=variable_files,
                provider_variables=_list_provider_variables(files, folder),
                notes=(_DECLARED_NOTE,),
                certainty="declared",
            )


def _guess_roots(
    files: Files, terragrunt_folders: Collection[str | None], declared_paths: Collection[str]
) -> list[TerraformRoot]:
    code_paths = (path for path in files if path.endswith(CODE_FILE_SUFFIXES))
    folders = {dirname(path) for path in code_paths if skim_file(files, path, _has_content)}
    module_files = {folder: collect_module_files(files, folder) for folder in sorted(folders)}
    called_folders = {
        dirname(path)
        for folder, paths in module_files.items()
        for path in paths
        if dirname(path) != folder and "examples" not in folder.split("/")
    }
    declared_names: dict[str, set[str]] = {
        folder: set() for folder in sorted(folders - called_folders - set(terragrunt_folders))
    }
    for folder, names in declared_names.items():
        for path in list_module_code_files(files, folder):
            names.update(skim_file(files, path, _list_declared_names))
    automatic_files = {folder: list_variable_files(files, folder) for folder in folders}
    named_files: dict[str, list[str]] = {folder: [] for folder in declared_names}
    root_index = _RootIndex(declared_names)
    for path in sorted(path for path in files if path.endswith(VARIABLE_FILE_SUFFIXES)):
        if path not in declared_paths and path not in automatic_files.get(dirname(path), ()):
            for folder in root_index.select_roots(path, skim_file(files, path, _read_variable_names)):
                named_files[folder].append(path)
    return [
        TerraformRoot(
            deployer="terraform",
            environment=environment,
            unit=split_environment(folder)[1],
            folder=folder,
            paths=module_files[folder].union(automatic_files[folder], variable_files),
            variable_files=(*automatic_files[folder], *variable_files),
            provider_variables=_list_provider_variables(files, folder),
            notes=(_PIPELINE_NOTE,),
            certainty=_rate_pairing(folder, variable_files),
        )
        for folder, paths in named_files.items()
        for environment, variable_files in _iter_environments(folder, _drop_stray_files(folder, paths))
    ]


def _rate_pairing(folder: str, paths: list[str]) -> Certainty:
    """It is a guess if only the names of their variables tie the files of an environment to the root."""
    naming_paths = [path for path in paths if _name_environment(folder, path) != DEFAULT_ENVIRONMENT]
    has_own_file = any(
        _is_own_file(folder, path) or _is_in_common_folder(folder, path) or find_declared_environment(path)
        for path in naming_paths
    )
    return "traced" if has_own_file or not naming_paths else "guessed"


def _drop_stray_files(folder: str, paths: list[str]) -> list[str]:
    """Keep other folders from adding environments to a root whose own files or path name its environments."""
    own_paths = [path for path in paths if _is_own_file(folder, path)]
    own_names = {_name_environment(folder, path) for path in own_paths} - {DEFAULT_ENVIRONMENT}
    own_words = set() if own_names else {find_environment_word(split_environment(folder)[0])} - {""}
    if not own_names and not own_words:
        return paths

    def is_stray(path: str) -> bool:
        if path in own_paths or (own_names and _is_in_common_folder(folder, path)):
            return False
        name = _name_environment(folder, path)
        return name not in (DEFAULT_ENVIRONMENT, *own_names) and find_environment_word(name) not in own_words

    return [path for path in paths if not is_stray(path)]


def _is_own_file(folder: str, path: str) -> bool:
    return is_in_folder(path, folder) or basename(folder) in re.split("[/.]", path)


def _is_in_common_folder(folder: str, path: str) -> bool:
    """Return whether a file is above the root, or in a folder such as `envs` beside the root or above it."""
    common_folder = next(parent for parent in iter_parent_folders(path) if is_in_folder(folder, parent))
    next_name, _, rest = path.removeprefix(common_folder).lstrip("/").partition("/")
    return not rest or bool(_VARIABLE_FOLDER_PATTERN.fullmatch(next_name))


def _list_clouds(path: str) -> set[str]:
    return {_CLOUD_BY_FOLDER[name] for name in path.lower().split("/") if name in _CLOUD_BY_FOLDER}


def _mentions_variable_files(_path: str, content: bytes) -> bool:
    return b'tfvars"' in content or b"decode_tfvars" in content


def _list_provider_variables(files: Files, folder: str) -> tuple[str, ...]:
    code_paths = list_module_code_files(files, folder)
    return tuple(
        sorted({name for path in code_paths for name in skim_file(files, path, _read_provider_variables)})
    )


def _read_provider_variables(path: str, content: bytes) -> set[str]:
    file = parse_hcl_file(content, path) if _PROVIDER_PATTERN.search(content) else None
    blocks = file.find_nested_blocks("provider") if file else ()
    return {name for block in blocks for name in _REFERENCE_PATTERN.findall(read_node_text(block.node))}


def _has_content(path: str, content: bytes) -> bool:
    return path.endswith(".json") or bool(_CONTENT_PATTERN.search(content))


def _list_declared_names(_path: str, content: bytes) -> set[str]:
    return {name.decode() for name in _DECLARATION_PATTERN.findall(content)}


def _read_variable_names(path: str, content: bytes) -> set[str]:
    try:
        return set(parse_variable_block(path, content).attributes)
    except BadInput:  # the evaluation of its root reports this
        return set()


class _RootIndex:
    """The root modules with the variables that they declare, by each folder above them."""

    def __init__(self, declared_names: Mapping[str, set[str]]) -> None:
        self._declared_names = declared_names
        self._root_names = {basename(folder) for folder in declared_names if folder}
        self._roots_below: dict[str, list[str]] = {}
        for folder in declared_names:
            for parent in iter_parent_folders(f"{folder}/"):
                self._roots_below.setdefault(parent, []).append(folder)

    def select_roots(self, path: str, names: set[str]) -> list[str]:
        """Return the roots of a variable file: the one around it, the one it names, or the nearest that fit."""
        if re.search(r"(?<![a-z])backend", basename(path)) and names & _BACKEND_KEYS:
            return []
        parents = list(iter_parent_folders(path))
        for parent in parents:
            if parent and parent in self._declared_names:
                return [parent] if not names or names & self._declared_names[parent] else []
        named_roots = self._root_names & {*dirname(path).split("/"), _get_stem(path)}
        for parent in parents:
            candidates = self._roots_below.get(parent, ())
            if roots := [root for root in candidates if self._fits_root(root, path, names, named_roots)]:
                return roots
        return []

    def _fits_root(self, root: str, path: str, names: set[str], named_roots: set[str]) -> bool:
        declared_names = self._declared_names[root]
        if named_roots:
            return basename(root) in named_roots and not (names and names.isdisjoint(declared_names))
        root_clouds = _list_clouds(root)
        file_clouds = _list_clouds(path)
        if root_clouds and file_clouds and root_clouds.isdisjoint(file_clouds):
            return False
        shared_count = len(names & declared_names)
        if not shared_count or not LIBRARY_FOLDERS.isdisjoint(root.split("/")):
            return False
        return _get_stem(path) in SHARED_NAMES or 2 * shared_count > min(len(names), len(declared_names))


def _iter_environments(folder: str, paths: list[str]) -> Iterator[tuple[str, list[str]]]:
    groups: dict[str, list[str]] = {}
    for path in sorted(paths, key=lambda path: _get_stem(path) not in SHARED_NAMES):
        groups.setdefault(_name_environment(folder, path), []).append(path)
    shared_files = groups.pop(DEFAULT_ENVIRONMENT, [])
    for environment, group in groups.items():
        own_files = [path for path in group if basename(folder) in re.split("[/.]", path)]
        # A folder that is named after the root wins over the folder of some other root.
        kept_files = [
            path for path in group if not own_files or path in own_files or _is_shared_with(path, own_files)
        ]
        folders = {dirname(path) for path in kept_files}
        for leaf_folder in sorted(
            leaves := {name for name in folders if not any(other.startswith(f"{name}/") for other in folders)}
        ):
            layers = [path for path in kept_files if f"{leaf_folder}/".startswith(f"{dirname(path)}/")]
            name = environment if len(leaves) == 1 else f"{environment} ({leaf_folder})"
            yield name, shared_files + sorted(layers, key=lambda path: path.count("/"))
    if not groups and LIBRARY_FOLDERS.isdisjoint(folder.split("/")):
        yield split_environment(folder)[0], shared_files


def _is_shared_with(path: str, own_files: list[str]) -> bool:
    return any(
        own_file.startswith(f"{dirname(path)}/")
        and (dirname(own_file) != dirname(path) or _get_stem(path) in SHARED_NAMES)
        for own_file in own_files
    )


def _name_environment(folder: str, path: str) -> str:
    if environment := find_declared_environment(path):
        return environment
    stem = _get_stem(path)
    folder_environment = split_environment(dirname(path))[0]
    if stem in SHARED_NAMES or stem == basename(folder):
        return folder_environment
    if find_environment_word(folder_environment) and not find_environment_word(stem):
        return f"{folder_environment}/{stem}" if re.search(r"\d", stem) else folder_environment
    return stem


def _get_stem(path: str) -> str:
    return basename(path).partition(".tfvars")[0].removesuffix(".auto")
