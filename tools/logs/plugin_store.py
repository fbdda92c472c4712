"""Wraps a log store from a plug-in.

Lines of forbidden namespaces are withheld here, whether or not the plug-in already withholds them.
"""

from __future__ import annotations

from collections.abc import Callable
from dataclasses import replace
from typing import TYPE_CHECKING

from interlock.core.extensions.plugins import wrap_plugin_errors
from interlock.tools.logs.backend import LogPage, LogQuery
from interlock.tools.logs.match import MaySee, can_show_line

if TYPE_CHECKING:
    from interlock.tools.logs.store import LogStore


class PluginLogStore:
    """Wraps the store that a plug-in opens."""

    def __init__(self, name: str, open_store: Callable[[], LogStore]) -> None:
        self._name = name
        with wrap_plugin_errors(name):
            self._store = open_store()
            self.capabilities = self._store.capabilities

    def search(self, query: LogQuery, may_see: MaySee | None = None) -> LogPage:
        """Return the plug-in's page without the lines that the user may not see."""
        with wrap_plugin_errors(self._name):
            page = self._store.search(query, may_see)
        lines = tuple(line for line in page.lines if can_show_line(line, may_see))
        if withheld_count := len(page.lines) - len(lines):
            # The plug-in's total also counts the forbidden lines.
            return replace(
                page,
                lines=lines,
                total=len(lines),
                withheld_count=page.withheld_count + withheld_count,
                complete=False,
            )
        return page

    def check(self) -> str:
        """Check the connection to the plug-in's store and return its status text."""
        with wrap_plugin_errors(self._name):
            return self._store.check()

    def close(self) -> None:
        """Close the connections."""
        self._store.close()
