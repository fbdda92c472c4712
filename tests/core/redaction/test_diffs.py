"""A diff hides all that its two files hide."""

import difflib
import json
import random
import textwrap

import pytest

from interlock.core.redaction import Redactor
from interlock.core.redaction.rule import ALNUM, FakeSecret
from interlock.core.redaction.rules import load_all_redaction_rules
from tests.support.growth import assert_linear_cost

SECRET = FakeSecret(14)
LAYOUTS = [
    ("env:\n- name: DB_PASSWORD\n  value: ", SECRET),
    ("secretGenerator:\n- name: db\n  literals:\n  - login=", SECRET),
    ("kind: Secret\nstringData:\n  conf: |\n    ", SECRET, "\n    ", SECRET),
    ("docker login -u ci -p ", SECRET, " registry.test"),
    ("args:\n- --requirepass\n- ", SECRET),
    ("password:\n  ", SECRET),
    ('resource "kubernetes_secret" "s" {\n  data = {\n    a = <<-END\n  ', SECRET, "\n  END\n  }\n}"),
    ("user,password\nana,", SECRET, "\nben,", SECRET),
    ('{\n "kind": "Secret",\n "data": {\n  "a": "', SECRET, '"\n }\n}'),
]
RULE_EXAMPLES = [rule.example for rule in load_all_redaction_rules()]
WRAPPERS = {
    "plain": lambda diff: diff,
    "commit": lambda diff: f"commit 1a2b\n\n    Rotate\n\ndiff --git a/f b/f\n{diff}\ncommit 3c4d\n",
    "windows": lambda diff: diff.replace("\n", "\r\n"),
    "quoted": lambda diff: "See:\n" + textwrap.indent(diff, "  > ") + "Thanks",
    "log": lambda diff: "".join(
        f"2026-10-01T10:00:{number % 60:02}Z {line}\n" for number, line in enumerate(diff.splitlines())
    ),
    "json": lambda diff: json.dumps({"patch": diff}),
    "no headers": lambda diff: "```diff\n" + diff.split("\n", 3)[3] + "```\n",
}


def build_file(example, generator):
    parts = [
        part if isinstance(part, str) else "".join(generator.choices(part.alphabet, k=part.length))
        for part in example
    ]
    secrets = [text for text, part in zip(parts, example, strict=True) if not isinstance(part, str)]
    return "".join(parts) + "\n", [secret for secret in secrets if len(secret) >= 8]


def format_diff(old_text, new_text):
    lines = difflib.unified_diff(old_text.splitlines(True), new_text.splitlines(True), "a/f", "b/f", n=99)
    return "".join(lines)


@pytest.mark.parametrize("wrapper", WRAPPERS)
def test_a_diff_hides_all_that_its_two_files_hide(wrapper):
    generator = random.Random(wrapper)
    leaks = []
    for example in [
        *LAYOUTS,
        *(RULE_EXAMPLES if wrapper == "plain" else generator.sample(RULE_EXAMPLES, 10)),
    ]:
        old_file = build_file(example, generator)
        new_file = build_file(example, generator)
        changes = [(old_file, new_file), (("", []), new_file), (old_file, ("other\n", []))]
        for files in changes if example in LAYOUTS else [generator.choice(changes)]:
            diff = format_diff(files[0][0], files[1][0])
            if not diff:
                continue
            text = WRAPPERS[wrapper](diff)
            redacted_diff = Redactor().clean_text(text)
            assert redacted_diff.count("\n") == text.count("\n")
            for file_text, secrets in files:
                redacted_file = Redactor().clean_text(file_text)
                if any(secret in redacted_diff and secret not in redacted_file for secret in secrets):
                    leaks.append(redacted_diff)
    assert leaks == []


@pytest.mark.parametrize(
    "diff",
    [
        "@@ -7,2 +7,2 @@ secretGenerator:\n   literals:\n-  - a=%s\n+  - a=2%s\n type: shown\n",
        "@@ -1 +1 @@\n-kind: ConfigMap # shown\n+kind: Pod\n@@ -30 +30 @@ stringData:\n-  a: %s\n",
        "@@@ -1,2 -1,2 +1,2 @@@\n  - name: DB_PASSWORD\n-   value: %s\n -  value: 2%s\n++  value: 3%s\n  - shown\n",
        "4,5c4,5\n< - name: DB_PASSWORD\n<   value: %s\n---\n> - name: DB_PASSWORD\n>   value: 2%s\nshown\n",
        "--- a/tls.key\n+++ b/tls.key\n@@ -9 +9 @@\n-%s\n+2%s\n--- a/b\n+++ b/b\n@@ -1 +1 @@\n+shown\n",
        "@@ -0,0 +1,4 @@\n+@@ -1,2 +1,2 @@ shown\n+ - name: DB_PASSWORD\n+-  value: %s\n++  value: 2%s\n",
    ],
)
def test_headers_and_file_names_say_what_the_lines_lack(diff):
    secret = "Xk3" + "".join(random.Random(1).choices(ALNUM, k=9))
    redacted_diff = Redactor().clean_text(diff.replace("%s", secret))
    assert secret not in redacted_diff
    assert "shown" in redacted_diff
    assert [line[:1] for line in redacted_diff.split("\n")] == [line[:1] for line in diff.split("\n")]
    assert Redactor().clean_text(redacted_diff) == redacted_diff


def test_a_harmless_diff_stays():
    diff = format_diff("env:\n- name: DB_PORT\n  value: '5432'\n", "env:\n- name: DB_PORT\n  value: '6432'\n")
    assert Redactor().clean_text(diff) == diff


@pytest.mark.parametrize("piece", ["@@ -1 +1 @@\n+a\n", "@@ -1 +1 ", " a\n+b\nc\n", "+++ a\n -\n"])
def test_many_hunks_cost_linear_time(piece):
    assert_linear_cost(lambda count: Redactor().clean_text(piece * count), 800)
