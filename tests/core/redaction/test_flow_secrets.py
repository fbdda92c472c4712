"""A Secret's values are hidden however its YAML is laid out."""

import pytest

from interlock.core.redaction import Redactor

HEAD = "apiVersion: v1\nkind: Secret\nmetadata: {name: db}\n"


@pytest.mark.parametrize(
    "text",
    [
        HEAD + "stringData: {conn: Zq8mango}\n",
        HEAD + "data: {a: 'it''s, }', conn: \"Zq8mango\"}  # the login\n",
        HEAD + "data: {\n  # first\n  a: b,\n  conn: Zq8mango\n}\ntype: Opaque\n",
        HEAD + "stringData:  # the login\n  conn: Zq8mango\n",
        HEAD + "stringData: &login\n  conn: Zq8mango\n",
        "data: {conn: Zq8mango}\r\nkind: Secret  # sealed later\r\n",
        "- {apiVersion: v1, data: {conn: Zq8mango}, kind: Secret, metadata: {name: db}}\n",
    ],
)
def test_a_value_is_hidden_and_its_key_stays(text):
    redacted = Redactor().clean_text(text)
    assert "Zq8mango" not in redacted
    assert "conn" in redacted
    assert ("name: db" in redacted) == ("name: db" in text)
    assert Redactor().clean_text(redacted) == redacted


@pytest.mark.parametrize(
    "text",
    [
        "kind: ConfigMap\ndata: {conn: Zq8mango}\n",
        "- {kind: ConfigMap, data: {conn: Zq8mango}}\n",
        "data: {a: 1}\n",
    ],
)
def test_the_data_of_another_kind_stays(text):
    assert Redactor().clean_text(text) == text
