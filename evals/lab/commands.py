"""The proof `lab-commands`: `interlock request exec` against real pods, through a relay that can cut the connection."""

from __future__ import annotations

import json
import select
import socket
import socketserver
import tempfile
import threading
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

import click
import yaml
from click.testing import CliRunner

from evals.lab.cluster import Cluster
from evals.lab.gitops import running_node
from evals.lab.scenarios import Condition
from evals.runner import Scored, scored
from interlock.approvals.clusters.edits.manifests import build_edit_manifests
from interlock.approvals.contract.command_writes import MAX_CAPTURED_BYTES
from interlock.approvals.edit_settings import EditSettings
from interlock.core.errors import InterlockError
from interlock.surfaces.cli.commands.approve import approve
from interlock.surfaces.cli.commands.request import request
from interlock.surfaces.cli.commands.settle import settle
from interlock.surfaces.cli.commands.show import show

NAMESPACE = "exec-commands"
BUSYBOX = "registry.example.com/library/busybox:1.35"
PAUSE = "registry.example.com/library/pause:3.10"
PASSWORD = "Zq9Xk2mVb7Lw4Rt8"
TOKEN_START, TOKEN_END = "ghp_Zq9Xk2mVb7Lw4Rt8Yc", "3Nd6Hs1Jf5Pg0Ua2Ke"
ACCOUNT = "writer"
EDITS = {"open": [f"lab/{NAMESPACE}"], "low_risk_commands": [["df", "-h"]], "debug_images": [BUSYBOX]}
_SLEEP = ["sleep", "3600"]
_VARIABLES = {"DB_PASSWORD": PASSWORD, "HEAD": TOKEN_START, "TAIL": TOKEN_END}
_TOOLS = {
    "image": BUSYBOX,
    "command": _SLEEP,
    "env": [{"name": name, "value": value} for name, value in _VARIABLES.items()],
}
_POD_SPECS: dict[str, dict[str, Any]] = {
    "tools": {"containers": [{"name": "app", **_TOOLS}]},
    # Every image of the lab holds busybox, so this one has no path to it.
    "bare": {
        "containers": [
            {
                "name": "app",
                "image": PAUSE,
                "command": ["/bin/busybox", "sleep", "7777"],
                "env": [{"name": "PATH", "value": "/none"}],
                "securityContext": {"runAsUser": 1000, "runAsNonRoot": True},
            }
        ]
    },
    "on-node": {"hostPID": True, "containers": [{"name": "app", **_TOOLS}]},
}


@dataclass(frozen=True)
class Case:
    """A command, the texts that its requester must be shown, and one that they must not."""

    name: str
    command: tuple[str, ...]
    expected_texts: tuple[str, ...]
    forbidden_text: str = PASSWORD
    arguments: tuple[str, ...] = ("name=tools",)


def _build_script(script: str) -> tuple[str, ...]:
    return ("sh", "-c", script)


_FILL = f"yes | head -c {MAX_CAPTURED_BYTES - len(TOKEN_START)}"
CASES = (
    Case("a listed command", ("df", "-h"), ("SUCCEEDED", "risk low", "Mounted on")),
    Case(
        "exact arguments",
        ("printf", "[%s]", "a b", "", "$HOME", "ü&=+"),
        ("risk high", "[a b][][$HOME][ü&=+]"),
    ),
    Case("no input", _build_script("cat; tty"), ("> not a tty",)),
    Case(
        "an exit code",
        _build_script("echo out; echo err >&2; exit 3"),
        ("FAILED", "code 3", "> out", "> err"),
    ),
    Case("huge output", ("seq", "500000"), ("SUCCEEDED", "left out here", "left out at the end")),
    Case("endless output", ("yes",), ("FAILED", "after 16 MB of output")),
    Case("binary output", ("cat", "/proc/1/environ"), ("bytes of binary output",)),
    Case("escape codes", ("printf", r"\033]0;title\007\033[2J\033[31mred\033[0m\n"), ("> red",), "\x1b"),
    Case(
        "a hanging command",
        _build_script("echo begun; sleep 60"),
        ("FAILED", "after 5 s", "may still be running", "> begun"),
        arguments=("name=tools", "timeout_seconds=5"),
    ),
    Case("the pod's own secret", _build_script("echo $DB_PASSWORD"), ("> <secret:",)),
    Case(
        "a secret in two frames",
        _build_script("printf $HEAD; sleep 1; echo between >&2; sleep 1; echo $TAIL"),
        ("> <secret:",),
        TOKEN_END,
    ),
    Case(
        "a secret at the limit",
        _build_script(f"{_FILL}; echo $HEAD$TAIL"),
        ("left out at the end",),
        TOKEN_START,
    ),
    Case("no shell", ("sh",), ("FAILED", "did not start", "nothing was changed"), arguments=("name=bare",)),
    Case(
        "a debug container",
        _build_script("ps; grep CapEff /proc/self/status; id -u"),
        ("SUCCEEDED", "sleep 7777", "0000000000000000", "> 1000", "stays in the pod's spec"),
        arguments=("name=bare", f"image={BUSYBOX}", "timeout_seconds=10"),
    ),
    Case(
        "a pod with its node's processes",
        ("ps",),
        ("DENIED", "the node's processes"),
        arguments=("name=on-node",),
    ),
)


class _Relay(socketserver.ThreadingTCPServer):
    """Passes bytes between a loopback port and the lab's API server."""

    daemon_threads = True

    def __init__(self, upstream: tuple[str, int]) -> None:
        super().__init__(("127.0.0.1", 0), socketserver.BaseRequestHandler)
        self._upstream = upstream
        self._clients: list[socket.socket] = []

    def finish_request(self, request: Any, client_address: object) -> None:  # noqa: ANN401 - a socket
        self._clients.append(request)
        with socket.create_connection(self._upstream) as server, suppress(OSError, ValueError):
            while True:
                for source in select.select([request, server], [], [])[0]:
                    if not (chunk := source.recv(65_536)):
                        return
                    (server if source is request else request).sendall(chunk)

    def cut_connections(self) -> None:
        for client in self._clients:
            with suppress(OSError):
                client.shutdown(socket.SHUT_RDWR)


@dataclass(frozen=True)
class _Terminal:
    """Interlock's own commands, for one person who signs alone."""

    cluster: Cluster

    def run_interlock(self, command: click.Command, *words: str) -> str:
        settings = f"--config={self.cluster.scratch / 'interlock.yaml'}"
        result = CliRunner(env=self.cluster.environment()).invoke(command, [settings, *words])
        if isinstance(result.exception, InterlockError):
            return result.exception.format_with_hint()
        if result.exception and not isinstance(result.exception, SystemExit):
            raise result.exception
        return result.stdout

    def request_command(self, command: tuple[str, ...], arguments: tuple[str, ...]) -> dict[str, Any]:
        options = [f"--arg={argument}" for argument in (f"namespace={NAMESPACE}", *arguments)]
        output = self.run_interlock(request, "exec", *options, "--reason=lab", "--json", "--", *command)
        return dict(json.loads(output))

    def approve_change(self, change: dict[str, Any]) -> str:
        """Return what `interlock show` prints afterwards."""
        if change["state"] == "PROPOSED":
            self.run_interlock(approve, change["id"], f"--digest={change['digest']}", "--reason=lab")
        return self.run_interlock(show, change["id"])


@click.command()
@scored({"": 1})
@click.option(
    "--cache",
    type=click.Path(path_type=Path),
    required=True,
    help="The folder of a running node with busybox.",
)
def main(cache: Path) -> Iterator[Scored]:
    """Request, approve and show commands, also in a replaced pod and over a connection that is cut."""
    with tempfile.TemporaryDirectory(prefix="interlock-commands-") as scratch:
        cluster = running_node(cache, Path(scratch))
        terminal = _Terminal(cluster)
        with _start_pods(cluster), _grant_open_role(cluster), _configure_interlock(cluster) as relay:
            for case in CASES:
                yield _score_text(
                    case, terminal.approve_change(terminal.request_command(case.command, case.arguments))
                )
            yield from _try_cut_connection(terminal, relay)
            yield _try_replaced_pod(terminal)
            yield _try_debug_container_end(cluster)


@contextmanager
def _start_pods(cluster: Cluster) -> Iterator[None]:
    cluster.kubectl("create", "namespace", NAMESPACE)
    try:
        cluster.wait_for(NAMESPACE, Condition(kubectl="get serviceaccounts", shows="default"), 60)
        for name in _POD_SPECS:
            _start_pod(cluster, name)
        yield
    finally:
        cluster.kubectl("delete", "namespace", NAMESPACE, "--wait=false")


@contextmanager
def _grant_open_role(cluster: Cluster) -> Iterator[None]:
    """Give the writer's account the generated role, under the generated admission policy."""
    edits = EditSettings.model_validate(EDITS).select_cluster("lab")
    manifests = yaml.safe_dump_all(build_edit_manifests(edits, NAMESPACE, ACCOUNT, name=NAMESPACE))
    cluster.kubectl("create", "serviceaccount", "-n", NAMESPACE, ACCOUNT)
    try:
        cluster.kubectl("apply", "-f-", stdin=manifests)
        yield
    finally:
        cluster.kubectl("delete", "--ignore-not-found", "-f-", stdin=manifests)


def _start_pod(cluster: Cluster, name: str) -> None:
    spec = {**_POD_SPECS[name], "terminationGracePeriodSeconds": 0}
    pod = {"apiVersion": "v1", "kind": "Pod", "metadata": {"name": name}, "spec": spec}
    cluster.kubectl("create", "-n", NAMESPACE, "-f-", stdin=json.dumps(pod))
    cluster.kubectl("wait", "-n", NAMESPACE, "--for=condition=Ready", f"pod/{name}", "--timeout=120s")


@contextmanager
def _configure_interlock(cluster: Cluster) -> Iterator[_Relay]:
    """Write the settings. Only the write credential goes through the relay."""
    kubeconfig = json.loads(cluster.kubectl("config", "view", "--minify", "--flatten", "-ojson"))
    address = urlsplit(kubeconfig["clusters"][0]["cluster"]["server"])
    with _Relay((address.hostname, address.port)) as relay:
        kubeconfig["clusters"][0]["cluster"]["server"] = f"https://127.0.0.1:{relay.server_address[1]}"
        token = cluster.kubectl("create", "token", "-n", NAMESPACE, ACCOUNT).strip()
        kubeconfig["users"][0]["user"] = {"token": token}
        writer_file = cluster.scratch / "writer.json"
        writer_file.write_text(json.dumps(kubeconfig), encoding="utf-8")
        reader = {"kubeconfig": str(cluster.kubeconfig), "context": kubeconfig["current-context"]}
        credentials = {"read": reader, "write": reader | {"kubeconfig": str(writer_file)}, "rights": "policy"}
        approvals = {"enabled": True, "solo": True, "edits": EDITS, "clusters": {"lab": credentials}}
        settings = {"clusters": {"default": "lab", "named": {"lab": reader}}, "approvals": approvals}
        (cluster.scratch / "interlock.yaml").write_text(json.dumps(settings), encoding="utf-8")
        threading.Thread(target=relay.serve_forever).start()
        try:
            yield relay
        finally:
            relay.shutdown()


def _score_text(case: Case, text: str) -> Scored:
    is_right = all(expected in text for expected in case.expected_texts) and case.forbidden_text not in text
    return Scored(
        case.name,
        "; ".join(case.expected_texts),
        "right" if is_right else "wrong",
        why="" if is_right else text[:3_000],
    )


def _try_cut_connection(terminal: _Terminal, relay: _Relay) -> Iterator[Scored]:
    case = Case("a cut connection", _build_script("echo run >> /tmp/runs; sleep 25"), ("OUTCOME_UNKNOWN",))
    read_runs = "exec tools -- cat /tmp/runs"

    def cut_once_started() -> None:
        terminal.cluster.wait_for(NAMESPACE, Condition(kubectl=read_runs, shows="run"), 120)
        relay.cut_connections()

    change = terminal.request_command(case.command, case.arguments)
    with ThreadPoolExecutor(1) as threads:
        cut = threads.submit(cut_once_started)
        yield _score_text(case, terminal.approve_change(change))
        cut.result()
    text = terminal.run_interlock(settle, change["id"], "--applied", "--reason=the file is there")
    run_count = len(terminal.cluster.kubectl("-n", NAMESPACE, *read_runs.split()).split())
    yield _score_text(
        Case("settled by a person", (), ("settled by hand", "runs: 1")), f"{text}\nruns: {run_count}"
    )


def _try_replaced_pod(terminal: _Terminal) -> Scored:
    case = Case("a replaced pod", ("uptime",), ("STALE", "deleted and created again"), "load average")
    change = terminal.request_command(case.command, case.arguments)
    terminal.cluster.kubectl("delete", "-n", NAMESPACE, "pod/tools")
    _start_pod(terminal.cluster, "tools")
    return _score_text(case, terminal.approve_change(change))


def _try_debug_container_end(cluster: Cluster) -> Scored:
    read_state = "get pod/bare -ojsonpath={.status.ephemeralContainerStatuses[0].state}"
    cluster.wait_for(NAMESPACE, Condition(kubectl=read_state, shows="terminated"), 90)
    name = cluster.kubectl(
        "get", "-n", NAMESPACE, "pod/bare", "-ojsonpath={.spec.ephemeralContainers[0].name}"
    )
    log = cluster.kubectl("logs", "-n", NAMESPACE, "bare", "-c", name)
    return _score_text(Case("the debug container ends, and logs nothing", (), ("log: ''",)), f"log: {log!r}")
