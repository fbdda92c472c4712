"""The tables of Interlock's own records tell nothing of a secret, even of one that was stored unredacted."""

import random

import pytest

from interlock.agent.answers.answer import build_plain_answer
from interlock.agent.answers.turns import Turn
from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import parse_alert_document
from interlock.core.identity import Principal
from interlock.core.store import tables
from tests.fakes.changing import ANA, bundle
from tests.system.two_worlds.comparison import WorldPair
from tests.system.two_worlds.conftest import build_stages
from tests.system.two_worlds.invented_secrets import draw_planted_guesses
from tests.system.two_worlds.planted_cluster import plant_clusters, plant_history
from tests.system.two_worlds.planted_services import plant_registry
from tests.system.two_worlds.world import open_world

pytestmark = pytest.mark.system
TEXT_BY_TABLE = {
    "versions('configmap')": "concat(doc, diff)",
    "threads": "concat(question, brief, answer)",
    "incidents": "title",
    "changes": "regexp_replace(details, 'chg-\\w+|\\d\\d:\\d\\d', '', 'g')",
    "usage": "model",
}


def enable_changes(stage):
    approvals = {"enabled": True, "url": "https://approvals.example.com"}
    return {
        "identity": {"people": {ANA: ["ana@example.com"]}},
        "approvals": approvals,
        "policy": {"bundle": str(bundle(stage.folder / "policy"))},
    }


def plant_records(world):
    runtime = world.client._runtime
    secrets = world.stage.secrets
    text = f"declined card {secrets.card} with password={secrets.password} at {secrets.database_url}"
    usage = build_plain_answer().usage.model_dump() | {"model_calls": 1}
    answer = {"brief": text, "answer": text, "mode": text, "usage": usage}
    runtime.conversations.add_turn(Turn("cv_1", text, answer), runtime.principal)
    alert = parse_alert_document({"labels": {"alertname": "Declined", "namespace": "shop"}})
    IncidentClient(runtime).store_own_alert(alert, "prod", runtime.principal)
    args = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web", "replicas": 2}
    runtime.approvals.change_client.request_change(Principal(ANA), "scale", args, reason=text)
    with runtime.store.write() as connection:
        connection.execute(tables.incident.update().values(title=text))
        connection.execute(tables.change.update().values(note=text))


def test_no_table_of_records_depends_on_a_secret(tmp_path_factory, cleanup):
    stages = build_stages(tmp_path_factory, cleanup, ["shop", "shop"])
    worlds = [
        open_world(stage, [plant_registry, plant_clusters, plant_history, enable_changes]) for stage in stages
    ]
    for world in worlds:
        plant_records(world)
    guesses = list(draw_planted_guesses(random.Random(1)))
    parts = [part for guess in guesses for part in (guess.prefix, guess.infix, guess.whole)]
    hits = " + ".join(f"contains(text, reverse('{part[::-1]}'))::INT" for part in parts)
    texts = " UNION ALL ".join(
        f"SELECT {number} AS source, {text} AS text FROM {table}"
        for number, (table, text) in enumerate(TEXT_BY_TABLE.items())
    )
    columns = f"source, bool_or(text LIKE '%<card%'), sum({hits}), sum(length(text))"
    arguments = {"query": f"SELECT {columns} FROM ({texts}) GROUP BY 1 ORDER BY 1"}
    pair = WorldPair(*worlds)
    results = pair.call_tool("sql_query", arguments)
    assert all(f"{number} | true" in results[0] for number in range(len(TEXT_BY_TABLE))), results[0]
    assert not pair.describe_leak(arguments, results)
