"""The proof `lab-history`: what the cluster has lost is still in the answer, and a second person approves its restore."""

from __future__ import annotations

import json
import shlex
import time
import urllib.request
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from typing import Any

import click

from evals.lab.cluster import Cluster, ClusterOptions, open_cluster
from evals.lab.options import on_cluster
from evals.lab.programs import run, this_interlock
from evals.lab.scenarios import Condition, load_app
from evals.prove.alerting import asked, free_port, program, until
from evals.runner import Scored, scored
from interlock.core.formats.json_view import JsonView
from tests.fakes.identity_provider import running_provider

NAMESPACE = "history-proof"
MANAGER = "release-bot"
_PROGRAM = (
    'trap "exit 0" TERM; echo "starting $HOSTNAME";'
    ' [ "$POOL_SIZE" -gt 0 ] || { echo "FATAL POOL_SIZE must be positive on $HOSTNAME"; exit 1; };'
    " while true; do echo serving; sleep 5 & wait; done"
)


@click.command()
@scored({"": 1})
@on_cluster
def main(where: ClusterOptions) -> Iterator[Scored]:
    """Edit a ConfigMap, let a pod crash and be replaced, delete the events, restart Interlock, ask, and restore."""
    with (
        open_cluster(load_app("shop"), where) as cluster,
        _deploy_application(cluster),
        running_provider() as provider,
    ):
        url = f"http://localhost:{free_port()}"
        settings = _write_settings(cluster, url, provider.issuer)
        with _serve(cluster, settings, url):
            dead_pod = _break_application(cluster, settings)
        with _serve(cluster, settings, url):
            answer = _run_interlock(
                cluster, settings, "ask", "--full", f"why is api failing in namespace {NAMESPACE}?"
            )
            yield _score(
                "old value", "the answer has POOL_SIZE from 20 to 0", "from 20 to 0" in answer, answer
            )
            yield _score("manager", f"the answer names {MANAGER}", MANAGER in answer, answer)
            log = _call_tool(cluster, settings, "log_search", "workload=api", "text=FATAL")
            yield _score(
                "dead pod", "the search has its last line", f"must be positive on {dead_pod}" in log, log
            )
            events = _call_tool(cluster, settings, "kubernetes_events", f"name={dead_pod}")
            yield _score("events", "its deleted events are listed", "Started" in events, events)
            change = _restore_first_version(cluster, settings, url, provider)
            is_restored = change.get_text("state") == "SUCCEEDED" and bool(
                change.get_bool("outcome", "verified")
            )
            yield _score(
                "restore", "is approved by a second person and verified", is_restored, json.dumps(change.raw)
            )
            cluster.wait_for(NAMESPACE, Condition(kubectl="logs deployment/api", shows="serving"), 400)
            yield _score("recovery", "the application serves again", holds=True, output="")


def _score(name: str, expected: str, holds: bool, output: str) -> Scored:
    return Scored(name, expected, "right" if holds else "wrong", why=" ".join(output.split())[:600])


@contextmanager
def _deploy_application(cluster: Cluster) -> Iterator[None]:
    container = {
        "name": "app", "image": "registry.example.com/library/redis:7.0", "command": ["sh", "-c", _PROGRAM],
        "envFrom": [{"configMapRef": {"name": "settings"}}],
    }  # fmt: skip
    labels = {"app": "api"}
    template = {"metadata": {"labels": labels}, "spec": {"containers": [container]}}
    cluster.kubectl("create", "namespace", NAMESPACE)
    try:
        _apply_settings(cluster, "20")
        spec = {"selector": {"matchLabels": labels}, "template": template}
        _apply_object(
            cluster,
            {"apiVersion": "apps/v1", "kind": "Deployment", "metadata": {"name": "api"}, "spec": spec},
        )
        cluster.wait_for(NAMESPACE, Condition(kubectl="logs deployment/api", shows="serving"))
        yield
    finally:
        cluster.kubectl("delete", "namespace", NAMESPACE, "--wait=false")


def _apply_settings(cluster: Cluster, pool_size: str) -> None:
    data = {"POOL_SIZE": pool_size, "MODE": "fast"}
    _apply_object(
        cluster, {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": "settings"}, "data": data}
    )


def _apply_object(cluster: Cluster, manifest: dict[str, Any]) -> None:
    # A server-side apply leaves no copy of earlier values in the cluster.
    cluster.kubectl(
        "-n",
        NAMESPACE,
        "apply",
        "--server-side",
        f"--field-manager={MANAGER}",
        "-f-",
        stdin=json.dumps(manifest),
    )


def _break_application(cluster: Cluster, settings: Path) -> str:
    """Return the name of the pod that crashed and was replaced."""
    until(
        lambda: (
            "first recorded"
            in _call_tool(cluster, settings, "object_history", "kind=configmap", "name=settings")
        )
    )
    _apply_settings(cluster, "0")
    pod_names = []
    for _ in range(2):
        cluster.kubectl("-n", NAMESPACE, "delete", "pods", "--all")
        cluster.wait_for(NAMESPACE, Condition(kubectl="get pods", shows="CrashLoopBackOff"))
        pod_names.append(
            cluster.kubectl("-n", NAMESPACE, *shlex.split("get pods -o jsonpath={.items[0].metadata.name}"))
        )
    cluster.kubectl("-n", NAMESPACE, "delete", "events", "--all")
    return pod_names[0]


def _restore_first_version(cluster: Cluster, settings: Path, url: str, provider: Any) -> JsonView:  # noqa: ANN401
    def post_as(person: str, path: str, body: dict[str, Any] | None) -> JsonView:
        token = provider.token(
            sub=person, email=f"{person}@example.com", groups=["sre"], auth_time=int(time.time())
        )
        headers = {"authorization": f"Bearer {token}", "content-type": "application/json"}
        request = urllib.request.Request(
            f"{url}/api/v1/{path}", json.dumps(body).encode() if body else None, headers
        )
        with urllib.request.urlopen(request, timeout=120) as response:
            return JsonView(json.load(response))

    history = json.loads(
        _call_tool(cluster, settings, "object_history", "kind=configmap", "name=settings", "--json")
    )
    version = history["data"]["versions"][0]["previous_id"]
    args = {
        "cluster": "lab",
        "namespace": NAMESPACE,
        "kind": "ConfigMap",
        "name": "settings",
        "version": version,
    }
    proposal = post_as(
        "oncall", "changes", {"action": "restore-version", "args": args, "reason": "the edit broke api"}
    )
    path = f"changes/{proposal.get_text('id')}"
    post_as(
        "approver",
        f"{path}/decisions",
        {"digest": proposal.get_text("digest"), "verdict": "approve", "reason": "20 worked"},
    )
    until(lambda: post_as("oncall", path, None).get_text("state") not in ("APPROVED", "CLAIMED"))
    return post_as("oncall", path, None)


def _write_settings(cluster: Cluster, url: str, issuer: str) -> Path:
    credential = {
        "kubeconfig": str(cluster.kubeconfig),
        "context": cluster.kubectl("config", "current-context").strip(),
    }
    settings = {
        "clusters": {"default": "lab", "named": {"lab": credential}},
        "history": {"enabled": True, "namespaces": [NAMESPACE]},
        "serve": {"port": int(url.rpartition(":")[2]), "public_url": url},
        "identity": {"oidc": {"issuer": issuer, "audience": "interlock", "client_id": "interlock"}},
        "policy": {"access": {"approve": ["sre"]}},
        "approvals": {
            "enabled": True,
            "url": url,
            "clusters": {"lab": {"write": credential, "rights": "policy"}},
        },
    }
    path = cluster.scratch / "history.yaml"
    path.write_text(json.dumps(settings), encoding="utf-8")
    return path


@contextmanager
def _serve(cluster: Cluster, settings: Path, url: str) -> Iterator[None]:
    with program(
        [str(this_interlock()), "serve", f"--config={settings}"],
        cluster.scratch / "serve.log",
        cluster.environment(),
    ):
        until(lambda: asked(f"{url}/api/v1/openapi.json"))
        yield


def _call_tool(cluster: Cluster, settings: Path, tool: str, *arguments: str) -> str:
    return _run_interlock(cluster, settings, "tools", "call", tool, f"namespace={NAMESPACE}", *arguments)


def _run_interlock(cluster: Cluster, settings: Path, *arguments: str) -> str:
    command = [str(this_interlock()), *arguments, f"--config={settings}"]
    return run(command, environment=cluster.environment(), cwd=cluster.scratch, accept=(0, 1))
