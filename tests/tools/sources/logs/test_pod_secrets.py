"""The secrets of a pod's own specification are hidden in its logs, before any filter."""

from __future__ import annotations

from contextlib import closing
from datetime import timedelta

import pytest

from interlock.agent.runtime import open_runtime
from interlock.core.clock import SystemClock
from interlock.core.clusters.connect import build_cluster_reader_from_url
from interlock.core.identity import Principal
from interlock.core.redaction import Redactor
from interlock.core.settings import Settings
from interlock.replay.manifest import Replay
from interlock.replay.recording.recorder import record_cluster
from interlock.replay.server import create_replay_server
from tests.fakes.replays import NOW, Tree
from tests.support.database.migrated import migrated

SECRETS = ("Zk3vTq9xWm2r", "Hq8wLx2vNp5t", "plum@Orbit9", "Vb7nRc4kYs1d")
LOGGED_SECRET = "Rb8wTn4JcD65"
CONTAINER = {
    "name": "app",
    "args": ["--api-token", SECRETS[1], f"--password={SECRETS[3]}"],
    "env": [
        {"name": "DB_PASSWORD", "value": SECRETS[0]},
        {"name": "DB_URL", "value": "postgres://app:plum%40Orbit9@orders-db:5432/shop"},
        {"name": "PGPASSWORD", "value": "postgres"},
    ],
}


@pytest.fixture(scope="module")
def folder(tmp_path_factory):
    folder = tmp_path_factory.mktemp("pod-secrets")
    time = f"{NOW - timedelta(minutes=5):%Y-%m-%dT%H:%M:%SZ}"
    status = {"name": "app", "ready": False, "state": {"running": {"startedAt": time}}}
    message = f"postgres on orders-db rejected {' and '.join(SECRETS)}"
    status["lastState"] = {"terminated": {"exitCode": 1, "finishedAt": time, "message": message}}
    pod = {
        "apiVersion": "v1",
        "kind": "Pod",
        "metadata": {"name": "api", "namespace": "shop", "creationTimestamp": time},
        "spec": {"containers": [CONTAINER]},
        "status": {"phase": "Running", "containerStatuses": [status]},
    }
    tree = Tree(folder / "recording")
    tree.objects("", "namespaces", {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "shop"}})
    tree.objects("shop", "pods", pod)
    event = {"apiVersion": "v1", "kind": "Event", "metadata": {**pod["metadata"], "name": "api.1"}}
    event |= {"type": "Warning", "reason": "Unhealthy", "message": message, "lastTimestamp": time}
    tree.objects(
        "shop", "events", event | {"involvedObject": {"kind": "Pod", "name": "api", "namespace": "shop"}}
    )
    log = "".join(f"{time} ERROR postgres on orders-db rejected app/{secret}\n" for secret in SECRETS)
    rows = [
        f"INFO login password={LOGGED_SECRET}",
        *["INFO idle"] * 25,
        f"WARN redialing {LOGGED_SECRET} now",
    ]
    log += "".join(f"{time} {row}\n" for row in rows)
    tree.log("shop", "api", "app.log", log.encode()).replay()
    return folder


@pytest.fixture(scope="module")
def runtime(folder):
    with open_runtime(
        Settings({"knowledge": {"embedder": {"provider": "none"}}}),
        principal=Principal("local:ana"),
        replay=folder / "recording",
        state_dir=migrated(folder / "state"),
        cache_dir=folder / "cache",
        environment={},
    ) as runtime:
        yield runtime


@pytest.mark.parametrize(
    ("tool", "arguments"),
    [
        ("pod_logs", {"namespace": "shop", "pod": "api"}),
        ("log_search", {"namespace": "shop"}),
        ("kubernetes_get", {"namespace": "shop", "kind": "pod", "name": "api"}),
        ("kubernetes_events", {"namespace": "shop"}),
        ("diagnose", {"namespace": "shop"}),
        pytest.param(
            "sql_query", {"query": "SELECT message FROM logs WHERE pod = 'api'"}, marks=pytest.mark.system
        ),
    ],
)
def test_a_tool_shows_the_line_without_the_secret(runtime, tool, arguments):
    evidence = runtime.call_tool(tool, arguments)
    assert "postgres on orders-db rejected" in evidence.text
    assert not [secret for secret in SECRETS if secret in f"{evidence.text} {evidence.data}"]


@pytest.mark.parametrize("secret", SECRETS)
def test_a_right_guess_finds_nothing(runtime, secret):
    assert runtime.call_tool("log_search", {"namespace": "shop", "text": secret[:4]}).data["total"] == 0


def test_a_search_by_level_hides_the_secrets_of_other_levels(runtime):
    evidence = runtime.call_tool("log_search", {"namespace": "shop", "level": "warn"})
    assert "redialing <secret:" in evidence.text
    assert LOGGED_SECRET not in str(evidence.data)


def test_a_recording_has_the_log_without_the_secrets(folder, tmp_path):
    with (
        create_replay_server(Replay.load(folder / "recording")) as server,
        closing(build_cluster_reader_from_url("shop", server.url)) as reader,
    ):
        record_cluster(
            reader,
            tmp_path / "copy",
            namespaces=("shop",),
            redactor=Redactor(),
            clock=SystemClock(),
            progress=print,
        )
    (log_file,) = tmp_path.rglob("app.log")
    assert log_file.read_text().count("app/<secret:") == len(SECRETS)
    for name in ("pods.json", "events.json"):
        (file,) = tmp_path.rglob(name)
        assert not [secret for secret in SECRETS if secret in file.read_text()]
