"""The usual questions at 1,000 and 10,000 pods, beside `kubectl get pods -A`, and under a namespace policy.

`python -m evals run bench-large-cluster`. Each question runs in a new process, on the generated cluster.
"""

from __future__ import annotations

import json
import re
import shutil
import subprocess  # noqa: TID251 - the stand-in runs beside the bench
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import replace
from pathlib import Path

import click

from evals.bench.investigating_model import serve_model
from evals.bench.large_questions import (
    CAUSE_PATTERNS,
    QuestionCost,
    measure_process,
    measure_question,
    prepare_environment,
)
from evals.bench.report import Figure, report
from evals.places import ROOT

PROGRAM = str(Path(sys.executable).with_name("interlock"))
QUESTIONS = ("why-ns", "why", "alert", "broken")
POLICY_QUESTIONS = ("why", "broken")
POLICY = """\
@id("read") permit(principal is Interlock::Person, action == Interlock::Action::"read", resource);
@id("vault") forbid(principal, action == Interlock::Action::"read", resource) when { context.namespace == "cards-core" };
"""


@contextmanager
def serve_stand_in(pods: int) -> Iterator[str]:
    """Start the stand-in with this many pods, and provide its URL."""
    command = [sys.executable, "-m", "evals.generated_cluster", str(pods)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True, cwd=ROOT) as server:
        try:
            assert server.stdout is not None
            yield f"http://127.0.0.1:{int(server.stdout.readline())}"
        finally:
            server.terminate()


def write_policy(folder: Path) -> dict[str, str]:
    """Write a policy that forbids one namespace, and return its settings."""
    bundle = folder / "policy"
    bundle.mkdir()
    (bundle / "policy.yaml").write_text('version: 1\nname: bench\nsecond_signature: "off"\n')
    (bundle / "main.cedar").write_text(POLICY)
    return {"bundle": str(bundle)}


def measure_model_question(url: str, folder: Path) -> QuestionCost:
    """The question counts as right if the model's investigation gives it the cause."""
    with serve_model() as (agent, model_requests):
        cost = measure_question(PROGRAM, url, "why", folder, agent=agent)
    first_request = json.dumps(model_requests[:1])
    has_cause = all(re.search(pattern, first_request) for pattern in CAUSE_PATTERNS)
    return replace(cost, name="model", is_right=has_cause)


def build_ceiling_figures(cost: QuestionCost) -> list[Figure]:
    """Return the costs of one question. A wrong answer fails them all."""
    ceilings = (
        (cost.cpu_seconds, "CPU-s", 20),
        (cost.peak_mb, "MB", 500),
        (cost.request_count, "requests", 200),
    )
    return [
        Figure(
            f"{cost.name}, {unit}", value, unit, f"<= {ceiling}", "", holds=cost.is_right and value <= ceiling
        )
        for value, unit, ceiling in ceilings
    ]


def build_ratio_figure(
    name: str, value: float, reference: float, ceiling: float, peer: str, *, is_right: bool = True
) -> Figure:
    """Return `value` as a multiple of `reference`."""
    return Figure(
        name, value / reference, "times", f"<= {ceiling:g}", peer, is_right and value <= ceiling * reference
    )


@click.command()
@click.option("--kubectl", default="kubectl", help="The kubectl to compare with.")
def main(kubectl: str) -> None:
    """Measure all questions at 10,000 pods, and "what is broken?" at 1,000 too."""
    if not shutil.which(kubectl):
        raise click.ClickException(f"this bench needs {kubectl}")
    with tempfile.TemporaryDirectory() as scratch:
        folder, policy_folder = Path(scratch), Path(scratch) / "restricted"
        policy_folder.mkdir()
        with serve_stand_in(1_000) as url:
            measure_question(PROGRAM, url, "why", folder)  # creates the database and the index
            small = measure_question(PROGRAM, url, "broken", folder)
        with serve_stand_in(10_000) as url:
            rows = {name: measure_question(PROGRAM, url, name, folder) for name in QUESTIONS}
            rows["model"] = measure_model_question(url, folder)
            kubectl_command = [
                kubectl,
                "--server",
                url,
                "--cache-dir",
                str(folder / "kubectl"),
                "get",
                "pods",
                "-A",
            ]
            listing = measure_process(kubectl_command, prepare_environment(folder, url, {}), folder)
            policy = write_policy(policy_folder)
            restricted_rows = [
                measure_question(PROGRAM, url, name, policy_folder, policy=policy)
                for name in POLICY_QUESTIONS
            ]
    broken_seconds = rows["broken"].cpu_seconds
    figures = [
        build_ratio_figure(
            "broken, of kubectl",
            broken_seconds,
            listing.cpu_seconds,
            2,
            f"kubectl get pods -A: {listing.cpu_seconds:.1f} CPU-s",
            is_right=listing.output.count("\n") > 10_000,
        ),
        build_ratio_figure(
            "broken, of 1,000 pods",
            broken_seconds,
            small.cpu_seconds,
            12,
            f"broken at 1,000 pods: {small.cpu_seconds} CPU-s",
        ),
        *(figure for row in rows.values() for figure in build_ceiling_figures(row)),
        *(
            build_ratio_figure(
                f"{row.name}, requests with policy",
                row.request_count,
                rows[row.name].request_count,
                1.2,
                f"{row.name} with policy: {row.request_count} requests, {row.cpu_seconds} CPU-s, {row.peak_mb} MB",
                is_right=row.is_right,
            )
            for row in restricted_rows
        ),
    ]
    report(figures)
