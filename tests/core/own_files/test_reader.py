"""The reader agrees with plain YAML on a file without mistakes, and finds each mistake with its line."""

from __future__ import annotations

import json
from typing import Literal

import pytest
import yaml
from hypothesis import given, settings
from hypothesis import strategies as st
from pydantic import BaseModel, JsonValue, SecretStr

from interlock.core.errors import BadInput
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.mistakes import RepeatedKey, collect_mistakes
from interlock.core.own_files.reader import parse_own_yaml


class Sample(BaseModel):
    body: JsonValue = None
    password: SecretStr | None = None
    count: int = 0
    is_on: bool = False
    exclude: list[str] = []


FORMAT = FileFormat(lambda _: Sample, optional_limits=("exclude",))
SCALARS = (
    st.none()
    | st.booleans()
    | st.integers()
    | st.floats(-1e9, 1e9).map(lambda number: round(number, 2))
    | st.text(max_size=6)
)
VALUES = st.recursive(
    SCALARS,
    lambda child: st.lists(child, max_size=3) | st.dictionaries(st.text(max_size=3), child, max_size=3),
    max_leaves=8,
)
AMBIGUOUS_TEXTS = [
    "0123",
    "no",
    "On",
    "1.10",
    "1:30",
    "0x1F",
    "1_000",
    "+1",
    ".inf",
    "2027-03-01",
    "{job}",
    "{job:number}",
]


def read_sample(text, file_format=FORMAT):
    with collect_mistakes() as mistakes:
        return parse_own_yaml(text, "file", file_format).value, mistakes


@settings(max_examples=50)
@given(VALUES, st.sampled_from([True, False, None]))
def test_what_a_program_wrote_has_no_mistake(value, flow_style):
    text = yaml.safe_dump({"body": value}, default_flow_style=flow_style, allow_unicode=True)
    assert read_sample(text) == (yaml.safe_load(text), [])


@settings(max_examples=50)
@given(VALUES)
def test_a_mistake_changes_no_other_value(value):
    text = yaml.safe_dump({"body": value}, allow_unicode=True)
    document, _ = read_sample(f"{text}password: 0123\n")
    assert document == {**yaml.safe_load(text), "password": "0123"}


@settings(max_examples=300)
@given(st.text("0123456789_:.+-xobeEnOyYsfF~", min_size=1, max_size=5) | st.sampled_from(AMBIGUOUS_TEXTS))
def test_an_unquoted_value_is_sent_as_typed(typed_text):
    try:
        document, _ = read_sample(f"# äöü\nbody:\n  value: {typed_text}\n")
    except BadInput:
        return
    value = document["body"]["value"]
    assert value in (typed_text, None) or json.dumps(value) == typed_text.lower()


@pytest.mark.parametrize("typed_text", AMBIGUOUS_TEXTS)
@pytest.mark.parametrize("layout", ["body:\n  - {}\n", "# é😀\nbody: [{}]\n"])
def test_an_ambiguous_value_equals_its_quoted_twin_and_is_named(layout, typed_text):
    document, (mistake,) = read_sample(layout.format(typed_text))
    assert read_sample(layout.format(f"'{typed_text}'")) == (document, [])
    assert "line 2: body.0 is ambiguous" in mistake


@settings(max_examples=300)
@given(
    st.lists(
        st.sampled_from(
            [
                *AMBIGUOUS_TEXTS,
                *"[]{},?=",
                "body: ",
                "exclude: ",
                "<<: ",
                "&a ",
                "*a ",
                "- ",
                "\n",
                "\n  ",
                "!!str ",
            ]
        )
    )
)
def test_any_text_is_read_or_refused_and_a_valid_file_stays_valid(tokens):
    text = "".join(tokens)
    try:
        document, _ = read_sample(text)
    except BadInput:
        return
    try:
        Sample.model_validate(yaml.safe_load(text))
    except ValueError:
        return
    assert Sample.model_validate(document)


@pytest.mark.parametrize(
    "text", ["is_on: yes", "count: 1_000", "count: 0", "body: {job: }", "body: ~", "body: True"]
)
def test_a_value_with_one_meaning_in_its_place_is_no_mistake(text):
    assert read_sample(text) == (yaml.safe_load(text), [])


def test_overriding_a_merged_key_is_no_mistake_and_survives_another_mistake():
    text = "body:\n  a: &a {x: 1, y: 1}\n  b: &b {x: 2, z: 2}\n  c: {y: 3, <<: [*a, *b]}\n"
    assert read_sample(text) == (yaml.safe_load(text), [])
    document, _ = read_sample(f"{text}password: 0123\n")
    assert document == {**yaml.safe_load(text), "password": "0123"}


@pytest.mark.parametrize("file_format", [FORMAT, FileFormat(), FileFormat(is_all_text=True)])
@pytest.mark.parametrize(
    ("text", "place"),
    [
        ("exclude: [a]\ncount: 1\nexclude: [b]\n", "lines 1 and 3: exclude"),
        ("count: 1\n'count': 1\n", "lines 1 and 2: count"),
        ("- owner: a\n  owner: b\n", "lines 1 and 2: 0.owner"),
        ("body: {a: {b: 1, b: 2}}\n", "lines 1 and 1: body.a.b"),
        ("<<: {exclude: [a]}\n<<: {exclude: [b]}\n", "lines 1 and 2: <<"),
    ],
)
def test_a_repeated_key_is_refused_with_its_file_and_lines(text, place, file_format):
    with pytest.raises(RepeatedKey) as refusal:
        parse_own_yaml(text, "file", file_format)
    assert refusal.value.message == f"file: {place} is repeated; write the key once"


def test_a_key_that_a_merged_mapping_repeats_is_refused():
    with pytest.raises(RepeatedKey, match="lines 2 and 3: count is repeated"):
        read_sample("<<:\n  count: 1\n  count: 2\n")


def test_an_ambiguous_value_whose_text_is_invalid_keeps_its_meaning():
    class Limit(BaseModel):
        count: int | Literal["all"]

    document, (mistake,) = read_sample("count: 0x10\n", FileFormat(lambda _: Limit))
    assert document == {"count": 16}
    assert "ambiguous" in mistake


def test_a_message_quotes_no_value():
    _, (mistake,) = read_sample("password: 0770123\n")
    assert "0770123" not in mistake


def test_a_restriction_without_a_value_is_named():
    assert read_sample("exclude:\ncount: 1\n")[1] == [
        "file: line 1: exclude has no value; write one, or remove the key"
    ]


def test_a_file_of_texts_keeps_every_text():
    text = "- owner: no\n  reason: 0123\n"
    assert read_sample(text, FileFormat(is_all_text=True)) == ([{"owner": "no", "reason": "0123"}], [])
