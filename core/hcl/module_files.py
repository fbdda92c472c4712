"""Which files Terraform loads for a module, and in which order. Pass a `FileTree` to list many folders."""

from __future__ import annotations

from collections.abc import Sequence
from posixpath import basename, dirname

from interlock.core.formats.file_tree import Files, join_repository_path, list_direct_files, list_folder_files

JSON_CODE_SUFFIXES = (".tf.json", ".tofu.json")
CODE_FILE_SUFFIXES = (".tf", ".tofu", *JSON_CODE_SUFFIXES)
VARIABLE_FILE_SUFFIXES = (".tfvars", ".tfvars.json")
_OVERRIDE_SUFFIXES = tuple(f"_override{suffix}" for suffix in CODE_FILE_SUFFIXES)


def is_override_file(path: str) -> bool:
    return "override." in path and f"_{basename(path)}".endswith(_OVERRIDE_SUFFIXES)


def list_module_code_files(files: Files, folder: str) -> list[str]:
    """Return the code files of one module in the order in which Terraform applies them: override files last."""
    paths = [path for path in list_direct_files(files, folder) if path.endswith(CODE_FILE_SUFFIXES)]
    return sorted(paths, key=is_override_file)


def list_variable_files(files: Files, folder: str, var_files: Sequence[str] = ()) -> list[str]:
    """Return the variable files of a root module, lowest precedence first.

    These are the files that Terraform loads by itself, and then `var_files`, which are named from the folder.
    """
    paths = list_direct_files(files, folder)
    default_files = [path for path in paths if basename(path).removesuffix(".json") == "terraform.tfvars"]
    automatic_files = [path for path in paths if path.endswith((".auto.tfvars", ".auto.tfvars.json"))]
    named_files = [join_repository_path(folder, var_file) for var_file in var_files]
    return [*default_files, *automatic_files, *named_files]


def list_named_variable_files(files: Files, folder: str) -> list[str]:
    """Return the variable files in and below a root module that apply only if `-var-file` names them."""
    paths = sorted(path for path in list_folder_files(files, folder) if path.endswith(VARIABLE_FILE_SUFFIXES))
    automatic_files = list_variable_files(files, folder)
    return [
        path
        for path in paths
        if path not in automatic_files
        and (dirname(path) == folder or not list_module_code_files(files, dirname(path)))
    ]
