"""Decides from a key's name and its value whether the value must be redacted.

Plain text and parsed documents both use this one rule.
"""

from __future__ import annotations

import re

from interlock.core.redaction import guards
from interlock.core.redaction.names import (
    SecretLikelihood,
    has_password_word,
    infer_secret_kind,
    is_key_id_name,
    is_password_name,
    is_password_topic,
    may_name_secret,
    rate_secret_likelihood,
    split_name_into_words,
)

_WORDS_PATTERN = re.compile(r"[a-z]{1,14}\d?(?:[-_/][a-z]{1,14}\d?)*|[A-Z]{1,14}\d?(?:_[A-Z]{1,14}\d?)+")
_REFERENCE_NAME_PATTERN = re.compile(
    r"\b(?:existing .{0,40}secret|(?:tls|ca|cert|credentials|password|config|env|from) secret)(?: key)?$"
)
_SETTINGS_FILE_PATTERN = re.compile(r"(?:[a-z]{1,14}[-_/]){0,8}[a-z]{1,14}\.(?:json|ya?ml)")
_CODE_OR_ALGORITHM_PATTERN = re.compile(
    r"[A-Z]{2,}\d{5,}|(?=.*[a-z])(?:[A-Z][a-z]{2,}+|(?:[A-Z](?![a-z])){3,}+\d{0,3}+){3,}"
)
"""Such as `ORA28001`, or words whose only digits end an acronym, as in `PBKDF2WithHmacSHA512`."""
_NAME_WITH_STRUCTURE_PATTERN = re.compile(r"[\s/:(\[{]|\.[a-z]{2,}$")
"""A part of a sentence, a path, an expression, a host or a file's name."""
_ERROR_CODE_PATTERN = re.compile(r"[A-Z]++(?:-\d++|(?:_[A-Z]++)++)")
"""Such as `ORA-01017` or `NT_STATUS_ACCESS_DENIED`."""
_PLAIN_IDS_PATTERN = re.compile(r"[\w,-]++")
"""An id is one plain token. More than that, as in `id:secret`, may hold the key itself."""
_IMPROVISED_SECRET_WORDS = frozenset({"my", "super", "very", "top", "secret", "insecure", "change", "this"})


def should_redact_value(name: str, value: str, *, quoted: bool = True, prose: bool = False) -> bool:
    """Return whether `value`, stored under the key `name`, is a secret.

    Set `prose` if the name and the value may be words of a sentence rather than a setting.
    """
    likelihood = rate_secret_likelihood(name)
    if (
        not may_name_secret(name)
        or not 2 < len(value) < 1_000_000
        or not any(char > " " for char in value[:64])
    ):
        return False
    if guards.is_placeholder(value) or guards.is_quantity_or_date(value) or _is_name_of_secret(name, value):
        return False
    if likelihood is SecretLikelihood.NO and is_key_id_name(name) and _PLAIN_IDS_PATTERN.fullmatch(value):
        return False
    if likelihood is not SecretLikelihood.SURE:
        is_sentence = likelihood is SecretLikelihood.NO and " " in value.strip() and not is_key_id_name(name)
        if is_sentence or guards.is_uuid(value) or "://" in value[:40]:
            return False
        if has_password_word(name):
            return _may_be_password(name, value[:400])
        return guards.is_random_looking(value)
    return _should_redact_under_secret_name(name, value, quoted=quoted, prose=prose)


def _may_be_password(name: str, value: str) -> bool:
    if is_password_topic(name) and value.isalnum():  # mostly an id or a mode
        return guards.is_password_looking(value) and not _CODE_OR_ALGORITHM_PATTERN.fullmatch(value)
    return is_telling_password(value) and not guards.is_common_word(value)


def is_telling_password(value: str) -> bool:
    """Return whether a value looks like a password, or is one word that mixes letters with digits or symbols."""
    if _ERROR_CODE_PATTERN.fullmatch(value):
        return False
    return guards.is_password_looking(value) or (
        guards.is_secret_looking(value) and not _NAME_WITH_STRUCTURE_PATTERN.search(value)
    )


def may_be_resource_name(name: str, value: str) -> bool:
    """Return whether a hidden value may as well name a thing, as under `TLS_SECRET` or `PASSWORD_RESET_QUEUE`."""
    if is_password_topic(name):
        return guards.is_kubernetes_name(value) or value.rstrip("0123456789").isalpha()
    is_reference = _REFERENCE_NAME_PATTERN.search(" ".join(split_name_into_words(name))) is not None
    return is_reference and "-" in value and guards.is_kubernetes_name(value) and not guards.is_uuid(value)


def _is_name_of_secret(name: str, value: str) -> bool:
    """Return whether the value only names a secret, as in `api_key: prod/datadog/api-key` or `tlsSecret: shop-tls`.

    People choose plain words for passwords and signing secrets, so under such names these stay redacted.
    """
    if _SETTINGS_FILE_PATTERN.fullmatch(value) and not is_password_name(name):
        return True
    if len(value) > 120 or not _WORDS_PATTERN.fullmatch(value):
        return False
    # Charts name a Secret under such keys. A variable such as CONFIG_SECRET holds the secret itself.
    is_chart_key = ("_" not in name and not name.isupper()) or "existing" in name.lower()
    if is_chart_key and _REFERENCE_NAME_PATTERN.search(" ".join(split_name_into_words(name))):
        return True
    if rate_secret_likelihood(value) is not SecretLikelihood.SURE:
        return False
    if value.count("/") >= 2 or _is_variable_named_after_key(name, value):
        return True
    if not _IMPROVISED_SECRET_WORDS.isdisjoint(split_name_into_words(value)):
        return False
    return name == "secretKey" or infer_secret_kind(name) in ("key", "credential", "private-key")


def _is_variable_named_after_key(name: str, value: str) -> bool:
    """Return whether an upper-case name repeats the key's last two words, as in `WAF_SECRET: PROD_WAF_SECRET`."""
    value_words = split_name_into_words(value)
    name_words = split_name_into_words(name)
    added_words = set(value_words) - set(name_words)
    if any(word.isdigit() or word in _IMPROVISED_SECRET_WORDS for word in added_words):
        return False
    return value.isupper() and value_words[-2:] == name_words[-2:]


def _should_redact_under_secret_name(name: str, value: str, *, quoted: bool, prose: bool) -> bool:
    if name == "passwd" and value.split(maxsplit=1)[0] in ("files", "compat", "sss"):
        return False  # nsswitch.conf lists where accounts are looked up
    if guards.is_number(value):
        return _is_numeric_secret(name, value)
    if infer_secret_kind(split_name_into_words(name)[-1]) == "cvv" and not _may_hold_card_code(value):
        return False
    if infer_secret_kind(name) == "credential" and guards.is_url_or_connection_string(value):
        return False  # a connection string: other rules redact its password and keep its host
    if guards.is_file_path(value) or (not quoted and guards.is_code_expression(value)) or _is_url(value):
        return False
    if not any(char.isalnum() for char in value[:256]):
        return is_password_name(name) and len(value) >= 6
    if prose:
        return guards.is_secret_looking(value) or (
            has_password_word(name) and guards.is_password_looking(value)
        )
    if guards.is_common_word(value) and not (quoted and is_password_name(name) and len(value) > 7):
        return False
    return not (
        split_name_into_words(name)[-1:] == ["secret"]
        and len(split_name_into_words(name)) == 1
        and guards.is_kubernetes_name(value)
        and "-" in value
    )


def _may_hold_card_code(value: str) -> bool:
    """Return whether the value has enough digits for a card's security code, or may be an encrypted one."""
    return sum(map(str.isdigit, value[:400])) >= 3 or guards.is_random_looking(value) or value.endswith("=")


def _is_numeric_secret(name: str, value: str) -> bool:
    name_words = split_name_into_words(name)
    if {"cvv", "cvc", "csc", "cvv2", "cvc2"} & set(name_words) or "code" in name_words[-1:]:
        return value.isdigit() and 3 <= len(value) <= 4
    if name_words[-1:] in (["pass"], ["pw"], ["phrase"]) and len(value) < 6:
        return False
    if value.startswith("0x"):
        return False
    if is_password_name(name):
        return len(value) >= 4
    # Under "token", a number of up to 15 digits is usually a count, a position or a time.
    is_key = value.isdigit() and "token" not in name.lower()
    return len(value) >= (8 if is_key else 16)


def _is_url(value: str) -> bool:
    """Return whether the value is a URL.

    Credentials inside a URL are handled by the URL rules, which keep the host visible.
    """
    return "://" in value[:40] and " " not in value and not value.startswith("-----")
