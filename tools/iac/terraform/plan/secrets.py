"""Collects the secret values of a plan, so that copies of them can be hidden.

Threat: `terraform show -json` writes sensitive values in clear text, and providers compute copies that are
not marked as sensitive.

Mechanism: a value is collected if the plan marks it, the configuration declares it sensitive, or its name
suggests a secret. Strings that contain JSON are searched too. `Secrets.matches_secret` then checks any value,
marked or not.

Guarantee: no copy of a collected value of four or more characters is shown in its plain, JSON, URL or base64
form. A secret that is an ordinary word is hidden only where it is an entire value.
"""

from __future__ import annotations

from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from dataclasses import dataclass
from functools import cached_property

from pydantic import JsonValue

from interlock.core.formats.json_view import JsonView, iter_json_strings, parse_json_or_none
from interlock.core.redaction import Redactor
from interlock.core.redaction.own_credentials import list_secret_encodings
from interlock.core.redaction.secret_values import should_redact_value
from interlock.core.redaction.structure import should_redact_copies
from interlock.core.redaction.terraform_code import is_secret_argument
from interlock.tools.iac.terraform.plan.leaves import parse_json_or_yaml

_MIN_SECRET_LENGTH = 4
_PREFIX_LENGTH = 8
_NON_SECRET_VALUES = frozenset(["true", "false", "null", "none", "default", "enabled", "disabled"])
_REVIEW_VOCABULARY = frozenset(
    ["create", "update", "replace", "delete", "forget", "review", "destroy first", "create first"]
)
"""Words that the review itself uses.

A secret that equals one of them is hidden only where it is the entire value.
"""
_FIXED_FIELDS = frozenset(
    ["rule", "level", "verdict", "action", "order", "program", "digest", "rules_digest"]
)
"""The fields of a review that hold only our own words. Gates decide by them, so they are never masked."""
_VALUE_AND_MARK_KEYS = (("before", "before_sensitive"), ("after", "after_sensitive"), ("values", "sensitive_values"),
          ("config_values", "config_sensitive"))  # fmt: skip


@dataclass(frozen=True)
class Secrets:
    """The secret values of a plan.

    `exact_values` are hidden where they are an entire value. `substrings` are those that are not ordinary
    words; they are also hidden inside other text.
    """

    exact_values: frozenset[str]
    substrings: tuple[str, ...]

    def matches_secret(self, value: JsonValue) -> bool:
        """Return whether a value is a secret or contains one."""
        return any(
            leaf in self.exact_values or self._contains_encoded_secret(leaf)
            for leaf in iter_scalar_strings(value)
        )

    def _contains_encoded_secret(self, text: str) -> bool:
        """Return whether the text contains one of `substrings`, in plain or encoded form.

        Pass the text before it is truncated, because a truncated secret no longer matches.
        """
        short_forms, long_forms_by_prefix = self._encoded_forms
        return any(form in text for form in short_forms) or any(
            text.startswith(form, offset)
            for offset in range(len(text) - _PREFIX_LENGTH + 1)
            for form in long_forms_by_prefix.get(text[offset : offset + _PREFIX_LENGTH], ())
        )

    @cached_property
    def _encoded_forms(self) -> tuple[Sequence[str], Mapping[str, Sequence[str]]]:
        """The short encoded forms of the secrets, and the long forms indexed by prefix.

        With the index, the time to search a text does not grow with the number of secrets.
        """
        short_forms: list[str] = []
        long_forms_by_prefix: dict[str, list[str]] = {}
        for form in {form for secret in self.substrings for form in list_secret_encodings(secret)}:
            if len(form) < _PREFIX_LENGTH:
                short_forms.append(form)
            else:
                long_forms_by_prefix.setdefault(form[:_PREFIX_LENGTH], []).append(form)
        return short_forms, long_forms_by_prefix

    def build_redactor(self, text: str, *, shows_addresses: bool = False) -> Redactor:
        """Build a redactor that also hides the secrets that occur in `text`, in any encoding."""
        return Redactor(
            own_secrets=[
                secret
                for secret in self.substrings
                if any(form in text for form in list_secret_encodings(secret))
            ],
            pii=["iban"] if shows_addresses else ["email", "iban"],
        )


def redact_plan_secrets(document: JsonValue, secrets: Secrets, *, shows_addresses: bool = False) -> JsonValue:
    """Return the JSON document with its secrets redacted. Each distinct string is checked only once."""
    texts = sorted(set(iter_json_strings(document)))
    redactor = secrets.build_redactor("\n".join(texts), shows_addresses=shows_addresses)
    redacted_texts, _ = redactor.clean_value([*texts])
    replacements = (
        {old: str(new) for old, new in zip(texts, redacted_texts, strict=True) if old != new}
        if isinstance(redacted_texts, list)
        else {}
    )
    return map_free_text(document, lambda text: replacements.get(text, text)) if replacements else document


def map_free_text(value: JsonValue, convert: Callable[[str], str]) -> JsonValue:
    """Convert the strings of a review that can come from its plan."""
    if isinstance(value, dict):
        return {
            key: child if key in _FIXED_FIELDS else map_free_text(child, convert)
            for key, child in value.items()
        }
    if isinstance(value, list):
        return [map_free_text(child, convert) for child in value]
    return convert(value) if isinstance(value, str) else value


def collect_plan_secrets(root: JsonView) -> Secrets:
    """Collect the values that are marked or declared as sensitive, or that have a secret-like name.

    Values shorter than four characters and `_NON_SECRET_VALUES` such as "true" are left out.
    """
    candidates = {
        leaf
        for value in _iter_secret_values(root)
        for leaf in iter_scalar_strings(value)
        if len(leaf) >= _MIN_SECRET_LENGTH
    }
    exact_values = frozenset(candidates - _NON_SECRET_VALUES)
    substrings = sorted(
        (
            secret
            for secret in exact_values
            if secret not in _REVIEW_VOCABULARY and should_redact_copies(secret, strict=False)
        ),
        key=lambda secret: (-len(secret), secret),
    )
    return Secrets(exact_values, tuple(substrings))


def iter_scalar_strings(value: JsonValue, depth: int = 0) -> Iterator[str]:
    """Yield every string and number in a JSON value, as a string.

    For a string that contains JSON, yield the string itself and also the values inside it.
    """
    if isinstance(value, dict):
        for child in value.values():
            yield from iter_scalar_strings(child, depth)
    elif isinstance(value, list):
        for child in value:
            yield from iter_scalar_strings(child, depth)
    elif isinstance(value, str):
        yield value
        if value[:1] in ("{", "[") and depth < 3:
            yield from iter_scalar_strings(parse_json_or_none(value), depth + 1)
    elif isinstance(value, int | float) and not isinstance(value, bool):
        yield str(value)


def _iter_secret_values(root: JsonView) -> Iterator[JsonValue]:
    for key in ("resource_changes", "resource_drift"):
        for change in root.get_children(key):
            yield from _iter_resource_secrets(change.get_child("change"), change.get_text("type"))
    for action in root.get_children("action_invocations"):
        yield from _iter_resource_secrets(action)
    for output in _list_child_objects(root.get_child("output_changes")):
        yield from _iter_resource_secrets(output)
    for values_section in (root.get_child("planned_values"), root.get_child("prior_state", "values")):
        yield from (
            output.get_value("value")
            for output in _list_child_objects(values_section.get_child("outputs"))
            if output.get_bool("sensitive")
        )
    for resource in _iter_module_resources(root.get_child("prior_state", "values", "root_module")):
        yield from _iter_resource_secrets(resource, resource.get_text("type"))
    yield from _iter_configuration_secrets(root)


def _iter_resource_secrets(node: JsonView, resource_type: str = "") -> Iterator[JsonValue]:
    for value_key, marks_key in _VALUE_AND_MARK_KEYS:
        if (value := node.get_value(value_key)) is not None:
            yield from _iter_values_marked_sensitive(value, node.get_value(marks_key))
            yield from _find_secrets_by_name(value)
        arguments = node.get_child(value_key).raw
        yield from (arguments[name] for name in arguments if is_secret_argument(resource_type, name))


def _iter_values_marked_sensitive(value: JsonValue, mark: JsonValue) -> Iterator[JsonValue]:
    """Yield the parts of a value whose sensitivity mark is true."""
    if mark is True:
        yield value
    elif isinstance(mark, dict) and isinstance(value, dict):
        for key, child_mark in mark.items():
            if child_mark and key in value:
                yield from _iter_values_marked_sensitive(value[key], child_mark)
    elif isinstance(mark, list) and isinstance(value, list):
        for element, child_mark in zip(value, mark, strict=False):
            if child_mark:
                yield from _iter_values_marked_sensitive(element, child_mark)


def _find_secrets_by_name(value: JsonValue) -> Iterator[JsonValue]:
    """Yield strings that are under or next to a secret-like name, and the data of Kubernetes Secret
    manifests.

    Providers do not mark these values as sensitive.
    """
    pending = [value]
    while pending:
        node = pending.pop()
        if isinstance(node, dict):
            if node.get("kind") == "Secret":
                yield from (node.get("data"), node.get("stringData"))
            for key, child in node.items():
                sibling_name = (
                    node.get("name") or node.get("key") or node.get("Name")
                    if key.lower() == "value"
                    else None
                )
                name = sibling_name if isinstance(sibling_name, str) else key
                if isinstance(child, dict | list):
                    pending.append(child)
                elif isinstance(child, str) and should_redact_value(name, child):
                    yield child
                elif isinstance(child, str) and (key == "yaml_body" or child[:1] in "{["):
                    pending.append(parse_json_or_yaml(child))
            if isinstance(values := node.get("values"), list):  # The values of a Helm release.
                pending += (parse_json_or_yaml(text) for text in values if isinstance(text, str))
        elif isinstance(node, list):
            pending.extend(element for element in node if isinstance(element, dict | list))


def _iter_configuration_secrets(root: JsonView) -> Iterator[JsonValue]:
    """Yield the values of sensitive variables, and variables and provider constants that have secret-like
    names.
    """
    declared_variables = root.get_child("configuration", "root_module", "variables")
    for name in declared_variables.raw:
        if declared_variables.get_bool(name, "sensitive"):
            yield root.get_value("variables", name, "value")
            yield declared_variables.get_value(name, "default")
    yield from _find_secrets_by_name(root.get_value("variables"))
    for name, spec in root.get_child("variables").raw.items():
        yield from _find_secrets_by_name({name: spec.get("value") if isinstance(spec, dict) else None})
    for provider in _list_child_objects(root.get_child("configuration", "provider_config")):
        for name, expression in provider.get_child("expressions").raw.items():
            yield from _find_secrets_by_name(
                {name: expression.get("constant_value") if isinstance(expression, dict) else None}
            )


def _iter_module_resources(module: JsonView) -> Iterator[JsonView]:
    yield from module.get_children("resources")
    for child in module.get_children("child_modules"):
        yield from _iter_module_resources(child)


def _list_child_objects(node: JsonView) -> Iterable[JsonView]:
    return [JsonView(child) for child in node.raw.values() if isinstance(child, Mapping)]
