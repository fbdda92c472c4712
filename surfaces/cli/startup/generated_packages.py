"""Imports the generated API types of the model libraries one by one, when their names are used.

Each of these packages only re-exports hundreds of Pydantic models, of which a question uses few. A package
whose `__init__.py` does anything else is imported as usual, and so is every version that we do not test.
"""

from __future__ import annotations

import ast
import sys
from collections.abc import Sequence
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import find_spec
from types import ModuleType

_GENERATED_PREFIXES = ("langsmith.types.", "openai.types.")
"""Anthropic's library would gain nothing: it uses most of its types at import."""


class _GeneratedPackageFinder:
    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        if not f"{fullname}.".startswith(_GENERATED_PREFIXES):
            return None
        from interlock.core.extensions.tested_versions import is_untested_version

        if is_untested_version(fullname.partition(".")[0]):
            return None
        spec = PathFinder.find_spec(fullname, path, target)
        if not (spec and spec.submodule_search_locations and type(spec.loader) is SourceFileLoader):
            return None
        spec.loader = _DeferringLoader(fullname, spec.loader.path)
        return spec


class _DeferringLoader(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        origins = _parse_reexports(self.get_data(self.path))
        if origins is None:
            super().exec_module(module)
            return

        def import_attribute(name: str) -> object:
            if name in origins:
                origin_module, origin_name = origins[name]
                return getattr(import_module(origin_module, self.name), origin_name)
            if not name.startswith("_") and find_spec(f".{name}", self.name):
                return import_module(f".{name}", self.name)
            raise AttributeError(f"module {self.name!r} has no attribute {name!r}")

        vars(module).update(__getattr__=import_attribute, __all__=list(origins))


def defer_generated_packages() -> None:
    """Defer the generated packages that are imported from now on."""
    sys.meta_path.insert(0, _GeneratedPackageFinder())


def _parse_reexports(source: bytes) -> dict[str, tuple[str, str]] | None:
    """Map each exported name to its module and its name there. Return None if the source does anything else."""
    origins = {}
    for statement in ast.parse(source).body:
        if not isinstance(statement, ast.ImportFrom) or not statement.module:
            return None
        module_name = "." * statement.level + statement.module
        for alias in statement.names:
            origins[alias.asname or alias.name] = (module_name, alias.name)
    return None if "*" in origins else origins
