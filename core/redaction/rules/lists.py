"""The rule for what stands under a secret's name: a list, a block, a table of TOML or INI, or a comment.

Each word there that looks like a password is hidden. An item of a setting's plain list needs less: a digit or a symbol,
and under `passwords` not even that. An inner block ends where the next one begins, so the rule runs in linear time.
"""

from __future__ import annotations

import re
from collections.abc import Generator, Iterator
from itertools import chain, pairwise

from interlock.core.redaction import guards
from interlock.core.redaction.blocks import find_key_margin, iter_block_lines, iter_table_lines
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, SecretMatch
from interlock.core.redaction.names import (
    SECRET_NAME_STEMS,
    SecretLikelihood,
    infer_secret_kind,
    may_name_secret,
    rate_secret_likelihood,
)
from interlock.core.redaction.rule import FakeSecret, Rule
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.redaction.values import decode_byte_span, read_assignment_name

type Span = tuple[int, int]

_NAME = rf"[\w.-]*(?:{SECRET_NAME_STEMS})[\w.-]*"
_KEY = rf"""{_NAME}\\*["'`*]*[ \t]*(?:=>|:=|=|:\**)[ \t]*"""
_OPENING = r"(?:[\w.\[\]]+ = )?(?:\[\])?[\w.]*[\[({]|(?:&[\w-]+|[|>][-+\d]*)?[ \t]*(?:#[^\n]*)?\r?\n"
_START_PATTERN = rf'{_KEY}(?:{_OPENING})|variable "{_NAME}" \{{'
_VARIABLE = b'variable "'
_TABLE_PATTERN = rf"(?m)^[ \t+-]*\[\[?({_NAME})\]\]?[ \t]*(?:[#;][^\n]*)?\r?\n"
_COMMENT_PATTERN = rf"{_KEY}(?:\S+[ \t]+){{0,6}}?(?:[#;]|/[/*])([^\n]*)"
_TOKEN_PATTERN = re.compile(
    rb"""(?P<open>[\[({])|(?P<close>[\])}])|\\[nrt]|(?<!\w)(?:\#|//)(?P<comment>[^\n]*+)"""
    rb"""|(?:b?(?P<quote>\\{0,7}+["'`])(?P<text>(?:(?!(?P=quote))\\?[^\n]){0,4096}+)(?P=quote)"""
    rb"""|(?P<word>[^\s,\[\](){}"'`\\]++))(?P<key>:| ?=|(?<=:)|(?=\())?"""
)
_JOINED_KEY_PATTERN = re.compile(rb"[\w.-]++[:=](?=[^=/])")
"""A key with no space before its value, as in `admin=value` and Go's `map[admin:value]`."""
_COMMENT_WORD_PATTERN = re.compile(rb"""[^\s,;:="'`()]++(?<!\.)|[^\s,;:="'`().]++""")
_SETTING_SIGN_PATTERN = re.compile(rb"""[="'{]|map\[""")
_BASE64_PATTERN = re.compile(r"[A-Za-z\d+/]{22,}+={0,2}")
_PINNED_NAME_PATTERN = re.compile(r"[\w.:/-]++@sha256:[\da-f]{64}|[\w-]++/[\w./-]++@[\da-f]{40}")
"""An image with its digest, or a CI action with its commit."""
_NAMED_ID_PATTERN = re.compile(
    rf"(?<![\w.-])(?!(?i:{_NAME}))".encode()
    + rb"""[\w.-]*(?:(?<![A-Za-z])(?i:u{0,2}id)|(?<=[a-z])I[dD])[\\"' ]*+[:=][\\"' ]*+\Z"""
)
"""A key such as `tenantId: `, but not `secretId: `, whose UUID is no secret."""
_PLURAL_PATTERN = re.compile(r"(secret|token)s", re.IGNORECASE)
_ITEM_END_PATTERN = re.compile(rb"[ \t]*+(?:[,#\r\n]|\\n|\](?!\()|\Z)")


def find_listed_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the secrets in each list and block whose name may be that of a secret."""
    starts = (match.span() for match in compile_re2_pattern(_START_PATTERN, ignore_case=True).finditer(raw))
    outer_end = 0
    for (start, end), (next_start, _) in pairwise(chain(starts, [(len(raw), len(raw))])):
        name_start = start + len(_VARIABLE) * raw.startswith(_VARIABLE, start)
        name, name_end = read_assignment_name(raw, name_start, min(end, name_start + 400))
        if not may_name_secret(name):
            continue
        margin = find_key_margin(raw, min(start, name_end - len(name)), end)
        is_setting = margin.starts_line or _SETTING_SIGN_PATTERN.search(raw, start, end) is not None
        is_outer = start >= outer_end and _holds_secrets(name)
        lines = iter_block_lines(raw, end, len(raw) if is_outer else next_start, margin)
        block_end = yield from _find_block_secrets(raw, name, end, lines, is_setting=is_setting)
        if is_outer:
            outer_end = block_end


def find_table_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the secrets in each table of TOML or INI whose name is that of a secret."""
    for header in compile_re2_pattern(_TABLE_PATTERN, ignore_case=True).finditer(raw):
        name = decode_byte_span(raw, *header.span(1))
        if _holds_secrets(name):
            yield from _find_block_secrets(
                raw, name, header.end(), iter_table_lines(raw, header.end()), is_setting=True
            )


def find_commented_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the secrets in the comment that ends a secret's line, as in `password: new  # was old`."""
    for line in compile_re2_pattern(_COMMENT_PATTERN, ignore_case=True).finditer(raw):
        keys = compile_re2_pattern(_KEY, ignore_case=True).finditer(raw[line.start() : line.start(1)])
        names = (
            read_assignment_name(raw, line.start() + key.start(), line.start() + key.end())[0] for key in keys
        )
        if name := next(filter(_holds_secrets, names), None):
            yield from _find_secrets_in_comment(raw, name, line.span(1))


def _holds_secrets(name: str) -> bool:
    return rate_secret_likelihood(_make_singular(name)) is SecretLikelihood.SURE


def _make_singular(name: str) -> str:
    return _PLURAL_PATTERN.sub(r"\1", name)


def _find_block_secrets(
    raw: bytes, name: str, start: int, lines: Iterator[Span], *, is_setting: bool
) -> Generator[SecretMatch, None, int]:
    """Yield the secrets of one block, and return where it ends."""
    line_end = start
    has_brackets = not raw.endswith(b"\n", 0, start)
    depth = int(has_brackets)
    is_list = not has_brackets or (raw[start - 1] == ord("[") and not raw[start - 2 : start - 1].isalnum())
    for line_start, line_end in lines:
        for token in _TOKEN_PATTERN.finditer(raw, line_start, line_end):
            depth += bool(token["open"]) - bool(token["close"])
            is_list = is_list and token["key"] is None
            if has_brackets and not depth:
                return token.end()
            if token["comment"] and is_setting:
                yield from _find_secrets_in_comment(raw, name, token.span("comment"))
            if token["key"] is None and (token["text"] or token["word"]):
                follows_bullet = token.start() == line_start and raw.endswith(
                    (b"- ", b"* ", b". ", b") "), 0, line_start
                )
                is_whole = _ITEM_END_PATTERN.match(raw, token.end()) is not None
                is_item = is_list and is_whole and (depth == 1 if has_brackets else follows_bullet)
                for span in _list_value_spans(token, starts_line=token.start() == line_start and not is_item):
                    value = decode_byte_span(raw, *span)
                    is_id = guards.is_uuid(value) and _NAMED_ID_PATTERN.search(raw, span[0] - 48, span[0])
                    if not is_id and _is_secret(name, value, is_item=is_item, is_setting=is_setting):
                        yield SecretMatch(*span, infer_secret_kind(name), RANK_CONTEXT)
    return line_end


def _list_value_spans(token: re.Match[bytes], *, starts_line: bool) -> list[Span]:
    """Return the token's span, and that of the value in `key:value`. In INI, the key stays visible."""
    start, end = token.span("text" if token["text"] else "word")
    key = _JOINED_KEY_PATTERN.match(token.string, start, end)
    if key is None or guards.is_placeholder(decode_byte_span(token.string, start, end)):
        return [(start, end)]
    is_ini_entry = starts_line and key[0].endswith(b"=") and key[0].islower()
    return [(start, key.end() - 1 if is_ini_entry else end), (key.end(), end)]


def _find_secrets_in_comment(raw: bytes, name: str, comment: Span) -> Iterator[SecretMatch]:
    """A comment is a sentence, so only a word with a digit counts there."""
    for word_match in _COMMENT_WORD_PATTERN.finditer(raw, *comment):
        word = decode_byte_span(raw, *word_match.span())
        is_suspect = any(map(str.isdigit, word)) and not word.isupper() and "//" not in word
        if is_suspect and _is_secret(name, word, is_item=False, is_setting=True):
            yield SecretMatch(*word_match.span(), infer_secret_kind(name), RANK_CONTEXT)


def _is_secret(name: str, value: str, *, is_item: bool, is_setting: bool) -> bool:
    if is_setting and guards.is_uuid(value) and _holds_secrets(name):
        return not guards.is_placeholder(value)
    if is_item and is_setting:
        holds_passwords = name.lower().endswith("passwords")
        is_suspect = holds_passwords or guards.is_uuid(value) or guards.is_secret_looking(value)
    elif is_item or (is_setting and _holds_secrets(name)):
        name = _make_singular(name) if is_setting or _BASE64_PATTERN.fullmatch(value) else name
        is_suspect = _is_generated_or_typed(value)
    else:
        return False
    return is_suspect and should_redact_value(name, value, quoted=False)


def _is_generated_or_typed(value: str) -> bool:
    if _BASE64_PATTERN.fullmatch(value) and (
        value.endswith("=") or guards.is_random_looking(re.sub("[+/]", "", value))
    ):
        return True
    is_name = guards.is_kubernetes_name(value) or _PINNED_NAME_PATTERN.fullmatch(value) is not None
    return not is_name and guards.is_password_looking(value.replace("@", ""))


RULES: tuple[Rule, ...] = (
    Rule(
        "named-list", "lists and blocks of YAML, JSON, HCL and programs", (), find_listed_secrets,
        ("api_", "keys:\n- Zq8", FakeSecret(14)), "imagePullSecrets:\n- regcred",
    ),
    Rule(
        "named-table", "tables of TOML and sections of INI", (b"]",), find_table_secrets,
        ("[pass", "words]\nadmin = Zq8", FakeSecret(14)), "[credential]\nhelper = store",
    ),
    Rule(
        "named-comment", "comments of YAML, TOML, HCL and shells", (b"#", b";", b"//", b"/*"), find_commented_secrets,
        ("pass", "word: ${NEW}  # was Zq8", FakeSecret(14)), "password: ${NEW}  # see INC0012345",
    ),
)  # fmt: skip
