"""The rule for a password that is written into an expression, such as the fallback of `coalesce` or `getenv`."""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.names import is_password_label, may_name_secret
from interlock.core.redaction.rule import FakeSecret, Rule
from interlock.core.redaction.secret_values import should_redact_value

_LABEL_PATTERN = r"""(?i)(\w*(?:pass|pwd)\w*)["'\]]* *[=:] *(?:"\$\{)?"""
_MAX_EXPRESSION_LENGTH = 1000
# Elsewhere than after `||` or `??`, a backtick is mostly Markdown.
_TOKEN_PATTERN = re.compile(
    r"""(["']|(?<=[|?]{2} )`)(?P<literal>(?:(?!\1)[^\\\n]|\\.)*+)\1|[?,;()\[\]{}\n]"""
)
_FALLBACK_PATTERN = re.compile(r"(?:\?|\|\||\bor|\belse|\bdefault *=|\bsensitive)[ (]*[rRbB]?\Z|\A[rRbB]\Z")
_ARGUMENT_PATTERN = re.compile(r", *[rRbB]?\Z")


def find_expression_passwords(raw: bytes) -> Iterator[SecretMatch]:
    """Find the literals that can become a password: a conditional's branches, and a call's last of several arguments."""
    read_position = 0
    for label in compile_re2_pattern(_LABEL_PATTERN).finditer(raw):
        name, start = label.group(1).decode("latin-1"), label.end()
        if start < read_position or not is_password_label(name):
            continue
        expression = raw[start : start + _MAX_EXPRESSION_LENGTH].decode("latin-1")
        literals, length = _read_expression(expression)
        read_position = start + length
        for literal in literals:
            if should_redact_value(name, literal["literal"]):
                value_start, value_end = literal.span("literal")
                yield SecretMatch(start + value_start, start + value_end, "password", RANK_CONTEXT)


def _read_expression(text: str) -> tuple[list[re.Match[str]], int]:
    """Return the literals that the expression at the start of the text can give, and its length."""
    literals: list[re.Match[str]] = []
    depth, is_conditional = 0, False
    for token in _TOKEN_PATTERN.finditer(text):
        depth += (token[0] in "([{") - (token[0] in ")]}")
        if token[0] == "\n" or depth < 0 or (depth == 0 and token[0] in ",;"):
            return literals, token.start()
        is_conditional |= token[0] == "?"
        if token["literal"] and _is_result(text, token, is_conditional=is_conditional):
            literals.append(token)
    return literals, len(text)


def _is_result(text: str, token: re.Match[str], *, is_conditional: bool) -> bool:
    text_before = text[max(0, token.start() - 20) : token.start()]
    if _FALLBACK_PATTERN.search(text_before) or (is_conditional and text_before.rstrip().endswith(":")):
        return True
    is_key = may_name_secret(token["literal"]) and token["literal"].isidentifier()
    is_last = text[token.end() :].lstrip().startswith(")")
    return is_last and not is_key and _ARGUMENT_PATTERN.search(text_before) is not None


RULES: tuple[Rule, ...] = (
    Rule(
        id="expression-literal",
        source="Terraform: conditional expressions and functions",
        keywords=(b"pass", b"Pass", b"PASS", b"pwd", b"Pwd", b"PWD"),
        find=find_expression_passwords,
        example=('password = coalesce(var.password, "', FakeSecret(14), '")'),
        counter='password = lookup(var.database, "password")',
    ),
)
