"""Rules for credentials on command lines and in client files: flags, netrc, .pgpass and Redis ACLs."""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import chain, pairwise

from interlock.core.redaction import argv, guards
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.names import SECRET_NAME_STEMS, infer_secret_kind
from interlock.core.redaction.rule import FakeSecret, Rule
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.redaction.values import decode_byte_span, extend_truncated_value, find_value_span

_SECRET_FLAG_PATTERN = rf"(?:^|[\s\"'\[,(=`])--?((?i:[\w-]*(?:{SECRET_NAME_STEMS})[\w-]*))(?:\\*[\"'])?(?:,?\s{{0,40}}(?:- )?)(?:\\*[\"'])?"
_FLAG_NAME_PATTERN = rb"[^-]?--?([\w-]+)"
_CLIENT_PROGRAM_PATTERN = (
    rf"(?:^|[\s\"'`\[(/;|&$=>])({'|'.join(map(re.escape, argv.CLIENT_NAMES))})(?:\.exe)?\\{{0,3}}[\s\"',]"
)
# One shell word: adjacent quoted and unquoted pieces. A backslash before a newline continues the line.
_SHELL_WORD_PATTERN = re.compile(
    rb"(?:\\\r?\n|[ \t])+|((?:'[^'\n]*'|\"(?:[^\"\\\n]|\\.)*\"|\\[^\r\n]|[^\s'\"\\;|&\x00])+)"
)
# One item of a list in JSON, Python or YAML, such as a container's command.
_LIST_ITEM_PATTERN = re.compile(
    rb"\\{0,3}[\"']?(?:\s*,\s*|\s*\n\s*- +)(?:\\{0,3}[\"'])?([^\s\"'\\,\x00](?:[^\"'\\\n\x00]*[^\s\"'\\,\]\n\x00])?)"
)
_MAX_COMMAND_BYTES = 4_096
_CommandStep = tuple[bool, int, argv.CommandState]
"""Whether a command is written as a list, the offset of one of its words, and the state before that word."""
_NETRC_PATTERN = rb"\b(?:login|machine|account)\s+\S+\s+(?:account\s+\S+\s+)?password\s+([^\s\"'\x00]{3,})"
_PGPASS_PATTERN = rb"(?m)(?:^|\": ?\")(?:[\w.-]*[A-Za-z][\w.-]*|\*|\d+\.\d+\.\d+\.\d+):(?:\d{2,5}|\*):[\w.*-]{1,64}:[\w.*@-]{1,64}:([^\s:]{3,}?)(?:\r?$|\"[,}])"
_REDIS_AUTH_PATTERN = (
    rb"(?:\b(?:AUTH|requirepass|masterauth)[\"']? +[\"']?(?:default )?|\buser \S+ on >)([^\s\"']{6,})"
)
_CREATE_SECRET_PATTERN = rb"create secret ([^\n\x00]*)"
_FROM_LITERAL_PATTERN = rb"--from-literal[= ][\"']?[\w./-]+=[\"']?([^\s\"']{3,})"
_SQL_PASSWORD_PATTERN = (
    rb"(?i)\b(?:IDENTIFIED (?:WITH \S+ )?BY|(?:WITH |ENCRYPTED |LOGIN )PASSWORD|PASSWORD\()\s*'([^'\n]{2,})'"
)


def find_command_flag_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the values of flags whose name indicates a secret.

    Examples are `--password x`, `["--token", "x"]`, and `- --client-secret` with the value on the next list
    line.
    """
    for match in compile_re2_pattern(_SECRET_FLAG_PATTERN).finditer(raw):
        name_match = compile_re2_pattern(_FLAG_NAME_PATTERN).match(raw, match.start(), match.end())
        span = find_value_span(raw, match.end())
        if name_match is None or span is None or raw[match.end() - 1 : match.end()].isalnum():
            continue
        flag_name, flag_value = (
            decode_byte_span(raw, *name_match.span(1)),
            decode_byte_span(raw, span.start, span.end),
        )
        if (
            not flag_value.startswith("-")
            and should_redact_value(flag_name, flag_value)
            and not guards.is_common_word(flag_value)
        ):
            span = extend_truncated_value(raw, span)
            yield SecretMatch(span.start, span.end, infer_secret_kind(flag_name), RANK_CONTEXT)


def find_cli_client_passwords(raw: bytes) -> Iterator[SecretMatch]:
    """Find passwords in client commands, such as `curl --user a:b`, `mysql -pX`, `redis-cli -a X` and `docker
    login -p X`.

    The command may be on one line, on several lines, or written as a list.
    """
    programs = list(compile_re2_pattern(_CLIENT_PROGRAM_PATTERN).finditer(raw))
    visited_steps: set[_CommandStep] = set()
    # A later command reaches further. So an earlier one can stop where it joins it, which keeps the time linear.
    for program in reversed(programs):
        start, end = program.span(1)
        for state in argv.list_start_states(decode_byte_span(raw, start, end)):
            if raw.find(state.client.required_text.encode(), end, end + _MAX_COMMAND_BYTES) >= 0:
                yield from _find_command_passwords(raw, end, state, visited_steps)


def _find_command_passwords(
    raw: bytes, pos: int, state: argv.CommandState, visited_steps: set[_CommandStep]
) -> Iterator[SecretMatch]:
    """Find the passwords in the arguments after `pos`, up to the first step that was already visited."""
    pattern = _LIST_ITEM_PATTERN if _LIST_ITEM_PATTERN.match(raw, pos) else _SHELL_WORD_PATTERN
    is_list = pattern is _LIST_ITEM_PATTERN
    for word, next_word in pairwise(chain(_iter_command_words(raw, pos, pattern), [None])):
        assert word is not None
        step = (is_list, word.start(1), state)
        if state.is_finished or step in visited_steps:
            return
        visited_steps.add(step)
        spans = [_find_unquoted_span(raw, match) for match in (word, next_word) if match]
        arguments = [decode_byte_span(raw, *span) for span in spans]
        state, credentials = state.read_argument(arguments, 0)
        for credential in credentials:
            word_start, word_end = spans[credential.argument_index]
            # The credential's offset counts characters, not bytes. The characters before it are an option or
            # a user name.
            prefix = arguments[credential.argument_index][: credential.start]
            yield SecretMatch(word_start + len(prefix.encode()), word_end, "password", RANK_CONTEXT)


def _iter_command_words(raw: bytes, pos: int, pattern: re.Pattern[bytes]) -> Iterator[re.Match[bytes]]:
    """Yield a match for each word after a program's name. The word is its first group."""
    limit = pos + _MAX_COMMAND_BYTES
    while match := pattern.match(raw, pos, limit):
        pos = match.end()
        if match.start(1) >= 0:
            yield match


def _find_unquoted_span(raw: bytes, word: re.Match[bytes]) -> tuple[int, int]:
    """Return the span of a word without the quotes around the whole of it."""
    start, end = word.span(1)
    is_quoted = end - start > 1 and raw[start : start + 1] in (b"'", b'"') and raw[start] == raw[end - 1]
    return (start + 1, end - 1) if is_quoted else (start, end)


def _find_secrets_in_first_group(pattern: bytes, raw: bytes, kind: str) -> Iterator[SecretMatch]:
    for match in compile_re2_pattern(pattern).finditer(raw):
        value = decode_byte_span(raw, *match.span(1))
        if not guards.is_placeholder(value) and not guards.is_common_word(value):
            yield SecretMatch(*match.span(1), kind, RANK_CONTEXT)


def find_kubectl_secret_literals(raw: bytes) -> Iterator[SecretMatch]:
    """Find the values in `kubectl create secret ... --from-literal=name=value`, regardless of their names.

    Values under three characters are not matched.
    """
    for command in compile_re2_pattern(_CREATE_SECRET_PATTERN).finditer(raw):
        for pair in compile_re2_pattern(_FROM_LITERAL_PATTERN).finditer(command.group(1)):
            yield SecretMatch(
                command.start(1) + pair.start(1), command.start(1) + pair.end(1), "secret-data", RANK_CONTEXT
            )


def find_netrc_passwords(raw: bytes) -> Iterator[SecretMatch]:
    """Find the password in a netrc entry, `machine h login u password p`, on one line or several."""
    return _find_secrets_in_first_group(_NETRC_PATTERN, raw, "password")


def find_pgpass_passwords(raw: bytes) -> Iterator[SecretMatch]:
    """Find the password in `host:port:database:user:password` lines."""
    return _find_secrets_in_first_group(_PGPASS_PATTERN, raw, "password")


def find_redis_passwords(raw: bytes) -> Iterator[SecretMatch]:
    """Find the password in the Redis commands `AUTH x` and `requirepass x`."""
    for secret in _find_secrets_in_first_group(_REDIS_AUTH_PATTERN, raw, "password"):
        if guards.is_secret_looking(decode_byte_span(raw, secret.start, secret.end)):
            yield secret


def find_sql_statement_passwords(raw: bytes) -> Iterator[SecretMatch]:
    """Find the password in `CREATE USER ... IDENTIFIED BY 'x'` and `ALTER ROLE ... PASSWORD 'x'`."""
    return _find_secrets_in_first_group(_SQL_PASSWORD_PATTERN, raw, "password")


RULES: tuple[Rule, ...] = (
    Rule(
        "flag", "command lines and container args", (b"-",), find_command_flag_secrets, ("run --db-pass", "word ", FakeSecret(12), " --verbose"),
        "run --password-file /etc/x --max-tokens 400 --token-ttl 30m",
    ),
    Rule("client-password", "manuals of the clients named in argv.py", tuple(name.encode() for name in argv.CLIENT_NAMES), find_cli_client_passwords,
         ("curl --user svc:", FakeSecret(12), " https://x/"), "docker run -p 8080:80 --user app:app nginx; mysql -h db -u root"),
    Rule("secret-literal", "kubectl create secret", (b"--from-literal",), find_kubectl_secret_literals,
         ("kubectl create secret generic x --from-literal=k=", FakeSecret(12)), "kubectl create configmap x --from-literal=k=v12345678"),
    Rule("netrc", "netrc(5)", (b"password",), find_netrc_passwords, ("machine x login svc password ", FakeSecret(12)), "login failed password expired"),
    Rule("pgpass", "PostgreSQL: the password file", (b":",), find_pgpass_passwords, ("db.internal:5432:ledger:app:", FakeSecret(12)),
         "10:11:12:app:ready"),
    Rule("redis-auth", "Redis: AUTH, requirepass", (b"AUTH", b"requirepass", b"masterauth", b" on >"), find_redis_passwords,
         ("requirepass ", FakeSecret(16)), "AUTH failed for client"),
    Rule("sql-password", "CREATE USER and ALTER ROLE of the SQL databases", (b"BY", b"by", b"ASSWORD", b"assword"), find_sql_statement_passwords,
         ("CREATE USER app IDENTIFIED BY '", FakeSecret(12), "'"), "grouped by 'name', order by 'x'"),
)  # fmt: skip
