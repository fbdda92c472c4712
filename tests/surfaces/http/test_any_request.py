"""Whatever fits the service's OpenAPI, or almost does: never a fault of ours, and without a sign-in never any data.

schemathesis makes the requests; the budget is small, so that it can run with every change.
"""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import suppress
from typing import Any

import httpx
import pytest
import requests
import schemathesis
from hypothesis import HealthCheck, Phase, given, settings
from hypothesis.errors import Unsatisfiable
from schemathesis import Case, GenerationMode

from tests.fakes.identity_provider import running_provider

EXAMPLE_COUNTS = (2, pytest.param(5, marks=pytest.mark.prove))
"""So many requests that fit an operation, and as many that do not. An operation that takes a diagnosis gets one."""
SLOW = ("/api/v1/ask", "/api/v1/triage")
BUDGET: dict[str, Any] = {
    "deadline": None, "derandomize": True, "database": None, "suppress_health_check": list(HealthCheck),
}  # fmt: skip
SCHEMA = "/api/v1/openapi.json"


@pytest.fixture(scope="module")
def local(serve: Any) -> Iterator[str]:
    """A service on loopback: whoever comes is the person who runs it. Changes are on, and can never run."""
    limits = {"questions_per_minute": 100_000}
    with serve(limits, approvals={"enabled": True, "solo": True}) as service:
        yield service.url


@pytest.fixture(scope="module")
def guarded(serve: Any) -> Iterator[str]:
    """A service where people sign in."""
    with running_provider() as provider:
        oidc = {"issuer": provider.issuer, "audience": "interlock"}
        with serve(identity={"oidc": oidc}) as service:
            yield service.url


def read_schema(url: str) -> dict[str, Any]:
    return httpx.get(url + SCHEMA, trust_env=False).json()


def draw_cases(operation: Any, mode: GenerationMode, example_count: int) -> list[Case]:
    cases: list[Case] = []

    @settings(max_examples=1 if operation.path in SLOW else example_count, phases=[Phase.generate], **BUDGET)
    @given(case=operation.as_strategy(generation_mode=mode))
    def keep_case(case: Case) -> None:
        cases.append(case)

    with suppress(Unsatisfiable):
        keep_case()
    return cases


@pytest.fixture(scope="module", params=EXAMPLE_COUNTS)
def cases(request: pytest.FixtureRequest, local: str, guarded: str) -> list[tuple[bool, Case]]:
    """Requests for every operation, each with whether it fits. Both services get the same ones."""
    schema = read_schema(local)
    assert schema == read_schema(guarded)
    operations = [result.ok() for result in schemathesis.openapi.from_dict(schema).get_all_operations()]
    assert len(operations) >= 20
    return [
        (mode is GenerationMode.POSITIVE, case)
        for operation in operations
        for mode in GenerationMode
        for case in draw_cases(operation, mode, request.param)
    ]


def send_cases(url: str, cases: list[tuple[bool, Case]]) -> Iterator[tuple[bool, Any]]:
    with requests.Session() as session:
        session.trust_env = False
        for fits, case in cases:
            yield fits, case.call(base_url=url, session=session, timeout=60)


def describe_request(answer: Any) -> str:
    return f"{answer.request.method} {answer.request.url} {answer.request.body!r}"


@pytest.mark.system
def test_no_request_of_a_signed_in_person_finds_a_fault_of_ours(local, cases):
    statuses = set()
    for _, answer in send_cases(local, cases):
        assert answer.status_code < 500, f"{describe_request(answer)}: {answer.text[:500]}"
        statuses.add(answer.status_code)
    assert {200, 400, 404} <= statuses, "some fit, some do not"


@pytest.mark.system
def test_without_a_sign_in_no_request_gets_an_answer(guarded, cases):
    for fits, answer in send_cases(guarded, cases):
        refusal_codes = (401,) if fits else (400, 401, 404, 405, 422)
        assert answer.status_code in refusal_codes, f"{describe_request(answer)}: {answer.text[:500]}"
        assert set(answer.json()) <= {"error", "hint"}, describe_request(answer)
