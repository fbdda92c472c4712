"""The fast path for ASCII gives the matches of RE2's own methods, and a chosen pattern has a size limit."""

from __future__ import annotations

import pytest
import re2
from hypothesis import given
from hypothesis import strategies as st

from interlock.core.errors import BadInput
from interlock.core.text.linear_regex import compile_linear, compile_user_pattern

PATTERN = r"(?P<key>[abé]+)(?:=(\d*))?$"


def describe_match(match):
    return match and (
        match["key"],
        [(match[group], match.start(group), match.end(group)) for group in range(3)],
    )


@pytest.mark.parametrize("method", ["search", "match", "fullmatch"])
@given(text=st.text("ab=1 é\n\0", max_size=5))
def test_groups_and_offsets_are_those_of_re2(method, text):
    expected_match = getattr(re2.compile(PATTERN), method)(text)
    assert describe_match(getattr(compile_linear(PATTERN), method)(text)) == describe_match(expected_match)


@pytest.mark.parametrize("pattern", [PATTERN, r"(?P<key>a*)(=)?", r"\b(?P<key>^a)?(1)?"])
@given(text=st.text("ab=1 é\n\0", max_size=8))
def test_all_matches_are_those_of_re2(pattern, text):
    expected_matches = [describe_match(match) for match in re2.compile(pattern).finditer(text)]
    assert [describe_match(match) for match in compile_linear(pattern).finditer(text)] == expected_matches


@pytest.mark.parametrize(
    "regex", ["(a*)*" * 4000, "a" * 64_001, "[a-z]{1000}" * 300], ids=["groups", "length", "repeats"]
)
def test_a_large_pattern_is_refused(regex):
    with pytest.raises(BadInput, match="is too large"):
        compile_user_pattern(regex)


@pytest.mark.parametrize(("template", "count"), [("ord_{:08}", 1500), ("{:036}", 1500), ("(ord_{:08})", 200)])
def test_a_long_list_of_ids_is_accepted(template, count):
    ids = [template.format(number * 7919) for number in range(count)]
    assert compile_user_pattern("|".join(ids)).fullmatch(ids[-1].strip("()"))
