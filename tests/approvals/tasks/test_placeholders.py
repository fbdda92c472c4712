"""A value fills its own place in a declared request, and changes nothing around it."""

from __future__ import annotations

import re

import pytest

from interlock.approvals.tasks.requests.placeholders import (
    FIELD_PATH_REGEX,
    PATH_REGEX,
    fill_address,
    fill_body,
    fill_text,
    find_field,
    list_placeholder_names,
)
from interlock.core.errors import BadInput


def test_a_value_is_encoded_in_the_path_and_in_the_query():
    values = {"job": "eu/a=b"}
    query = {"note": "for {job}", "tag": ["{job}", "new"]}
    assert fill_address("/jobs/{job}", {}, values, ["job"]) == "/jobs/eu%2Fa%3Db"
    assert fill_address("/jobs", query, values, []) == "/jobs?note=for%20eu%2Fa%3Db&tag=eu%2Fa%3Db&tag=new"


def test_only_a_listed_choice_brings_a_slash_into_the_path():
    assert fill_address("/jobs/{job}", {}, {"job": "eu"}, []) == "/jobs/eu"
    with pytest.raises(BadInput, match="only as a listed choice"):
        fill_address("/jobs/{job}", {}, {"job": "eu/a"}, ["region"])


@pytest.mark.parametrize("value", ["eu//a", "eu/.", "eu/../a"])
def test_even_a_listed_choice_cannot_leave_its_folder(value):
    with pytest.raises(BadInput, match="no part of it"):
        fill_address("/jobs/{job}", {}, {"job": value}, ["job"])


@pytest.mark.parametrize("value", [None, "", "two words", "eu\n"])
def test_a_value_must_be_one_plain_word(value):
    with pytest.raises(BadInput, match="not one plain word"):
        fill_text("{job}", {"job": value})


def test_a_body_keeps_its_structure_and_drops_only_empty_fields():
    body = {"{id}": ["{id}", "{id:number}", "run {id:number}"], "force": True, "queue": "{queue}"}
    assert fill_body(body, {"id": "7", "queue": ""}) == {"{id}": ["7", 7, "run 7"], "force": True}
    with pytest.raises(BadInput, match="hidden"):
        fill_body(body, {"id": "7", "queue": None})


@pytest.mark.parametrize("value", ["seven", "07", "1.5"])
def test_a_number_is_whole_and_has_no_leading_zero(value):
    with pytest.raises(BadInput, match="whole number"):
        fill_body("{id:number}", {"id": value})


def test_names_are_found_in_nested_texts_and_not_in_keys():
    template = {"{key}": ["{job}-{run}", 3, {"size": "{size:number}"}]}
    assert list_placeholder_names(template) == ["job", "run", "size"]


@pytest.mark.parametrize(
    ("field_path", "text"),
    [
        ("job.paused", "true"),
        ("job.load", "0.5"),
        ("runs[id={run}].state", "failed"),
        ("runs[id=9].state", ""),
        ("runs.state", ""),
        ("job.load[id=7]", ""),
        ("[id=7]", ""),
        ("job", ""),
    ],
)
def test_a_field_is_the_last_match_as_text_or_else_empty(field_path, text):
    runs = [{"id": 7, "state": "queued"}, {"id": 7, "state": "failed"}, {"id": 8, "state": "done"}, None]
    document = {"job": {"paused": True, "load": 0.5}, "runs": runs}
    assert re.fullmatch(FIELD_PATH_REGEX, field_path)
    assert find_field(document, field_path, {"run": "7"}) == text


def test_a_placeholder_in_a_path_is_a_whole_segment():
    assert re.fullmatch(PATH_REGEX, "/jobs/{job}/retry")
    assert not re.fullmatch(PATH_REGEX, "/jobs/old-{job}")
