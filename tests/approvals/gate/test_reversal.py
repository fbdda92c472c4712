"""The fields that a write changed are found again after other edits, and the patch restores only them."""

from dataclasses import FrozenInstanceError

import pytest

from interlock.approvals.contract.writes import Patch
from interlock.approvals.gate.returned_fields import list_returned_fields
from interlock.approvals.gate.reversal import Reversal, build_reversal, build_reverse_patch

A, B, C, D = ({"name": name} for name in "abcd")
MERGE_KEYS = [
    *((name, "name") for name in ("containers", "initContainers", "env", "volumes", "imagePullSecrets")),
    ("volumeMounts", "mountPath"),
    ("volumeDevices", "devicePath"),
    ("ports", "containerPort"),
    ("ports", "port"),
    ("hostAliases", "ip"),
]
OPEN_MAPPINGS = ["labels", "annotations", "data", "limits", "requests", "nodeSelector"]


def list_paths(earlier, written):
    return [field.dotted_path for field in list_returned_fields(earlier, written)]


def restore_fields(earlier, written, edited):
    for field in list_returned_fields(earlier, written):
        edited = field.restore_value(edited)
    return edited


@pytest.mark.parametrize(("name", "key"), MERGE_KEYS)
def test_an_entry_is_found_by_its_merge_key(name, key):
    assert list_paths({name: [{key: 1}]}, {name: [{key: 1}, {key: 2}]}) == [f"{name}[2]"]
    assert restore_fields({}, {name: [{key: 2}]}, {name: [{key: 2}]}) == {}


@pytest.mark.parametrize("name", OPEN_MAPPINGS)
def test_each_key_of_an_open_mapping_is_a_field(name):
    assert list_paths({}, {name: {"a": 1}}) == list_paths({name: {"a": 1}}, {}) == [f"{name}.a"]
    assert list_paths({name: "text"}, {name: {"a": 1}}) == [name]
    assert restore_fields({}, {name: {"a": 1}}, {name: {"a": 1}}) == {}
    assert restore_fields({}, {name: {"a": 1}}, {name: {"a": 1, "b": 2}}) == {name: {"b": 2}}
    assert restore_fields({name: {"a": 1}}, {}, {}) == {name: {"a": 1}}


@pytest.mark.parametrize(
    ("earlier", "written"),
    [
        ([A, B], [B, A]),
        ([A], [A, A]),
        ([A, A], [A]),
        ([A], [A, "text"]),
        ([A], [A, {"name": 0.5}]),
        ([A], "text"),
    ],
)
def test_a_list_that_its_keys_do_not_describe_is_one_field(earlier, written):
    assert list_paths({"env": earlier}, {"env": written}) == ["env"]


def test_any_other_mapping_or_list_comes_and_goes_whole():
    assert list_paths({"same": 1}, {"same": 1, "probe": {"a": 1}, "args": [A]}) == ["args", "probe"]
    assert restore_fields({"probe": {}}, {"probe": {"a": 1}}, {"probe": {"a": 1}}) == {"probe": {}}
    assert restore_fields({"env": []}, {"env": "text"}, {"env": "text"}) == {"env": []}


@pytest.mark.parametrize(
    ("earlier", "written", "edited", "restored"),
    [
        ([A, B, C], [A, C], [D, A, C], [D, A, B, C]),
        ([A, B], [B], [D, B], [A, D, B]),
        ([A, B], [A], [C, D], [C, D, B]),
        ([A, B], [A], [A, D, A], [A, B, D, A]),
        ([A], [A, B], [B, "text", A], ["text", A]),
        ([A | {"value": 1}], [A | {"value": 2}], [D, A | {"value": 2}, C], [D, A | {"value": 1}, C]),
    ],
)
def test_an_entry_goes_back_to_its_place(earlier, written, edited, restored):
    assert restore_fields({"env": earlier}, {"env": written}, {"env": edited}) == {"env": restored}


def test_a_removed_list_comes_back():
    [field] = list_returned_fields({"env": [A]}, {})
    assert field.holds_written_value({}) and field.restore_value({}) == {"env": [A]}
    with pytest.raises(FrozenInstanceError):
        field.earlier = None


@pytest.mark.parametrize(
    ("entries", "is_written", "is_earlier"),
    [
        ([B, A | {"value": 2}], True, False),
        ([A, B], False, True),
        ([A | {"value": 3}], False, False),
        ([B], False, False),
        ([A, A], False, False),
    ],
)
def test_a_field_of_a_missing_or_doubled_entry_holds_neither_value(entries, is_written, is_earlier):
    [field] = list_returned_fields({"env": [A]}, {"env": [A | {"value": 2}]})
    document = {"env": entries}
    assert (field.holds_written_value(document), field.holds_earlier_value(document)) == (
        is_written,
        is_earlier,
    )


def test_a_field_below_a_missing_mapping_is_absent():
    [field] = list_returned_fields({"spec": {}}, {"spec": {"size": 1}})
    assert field.holds_earlier_value({}) and field.holds_earlier_value({"spec": "text"})


def reverse_spec(earlier, written, patch_type="merge"):
    earlier, written = ({"metadata": {}, "spec": spec} for spec in (earlier, written))
    patch = build_reverse_patch(Patch("k", "n", "a", {}, patch_type), earlier, written)
    return patch.type, patch.body


def build_operation(name, path, *value):
    return {"op": name, "path": f"/spec/{path}", **({"value": value[0]} if value else {})}


@pytest.mark.parametrize(
    ("earlier", "written", "fields"),
    [
        (
            {"a": {"b": 1, "c": 1}, "d": 1},
            {"a": {"b": 2, "c": 1}, "e": 1},
            {"a": {"b": 1}, "d": 1, "e": None},
        ),
        ({}, {"labels": {"a": 1}, "probe": {"a": 1}}, {"labels": {"a": None}, "probe": None}),
        ({"labels": {"a": 1}}, {"labels": {"a": 2}}, {"labels": {"a": 1}}),
        ({}, {"labels": "text"}, {"labels": None}),
        ({"a": {"b": 1}, "c": [A]}, {"a": 1, "c": 1}, {"a": {"b": 1}, "c": [A]}),
        ({"a": 1, "c": 1}, {"a": {"b": 1}, "c": [A]}, {"a": 1, "c": 1}),
        ({"env": [A, B]}, {"env": [B, A]}, {"env": [A, B]}),
        ({"args": ["-a"], "env": [A]}, {"args": ["-b"], "env": [B]}, {"args": ["-a"], "env": [A]}),
    ],
)
def test_a_merge_patch_restores_what_needs_no_position(earlier, written, fields):
    assert reverse_spec(earlier, written, "json") == ("merge", {"spec": fields})


def test_a_json_patch_restores_the_entries_of_a_list():
    earlier, written = {"env": [A, B | {"value": 1}], "size": 1}, {"env": [C, B | {"value": 2}, D], "size": 2}
    assert reverse_spec(earlier, written) == (
        "json",
        [
            build_operation("remove", "env/2"),
            build_operation("replace", "env/1/value", 1),
            build_operation("remove", "env/0"),
            build_operation("add", "env/0", A),
            build_operation("replace", "size", 1),
        ],
    )


def test_an_edit_goes_back_as_an_edit():
    operations = [build_operation("replace", "args", ["-a"]), build_operation("add", "size", 1)]
    assert reverse_spec({"args": ["-a"], "size": 1}, {"args": ["-b"]}, "edit") == ("edit", operations)


def test_the_stamp_has_made_room_for_an_earlier_annotation():
    patch = build_reverse_patch(
        Patch("k", "n", "a", {}, "edit"), {"metadata": {"annotations": {"a": "1"}}}, {}
    )
    assert patch.body == [{"op": "add", "path": "/metadata/annotations/a", "value": "1"}]


def build_document(size, count):
    return {"metadata": {}, "spec": {"size": size, "count": count}}


@pytest.mark.parametrize(
    ("values", "is_applicable", "is_in_effect", "overwritten_paths"),
    [
        ((2, 2), True, False, []),
        ((1, 2), True, False, []),
        ((1, 1), False, True, []),
        ((7, 2), False, False, ["spec.size"]),
    ],
)
def test_a_reversal_applies_until_a_field_holds_a_third_value(
    values, is_applicable, is_in_effect, overwritten_paths
):
    write = Patch("k", "n", "a", {})
    reversal = build_reversal(3, write, uid="u", earlier=build_document(1, 1), written=build_document(2, 2))
    assert (reversal.number, reversal.uid, reversal.paths) == (3, "u", ("spec.count", "spec.size"))
    assert reversal.write.body == {"spec": {"size": 1, "count": 1}}
    document = build_document(*values)
    assert (reversal.is_applicable_to(document), reversal.is_in_effect_on(document)) == (
        is_applicable,
        is_in_effect,
    )
    assert reversal.list_overwritten_paths(document) == overwritten_paths
    assert reversal.build_write(build_document(1, 2)).body == {"spec": {"count": 1}}


def test_a_field_that_is_back_is_left_alone_and_a_restart_always_applies():
    write = Patch("k", "n", "a", {})
    reversal = build_reversal(
        1, write, uid="u", earlier={"spec": {"a": {}, "b": 1}}, written={"spec": {"a": {"c": 1}}}
    )
    assert reversal.build_write({"metadata": {}, "spec": {}}).body == {"spec": {"b": 1}}
    restart = Reversal(1, write, "u", ())
    assert restart.is_applicable_to({}) and not reversal.is_restart
    with pytest.raises(FrozenInstanceError):
        restart.uid = "other"


def test_a_list_or_mapping_that_replaced_something_else_goes_back_whole():
    assert reverse_spec({"env": ["text"]}, {"env": [A]}) == ("merge", {"spec": {"env": ["text"]}})
    [field] = list_returned_fields({"data": ""}, {"data": {"a": 1}})
    assert (field.dotted_path, field.earlier) == ("data", "")
    assert list_paths({}, {"env": [A]}) == ["env[a]"]


def test_a_reordered_list_is_not_tried_by_another_key():
    first, second = {"containerPort": 1, "port": 7}, {"containerPort": 2, "port": 8}
    swapped_ports = [second | {"port": 7}, first | {"port": 8}]
    assert list_paths({"ports": [first, second]}, {"ports": swapped_ports}) == ["ports"]
