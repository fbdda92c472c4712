"""Reading manifests into the objects that a request stores."""

import json

import pytest
import yaml
from hypothesis import given, seed
from hypothesis import strategies as st

from interlock.approvals.registry import find_action
from interlock.core.errors import BadInput

SETTINGS = {
    "apiVersion": "v1",
    "kind": "ConfigMap",
    "metadata": {"name": "settings", "namespace": "shop"},
    "data": {"a": "b"},
}
TEXT = yaml.safe_dump(SETTINGS)
TOKEN = "ghp_" + "a1B2c3D4e5" * 3 + "a1B2c3"


def read_objects(manifest, **args):
    return find_action("apply").parse_args({"cluster": "prod", "manifest": manifest, **args}).objects


def rename_settings(name, **fields):
    return {**SETTINGS, "metadata": {"name": name, "namespace": "shop"}, **fields}


@pytest.mark.parametrize(
    "manifest",
    [
        f"# a comment\n---\n{TEXT}---\n---\n",
        "\ufeff" + TEXT.replace("\n", "\r\n"),
        json.dumps(SETTINGS, indent="\t"),
        yaml.safe_dump({"apiVersion": "v1", "kind": "List", "items": [SETTINGS]}),
        "apiVersion: v1\nkind: ConfigMap\nmetadata: {<<: &place {namespace: shop}, name: settings}\ndata: {a: b}",
    ],
)
def test_each_usual_form_gives_the_same_object(manifest):
    assert read_objects(manifest) == [SETTINGS]


def test_a_request_stores_no_text():
    args = find_action("apply").parse_args({"cluster": "prod", "manifest": f"# {TOKEN}\n{TEXT}"})
    assert args.model_dump(exclude_unset=True) == {"cluster": "prod", "objects": [SETTINGS]}


def test_what_the_server_adds_to_an_exported_object_is_dropped():
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": "{}", "interlock.io/proposal": "0"}
    metadata = {"uid": "1", "resourceVersion": "2", "managedFields": [{}], "annotations": annotations}
    exported = {**SETTINGS, "metadata": SETTINGS["metadata"] | metadata, "status": {"phase": "Active"}}
    assert read_objects(yaml.safe_dump(exported)) == [SETTINGS]


def test_the_default_namespace_goes_only_to_objects_that_need_one():
    documents = [
        SETTINGS,
        {**SETTINGS, "metadata": {"name": "other"}},
        {"apiVersion": "v1", "kind": "Namespace", "metadata": {"name": "office"}},
    ]
    objects = read_objects(yaml.safe_dump_all(documents), namespace="office")
    assert [entry["metadata"].get("namespace") for entry in objects] == ["shop", "office", None]


def test_unquoted_values_are_read_as_kubectl_reads_them():
    [document] = read_objects(TEXT + "spec: {mode: 0644, flag: y, time: 12:30, day: 2027-01-05}")
    assert document["spec"] == {"mode": 420, "flag": True, "time": "12:30", "day": "2027-01-05"}


@pytest.mark.parametrize(
    ("documents", "refusal"),
    [
        ([SETTINGS, rename_settings("login", kind="Secret")], "Secret shop/login is never applied"),
        ([{"kind": "List", "items": [rename_settings("login", kind="Secret")]}], "Secret shop/login"),
        ([rename_settings("login", data={"a": TOKEN})], "ConfigMap shop/login: this holds a secret"),
        ([rename_settings("login", data={"a": "<secret:value>"})], "shop/login: a redaction marker"),
        ([rename_settings(TOKEN)], "object 1 of the manifest: this holds a secret"),
        ([rename_settings("a\nb")], "object 1 of the manifest: name"),
        ([SETTINGS, SETTINGS], "has ConfigMap shop/settings twice"),
        ([{**SETTINGS, "metadata": {"name": "a"}}], "ConfigMap a names no namespace"),
        ([{**SETTINGS, "metadata": {"labels": {}}}], "has no metadata.name"),
        ([SETTINGS, "words"], "object 2 of the manifest has no apiVersion"),
        ([None], "has no object"),
        ([rename_settings(f"a{number}") for number in range(101)], "at most 100 objects"),
        ([rename_settings(f"a{number}", data={"a": "b " * 14_000}) for number in range(11)], "300,000 bytes"),
    ],
)
def test_a_bad_manifest_is_refused_without_quoting_a_value(documents, refusal):
    with pytest.raises(BadInput, match=refusal) as error:
        read_objects(yaml.safe_dump_all(documents))
    assert TOKEN not in error.value.message


def test_a_syntax_error_names_its_line_and_quotes_nothing():
    with pytest.raises(BadInput, match="no valid YAML at line 2") as error:
        read_objects(f"a: b\nc: {TOKEN}: d\n")
    assert TOKEN not in error.value.message


_WORDS = st.sampled_from(
    ["apiVersion", "kind", "metadata", "name", "namespace", "annotations", "items", "List", "v1"]
)
_VALUES = st.recursive(
    st.none() | st.integers() | st.floats() | st.text(max_size=5) | _WORDS,
    lambda values: st.lists(values, max_size=3) | st.dictionaries(_WORDS, values, max_size=4),
    max_leaves=8,
)


@seed(143)
@given(
    st.dictionaries(_WORDS, _VALUES, max_size=2),
    st.dictionaries(_WORDS, _VALUES, max_size=2),
    st.text(max_size=4),
)
def test_any_text_is_refused_or_gives_objects_that_a_second_reading_keeps(fields, metadata, tail):
    document = {**SETTINGS, "metadata": SETTINGS["metadata"] | metadata, **fields}
    try:
        objects = read_objects(yaml.safe_dump(document) + tail)
    except BadInput:
        return
    assert find_action("apply").parse_args({"cluster": "prod", "objects": objects}).objects == objects
