"""The whole gate over a cluster on loopback whose pods run commands. Ana requests, and Bo and Cy sign."""

from __future__ import annotations

import json
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import httpx

from interlock.agent.runtime import open_runtime
from interlock.approvals.bootstrap import Approvals
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.record.changes import Change
from interlock.core.clock import SystemClock
from interlock.core.identity import Principal
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.policy.signatures import NO_PREVIOUS_DIGEST
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.server import create_replay_server
from tests.fakes import changing
from tests.fakes.http_service import Reply, Request, served
from tests.fakes.pod_commands import PodCommands
from tests.fakes.small_cluster import SmallCluster, pod_name
from tests.support.night_rule import sign_bundle

POD = pod_name("web")
POD_PASSWORD = "Zq9Xk2mVb7Lw4Rt8"
DEBUG_IMAGE = "registry.example.com/tools:1"
EDITS = {"open": ["toy/shop"], "low_risk_commands": [["df", "-h"]], "debug_images": [DEBUG_IMAGE]}
_POD_PATH = f"/api/v1/namespaces/shop/pods/{POD}"


@dataclass
class CommandCluster(PodCommands):
    """A recording, of which tests may edit the object at any path. An added container gets `debug_state`."""

    recording: httpx.Client | None = None
    objects: dict[str, Any] = field(default_factory=dict)
    debug_state: dict[str, Any] = field(default_factory=lambda: {"running": {}})
    users_without_logs: tuple[str, ...] = ()
    reviews: list[dict[str, str]] = field(default_factory=list)

    @property
    def pod(self) -> Any:
        return self.load_object(_POD_PATH)

    def load_object(self, path: str) -> Any:
        assert self.recording
        if path not in self.objects:
            self.objects[path] = self.recording.get(path).json()
        return self.objects[path]

    def answer_request(self, request: Request) -> Reply:
        assert self.recording
        if request.path.endswith("/exec"):
            return self.answer_exec(request)
        if request.path.endswith("/ephemeralcontainers"):
            return self._add_container(request)
        if request.path.endswith("/subjectaccessreviews"):
            self.reviews.append(request.json["spec"]["resourceAttributes"])
            return Reply.of({"status": {"allowed": True}}, 201)
        if (
            request.path.endswith("/log")
            and request.headers.get("impersonate-user") in self.users_without_logs
        ):
            return Reply.of(
                {"kind": "Status", "reason": "Forbidden", "message": "pods/log is forbidden"}, 403
            )
        if request.path in self.objects:
            return Reply.of(self.objects[request.path])
        response = self.recording.get(request.target, headers={"accept": request.headers["accept"]})
        return Reply(
            response.status_code, response.content, {"content-type": response.headers["content-type"]}
        )

    def _add_container(self, request: Request) -> Reply:
        (container,) = request.json["spec"]["ephemeralContainers"]
        pod = {**self.pod, "spec": {**self.pod["spec"], "ephemeralContainers": [container]}}
        statuses = [{"name": container["name"], "state": self.debug_state}]
        pod["status"] = {**pod["status"], "ephemeralContainerStatuses": statuses}
        if request.query.get("dryRun") != "All":
            self.objects[_POD_PATH] = pod
        return Reply.of(pod)


@dataclass(frozen=True)
class CommandGate:
    approvals: Approvals
    cluster: CommandCluster

    def request_command(self, *command: str, requester: str = changing.ANA, **args: Any) -> Change:
        args = {"cluster": "toy", "namespace": "shop", "name": POD, "command": [*command], **args}
        return self.approvals.change_client.request_change(Principal(requester), "exec", args, reason="why")

    def sign_change(self, change: Change, signers: tuple[str, ...] = (changing.BO, changing.CY)) -> Change:
        assert self.approvals.workflow
        assert change.state == "PROPOSED", change.note
        for signer in signers:
            if change.state == "PROPOSED":
                change = self.approvals.workflow.submit_decision(
                    build_approver(signer), change.id, change.digest, "approve", "yes"
                )
        return change

    def run_command(self, *command: str, **args: Any) -> Change:
        change = self.sign_change(self.request_command(*command, **args))
        return self.approvals.execute_approved_change(change.id)

    def read_output(self, change: Change, reader: str = changing.ANA) -> str | None:
        output = self.approvals.change_client.command_outputs.find_output(Principal(reader), change)
        return output.render_text() if output else None


def build_approver(person_id: str) -> Approver:
    person = ResolvedPrincipal(Principal(person_id), True, person_id.replace("person:", "oidc:"))
    return Approver(person, SystemClock().now(), "", "web")


@contextmanager
def serve_recording(folder: Path) -> Iterator[httpx.Client]:
    cluster = (
        SmallCluster()
        .node("node-a")
        .recorded("shop", "services", "statefulsets", "daemonsets", "jobs", "cronjobs")
    )
    for namespace in ("shop", "bank"):
        cluster.add("Namespace", "namespaces", namespace, "", {})
    cluster.workload("web", "shop", container={"env": [{"name": "DB_PASSWORD", "value": POD_PASSWORD}]})
    cluster.log("shop", POD, (1, "started"))
    with (
        create_replay_server(Replay.load(cluster.write(folder))) as server,
        httpx.Client(base_url=server.url, trust_env=False, verify=False) as client,
    ):
        yield client


@contextmanager
def open_command_gate(
    recording: httpx.Client, folder: Path, *, changes: str = "", extra: str = "", **cluster_settings: Any
) -> Iterator[CommandGate]:
    """`changes` and `extra` are added to the policy, as in `changing.bundle`."""
    cluster = CommandCluster(recording=recording)
    with ExitStack() as stack:
        url = stack.enter_context(served(cluster.answer_request))
        policy = changing.bundle(folder / "policy", changes=changes, extra=extra)
        sections = changing.sections(url, policy, edits=EDITS)
        sections["policy"]["signers"] = sign_bundle(policy, NO_PREVIOUS_DIGEST)
        if cluster_settings:
            sections["clusters"]["named"]["toy"] |= cluster_settings
            del sections["approvals"]["clusters"]["toy"]["rights"]
        (folder / "interlock.yaml").write_text(json.dumps(sections))
        runtime = open_runtime(
            Settings(sections),
            principal=Principal("local:ana"),
            state_dir=folder / "state",
            cache_dir=folder / "cache",
            environment={},
        )
        approvals = stack.enter_context(runtime).approvals
        assert approvals
        yield CommandGate(approvals, cluster)
