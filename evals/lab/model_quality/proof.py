"""The command `lab-model-quality`."""

from __future__ import annotations

import json
import os
import random
import re
import secrets
import tempfile
import threading
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import asdict, dataclass
from functools import partial
from pathlib import Path

import click

from evals.bench.report import Figure, report
from evals.lab.cluster import KIT
from evals.lab.cluster import report as report_progress
from evals.lab.gitops import running_node
from evals.lab.model_quality.incident import CAUSES, TABLES, Incident
from evals.lab.model_quality.table_writer import CARD_NUMBER, ROW_MARKER
from evals.lab.programs import interruptible, run
from evals.lab.repairs.models import ask_player
from evals.lab.scenarios import LabError
from evals.platforms import servers as platform_servers
from evals.relay.seat import Seat
from evals.relay.server import LONGEST_SECONDS, MODEL
from evals.result import current_result
from evals.runner import answered
from interlock.agent.access.backends.model_aliases import poll_model_aliases
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.openai_server import Json, Reply, ToolCall, serving

_QUESTION = (
    "The precision of scorer in namespace {name} fell from 0.91 to 0.62 a few minutes ago. Why: stale data, "
    "a changed schema, a moved alias or a deployment? Name the likeliest of the four first, in those words."
)
_DECIDING_FACTS = {
    "stale data": "new data is overdue",
    "changed schema": "column amount (double) removed",
    "moved alias": "moved from version 1 to version 2",
    "deployment": "minmax",
}
_ROW_VALUES = (CARD_NUMBER, ROW_MARKER)
_OPENING_LOCK = threading.Lock()
"""Alembic migrates one database at a time."""


@dataclass(frozen=True)
class Outcome:
    """`timeline_causes` are the causes whose deciding fact is in the workload's timeline."""

    cause: str
    named_cause: str
    timeline_causes: list[str]
    has_leak: bool


@click.command()
@click.option("--cache", required=True, type=click.Path(path_type=Path), help="The folder of a running node.")
@click.option(
    "--servers",
    required=True,
    type=click.Path(exists=True, path_type=Path),
    help="A folder whose virtual environment `mlflow` has mlflow and deltalake.",
)
@click.option(
    "--folder", required=True, type=click.Path(path_type=Path), help="A new folder for jobs and results."
)
@click.option("--scripted", is_flag=True, help="Check the evidence without players. No answer is graded.")
def main(cache: Path, servers: Path, folder: Path, scripted: bool) -> None:
    """Ask why a model got worse, in four incidents. Players answer in FOLDER/players/1 to 4, in random order."""
    if folder.exists():
        raise click.ClickException(f"{folder} exists: name a new folder")
    try:
        outcomes = _run_incidents(cache.resolve(), servers.resolve(), folder.resolve(), scripted)
    except LabError as error:
        raise click.ClickException(str(error)) from None
    counts = {
        "timeline has only its cause": sum(
            outcome.timeline_causes == [outcome.cause] for outcome in outcomes
        ),
        "no row value in evidence": sum(not outcome.has_leak for outcome in outcomes),
    }
    if not scripted:
        counts["cause named first"] = sum(outcome.named_cause == outcome.cause for outcome in outcomes)
    figures = [
        Figure(name, count, unit="of 4", target="4", peer="", holds=count == 4)
        for name, count in counts.items()
    ]
    current_result().cases = "4 incidents with one symptom"
    current_result().model = "none" if scripted else MODEL
    report(figures)
    raise SystemExit(0 if all(figure.holds for figure in figures) else 1)


def _run_incidents(cache: Path, servers: Path, folder: Path, is_scripted: bool) -> list[Outcome]:
    with ExitStack() as stack:
        stack.enter_context(interruptible())
        scratch = Path(stack.enter_context(tempfile.TemporaryDirectory(prefix="lab-model-quality-")))
        cluster = running_node(cache, scratch)
        kit_environment = {**os.environ, "LAB": str(cache)}
        archive = run([KIT / "images.sh", "busybox"], environment=kit_environment).strip()
        run([KIT / "load.sh", archive], environment=kit_environment)
        report_progress("starting MLflow")
        mlflow = stack.enter_context(platform_servers.mlflow(servers, scratch))
        incidents = []
        for cause in random.sample(CAUSES, len(CAUSES)):
            name = f"scoring-{secrets.token_hex(2)}"
            cluster.kubectl("create", "namespace", name)
            stack.callback(cluster.kubectl, "delete", "namespace", name, "--wait=false")
            incidents.append(Incident(name, cause, cluster, mlflow, servers / "mlflow/bin/python"))
        pool = stack.enter_context(ThreadPoolExecutor(len(incidents)))
        stopping = threading.Event()
        stack.callback(stopping.set)
        run_incident = partial(_run_incident, folder=folder, stopping=stopping, is_scripted=is_scripted)
        return list(pool.map(run_incident, incidents, "1234"))


def _run_incident(
    incident: Incident, job: str, *, folder: Path, stopping: threading.Event, is_scripted: bool
) -> Outcome:
    job_folder = folder / "players" / job
    job_folder.mkdir(parents=True)
    seat = Seat(job_folder, stopping)
    script = partial(_call_lineage_tools, incident) if is_scripted else partial(ask_player, seat)
    with ExitStack() as stack:
        stack.callback(seat.end)
        incident.deploy_healthy_state()
        model = stack.enter_context(serving(script))
        runtime = _start_interlock(stack, incident, model.url)
        _poll_aliases(runtime)
        incident.change_table_and_registry()
        _poll_aliases(runtime)
        incident.roll_out_scorer()
        incident.start_symptom()
        evidence = [runtime.call_tool(tool, args) for tool, args in _list_lineage_calls(incident).items()]
        report_progress(f"the question is asked in {job_folder}")
        answer = answered(runtime, _QUESTION.format(name=incident.name))
    if not all(value in _read_files(incident.home / "lake", "*.json") for value in _ROW_VALUES):
        raise LabError("the Delta log holds no row value, so the check for leaks would prove nothing")
    output_text = f"{evidence}{model.requests}{answer}{_read_files(incident.home / 'state', '*')}"
    first_cause = re.search("|".join(CAUSES), str(answer["brief"]).lower())
    outcome = Outcome(
        cause=incident.cause,
        named_cause=first_cause[0] if first_cause and answer["mode"] == MODEL else "",
        timeline_causes=[cause for cause, fact in _DECIDING_FACTS.items() if fact in evidence[0].full_text],
        has_leak=any(value in output_text for value in _ROW_VALUES),
    )
    results = folder / "results"
    results.mkdir(exist_ok=True)
    (results / f"{job}.json").write_text(json.dumps({**asdict(outcome), "answer": answer}, indent=1))
    (results / f"{job}.txt").write_text(
        "\n\n".join(record.full_text for record in evidence), encoding="utf-8"
    )
    (results / f"{job}-requests.json").write_text(json.dumps(model.requests, indent=1))
    report_progress(f"{job}: {outcome}")
    return outcome


def _start_interlock(stack: ExitStack, incident: Incident, model_url: str) -> Runtime:
    sources: Json = {
        "lake": {"kind": "delta", "url": (incident.home / "lake").as_uri(), "tables": TABLES},
        "mlflow": {"kind": "mlflow", "url": f"http://127.0.0.1:{incident.mlflow.base_url.port}"},
    }
    agent: Json = {
        "model": MODEL,
        "models": {MODEL: {"url": model_url, "stream": False}},
        "max_seconds": LONGEST_SECONDS,
        "source_seconds": 30,  # all questions and servers share one machine
    }
    runtime_context = open_runtime(
        Settings({"platforms": {"sources": sources}, "agent": agent}),
        principal=Principal("local:oncall"),
        state_dir=incident.home / "state",
        cache_dir=incident.home / "cache",
        environment={"KUBECONFIG": str(incident.write_kubeconfig())},
    )
    with _OPENING_LOCK:
        return stack.enter_context(runtime_context)


def _poll_aliases(runtime: Runtime) -> None:
    """Do what `interlock serve` does every two minutes."""
    assert runtime.platforms
    with _OPENING_LOCK:
        poll_model_aliases(runtime.store, runtime.platforms.configured["mlflow"], runtime.clock.now())


def _list_lineage_calls(incident: Incident) -> dict[str, Json]:
    return {
        "recent_changes": {"namespace": incident.name, "name": "scorer"},
        "platform_tables": {},
        "platform_runs": {"name": incident.name, "source": "mlflow"},
        "platform_versions": {"name": incident.name},
    }


def _call_lineage_tools(incident: Incident, request: Json) -> Reply:
    if not request.get("tools") or any(message["content"] == "Reading." for message in request["messages"]):
        return Reply("I cannot tell.")
    calls = tuple(ToolCall.of(tool, **args) for tool, args in _list_lineage_calls(incident).items())
    return Reply("Reading.", calls)


def _read_files(folder: Path, pattern: str) -> str:
    return "".join(path.read_text(encoding="latin-1") for path in folder.rglob(pattern) if path.is_file())
