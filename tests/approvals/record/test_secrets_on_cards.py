"""A card shows every place that changes, and no value that its place shows to be a secret."""

from __future__ import annotations

from typing import Any

import pytest

from interlock.approvals.record.masked_diff import mask_secrets_in_diff
from interlock.core.clusters.object_diff import diff_objects
from interlock.core.redaction import Redactor
from tests.support.gate.world import World

OLD, NEW = "Zq8vLm2pRt7w", "Hb4nXc9kWs3e"
PLACES = {
    "variable": lambda value: {"env": [{"name": "DB_PASSWORD", "value": value}]},
    "variable, twice": lambda value: {"env": [{"name": "DB_PASSWORD", "value": value}] * 2},
    "flag": lambda value: {"args": ["--password", value]},
    "flag in the command": lambda value: {"command": ["serve", "--token"], "args": [value]},
}


@pytest.mark.parametrize("place", PLACES)
def test_a_rollback_of_a_password_shows_its_place_and_neither_value(place: str, world: World) -> None:
    web = world.board.objects["deployments.apps", "shop", "web"]
    for number, value in enumerate((OLD, NEW), start=1):
        container = {"name": "app", "image": f"app:{number}", **PLACES[place](value)}
        template = web["spec"]["template"] = {**web["spec"]["template"], "spec": {"containers": [container]}}
        metadata = {
            "labels": {"app": "web"},
            "ownerReferences": [{"uid": web["metadata"]["uid"]}],
            "annotations": {"deployment.kubernetes.io/revision": str(number)},
        }
        revision: dict[str, Any] = {
            "kind": "ReplicaSet",
            "metadata": metadata,
            "spec": {"template": template},
        }
        world.board.put("replicasets.apps", "shop", f"web-{number}", **revision)
    args = {"cluster": "prod", "namespace": "shop", "kind": "Deployment", "name": "web", "revision": 1}
    change = world.change_client.request_change(
        world.who("ana"), "rollout-undo", args, reason="it cannot log in"
    )
    world.say("ben", change)
    world.executor.execute_change(change.id)
    ended = world.change_client.get_redacted_change(change.id)
    assert ended.card
    assert any('image: "app:2" -> "app:1"' in line for line in ended.card.diff)
    assert any(line.count("<secret:") == 2 for line in ended.card.diff)
    everything = str((ended.to_json(), [record.body for record in world.audit.since()]))
    assert OLD not in everything and NEW not in everything
    assert OLD in str(world.board.objects["deployments.apps", "shop", "web"]), ended.note


def test_a_change_between_secrets_that_get_one_marker_stays_on_the_card() -> None:
    diff = diff_objects(*(PLACES["variable"](value) for value in (OLD, f"{OLD}\u200b")))
    (change,) = mask_secrets_in_diff(diff, Redactor()).changes
    assert change.dotted_path == "env[DB_PASSWORD].value" and OLD not in f"{change.before}{change.after}"
