"""The relay's jobs for a set of questions that need computing."""

from __future__ import annotations

import json
from pathlib import Path

from evals.computing.company import write_company
from evals.relay.jobs import Job

SUITE = "computing"


def list_computing_jobs(folder: Path, part: int, *, unseen: bool) -> list[Job]:
    """Write the company's data into `folder`, and return a job for each question."""
    write_company(folder)
    lines = Path(__file__).with_name(f"questions-{part}.jsonl").read_text(encoding="utf-8").splitlines()
    return [
        Job(
            kind="interlock",
            suite=SUITE,
            case=case["id"],
            part=f"set {part}",
            unseen=unseen,
            question=case["question"],
            replay=str(folder / "recording"),
            attachments=tuple(folder / name for name in case["files"]),
            truth=case["answer"],
        )
        for case in map(json.loads, lines)
    ]
