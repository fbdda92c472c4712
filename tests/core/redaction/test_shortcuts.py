"""Each shortcut of the redactor gives the result of the plain way."""

import json
import random
import re

import re2
from hypothesis import given, settings
from hypothesis import strategies as st

from interlock.core.redaction import Redactor
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.gates import GATES_BY_RULE_ID
from interlock.core.redaction.redactor import MAX_COUNTED_TEXT_BYTES
from interlock.core.redaction.rules import load_all_redaction_rules
from interlock.core.redaction.scan import list_triggered_rules
from tests.support.hidden_examples import list_hidden_values

RULES = load_all_redaction_rules()
KEYWORDS = sorted({keyword for rule in RULES for keyword in rule.keywords})
SECRET = "Xk3v" + "Pq9LmZ27"
PIECES = (
    *(f"password={SECRET}", SECRET, f"{SECRET}7", "token: Rb8wTn4JcD65aa", "Rb8wTn4JcD65aa", "WGszdlBxOUxtWjI3"),
    *(f"postgres://app:{SECRET}@db.internal/shop", "ann@example.com", "4111111111111111", "retry with", "\u200b"),
)  # fmt: skip
LINES = st.lists(st.sampled_from(PIECES), max_size=4).map(" ".join)


@given(st.lists(st.sampled_from(KEYWORDS) | st.binary(max_size=3), max_size=6), st.integers(0, 3))
def test_the_rules_that_run_are_those_with_a_keyword_in_the_text(pieces, cut_length):
    raw = b"".join(pieces)[cut_length:]
    expected_ids = [
        rule.id
        for rule in RULES
        if not rule.keywords or any(word in raw for word in rule.keywords)
        if re.search(GATES_BY_RULE_ID.get(rule.id, b""), raw)
    ]
    assert [rule.id for rule in list_triggered_rules(raw)] == expected_ids


def test_a_rule_finds_nothing_behind_its_closed_gate():
    generator = random.Random(1)
    assert set(GATES_BY_RULE_ID) <= {rule.id for rule in RULES}
    gated_rules = [rule for rule in RULES if rule.id in GATES_BY_RULE_ID]
    for example, _ in list_hidden_values(1):
        texts = [example, example.upper(), example.lower(), json.dumps({"msg": example}).replace("/", "\\/")]
        for position in generator.choices(range(len(example)), k=15):
            texts.append(example[:position] + generator.choice(["", *"a7:* -"]) + example[position + 1 :])
        for raw in map(str.encode, texts):
            for rule in gated_rules:
                assert re.search(GATES_BY_RULE_ID[rule.id], raw) or not any(rule.find(raw)), (rule.id, raw)


@settings(max_examples=300)
@given(
    st.sampled_from([rb"a*", rb"(a)|(b)", rb"\b", rb"a(b)?$", rb"^b"]),
    st.text("ab ", max_size=6).map(str.encode),
    st.integers(-2, 8),
    st.none() | st.integers(-2, 8),
)
def test_a_direct_pattern_matches_as_the_library_does(source, text, start, stop):
    library_pattern = re2.compile(source)
    groups = range(library_pattern.groups + 1)

    def describe_matches(pattern):
        single_matches = [
            getattr(pattern, name)(text, start, stop) for name in ("search", "match", "fullmatch")
        ]
        matches = [*single_matches, *pattern.finditer(text, start, stop)]
        return [match and [(match.span(group), match.group(group)) for group in groups] for match in matches]

    assert describe_matches(compile_re2_pattern(source)) == describe_matches(library_pattern)


@given(st.lists(LINES, max_size=4).map("\n".join))
def test_copies_are_found_alike_in_a_short_and_in_a_long_text(text):
    redactor = Redactor(marker_key=b"key")
    padding = "\n" + "." * MAX_COUNTED_TEXT_BYTES
    assert redactor.clean_text(text + padding) == redactor.clean_text(text) + padding


@given(st.lists(LINES, max_size=5))
def test_texts_in_one_pass_are_redacted_as_the_strings_of_a_document(texts):
    redactor = Redactor(marker_key=b"key")
    assert redactor.clean_texts(texts) == redactor.clean_value([*texts])[0]
