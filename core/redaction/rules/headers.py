"""Rules for HTTP authentication headers and cookies, as printed by `curl -v`, in access logs and in error
messages.
"""

from __future__ import annotations

import base64
import binascii
from collections.abc import Iterator

from interlock.core.redaction import guards
from interlock.core.redaction.engine import compile_re2_pattern
from interlock.core.redaction.model import RANK_CONTEXT, RANK_FORMAT, SecretMatch
from interlock.core.redaction.rule import ALNUM, FakeSecret, Rule
from interlock.core.redaction.values import decode_byte_span

_BEARER_PATTERN = rb"(?i:\bbearer)(?: |%20|\+|\\?[\"']?: ?\\?[\"']?|=)+([\w.~+/=:-]{8,})"
_BASIC_AUTH_PATTERN = rb"(?i:\bbasic)(?: |%20|\+)+([A-Za-z0-9+/_-]{6,}={0,2})"
_AUTHORIZATION_PATTERN = (
    rb"(?i:authorization)\\?[\"']?(?:\s?[:=]\s?|,\s?)\[?\\?[\"']?(?:[A-Za-z][\w-]{2,20} )?"
    rb"([^\s\"',;\]}\\]{12,})"
)
_SIGV4_PATTERN = rb"Signature=([0-9a-f]{64})|Credential=([A-Z0-9]{16,32})/"
_COOKIE_HEADER_PATTERN = rb"(?i:\b(?:set-)?cookie2?)\\?[\"']?\s?[:=]\s?\[?\\?[\"']?([^\n\"'\x00\\]{3,})"
_COOKIE_PAIR_PATTERN = rb"(?:^|[;,\s])([\w.!#$%&*+^|~-]+)=([^;,\s]{3,})"
_COOKIE_ATTRIBUTES = frozenset(
    ("path", "domain", "expires", "max-age", "samesite", "version", "comment", "priority")
)


def find_bearer_tokens(raw: bytes) -> Iterator[SecretMatch]:
    """Find the token in `Bearer <token>`, with or without the header name."""
    for match in compile_re2_pattern(_BEARER_PATTERN).finditer(raw):
        token = decode_byte_span(raw, *match.span(1))
        if guards.is_secret_looking(token) and not guards.is_placeholder(token):
            yield SecretMatch(*match.span(1), "token", RANK_FORMAT)


def find_basic_auth_credentials(raw: bytes) -> Iterator[SecretMatch]:
    """Find the credentials in `Basic <base64 of user:password>`.

    Any other text after "Basic" is treated as prose.
    """
    for match in compile_re2_pattern(_BASIC_AUTH_PATTERN).finditer(raw):
        if b":" in _decode_base64_or_empty(match.group(1)):
            yield SecretMatch(*match.span(1), "basic-auth", RANK_FORMAT)


def _decode_base64_or_empty(encoded: bytes) -> bytes:
    try:
        return base64.b64decode(
            encoded.rstrip(b"=") + b"=" * (-len(encoded.rstrip(b"=")) % 4), altchars=b"-_"
        )
    except binascii.Error, ValueError:
        return b""


def find_authorization_header_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find a secret-looking value of at least 12 characters in an `Authorization` header.

    The header may use any scheme, and may be unquoted or in a dict or list of headers.
    """
    for match in compile_re2_pattern(_AUTHORIZATION_PATTERN).finditer(raw):
        credential = decode_byte_span(raw, *match.span(1))
        if guards.is_secret_looking(credential):
            yield SecretMatch(*match.span(1), "token", RANK_CONTEXT)


def find_aws_sigv4_secrets(raw: bytes) -> Iterator[SecretMatch]:
    """Find the signature and the key id in an AWS4-HMAC-SHA256 header."""
    for match in compile_re2_pattern(_SIGV4_PATTERN).finditer(raw):
        yield SecretMatch(*match.span(1 if match.start(1) >= 0 else 2), "aws-signature", RANK_FORMAT)


def find_cookie_values(raw: bytes) -> Iterator[SecretMatch]:
    """Find the values in `Cookie` and `Set-Cookie` headers.

    Cookie names, attributes, numbers, placeholders and values under three characters stay visible.
    """
    for match in compile_re2_pattern(_COOKIE_HEADER_PATTERN).finditer(raw):
        header_value_start = match.start(1)
        for cookie in compile_re2_pattern(_COOKIE_PAIR_PATTERN).finditer(match.group(1)):
            name, value = (
                cookie.group(1).decode("ascii", "replace"),
                cookie.group(2).decode("utf-8", "replace"),
            )
            if (
                name.lower() not in _COOKIE_ATTRIBUTES
                and not guards.is_placeholder(value)
                and not guards.is_number(value)
            ):
                yield SecretMatch(
                    header_value_start + cookie.start(2),
                    header_value_start + cookie.end(2),
                    "cookie",
                    RANK_CONTEXT,
                )


RULES: tuple[Rule, ...] = (
    Rule(
        "bearer", "RFC 6750", (b"earer", b"BEARER"), find_bearer_tokens, ("Authorization: Bear", "er ", FakeSecret(32)),
        "the bearer of this message: Bearer <token>",
    ),
    Rule(
        "basic-auth", "RFC 7617", (b"asic", b"BASIC"), find_basic_auth_credentials, ("Authorization: Bas", "ic c3ZjOm", FakeSecret(14, "abcd2345"), "=="),
        "Basic authentication is disabled; basic kubernetes networking",
    ),
    Rule(
        "authorization", "RFC 9110 section 11.6.2", (b"uthorization", b"UTHORIZATION"), find_authorization_header_secrets,
        ("proxy-authorization: ", FakeSecret(30, ALNUM)), "Authorization: required",
    ),
    Rule(
        "aws-signature", "AWS Signature Version 4", (b"Signature=", b"Credential="), find_aws_sigv4_secrets,
        ("AWS4-HMAC-SHA256 SignedHeaders=host, Signa", "ture=", FakeSecret(64, "0123456789abcdef")), "Signature=valid",
    ),
    Rule(
        "cookie", "RFC 6265", (b"ookie", b"OOKIE"), find_cookie_values, ("Set-Cookie: sess", "ion=", FakeSecret(24), "; Path=/; HttpOnly"),
        "Set-Cookie: lang=; Path=/; Max-Age=3600",
    ),
)  # fmt: skip
