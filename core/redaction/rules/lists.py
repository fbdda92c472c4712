"""The rule for a list or block under a secret's name, in brackets or on indented lines.

Each word in it that looks like a password is hidden. An item of a setting's plain list needs less: a digit or a symbol,
and under `passwords` not even that. A block ends where the next one begins, so the rule runs in linear time.
"""

from __future__ import annotations

import re
from collections.abc import Iterator
from itertools import chain, pairwise

from interlock.core.redaction import guards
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
from interlock.core.redaction.values import decode_byte_span, find_line_start

_NAME = rf"[\w.-]*(?:{SECRET_NAME_STEMS})[\w.-]*"
_OPENING = r"(?:[\w.\[\]]+ = )?(?:\[\])?[\w.]*[\[({]|(?:&[\w-]+|[|>][-+\d]*)?[ \t]*(?:#[^\n]*)?\r?\n"
_START_PATTERN = rf"""{_NAME}\\*["'`*]*[ \t]*(?:=>|:=|=|:\**)[ \t]*(?:{_OPENING})|variable "{_NAME}" \{{"""
_NAME_PATTERN = re.compile(rb'(?:variable ")?([\w.-]++)')
_MARGIN_PATTERN = re.compile(rb"(?:[ \t+~#>-]|\* |\d++\. )*+")
"""Indentation, with the signs of a diff, a comment and a bullet."""
_TOKEN_PATTERN = re.compile(
    rb"""(?P<open>[\[({])|(?P<close>[\])}])|\\[nrt]|(?<!\w)(?:\#|//)[^\n]*+"""
    rb"""|(?:b?(?P<quote>\\{0,7}+["'`])(?P<text>(?:(?!(?P=quote))\\?[^\n]){0,4096}+)(?P=quote)"""
    rb"""|(?P<word>[^\s,\[\](){}"'`\\]++))(?P<key>:| ?=|(?<=:)|(?=\())?"""
)
_ITEM_END_PATTERN = re.compile(rb"[ \t]*+(?:[,#\r\n]|\\n|\](?!\()|\Z)")


def find_listed_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the secrets in each list and block whose name may be that of a secret."""
    starts = (match.span() for match in compile_re2_pattern(_START_PATTERN, ignore_case=True).finditer(raw))
    for (start, end), (next_start, _) in pairwise(chain(starts, [(len(raw), len(raw))])):
        name_match = _NAME_PATTERN.match(raw, start)
        name = name_match[1].decode() if name_match else ""
        if not may_name_secret(name):
            continue
        line_start = find_line_start(raw, start)
        indent = _measure_margin(raw, line_start)
        starts_line = not raw[line_start + indent : start].strip(b"\"'*")
        is_setting = starts_line or any(sign in raw[start:end] for sign in b"=\"'{")
        for span, is_item in _iter_block_values(raw, end, next_start, indent):
            if _is_secret(name, decode_byte_span(raw, *span), is_item=is_item, is_setting=is_setting):
                yield SecretMatch(*span, infer_secret_kind(name), RANK_CONTEXT)


def _is_secret(name: str, value: str, *, is_item: bool, is_setting: bool) -> bool:
    if is_item and is_setting:
        holds_passwords = name.lower().endswith("passwords")
        is_suspect = holds_passwords or guards.is_uuid(value) or guards.is_secret_looking(value)
    elif is_item or (is_setting and rate_secret_likelihood(name) is SecretLikelihood.SURE):
        is_suspect = guards.is_password_looking(value) and not guards.is_kubernetes_name(value)
    else:
        return False
    return is_suspect and should_redact_value(name, value, quoted=False)


def _iter_block_values(
    raw: bytes, start: int, end: int, indent: int
) -> Iterator[tuple[tuple[int, int], bool]]:
    """Yield each word and quoted text that is no key, and whether it is a whole item of the outermost list."""
    has_brackets = not raw.endswith(b"\n", 0, start)
    depth = int(has_brackets)
    is_list = not has_brackets or (raw[start - 1] == ord("[") and not raw[start - 2 : start - 1].isalnum())
    for line_start, line_end in _iter_block_lines(raw, start, end, indent):
        for token in _TOKEN_PATTERN.finditer(raw, line_start, line_end):
            depth += bool(token["open"]) - bool(token["close"])
            is_list = is_list and token["key"] is None
            if has_brackets and not depth:
                return
            if token["key"] is None and (token["text"] or token["word"]):
                follows_dash = token.start() == line_start and raw.endswith(b"- ", 0, line_start)
                is_item = depth == 1 if has_brackets else follows_dash
                is_whole = _ITEM_END_PATTERN.match(raw, token.end()) is not None
                yield token.span("text" if token["text"] else "word"), is_list and is_item and is_whole


def _iter_block_lines(raw: bytes, start: int, end: int, indent: int) -> Iterator[tuple[int, int]]:
    """Yield the rest of the key's line, and each line with a wider margin, without that margin."""
    while start < end:
        line_end = raw.find(b"\n", start, end) + 1 or end
        if raw.endswith(b"\n", 0, start):
            margin = _measure_margin(raw, start)
            if margin <= indent and raw[start + margin : line_end].strip():
                return
            start += margin
        yield start, line_end
        start = line_end


def _measure_margin(raw: bytes, line_start: int) -> int:
    margin = _MARGIN_PATTERN.match(raw, line_start, line_start + 256)
    return len(margin[0]) if margin else 0


RULES: tuple[Rule, ...] = (
    Rule(
        "named-list", "lists and blocks of YAML, JSON, HCL and programs", (), find_listed_secrets,
        ("api_", "keys:\n- Zq8", FakeSecret(14)), "imagePullSecrets:\n- regcred",
    ),
)  # fmt: skip
