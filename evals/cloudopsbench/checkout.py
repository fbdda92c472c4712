"""Reads a clone of the benchmark, and chooses its cases. Nothing of the benchmark is run or copied into the project."""

from __future__ import annotations

import hashlib
import json
import random
import re
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from interlock.core.errors import BadInput
from interlock.core.process import run

Part = Literal["look", "figure"]
REPOSITORY = "https://github.com/LLM4Ops/Cloud-OpsBench"
DEVELOPMENT_CASES = Path(__file__).with_name("dev.txt")
"""336 of the 656 cases. The others are a reserve that nobody opens or runs."""
DISCUSSED = {
    *("boutique/infrastructure/3", "boutique/runtime/1", "boutique/scheduling/12", "boutique/scheduling/98"),
    *("boutique/service/23", "trainticket/runtime/73", "trainticket/runtime/84", "trainticket/service/20"),
}
"""Developers read about these before the cases were split, so no figure counts them."""


def part_of(case: str) -> Part:
    """Developers look at one half of the cases; the other half is run only for a figure."""
    return "figure" if int(hashlib.sha256(case.encode()).hexdigest(), 16) % 2 else "look"


def cases_of(part: Part) -> list[str]:
    """The ids of a part's cases, such as `boutique/runtime/1`."""
    cases = {case for case in DEVELOPMENT_CASES.read_text("utf-8").split() if part_of(case) == part}
    return sorted(cases - DISCUSSED if part == "figure" else cases)


def sample_of(cases: list[str], size: int, seed: int) -> list[str]:
    """`size` of the cases, the same ones for the same seed."""
    return sorted(random.Random(seed).sample(cases, min(size, len(cases))))


@dataclass(frozen=True)
class Incident:
    """What the benchmark says of a case: where it happens, the symptom, the faulty object and the cause."""

    namespace: str
    symptom: str
    kind: str
    name: str
    cause: str


@dataclass(frozen=True)
class Checkout:
    """A clone, with or without a work tree. Its HEAD is read."""

    folder: Path

    def read(self, path: str) -> str | None:
        """The text of a file, or None when there is none."""
        done = run(["git", "-C", str(self.folder), "show", f"HEAD:{path}"], seconds=300, limit=2**29)
        return done.out.decode() if done.code == 0 else None

    def require(self, path: str) -> str:
        """The text of a file that the benchmark always has."""
        text = self.read(path)
        if text is None:
            raise BadInput(
                f"{self.folder} has no {path} at HEAD", hint=f"--data takes a clone of {REPOSITORY}"
            )
        return text

    def commit(self) -> str:
        """The version of the benchmark."""
        return run(["git", "-C", str(self.folder), "rev-parse", "HEAD"]).out.decode()[:8]

    def incident(self, case: str) -> Incident:
        """The metadata of a case."""
        metadata = json.loads(self.require(f"benchmark/{case}/metadata.json"))
        kind, name = metadata["result"]["fault_object"].split("/")
        return Incident(
            metadata["namespace"], metadata["query"], kind, name, metadata["result"]["root_cause"]
        )

    def question(self) -> str:
        """The benchmark's own question, with `{namespace}` and `{query}`, from the text of its runner."""
        runner = self.require("cloudops_agent/run.py")
        question = "".join(
            re.findall(r'f"(.*)"', runner.partition("full_question = (")[2].partition("\n    )")[0])
        )
        if not question:
            raise BadInput("the benchmark's runner no longer holds its question", hint="check out e1af4e9e")
        return question
