"""Provides snapshots of the current code for answering questions.

The reference graph is built only when a question needs it.
"""

from __future__ import annotations

from functools import cached_property

from interlock.index.code.codebase import Codebase, CodeReader
from interlock.index.code.graph import ReferenceGraph, build_reference_graph


class CodeSnapshot:
    """The code at one point in time."""

    def __init__(self, codebase: Codebase) -> None:
        self.codebase = codebase

    @cached_property
    def graph(self) -> ReferenceGraph:
        """The reference graph of this snapshot, built on first use."""
        return build_reference_graph(self.codebase)


class CodeTracker(CodeReader):
    """Tracks folders of code as they change."""

    _snapshot: CodeSnapshot | None = None

    def read_current_snapshot(self) -> CodeSnapshot:
        """Return a snapshot of the current code. If nothing changed, return the previous snapshot."""
        codebase = self.read_current_codebase()
        if self._snapshot is None or self._snapshot.codebase is not codebase:
            self._snapshot = CodeSnapshot(codebase)
        return self._snapshot
