"""Finds the rendered fields of a target that hold secrets, and hides their values in its differences.

Threat: a value under an innocent name passes the redactor, and only its use shows that it is secret. Mechanism: the
evaluations say what reaches a Secret, a resource that holds secrets, or a sensitive variable. It does not matter how
the files spell that. A value with none of these uses is left to the redactor.
Where secrets exist, text in variables, locals and chart values is hidden too, and so is a value that becomes unknown.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Sequence
from dataclasses import dataclass

from interlock.core.assessment.data_stores import classify_data_stored_by_type
from interlock.core.drafts.preview import Difference
from interlock.core.hcl.blocks import Block
from interlock.tools.iac.drafts.preview.differences import (
    get_block_address,
    is_input,
    list_renamed_fields,
    remove_indexes,
)
from interlock.tools.iac.drafts.preview.hidden_fields import CHANGED_VALUE, HIDDEN_VALUE
from interlock.tools.iac.drafts.preview.list_shifts import remove_entry_mark
from interlock.tools.iac.drafts.preview.units import UnitComparison, get_top_key
from interlock.tools.iac.rendering.basis.model import Evaluation, Setting
from interlock.tools.iac.rendering.basis.unknowns import build_placeholder, format_placeholders

_SENSITIVE_VALUE = build_placeholder("sensitive")
_SECRET_WORDS = ("secret", "sensitive", "password", "credential", "private_key")
_DESCRIBING_KEYS = frozenset(
    ("apiVersion", "kind", "metadata", "name", "namespace", "type", "tags", "labels", "description", "policy")
)
"""The fields of a secret that do not hold its content."""
_MIN_TRACED_LENGTH = 6
"""A shorter text stands in other fields by chance."""
_RESOURCE_PATTERN = re.compile(r"(?:data\.)?(\w{1,200})\.[\w-]{1,200}")
_HARMLESS_VALUE_PATTERN = re.compile(
    r'true|false|null|\d{1,5}|""|"?\(unknown [\w ]{1,200}\)"?|(?:var|local|data|module)\.[\w.-]{1,200}'
)
_Field = tuple[str, str]


@dataclass(frozen=True)
class SecretFields:
    """The objects and resources that hold secrets, and the fields anywhere whose values are secret.

    `fields` are secret as a whole, and `copies` contain one of the secret `texts`. Both have each subject and key as
    the evaluation names it, and as Terraform's code does.
    """

    holders: frozenset[str] = frozenset()
    fields: frozenset[_Field] = frozenset()
    copies: frozenset[_Field] = frozenset()
    texts: tuple[str, ...] = ()

    def has_field(self, subject: str, key: str) -> bool:
        field = (format_placeholders(subject), format_placeholders(key))
        return field in self.fields or field in self.copies

    def hide_values(self, difference: Difference) -> Difference:
        field = (difference.subject, remove_entry_mark(difference.key.partition(" (line ")[0]))
        if field not in self.fields and field not in self.copies:
            return difference
        if (difference.before, difference.after) == (HIDDEN_VALUE, CHANGED_VALUE):
            return difference
        hide_value = _hide_value if field in self.fields else self._hide_copies
        values = {"before": hide_value(difference.before), "after": hide_value(difference.after)}
        return difference.model_copy(update=values)

    def _hide_copies(self, value: str | None) -> str | None:
        """Keep the rest of a value, unless a cut or a line break may have split a secret."""
        if not value or "…" in value or any("\n" in text for text in self.texts):
            return _hide_value(value)
        for text in self.texts:
            escaped_text = json.dumps(text, ensure_ascii=False)[1:-1]
            value = value.replace(escaped_text, HIDDEN_VALUE).replace(text, HIDDEN_VALUE)
        return value


def find_secret_fields(unit: UnitComparison) -> SecretFields:
    settings = (*unit.before.settings, *unit.after.settings)
    holders = frozenset((*_iter_holders(unit.before), *_iter_holders(unit.after)))
    variables = {(setting.subject, setting.key) for setting in settings if setting.value == _SENSITIVE_VALUE}
    declared_settings = [setting for setting in settings if _is_declared_secret(setting, holders, variables)]
    if not declared_settings:
        return SecretFields(holders)
    # An input can reach a secret in another form, such as base64. Its effects are shown in its place.
    inputs = [setting for setting in settings if is_input(setting.subject)]
    texts = _list_traced_texts(declared_settings)
    copies = [setting for setting in settings if _has_copy(setting, texts)]
    renames = list_renamed_fields(unit.before, unit.after)
    return SecretFields(
        holders=holders,
        fields=_collect_fields([*declared_settings, *inputs, *_select_values_that_leave(unit)], renames),
        copies=_collect_fields(copies, renames),
        texts=texts,
    )


def can_define_secret(address: str, block: Block | None) -> bool:
    """Return whether `find_secret_fields` may find a secret in a Terraform variable, local or block."""
    keys = [*block.attributes, *(child.name or child.kind for child in block.blocks)] if block else []
    if address.startswith("output."):
        return False
    if any("sensitive" in key or key in ("ephemeral", "manifest", "yaml_body") for key in (address, *keys)):
        return True
    resource = _RESOURCE_PATTERN.fullmatch(address)
    return resource is not None and (resource[1] == "aws_ssm_parameter" or _is_secret_type(resource[1]))


def _is_secret_type(resource_type: str) -> bool:
    description = f"{resource_type} {classify_data_stored_by_type(resource_type)}"
    return any(word in description for word in _SECRET_WORDS)


def _iter_holders(evaluation: Evaluation) -> Iterator[str]:
    yield from (subject for subject, manifest in evaluation.manifests.items() if manifest.kind == "Secret")
    values = {(setting.subject, setting.key): setting.value for setting in evaluation.settings}
    for subject in {setting.subject for setting in evaluation.settings}:
        resource = _RESOURCE_PATTERN.fullmatch(get_block_address(subject))
        if not resource:
            continue
        if resource[1] == "aws_ssm_parameter":
            if values.get((subject, "type")) not in ("String", "StringList"):
                yield subject
        elif (
            _is_secret_type(resource[1])
            or values.get((subject, "manifest.kind")) == "Secret"
            or "Secret" in str(values.get((subject, "yaml_body"))).replace('"', " ").split()
        ):
            yield subject


def _is_declared_secret(setting: Setting, holders: frozenset[str], variables: set[_Field]) -> bool:
    top_key = get_top_key(setting.key.removeprefix("manifest."))
    if setting.subject in holders:
        return top_key not in _DESCRIBING_KEYS
    if "sensitive" in top_key:
        return isinstance(setting.value, str) and not setting.key.endswith(".name")
    # The second form is the argument of a module call.
    return (setting.subject, top_key) in variables or (f"{setting.subject}.var", top_key) in variables


def _list_traced_texts(settings: Sequence[Setting]) -> tuple[str, ...]:
    """Return the longest first, because one text can contain another."""
    values = (setting.value for setting in settings if setting.is_known)
    texts = {value.strip() for value in values if isinstance(value, str)}
    long_texts = sorted(text for text in texts if len(text) >= _MIN_TRACED_LENGTH)
    return tuple(sorted(long_texts, key=len, reverse=True))


def _has_copy(setting: Setting, texts: Sequence[str]) -> bool:
    """Names and images do not count, because a secret often holds a user or database of the same name."""
    if get_top_key(setting.key) in _DESCRIBING_KEYS or setting.key.endswith((".name", ".image")):
        return False
    return any(text in str(setting.value) for text in texts)


def _select_values_that_leave(unit: UnitComparison) -> list[Setting]:
    """Select the values that become unknown, as one does that moves from Git to a secret store."""
    unknown_fields = {
        (setting.subject, setting.key) for setting in unit.after.settings if not setting.is_known
    }
    return [
        setting
        for setting in unit.before.settings
        if setting.is_known
        and any((setting.subject, key) in unknown_fields for key in _iter_enclosing_keys(setting.key))
    ]


def _collect_fields(
    settings: Sequence[Setting], renames: Sequence[tuple[_Field, _Field]]
) -> frozenset[_Field]:
    fields = {field for setting in settings for field in _iter_field_names(setting)}
    for field, new_field in renames:
        if field in fields:
            fields.add(new_field)
    return frozenset(fields)


def _iter_field_names(setting: Setting) -> Iterator[_Field]:
    yield format_placeholders(setting.subject), format_placeholders(setting.key)
    addresses = (get_block_address(setting.subject), remove_indexes(setting.subject))
    yield from (
        (address, key) for address in addresses for key in _iter_enclosing_keys(remove_indexes(setting.key))
    )


def _iter_enclosing_keys(key: str) -> Iterator[str]:
    yield key
    yield from (key[:position] for position, character in enumerate(key) if character in ".[")


def _hide_value(text: str | None) -> str | None:
    return text if not text or _HARMLESS_VALUE_PATTERN.fullmatch(text) else HIDDEN_VALUE
