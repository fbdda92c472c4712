"""The usual questions at 1,000 and 10,000 pods, beside `kubectl get pods -A`, and under a namespace policy.

`python -m evals run bench-large-cluster`. The cluster is the stand-in in the folder `scale` of the shared files beside the
checkout, or of `$INTERLOCK_SHARED`. Its `measure.py` asks each question in a new process and judges the answer.
"""

from __future__ import annotations

import json
import os
import re
import runpy
import shutil
import subprocess  # noqa: TID251 - the stand-in runs beside the bench
import sys
import tempfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click

from evals.bench.investigating_model import serve_model
from evals.bench.report import Figure, report
from evals.places import ROOT

SCALE = Path(os.environ.get("INTERLOCK_SHARED", ROOT.parent / "shared")) / "scale"
PROGRAM = str(Path(sys.executable).with_name("interlock"))
QUESTIONS = ("why-ns", "why", "count", "alert", "broken", "changed")
POLICY_QUESTIONS = ("count", "why", "broken")
POLICY = """\
@id("read") permit(principal is Interlock::Person, action == Interlock::Action::"read", resource);
@id("vault") forbid(principal, action == Interlock::Action::"read", resource) when { context.namespace == "cards-core" };
"""
MAX_SECONDS = 900
_CEILINGS = (("cpu_s", "CPU-s", 20), ("peak_mb", "MB", 500), ("requests", "requests", 200))


@contextmanager
def serve_stand_in(pods: int) -> Iterator[str]:
    """Start the stand-in with this many pods, and provide its URL."""
    command = [sys.executable, "-B", str(SCALE / "bigcluster.py"), str(pods)]
    with subprocess.Popen(command, stdout=subprocess.PIPE, text=True) as server:
        try:
            assert server.stdout is not None
            yield f"http://127.0.0.1:{int(server.stdout.readline())}"
        finally:
            server.terminate()


def write_program_with_policy(folder: Path) -> str:
    """Write a script that runs the product under a policy that forbids one namespace, and return its path."""
    bundle = folder / "policy"
    bundle.mkdir()
    (bundle / "policy.yaml").write_text('version: 1\nname: bench\nsecond_signature: "off"\n')
    (bundle / "main.cedar").write_text(POLICY)
    return write_program(folder / "with-policy", {"policy": {"bundle": str(bundle)}})


def write_program(script: Path, settings: dict[str, Any]) -> str:
    """Write a script that adds these settings to those of the harness and runs the product. Return its path."""
    script.write_text(
        f"#!{sys.executable}\nimport json, os, pathlib, sys\n"
        "settings = pathlib.Path(os.environ['INTERLOCK_CONFIG'])\n"
        f"settings.write_text(json.dumps(json.loads(settings.read_text()) | {settings!r}))\n"
        f"os.execv({PROGRAM!r}, [{PROGRAM!r}, *sys.argv[1:]])\n"
    )
    script.chmod(0o700)
    return str(script)


def measure_model_question(harness: dict[str, Any], url: str, folder: Path) -> dict[str, Any]:
    """The question counts as right if the model's investigation gives it the cause."""
    with serve_model() as (agent, model_requests):
        program = write_program(folder / "with-model", {"agent": agent})
        row = harness["measure"](program, url, "model", folder, MAX_SECONDS)
    first_request = json.dumps(model_requests[:1])
    has_cause = all(re.search(pattern, first_request) for pattern in harness["CAUSE"])
    return {**row, "right": has_cause}


def build_ceiling_figures(row: dict[str, Any]) -> list[Figure]:
    """Return the costs of one question. A wrong answer fails them all."""
    return [
        Figure(
            f"{row['name']}, {unit}",
            row[key],
            unit,
            f"<= {ceiling}",
            "",
            bool(row["right"]) and row[key] <= ceiling,
        )
        for key, unit, ceiling in _CEILINGS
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
    if not SCALE.is_dir() or not shutil.which(kubectl):
        raise click.ClickException(f"this bench needs {SCALE} and {kubectl}")
    harness = runpy.run_path(str(SCALE / "measure.py"))
    with tempfile.TemporaryDirectory() as scratch:
        folder, policy_folder = Path(scratch), Path(scratch) / "restricted"
        policy_folder.mkdir()
        with serve_stand_in(1_000) as url:
            harness["measure"](PROGRAM, url, "why", folder, MAX_SECONDS)  # creates the database and the index
            small = harness["measure"](PROGRAM, url, "broken", folder, MAX_SECONDS)
        with serve_stand_in(10_000) as url:
            rows = {name: harness["measure"](PROGRAM, url, name, folder, MAX_SECONDS) for name in QUESTIONS}
            rows["model"] = measure_model_question(harness, url, folder)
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
            listing, kubectl_seconds, _ = harness["run"](
                kubectl_command, harness["environment"](folder, url), folder, MAX_SECONDS
            )
            restricted_program = write_program_with_policy(policy_folder)
            restricted_rows = [
                harness["measure"](restricted_program, url, name, policy_folder, MAX_SECONDS)
                for name in POLICY_QUESTIONS
            ]
    broken_seconds = rows["broken"]["cpu_s"]
    figures = [
        build_ratio_figure(
            "broken, of kubectl",
            broken_seconds,
            kubectl_seconds,
            2,
            f"kubectl get pods -A: {kubectl_seconds:.1f} CPU-s",
            is_right=listing.count("\n") > 10_000,
        ),
        build_ratio_figure(
            "broken, of 1,000 pods",
            broken_seconds,
            small["cpu_s"],
            12,
            f"broken at 1,000 pods: {small['cpu_s']} CPU-s",
        ),
        *(figure for row in rows.values() for figure in build_ceiling_figures(row)),
        *(
            build_ratio_figure(
                f"{row['name']}, requests with policy",
                row["requests"],
                rows[row["name"]]["requests"],
                1.2,
                f"{row['name']} with policy: {row['requests']} requests, {row['cpu_s']} CPU-s, {row['peak_mb']} MB",
                is_right=bool(row["right"]),
            )
            for row in restricted_rows
        ),
    ]
    report(figures)
