"""Divides the selectors of a list between the API server and the redacted records.

Threat: the server compares a guess with a real value, so its answer confirms the guess.

Mechanism: the server only narrows the list, by keys and values that a match must have and that redaction leaves
alone. Each requirement is then decided here, where a hidden value equals nothing but its own marker.
Addresses, such as an object's name, are left to the server.
"""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass, replace
from typing import Any

from pydantic import JsonValue

from interlock.core.clusters.field_requirements import FieldRequirement, parse_field_requirements
from interlock.core.clusters.label_requirements import (
    Requirement,
    meets_label_requirements,
    parse_label_selector,
)
from interlock.core.clusters.objects import KubeObject
from interlock.core.clusters.reader import Selectors
from interlock.core.errors import BadInput
from interlock.core.formats.json_view import iter_json_strings
from interlock.core.redaction import Redactor
from interlock.core.redaction.marker_numbers import PERSONAL_KINDS

_NAME_FIELDS = ("metadata.name", "metadata.namespace")
_POD_ADDRESS_FIELDS = ("spec.nodeName", "status.podIP", "status.phase")
"""Fields that hold a name, an IP address or one of a few fixed words."""


@dataclass(frozen=True)
class FieldTest:
    """A field requirement whose field can hold a hidden value. `redacted_value` is what a match shows."""

    requirement: FieldRequirement
    redacted_value: str

    def is_value_shown(self, kube_object: KubeObject, redacted_object: KubeObject) -> bool:
        """Return whether an object, in whose field the server found the value, still shows it there."""
        path = self.requirement.field.split(".")
        value = self.requirement.value
        if kube_object.get_text(*path) == value:
            return redacted_object.get_text(*path) == self.redacted_value
        # The server derives some fields, such as a default or the `source` of an event.
        is_stored = value in iter_json_strings(dict(kube_object.raw))
        return not is_stored or self.redacted_value in iter_json_strings(dict(redacted_object.raw))


@dataclass(frozen=True)
class SelectorPlan:
    """What the server gets, and what is decided here. The label requirements are redacted."""

    server_selectors: Selectors
    label_requirements: tuple[Requirement, ...]
    field_tests: tuple[FieldTest, ...]

    def matches_labels(self, redacted_object: KubeObject) -> bool:
        return meets_label_requirements(self.label_requirements, redacted_object.labels)

    def list_warnings(self, redacted_objects: Sequence[KubeObject]) -> tuple[str, ...]:
        """Name the labels for which `>` or `<` met a hidden value, so that no match is not taken as proof."""
        comparisons = [term for term in self.label_requirements if term.operator in ("<", ">")]
        other_terms = tuple(term for term in self.label_requirements if term not in comparisons)
        return tuple(
            f"hidden values of the label {key} were not compared"
            for key in dict.fromkeys(comparison.key for comparison in comparisons)
            if any(
                "<" in candidate.labels.get(key, "")
                and meets_label_requirements(other_terms, candidate.labels)
                for candidate in redacted_objects
            )
        )

    def build_excluded_selectors(self, test: FieldTest) -> Selectors:
        """Select the objects that the server would leave out for a negated field."""
        equality = replace(test.requirement, is_negated=False)
        terms = filter(None, (self.server_selectors["field_selector"], str(equality)))
        return {**self.server_selectors, "field_selector": ",".join(terms)}


def plan_selectors(resource: str, selectors: Selectors, redactor: Redactor) -> SelectorPlan:
    """Raises BadInput if a selector is invalid, or if it has a secret."""
    label_requirements = tuple(
        _redact_label_requirement(requirement, redactor)
        for requirement in parse_label_selector(selectors.get("label_selector", ""))
    )
    field_requirements = parse_field_requirements(selectors.get("field_selector", ""))
    address_fields = (*_NAME_FIELDS, *_POD_ADDRESS_FIELDS) if resource == "pods" else _NAME_FIELDS
    field_tests = tuple(
        FieldTest(requirement, _redact_field_value(requirement, redactor))
        for requirement in field_requirements
        if requirement.field not in address_fields
    )
    field_terms = [
        str(requirement)
        for requirement in field_requirements
        if requirement.field in address_fields or not requirement.is_negated
    ]
    label_terms = filter(None, map(_format_narrowing_term, label_requirements))
    server_selectors = Selectors(label_selector=",".join(label_terms), field_selector=",".join(field_terms))
    return SelectorPlan(server_selectors, label_requirements, field_tests)


def _format_narrowing_term(requirement: Requirement) -> str:
    """Return a term that every match meets, or '' if there is none without a marker."""
    if requirement.operator in ("!", "!=", "notin") or "<" in requirement.key:
        return ""
    values = ",".join(sorted(requirement.values))
    if requirement.operator in ("exists", "<", ">") or "<" in values:
        return requirement.key
    if requirement.operator == "in":
        return f"{requirement.key} in ({values})"
    return f"{requirement.key}={values}"


def _redact_label_requirement(requirement: Requirement, redactor: Redactor) -> Requirement:
    if requirement.operator in ("<", ">"):
        return requirement
    labels: list[JsonValue] = [{requirement.key: value} for value in requirement.values]
    redacted_key, *redacted_labels = _redact_personal_values([requirement.key, *labels], redactor)
    values = frozenset(value for label in redacted_labels for value in label.values())
    return replace(requirement, key=redacted_key, values=values)


def _redact_field_value(requirement: FieldRequirement, redactor: Redactor) -> str:
    key = requirement.field.rpartition(".")[2]
    (redacted_field,) = _redact_personal_values([{key: requirement.value}], redactor)
    return str(next(iter(redacted_field.values())))


def _redact_personal_values(documents: list[JsonValue], redactor: Redactor) -> Any:  # noqa: ANN401 - same shape
    """Give addresses and IBANs their markers. Refuse a secret, because an empty list would read as proof."""
    redacted_documents, counts = redactor.clean_value(documents)
    if counts.keys() - {*PERSONAL_KINDS, "control"}:
        raise BadInput(
            "a secret or a card number cannot be searched for",
            hint="select by another label or field, or by the label's key alone",
        )
    return redacted_documents
