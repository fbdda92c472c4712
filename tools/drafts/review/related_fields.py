"""Finds the unchanged fields around a draft's change, among the rendered objects and resources of its units."""

from __future__ import annotations

from collections.abc import Mapping, Sequence

from pydantic import JsonValue

from interlock.core.assessment.data_stores import classify_data_stored_by_type
from interlock.core.assessment.related_fields import Documents, limit_related_lines, list_related_lines
from interlock.core.formats.placeholders import is_known
from interlock.tools.drafts.preview.differences import is_input
from interlock.tools.drafts.preview.targets import TERRAFORM_DEPLOYERS
from interlock.tools.drafts.preview.units import UnitComparison
from interlock.tools.terraform.plan.changes import strip_instance_keys
from interlock.tools.values.basis.model import Evaluation
from interlock.tools.values.basis.unknowns import format_placeholders

_SECRET_WORDS = ("secret", "sensitive", "password", "credential", "private_key")


def list_unit_related_lines(units: Sequence[UnitComparison]) -> tuple[str, ...]:
    lines = []
    for unit in units:
        if unit.differences and not unit.error:
            map_documents = (
                _map_resources if unit.pair.target.deployer in TERRAFORM_DEPLOYERS else _map_objects
            )
            lines += list_related_lines(map_documents(unit.before), map_documents(unit.after))
    return limit_related_lines([format_placeholders(line) for line in lines])


def _map_objects(evaluation: Evaluation) -> Documents:
    return {
        subject: manifest.document
        for subject, manifest in evaluation.manifests.items()
        if manifest.kind != "Secret"
    }


def _map_resources(evaluation: Evaluation) -> Documents:
    resources: dict[str, dict[str, JsonValue]] = {}
    for setting in evaluation.settings:
        if not is_input(setting.subject) and "sensitive" not in setting.key:
            resources.setdefault(setting.subject, {})[setting.key] = setting.value
    return {
        address: {key: value for key, value in arguments.items() if is_known(value)}
        for address, arguments in resources.items()
        if not _holds_secrets(address, arguments)
    }


def _holds_secrets(address: str, arguments: Mapping[str, JsonValue]) -> bool:
    resource_type = strip_instance_keys(address).rpartition(".")[0].rpartition(".")[2]
    if resource_type == "aws_ssm_parameter":
        return arguments.get("type") not in ("String", "StringList")
    description = f"{resource_type} {classify_data_stored_by_type(resource_type)}"
    return arguments.get("manifest.kind") == "Secret" or any(word in description for word in _SECRET_WORDS)
