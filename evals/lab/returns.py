"""The proof `lab-returns`: changes end under real, self-healing Argo CD, also through a killed executor.

A child process executes, with the generated role and admission policy. This process only requests and decides.
"""

from __future__ import annotations

import json
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime
from multiprocessing import get_context
from multiprocessing.process import BaseProcess
from pathlib import Path
from typing import Any

import click
import yaml

from evals.lab.cluster import Cluster, report
from evals.lab.edit_admission import ACCOUNT, NAMESPACE, grant_edits
from evals.lab.edits import MANIFESTS
from evals.lab.gitops import open_gitops, running_node
from evals.lab.scenarios import LabError
from evals.runner import Scored, scored
from interlock.agent.runtime import Runtime, open_runtime
from interlock.approvals.bootstrap import Approvals
from interlock.approvals.edit_settings import EditSettings
from interlock.approvals.gate.decisions import Approver
from interlock.approvals.record.changes import Change
from interlock.core.errors import InterlockError
from interlock.core.identity import Principal
from interlock.core.settings import Settings

Json = dict[str, Any]
KILLED, EDITED, STAGING = "returns-killed", "returns-edited", NAMESPACE
EDITS = EditSettings(gitops_pause=True)
_PATIENCE_SECONDS = 420
"""A dead executor's claim and its last write take 255 seconds to lapse."""


@click.command()
@scored({"": 1})
@click.option("--cache", type=click.Path(path_type=Path), required=True, help="The folder of a running node.")
def main(cache: Path) -> Iterator[Scored]:
    """Pause and scale two Applications. Kill the executor in one return, and edit by hand before the other."""
    with tempfile.TemporaryDirectory(prefix="interlock-returns-") as scratch:
        cluster = running_node(cache, Path(scratch))
        with _deploy_staging(cluster), grant_edits(cluster, EDITS), open_gitops(cluster, "returns") as gitops:
            gitops.commit({"web/web.yaml": yaml.safe_dump(MANIFESTS[0])}, "Add web")
            for namespace in (KILLED, EDITED):
                gitops.add_application(namespace, "web", namespace, self_heal=True)
            gitops.sync()
            sections = _build_sections(cluster)
            with _open_interlock(sections, cluster.scratch) as runtime:
                assert runtime.approvals
                trial = _Trial(cluster, runtime, runtime.approvals, sections)
                try:
                    yield from trial.try_returns()
                finally:
                    trial.kill_executor()


@dataclass
class _Trial:
    cluster: Cluster
    runtime: Runtime
    approvals: Approvals
    sections: Json
    executor: BaseProcess | None = None

    def try_returns(self) -> Iterator[Scored]:
        self.start_executor()
        sync_policy = self.read_sync_policy(KILLED)
        refusal = self.request("scale", {**_name_web(KILLED), "replicas": 3, "until": "1h"}).note
        yield _score("without a pause, Argo CD's object is refused", "gitops-owned" in refusal, refusal)
        changes = {name: self.sign(self.request_paused_scale(name), "ben") for name in (KILLED, EDITED)}
        for name, request in changes.items():
            change = self.await_change(request, lambda change: change.outcome is not None)
            is_made = change.state == "SUCCEEDED" and self.count_replicas(name) == 3
            yield _score(f"{name}: paused and scaled, on one approval", is_made, change.note)
        self.kill_executor()
        self.cluster.kubectl("-n", EDITED, "scale", "deployment/web", "--replicas=2")
        self.start_executor()
        report("waiting for the end")
        _wait_until(lambda: self.count_replicas(KILLED) == 1)
        self.kill_executor()
        ending = self.approvals.change_client.get_redacted_change(changes[KILLED].id).ending
        was_halfway = ending is not None and ending.state == "returning"
        yield _score("the executor is killed before the end, and during the return", was_halfway, str(ending))
        self.start_executor()
        yield from self.try_colleagues_edit(changes[EDITED], sync_policy)
        yield from self.try_staging()
        yield from self.try_admission_policy()
        report("waiting for the dead executor's claim to lapse")
        change = self.await_change(changes[KILLED], _has_ended)
        policy = self.read_sync_policy(KILLED)
        is_back = change.ending is not None and change.ending.state == "returned" and policy == sync_policy
        yield _score("another executor restores the exact sync policy", is_back, f"{change.ending} {policy}")
        generation = self.read_field(KILLED, "deployment/web", "metadata.generation")
        yield _score("the replicas were written once each way", generation == "3", f"generation {generation}")

    def try_colleagues_edit(self, change: Change, sync_policy: str) -> Iterator[Scored]:
        change = self.await_change(change, _has_ended)
        status = change.ending.format_status() if change.ending else ""
        yield _score("a colleague's edit is not overwritten", self.count_replicas(EDITED) == 2, status)
        stays_paused = "automated" not in self.read_sync_policy(EDITED) and "stays paused" in status
        yield _score("the pause stays, and people are told", stays_paused, status)
        undo = self.approvals.change_client.request_undo(_build_person("ana"), change.id, reason="lab")
        self.await_change(self.sign(undo, "ana", "ben"), lambda change: change.outcome is not None)
        _wait_until(lambda: self.count_replicas(EDITED) == 1)
        policy = self.read_sync_policy(EDITED)
        yield _score("the offered undo resumes Argo CD, which heals", policy == sync_policy, policy)

    def try_staging(self) -> Iterator[Scored]:
        """Cy signs alone in staging. Each other request would write outside it."""
        scale_staging = {"action": "scale", "args": {**_name_web(STAGING), "replicas": 2}}
        scale_managed = {"action": "scale", "args": {**_name_web(EDITED), "replicas": 2}}
        self.cluster.kubectl("-n", EDITED, "create", "-f-", stdin=_render_workload("plain"))
        scale_production: Json = {
            "action": "scale",
            "args": {**_name_web(EDITED), "name": "plain", "replicas": 2},
        }
        requests: dict[str, tuple[str, Json]] = {
            "a scale in production": ("scale", scale_production["args"]),
            "a step in production": ("steps", {"steps": [scale_staging, scale_production], "until": "1h"}),
            "a pause": ("steps", {"steps": [_build_pause(EDITED), scale_staging], "until": "1h"}),
            "a pause for production": (
                "steps",
                {"steps": [_build_pause(EDITED), scale_managed], "until": "1h"},
            ),
        }
        for name, (action, args) in requests.items():
            change = self.request(action, args, by="cy")
            assert change.state == "PROPOSED", change.note
            try:
                state: str = self.sign(change, "cy").state
            except InterlockError as error:
                state = error.message
            yield _score(f"not signed alone: {name}", "asked for this" in state, state)
            self.approvals.change_client.withdraw_change(_build_person("cy"), change.id, note="lab")
        change = self.request("scale", {**_name_web(STAGING), "replicas": 2, "until": "30s"}, by="cy")
        change = self.await_change(self.sign(change, "cy"), _has_ended)
        is_back = change.ending is not None and change.ending.state == "returned"
        yield _score("staging is signed alone, and goes back", is_back, str(change.ending))
        generation = self.read_field(EDITED, "deployment/plain", "metadata.generation")
        is_untouched = generation == "1" and "automated" in self.read_sync_policy(EDITED)
        yield _score("production got no write", is_untouched, f"generation {generation}")

    def try_admission_policy(self) -> Iterator[Scored]:
        # kubectl reads an object before it patches it. The role ends with the proof's own.
        rule = {"apiGroups": ["argoproj.io"], "resources": ["applications"], "verbs": ["get"]}
        addition = json.dumps([{"op": "add", "path": "/rules/-", "value": rule}])
        self.cluster.kubectl("patch", "clusterrole/lab-edits", "--type=json", f"-p={addition}")
        for spec in ({"source": {"path": "other"}}, {"syncPolicy": {"syncOptions": ["Replace=true"]}}):
            patch = ("patch", "-n", "argocd", f"application/{KILLED}", "--type=merge", "--dry-run=server")
            try:
                account = f"--as=system:serviceaccount:{NAMESPACE}:{ACCOUNT}"
                response = self.cluster.kubectl(account, *patch, f"-p={json.dumps({'spec': spec})}")
            except LabError as error:
                response = str(error)
            yield _score(f"admission refuses {spec}", "only changes by a pause" in response, response[-200:])

    def request_paused_scale(self, namespace: str) -> Change:
        steps = [
            _build_pause(namespace),
            {"action": "scale", "args": {**_name_web(namespace), "replicas": 3}},
        ]
        return self.request("steps", {"steps": steps, "until": "75s"})

    def request(self, action: str, args: Json, *, by: str = "ana") -> Change:
        return self.approvals.change_client.request_change(
            _build_person(by), action, {"cluster": "lab", **args}, reason="lab"
        )

    def sign(self, change: Change, *names: str) -> Change:
        assert self.approvals.workflow
        assert change.state == "PROPOSED", change.note
        for name in names:
            person = self.runtime.people.resolve_principal(_build_person(name))
            approver = Approver(person, datetime.now(UTC), "", "web")
            change = self.approvals.workflow.submit_decision(
                approver, change.id, change.digest, "approve", "lab"
            )
        return change

    def await_change(self, change: Change, is_done: Callable[[Change], bool]) -> Change:
        client = self.approvals.change_client
        _wait_until(lambda: is_done(client.get_redacted_change(change.id)))
        return client.get_redacted_change(change.id)

    def count_replicas(self, namespace: str) -> int:
        return int(self.read_field(namespace, "deployment/web", "spec.replicas"))

    def read_sync_policy(self, name: str) -> str:
        return self.read_field("argocd", f"application/{name}", "spec.syncPolicy")

    def read_field(self, namespace: str, subject: str, path: str) -> str:
        return self.cluster.kubectl("-n", namespace, "get", subject, f"-ojsonpath={{.{path}}}")

    def start_executor(self) -> None:
        self.executor = get_context("spawn").Process(
            target=_serve, args=(self.sections, self.cluster.scratch)
        )
        self.executor.start()

    def kill_executor(self) -> None:
        if self.executor:
            self.executor.kill()
            self.executor.join()


def _serve(sections: Json, scratch: Path) -> None:
    with _open_interlock(sections, scratch) as runtime:
        assert runtime.approvals
        assert runtime.approvals.worker
        runtime.approvals.worker.start()
        time.sleep(3 * _PATIENCE_SECONDS)


def _open_interlock(sections: Json, scratch: Path) -> AbstractContextManager[Runtime]:
    return open_runtime(
        Settings(sections),
        principal=_build_person("ana"),
        state_dir=scratch / "state",
        cache_dir=scratch / "cache",
        environment={},
    )


def _build_sections(cluster: Cluster) -> Json:
    kubeconfig = json.loads(cluster.kubectl("config", "view", "--minify", "--flatten", "-ojson"))
    token = cluster.kubectl("create", "token", "-n", NAMESPACE, ACCOUNT).strip()
    kubeconfig["users"][0]["user"] = {"token": token}
    writer_file = cluster.scratch / "writer.json"
    writer_file.write_text(json.dumps(kubeconfig), encoding="utf-8")
    reader = {"kubeconfig": str(cluster.kubeconfig), "context": kubeconfig["current-context"]}
    credentials = {"read": reader, "write": reader | {"kubeconfig": str(writer_file)}, "rights": "policy"}
    staging = {"cluster": "lab", "namespace": STAGING, "groups": ["user:oidc:cy"]}
    return {
        "clusters": {"default": "lab", "named": {"lab": reader}},
        "identity": {"people": {f"oidc:{name}": [f"{name}@example.com"] for name in ("ana", "ben", "cy")}},
        "policy": {
            "access": {"ask": ["user:oidc:cy"], "approve": ["user:oidc:ana", "user:oidc:ben"]},
            "changes": {"requester_may_sign": True, "not_production": [staging]},
        },
        "approvals": {
            "enabled": True,
            "steps": True,
            "stable_seconds": 10,  # The executor is killed while it watches the first return's pods.
            "edits": {"gitops_pause": True},
            "clusters": {"lab": credentials},
        },
    }


@contextmanager
def _deploy_staging(cluster: Cluster) -> Iterator[None]:
    cluster.kubectl("create", "namespace", STAGING)
    try:
        cluster.kubectl("-n", STAGING, "create", "-f-", stdin=_render_workload("web"))
        yield
    finally:
        cluster.kubectl("delete", "namespace", STAGING, "--ignore-not-found", "--timeout=120s")


def _render_workload(name: str) -> str:
    return json.dumps(MANIFESTS[0]).replace('"web"', json.dumps(name))


def _build_person(name: str) -> Principal:
    return Principal(f"oidc:{name}", surface="web")


def _name_web(namespace: str) -> Json:
    return {"namespace": namespace, "kind": "Deployment", "name": "web"}


def _build_pause(name: str) -> Json:
    return {"action": "gitops-pause", "args": {"namespace": "argocd", "kind": "Application", "name": name}}


def _has_ended(change: Change) -> bool:
    return change.ending is not None and not change.ending.is_awaited


def _wait_until(is_done: Callable[[], bool]) -> None:
    deadline = time.monotonic() + _PATIENCE_SECONDS
    while not is_done():
        if time.monotonic() > deadline:
            raise LabError(f"what the proof waits for did not happen in {_PATIENCE_SECONDS} seconds")
        time.sleep(1)


def _score(name: str, holds: bool, details: str) -> Scored:
    return Scored(name, "holds", "right" if holds else "wrong", why=details)
