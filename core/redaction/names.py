"""Decides whether the name of a key, variable or header indicates a secret.

The words in the name decide, not a list of names, so `db_password`, `dbPassword`, `DB-PASSWORD_2` and
`spring.datasource.password` are treated alike. `max_tokens`, `secretName`, `token_url` and `partition_key`
are not secrets. A name rated `MAYBE` also needs a value that looks random. Where further words follow
the secret's word, as in `password_replica` and `password_policy`, the value decides too.
"""

from __future__ import annotations

import re
from collections.abc import Sequence
from enum import IntEnum
from functools import lru_cache
from itertools import takewhile


class SecretLikelihood(IntEnum):
    """How strongly a name indicates a secret."""

    NO = 0
    MAYBE = 1
    SURE = 2


# A name that contains none of these stems can be skipped. The patterns that search for names use them.
SECRET_NAME_STEMS = (
    "pass|pwd|phrase|secret|token|key|auth|cred|cookie|dsn|jwt|bearer|cvv|cvc|csc|otp|pin|pat|sas|signature"  # noqa: S105 - not a credential
    "|hmac|security|session|sess|mnemonic|connection|conn|webhook|pw|salt|sid|license|licence|private|_wo\\b"
)

_NAME_WORD_PATTERN = re.compile(r"[A-Z]+(?![a-z])|[A-Z]?[a-z]+|[0-9]+")
_PASSWORD_WORDS = {
    "password",
    "passwd",
    "pwd",
    "passphrase",
    "passcode",
    "passwort",
    "pass",
    "pw",
    "phrase",
    "psk",
    "rootpw",
    "bindpw",
    "requirepass",
    "masterauth",
}
_SECRET_WORDS = {
    *_PASSWORD_WORDS, "secret", "token", "apikey", "credential", "credentials", "creds", "cred", "authorization",
    "pat", "jwt", "bearer", "cookie", "cvv", "cvc", "cvv2", "cvc2", "csc", "otp", "totp", "mnemonic", "sas",
    "accesskey", "secretkey", "privatekey", "signingkey", "accountkey", "authkey", "authtoken", "connectionstring",
    "sessionid", "jsessionid", "phpsessid", "dsn", "hmac", "keytab", "pgpass", "passwords", "pin",
}  # fmt: skip
_SECRET_WORD_ENDINGS = (
    "storepass",
    "keypass",
    "userpass",
    "password",
    "passwd",
    "passphrase",
    "secret",
    "token",
    "apikey",
    "secretkey",
    "accesskey",
    "privatekey",
)
# One of these words before `key` names a credential. "routing" is left out: a routing key is a credential at
# PagerDuty but not in AMQP, so its value decides.
_SECRET_KEY_QUALIFIERS = {
    "access", "account", "admin", "aes", "api", "app", "application", "auth", "client", "crypto", "decryption",
    "deploy", "ecdsa", "ed25519", "encryption", "gpg", "hmac", "host", "integration", "jwk", "jwt", "licence",
    "license", "master", "openai", "pgp", "private", "priv", "root", "rsa", "sas", "secret",
    "security", "sendgrid", "server", "service", "session", "shared", "signing", "signature", "ssh", "ssl",
    "storage", "stripe", "subscription", "tls", "token", "unseal", "vault", "webhook", "write", "ingest",
    "ingestion", "insert", "mailgun", "twilio", "datadog", "dd", "anthropic", "live", "x",
}  # fmt: skip
_NON_SECRET_KEY_QUALIFIERS = {
    "public", "partition", "sort", "primary", "foreign", "cache", "hash", "row", "object", "map", "label",
    "config", "range", "composite", "topology", "group", "index", "event", "message", "sharding", "shard",
    "lock", "metric", "tag", "annotation", "field", "column", "join", "idempotency", "dedup", "dictionary",
    "json", "yaml", "name", "i18n", "translation", "registry", "hot", "kms", "cmk", "bucket", "s3", "file",
    "match", "selector", "query", "unique", "alias", "log", "resource", "item", "property", "env", "pub",
}  # fmt: skip
# Words that may follow the deciding word in the name of a secret: `password_new`, `client-key-data`,
# `SecretString`.
_NEUTRAL_SUFFIXES = {
    "value", "old", "new", "current", "previous", "next", "prod", "production", "dev", "staging", "stage", "test",
    "live", "b64", "base64", "plain", "plaintext", "text", "data", "string", "str", "hash", "hashed", "confirm",
    "confirmation", "again", "encoded", "raw", "content", "contents", "pem", "backup", "default", "primary",
    "secondary", "main", "env", "base", "rw", "ro", "readonly", "v",
}  # fmt: skip
_NON_SECRET_PREFIXES = {"existing", "pull", "image", "max", "min", "num", "number", "total", "count", "no", "has", "is",
              "use", "enable", "require", "requires", "allow", "disable", "missing", "invalid"}  # fmt: skip

WRITE_ONLY_SUFFIX = "_wo"
"""Terraform's providers end the name of each write-only argument with it."""
_POINTER_WORDS = ("id", "name", "ref", "version")
"""A name that ends with one of these only points at a secret."""
_PASSWORD_LABEL_PATTERN = re.compile(r"pass(?:w|phrase|code)|pwd", re.IGNORECASE)


def split_name_into_words(name: str) -> list[str]:
    """Split a name into lower-case words. For example, `dbPassword-2` gives db, password and 2."""
    return [word.lower() for word in _NAME_WORD_PATTERN.findall(name[-120:])]


@lru_cache(maxsize=8192)
def rate_secret_likelihood(name: str) -> SecretLikelihood:
    """Return how strongly the name indicates a secret."""
    if name.endswith(WRITE_ONLY_SUFFIX) or is_password_label(name):
        return SecretLikelihood.SURE
    return _rate_last_words(split_name_into_words(name))


@lru_cache(maxsize=8192)
def is_password_label(name: str) -> bool:
    """Return whether the name's subject is a password, as in `Admin password` and `Password for backup`."""
    subject_words = list(takewhile(lambda word: word not in ("for", "of"), split_name_into_words(name)))
    return (
        has_password_word(" ".join(subject_words))
        and _rate_last_words(subject_words) is SecretLikelihood.SURE
    )


@lru_cache(maxsize=8192)
def may_name_secret(name: str) -> bool:
    """Return whether any value could be a secret under this name. A secret's word can have further words after it."""
    if rate_secret_likelihood(name) is not SecretLikelihood.NO or is_key_id_name(name):
        return True
    name_words = split_name_into_words(name)
    if not name_words or is_pointer_name(name):
        return False
    return any(
        _rate_last_words(name_words[:end]) is SecretLikelihood.SURE for end in range(1, len(name_words))
    )


def is_pointer_name(name: str) -> bool:
    """Return whether a name only identifies something, as `signing_key_id` and `KEY_IDS_PREVIOUS` do."""
    name_words = _drop_neutral_suffixes(split_name_into_words(name))
    return bool(name_words) and name_words[-1].removesuffix("s") in _POINTER_WORDS


def is_key_id_name(name: str) -> bool:
    """Return whether a name is for the id of a key that may be secret, unlike `kms_key_id`."""
    name_words = _drop_neutral_suffixes(split_name_into_words(name))
    return (
        name_words[-2:] in (["key", "id"], ["key", "ids"])
        and _rate_last_words(name_words[:-1]) is not SecretLikelihood.NO
    )


def _drop_neutral_suffixes(words: Sequence[str]) -> list[str]:
    name_words = list(words)
    while len(name_words) > 1 and (name_words[-1] in _NEUTRAL_SUFFIXES or name_words[-1].isdigit()):
        name_words.pop()
    return name_words


def is_password_topic(name: str) -> bool:
    """Return whether `password` and two more words begin a name, which then is mostly about passwords."""
    name_words = split_name_into_words(name)
    return (
        len(name_words) > 2
        and has_password_word(name_words[0])
        and rate_secret_likelihood(name) is SecretLikelihood.NO
    )


def has_password_word(name: str) -> bool:
    """Unlike `is_password_name`, this takes no word with another meaning, such as `pass` or `code`."""
    return _PASSWORD_LABEL_PATTERN.search(name) is not None


def _rate_last_words(words: Sequence[str]) -> SecretLikelihood:
    if tuple(words[-2:]) in _SECRET_WORD_PAIRS:
        return SecretLikelihood.SURE
    name_words = _drop_neutral_suffixes(words)
    if not name_words:
        return SecretLikelihood.NO
    last_word, previous_word = name_words[-1], name_words[-2] if len(name_words) > 1 else ""
    if last_word in ("key", "keys"):
        return _rate_key_secret_likelihood(previous_word)
    if (previous_word, last_word) in _SECRET_WORD_PAIRS:
        return SecretLikelihood.SURE
    if (previous_word, last_word) == ("key", "id"):
        # A key id is normally public. The ids of AWS access keys and Google private keys are half of a
        # credential.
        qualifier = name_words[-3] if len(name_words) > 2 else ""
        if qualifier == "secret":  # people write `AWS_SECRET_KEY_ID` for the other half
            return SecretLikelihood.MAYBE
        return SecretLikelihood.SURE if qualifier in ("access", "private") else SecretLikelihood.NO
    if previous_word in _NON_SECRET_PREFIXES or (
        name_words[0] in _NON_SECRET_PREFIXES and last_word not in _PASSWORD_WORDS
    ):
        return SecretLikelihood.NO
    if last_word in _SECRET_WORDS or last_word.endswith(_SECRET_WORD_ENDINGS):
        return SecretLikelihood.SURE
    return (
        SecretLikelihood.MAYBE
        if last_word in _POSSIBLE_SECRET_WORDS or _is_compound_secret_word(last_word)
        else SecretLikelihood.NO
    )


_SECRET_WORD_PAIRS = {
    ("session", "id"), ("connection", "string"), ("connection", "str"), ("conn", "str"),
    ("webhook", "url"), ("security", "code"), ("card", "code"), ("account", "key"), ("verification", "code"),
    ("api", "secret"), ("connect", "sid"), ("pass", "word"), ("pass", "phrase"), ("access", "code"),
}  # fmt: skip
_SURE_WORDS = {"keys?", WRITE_ONLY_SUFFIX, *_SECRET_WORDS, *_SECRET_WORD_ENDINGS}
SURE_NAME_REGEX = (
    f"(?i:{'|'.join(sorted({*_SURE_WORDS, *map('[^a-z]*'.join, _SECRET_WORD_PAIRS)}))})(?:[^a-z]|$)"
)
"""Has a match in every name that is `SURE`, or whose first words are."""
_POSSIBLE_SECRET_WORDS = {
    "auth",
    "session",
    "salt",
    "webhook",
    "signature",
    "sig",
    "secrets",
    "tokens",
    "license",
    "licence",
    "sid",
    "hmac",
}


def _rate_key_secret_likelihood(qualifier: str) -> SecretLikelihood:
    if not qualifier or qualifier in _NON_SECRET_KEY_QUALIFIERS or qualifier in _NON_SECRET_PREFIXES:
        return SecretLikelihood.NO
    return SecretLikelihood.SURE if qualifier in _SECRET_KEY_QUALIFIERS else SecretLikelihood.MAYBE


def _is_compound_secret_word(word: str) -> bool:
    """Return whether the word is a compound such as `apikey` or `dbpass`, unlike `monkey` or `compass`."""
    return word.endswith("pwd") or any(
        word.endswith(ending)
        and word.removesuffix(ending) in {*_SECRET_KEY_QUALIFIERS, *_CREDENTIAL_OWNER_WORDS}
        for ending in ("key", "keys", "pass")
    )


_CREDENTIAL_OWNER_WORDS = {
    "db",
    "my",
    "user",
    "root",
    "smtp",
    "mail",
    "redis",
    "sql",
    "mysql",
    "pg",
    "postgres",
    "mongo",
    "login",
    "ftp",
}


@lru_cache(maxsize=8192)
def is_password_name(name: str) -> bool:
    """Return whether the name refers to a secret that people type.

    Its value may then be a plain word or a number.
    """
    return any(
        word in _PASSWORD_WORDS or word.endswith(("password", "passwd"))
        for word in split_name_into_words(name)
    ) or bool({"cvv", "cvc", "csc", "pin", "otp", "code"} & set(split_name_into_words(name)))


@lru_cache(maxsize=8192)
def infer_secret_kind(name: str) -> str:
    """Return the kind of secret, such as `password` or `token`, that a key name indicates.

    The kind is shown in the redaction marker. The default is `key`.
    """
    name_words = set(split_name_into_words(name))
    for kind, kind_words in _WORDS_BY_SECRET_KIND:
        if name_words & kind_words:
            return kind
    return "password" if is_password_name(name) else "key"


_WORDS_BY_SECRET_KIND: tuple[tuple[str, set[str]], ...] = (
    ("cvv", {"cvv", "cvc", "csc", "cvv2", "cvc2"}),
    ("password", _PASSWORD_WORDS),
    ("private-key", {"private", "pem", "privatekey"}),
    ("token", {"token", "jwt", "bearer", "pat", "authtoken", "auth", "authorization"}),
    ("secret", {"secret"}),
    ("cookie", {"cookie", "session", "jsessionid"}),
    ("credential", {"credential", "credentials", "creds", "dsn", "connection"}),
)
