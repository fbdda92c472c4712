"""Rules for `name = value` in any syntax: env, YAML, JSON, HCL, INI, ADO and libpq strings, headers, log
fields and escaped JSON.

The `names` module rates the name, `values` finds the bounds of the value, and `secret_values` decides whether
to redact it.
"""

from __future__ import annotations

import re
from collections.abc import Iterator

from interlock.core.redaction import guards
from interlock.core.redaction.engine import ByteMatch, compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.names import (
    SECRET_NAME_STEMS,
    SecretLikelihood,
    has_password_word,
    infer_secret_kind,
    is_password_topic,
    may_name_secret,
    rate_secret_likelihood,
)
from interlock.core.redaction.rule import FakeSecret, Rule
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.redaction.values import (
    ValueSpan,
    decode_byte_span,
    extend_truncated_value,
    find_line_end,
    find_line_start,
    find_value_span,
    find_value_start,
    read_assignment_name,
)

_SECRET_NAME_PATTERN = rf"[\w.-]*(?:{SECRET_NAME_STEMS})[\w.-]*"
_ASSIGNMENT_PATTERN = rf"{_SECRET_NAME_PATTERN}(?:\\*[\"'`])?\]?[ \t]*(?:=>|:=|==?|:)[ \t]*(?:\[[ \t]*)?"
_AUTH_SCHEME_PATTERN = re.compile(
    rb"(?i:bearer|basic|token|apikey|api-key|digest|negotiate|ntlm|sso-key|splunk|geniekey)(?: |%20|\+)+"
)
_AUTH_SCHEME_FIRST_BYTES = frozenset(bytes([byte]) for byte in b"bBtTaAdDnNsSgG")
_CHANGE_ARROW_PATTERN = rb"\\?[\"']?[ \t]+(?:->|=>|\xe2\x86\x92|to)[ \t]+"
_ANCHOR_OR_TAG_PATTERN = re.compile(rb"(?<=: )(?:&[A-Za-z_-]{1,60} |!unsafe ){1,2}(?=[^\s#])")
_FALLBACK_PATTERN = re.compile(rb"""(?:\$\{[\w.]+(?::[-=]?|-)|[\w.]+\([^()\n]*, ?["'])([^\s"'{}<>]+)["'}]""")
_PROGRAM_PATTERN = re.compile(r"[a-z./][a-z0-9_./-]{1,60}")
_OPTION_PATTERN = re.compile(r"--?[A-Za-z][\w-]*(?:=.*)?")
_FUNCTION_CALL_PATTERN = re.compile(rb'(?:[a-z][a-z0-9_]{1,30}\()+"')
_ARGUMENT_VALUE_PATTERN = re.compile(rb"""(?:--[\w-]{1,60}=)?["']?([^\s"']+)""")
_CONTINUED_VALUE_PATTERN = re.compile(rb"""(?<=\\)\r?\n([^\s"']++)""")
"""After a backslash, a shell joins the next line to the value."""
_ADVICE_PATTERN = re.compile(rb"[a-z]{3} the [a-z]")
"""A short verb and its object, as in `Password: see the vault`."""
_CLASS_MESSAGE_PATTERN = re.compile(rb"(?:[a-z]++\.)*+((?:[A-Z][a-z]++){2,}+): [\w-]++ [a-z]")


def find_assigned_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the assigned values that `should_redact_value` judges secret from their name and content.

    In a diff line such as `password = "old" -> "new"`, the new value is found too.
    """
    redacted_until = 0
    for match in compile_re2_pattern(_ASSIGNMENT_PATTERN, ignore_case=True).finditer(raw):
        if match.start() < redacted_until:
            continue
        for secret in _find_secrets_in_assignment(raw, match):
            yield secret
            redacted_until = secret.end


def _find_secrets_in_assignment(raw: bytes, match: ByteMatch) -> Iterator[SecretMatch]:
    name, name_end = read_assignment_name(raw, match.start(), match.end())
    if not may_name_secret(name) or _is_message_of_class(raw, match.start()):
        return
    line_start_offset = find_line_start(raw, match.start())
    indent = match.start() - line_start_offset
    value_start = match.end()
    anchor = _ANCHOR_OR_TAG_PATTERN.match(raw, value_start)
    if anchor and (b"!unsafe" in anchor[0] or _is_first_on_line(raw, line_start_offset, match.start())):
        value_start = anchor.end()
    line_indent = indent - len(raw[line_start_offset : match.start()].lstrip(b" \t-"))
    value_start = find_value_start(raw, value_start, line_indent)
    span = find_value_span(raw, value_start, indent)
    if span is None:
        return
    span = _skip_auth_scheme_prefix(raw, span)
    is_setting = (
        b"=" in raw[name_end : match.end()]
        or span.quoted
        or _is_first_on_line(raw, line_start_offset, match.start())
    )
    starts_line = _is_first_on_line(raw, line_start_offset, match.start()) and raw[
        value_start - 1 : value_start
    ] in (b" ", b"\t")
    span = (
        _extend_passphrase_to_line_end(raw, span, name)
        if starts_line and not span.quoted and not span.block and not span.truncated
        else span
    )
    value_text = decode_byte_span(raw, span.start, span.end)
    if starts_line and name.istitle() and _ADVICE_PATTERN.match(raw, value_start):
        return
    if name.lower().endswith("cookie") and "=" in value_text:
        return  # the cookie rule handles this, and keeps cookie names and attributes readable
    if raw[span.start - 1 : span.start] == b"`" and span.quoted and _is_command_line(value_text):
        yield from _find_secret_arguments(raw, span, name)
        return
    if not should_redact_value(name, value_text, quoted=span.quoted or span.block, prose=not is_setting):
        yield from _find_fallback_secrets(raw, span.start, name)
        return
    span = extend_truncated_value(raw, span)
    yield SecretMatch(span.start, span.end, infer_secret_kind(name), RANK_CONTEXT)
    yield from _find_secret_after_change_arrow(raw, span, name)
    while continuation := _CONTINUED_VALUE_PATTERN.match(raw, span.end):
        span = ValueSpan(*continuation.span(1))
        yield SecretMatch(span.start, span.end, infer_secret_kind(name), RANK_CONTEXT)


def _is_message_of_class(raw: bytes, start: int) -> bool:
    """Return whether a sentence follows a class that is only named after a secret, as `TokenService` is."""
    message = _CLASS_MESSAGE_PATTERN.match(raw, start, start + 400)
    if message is None:
        return False
    name = message[1].decode()
    if has_password_word(name):
        return is_password_topic(name)
    return rate_secret_likelihood(name) is SecretLikelihood.NO


def _is_command_line(text: str) -> bool:
    """Return whether a program takes a long option, or a subcommand and an option.

    `echo -n WORD | base64` has neither. Its word is the secret itself.
    """
    program, *arguments = text.partition("|")[0].split(" ")
    if not _PROGRAM_PATTERN.fullmatch(program) or guards.is_secret_looking(program):
        return False
    options = [argument for argument in arguments if _OPTION_PATTERN.fullmatch(argument)]
    return bool(options) and (options[0] != arguments[0] or options[0].startswith("--"))


def _find_secret_arguments(raw: bytes, command: ValueSpan, name: str) -> Iterator[SecretMatch]:
    """A command after a secret's name says how to get the secret. An argument may still be one."""
    for argument in _ARGUMENT_VALUE_PATTERN.finditer(raw, command.start, command.end):
        value = decode_byte_span(raw, *argument.span(1))
        if guards.is_uuid(value) or should_redact_value(name, value, prose=True):
            yield SecretMatch(*argument.span(1), infer_secret_kind(name), RANK_CONTEXT)


def _find_fallback_secrets(raw: bytes, start: int, name: str) -> Iterator[SecretMatch]:
    """Find a random literal in an expression, as in `${NAME:-literal}` or `coalesce(var.name, "literal")`."""
    if rate_secret_likelihood(name) is not SecretLikelihood.SURE:
        return
    fallback = _FALLBACK_PATTERN.match(raw, start, start + 400)
    if fallback and guards.is_random_looking(decode_byte_span(raw, *fallback.span(1))):
        yield SecretMatch(*fallback.span(1), infer_secret_kind(name), RANK_CONTEXT)


def _is_first_on_line(raw: bytes, line_start_offset: int, name_start: int) -> bool:
    """Return whether the name starts its line, as a YAML or INI setting does.

    Only indentation, a dash, a quote, a diff sign, `>`, `|` or `#` may come before the name.
    """
    return not raw[line_start_offset:name_start].strip(b" \t-+~\"'>|#")


def _skip_auth_scheme_prefix(raw: bytes, span: ValueSpan) -> ValueSpan:
    if raw[span.start : span.start + 1] not in _AUTH_SCHEME_FIRST_BYTES:
        return span
    scheme = _AUTH_SCHEME_PATTERN.match(raw, span.start, span.start + 40)
    if scheme is None:
        return span
    if span.quoted:
        return span._replace(start=scheme.end())
    credential_span = find_value_span(raw, scheme.end())
    return credential_span if credential_span and not credential_span.block else span


def _extend_passphrase_to_line_end(raw: bytes, span: ValueSpan, name: str) -> ValueSpan:
    """Extend a password to the end of its line if the line holds a passphrase of several words that does not
    read as a sentence.
    """
    end = find_line_end(raw, span.end)
    rest_of_line = decode_byte_span(raw, span.end, end).split(" #")[0].rstrip()
    if (
        not rest_of_line
        or infer_secret_kind(name) != "password"
        or rest_of_line[0] != " "
        or not 0 < len(rest_of_line.split()) < 8
    ):
        return span
    if (
        " -" in rest_of_line
        or any(char in rest_of_line for char in "=:<>{}[]\"'`|")
        or guards.is_prose(decode_byte_span(raw, span.start, span.end) + rest_of_line)
    ):
        return span
    return span._replace(end=span.end + len(rest_of_line.encode()))


def _find_secret_after_change_arrow(raw: bytes, old_span: ValueSpan, name: str) -> Iterator[SecretMatch]:
    """Find the new value in a diff line such as `~ password = "old" -> "new"`."""
    arrow = compile_re2_pattern(_CHANGE_ARROW_PATTERN).match(raw, old_span.end, old_span.end + 40)
    new_span = find_value_span(raw, arrow.end()) if arrow else None
    if (
        new_span
        and new_span.quoted
        and should_redact_value(name, decode_byte_span(raw, new_span.start, new_span.end))
    ):
        yield SecretMatch(new_span.start, new_span.end, infer_secret_kind(name), RANK_CONTEXT)


_NAME_VALUE_PAIR_PATTERN = (
    rf"(?:[\"'\s,{{(-]|\\n|\\t|^)\\*[\"']?(?:name|key|Name|Key|NAME|parameter_key|ParameterKey)\\*[\"']?\s{{0,4}}[:=]\s{{0,4}}"
    rf"\\*[\"']?(?i:[\w./-]*(?:{SECRET_NAME_STEMS})[\w.-]*)\\*[\"']?,?(?:\s|\\n){{0,80}}\\*[\"']?"
    rf"(?:value|Value|VALUE|parameter_value|ParameterValue)\\*[\"']?\s{{0,4}}[:=][ \t]{{0,4}}"
)
_NAME_VALUE_PAIR_PARTS_PATTERN = rb"(?s).*?(?:name|key|Name|Key|NAME)\\*[\"']?\s*[:=]\s*\\*[\"']?([\w./-]+)\\*[\"']?,?(?:\s|\\n)*\\*[\"']?\w+\\*[\"']?\s*[:=][ \t]*"


def find_name_value_pair_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find secrets written as `name: DB_PASSWORD` with `value: ...` beside or below it.

    Container env, Helm parameters and CI parameters use this form.
    """
    redacted_until = 0
    for match in compile_re2_pattern(_NAME_VALUE_PAIR_PATTERN).finditer(raw):
        if match.start() < redacted_until:
            continue
        parts_match = compile_re2_pattern(_NAME_VALUE_PAIR_PARTS_PATTERN).fullmatch(match.group())
        if parts_match is None:
            continue
        name = parts_match.group(1).decode("utf-8", "replace")
        name_start = match.start() + parts_match.start(1)
        anchor = _ANCHOR_OR_TAG_PATTERN.match(raw, match.end())
        value_start = anchor.end() if anchor else match.end()
        indent = max(0, name_start - find_line_start(raw, name_start) - 6)
        span = find_value_span(raw, find_value_start(raw, value_start, indent), indent)
        if span is None:
            continue
        span = _skip_auth_scheme_prefix(raw, span)
        span = (
            _extend_passphrase_to_line_end(raw, span, name)
            if not span.quoted and not span.block and not span.truncated
            else span
        )
        is_hcl_expression = raw.endswith(b" = ", 0, span.start) or _opens_call(raw, span)
        if should_redact_value(
            name, decode_byte_span(raw, span.start, span.end), quoted=not is_hcl_expression
        ):
            span = extend_truncated_value(raw, span)
            redacted_until = span.end
            yield SecretMatch(span.start, span.end, infer_secret_kind(name), RANK_CONTEXT)


def _opens_call(raw: bytes, span: ValueSpan) -> bool:
    """Return whether an unquoted value ends where a string argument begins, as in `format("`."""
    return not span.quoted and _FUNCTION_CALL_PATTERN.fullmatch(raw, span.start, span.end + 1) is not None


RULES: tuple[Rule, ...] = (
    Rule(
        "named-value", "names of settings, headers and fields; see names.rate_secret_likelihood", (), find_assigned_secrets,
        ("db_pass", "word=", FakeSecret(14)), "max_tokens: 4096 secretName: payments-tls token_url=https://idp.corp/token",
    ),
    Rule(
        "named-pair", "Kubernetes EnvVar and every name/value list like it", (b"alue", b"VALUE"), find_name_value_pair_secrets,
        ("- name: API_", "TOKEN\n  value: ", FakeSecret(14)), "- name: MAX_TOKENS\n  value: '4096'",
    ),
)  # fmt: skip
