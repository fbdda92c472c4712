"""The CPU and memory of SQL queries, beside kubectl and jq.

    python -m evals run bench-sql [--pods 10000] [--lines 1000000] [--only-file] [--beside CHECKOUT]

The pods are those of `bench-large-cluster`. The lines are seeded JSON of 20 pods, served from a recording; one in twelve
has an e-mail address. CPU is that of the whole command and its children, without the server. Both sides must agree.
The count by a field leaves out the start, which is the CPU of `SELECT 1`. Its jq reads a file, without kubectl.
It also runs on a log file with as many lines, there also beside another checkout.
Memory is the resident peak of a process with the service's code and allocator settings, after a search of the runbooks, plus that of its engine.
"""

from __future__ import annotations

import ctypes
import json
import os
import random
import resource
import shlex
import subprocess  # noqa: TID251 - the commands are measured from outside
import sys
import tempfile
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path

import click

from evals.bench.large_cluster import PROGRAM, serve_stand_in
from evals.bench.report import Figure, report
from evals.relay.peers import write_kubeconfig
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.fakes.replays import Tree

_REQUESTS_SQL = "SELECT namespace, sum(cpu_request_cores) * 1000 FROM pods GROUP BY 1 ORDER BY 1"
_REQUESTS_SHELL = """kubectl get pods -A -o json | jq -c '
def milli: .resources.requests.cpu // "0" | if endswith("m") then .[:-1] | tonumber else tonumber * 1000 end;
[.items[] | [.metadata.namespace, ([([.spec.containers[] | milli] | add), (.spec.initContainers[]? | milli)] | max)]]
| group_by(.[0]) | map([.[0][0], (map(.[1]) | add)])'"""
_P95_SQL = "SELECT status, quantile_disc(duration_ms, 0.95) FROM logs GROUP BY 1 ORDER BY 1"
_P95_SHELL = """kubectl logs -n shop -l app=api --tail=-1 | jq -cn '
[inputs | [.status, .duration_ms]] | group_by(.[0]) | map([.[0][0], (map(.[1]) | sort | .[(length * 0.95 | ceil) - 1])])'"""
_LABELS_SQL = (
    "SELECT unnest(json_keys(labels)) AS label FROM pods WHERE labels->>'pod-template-hash' <> '' LIMIT 5"
)
_FIELD_SQL = "SELECT fields->>'route', count(*) FROM logs GROUP BY 1 ORDER BY 1"
_FIELD_SHELL = "jq -n '[inputs.route] | group_by(.) | map([.[0], length])' "
_TEXT_SQL = "SELECT count(*) FROM logs WHERE message LIKE '%declined%'"
_CLIENT_PROGRAM = """
import os, sys, interlock
from interlock.surfaces.service.allocator import limit_retained_memory
limit_retained_memory(os.environ)
from concurrent.futures import ThreadPoolExecutor
with interlock.connect() as client, ThreadPoolExecutor(10) as pool:
    if len(sys.argv) > 3:
        import interlock.agent.llm.agent_loop, interlock.surfaces.http.api, langchain_openai
        client.call_tool("runbook_search", query="a pod restarts")
    list(pool.map(lambda query: client.call_tool("sql_query", query=query), sys.argv[1:]))
"""
_POD_COUNT = 20
_FILE_TARGET = 1.5
_CHART_LIMIT_MIB = 1024
_SET_CHILD_SUBREAPER = 36


@dataclass(frozen=True)
class _Run:
    output: str
    cpu_seconds: float
    peak_mib: float


@click.command(help=__doc__)
@click.option("--pods", "pod_count", default=10_000)
@click.option("--lines", "line_count", default=1_000_000)
@click.option("--only-peers", is_flag=True, help="Leave out labels, free text and memory.")
@click.option("--only-counts", is_flag=True, help="Measure only the counts by a field and by a text.")
@click.option("--only-file", is_flag=True, help="Measure only the count by a field in a file.")
@click.option(
    "--beside", type=click.Path(exists=True, file_okay=False, path_type=Path), help="The other checkout."
)
def main(
    pod_count: int,
    line_count: int,
    beside: Path | None,
    *,
    only_peers: bool,
    only_counts: bool,
    only_file: bool,
) -> None:
    """Measure and report."""
    ctypes.CDLL(None).prctl(_SET_CHILD_SUBREAPER, 1, 0, 0, 0)  # bubblewrap does not wait for all its children
    with tempfile.TemporaryDirectory() as folder:
        report([_measure_file_count(Path(folder, "file"), line_count, beside)])
        if only_file:
            return
        with create_replay_server(_record_logs(Path(folder, "recording"), line_count)) as server:
            home = _write_home(Path(folder, "logs"), server.url)
            report(list(_measure_counts(home)))
            if only_counts:
                return
            report([_compare_with_shell("p95 by status", _P95_SQL, _P95_SHELL, home)])
            report([] if only_peers else list(_measure_load("free text", _TEXT_SQL, _P95_SQL, home)))
        with serve_stand_in(pod_count) as url:
            home = _write_home(Path(folder, "pods"), url)
            report([_compare_with_shell("requests by namespace", _REQUESTS_SQL, _REQUESTS_SHELL, home)])
            report([] if only_peers else list(_measure_load("labels", _LABELS_SQL, _REQUESTS_SQL, home)))


def _write_home(home: Path, url: str) -> Path:
    home.mkdir()
    clusters = [{"name": "bench", "cluster": {"server": url}}]
    contexts = [{"name": "bench", "context": {"cluster": "bench"}}]
    write_kubeconfig({"current-context": "bench", "clusters": clusters, "contexts": contexts}, home)
    _run_command(shlex.join([PROGRAM, "sql", "SELECT 1"]), home)  # creates the database
    return home


def _record_logs(folder: Path, line_count: int) -> Replay:
    generator = random.Random(1)
    now = datetime.now(UTC)
    tree = Tree(folder)
    pods = []
    for name in (f"api-{number}" for number in range(_POD_COUNT)):
        metadata = {"name": name, "namespace": "shop", "labels": {"app": "api"}}
        status = {"phase": "Running", "containerStatuses": [{"name": "api", "state": {"running": {}}}]}
        spec = {"containers": [{"name": "api"}]}
        pods.append({"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": spec, "status": status})
        times = (now - timedelta(seconds=age / 15) for age in range(line_count // _POD_COUNT, 0, -1))
        tree.log("shop", name, "api.log", "".join(_format_line(at, generator) for at in times).encode())
    replay: Replay = tree.objects("shop", "pods", *pods).replay(now)
    return replay


def _format_line(at: datetime, generator: random.Random) -> str:
    time_text = f"{at:%Y-%m-%dT%H:%M:%S.%f}Z"
    is_declined = generator.random() < 1 / 12
    record = {
        "time": time_text,
        "level": "info",
        "msg": f"declined for user{generator.randrange(9999)}@example.com"
        if is_declined
        else "request served",
        "route": generator.choice(["/v1/charges", "/v1/refunds", "/v1/score"]),
        "status": generator.choice([200] * 16 + [201, 404, 429, 503]),
        "duration_ms": round(generator.lognormvariate(4, 1), 1),
        "merchant": f"m-{generator.randrange(900)}",
        "trace_id": f"{generator.getrandbits(64):016x}",
    }
    return f"{time_text} {json.dumps(record, separators=(',', ':'))}\n"


def _compare_with_shell(name: str, query: str, shell_command: str, home: Path) -> Figure:
    own_run = _run_command(shlex.join([PROGRAM, "sql", "--json", query]), home)
    peer_run = _run_command(shell_command, home)
    if json.loads(own_run.output)["rows"] != json.loads(peer_run.output):
        raise click.ClickException(f"{name}: {own_run.output[:600]} differs from {peer_run.output[:300]}")
    ratio = own_run.cpu_seconds / peer_run.cpu_seconds
    costs = [f"{run.cpu_seconds:.1f} s and {run.peak_mib:.0f} MiB" for run in (own_run, peer_run)]
    return Figure(
        f"{name}: CPU", ratio, "times", "<= 1", f"{costs[0]}; kubectl and jq {costs[1]}", ratio <= 1
    )


def _measure_counts(home: Path) -> Iterator[Figure]:
    _run_command("kubectl logs -n shop -l app=api --tail=-1 > all.log", home)
    start_seconds = _run_command(shlex.join([PROGRAM, "sql", "SELECT 1"]), home).cpu_seconds
    text_run = _run_command(shlex.join([PROGRAM, "sql", _TEXT_SQL]), home)
    yield Figure(
        "count by a text in pods", text_run.cpu_seconds - start_seconds, "CPU-s", "reported", "", holds=True
    )
    peer_run = _run_command(_FIELD_SHELL + "all.log", home)
    seconds = _measure_field_count("", home, peer_run)
    ratio = seconds / peer_run.cpu_seconds
    peer = f"{seconds:.1f} s; jq {peer_run.cpu_seconds:.1f} s"
    yield Figure("count by a field in pods: CPU", ratio, "times", "<= 1", peer, ratio <= 1)


def _measure_file_count(home: Path, line_count: int, other_checkout: Path | None) -> Figure:
    home.mkdir()
    generator = random.Random(1)
    now = datetime.now(UTC)
    with (home / "api.log").open("w") as file:
        for age in range(line_count, 0, -1):
            file.write(_format_line(now - timedelta(seconds=age / 300), generator).partition(" ")[2])
    source = {"kind": "files", "paths": [str(home / "api.log")]}
    (home / "files.yaml").write_text(json.dumps({"logs": {"sources": {"files": source}}}))
    peer_run = _run_command(_FIELD_SHELL + "api.log", home)
    variables = "INTERLOCK_CONFIG=files.yaml "
    seconds = _measure_field_count(variables, home, peer_run)
    peer = f"{seconds:.1f} s; jq {peer_run.cpu_seconds:.1f} s"
    if other_checkout:
        other_path = shlex.quote(str(other_checkout.absolute() / "src"))
        variables += f"PYTHONPATH={other_path} XDG_STATE_HOME={shlex.quote(str(home / 'other'))} "
        peer += f"; other checkout {_measure_field_count(variables, home, peer_run):.1f} s"
    ratio = seconds / peer_run.cpu_seconds
    target = f"<= {_FILE_TARGET}"
    return Figure("count by a field in a file: CPU", ratio, "times", target, peer, ratio <= _FILE_TARGET)


def _measure_field_count(variables: str, home: Path, peer_run: _Run) -> float:
    start_command = variables + shlex.join([PROGRAM, "sql", "SELECT 1"])
    _run_command(start_command, home)  # creates the database
    start_seconds = _run_command(start_command, home).cpu_seconds
    own_run = _run_command(variables + shlex.join([PROGRAM, "sql", "--json", _FIELD_SQL]), home)
    if json.loads(own_run.output)["rows"] != json.loads(peer_run.output):
        raise click.ClickException(f"{own_run.output[:600]} differs from {peer_run.output[:300]}")
    return own_run.cpu_seconds - start_seconds


def _measure_load(name: str, query: str, usual_query: str, home: Path) -> Iterator[Figure]:
    def run_queries(*queries: str) -> _Run:
        return _run_command(shlex.join([sys.executable, "-P", "-c", _CLIENT_PROGRAM, *queries]), home)

    first_seconds = run_queries(query).cpu_seconds
    repeated_seconds = run_queries(query, query).cpu_seconds - first_seconds
    yield Figure(f"{name}: first", first_seconds, "CPU-s", "reported", "", holds=True)
    yield Figure(f"{name}: repeated", repeated_seconds, "CPU-s", "reported", "", holds=True)
    peak_mib = run_queries(*[usual_query] * 9, query).peak_mib
    target = f"<= {_CHART_LIMIT_MIB}"
    yield Figure(f"ten at once, one on {name}", peak_mib, "MiB", target, "", peak_mib <= _CHART_LIMIT_MIB)


def _run_command(command: str, home: Path) -> _Run:
    cache = os.environ.get("XDG_CACHE_HOME", str(Path.home() / ".cache"))
    environment = {
        "PATH": os.environ["PATH"],
        "HOME": str(home),
        "XDG_CACHE_HOME": cache,
        "ORT_DISABLE_TELEMETRY": "1",
    }
    seconds_before = _sum_child_seconds()
    peak_bytes = 0
    with (
        (home / "output").open("w") as output,
        subprocess.Popen(["/bin/sh", "-c", command], env=environment, cwd=home, stdout=output) as process,
    ):
        while process.poll() is None:
            peak_bytes = max(peak_bytes, sum(set(_iter_resident_bytes(process.pid))))
            with suppress(subprocess.TimeoutExpired):
                process.wait(0.05)
    if process.returncode:
        raise click.ClickException(
            f"{command} ended with {process.returncode}: {(home / 'output').read_text()[-600:]}"
        )
    return _Run((home / "output").read_text(), _sum_child_seconds() - seconds_before, peak_bytes / 2**20)


def _sum_child_seconds() -> float:
    with suppress(ChildProcessError):
        while os.waitpid(-1, os.WNOHANG)[0]:
            pass
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def _iter_resident_bytes(process_id: int) -> Iterator[int]:
    with suppress(OSError):
        yield int(Path(f"/proc/{process_id}/statm").read_text().split()[1]) * resource.getpagesize()
        for file in Path(f"/proc/{process_id}/task").glob("*/children"):
            for child_id in file.read_text().split():
                yield from _iter_resident_bytes(int(child_id))
