"""What a manifest does to the lists and selectors of a live object."""

from random import Random

import pytest

from interlock.approvals.clusters.field_merge import merge_fields
from interlock.approvals.sequences.manifest_merge import mark_whole_values


def name_entries(*names, **fields):
    return [{"name": name, **fields} for name in names]


def apply_manifest(live, manifest):
    return merge_fields(live, mark_whole_values(manifest, live))


@pytest.mark.parametrize(
    ("key", "live_value", "value"),
    [
        ("subjects", name_entries("ana", "ben"), name_entries("ana")),
        ("subjects", name_entries("default"), [{"name": "default"}, {"name": "default", "namespace": "b"}]),
        ("http", name_entries("stable", "canary"), name_entries("canary")),
        ("ports", [{"port": 6379}], [{"port": 6380}]),
        ("podSelector", {"matchLabels": {"app": "old"}}, {}),
        ("selector", {"app": "web", "version": "blue"}, {"app": "web"}),
        ("initContainers", name_entries("migrate"), name_entries("wait", "migrate", image="a")),
        ("env", name_entries("A", "B", value="1"), name_entries("B", "A", value="1")),
    ],
)
def test_the_object_gets_exactly_what_the_manifest_says(key, live_value, value):
    assert apply_manifest({"spec": {key: live_value}}, {"spec": {key: value}}) == {"spec": {key: value}}


def test_omitted_containers_variables_and_fields_stay():
    app = {"name": "app", "image": "a", "env": name_entries("A", value="1"), "ports": [{"containerPort": 80}]}
    manifest = {"name": "app", "env": name_entries("B", value="2"), "ports": [{"containerPort": 81}]}
    merged = apply_manifest({"containers": [app, {"name": "proxy"}]}, {"containers": [manifest]})
    expected_app = app | {"env": [*app["env"], *manifest["env"]], "ports": manifest["ports"]}
    assert merged == {"containers": [expected_app, {"name": "proxy"}]}


@pytest.mark.parametrize("seed", range(30))
def test_any_order_of_entries_is_kept_and_loses_no_field(seed):
    random = Random(seed)
    live_names, names = (random.sample("ABCDEF", random.randint(1, 5)) for _ in range(2))
    live = {"volumes": name_entries(*live_names, size=1)}
    manifest = {"volumes": name_entries(*names, mode=2)}
    merged = apply_manifest(live, manifest)
    merged_names = [entry["name"] for entry in merged["volumes"]]
    assert [name for name in merged_names if name in names] == names
    omitted_names = [name for name in live_names if name not in names]
    assert [name for name in merged_names if name not in names] == omitted_names
    assert all(("size" in entry) == (entry["name"] in live_names) for entry in merged["volumes"])
    assert merge_fields(merged, mark_whole_values(manifest, live)) == merged


def test_a_moved_entry_stays_behind_those_that_it_followed():
    live = {"env": name_entries("A", "HOST", "URL")}
    assert apply_manifest(live, {"env": name_entries("URL", "A")}) == {
        "env": name_entries("HOST", "URL", "A")
    }


@pytest.mark.parametrize("seed", range(40))
def test_every_reference_that_expanded_or_is_new_follows_its_variable(seed):
    random = Random(seed)
    referring = {"name": "URL", "value": "pg://$(HOST)/shop"}
    live = name_entries(*random.sample(["HOST", "A", "B"], 3))
    requested = name_entries(*random.sample(["A", "B", "C"], 2))
    if seed % 2:
        live.insert(random.randint(live.index({"name": "HOST"}) + 1, 3), referring)
    requested.insert(random.randint(0, 2), {"name": "HOST", "value": "db2"} if seed % 2 else referring)
    merged = apply_manifest({"env": live}, {"env": requested})
    names = [entry["name"] for entry in merged["env"]]
    assert names.index("HOST") < names.index("URL")
    assert apply_manifest(merged, {"env": requested}) == merged


@pytest.mark.parametrize(
    ("value", "names"), [("pg://$(HOST)", ["HOST", "URL"]), ("$$(HOST)", ["URL", "HOST"])]
)
def test_a_single_variable_follows_what_it_now_refers_to(value, names):
    merged = apply_manifest({"env": name_entries("URL", "HOST")}, {"env": name_entries("URL", value=value)})
    assert [entry["name"] for entry in merged["env"]] == names


def test_the_order_holds_beside_a_removed_container():
    live = {"containers": [{"name": "app", "env": name_entries("A")}, {"name": "old"}]}
    app = {"name": "app", "env": name_entries("H", "A")}
    assert apply_manifest(live, {"containers": [app, {"name": "old", "$patch": "delete"}]}) == {
        "containers": [app]
    }
