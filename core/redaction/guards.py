"""Predicates that distinguish a secret from a placeholder, reference, size, path or ordinary word.

They are plain functions that work on short text.
"""

from __future__ import annotations

import re

from interlock.core.text.linear_regex import compile_linear

_PLACEHOLDER_PATTERN = re.compile(
    r"(?:null|none|nil|undefined|true|false|yes|no|on|off|n/?a|tbd|unset|empty|redacted|masked|hidden|omitted"
    r"|\W*redacted\W*|\W*masked\W*|\W*sensitive(?: value)?\W*|\(known after apply\)|todo|x{3,}|\*+|\.{3,}|-+|_+"
    r"|your[-_ ].*|my[-_ ](?:secret|token|password|api[-_ ]?key)|placeholder|example|dummy)",
    re.IGNORECASE,
)
_LINKING_WORDS = frozenset(
    [
        "the",
        "a",
        "an",
        "is",
        "was",
        "for",
        "from",
        "has",
        "must",
        "should",
        "cannot",
        "could",
        "will",
        "may",
        "and",
        "or",
        "of",
        "to",
        "in",
        "on",
        "with",
        "without",
        "by",
        "not",
        "it",
        "failed",
    ]
)
_COMMON_WORDS = _LINKING_WORDS | frozenset(
    [
        "enabled",
        "disabled",
        "required",
        "read",
        "write",
        "optional",
        "invalid",
        "expired",
        "missing",
        "unauthorized",
        "forbidden",
        "valid",
        "ok",
        "failure",
        "error",
        "string",
        "str",
        "int",
        "integer",
        "bool",
        "boolean",
        "bytes",
        "byte",
        "object",
        "number",
        "array",
        "list",
        "dict",
        "any",
        "text",
        "char",
        "varchar",
        "uuid",
        "opaque",
        "basic",
        "bearer",
        "digest",
        "negotiate",
        "ntlm",
        "oauth",
        "oauth2",
        "oidc",
        "ldap",
        "saml",
        "jwt",
        "token",
        "password",
        "secret",
        "auto",
        "default",
        "unknown",
        "authentication",
        "authorization",
        "verification",
        "mismatch",
        "incorrect",
        "wrong",
        "changed",
        "reset",
        "rotated",
        "set",
        "unset",
        "found",
        "created",
        "deleted",
        "updated",
        "configured",
        "unchanged",
        "present",
        "absent",
        "denied",
        "accepted",
        "rejected",
        "revoked",
        "anonymous",
        "kubernetes",
        "at",
        "pending",
        "active",
        "inactive",
        "never",
        "always",
        "allow",
        "deny",
        "permit",
        "prompt",
        "trust",
        "scram-sha-256",
        "md5",
        "peer",
        "ident",
        "reject",
    ]
)
_PROSE_WORDS = _LINKING_WORDS | frozenset(
    [
        "are",
        "have",
        "can",
        "no",
        "this",
        "that",
        "be",
        "been",
        "when",
        "if",
        "your",
    ]
)
_NUMBER_PATTERN = re.compile(r"[-+]?[\d,_]+(?:\.\d+)?|0x[0-9a-fA-F]{1,16}(?:,.*)?")
_QUANTITY_PATTERN = re.compile(
    r"[-+]?\d+(?:\.\d+)?\s*(?:ns|us|µs|ms|s|sec|secs|seconds|m|min|mins|minutes|h|hours?|d|days?|[KMGTP]i?B?|B|bytes|%|x)",
    re.IGNORECASE,
)
_DATE_PATTERN = re.compile(r"\d{4}-\d\d-\d\d(?:[T ]\d\d:\d\d[\d:.]*(?:Z|[+-]\d\d:?\d\d)?)?")
_REFERENCE_PATTERN = re.compile(
    r"(?:\$\{.*|\$\(.*|\$[A-Za-z_]\w*|\$__[a-z]+\{.*|\$[a-z]+(?:[.:-][a-z]+){2,}|\{\{.*|%\{.*|%[A-Za-z_]\w*%|<.*|\(.*|@\w+@|!(?:Ref|Sub|GetAtt|vault|env)\b.*"
    r"|(?:vault|ssm|secretsmanager|env|file|op|ref|sops|arn|projects?|keyring|urn):.*"
    r"|projects/[\w-]+/secrets/.*|arn:aws[\w-]*:.*|sha(?:1|256|384|512):[0-9a-fA-F]+|[{\[]\s*)",
    re.IGNORECASE | re.DOTALL,
)
_CODE_EXPRESSION_PATTERN = compile_linear(
    r"(?:var|local|data|module|each|self|path|terraform|process|os|env|config|cfg|conf|settings|secrets?|vault|ssm|this"
    r"|args|opts|options|params|ctx|context|request|req|response|resp|spec|values|\.values|aws|google|azurerm|random"
    r"|\w*random_(?:password|string|id)|\w+_\w+\.\w+)\.[A-Za-z_][\w.\[\]\"'*-]*|[A-Za-z_][\w.]*\([^\n]*"
    r"|(?:dependency\.[\w-]+\.outputs|include\.[\w-]+\.(?:locals|inputs)"
    r"|(?:aws|azuread|azurerm|google|kubernetes|random|tls|vault)_\w+\.[\w\[\].*-]+)\.[A-Za-z_][\w.\[\]*-]*"
    r"|[A-Z][A-Za-z]+\{[0-9a-f]{4,16}\b.*|[A-Za-z_][\w.]*\[[\"'\w.*-]+\]?.*",
    ignore_case=True,
)
_UNCLOSED_WORD_PATTERN = re.compile(r"(?=.*\d)[A-Za-z0-9]+[(\[][A-Za-z0-9]+")
"""A word with one bracket in it is a password, and no call."""
_PATH_PATTERN = re.compile(
    r"(?:~|\.{1,2})?/[\w.@%+-]+(?:/[\w.@%+-]*)*|[A-Za-z]:\\[\w.\\ -]+|[\w./-]+\.(?:pem|key|crt|jks|p12|keytab)"
)
_OBJECT_NAME_PATTERN = re.compile(r"[a-z][a-z0-9]*(?:[-.][a-z0-9]+)*")
_ALPHANUMERIC_RUN_PATTERN = re.compile(r"[A-Za-z0-9]+")
_UUID_PATTERN = re.compile(r"[0-9a-f]{8}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{4}-[0-9a-f]{12}", re.IGNORECASE)
_CHAR_CLASS_CHANGE_PATTERN = re.compile(
    r"(?<=[a-z])[A-Z0-9]|(?<=[A-Z])[0-9]|(?<=[0-9])[A-Za-z]|(?<=[A-Z][A-Z])[a-z]"
)


def is_placeholder(value: str) -> bool:
    """Return whether the value is empty, a mask, a template or a reference to a secret stored elsewhere."""
    prefix = value[:200].strip()
    return (
        not prefix
        or bool(_PLACEHOLDER_PATTERN.fullmatch(prefix) or _REFERENCE_PATTERN.fullmatch(prefix))
        or len(set(prefix)) == 1
    )


def is_code_expression(value: str) -> bool:
    """Return whether the value is an expression that reads the secret from elsewhere.

    Examples are `var.db_password`, `os.environ["X"]` and `getenv("X")`.
    """
    return (
        len(value) < 200
        and _CODE_EXPRESSION_PATTERN.fullmatch(value) is not None
        and not _UNCLOSED_WORD_PATTERN.fullmatch(value)
        and not is_random_looking(value)
    )


def is_quantity_or_date(value: str) -> bool:
    """Return whether the value is a size, duration, date or percentage."""
    return (
        bool(_QUANTITY_PATTERN.fullmatch(value[:60]) or _DATE_PATTERN.fullmatch(value[:40]))
        and len(value) <= 40
    )


_DSN_CREDENTIAL_PATTERN = re.compile(
    r"(?i)@(?:tcp|udp|unix)\(|(?:password|pwd|accountkey|sharedaccesskey|sharedaccesssignature)\s?="
)


def is_url_or_connection_string(value: str) -> bool:
    """Return whether the value is any URL, or a connection string that has a password.

    Other rules find a password inside it.
    """
    return "://" in value[:60] or _DSN_CREDENTIAL_PATTERN.search(value[:2_000]) is not None


def is_number(value: str) -> bool:
    """Return whether the value is a decimal or hexadecimal number."""
    return len(value) < 40 and _NUMBER_PATTERN.fullmatch(value) is not None


def is_file_path(value: str) -> bool:
    """Return whether the value is a file path with no random-looking part.

    The parts are checked because base64 can also start with a slash.
    """
    if len(value) > 250 or _PATH_PATTERN.fullmatch(value) is None:
        return False
    return "+" not in value and not any(is_random_looking(part) for part in re.split(r"[/\\]", value))


def is_common_word(value: str) -> bool:
    """Return whether the value is a known status, type or filler word."""
    return len(value) < 40 and value.lower().strip(".,;:!?()[]") in _COMMON_WORDS


def is_kubernetes_name(value: str) -> bool:
    """Return whether the value is a valid Kubernetes object name that does not look random."""
    return (
        len(value) < 64 and _OBJECT_NAME_PATTERN.fullmatch(value) is not None and not is_random_looking(value)
    )


def is_prose(text: str) -> bool:
    """Return whether one of the first eight words is a common English word, such as "the" or "is".

    Such text is taken as part of a sentence rather than a passphrase.
    """
    return any(word in _PROSE_WORDS for word in text.lower().split()[:8])


def is_uuid(value: str) -> bool:
    """Return whether the value is a UUID, which is far more often an identifier than a secret."""
    return _UUID_PATTERN.fullmatch(value) is not None


def is_random_looking(value: str) -> bool:
    """Return whether the value looks random, unlike a word, a name or a path.

    A value looks random if it has a long run of letters and digits that often changes character class.
    """
    longest_run = max(_ALPHANUMERIC_RUN_PATTERN.findall(value[:400]), key=len, default="")
    if len(longest_run) < 12:
        return False
    digit_count = sum(map(str.isdigit, longest_run))
    uppercase_count = sum(map(str.isupper, longest_run))
    if digit_count == len(longest_run) or not digit_count:
        return False
    if digit_count + sum(map(longest_run.lower().count, "abcdef")) == len(longest_run):
        return len(longest_run) >= 32
    is_mixed_case = 0 < uppercase_count < len(longest_run) - digit_count
    return _count_character_class_changes(longest_run) * (5 if is_mixed_case else 4) >= len(longest_run) and (
        is_mixed_case or len(longest_run) >= 20
    )


def is_secret_looking(value: str) -> bool:
    """Return whether a word in running text looks like a secret.

    It does if it looks random, or if it mixes letters, digits or symbols as passwords do.
    """
    value = value[:400]
    if is_random_looking(value):
        return True
    char_class_count = sum(pattern.search(value) is not None for pattern in _CHAR_CLASS_PATTERNS)
    return (
        len(value) >= 6
        and char_class_count >= 2
        and not _PATH_PATTERN.fullmatch(value)
        and not is_uuid(value)
    )


def is_password_looking(value: str) -> bool:
    """Return whether a value is random or a typed password, and so no number, name, mode or algorithm."""
    return is_random_looking(value) or _TYPED_PASSWORD_PATTERN.fullmatch(value[:200]) is not None


_TYPED_PASSWORD_PATTERN = re.compile(
    r"[a-z]{15,}|(?=.{8})(?:[A-Za-z]++\d{2,}+|(?=.*[A-Z])(?=.*[a-z])(?=.*\d)[A-Za-z\d]++"
    r"|(?=.*[A-Za-z])(?=.*[!#$%^&*?+~])[\w!#$%^&*?+~@.-]++)"
)
"""Joined words, a word with a number, or a mix of capitals, small letters and digits, or of letters and symbols."""
_CHAR_CLASS_PATTERNS = tuple(re.compile(pattern) for pattern in (r"[^\W\d_]", r"\d", r"[!#$%^&*?+=~@]"))


def _count_character_class_changes(run: str) -> int:
    return len(_CHAR_CLASS_CHANGE_PATTERN.findall(run))
