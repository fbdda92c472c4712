"""Parses label selectors as a Kubernetes API server does: `a=b,c!=d,e in (f,g),h notin (i),j,!k`.

It rejects the selectors that the server rejects, with the server's error messages. One exception is a redaction
marker in a key or a value, because the selector of a redacted workload must still find its redacted pods.
"""

from __future__ import annotations

import re
from collections.abc import Mapping
from dataclasses import dataclass
from typing import Literal

from interlock.core.errors import BadInput

Operator = Literal["=", "==", "!=", "in", "notin", "exists", "!", ">", "<"]
_MARKER_PATTERN = re.compile(r"<[a-z][^=!(),><\s]{3,120}>")
_TOKEN_PATTERN = re.compile(rf"(?:{_MARKER_PATTERN.pattern}|[^=!(),><\s])+|==|!=|[=!(),><]")
_NAME_PATTERN = re.compile(r"([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]")
_PREFIX_PATTERN = re.compile(r"[a-z0-9]([-a-z0-9]*[a-z0-9])?(\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*")
_OPERATORS = {"=", "==", "!=", "!", "(", ")", ",", ">", "<"}
MAX_LABEL_LENGTH = 63
_NAME_REGEX_TEXT = "([A-Za-z0-9][-A-Za-z0-9_.]*)?[A-Za-z0-9]"
_ALLOWED_CHARACTERS_RULE = "must consist of alphanumeric characters, '-', '_' or '.', and must start and end with an alphanumeric character"
_NAME_HINT = f"{_ALLOWED_CHARACTERS_RULE} (e.g. 'MyName',  or 'my.name',  or '123-abc', regex used for validation is '{_NAME_REGEX_TEXT}')"
_BAD_NAME_MESSAGE = f"name part {_NAME_HINT}"
_BAD_QUALIFIED_NAME_MESSAGE = (
    f"a qualified name {_NAME_HINT} with an optional DNS subdomain prefix and '/' (e.g. 'example.com/MyName')"
)
_BAD_PREFIX_MESSAGE = (
    "prefix part a lowercase RFC 1123 subdomain must consist of lower case alphanumeric characters, '-' or '.', and "
    "must start and end with an alphanumeric character (e.g. 'example.com', regex used for validation is "
    "'[a-z0-9]([-a-z0-9]*[a-z0-9])?(\\.[a-z0-9]([-a-z0-9]*[a-z0-9])?)*')"
)
_BAD_VALUE_MESSAGE = (
    f"a valid label must be an empty string or {_ALLOWED_CHARACTERS_RULE.removeprefix('must ')} (e.g. 'MyValue',  or 'my_value',  or "
    f"'12345', regex used for validation is '({_NAME_REGEX_TEXT})?')"
)


@dataclass(frozen=True)
class Requirement:
    """One term of a label selector."""

    key: str
    operator: Operator
    values: frozenset[str] = frozenset()

    def matches_labels(self, labels: Mapping[str, str]) -> bool:
        """Return whether an object with these labels meets this requirement."""
        value = labels.get(self.key)
        match self.operator:
            case "exists":
                return value is not None
            case "!":
                return value is None
            case "=" | "==" | "in":
                return value is not None and value in self.values
            case "!=" | "notin":
                return value is None or value not in self.values
        return value is not None and self._matches_numeric_bound(value)

    def _matches_numeric_bound(self, value: str) -> bool:
        try:
            actual, bound = int(value), int(next(iter(self.values)))
        except ValueError:
            return False
        return actual > bound if self.operator == ">" else actual < bound


def parse_label_selector(text: str) -> tuple[Requirement, ...]:
    """Parse a label selector into its requirements.

    The empty selector has no requirements and selects everything. Raises BadInput if the server would
    reject the selector.
    """
    return _LabelSelectorParser(text).parse_requirements()


def meets_label_requirements(requirements: tuple[Requirement, ...], labels: Mapping[str, str] | None) -> bool:
    """Return whether the labels meet every requirement."""
    return all(requirement.matches_labels(labels or {}) for requirement in requirements)


class _LabelSelectorParser:
    """A parser over the tokens of a label selector. The empty string marks the end of the input."""

    def __init__(self, text: str) -> None:
        self.tokens: list[str] = _TOKEN_PATTERN.findall(text)
        self.at = 0

    def parse_requirements(self) -> tuple[Requirement, ...]:
        requirements: list[Requirement] = []
        if not self.tokens:
            return ()
        if self._peek_token() != "!" and self._peek_token() in _OPERATORS:
            raise BadInput(f"found '{self._peek_token()}', expected: !, identifier, or 'end of string'")
        while True:
            requirements.append(self._parse_requirement())
            separator = self._consume_token()
            if separator == "":
                return tuple(requirements)
            if separator != ",":
                raise BadInput(f"found '{separator}', expected: ',' or 'end of string'")
            if self._peek_token() == "" or self._peek_token() in _OPERATORS - {"!"}:
                raise BadInput(f"found '{self._peek_token()}', expected: identifier after ','")

    def _parse_requirement(self) -> Requirement:
        is_negated = self._peek_token() == "!"
        if is_negated:
            self._consume_token()
        key = self._consume_token()
        if not key or key in _OPERATORS:
            raise _build_selector_parse_error(f"found '{key}', expected: identifier")
        _validate_label_key(key)
        if is_negated:
            return Requirement(key, "!")
        if self._peek_token() in {"", ","}:
            return Requirement(key, "exists")
        return self._parse_comparison(key)

    def _parse_comparison(self, key: str) -> Requirement:
        operator = self._consume_token()
        match operator:
            case "in" | "notin":
                return Requirement(
                    key,
                    operator,
                    frozenset(_validate_label_value(key, value) for value in self._parse_value_set()),
                )
            case "=" | "==" | "!=":
                return Requirement(
                    key, operator, frozenset({_validate_label_value(key, self._parse_label_value())})
                )
            case ">" | "<":
                return Requirement(key, operator, frozenset({self._parse_integer_operand()}))
        raise _build_selector_parse_error(f"found '{operator}', expected: '=', '!=', '==', 'in', notin'")

    def _parse_label_value(self) -> str:
        if self._peek_token() in {"", ","}:
            return ""
        value = self._consume_token()
        if value in _OPERATORS:
            raise _build_selector_parse_error(f"found '{value}', expected: identifier")
        return value

    def _parse_integer_operand(self) -> str:
        value = self._consume_token()
        if not re.fullmatch(r"[+-]?\d+", value):
            raise _build_selector_parse_error("for 'Gt', 'Lt' operators, the value must be an integer")
        return value

    def _parse_value_set(self) -> set[str]:
        """Parse a set of values such as `(a,b)`.

        A missing value between commas or brackets is the empty string.
        """
        opening_token = self._consume_token()
        if opening_token != "(":  # noqa: S105 - not a credential
            raise _build_selector_parse_error(f"found '{opening_token}' expected: '('")
        values: set[str] = set()
        while True:
            values.add(self._parse_set_member())
            separator = self._consume_token()
            if separator == ")":
                return values
            if separator != ",":
                raise _build_selector_parse_error(f"found '{separator}', expected: ',' or ')'")

    def _parse_set_member(self) -> str:
        if self._peek_token() in {",", ")"}:
            return ""
        value = self._consume_token()
        if not value or value in _OPERATORS:
            raise _build_selector_parse_error(f"found '{value}', expected: ',', ')' or identifier")
        return value

    def _peek_token(self) -> str:
        return self.tokens[self.at] if self.at < len(self.tokens) else ""

    def _consume_token(self) -> str:
        token = self._peek_token()
        self.at += 1
        return token


def _build_selector_parse_error(reason: str) -> BadInput:
    return BadInput(f"unable to parse requirement: {reason}")


def _validate_label_key(key: str) -> None:
    prefix, slash, name = _MARKER_PATTERN.sub("x", key).rpartition("/")
    if key.count("/") > 1:
        raise _build_selector_parse_error(f'invalid label key "{key}": {_BAD_QUALIFIED_NAME_MESSAGE}')
    if slash and not _PREFIX_PATTERN.fullmatch(prefix):
        raise _build_selector_parse_error(f'invalid label key "{key}": {_BAD_PREFIX_MESSAGE}')
    if not _NAME_PATTERN.fullmatch(name):
        raise _build_selector_parse_error(f'invalid label key "{key}": {_BAD_NAME_MESSAGE}')
    if len(name) > MAX_LABEL_LENGTH:
        raise _build_selector_parse_error(
            f'invalid label key "{key}": name part must be no more than {MAX_LABEL_LENGTH} characters'
        )


def _validate_label_value(key: str, value: str) -> str:
    if _MARKER_PATTERN.search(value):
        return value
    if len(value) > MAX_LABEL_LENGTH:
        reason = f"must be no more than {MAX_LABEL_LENGTH} characters"
        raise _build_selector_parse_error(f'invalid label value: "{value}": at key: "{key}": {reason}')
    if value and not _NAME_PATTERN.fullmatch(value):
        raise _build_selector_parse_error(
            f'invalid label value: "{value}": at key: "{key}": {_BAD_VALUE_MESSAGE}'
        )
    return value
