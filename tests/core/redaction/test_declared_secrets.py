"""A value is hidden where the file around it declares it a secret, however plain it looks."""

import pytest

from interlock.core.redaction import Redactor

PARAMETER = 'resource "aws_ssm_parameter" "p" {\n  value = "%s"\n  name = "shown"\n  type = "%s"\n}\n'


@pytest.mark.parametrize(
    "text",
    [
        "secretGenerator:\n- name: s\n  literals:\n  - conn=plumtree\n  type: shown\n",
        "secretGenerator:\n  - literals:\n      # note\n      - 'conn=a plumtree'\n    name: shown\n",
        "secretGenerator:\n- literals:\n  - |\n    conn=a\n    plumtree\n- name: shown\n",
        'secretGenerator: [{name: shown, literals: [a=b1, "conn=x, plumtree"]}]\n',
        "secretGenerator:\n- literals: [conn=plumtree]\nconfigMapGenerator:\n- literals:\n  - a=shown\n",
        'resource "kubernetes_secret" "s" {\n  data = {\n    "shown" = "plumtree"\n  }\n}\n',
        'resource "kubernetes_secret_v1" "s" {\n  data = { a = base64encode("plumtree") }\n  type = "shown"\n}',
        'resource "kubernetes_secret" "s" {\n  data = {\n    a = <<-END\n  plumtree\n  END\n  }\n  type = "shown"\n}',
        PARAMETER % ("plumtree", "SecureString"),
        'set_sensitive {\n  name = "shown"\n  value = "plumtree"\n}\n',
        'set_sensitive = [{ value = "plumtree", name = "shown" }]\n',
        "args: [--requirepass, plumtree42X, shown]\n",
        "args:\n- --masterauth\n- plumtree42X\n- shown\n",
        "command: [mysql]\nargs: [shown, -pplumtree]\n",
    ],
)
def test_a_declared_secret_is_hidden_and_its_surroundings_stay(text):
    redacted_text = Redactor().clean_text(text)
    assert "plumtree" not in redacted_text
    assert "shown" in redacted_text
    assert redacted_text.count("\n") == text.count("\n")
    assert Redactor().clean_text(redacted_text) == redacted_text


@pytest.mark.parametrize(
    "text",
    [
        PARAMETER % ("plumtree", "String"),
        PARAMETER % ("${var.conn}", "SecureString"),
        'resource "kubernetes_secret" "s" {\n  data = { a = file("a.txt"), b = var.all["b"] }\n}\n',
        "args: [--workers, 4, --requirepass, $(REDIS_PASSWORD)]\n",
    ],
)
def test_plain_values_and_references_stay(text):
    assert Redactor().clean_text(text) == text
