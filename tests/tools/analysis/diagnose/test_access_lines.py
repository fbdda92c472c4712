"""Access logs of several programs give the same request, and a diagnosis counts their failures alike."""

from __future__ import annotations

import random
from datetime import UTC, datetime
from pathlib import Path
from types import SimpleNamespace

import pytest

from interlock.core.clusters.objects import ObjectRef
from interlock.tools.analysis.diagnose.inputs.server_failures import find_failed_requests
from interlock.tools.analysis.diagnose.problem import parse_problems
from interlock.tools.sources.logs.access_lines import parse_access_log_line
from tests.tools.analysis.diagnose.access_formats import FORMATS
from tests.tools.analysis.diagnose.diagnosing import Diagnose
from tests.tools.analysis.diagnose.incident_examples import NS, served


@pytest.mark.parametrize("name", FORMATS)
def test_every_format_gives_method_path_and_status(name: str) -> None:
    rng = random.Random(name)
    for _ in range(50):
        method, status = rng.choice(["GET", "POST", "DELETE"]), str(rng.choice([200, 302, 404, 500, 504]))
        path = "/" + "/".join(rng.choices(["v1", "cart", "200", "GETS", "a.b"], k=rng.randint(0, 3)))
        request = parse_access_log_line(
            FORMATS[name].format(method=method, path=path + rng.choice(["", "?q=1"]), status=status)
        )
        assert request and (request.method, request.path, request.status) == (method, path, status)


@pytest.mark.parametrize("line", ["GET /cart took 500 ms", "method=GET status=500", "POST failed 503 times"])
def test_a_line_without_all_three_is_no_request(line: str) -> None:
    assert parse_access_log_line(line) is None


@pytest.mark.parametrize(
    ("name", "words"),
    [("haproxy", "timeout server ran out after 303 ms"), ("gin", "3 of 3"), ("json", "3 of 3")],
)
def test_failing_requests_are_found_in_any_format(
    diagnose: Diagnose, tmp_path: Path, name: str, words: str
) -> None:
    line = FORMATS[name].format(method="GET", path="/v1/statement", status=504)
    told = diagnose(served(*[line] * 3).write(tmp_path), namespace=NS)
    assert parse_problems(told.data)[0].check == "server_errors"
    assert words in told.data["brief"]
    assert not told.unverified()


@pytest.mark.parametrize("template", FORMATS.values(), ids=FORMATS)
@pytest.mark.parametrize(("status", "has_failed"), [(401, True), (200, False)])
def test_requests_that_all_fail_are_found_in_every_format(template, status, has_failed):
    now = datetime(2026, 5, 6, tzinfo=UTC)
    texts = [
        template.format(method="OPTIONS", path="/cart", status=204),
        template.format(method="GET", path="/readyz", status=200),
        template.format(method="PUT", path="/cart", status=status),
    ]
    lines = [
        SimpleNamespace(at=now, text=text, warns=False, pod="api-1", probe_paths=()) for text in texts * 10
    ]
    failed_requests = find_failed_requests(ObjectRef("Deployment", NS, "api"), lines, start=now)
    assert (failed_requests is not None) is has_failed


@pytest.mark.parametrize(
    ("texts", "has_failed"),
    [
        ([FORMATS["gin"].format(method="GET", path="/cart", status=401), "GET /keys -> 200"], True),
        ([FORMATS["gin"].format(method="GET", path="/cart", status=200), "GET /keys -> 404"], False),
        (["job started", "GET /cache -> 404", "job done"], False),
        (["GET /cart -> 401"], True),
    ],
)
def test_an_outgoing_call_neither_hides_nor_feigns_failing_requests(texts, has_failed):
    now = datetime(2026, 5, 6, tzinfo=UTC)
    lines = [
        SimpleNamespace(at=now, text=text, warns=False, pod="api-1", probe_paths=()) for text in texts * 10
    ]
    failed_requests = find_failed_requests(ObjectRef("Deployment", NS, "api"), lines, start=now)
    assert (failed_requests is not None) is has_failed
