"""The rule for a password that is written into an expression, such as the fallback of `coalesce` or `getenv`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.names import is_password_label, may_name_secret
from interlock.core.redaction.rule import FakeSecret, Rule
from interlock.core.redaction.secret_values import should_redact_value

_ASSIGNMENT_PATTERN = (
    r'(?i)(\w*pass\w*)"? *= *(?:"\$\{)?((?:[\w.]+[(\[]|\(?[\w.]+ [^\n]*(?:\?|or|else) )[^\n]*)'
)
_MAX_EXPRESSION_LENGTH = 1000
_LITERAL_PATTERN = re.compile(r"""(["'])(?P<value>(?:(?!\1)[^\\]|\\.)*+)\1""")
_BRANCH_START_PATTERN = re.compile(r"(?:\?|:|\|\||\bor|\belse|\bdefault *=|\bsensitive\()\Z")


def find_expression_passwords(raw: bytes) -> Iterator[SecretMatch]:
    """Find the literals that can become a password: a conditional's branches, and a call's last of several arguments."""
    for assignment in compile_re2_pattern(_ASSIGNMENT_PATTERN).finditer(raw):
        name = assignment.group(1).decode("latin-1")
        if not is_password_label(name):
            continue
        start = assignment.start(2)
        expression = assignment.group(2)[:_MAX_EXPRESSION_LENGTH].decode("latin-1")
        for literal in _LITERAL_PATTERN.finditer(expression):
            if _is_result(expression, literal) and should_redact_value(name, literal["value"]):
                value_start, value_end = literal.span("value")
                yield SecretMatch(start + value_start, start + value_end, "password", RANK_CONTEXT)


def _is_result(expression: str, literal: re.Match[str]) -> bool:
    text_before = expression[: literal.start()].removesuffix("r").rstrip()
    is_last_argument = text_before.endswith(",") and expression[literal.end() :].lstrip().startswith(")")
    is_key = may_name_secret(literal["value"]) and literal["value"].isidentifier()
    return bool(_BRANCH_START_PATTERN.search(text_before[-20:])) or (is_last_argument and not is_key)


RULES: tuple[Rule, ...] = (
    Rule(
        id="expression-literal",
        source="Terraform: conditional expressions and functions",
        keywords=(b"pass", b"Pass", b"PASS"),
        find=find_expression_passwords,
        example=('password = coalesce(var.password, "', FakeSecret(14), '")'),
        counter='password = lookup(var.database, "password")',
    ),
)
