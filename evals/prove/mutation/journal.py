"""Remembers noticed mutants in a file, so that a later run tries only the others.

An entry holds until the code of its module changes. It does not depend on the tests or on other modules, so start a new
journal after you remove or weaken a test.
"""

from __future__ import annotations

import hashlib
from collections.abc import Sequence
from dataclasses import dataclass
from pathlib import Path

from evals.prove.mutation.mutants import Mutant


@dataclass(frozen=True)
class MutantJournal:
    """The noticed mutants of one module, one digest a line. Without a file, nothing is remembered."""

    file: Path | None
    module: str

    def list_pending(self, mutants: Sequence[Mutant]) -> list[Mutant]:
        """Return the mutants that no earlier run has noticed."""
        if self.file is None or not self.file.exists():
            return list(mutants)
        digests = set(self.file.read_text(encoding="utf-8").split())
        return [mutant for mutant in mutants if self._compute_digest(mutant) not in digests]

    def record_noticed(self, mutant: Mutant) -> None:
        if self.file is None:
            return
        with self.file.open("a", encoding="utf-8") as stream:
            stream.write(f"{self._compute_digest(mutant)}\n")

    def _compute_digest(self, mutant: Mutant) -> str:
        return hashlib.sha256(f"{self.module}\n{mutant.source}".encode()).hexdigest()
