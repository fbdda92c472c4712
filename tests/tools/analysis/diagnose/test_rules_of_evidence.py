"""What counts as evidence, and what as a cause."""

from __future__ import annotations

import json
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

from interlock.replay.replay_input import unpack_archive
from interlock.tools.analysis.changes.last_applied import LAST_APPLIED_ANNOTATION
from interlock.tools.analysis.diagnose.problem import Problem, RemedyKind, Symptom, parse_problems
from tests.tools.analysis.diagnose.diagnosing import Diagnose
from tests.tools.analysis.diagnose.dump import Dump, ago, waiting
from tests.tools.analysis.diagnose.last_steps import NS, app, crashed, variable

pytestmark = pytest.mark.system

Problems = Callable[..., tuple[Problem, ...]]
POD = "web-aaa-bbb"
ERROR = "ERROR json.decoder.JSONDecodeError: Expecting value"


@pytest.fixture
def problems(diagnose: Diagnose, tmp_path_factory: pytest.TempPathFactory) -> Problems:
    def run(dump: Dump, namespace: str = NS) -> tuple[Problem, ...]:
        told = diagnose(dump.write(tmp_path_factory.mktemp("incident")), namespace=namespace)
        assert not told.unverified()
        return parse_problems(told.data)

    return run


@pytest.mark.parametrize(("recording", "key"), [("kelpwharf", "SEND_EVERY"), ("oakprompt", "MAX_STEPS")])
def test_a_bad_value_is_the_cause_and_no_rollback_is_advised(
    diagnose: Diagnose, repo_root: Path, tmp_path: Path, recording: str, key: str
) -> None:
    unpack_archive(next((repo_root / "evals").rglob(f"{recording}.tar.xz")), tmp_path)
    problem = parse_problems(diagnose(tmp_path / recording, namespace="").data)[0]
    assert problem.is_caused_by("edit") and problem.cause and problem.cause.subject.kind == "ConfigMap"
    assert [(remedy.kind, key in remedy.summary) for remedy in problem.remedies] == [
        (RemedyKind.FIX_CONFIG, True)
    ]


def edited(d: Dump, namespace: str, minutes: float) -> Dump:
    entry = {"manager": "kubectl-edit", "time": ago(minutes), "fieldsV1": {"f:data": {"f:MODE": {}}}}
    applied = {LAST_APPLIED_ANNOTATION: json.dumps({"data": {"MODE": "safe"}})}
    d.add("ConfigMap", "configmaps", "web", namespace, {"data": {"MODE": "fast"}},
          creationTimestamp=ago(9000), managedFields=[entry], annotations=applied)  # fmt: skip
    return d


def reading(age: float) -> Dump:
    return app(Dump(), "web", ERROR, spec={"envFrom": [{"configMapRef": {"name": "web"}}]}, age=age)


def test_an_edit_is_a_cause_where_the_pods_have_read_it(problems: Problems) -> None:
    (problem,) = problems(edited(reading(age=7), NS, 8))
    assert problem.is_caused_by("edit")
    assert problem.remedies[0].summary == "set MODE in ConfigMap web back to safe"


def test_an_edit_is_no_cause_without_an_edge(problems: Problems) -> None:
    unread, elsewhere = edited(reading(age=500), NS, 8), edited(reading(age=7), "blog", 8)
    assert [problems(dump, "")[0].cause for dump in (unread, elsewhere)] == [None, None]


def released(d: Dump, name: str, namespace: str) -> Dump:
    d.deployment(name, namespace, 1)
    d.replicaset(name, namespace, "old", 1, 0, 900, {})
    d.replicaset(name, namespace, "new", 2, 1, 7, {"image": f"registry.test/{name}:2.0"})
    return d.well(name, namespace, "new", "bbb", age=7).service(name, namespace, {"app": name})


@pytest.mark.parametrize(
    ("address", "namespace", "certainty"),
    [("stock.depot:80", "depot", "likely"), ("", NS, None), ("", "depot", None)],
)
def test_the_release_of_another_needs_an_edge_and_is_named_with_its_namespace(
    problems: Problems, address: str, namespace: str, certainty: str | None
) -> None:
    d = released(app(Dump(), "web", ERROR, spec=variable("STOCK_ADDR", address)), "stock", namespace)
    cause = problems(d, "")[0].cause
    assert (cause.certainty if cause else None) == certainty
    assert certainty != "likely" or (cause and "stock (depot)" in cause.summary)


def test_an_event_that_is_overcome_yields_to_the_present_state(problems: Problems) -> None:
    d = crashed("fatal: cannot go on")
    d.replicaset("web", NS, "aaa", 1, 1, 10, {})
    d.objects[NS, "pods"][0]["metadata"]["creationTimestamp"] = ago(8.5)
    d.event("ReplicaSet", "web-aaa", NS, "FailedCreate", 'serviceaccount "web" not found', 9, first=10)
    d.event("Pod", "web-aaa-gone", NS, "Unhealthy", "Liveness probe failed: timeout", 8, count=90)
    assert [problem.check for problem in problems(d)] == ["crash_loop"]


def test_separate_blips_are_not_one_outage(problems: Problems) -> None:
    d = app(Dump()).event(
        "Pod", POD, NS, "Unhealthy", "Readiness probe failed: timeout", 6, first=40, count=3
    )
    assert [(problem.state, problem.since) for problem in problems(d)] == [("recovered", None)]


def test_one_restart_five_minutes_ago_is_over(problems: Problems) -> None:
    last = {"terminated": {"exitCode": 1, "reason": "Error", "startedAt": ago(900), "finishedAt": ago(5)}}
    assert [problem.state for problem in problems(app(Dump(), restarts=1, running=5, last=last))] == [
        "recovered"
    ]


@pytest.mark.parametrize(
    ("code", "ran", "restarts", "state"),
    [(0, 18, 2, "recovered"), (1, 18, 2, "active"), (0, 2, 2, "active"), (0, 18, 3, "active")],
)
def test_an_orderly_end_after_a_long_run_is_no_loop(
    problems: Problems, code: int, ran: int, restarts: int, state: str
) -> None:
    last = {"terminated": {"exitCode": code, "startedAt": ago(5 + ran), "finishedAt": ago(5)}}
    assert problems(app(Dump(), restarts=restarts, running=5, last=last))[0].state == state


def test_an_event_of_an_earlier_pod_of_the_same_name_is_history(problems: Problems) -> None:
    last = {"terminated": {"exitCode": 0, "startedAt": ago(4), "finishedAt": ago(2)}}
    d = app(Dump(), age=20, restarts=2, running=2, last=last)
    d.event("Pod", POD, NS, "Unhealthy", "Liveness probe failed: timeout", 25, first=30, count=20)
    assert [problem.check for problem in problems(d) if problem.state == "active"] == ["crash_loop"]


def serving(errors: range, status: int = 200, **how: Any) -> Dump:
    """An hour of requests, five a minute, with an error in some minutes."""
    lines = []
    for minute in range(60, 0, -1):
        lines += [(minute, f'INFO "GET /cart HTTP/1.1" 200 {size}') for size in range(4)]
        lines += [(minute, ERROR), (minute, f'"POST /cart HTTP/1.1" {status} 9')] if minute in errors else []
    return app(Dump(), **how).log(NS, POD, *lines)


def test_errors_that_were_there_while_all_worked_are_noise(diagnose: Diagnose, tmp_path: Path) -> None:
    told = diagnose(serving(range(1, 61, 2), 400).write(tmp_path / "x"), namespace=NS)
    assert told.verdict["state"] == "healthy"
    assert "steady rate" in told.data["noise"][0]["summary"]


FAILED_CALL = 'level=warning msg="call failed" url=http://bank/v1/pay attempt=1 error="HTTP 503" trace_id=t{}'
RETRIED_REQUEST = 'level=info msg="request" status=201 trace_id=t{}'
ANSWERED_CALL = 'level=info msg="call" url=http://bank/v1/pay status=200'


def build_failing_calls(failure: str, later_lines: list[str], *, period: float = 3) -> Dump:
    """A call fails every `period` minutes, while other requests succeed."""
    lines = [
        (minute + 0.0, f'INFO "GET /cart HTTP/1.1" 200 {size}') for minute in range(30) for size in range(15)
    ]
    for index in range(int(30 / period)):
        minute = period * (index + 2 / 3)
        lines.append((minute, failure.format(index)))
        lines += [(minute - 0.02 * order, line.format(index)) for order, line in enumerate(later_lines, 1)]
    return app(Dump()).log(NS, POD, *sorted(lines, reverse=True))


@pytest.mark.parametrize(
    ("later_lines", "is_noise"),
    [
        ([RETRIED_REQUEST], True),
        ([ANSWERED_CALL] * 2, True),
        ([], False),
        ([RETRIED_REQUEST.replace("201", "429")], False),
        (['level=info msg="giving up, payment dropped" trace_id=t{}'], False),
        ([RETRIED_REQUEST.replace("t{}", "other")], False),
        ([ANSWERED_CALL.replace("pay", "rates")] * 2, False),
    ],
)
def test_sporadic_failed_calls_are_noise_only_if_the_same_call_succeeds(
    problems: Problems, later_lines: list[str], is_noise: bool
) -> None:
    dump = app(build_failing_calls(FAILED_CALL, later_lines), "bank").service("bank", NS, {"app": "bank"})
    assert bool(problems(dump)) != is_noise


def test_sporadic_failed_calls_are_not_called_over_between_two_failures(diagnose, tmp_path):
    dump = app(build_failing_calls(FAILED_CALL, []), "bank").service("bank", NS, {"app": "bank"})
    brief = diagnose(dump.write(tmp_path / "x")).data["brief"]
    assert "could not reach bank now and then" in brief
    assert brief.endswith("that may not be over.")


def test_sporadic_failed_calls_are_no_noise_while_an_alert_fires(diagnose: Diagnose, tmp_path: Path) -> None:
    dump = app(build_failing_calls(FAILED_CALL, [RETRIED_REQUEST]), "bank").service(
        "bank", NS, {"app": "bank"}
    )
    dump.alert("BankCallsFailing", NS, "web", "Calls from web to bank fail")
    assert not diagnose(dump.write(tmp_path / "x")).data["noise"]


@pytest.mark.parametrize(("later_lines", "is_noise"), [([RETRIED_REQUEST], True), ([], False)])
def test_calls_to_an_outside_host_that_keep_failing_are_a_problem(
    problems: Problems, later_lines: list[str], is_noise: bool
) -> None:
    dump = build_failing_calls(FAILED_CALL.replace("warning", "error"), later_lines, period=0.25)
    assert bool(problems(dump)) != is_noise


@pytest.mark.parametrize(
    ("errors", "status"), [(range(1, 12, 2), 400), (range(1, 61, 2), 500)], ids=["new", "with 5xx"]
)
def test_errors_that_are_new_or_fail_requests_are_a_fault(
    problems: Problems, errors: range, status: int
) -> None:
    (problem,) = problems(serving(errors, status))
    assert (problem.state, problem.serving) == ("active", False)


def test_errors_that_stopped_while_the_work_went_on_are_over(problems: Problems) -> None:
    assert [problem.state for problem in problems(serving(range(8, 20), 400))] == ["recovered"]


def test_an_error_that_a_note_calls_normal_is_still_reported(problems: Problems) -> None:
    d = app(Dump(), "web", "ERROR till 17 is offline")
    assert problems(d)
    d.objects[NS, "deployments"][0]["metadata"]["annotations"] = {"note": "'is offline' is normal at night"}
    assert problems(d)


def test_the_500_of_a_peer_is_not_the_callers_own_code(problems: Problems) -> None:
    (problem,) = problems(app(Dump(), "web", "HttpServerErrorException: 500 Internal Server Error"))
    assert (problem.symptom, problem.remedies[0].kind) == (
        Symptom.REQUEST_ERRORS,
        RemedyKind.REPAIR_DEPENDENCY,
    )


def test_a_waiting_pod_is_told_by_the_newest_reason(problems: Problems) -> None:
    d = app(Dump(), node="", phase="Pending", state=waiting("x"))
    d.event("Pod", POD, NS, "FailedScheduling", "0/2 nodes are available: 2 Insufficient cpu.", 9, first=12)
    d.event(
        "Pod", POD, NS, "FailedScheduling", "0/2 nodes are available: 2 had untolerated taint.", 1, first=5
    )
    assert [problem.check for problem in problems(d)] == ["pending_placement"]


def test_errors_of_the_installation_are_reported_only_for_their_namespace(problems: Problems) -> None:
    d = app(Dump(), age=26).log(
        NS, POD, *((minute, "ERROR dial tcp: connection refused") for minute in (19, 17, 14))
    )
    d.add("Node", "nodes", "node-a", "", {}, creationTimestamp=ago(28))
    assert (len(problems(d, "")), len(problems(d))) == (0, 1)
