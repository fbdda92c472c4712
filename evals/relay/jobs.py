"""The numbered jobs of a run and their results, as files of one folder. Players get the numbers and never this folder."""

from __future__ import annotations

import random
from collections.abc import Iterator, Sequence
from dataclasses import dataclass
from pathlib import Path
from typing import Literal

from pydantic import JsonValue

from evals.cloudopsbench.checkout import Checkout, Part, cases_of, sample_of
from evals.cloudopsbench.recording import recording_of
from evals.lab.scenarios import load_app
from evals.platforms.questions import PlatformCase
from evals.platforms.world import write_replay
from evals.runner import read_cases
from interlock.core.evidence.model import Evidence
from interlock.core.strict_model import StrictModel
from interlock.replay.replay_input import unpack_archive


class Job(StrictModel):
    """A question for one of the three arms, or `prompts` for a second reading or a ranking."""

    kind: Literal["interlock", "shell", "holmes", "claude", "reading", "ranking"]
    suite: str = ""
    source: str = ""
    """The benchmark's clone, the lab's application, or a file of questions about platforms."""
    case: str = ""
    part: str = ""
    unseen: bool = False
    question: str = ""
    replay: str = ""
    """The recording; empty for a question about the live lab."""
    prompts: tuple[str, ...] = ()
    repositories: tuple[Path, ...] = ()
    """The checkouts that a question about code is asked on, without a cluster."""
    attachments: tuple[Path, ...] = ()
    truth: str = ""
    environments: tuple[str, ...] = ()
    """The environments that the request for a draft names."""
    upstream: Path | None = None
    """The folder of upstream packages for the review of a commit."""
    prefixes: tuple[str, ...] = ()


class NoteUse(StrictModel):
    """What became of a job's note. Cited evidence has up to ten notes; `is_named` means that the answer has its id."""

    is_in_first_evidence: bool
    is_retrieved: bool
    is_cited: bool
    is_named: bool


class Played(StrictModel):
    """What came of a job. `sizes` are the bytes of each request; `workloads` are names for planted errors."""

    commit: str = ""
    answer: dict[str, JsonValue] = {}  # noqa: RUF012 - pydantic copies it
    evidence: tuple[Evidence, ...] = ()
    whole_texts: tuple[str, ...] = ()
    workloads: tuple[str, ...] = ()
    sizes: tuple[int, ...] = ()
    cold_cents: float = 0
    warm_cents: float = 0
    """With the instructions and tools already in the provider's cache."""
    tool_calls: int = 0
    repairs: int = 0
    calls_to_answer: int = 0
    """The model calls up to the first words of the answer, including the call that writes them."""
    replies: tuple[str, ...] = ()
    note_use: NoteUse | None = None


@dataclass(frozen=True)
class JobFolder:
    """`jobs/N.json` and `played/N.json` below a path."""

    path: Path

    def jobs(self) -> dict[int, Job]:
        """Return every job by its number."""
        files = sorted((self.path / "jobs").glob("*.json"), key=lambda file: int(file.stem))
        return {int(file.stem): Job.model_validate_json(file.read_bytes()) for file in files}

    def read_job(self, number: int) -> Job | None:
        """Return the job of a number, if there is one."""
        file = self.path / "jobs" / f"{number}.json"
        return Job.model_validate_json(file.read_bytes()) if file.exists() else None

    def add(self, jobs: Sequence[Job]) -> range:
        """Append jobs, and return their numbers."""
        first = max(self.jobs(), default=0) + 1
        for number, job in enumerate(jobs, first):
            self._write("jobs", number, job)
        return range(first, first + len(jobs))

    def played(self, number: int) -> Played | None:
        """Return the result of a job that is finished."""
        file = self.path / "played" / f"{number}.json"
        return Played.model_validate_json(file.read_bytes()) if file.exists() else None

    def finish(self, number: int, played: Played) -> None:
        """Keep the result of a job."""
        self._write("played", number, played)

    def _write(self, folder: str, number: int, content: StrictModel) -> None:
        file = self.path / folder / f"{number}.part"
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content.model_dump_json(), encoding="utf-8")
        file.replace(file.with_suffix(".json"))


def benchmark_jobs(
    data: Path, part: Part, size: int, seed: int, used: Sequence[tuple[int, int]]
) -> Iterator[Job]:
    """Draw cases of Cloud-OpsBench that are in none of the `used` samples, each given as its size and seed."""
    cases, checkout = cases_of(part), Checkout(data)
    taken = {case for sample in used for case in sample_of(cases, *sample)}
    template = checkout.question()
    for case in sample_of([case for case in cases if case not in taken], size, seed):
        incident = checkout.incident(case)
        yield Job(
            kind="interlock",
            suite="cloudopsbench",
            source=str(data.resolve()),
            case=case,
            unseen=part == "figure",
            question=template.format(namespace=incident.namespace, query=incident.symptom),
            replay=str(recording_of(checkout, case)),
        )


def platform_jobs(cases: Path, folder: Path, *, unseen: bool) -> Iterator[Job]:
    """Yield a job for each question of a file that lies beside its `world.json`."""
    replay = write_replay(cases.with_name("world.json"), folder.resolve() / "platforms")
    for case in read_cases(cases, PlatformCase):
        yield Job(
            kind="interlock",
            suite="platforms",
            source=str(cases.resolve()),
            case=str(case.id),
            unseen=unseen,
            question=case.question,
            replay=str(replay),
        )


class CodeQuestion(StrictModel):
    """A question about the repositories of one organisation."""

    id: str
    kind: str
    question: str
    truth: str


def list_organisation_jobs(folder: Path, *, unseen: bool) -> list[Job]:
    """Return a job for each question about the organisation whose checkouts are in `folder`."""
    repositories = tuple(sorted(path.parent for path in folder.resolve().glob("*/.git")))
    questions = read_cases(Path(__file__).parent / "organisations" / f"{folder.name}.jsonl", CodeQuestion)
    return [
        Job(
            kind="interlock",
            suite="repositories",
            source=folder.name,
            case=question.id,
            unseen=unseen,
            question=question.question,
            repositories=repositories,
            truth=question.truth,
        )
        for question in questions
    ]


def lab_jobs(name: str, size: int, seed: int, folder: Path, part: str = "") -> Iterator[Job]:
    """Draw scenarios of an application of the lab, each with its first question. A live part has no recording."""
    app = load_app(name)
    scenarios = app.select_part(part) if part else app.select(())
    for scenario in random.Random(seed).sample(scenarios, min(size, len(scenarios))):
        is_live = scenario.part in app.spec.live_parts
        yield Job(
            kind="interlock",
            suite="lab",
            source=name,
            case=scenario.name,
            part=part,
            question=scenario.questions[0],
            replay="" if is_live else str(unpack_recording(app.recording(scenario), folder)),
        )


def unpack_recording(archive: Path, folder: Path) -> Path:
    replay = folder.resolve() / archive.name.removesuffix(".tar.xz")
    if not replay.exists():
        folder.mkdir(parents=True, exist_ok=True)
        unpack_archive(archive, folder)
    return replay
