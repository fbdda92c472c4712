"""The limits of a manifest at their edges, and the rarer forms of its objects."""

import json
import re

import pytest

from interlock.approvals.sequences.manifests import (
    ObjectName,
    extract_fields,
    extract_objects,
    parse_manifest,
)
from interlock.core.errors import BadInput


def build_document(name="web", metadata=None, **fields):
    return {"apiVersion": "v1", "kind": "ConfigMap", "metadata": {"name": name, **(metadata or {})}, **fields}


def read_object(document):
    (content,) = extract_objects([document], "shop")
    return content


def test_a_text_has_at_most_three_million_bytes():
    assert parse_manifest("1".ljust(3_000_000)) == [1]
    with pytest.raises(BadInput, match="more than 3,000,000 bytes"):
        parse_manifest("ä".ljust(3_000_000))


def test_json_may_have_a_byte_order_mark_and_an_escaped_emoji():
    assert parse_manifest('\ufeff"\\ud83d\\ude00"') == ["\U0001f600"]


@pytest.mark.parametrize(("text", "words"), [("a: \x00", "unacceptable character"), ("a: \ud800", "")])
def test_a_character_that_yaml_forbids_is_refused_in_one_line(text, words):
    with pytest.raises(BadInput, match=f"no valid YAML: {words}") as refusal:
        parse_manifest(text)
    assert "\n" not in refusal.value.message


def test_a_hundred_objects_of_three_hundred_thousand_bytes_pass():
    documents = [
        build_document(f"a{number}", {"namespace": "shop"}, data={"a": "ä"}) for number in range(100)
    ]
    spare_bytes = 300_000 - len(json.dumps(documents, ensure_ascii=False).encode())
    for document in documents[1:]:
        document["data"]["a"] += " " * (spare_bytes // 99)
    documents[0]["data"]["a"] += " " * (spare_bytes % 99)
    assert len(extract_objects(documents, "")) == 100
    documents[0]["data"]["a"] += " "
    with pytest.raises(BadInput, match="at most 300,000 bytes"):
        extract_objects(documents, "")


def test_only_a_list_with_items_is_unpacked():
    assert read_object({"kind": "ConfigMapList", "items": [build_document()]})["kind"] == "ConfigMap"
    assert read_object(build_document(kind="AllowList"))["kind"] == "AllowList"
    assert read_object(build_document(kind="Basket", items=["a"]))["items"] == ["a"]


def test_other_annotations_stay_beside_the_last_applied_one():
    annotations = {"kubectl.kubernetes.io/last-applied-configuration": "{}", "note": "a"}
    content = read_object(build_document(metadata={"annotations": annotations}))
    assert extract_fields(content) == {"metadata": {"annotations": {"note": "a"}}}
    content = read_object(build_document(metadata={"labels": {"a": "b"}}, data={"a": "b"}))
    assert extract_fields(content) == {"data": {"a": "b"}, "metadata": {"labels": {"a": "b"}}}


def test_a_name_is_generated_as_the_server_would_unless_there_is_one():
    name = read_object(build_document("", {"generateName": "a" * 60}))["metadata"]["name"]
    assert re.fullmatch("a{58}[b-z2-9]{5}", name)
    assert read_object(build_document("web", {"generateName": "a-"}))["metadata"]["name"] == "web"


@pytest.mark.parametrize(
    ("document", "refusal"),
    [
        (build_document(""), "object 1 of the manifest has no metadata.name as text"),
        (build_document(kind=1), "object 1 of the manifest has no kind as text"),
        (build_document(kind="a.b"), "object 1 of the manifest has no valid kind"),
        (build_document("a b"), "object 1 of the manifest: name: String should match"),
        (build_document(metadata={"namespace": "A B"}), "object 1 of the manifest: namespace: "),
        (build_document(kind="SECRET"), "SECRET shop/web is never applied"),
    ],
)
def test_an_object_without_a_valid_identity_is_refused(document, refusal):
    with pytest.raises(BadInput, match=f"^{re.escape(refusal)}"):
        read_object(document)


def test_a_kind_of_another_group_is_neither_a_secret_nor_a_namespace():
    for kind in ("Secret", "Namespace"):
        name = ObjectName.from_object(read_object(build_document(apiVersion="example.com/v1", kind=kind)))
        assert name == ObjectName("example.com", kind, "shop", "web")
    assert ObjectName.from_object("words") == ObjectName("", "", "", "")
