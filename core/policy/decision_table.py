"""Runs a bundle's decision table, `tests.yaml`, which lists requests that the policies must allow or refuse."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass
from pathlib import Path

from pydantic import ConfigDict, ValidationError

from interlock.core.authorization import Act, AuthzDecision, AuthzRequest, Policy, ResourceKind
from interlock.core.errors import BadInput
from interlock.core.formats.text_file import read_text_file
from interlock.core.identity import Principal, PrincipalKind
from interlock.core.own_files.reader import parse_own_yaml
from interlock.core.policy.bundle import MAX_BYTES, TESTS_FILE
from interlock.core.strict_model import LazyModel


class PolicyTestCase(LazyModel):
    """One row of the table: a principal, a request and the expected decision."""

    model_config = ConfigDict(extra="forbid")

    principal: str
    kind: PrincipalKind = "person"
    groups: tuple[str, ...] = ()
    surface: str = "cli"
    act: Act = "read"
    tool: str = ""
    resource: str = "*"
    resource_kind: ResourceKind = "Cluster"
    namespace: str = ""
    risk: str = ""
    cluster: str = ""
    source: str = ""
    allowed: bool
    rule: str | None = None

    def to_authz_request(self) -> AuthzRequest:
        return AuthzRequest(
            self.tool,
            self.resource,
            act=self.act,
            kind=self.resource_kind,
            namespace=self.namespace,
            risk=self.risk,
            cluster=self.cluster,
            source=self.source,
        )

    def to_principal(self) -> Principal:
        return Principal(self.principal, kind=self.kind, groups=self.groups, surface=self.surface)


@dataclass(frozen=True)
class PolicyTestResult:
    """A test case and the policy's actual decision."""

    row_number: int
    case: PolicyTestCase
    decision: AuthzDecision

    @property
    def passed(self) -> bool:
        """Whether the decision is the one that the test case expects."""
        return self.decision.allowed == self.case.allowed and self.case.rule in {None, self.decision.rule}


def load_policy_test_cases(folder: Path) -> list[PolicyTestCase]:
    """Load a bundle's test cases. The list is empty if the bundle has none.

    Raises BadInput, with the row number, if a row is invalid.
    """
    file = folder / TESTS_FILE
    if not file.exists():
        return []
    text = read_text_file(file, "policy tests", max_bytes=MAX_BYTES, may_be_empty=True)
    rows = parse_own_yaml(text, f"policy tests {file}").value or []
    if not isinstance(rows, list):
        raise BadInput(f"{file} must be a list of rows")
    return [_parse_policy_test_case(file, row_number, row) for row_number, row in enumerate(rows, start=1)]


def run_policy_tests(policy: Policy, test_cases: list[PolicyTestCase]) -> Iterator[PolicyTestResult]:
    """Yield each test case with the policy's decision on it."""
    for row_number, case in enumerate(test_cases, start=1):
        yield PolicyTestResult(row_number, case, policy.rule(case.to_principal(), case.to_authz_request()))


def _parse_policy_test_case(file: Path, row_number: int, row: object) -> PolicyTestCase:
    try:
        return PolicyTestCase.model_validate(row)
    except ValidationError as error:
        first_error = error.errors()[0]
        field_path = ".".join(str(part) for part in first_error["loc"])
        raise BadInput(f"{file}: row {row_number}: {field_path}: {first_error['msg']}") from None
