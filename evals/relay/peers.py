"""The programs that Interlock is compared with: a shell with kubectl, grep and jq, and HolmesGPT.

Both run what a model writes. They run in bubblewrap, which hides the checkout with its truths, and only where the
network has nothing but loopback.
"""

from __future__ import annotations

import json
import os
import socket
import sys
from collections.abc import Callable, Iterator, Mapping, Sequence
from contextlib import contextmanager
from copy import deepcopy
from pathlib import Path

from evals.lab.live import LiveAccess
from evals.relay.seat import Json
from interlock.core.clock import SystemClock, format_time
from interlock.core.errors import InterlockError, Unreachable
from interlock.core.process import run
from interlock.core.text.truncation import truncate_middle_lines
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server

MAX_CALLS = 12
"""As many as Interlock's default allows a question."""
_OUTPUT_BYTES, _COMMAND_SECONDS, _HOLMES_SECONDS = 30_000, 300, 3600
_BASH: Json = {
    "type": "function",
    "function": {
        "name": "bash",
        "description": "Runs a command in bash, with kubectl (read-only access to the cluster), grep, jq, awk and coreutils.",
        "parameters": {
            "type": "object",
            "properties": {"command": {"type": "string"}},
            "required": ["command"],
        },
    },
}
_HOLMES_TOOLSETS_OFF = ("internet", "connectivity_check", "robusta", "docker/core")


def is_network_isolated() -> bool:
    """Return whether this process can reach nothing but loopback."""
    routes = Path("/proc/net/route").read_text(encoding="ascii").splitlines()[1:]
    return not routes and "lo" in dict(socket.if_nameindex()).values()


def enter_loopback_namespace() -> None:
    """Start this program again in a network namespace with loopback alone, unless it is in one."""
    if not is_network_isolated():
        user = [] if os.geteuid() == 0 else ["--map-root-user"]
        script = 'ip link set lo up && exec "$@"'
        os.execvp("unshare", ["unshare", "--net", *user, "sh", "-c", script, "sh", *sys.orig_argv])


def ask_with_shell(
    question: str,
    cluster: Path | LiveAccess | None,
    home: Path,
    ask: Callable[[Json], Json],
    repositories: Sequence[Path] = (),
) -> str:
    """Return the answer of a model that has a shell and no system prompt. `cluster` is a recording or the live lab."""
    tool = deepcopy(_BASH)
    if repositories:
        paths = ", ".join(map(str, repositories))
        kubectl = "kubectl, " if cluster else ""
        tool["function"]["description"] = (
            f"Runs a command in bash, with {kubectl}git, grep, jq, awk and coreutils. The team's repositories: {paths}"
        )
    with connect_cluster(cluster, home) as now:
        messages: list[Json] = [{"role": "user", "content": f"{question}\n\nIt is {now}."}]
        for calls_left in reversed(range(MAX_CALLS)):
            closing = (
                []
                if calls_left
                else [{"role": "user", "content": "No more tools can be called. Answer now."}]
            )
            message = ask({"messages": [*messages, *closing], "tools": [tool] if calls_left else []})
            if not message.get("tool_calls"):
                break
            messages.append(message)
            for call in message["tool_calls"]:
                command = str(json.loads(call["function"]["arguments"]).get("command", ""))
                messages.append(
                    {
                        "role": "tool",
                        "tool_call_id": call["id"],
                        "content": _run_command(command, home, repositories),
                    }
                )
    return str(message["content"])


def ask_holmes(question: str, cluster: Path | LiveAccess, home: Path, program: Path, model_url: str) -> str:
    """Return the answer of HolmesGPT, whose `program` is in a virtual environment of its own."""
    toolsets: Json = {name: {"enabled": False} for name in _HOLMES_TOOLSETS_OFF}
    if isinstance(cluster, LiveAccess):
        toolsets |= cluster.holmes_toolsets
    (home / "config.yaml").write_text(json.dumps({"toolsets": toolsets}))
    environment = {
        "OPENAI_API_BASE": model_url,
        "OPENAI_API_KEY": "none",
        "LITELLM_LOCAL_MODEL_COST_MAP": "True",
        "LLM_REQUEST_TIMEOUT": str(_HOLMES_SECONDS),
    }
    interpreter = program.with_name("python").resolve()
    with connect_cluster(cluster, home) as now:
        argv = [
            str(program),
            "ask",
            f"{question}\n\nIt is {now}.",
            "--model",
            "openai/relay",
            "--no-interactive",
        ]
        argv += ["--json-output-file", str(home / "answer.json"), "--config", str(home / "config.yaml")]
        output = run_confined(
            argv, home, _HOLMES_SECONDS, environment, [program.parent.parent, interpreter.parent.parent]
        )
    if not (home / "answer.json").exists():
        raise InterlockError(f"HolmesGPT gave no answer: {output[-2000:]}")
    return str(json.loads((home / "answer.json").read_text(encoding="utf-8"))["result"])


@contextmanager
def connect_cluster(cluster: Path | LiveAccess | None, home: Path) -> Iterator[str]:
    """Point the kubeconfig in `home` at the live lab or a served recording, and yield that cluster's time."""
    if isinstance(cluster, LiveAccess):
        write_kubeconfig(cluster.kubeconfig, home)
    if not isinstance(cluster, Path):
        yield format_time(SystemClock().now())
        return
    replay = Replay.load(cluster)
    with create_replay_server(replay) as server:
        kubeconfig = {
            "apiVersion": "v1",
            "kind": "Config",
            "current-context": "cluster",
            "clusters": [{"name": "cluster", "cluster": {"server": server.url}}],
            "contexts": [{"name": "cluster", "context": {"cluster": "cluster"}}],
        }
        write_kubeconfig(kubeconfig, home)
        yield format_time(replay.clock.now())


def write_kubeconfig(kubeconfig: Json, home: Path) -> Path:
    """Write the default kubeconfig of a home folder, and return its path."""
    file = home / ".kube" / "config"
    file.parent.mkdir()
    file.write_text(json.dumps(kubeconfig))
    return file


def _run_command(command: str, home: Path, repositories: Sequence[Path]) -> str:
    try:
        output = run_confined(["bash", "-c", command], home, _COMMAND_SECONDS, {}, repositories)
    except Unreachable:
        return f"the command was stopped after {_COMMAND_SECONDS} seconds"
    return truncate_middle_lines(output or "(no output)", _OUTPUT_BYTES).text.replace(
        "; page them by the handle", ""
    )


def run_confined(
    argv: Sequence[str],
    home: Path,
    seconds: float,
    environment: Mapping[str, str] | None = None,
    readable: Sequence[Path] = (),
) -> str:
    """Return the output of a program that sees only the system's folders, `home` and `readable`."""
    if not is_network_isolated():
        raise InterlockError("a model's commands run only in a network namespace with loopback alone")
    mounts = [Path(name) for name in ("/usr", "/bin", "/lib", "/lib64", "/etc/alternatives", "/etc/ssl")]
    sandbox = [
        "bwrap",
        "--unshare-all",
        "--share-net",
        "--die-with-parent",
        "--cap-drop",
        "ALL",
        "--clearenv",
    ]
    sandbox += ["--proc", "/proc", "--dev", "/dev", "--tmpfs", "/tmp"]
    for path in (*mounts, *readable):
        sandbox += ["--ro-bind-try", str(path), str(path)]
    variables = {
        "PATH": f"/usr/local/bin:/usr/bin:/bin:{home}/bin",
        "HOME": str(home),
        "LANG": "C.UTF-8",
        **(environment or {}),
    }
    for name, value in variables.items():
        sandbox += ["--setenv", name, value]
    finished = run(
        [*sandbox, "--bind", str(home), str(home), "--chdir", str(home), *argv], seconds=seconds, limit=2**26
    )
    return (finished.out + finished.err).decode(errors="replace").strip()
