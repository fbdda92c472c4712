"""Which digests a language model receives with a question."""

from __future__ import annotations

import json

import pytest
import yaml

from interlock.agent.investigation.telemetry import MAX_CHARACTERS
from interlock.core.errors import BadInput
from interlock.core.settings import Settings
from interlock.tools.sources.databases.settings import DatabasesSettings
from tests.fakes.small_cluster import SmallCluster


def build_broker(name, service, depth):
    queues = [
        {"name": f"{name}-{number}", "ready": depth, "unacknowledged": 0, "consumer_count": 0}
        for number in range(8)
    ]
    snapshot = {"product": "RabbitMQ", "queues": queues, "alarms": [], "connections": []}
    return {"name": name, "kind": "rabbitmq", "services": [service], "snapshot": snapshot}


def test_a_dependency_comes_first_and_other_servers_show_only_anomalies(open_product, tmp_path):
    cluster = SmallCluster().workload(
        "checkout", "shop", container={"env": [{"name": "BROKER", "value": "mine.data"}]}
    )
    folder = cluster.service("mine", "data", {"app": "mine"}).write(tmp_path / "replay")
    servers = [build_broker(f"quiet{number}", f"other/quiet{number}", 0) for number in range(15)]
    servers = [build_broker("busy", "other/busy", 7), *servers, build_broker("mine", "data/mine", 900)]
    (folder / "queues.json").write_text(json.dumps({"servers": servers}))
    (folder / "replay.yaml").write_text((folder / "replay.yaml").read_text() + "queues: queues.json\n")
    product = open_product(replay=folder)

    product.ask_question("orders of checkout arrive late")
    section = product.received.partition("queues and metrics, read just now:\n")[2].partition("\n\n")[0]
    assert section.startswith(
        "mine (RabbitMQ, behind Service data/mine):\n- in mine, queue mine-0 has 900 ready"
    )
    assert "not known to be a dependency; 7 more lines in E" in section and section.count("- in busy") == 2
    assert section.endswith("not read, until a call names them as source: quiet14")
    assert "in quiet" not in section and len(section) < MAX_CHARACTERS


def test_a_host_inside_the_cluster_names_its_service_and_is_verified():
    entry = {"kind": "redis", "host": "redis-0.redis.data.svc.cluster.local"}
    cache = (
        Settings({"databases": {"sources": {"cache": entry}}}).get_section(DatabasesSettings).sources["cache"]
    )
    assert (cache.resolve_services([cache.host]), cache.tls_mode) == (("data/redis",), "verify")
    assert type(cache).model_validate({**entry, **yaml.safe_load("tls: off")}).tls_mode == "off"


@pytest.mark.parametrize(
    "changes",
    [{"host": "db:5432"}, {"host": "/tmp"}, {"upstream": "gone"}, {"user": ""}, {"services": ["db"]}],
)
def test_a_wrong_entry_is_refused(changes):
    entry = {"kind": "postgres", "host": "db", "user": "interlock", **changes}
    with pytest.raises(BadInput):
        Settings({"databases": {"sources": {"orders": entry}}}).get_section(DatabasesSettings)
