"""Properties: one form for one meaning, differences that do not depend on order, arguments that mean what they say."""

from __future__ import annotations

import json
from dataclasses import replace
from decimal import Decimal
from typing import Any

import pytest
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.approvals.clusters.patches import (
    apply_json_patch,
    apply_merge_patch,
    build_json_patch_operation,
    list_merge_patch_paths,
    split_json_pointer,
)
from interlock.approvals.contract.model import Preconditions
from interlock.approvals.registry import find_action, load_all_actions
from interlock.core.clusters.object_diff import (
    PROPOSAL_ANNOTATION,
    build_deletion_diff,
    diff_objects,
    normalize_object,
)
from interlock.core.clusters.quantities import is_same_quantity, require_nonnegative_quantity
from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import compute_json_digest, encode_canonical_json

QUIET = settings(deadline=None, max_examples=60)
scalars = st.booleans() | st.integers(-(2**53) + 1, 2**53 - 1) | st.text(max_size=8)
values = st.recursive(
    scalars,
    lambda inner: st.lists(inner, max_size=4) | st.dictionaries(st.text(max_size=6), inner, max_size=4),
    max_leaves=12,
)
named = st.dictionaries(st.sampled_from("abcd"), scalars, max_size=3)
items = st.lists(st.tuples(st.sampled_from("xyz"), named), max_size=4).map(
    lambda pairs: [{**held, "name": name} for name, held in pairs]
)
objects = st.fixed_dictionaries(
    {},
    optional={
        "kind": st.sampled_from(["Deployment", "Job"]),
        "metadata": st.fixed_dictionaries(
            {},
            optional={
                "name": st.text(max_size=4),
                "resourceVersion": st.text(max_size=4),
                "managedFields": values,
                "generation": st.integers(0, 9),
                "annotations": st.dictionaries(
                    st.sampled_from([PROPOSAL_ANNOTATION, "a", "b"]), st.text(max_size=3)
                ),
                "labels": st.dictionaries(st.sampled_from(["controller-uid", "app"]), st.text(max_size=3)),
            },
        ),
        "spec": st.dictionaries(st.sampled_from("pqr"), values | items, max_size=3),
        "status": values,
    },
)


def shuffled(value: Any) -> Any:
    """The same with its keys the other way round."""
    if isinstance(value, dict):
        return {key: shuffled(value[key]) for key in reversed(list(value))}
    return [shuffled(each) for each in value] if isinstance(value, list) else value


@pytest.mark.system
@QUIET
@given(objects)
def test_normalising_twice_changes_nothing(held: Any) -> None:
    once = normalize_object(held)
    assert normalize_object(once) == once
    assert "status" not in once
    assert not set(once.get("metadata", {})) & {"resourceVersion", "managedFields", "generation"}


@QUIET
@given(objects, objects)
def test_a_difference_does_not_depend_on_the_order_of_keys(before: Any, after: Any) -> None:
    assert diff_objects(before, after) == diff_objects(shuffled(before), shuffled(after))
    assert diff_objects(before, after).digest == diff_objects(shuffled(before), shuffled(after)).digest


@QUIET
@given(objects, objects)
def test_there_is_a_difference_exactly_where_the_normal_forms_differ(before: Any, after: Any) -> None:
    assert bool(diff_objects(before, after)) is (
        encode_canonical_json(normalize_object(before)) != encode_canonical_json(normalize_object(after))
    )
    assert not diff_objects(before, before)


def test_null_is_not_there() -> None:
    # Servers write `creationTimestamp: null` in the templates of one kind and not of another.
    assert not diff_objects({"spec": {"metadata": {"creationTimestamp": None}}}, {"spec": {}})
    assert diff_objects({"spec": {"emptyDir": {}}}, {"spec": {}})


@QUIET
@given(objects, objects, values, values)
def test_status_bookkeeping_and_our_stamp_are_in_no_difference(
    before: Any, after: Any, one: Any, two: Any
) -> None:
    def dressed(held: Any, extra: Any) -> Any:
        notes = {**held.get("metadata", {}).get("annotations", {}), PROPOSAL_ANNOTATION: json.dumps(extra)}
        metadata = {
            **held.get("metadata", {}),
            "resourceVersion": str(extra),
            "uid": "u",
            "annotations": notes,
        }
        return {**held, "status": extra, "metadata": metadata}

    plain = diff_objects({"metadata": {}, **before}, {"metadata": {}, **after})
    assert diff_objects(dressed(before, one), dressed(after, two)).digest == plain.digest


@QUIET
@given(objects, objects)
def test_the_way_back_is_the_same_difference_the_other_way(before: Any, after: Any) -> None:
    there, back = diff_objects(before, after), diff_objects(after, before)
    assert [(c.path, c.before, c.after) for c in there.changes] == [
        (c.path, c.after, c.before) for c in back.changes
    ]


@QUIET
@given(values)
def test_the_canonical_form_is_one_and_holds_the_value(value: Any) -> None:
    assert encode_canonical_json(value) == encode_canonical_json(shuffled(value))
    assert encode_canonical_json(json.loads(encode_canonical_json(value))) == encode_canonical_json(value)


@QUIET
@given(values, values)
def test_two_meanings_never_share_a_digest(one: Any, two: Any) -> None:
    as_text = [json.dumps(each, sort_keys=True) for each in (one, two)]
    assert (compute_json_digest(one) == compute_json_digest(two)) is (as_text[0] == as_text[1])


@pytest.mark.parametrize("value", [2**53, -(2**60), float("nan"), float("inf"), "\ud800", {"a": [2**64]}])
def test_what_cannot_be_written_exactly_is_refused(value: Any) -> None:
    with pytest.raises(BadInput):
        encode_canonical_json(value)


@QUIET
@given(values, values)
def test_a_merge_patch_twice_is_a_merge_patch_once(target: Any, patch: Any) -> None:
    once = apply_merge_patch(target, patch)
    assert apply_merge_patch(once, patch) == once


@QUIET
@given(
    st.dictionaries(
        st.text(max_size=5), st.dictionaries(st.text(max_size=5), scalars, min_size=1), min_size=1
    )
)
def test_a_patch_at_a_place_changes_that_place_only(held: Any) -> None:
    key = sorted(held)[0]
    inner = sorted(held[key])[0]
    after = apply_json_patch(held, [build_json_patch_operation("replace", (key, inner), "new")])
    assert after == {**held, key: {**held[key], inner: "new"}}
    assert apply_json_patch(after, [build_json_patch_operation("remove", (key, inner))]) == {
        **held,
        key: {k: v for k, v in held[key].items() if k != inner},
    }
    assert set(list_merge_patch_paths(held)) == {(k, i) for k in held for i in held[k]}
    assert split_json_pointer(str(build_json_patch_operation("add", (key, inner), 1)["path"])) == [key, inner]


def test_a_patch_of_what_is_not_there_is_refused() -> None:
    held: Any = {"a": [{"b": 1}], "c": 2}
    for op in (
        build_json_patch_operation("replace", ("absent",), 1),
        build_json_patch_operation("remove", ("absent",)),
        build_json_patch_operation("replace", ("a", 7, "b"), 1),
        build_json_patch_operation("replace", ("a", "x", "b"), 1),
        build_json_patch_operation("add", ("a", 2), 1),
        build_json_patch_operation("replace", ("c", "d"), 1),
        build_json_patch_operation("test", ("c",), 3),
    ):
        with pytest.raises(BadInput):
            apply_json_patch(held, [op])
    assert apply_json_patch(
        held,
        [
            build_json_patch_operation("test", ("c",), 2),
            build_json_patch_operation("replace", ("a", 0, "b"), 5),
        ],
    ) == {
        "a": [{"b": 5}],
        "c": 2,
    }


@QUIET
@given(st.integers(0, 10**9), st.sampled_from(["", "m", "k", "Ki", "M", "Gi", "e3", "n"]))
def test_a_quantity_means_what_it_says(number: int, unit: str) -> None:
    sizes = {"": 1, "m": Decimal("0.001"), "k": 1000, "Ki": 1024, "M": 10**6, "Gi": 2**30, "e3": 1000}
    assert require_nonnegative_quantity(f"{number}{unit}") == number * Decimal(
        sizes.get(unit, Decimal("1e-9"))
    )
    assert is_same_quantity(f"{number * 1000}m", str(number))


@pytest.mark.parametrize(
    "wrong", ["", "x", "1 Gi", "-1", "1GB", "1e", "Gi", "1Gi\n", "٣", "1e9999999", "9" * 5000]
)
def test_what_is_no_quantity_is_refused(wrong: str) -> None:
    with pytest.raises(BadInput):
        require_nonnegative_quantity(wrong)


def test_no_amount_is_the_same_as_no_amount_only() -> None:
    assert is_same_quantity("", None) and not is_same_quantity("1", None) and not is_same_quantity("", "1")


@QUIET
@given(st.sampled_from(sorted(load_all_actions())), st.dictionaries(st.text(max_size=8), values, max_size=5))
def test_arguments_of_any_shape_are_refused_in_one_line_or_mean_themselves(
    name: str, given_args: Any
) -> None:
    action = find_action(name)
    with pytest.raises(BadInput) as refused:
        action.parse_args(given_args)
    assert refused.value.message.startswith(f"{name}: ")


def test_what_differs_in_preconditions_is_named() -> None:
    one = Preconditions("u", 1, compute_json_digest(1), effect="e", parts=(("a", "1"), ("b", "1")))
    assert one.list_changed_fields(replace(one, generation=2)) == ()
    assert one.list_changed_fields(replace(one, uid="v")) == ("uid",)
    assert one.list_changed_fields(replace(one, effect="f")) == ("fields",)
    assert one.list_changed_fields(replace(one, effect="f", parts=(("a", "1"), ("b", "2")))) == ("b",)


def test_a_proposal_that_signs_no_effect_is_stale_after_any_edit() -> None:
    one = Preconditions("u", 1, compute_json_digest(1))
    assert one.list_changed_fields(replace(one, effect="e")) == ()
    assert one.list_changed_fields(replace(one, generation=2, effect="e")) == ("fields",)


def test_a_difference_reads_as_people_write_paths() -> None:
    before = {"spec": {"containers": [{"name": "app", "image": "a:1"}, {"name": "side"}], "a.b": {"c d": 1}}}
    after = {
        "spec": {
            "containers": [{"name": "side"}, {"name": "app", "image": "a:2"}],
            "plain": [1],
            "a.b": {"c d": 2},
        }
    }
    found = diff_objects(before, after)
    assert [each.dotted_path for each in found.changes] == [
        'spec."a.b"."c d"',
        "spec.containers[]",
        "spec.containers[app].image",
        "spec.plain[0]",
    ]
    assert "a:1" not in repr(found), "values are text from outside"
    assert (
        build_deletion_diff({"kind": "Pod", "metadata": {"name": "x", "namespace": "n", "uid": "u"}})
        .changes[0]
        .dotted_path
        == "Pod[n/x]"
    )
    assert build_deletion_diff({}).changes
