"""What a case is, and where the cases are found."""

from __future__ import annotations

import re
from collections.abc import Callable
from dataclasses import dataclass
from datetime import datetime
from importlib import import_module
from pathlib import Path

from evals.logs.cluster import RecordedCluster

HERE = Path(__file__).parent


@dataclass(frozen=True)
class LogCase:
    """A question, its true answer, and how an answer is judged.

    `says` are expressions that a right answer contains, all of them; `denies` are those that make it wrong.
    """

    question: str
    truth: str
    now: datetime
    build: Callable[[RecordedCluster], None]
    says: tuple[str, ...]
    denies: tuple[str, ...] = ()
    healthy: bool = False

    def right(self, answer: str) -> bool:
        """Whether the answer names what is true and claims nothing that is false."""
        flat = " ".join(answer.split())
        return all(re.search(said, flat, re.IGNORECASE) for said in self.says) and not any(
            re.search(denied, flat, re.IGNORECASE) for denied in self.denies
        )

    def write(self, folder: Path, name: str) -> Path:
        """Make the recording of this case."""
        cluster = RecordedCluster(self.now, name)
        self.build(cluster)
        return cluster.write(folder)


def cases(folder: str = "cases") -> dict[str, LogCase]:
    """Every case of a folder by its name, which is that of its file."""
    names = sorted(path.stem for path in (HERE / folder).glob("[a-z]*.py"))
    return {name: import_module(f"evals.logs.{folder}.{name}").CASE for name in names}
