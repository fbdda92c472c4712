"""The secrets of an attached file stay distinct, and their markers depend on no value."""

from __future__ import annotations

import json

import pytest

from interlock.core.redaction import Redactor
from interlock.tools.analysis.sql.files.decoding import decode_file
from interlock.tools.analysis.sql.inputs import Attachment
from tests.tools.analysis.sql.conftest import PASSWORD, select_rows

KEYS = [f"{PASSWORD}Ab{number}Cd34" for number in (1, 1, 2, 3)]


def format_sheet(keys):
    return "api_key,requests\n" + "".join(f"{key},10\n" for key in keys)


def list_markers(keys, name="calls.csv"):
    table = decode_file(name, format_sheet(keys).encode(), Redactor(marker_key=b"k" * 32)).tables[""]
    return [marker for (marker,) in table.iter_rows(["api_key"])]


def test_markers_are_equal_for_equal_secrets_of_one_file_only():
    markers = list_markers(KEYS)
    assert [markers.index(marker) for marker in markers] == [0, 0, 2, 3]
    assert all(marker.startswith("<secret:key#") for marker in markers)
    assert set(markers).isdisjoint(list_markers(KEYS, "other.csv"))


def test_a_right_guess_gets_the_marker_of_a_wrong_one():
    assert list_markers(KEYS) == list_markers([key[::-1] for key in KEYS])


@pytest.mark.system
def test_a_query_counts_secrets_and_cannot_match_them(runtime):
    attachments = [
        Attachment("file calls.csv", format_sheet(KEYS)),
        Attachment("file calls.json", json.dumps([{"api_key": key} for key in KEYS])),
    ]
    counts = "count(DISTINCT api_key), count(*) FILTER (api_key LIKE '%Ab1%' OR api_key LIKE '%000%')"
    for name in ("calls.csv", "calls.json"):
        assert select_rows(runtime, f"SELECT {counts} FROM file('{name}')", attachments=attachments) == [
            (3, 0)
        ]
