"""Finds the code for a `kind` in the settings, either a built-in module or an entry point of an installed
package.

Threat: a package runs inside the process only because it is installed.

Mechanism: an entry point is imported only if the settings name its kind, and it never replaces a built-in
kind. There is no entry point group for actions.
"""

from __future__ import annotations

import pkgutil
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from functools import cached_property
from importlib import import_module
from typing import TYPE_CHECKING

from interlock.core.cancellation import Stopped
from interlock.core.errors import BadInput, InterlockError, find_similar_names

if TYPE_CHECKING:
    from importlib.metadata import EntryPoint


@dataclass(frozen=True)
class KindTable:
    """The available kinds of one component.

    They are the `attribute` of each module in `package`, and the entry points in `group`, if it has one.
    """

    title: str
    package: str
    attribute: str
    group: str = ""

    @cached_property
    def built_in_kinds(self) -> tuple[str, ...]:
        """The names of the built-in kinds. Listing them does not import their modules."""
        return tuple(
            sorted(module.name for module in pkgutil.iter_modules(import_module(self.package).__path__))
        )

    def validate_kind(self, kind: str) -> str:
        """Return `kind` if it exists, without importing its code. Settings validators use this.

        Raises ValueError, with the most similar kinds, if it does not exist.
        """
        if kind in self.built_in_kinds:
            return kind
        known_kinds = sorted(
            {*self.built_in_kinds, *(entry_point.name for entry_point in self._list_entry_points())}
        )
        if kind not in known_kinds:
            choices = ", ".join(find_similar_names(kind, known_kinds) or known_kinds)
            raise ValueError(f"{kind!r} is no kind of {self.title}; there are {choices}")
        return kind

    def load_implementation(self, kind: str) -> object:
        """Import and return the code that implements a kind.

        Raises BadInput unless exactly one package provides the kind, or if importing the plug-in fails.
        """
        if kind in self.built_in_kinds:
            return getattr(import_module(f"{self.package}.{kind}"), self.attribute)
        entry_points = {
            entry_point.value: entry_point
            for entry_point in self._list_entry_points()
            if entry_point.name == kind
        }
        if len(entry_points) != 1:
            raise BadInput(
                f"{len(entry_points)} installed packages offer the {self.title} {kind!r}",
                hint=f"install exactly one with that entry point in {self.group}",
            )
        (entry_point,) = entry_points.values()
        try:
            return entry_point.load()
        except Exception as error:
            raise BadInput(
                f"the plug-in {kind!r} ({entry_point.value}) cannot be imported: {type(error).__name__}: {error}",
                hint="install what it needs, or take it out of the settings",
            ) from error

    def _list_entry_points(self) -> list[EntryPoint]:
        from importlib.metadata import entry_points

        return list(entry_points(group=self.group)) if self.group else []


@contextmanager
def wrap_plugin_errors(plugin_name: str) -> Iterator[None]:
    """Convert an unexpected exception from plug-in code into an InterlockError.

    Only the current tool call then fails, and the gate that runs tool calls redacts the message.
    InterlockError and Stopped pass through unchanged.
    """
    try:
        yield
    except InterlockError, Stopped:
        raise
    except Exception as error:
        raise InterlockError(f"{plugin_name} failed: {type(error).__name__}: {error}") from None
