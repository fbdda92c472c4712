"""Measures a one-line change of a chart in a repository and in one ten times its size, beside an earlier release.

The repositories hold one and ten copies of a folder of infrastructure code. Each copy's files end in their own
comment, so that no cache can answer for one copy with another's results.
"""

from __future__ import annotations

import ctypes
import os
import statistics
import sys
import tempfile
from functools import partial
from pathlib import Path

import click

from evals.bench.drafts import CASES, draft_edit
from evals.bench.report import Figure, report
from evals.bench.startup import StartupCost, measure
from evals.bench.terraform import CHILD_SUBREAPER, measure_cpu_seconds
from evals.runner import opened
from interlock.core.process import run

_COMMENTED_SUFFIXES = (".tf", ".hcl", ".tfvars", ".yaml", ".yml", ".sh", ".py", ".md")
_DRAFT_COUNT = 5
_MAX_DRAFT_RATIO = 2
_MAX_REVIEW_SHARE = 0.25
_MAX_REVIEW_MEGABYTES = 500


@click.command()
@click.option(
    "--code", required=True, type=click.Path(exists=True, path_type=Path), help="About 500 files to copy."
)
@click.option("--old", required=True, type=click.Path(exists=True), help="The earlier release's `interlock`.")
def main(code: Path, old: str) -> None:
    """Needs git and helm."""
    ctypes.CDLL(None).prctl(CHILD_SUBREAPER, 1, 0, 0, 0)
    with tempfile.TemporaryDirectory() as scratch:
        small_folder = Path(scratch, "small")
        large_folder = Path(scratch, "large")
        small_count = write_repository(code, small_folder / "infra", 1)
        large_count = write_repository(code, large_folder / "infra", 10)
        small_seconds = measure_warm_draft(small_folder)
        large_seconds = measure_warm_draft(large_folder)
        (large_folder / "infra/app0/values-staging.yaml").write_text("replicas: 2\n")
        review = measure_first_review(str(Path(sys.executable).with_name("interlock")), large_folder, "new")
        old_review = measure_first_review(old, large_folder, "old")
    ratio = large_seconds / small_seconds
    share = review.cpu / old_review.cpu
    drafts = f"a draft: {small_seconds:.2f} s in {small_count} files, {large_seconds:.2f} s in {large_count}"
    reviews = f"a review: {review.cpu:.1f} s; the earlier release {old_review.cpu:.1f} s, {old_review.megabytes:.0f} MB"
    fits_memory = review.megabytes < _MAX_REVIEW_MEGABYTES
    report(
        [
            Figure(
                "warm draft",
                ratio,
                "times the small one, CPU",
                f"<= {_MAX_DRAFT_RATIO}",
                drafts,
                ratio <= _MAX_DRAFT_RATIO,
            ),
            Figure(
                "first review",
                share,
                "of the earlier CPU",
                f"<= {_MAX_REVIEW_SHARE}",
                reviews,
                share <= _MAX_REVIEW_SHARE,
            ),
            Figure(
                "first review memory",
                review.megabytes,
                "MB",
                f"< {_MAX_REVIEW_MEGABYTES}",
                reviews,
                fits_memory,
            ),
        ]
    )


def write_repository(code: Path, folder: Path, copy_count: int) -> int:
    """Write and commit the copies and some charts. Return the number of files."""
    paths = [path for path in code.rglob("*") if path.is_file() and ".git" not in path.parts]
    contents = {
        f"app{number}/{path}": text.encode()
        for number in range(_DRAFT_COUNT + 1)
        for path, text in CASES["helm"].files.items()
    }
    for number in range(_DRAFT_COUNT + 1):
        contents[f"app{number}/values.yaml"] = f"team: {number}\n".encode()  # no chart renders like another
    for number in range(copy_count):
        for path in paths:
            comment = f"\n# copy {number}\n" if path.suffix in _COMMENTED_SUFFIXES else ""
            contents[f"copy{number}/{path.relative_to(code)}"] = path.read_bytes() + comment.encode()
    for name, content in contents.items():
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_bytes(content)
    for command in (
        "init -q",
        "add -Af",
        "-c user.name=bench -c user.email=bench@example.com commit -qm First",
    ):
        run(["git", *command.split()], cwd=folder, seconds=300)
    return len(contents)


def measure_warm_draft(folder: Path) -> float:
    """Each draft edits another chart, so neither side of it was rendered before."""
    with opened(folder, knowledge=[folder / "infra"]) as runtime:
        paths = [f"app{number}/values-staging.yaml" for number in range(_DRAFT_COUNT + 1)]
        samples = [measure_cpu_seconds(partial(draft_edit, runtime, path)) for path in paths]
    return statistics.median(samples[1:])


def measure_first_review(program: str, folder: Path, name: str) -> StartupCost:
    environment = {key: value for key, value in os.environ.items() if key != "PYTHONDONTWRITEBYTECODE"}
    environment |= {
        "INTERLOCK_STATE_DIR": f"{folder}/{name}/state",
        "INTERLOCK_CACHE_DIR": f"{folder}/{name}/cache",
    }
    return measure([program, "review", "--work-tree", "--knowledge", str(folder / "infra")], environment)
