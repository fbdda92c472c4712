"""Runs a module's `from MODULE import NAME` when the name is first used, as PEP 810 does in newer Pythons.

A question uses a third of the modules that our import lines reach, and few of the hundreds of types that a
provider's library exports. Only the commands that ask one question at a time enable this.

Python looks for a name that a module lacks in that module's builtins. A lazy module has builtins of its own, which
then do the import. Our packages' `__init__.py`, imports inside functions, and our imports of libraries run at once.

Limits: no module may be imported only for its side effect, and `typing.get_type_hints` does not find a deferred
name for a class. Tests check our code for both.
"""

from __future__ import annotations

import builtins
import sys
from collections.abc import Mapping, Sequence
from dataclasses import dataclass
from importlib import import_module
from importlib.machinery import ModuleSpec, PathFinder, SourceFileLoader
from importlib.util import find_spec, resolve_name
from types import ModuleType, SimpleNamespace
from typing import Any

_OWN_PREFIX = "interlock."
_EAGER_PREFIX = "interlock.tools.connectors."
"""The settings of a connector are found through the type hints of its class."""
_EXPORTING_PACKAGES = frozenset({
    "anthropic.types", "anthropic.types.beta", "langchain.agents.middleware", "langchain_openai", "langgraph_sdk",
    "langsmith.types", "openai.types", "openai.types.beta", "openai.types.beta.threads", "openai.types.chat",
    "openai.types.responses", "openai.types.shared", "openai.types.shared_params",
})  # fmt: skip
"""Packages of libraries whose `__init__.py` only exports the names of their modules."""


@dataclass(frozen=True)
class _DeferredName:
    module: str
    name: str

    def load_value(self) -> object:
        return getattr(builtins.__import__(self.module, fromlist=[self.name]), self.name)


class _LazyBuiltins(dict[str, Any]):
    """The builtins of one module. They defer its imports, and do each when its name is missed."""

    def __init__(self, module: ModuleType) -> None:
        super().__init__(vars(builtins), __import__=self._import_or_defer)
        self.module = module
        self.deferred_names: dict[str, _DeferredName] = {}
        self._deferred_prefix = f"{module.__name__.partition('.')[0]}."

    def __missing__(self, name: str) -> object:
        value = self.deferred_names[name].load_value()
        return vars(self.module).setdefault(name, value)

    def load_attribute(self, name: str) -> object:
        """Serve another module a deferred name, or a submodule that the deferred imports would have loaded."""
        if name in self.deferred_names:
            return self.__missing__(name)
        submodule = f"{self.module.__name__}.{name}"
        if "__path__" in vars(self.module) and name.isidentifier() and find_spec(submodule):
            return import_module(submodule)
        raise AttributeError(f"module {self.module.__name__!r} has no attribute {name!r}")

    def _import_or_defer(
        self,
        name: str,
        globals: Mapping[str, object] | None = None,
        locals: Mapping[str, object] | None = None,
        fromlist: Sequence[str] | None = (),
        level: int = 0,
    ) -> object:
        if isinstance(locals, _TopLevelScope) and fromlist and "*" not in fromlist:
            origin = resolve_name("." * level + name, self.module.__package__)
            if self._should_defer(origin, fromlist):
                return SimpleNamespace(**{member: _DeferredName(origin, member) for member in fromlist})
        return builtins.__import__(name, globals, locals, fromlist, level)

    def _should_defer(self, origin: str, names: Sequence[str]) -> bool:
        if not origin.startswith(self._deferred_prefix):
            return False
        if origin in sys.modules:
            return not all(name in vars(sys.modules[origin]) for name in names)
        # Importing a package's submodule would replace the export of the same name.
        return all(origin != f"{self.module.__name__}.{name}" for name in names)


class _TopLevelScope(dict[str, Any]):
    """Receives the assignments of a module's top level. It stays empty, so every lookup goes on to the module."""

    def __init__(self, lazy_builtins: _LazyBuiltins) -> None:
        self._lazy_builtins = lazy_builtins
        self._namespace = vars(lazy_builtins.module)

    def __setitem__(self, name: str, value: object) -> None:
        if type(value) is not _DeferredName:
            self._namespace[name] = value
            return
        self._lazy_builtins.deferred_names[name] = value
        self._lazy_builtins.pop(name, None)
        self._namespace.pop(name, None)
        self._namespace.setdefault("__getattr__", self._lazy_builtins.load_attribute)

    def __delitem__(self, name: str) -> None:
        was_deferred = self._lazy_builtins.deferred_names.pop(name, None)
        if name in self._namespace or not was_deferred:
            del self._namespace[name]


class _LazyLoader(SourceFileLoader):
    def exec_module(self, module: ModuleType) -> None:
        code = self.get_code(module.__name__)
        assert code is not None
        lazy_builtins = _LazyBuiltins(module)
        vars(module)["__builtins__"] = lazy_builtins
        exec(code, vars(module), _TopLevelScope(lazy_builtins))  # noqa: S102 - as Python's own loader does


class _LazyFinder:
    def find_spec(
        self, fullname: str, path: Sequence[str] | None, target: ModuleType | None = None
    ) -> ModuleSpec | None:
        is_own = fullname.startswith(_OWN_PREFIX) and not fullname.startswith(_EAGER_PREFIX)
        if not is_own and fullname not in _EXPORTING_PACKAGES:
            return None
        spec = PathFinder.find_spec(fullname, path)
        if spec is None or type(spec.loader) is not SourceFileLoader:
            return spec
        if not (is_own and spec.submodule_search_locations):
            spec.loader = _LazyLoader(fullname, spec.loader.path)
        return spec


def enable_lazy_imports() -> None:
    """Defer the imports of the modules that are loaded from now on."""
    sys.meta_path.insert(sys.meta_path.index(PathFinder), _LazyFinder())
    # Each library imports aiohttp for an optional asynchronous client, unless that import fails.
    for library in ("anthropic", "openai"):
        sys.modules.setdefault(f"{library}._vendor.httpx_aiohttp", None)  # type: ignore[arg-type]
