"""Two revisions that name other ConfigMaps are compared by what these hold."""

from __future__ import annotations

from collections.abc import Callable

import pytest

from tests.fakes.replays import Json, Make, MakeCalls, Serve, Tree

type Tell = Callable[..., list[str]]
OWNER = [{"kind": "Deployment", "name": "api", "uid": "uid-Deployment-api", "controller": True}]


def revisions(make: Make, *configs: list[str]) -> list[Json]:
    """A ReplicaSet a list of ConfigMaps."""
    made = []
    for number, names in enumerate(configs, 1):
        container = {
            "name": "api",
            "image": "api:1",
            "envFrom": [{"configMapRef": {"name": n}} for n in names],
        }
        metadata = {
            "annotations": {"deployment.kubernetes.io/revision": str(number)},
            "ownerReferences": OWNER,
            "creationTimestamp": f"2026-03-0{number}T09:00:00Z",
        }
        template = {"spec": {"containers": [container]}}
        made.append(make("ReplicaSet", f"api-{number}", spec={"template": template}, metadata=metadata))
    return made


@pytest.fixture
def told(tree: Tree, served: Serve, calls: MakeCalls, make_object: Make) -> Tell:
    """The settings that changed, as the rollout history says them."""

    def tell(held: dict[str, Json], *configs: list[str]) -> list[str]:
        tree.objects("shop", "deployments.apps", make_object("Deployment", "api", spec={"replicas": 1}))
        tree.objects("shop", "replicasets.apps", *revisions(make_object, *configs))
        tree.objects("shop", "configmaps", *(make_object("ConfigMap", n, data=d) for n, d in held.items()))
        door = calls(cluster=served(tree.replay()))
        text = door.call_tool("rollout_history", {"name": "api", "namespace": "shop"}).text
        return [line.partition("): ")[2] for line in text.split("\n") if "): ConfigMap " in line]

    return tell


def test_settings_are_compared_over_a_hash_in_the_name(told: Tell) -> None:
    held = {
        "worker-settings-7h5k": {"POOL": "20", "TIER": "a"},
        "worker-settings-fd8b": {"POOL": "2", "TIER": "a"},
    }
    assert told(held, ["worker-settings-7h5k"], ["worker-settings-fd8b"]) == [
        "ConfigMap worker-settings POOL: 20 -> 2"
    ]


def test_a_word_at_the_end_of_a_name_is_no_hash(told: Tell) -> None:
    held = {"api-config": {"POOL": "20"}, "api-settings": {"POOL": "2"}}
    assert told(held, ["api-config"], ["api-settings"]) == []


def test_a_secret_in_a_config_map_is_not_told(told: Tell) -> None:
    old, new = (
        {"DB_PASSWORD": "correct-horse-1", "POOL": "2"},
        {"DB_PASSWORD": "battery-staple-2", "POOL": "3"},
    )
    said = "\n".join(told({"api-v1": old, "api-v2": new}, ["api-v1"], ["api-v2"]))
    assert "ConfigMap api POOL: 2 -> 3" in said and "horse" not in said and "staple" not in said


def test_a_config_map_that_is_gone_is_left_out(told: Tell) -> None:
    assert told({"api-v2": {"POOL": "2"}}, ["api-v1"], ["api-v2"]) == []
