"""Reads a policy bundle, which is a folder with `policy.yaml` and Cedar files.

A bundle is either read completely or rejected with the location of the error.

`policy.yaml` is the manifest. It holds the name, environments, groups, budgets, change rules, and whether a
second signature is required. Each Cedar statement has an `@id`, which refusals cite. `tests.yaml` is a table
of expected decisions.
"""

from __future__ import annotations

import json
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from functools import cache, lru_cache
from pathlib import Path
from typing import Literal, Self

from pydantic import Field, JsonValue, ValidationError, model_validator

from interlock.core.errors import BadInput
from interlock.core.formats.canonical_json import compute_json_digest
from interlock.core.formats.text_file import read_text_file
from interlock.core.own_files.file_format import FileFormat
from interlock.core.own_files.mistakes import report_mistakes
from interlock.core.own_files.reader import parse_own_yaml
from interlock.core.policy.change_rules import ChangePolicy
from interlock.core.strict_model import StrictModel

MANIFEST_FILE, TESTS_FILE, SIGNATURES_FILE = "policy.yaml", "tests.yaml", "signatures.json"
SCHEMA_PATH = Path(__file__).parent / "schema.cedarschema"
MAX_BYTES = 1_000_000
_NAMESPACE_SELECTOR_PATTERN = re.compile(r"[a-z0-9*?!\[\]-]+")
_CEDAR_TOKEN_PATTERN = re.compile(r'"(?:[^"\\\n]|\\.)*"|//[^\n]*|[^"/;]+|/|;|"')


class Environment(StrictModel):
    """A named set of systems that policies refer to as a group."""

    clusters: tuple[str, ...] = ()
    workspaces: tuple[str, ...] = ()
    log_indexes: tuple[str, ...] = ()
    sources: tuple[str, ...] = ()


class Budget(StrictModel):
    """The daily usage limits for each member of a group."""

    group: str
    model_tokens_per_day: int | None = Field(None, ge=0)
    questions_per_day: int | None = Field(None, ge=0)


class PolicyManifest(StrictModel):
    """The content of `policy.yaml`."""

    version: Literal[1]
    name: str
    second_signature: Literal["required", "off"] = "required"
    environments: dict[str, Environment] = Field(default_factory=dict)
    groups: dict[str, tuple[str, ...]] = Field(default_factory=dict)
    budgets: tuple[Budget, ...] = ()
    changes: ChangePolicy = ChangePolicy()

    @model_validator(mode="after")
    def _validate_environment_references(self) -> Self:
        unknown_names = self.changes.list_unknown_environments(self.environments)
        if unknown_names:
            raise ValueError(
                f"changes name the environment {unknown_names[0]!r}, which environments does not hold"
            )
        return self


_OPTIONAL_LIMITS = (
    "budgets.*_per_day",
    "changes.*.channels",
    "changes.*.executions_per_hour",
    "changes.*.pods",
    "changes.*.quorum",
    "changes.*_within",
    "changes.*max_age",
)
_MANIFEST_FORMAT = FileFormat(lambda _: PolicyManifest, _OPTIONAL_LIMITS)


@dataclass(frozen=True)
class Bundle:
    """A bundle that has been read and validated.

    `policies` maps each `@id` to the policy in Cedar's JSON format.
    """

    header: PolicyManifest
    policies: Mapping[str, Mapping[str, JsonValue]]
    text: str
    digest: str

    def to_normalized_json(self) -> dict[str, JsonValue]:
        """Return everything that affects decisions in a normalized form.

        Bundles with the same form make the same decisions.
        """
        return {
            "header": self.header.model_dump(mode="json"),
            "policies": {name: dict(policy) for name, policy in self.policies.items()},
        }


def load_policy_bundle(folder: Path) -> Bundle:
    """Read and validate the bundle in `folder`.

    Raises BadInput with the file and line of the first error. Typing mistakes go to `report_mistakes`.
    """
    if not folder.is_dir():
        raise BadInput(f"there is no policy bundle {folder}", hint="set policy.bundle to a folder")
    manifest_file = folder / MANIFEST_FILE
    document = parse_own_yaml(_read_policy_file(manifest_file), str(manifest_file), _MANIFEST_FORMAT)
    header = _validate_policy_manifest(manifest_file, document.plain_value)
    report_mistakes(f"{manifest_file}: {mistake}" for mistake in _iter_impossible_names(header))
    statement_texts: list[str] = []
    policies: dict[str, Mapping[str, JsonValue]] = {}
    for file in sorted(folder.glob("*.cedar")):
        for statement in split_cedar_statements(_read_policy_file(file)):
            name, policy = _parse_cedar_policy(file, statement)
            if name in policies:
                raise BadInput(f"{file}:{statement.line}: a second policy is called {name!r}")
            policies[name] = policy
            statement_texts.append(statement.text)
    if not policies:
        raise BadInput(f"{folder} holds no policies", hint="write them into files that end in .cedar")
    # The digest covers only content that affects decisions, not comments or layout.
    normalized: JsonValue = {
        "header": header.model_dump(mode="json"),
        "policies": {name: dict(policy) for name, policy in policies.items()},
    }
    return Bundle(header, policies, "\n".join(statement_texts), compute_json_digest(normalized))


@cache
def read_cedar_schema() -> str:
    return SCHEMA_PATH.read_text(encoding="utf-8")


def _parse_cedar_policy(file: Path, statement: CedarStatement) -> tuple[str, Mapping[str, JsonValue]]:
    location = f"{file}:{statement.line}"
    try:
        policy_set = json.loads(_convert_statement_to_json(statement.text))
    except ValueError as error:
        raise BadInput(f"{location}: {error}") from None
    if policy_set["templates"] or len(policy_set["staticPolicies"]) != 1:
        raise BadInput(f"{location}: not one plain policy", hint="templates are not used here")
    policy: dict[str, JsonValue] = next(iter(policy_set["staticPolicies"].values()))
    annotations = policy.pop("annotations", {})
    name = annotations.get("id") if isinstance(annotations, dict) else None
    if not isinstance(name, str) or not name:
        raise BadInput(f"{location}: the policy has no name", hint='write @id("a-name") before it')
    if (error_message := _find_schema_violation(statement.text)) is not None:
        raise BadInput(
            f"{location}: {name}: {error_message}", hint="interlock policy check --schema shows what there is"
        )
    return name, policy


@lru_cache(maxsize=512)
def _convert_statement_to_json(statement_text: str) -> str:
    import cedarpy

    return cedarpy.policies_to_json_str(statement_text)


@lru_cache(maxsize=512)
def _find_schema_violation(statement_text: str) -> str | None:
    """Return the first validation error of a statement. Cached, because Cedar parses the schema on each call."""
    import cedarpy

    errors = cedarpy.validate_policies(statement_text, read_cedar_schema()).errors
    return errors[0].error.removeprefix("for policy `policy0`, ") if errors else None


def _iter_impossible_names(manifest: PolicyManifest) -> Iterator[str]:
    for selection in manifest.changes.selections():
        for namespace in selection.namespaces:
            if not _NAMESPACE_SELECTOR_PATTERN.fullmatch(namespace):
                yield f"{namespace!r} in {selection.name} matches nothing, because no namespace can have this name"
    # A permit may refer to a group or an environment, so their members are compared exactly.
    members_by_place = {f"groups.{name}": members for name, members in manifest.groups.items()}
    for name, environment in manifest.environments.items():
        members_by_place |= {f"environments.{name}.{kind}": members for kind, members in environment}
    for place, members in members_by_place.items():
        for member in members:
            if "*" in member and member != "*":  # Some reads have the resource `*`.
                yield f"{member!r} in {place} matches nothing, because this list takes no patterns"


def _validate_policy_manifest(file: Path, raw: object) -> PolicyManifest:
    try:
        return PolicyManifest.model_validate(raw)
    except ValidationError as error:
        first_error = error.errors()[0]
        field_path = ".".join(str(part) for part in first_error["loc"])
        raise BadInput(f"{file}: {field_path or 'the file'}: {first_error['msg']}") from None


def _read_policy_file(file: Path) -> str:
    return read_text_file(file, "policy file", max_bytes=MAX_BYTES, may_be_empty=file.name != MANIFEST_FILE)


@dataclass(frozen=True)
class CedarStatement:
    """The text of one policy and the line on which it starts."""

    text: str
    line: int


def split_cedar_statements(text: str) -> Iterator[CedarStatement]:
    """Yield the statements of a Cedar file.

    Text after the last `;` is also a statement, unless it consists only of comments.
    """
    statement_text, line, start_line = "", 1, 0
    for token in _CEDAR_TOKEN_PATTERN.findall(text):
        if not start_line and token.strip() and not token.startswith("//"):
            start_line = line + token[: len(token) - len(token.lstrip())].count("\n")
        line += token.count("\n")
        if not token.startswith("//"):
            statement_text += token
        if token == ";":  # noqa: S105 - not a credential
            yield CedarStatement(statement_text.strip(), start_line)
            statement_text, start_line = "", 0
    if statement_text.strip():
        yield CedarStatement(statement_text.strip(), start_line)
