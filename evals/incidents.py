"""Scores triage on recorded incidents: category, required words, forbidden categories, unverified claims.

Words are looked for in the verdict's summary and cause chain, first 1,200 characters, case-insensitively. What a good
answer rules out is scored apart. `--renamed SEED` scores copies under other names: the figures have to be the same.
"""

from __future__ import annotations

import json
import tempfile
from collections.abc import Callable, Iterable, Iterator, Mapping
from dataclasses import dataclass
from pathlib import Path

import click
from pydantic import JsonValue

from evals.rename import expected, rename
from evals.runner import Outcome, Scored, opened, scored
from interlock.core.formats.json_view import JsonView

Triage = Callable[[Path], Mapping[str, JsonValue]]
"""From an incident folder to the answer that `triage --json` gives."""
SCORED_CHARACTERS = 1200


@dataclass(frozen=True)
class IncidentScore:
    """How one incident went. `problems` is empty when it counts as right."""

    incident: str
    category: str
    wanted: str
    state: str
    missing: tuple[str, ...]
    forbidden: bool
    unverified: tuple[str, ...]
    ruled_out: int
    rulings: int

    @property
    def right(self) -> bool:
        """Category, words and claims as they should be."""
        return (
            self.category == self.wanted and not self.missing and not self.forbidden and not self.unverified
        )

    @property
    def scored(self) -> Scored:
        """Right, abstained (it says that it does not know) or wrong, and why."""
        why = [f"no {word!r}" for word in self.missing] + [
            f"unverified: {claim}" for claim in self.unverified
        ]
        why += [f"wanted {self.wanted}"] if self.category != self.wanted else []
        about = f"{self.category:<20} {self.state:<10} ruled out {self.ruled_out}/{self.rulings}"
        outcome: Outcome = "right" if self.right else "abstained" if self.category == "unknown" else "wrong"
        return Scored(self.incident, about, outcome, "; ".join(why))


def score(folder: Path, answer: Mapping[str, JsonValue]) -> IncidentScore:
    """Hold an answer against the folder's `expected.yml`."""
    wanted = JsonView(expected(folder))
    verdict = JsonView(answer).get_child("verdict")
    said = "\n".join([verdict.get_text("summary"), *verdict.get_string_list("cause_chain")])[
        :SCORED_CHARACTERS
    ].lower()
    everything = json.dumps(verdict.raw, ensure_ascii=False).lower()
    rulings = wanted.get_string_list("ruling_out_keywords")
    return IncidentScore(
        incident=folder.name,
        category=verdict.get_text("category"),
        wanted=wanted.get_text("root_cause_category"),
        state=verdict.get_text("state"),
        missing=tuple(
            word for word in wanted.get_string_list("required_keywords") if word.lower() not in said
        ),
        forbidden=verdict.get_text("category") in wanted.get_string_list("forbidden_categories"),
        unverified=tuple(
            claim.get_text("text")
            for claim in JsonView(answer).get_children("claims")
            if claim.get_bool("verified") is False
        ),
        ruled_out=sum(word.lower() in everything for word in rulings),
        rulings=len(rulings),
    )


def incidents(data: Path) -> list[Path]:
    """The incident folders under `data`, or `data` itself."""
    if (data / "expected.yml").exists():
        return [data]
    return sorted(path.parent for path in data.glob("*/expected.yml"))


def run(folders: Iterable[Path], triage: Triage) -> Iterator[IncidentScore]:
    """Triage every incident and score it."""
    return (score(folder, triage(folder)) for folder in folders)


def renamed(folders: Iterable[Path], seed: int, target: Path) -> list[Path]:
    """Copies of the incidents under other names."""
    made = []
    for folder in folders:
        rename(folder, target / folder.name, seed)
        made.append(target / folder.name)
    return made


def triage_by_product(state: Path) -> Triage:
    """The product's own triage without a language model."""

    def triage(folder: Path) -> Mapping[str, JsonValue]:
        with opened(state, folder) as runtime:
            *_, last = runtime.triage(runtime.recorded_alert())
            return JsonView(last.model_dump(mode="json")).get_child("answer").raw

    return triage


@click.command("incidents")
@click.option(
    "--data",
    type=click.Path(exists=True, file_okay=False, path_type=Path),
    required=True,
    help="Folder of incident folders.",
)
@click.option("--renamed", "seed", type=int, help="Score copies under other names, made with this seed.")
@scored({"": 1.0})
def main(data: Path, seed: int | None) -> Iterator[Scored]:
    """Score triage on recorded incidents."""
    with tempfile.TemporaryDirectory() as scratch:
        folders = incidents(data)
        folders = folders if seed is None else renamed(folders, seed, Path(scratch) / "renamed")
        yield from (found.scored for found in run(folders, triage_by_product(Path(scratch))))
