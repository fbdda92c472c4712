"""The rule for what stands under a secret's name: a list, a block, a table of TOML or INI, or a comment.

Each word there that looks like a password is hidden. An item of a setting's plain list needs less: a digit or a symbol,
and under `passwords` not even that. A block ends where the next one begins, so the rule runs in linear time.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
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
_TABLE_PATTERN = rf"(?m)^[ \t+-]*\[\[?({_NAME})\]\]?[ \t]*(?:#[^\n]*)?\r?\n"
_COMMENT_PATTERN = rf"{_KEY}(?:\S+[ \t]+){{0,6}}?(?:#|//)([^\n]*)"
_TOKEN_PATTERN = re.compile(
    rb"""(?P<open>[\[({])|(?P<close>[\])}])|\\[nrt]|(?<!\w)(?:\#|//)(?P<comment>[^\n]*+)"""
    rb"""|(?:b?(?P<quote>\\{0,7}+["'`])(?P<text>(?:(?!(?P=quote))\\?[^\n]){0,4096}+)(?P=quote)"""
    rb"""|(?P<word>[^\s,\[\](){}"'`\\]++))(?P<key>:| ?=|(?<=:)|(?=\())?"""
)
_JOINED_KEY_PATTERN = re.compile(rb"[\w.-]++[:=](?=[^=/])")
"""A key with no space before its value, as in `admin=value` and Go's `map[admin:value]`."""
_COMMENT_WORD_PATTERN = re.compile(rb"""[^\s,;:="'`()]++(?<!\.)|[^\s,;:="'`().]++""")
_SETTING_SIGN_PATTERN = re.compile(rb"""[="'{]|map\[""")
_ITEM_END_PATTERN = re.compile(rb"[ \t]*+(?:[,#\r\n]|\\n|\](?!\()|\Z)")


def find_listed_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the secrets in each list and block whose name may be that of a secret."""
    starts = (match.span() for match in compile_re2_pattern(_START_PATTERN, ignore_case=True).finditer(raw))
    for (start, end), (next_start, _) in pairwise(chain(starts, [(len(raw), len(raw))])):
        name_start = start + len(_VARIABLE) * raw.startswith(_VARIABLE, start)
        name, _ = read_assignment_name(raw, name_start, min(end, name_start + 400))
        if may_name_secret(name):
            margin = find_key_margin(raw, start, end)
            is_setting = margin.starts_line or _SETTING_SIGN_PATTERN.search(raw, start, end) is not None
            yield from _find_block_secrets(
                raw, name, end, iter_block_lines(raw, end, next_start, margin), is_setting=is_setting
            )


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
    """Return whether the name is surely that of a secret, or is a plural such as `secrets` or `tokens`."""
    needed = SecretLikelihood.MAYBE if name.lower().endswith("s") else SecretLikelihood.SURE
    return rate_secret_likelihood(name) >= needed


def _find_block_secrets(
    raw: bytes, name: str, start: int, lines: Iterator[Span], *, is_setting: bool
) -> Iterator[SecretMatch]:
    has_brackets = not raw.endswith(b"\n", 0, start)
    depth = int(has_brackets)
    is_list = not has_brackets or (raw[start - 1] == ord("[") and not raw[start - 2 : start - 1].isalnum())
    for line_start, line_end in lines:
        for token in _TOKEN_PATTERN.finditer(raw, line_start, line_end):
            depth += bool(token["open"]) - bool(token["close"])
            is_list = is_list and token["key"] is None
            if has_brackets and not depth:
                return
            if token["comment"] and is_setting:
                yield from _find_secrets_in_comment(raw, name, token.span("comment"))
            if token["key"] is None and (token["text"] or token["word"]):
                follows_dash = token.start() == line_start and raw.endswith(b"- ", 0, line_start)
                is_whole = _ITEM_END_PATTERN.match(raw, token.end()) is not None
                is_item = is_list and is_whole and (depth == 1 if has_brackets else follows_dash)
                for span in (
                    [token.span("text")] if token["text"] else _split_joined_key(token, is_item=is_item)
                ):
                    if _is_secret(name, decode_byte_span(raw, *span), is_item=is_item, is_setting=is_setting):
                        yield SecretMatch(*span, infer_secret_kind(name), RANK_CONTEXT)


def _split_joined_key(token: re.Match[bytes], *, is_item: bool) -> list[Span]:
    start, end = token.span("word")
    key = _JOINED_KEY_PATTERN.match(token.string, start, end)
    if is_item or key is None or guards.is_placeholder(decode_byte_span(token.string, start, end)):
        return [(start, end)]
    return [(start, key.end() - 1), (key.end(), end)]


def _find_secrets_in_comment(raw: bytes, name: str, comment: Span) -> Iterator[SecretMatch]:
    """A comment is a sentence, so only a word with a digit counts there."""
    for word_match in _COMMENT_WORD_PATTERN.finditer(raw, *comment):
        word = decode_byte_span(raw, *word_match.span())
        is_suspect = any(map(str.isdigit, word)) and not word.isupper() and "//" not in word
        if is_suspect and _is_secret(name, word, is_item=False, is_setting=True):
            yield SecretMatch(*word_match.span(), infer_secret_kind(name), RANK_CONTEXT)


def _is_secret(name: str, value: str, *, is_item: bool, is_setting: bool) -> bool:
    if is_item and is_setting:
        holds_passwords = name.lower().endswith("passwords")
        is_suspect = holds_passwords or guards.is_uuid(value) or guards.is_secret_looking(value)
    elif is_item or (is_setting and _holds_secrets(name)):
        is_suspect = guards.is_password_looking(value) and not guards.is_kubernetes_name(value)
    else:
        return False
    return is_suspect and should_redact_value(name, value, quoted=False)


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
        "named-comment", "comments of YAML, TOML, HCL and shells", (b"#", b"//"), find_commented_secrets,
        ("pass", "word: ${NEW}  # was Zq8", FakeSecret(14)), "password: ${NEW}  # see INC0012345",
    ),
)  # fmt: skip
