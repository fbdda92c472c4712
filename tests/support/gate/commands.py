"""A gate before a cluster in memory, in whose open namespace the pod `web-1` runs commands. It starts no server."""

from __future__ import annotations

from contextlib import closing
from copy import deepcopy
from dataclasses import replace

from interlock.approvals.contract.command_writes import CapturedStream, CommandResult
from tests.approvals.tasks.gate import MutatingDryRuns, build_step
from tests.support.gate.board import Writes
from tests.support.gate.ends import EndGate
from tests.support.gate.machine_stores import on_sqlite

DEBUG_IMAGE = "tools:1"
POD_KEY = ("pods", "shop", "web-1")
POD_PASSWORD = "Zq9Xk2mVb7Lw4Rt8"
RUNNING = {"running": {}}


def build_command(*command, **args):
    return build_step("exec", **{"name": "web-1", "command": list(command or ["id"]), **args})


def build_result(stdout=b"", stderr=b"", *, end="exit", exit_code=0):
    result = CommandResult(end, exit_code if end == "exit" else None, CapturedStream(), CapturedStream())
    result.stdout.append_bytes(stdout)
    result.stderr.append_bytes(stderr)
    return result


def build_owner(kind, name, api_version="apps/v1"):
    return {"apiVersion": api_version, "kind": kind, "name": name, "controller": True}


def put_running_pod(board, name="web-1", **metadata):
    container = {"name": "app", "image": "web:1", "env": [{"name": "DB_PASSWORD", "value": POD_PASSWORD}]}
    status = {"phase": "Running", "containerStatuses": [{"name": "app", "state": RUNNING}]}
    spec = {"containers": [container]}
    return board.put(
        "pods", "shop", name, apiVersion="v1", kind="Pod", metadata=metadata, spec=spec, status=status
    )


class DebugDryRuns(MutatingDryRuns):
    def add_debug_container(self, write, resource_version):
        pod = deepcopy(self._board.objects[POD_KEY])
        pod["spec"]["ephemeralContainers"] = [{**write.container, **self._board.injected_fields}]
        return pod


class CommandWrites(Writes):
    def __init__(self, gate):
        super().__init__(gate.board)
        self._gate = gate

    def add_debug_container(self, write, resource_version):
        pod = self._gate.pod
        pod["spec"]["ephemeralContainers"] = [dict(write.container)]
        status = {"name": write.container["name"], "state": self._gate.debug_state}
        pod["status"]["ephemeralContainerStatuses"] = [status]
        return pod

    def run_command(self, write):
        self._gate.commands.append(write)
        if isinstance(self._gate.result, Exception):
            raise self._gate.result
        return self._gate.result


class PodGate(EndGate):
    """Each command ends with `result`, which may be an error. A debug container gets `debug_state`."""

    def __init__(self, store, folder):
        self.commands = []
        self.result = build_result(b"hello\n")
        self.debug_state = RUNNING
        super().__init__(store, folder)
        self.set_edits(open=["prod/shop"], low_risk_commands=[["df", "-h"]], debug_images=[DEBUG_IMAGE])
        self.pod = put_running_pod(self.board)

    def set_edits(self, **fields):
        edits = self.settings.edits.model_copy(update=fields)
        self.settings = self.settings.model_copy(update={"edits": edits})

    def open_connection(self, cluster):
        return replace(super().open_connection(cluster), previewer=DebugDryRuns(self.board))

    def another(self, **options):
        return super().another(**{"mutator": lambda _: CommandWrites(self), **options})

    def request_command(self, *command, **args):
        return self.request_action(build_command(*command, **args))

    def run_command(self, *command, **args):
        return self.run_change(self.request_command(*command, **args))


def open_pod_gate(tmp_path):
    store, folder, _ = on_sqlite(tmp_path / "runs")()
    with closing(store):
        yield PodGate(store, folder)
