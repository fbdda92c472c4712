"""What an edit writes, how it is undone, and how it stays away from masked values."""

import json
from copy import deepcopy
from datetime import UTC, datetime

import pytest
from hypothesis import given
from hypothesis import strategies as st

from interlock.approvals.clusters.edits.content import read_content
from interlock.approvals.clusters.field_merge import compute_fields, iter_patch_operations, merge_fields
from interlock.approvals.clusters.patches import apply_json_patch
from interlock.approvals.registry import find_action
from interlock.core.errors import BadInput
from interlock.core.history.versions import ObjectVersion, redact_content
from interlock.core.redaction import Redactor
from tests.approvals.clusters.edits.shop import (
    CONFIG_FILE,
    PASSWORD,
    Shop,
    build_app_fields,
    build_args,
    build_pod_fields,
)

NAMES = st.sampled_from("abc")
VALUES = st.recursive(
    st.integers(2, 4) | NAMES,
    lambda children: (
        st.dictionaries(NAMES, children)
        | st.lists(NAMES, max_size=2)
        | st.lists(st.fixed_dictionaries({"name": NAMES}, optional={"a": children}), max_size=3)
    ),
    max_leaves=6,
)
ENTRIES = st.lists(st.fixed_dictionaries({"name": NAMES}, optional={"value": NAMES}), max_size=4)
SPECS = st.fixed_dictionaries(
    {},
    optional={
        "env": ENTRIES,
        "routes": ENTRIES,
        "args": st.lists(NAMES),
        "tags": st.dictionaries(NAMES, NAMES),
    },
)


def build_replacement(old, new, field="data.app.ini"):
    return {"replace_text": [{"field": field, "old": old, "new": new}]}


def record_version(shop, kind):
    content = read_content(shop.get_object(kind))
    redacted = redact_content(content, Redactor())
    return ObjectVersion(
        id="a" * 16,
        kind=kind,
        namespace="shop",
        name="web",
        at=datetime.now(UTC),
        change="baseline",
        content=redacted,
        is_redacted=redacted != content,
    )


@given(SPECS, SPECS)
def test_computed_fields_turn_one_object_into_the_other(before, after):
    assert merge_fields(before, compute_fields(before, after)) == after


@given(st.dictionaries(NAMES, VALUES), st.dictionaries(NAMES, VALUES))
def test_the_json_patch_turns_one_object_into_the_other(before, after):
    assert apply_json_patch(before, list(iter_patch_operations(before, after))) == after


def test_a_variable_is_set_by_name_and_loses_its_source_and_its_duplicate():
    variables = [
        {"name": "A", "value": "1"},
        {"name": "B", "value": "2"},
        {"name": "A", "valueFrom": {"x": 1}},
    ]
    merged = merge_fields({"env": variables}, {"env": [{"name": "A", "value": 5}]})
    assert merged == {"env": [{"name": "A", "value": "5"}, {"name": "B", "value": "2"}]}


@pytest.mark.parametrize(
    ("kind", "args", "undo_action"),
    [
        (
            "Deployment",
            {"fields": build_app_fields(env=[{"name": "POOL", "value": 20}, {"name": "NEW", "value": "1"}])},
            "patch-object",
        ),
        (
            "Deployment",
            {"fields": build_app_fields(env=[{"name": "POOL", "$patch": "delete"}])},
            "rollout-undo",
        ),
        ("Deployment", {"fields": build_app_fields(envFrom=None)}, "rollout-undo"),
        ("Deployment", {"fields": {"metadata": {"annotations": {"team": "pay"}}}}, "patch-object"),
        ("ConfigMap", {"fields": {"data": {"MODE": None, "SIZE": 3}}}, "patch-object"),
        ("ConfigMap", build_replacement("pool = 2", "pool = 20"), "patch-object"),
        ("ConfigMap", build_replacement("pool = 2", "timeout = 20", "app.ini"), "patch-object"),
        ("ConfigMap", build_replacement("pool = 2\n", "", 'data["app.ini"]'), "patch-object"),
        ("Service", {"fields": {"spec": {"ports": [{"port": 80, "targetPort": 8000}]}}}, "patch-object"),
        ("pools.example.com", {"fields": {"spec": {"size": None, "zones": ["a"]}}}, "patch-object"),
    ],
)
def test_an_edit_is_undone_without_storing_a_secret(kind, args, undo_action):
    shop = Shop()
    before = deepcopy(read_content(shop.get_object(kind)))
    intent = shop.apply_action("patch-object", build_args(kind, **args))
    assert read_content(shop.get_object(kind)) != before
    assert shop.check_effect("patch-object", build_args(kind, **args), intent).state != "failed"
    assert intent.inverse.action == undo_action
    assert PASSWORD not in repr(intent)
    shop.apply_action(undo_action, intent.inverse.args)
    assert read_content(shop.get_object(kind)) == before
    assert shop.check_effect("patch-object", build_args(kind, **args), intent).state == "failed"


@pytest.mark.parametrize("newline", ["\n", "\r\n"])
def test_a_piece_of_a_long_file_is_replaced_and_only_its_lines_are_shown(newline):
    shop = Shop()
    old_text = (CONFIG_FILE + "# a remark\n" * 5000).replace("\n", newline)
    shop.get_object("ConfigMap")["data"]["app.ini"] = old_text
    args = build_args("cm", **build_replacement("pool = 2\ntimeout", "pool = 9\ntimeout"))
    (change,) = shop.preview_action("patch-object", args).diff.changes
    assert (change.dotted_path, change.before.strip(), change.after.strip()) == (
        'data."app.ini"[line 3]',
        "pool = 2",
        "pool = 9",
    )
    shop.apply_action("patch-object", args)
    assert shop.get_object("ConfigMap")["data"]["app.ini"] == old_text.replace("pool = 2", "pool = 9")


@pytest.mark.parametrize(
    ("kind", "args", "advice"),
    [
        ("cm", {}, "give fields"),
        ("cm", {"fields": {"data.MODE": "fast"}}, "nest the fields"),
        ("cm", {"fields": {"data": {"MODE": "slow"}}}, "already as asked"),
        (
            "cm",
            {"fields": {"data": {"app.ini": "password = <secret:password#1>"}}},
            "marker is never written",
        ),
        ("cm", {"fields": {"data": {"DB_PASSWORD": "An0ther-horse-staple"}}}, "a person has to set it"),
        ("cm", {"fields": {"data": {"app.ini": "pool = 9"}}}, "use replace_text"),
        ("cm", {"fields": {"data": {"DB_PASSWORD": None}}}, "masked"),
        ("cm", {"fields": {"data": {"MODE": "fa\u202est"}}}, "invisible"),
        ("cm", {"fields": {"data": {"MODE": "a " * 20_000}}}, "name only what changes"),
        ("cm", {"fields": {"data": {f"K{number}": "1" for number in range(101)}}}, "split it"),
        ("cm", build_replacement("timeout = 20", "timeout = 5"), "add the text before or after"),
        ("cm", build_replacement("pool=2", "pool=9"), "copy `old` exactly"),
        ("cm", build_replacement("Tr0ub", "x"), "does not contain"),
        ("cm", build_replacement("pool", "size", "data.app.conf"), "similar fields: data.app.ini"),
        ("deploy", {"fields": build_pod_fields(containers=[{"name": "web", "args": []}])}, "there are: app"),
        ("deploy", {"fields": build_pod_fields(containers=[{"args": []}])}, "needs its name"),
        ("deploy", {"fields": build_app_fields(env={"POOL": "3"})}, "env is a list"),
    ],
)
def test_a_refusal_names_the_fix_and_no_secret(kind, args, advice):
    with pytest.raises(BadInput) as refusal:
        Shop().preview_action("patch-object", build_args(kind, **args))
    text = f"{refusal.value.message} {refusal.value.hint}"
    assert advice in text
    assert "horse-staple" not in text


def test_an_edit_cannot_uncover_a_secret_by_renaming_its_key():
    shop = Shop()
    del shop.get_object("ConfigMap")["data"]["DB_PASSWORD"]
    with pytest.raises(BadInput, match="masked"):
        shop.preview_action("patch-object", build_args("cm", **build_replacement("]\npassword", "]\nmotto")))


def test_a_deleted_object_with_a_secret_is_not_stored_and_the_card_says_so():
    shop = Shop()
    preview = shop.preview_action("delete-object", build_args("cm"))
    assert "cannot be undone" in preview.warnings[0]
    assert preview.assessment.findings[0].format_sentence().endswith("This cannot be undone.")
    assert shop.apply_action("delete-object", build_args("cm")).inverse.action is None


def test_a_deleted_service_comes_back_from_the_history_without_its_address():
    shop = Shop()
    version = record_version(shop, "Service")
    shop.apply_action("delete-object", build_args("svc"))
    action = find_action("create-object")
    args = action.resolve_history_args(
        action.parse_args(build_args("svc", version=version.id)), lambda *_: version
    )
    shop.apply_action("create-object", args.model_dump())
    assert shop.get_object("Service")["spec"] == {
        "selector": {"app": "web"},
        "ports": [{"port": 80, "targetPort": 8080}],
    }


def test_one_key_is_restored_although_another_holds_a_password():
    shop = Shop()
    version = record_version(shop, "ConfigMap")
    old_data = dict(shop.get_object("ConfigMap")["data"])
    shop.get_object("ConfigMap")["data"] |= {"MODE": "broken", "NEW": "1"}
    action = find_action("restore-version")
    args = action.parse_args(build_args("ConfigMap", version=version.id, keys=["MODE", "NEW"]))
    shop.apply_action("restore-version", action.resolve_history_args(args, lambda *_: version).model_dump())
    assert shop.get_object("ConfigMap")["data"] == old_data
    with pytest.raises(BadInput, match="redacted"):
        action.resolve_history_args(args.model_copy(update={"keys": ["DB_PASSWORD"]}), lambda *_: version)


def test_one_long_line_is_shown_around_its_change_and_without_its_secret():
    shop = Shop()
    settings_text = json.dumps(
        {"hosts": ["a"] * 5000, "password": PASSWORD, "pool": 2, "zones": ["b"] * 5000}
    )
    shop.get_object("ConfigMap")["data"] = {"app.json": settings_text}
    (change,) = shop.preview_patch(
        "cm", {}, **build_replacement('"pool": 2', '"pool": 9', "app.json")
    ).diff.changes
    assert '"pool": 2' in change.before and '"pool": 9' in change.after
    assert len(change.after) < 500 and PASSWORD not in change.before + change.after


@pytest.mark.parametrize(
    ("name", "value"),
    [
        ("DATABASE_URL", "postgres://db.data.svc:5432/shop"),
        ("REDIS_URL", "redis://cache:6379/0"),
        ("TOKEN_TTL_SECONDS", "300"),
        ("AUTH_URL", "http://auth:8080/token"),
        ("JAVA_OPTS", "-Xmx512m"),
    ],
)
def test_an_ordinary_setting_is_not_taken_for_a_secret(name, value):
    assert Shop().preview_patch("deploy", build_app_fields(env=[{"name": name, "value": value}])).diff
