"""Walks every operation of a forge's API description, and holds each against the permit list."""

from __future__ import annotations

import itertools
import re
from collections.abc import Iterator, Mapping
from dataclasses import dataclass
from typing import Any

from interlock.approvals.gate.forge_permits import FORGE_PERMITS, GRAPHQL_PATH, find_forge_permits
from interlock.approvals.pull_requests.forge_writes import ForgeKind

Json = Mapping[str, Any]
EXPECTED: Mapping[ForgeKind, set[str]] = {
    "github": {"git/create-ref", "pulls/create", "pulls/update"},
    "gitea": {
        "repoCreateBranch",
        "repoChangeFiles",
        "repoCreatePullRequest",
        "repoEditPullRequest",
    },
}
"""The operations that may be reached, by the vendor's own ids."""
_FIXED = {"owner": ["release"], "repo": ["gitops"], "id": ["7", "release%2Fgitops"]}
_TRIED = ["7", "main", "interlock/0123456789abcdef", "a" * 40, "apps/web.yaml"]
_METHODS = ("post", "put", "patch", "delete")
_DECIDES = re.compile(r"merge|approv|review", re.IGNORECASE)


@dataclass(frozen=True)
class Walk:
    """`deciding` counts the operations that write and speak of merging, approving or reviewing."""

    operations: int
    deciding: int
    reached: set[str]
    faults: list[str]


def walked(kind: ForgeKind, description: Json) -> Walk:
    """Try each operation that writes, with every telling value in each parameter of its path."""
    operations = [
        (method.upper(), path, item[method])
        for path, item in description["paths"].items()
        for method in _METHODS
        if method in item
    ]
    reached, faults, used = set(), [], set()
    for method, path, operation in operations:
        name = operation["operationId"]
        permits = {
            each.purpose: each
            for filled in _filled(path)
            for each in find_forge_permits(kind, ["release/gitops"], method, filled)
        }
        for purpose, permit in permits.items():
            reached.add(name)
            used.add(purpose)
            field_names = {*permit.fields, *permit.file_lists}
            body = _body(description, operation)
            faults += [f"{name} has no field {key}" for key in field_names - body["properties"].keys()]
            faults += [f"{name} needs {key}" for key in set(body.get("required", ())) - field_names]
            faults += [f"{name} may send {key}" for key in permit.fields if _DECIDES.search(key)]
    faults += [f"{name} can be reached" for name in reached - EXPECTED[kind]]
    # The description is of the REST API. The permit for GraphQL allows one fixed document.
    rest_permits = [permit for permit in FORGE_PERMITS[kind] if permit.path != GRAPHQL_PATH]
    faults += [f"no operation to {permit.purpose}" for permit in rest_permits if permit.purpose not in used]
    deciding = [each for _, path, each in operations if _DECIDES.search(f"{path} {each.get('summary', '')}")]
    faults += [f"{each['operationId']} decides" for each in deciding if each["operationId"] in reached]
    return Walk(len(operations), len(deciding), reached, faults)


def _filled(path: str) -> Iterator[str]:
    pieces = re.split(r"\{([^}]+)\}", path)
    choices = [_FIXED.get(piece, _TRIED) if place % 2 else [piece] for place, piece in enumerate(pieces)]
    return ("".join(each) for each in itertools.product(*choices))


def _body(description: Json, operation: Json) -> Json:
    """The schema of the body, in OpenAPI 3 or Swagger 2."""
    if "requestBody" in operation:
        schema: Json = operation["requestBody"]["content"]["application/json"]["schema"]
        return schema
    name = next(each for each in operation["parameters"] if each["in"] == "body")["schema"]["$ref"]
    defined: Json = description["definitions"][name.rpartition("/")[2]]
    return defined
