"""Gives the values that a Terraform attribute of the index can have, in any environment or call of its module."""

from __future__ import annotations

import re
from collections.abc import Iterator
from dataclasses import replace
from functools import cached_property
from itertools import islice

from interlock.core.formats.file_tree import FileTree
from interlock.core.hcl.expressions import convert_to_text, evaluate_expression
from interlock.core.hcl.module_files import list_named_variable_files
from interlock.core.hcl.module_scope import ModuleScope, RootVariables
from interlock.core.hcl.terraform_files import parse_expression
from interlock.core.redaction.markers import has_secret_marker
from interlock.index.code import modules
from interlock.index.code.codebase import Codebase

_EXPRESSION_PATTERN = re.compile(r'[a-z]+\.\w|[^"{]*[(\[]|.*"')
"""The index drops the quotes of a plain string, so this tells other expressions from strings."""
_MAX_SCOPES = 50
_MAX_CALL_DEPTH = 4


class ModuleInstances:
    """The scopes of each module: one for each call, and for a root, one for each variable file that it may get."""

    def __init__(self, codebase: Codebase) -> None:
        self._codebase = codebase
        self._scopes: dict[tuple[str, int], list[ModuleScope]] = {}

    def select_value(self, folder: str, text: str, *preferred_values: str) -> str:
        """Return the value of an attribute's text, or '' if it may be unknown.

        If it has several values, a preferred one is chosen, regardless of case.
        """
        is_expression = _EXPRESSION_PATTERN.match(text)
        if not is_expression and "${" not in text:
            return text
        node = parse_expression(text if is_expression else f'"{text}"')
        values = [
            convert_to_text(evaluate_expression(node, scope)) for scope in self._list_scopes(folder) if node
        ]
        texts = [value if isinstance(value, str) and not has_secret_marker(value) else "" for value in values]
        preferred_texts = {value.lower() for value in preferred_values if value}
        return next((text for text in texts if text.lower() in preferred_texts), min(texts, default=""))

    def _list_scopes(self, folder: str, depth: int = 0) -> list[ModuleScope]:
        if (folder, depth) not in self._scopes:
            self._scopes[folder, depth] = list(islice(self._iter_scopes(folder, depth), _MAX_SCOPES))
        return self._scopes[folder, depth]

    def _iter_scopes(self, folder: str, depth: int) -> Iterator[ModuleScope]:
        calls = self._calls.get(folder, []) if depth < _MAX_CALL_DEPTH else []
        for caller_folder, name in calls:
            yield from (
                caller.open_call(name, folder) for caller in self._list_scopes(caller_folder, depth + 1)
            )
        if not calls:
            root = ModuleScope(self._files, folder)
            yield root
            for path in list_named_variable_files(self._files, folder):
                yield replace(root, variables=RootVariables([f"/{path}"]))

    @cached_property
    def _files(self) -> FileTree:
        return FileTree(
            {path: file.text.encode() for path, file in self._codebase.files.items() if file.text}
        )

    @cached_property
    def _calls(self) -> dict[str, list[tuple[str, str]]]:
        """The calling folders and the names of the calls, by the folder of the called module."""
        calls: dict[str, list[tuple[str, str]]] = {}
        for file in self._codebase.files.values():
            for block, source in modules.iter_module_calls(file.blocks):
                folder = modules.resolve_module_source(file.folder, source).folder
                if folder and block.kind == "module":
                    calls.setdefault(folder, []).append((file.folder, block.name))
        return calls
