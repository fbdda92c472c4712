"""Compiles each generated method of our dataclasses on its first use.

Python 3.11 and 3.12 compile six methods for every frozen dataclass at import, and keep no bytecode for them. That
takes a fifth of a command's CPU, and the command calls few of them. The standard library still writes each method.

This wraps a private function of two Python versions that get only security fixes. Later versions do not have
it: they compile a class's methods together, and are left alone.
"""

from __future__ import annotations

import dataclasses
from collections.abc import Callable
from functools import cache, partial
from types import FunctionType


class _DeferredMethod:
    """A placeholder in a class, which replaces itself with the compiled method.

    It needs no lock: two threads at once compile equal functions.
    """

    def __init__(self, name: str, compile_method: Callable[[], FunctionType]) -> None:
        self.__name__ = name
        self._compile_method = compile_method
        self._method: FunctionType | None = None

    def __get__(self, instance: object, owner: type) -> object:
        method = self._load_method()
        for base in owner.__mro__:
            if vars(base).get(self.__name__) is self:
                method.__qualname__ = f"{base.__qualname__}.{self.__name__}"
                setattr(base, self.__name__, method)
        return method.__get__(instance, owner)

    def __call__(self, *args: object, **kwargs: object) -> object:
        """Serve the wrapper that `dataclasses` puts around `__repr__`."""
        return self._load_method()(*args, **kwargs)

    def _load_method(self) -> FunctionType:
        if self._method is None:
            self._method = self._compile_method()
        return self._method


@cache
def defer_dataclass_methods() -> None:
    """Defer the methods of the dataclasses that Interlock's modules define from now on."""
    compile_method = vars(dataclasses).get("_create_fn")
    if compile_method is None:
        return

    def create_method(name: str, *args: object, **options: object) -> object:
        module_globals = options.get("globals")
        module_name = module_globals.get("__name__", "") if isinstance(module_globals, dict) else ""
        if not module_name.startswith("interlock."):
            return compile_method(name, *args, **options)
        return _DeferredMethod(name, partial(compile_method, name, *args, **options))

    vars(dataclasses)["_create_fn"] = create_method
