"""Two clusters differ only in a pod's password, so every way into their log stores gives the same result."""

import json
import random
import re
import string
from contextlib import ExitStack

import pytest

from interlock.agent.runtime import open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from tests.fakes.small_cluster import SmallCluster, crashing, pod_name
from tests.support.database.migrated import migrated

pytestmark = pytest.mark.system
GENERATOR = random.Random(0)
PASSWORDS = [start + "".join(GENERATOR.sample(string.ascii_letters, 10)) for start in ("Xk3v", "Rt8w")]
SHOP = {"namespace": "shop"}
RECENT = "ts > now() - INTERVAL 1 HOUR"
READS = [
    ("log_search", SHOP),
    ("log_search", {}),
    ("log_search", {"text": "rejected"}),
    ("log_search", {"level": "error", **SHOP}),
    ("diagnose", SHOP),
    ("sql_query", {"query": f"SELECT message FROM logs WHERE {RECENT}"}),
]
GUESSES = [
    ("log_search", {"text": "Xk3v"}),
    ("log_search", {"text": PASSWORDS[0], **SHOP}),
    ("log_search", {"regex": "with X[a-m]"}),
    ("sql_query", {"query": f"SELECT count(*) FROM logs WHERE {RECENT} AND message LIKE '%Xk3v%'"}),
    ("sql_query", {"query": f"SELECT count(*) FROM logs WHERE {RECENT} AND ascii(split_part(message, 'with ', 2)) = 88"}),
]  # fmt: skip


def record_shop(folder, password):
    cluster = SmallCluster().node("node-a")
    cluster.add("Namespace", "namespaces", "shop", "", {"status": {"phase": "Active"}})
    variables = [{"name": "DB_PASSWORD", "value": password}, {"name": "DB_SECRET", "value": "orders-db"}]
    cluster.workload("web", "shop", 1, container={"env": variables}, **crashing("Error"))
    cluster.workload("orders-db", "shop", 1)
    tags = ("kube_namespace:shop", f"pod_name:{pod_name('web')}")
    for number in range(600):  # more than one batch, each secret at another distance from a cut
        line = f"ERROR orders-db rejected the login {'x' * (number % 300)} with {password} again"
        cluster.store(
            3,
            line if number % 7 == 0 else "INFO idle",
            "web",
            "node-a",
            "info" if number % 7 else "error",
            *tags,
        )
    cluster.write(folder)
    return folder


@pytest.fixture(scope="module")
def runtimes(tmp_path_factory):
    with ExitStack() as stack:
        folders = [tmp_path_factory.mktemp("world") for _ in PASSWORDS]
        yield [
            stack.enter_context(
                open_runtime(
                    Settings({"knowledge": {"embedder": {"provider": "none"}}}),
                    principal=Principal("local:ana"),
                    replay=record_shop(folder / "recording", password),
                    state_dir=migrated(folder / "state"),
                    cache_dir=folder / "cache",
                    environment={},
                )
            )
            for folder, password in zip(folders, PASSWORDS, strict=True)
        ]


@pytest.mark.parametrize(("tool", "arguments"), [*READS, *GUESSES])
def test_no_result_depends_on_a_pods_password(runtimes, tool, arguments):
    results = [runtime.call_tool(tool, arguments) for runtime in runtimes]
    first, second = (
        re.sub(r"#\d+|world\d+|ev_\w+", "", result.text + json.dumps(result.data)) for result in results
    )
    assert first == second
    assert (tool, arguments) in GUESSES or "orders-db rejected" in first
