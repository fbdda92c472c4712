"""What only hours of a log tell: silence, growing durations, counts that fell to 0, errors that are no news, first signs."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from interlock.tools.analysis.diagnose.stack_traces import iter_informative_line_indexes
from tests.support.hours_of_logs import HOURS, build_long_log, format_work_line
from tests.tools.analysis.diagnose.dump import Dump
from tests.tools.analysis.diagnose.scenarios import APP, NS

pytestmark = pytest.mark.system


@pytest.mark.parametrize("check", HOURS)
def test_it_is_found_and_the_claims_hold(check: str, diagnose: Any, tmp_path: Path) -> None:
    dump, words = HOURS[check]
    result = diagnose(dump.write(tmp_path / "incident"))
    found = [f for f in result.data["findings"] if f["check"] == check]
    said = " ".join(statement for f in found for statement in f["statements"])
    assert found and all(word in said for word in words), (said, result.data["findings"])
    assert not result.unverified()
    assert result.verdict["state"] == "active"


@pytest.mark.parametrize(
    "dump",
    [
        build_long_log(format_work_line),
        build_long_log(format_work_line, until=300),
        build_long_log(lambda m: f"INFO changed={m % 3}", lambda m: f"INFO took {40 + m % 30} ms"),
        build_long_log(lambda m: f"INFO done failed={0 if m < 300 else 2} ok=40"),
        build_long_log(lambda m: f"INFO query took {900 if m > 400 else 90} ms"),
        build_long_log(lambda m: f"INFO orders={max(0, m - 120) // 4}"),
    ],
    ids=["works", "nobody asks it any more", "varies", "no failures any more", "faster", "evening"],
)
def test_a_log_that_goes_on_is_no_trouble(dump: Dump, diagnose: Any, tmp_path: Path) -> None:
    verdict = diagnose(dump.write(tmp_path / "incident")).verdict
    assert verdict["state"] == "healthy", verdict["summary"]


def _declined(minutes: int) -> str:
    return f"ERROR card {minutes} declined by the bank: connection refused" if minutes % 2 else ""


def test_errors_that_are_there_at_any_time_are_no_trouble_and_are_told(diagnose: Any, tmp_path: Path) -> None:
    result = diagnose(
        build_long_log(format_work_line, _declined).write(tmp_path / "incident"),
        namespace=NS,
        kind="deployment",
        name=APP,
    )
    assert result.verdict["state"] == "healthy"
    assert any("all the time, about" in said for said in result.verdict["ruled_out"]), result.verdict


def test_the_same_errors_are_a_trouble_where_no_attempt_succeeds(diagnose: Any, tmp_path: Path) -> None:
    attempt = build_long_log(
        lambda m: f"INFO charging card {m}", lambda m: f"ERROR card {m}: connection refused"
    )
    assert diagnose(attempt.write(tmp_path / "incident")).verdict["state"] == "active"


@pytest.mark.parametrize("why", ["tls: expired certificate", "no space left on device"])
def test_what_only_people_mend_is_never_usual(why: str, diagnose: Any, tmp_path: Path) -> None:
    refused = build_long_log(format_work_line, lambda m: f"ERROR gate {m} not opened: {why}" if m % 2 else "")
    result = diagnose(refused.write(tmp_path / "incident"), namespace=NS, kind="deployment", name=APP)
    assert result.verdict["state"] == "active"


def test_a_new_error_among_usual_ones_is_the_trouble(diagnose: Any, tmp_path: Path) -> None:
    new = build_long_log(
        format_work_line, _declined, lambda m: f"ERROR receipt {m} not signed" if m < 60 else ""
    )
    result = diagnose(new.write(tmp_path / "incident"), namespace=NS, kind="deployment", name=APP)
    assert "not signed" in result.scored
    assert "declined" not in result.scored


def test_two_failures_in_one_log_are_two_chains(diagnose: Any, tmp_path: Path) -> None:
    d = build_long_log(
        format_work_line,
        lambda m: "ERROR open /data/spool/17.part: permission denied" if m < 240 else "",
        lambda m: "ERROR write /srv/out/1.pdf: no space left on device" if m < 90 else "",
    )
    result = diagnose(d.write(tmp_path / "incident"), namespace=NS, kind="deployment", name=APP)
    assert len(result.data["chains"]) == 2, result.data["chains"]


JAVA = """2026-02-03 ERROR request failed
org.hibernate.exception.JDBCConnectionException: Unable to acquire JDBC Connection
\tat org.hibernate.internal.SqlExceptionHelper.convert(SqlExceptionHelper.java:108)
Caused by: java.sql.SQLTransientConnectionException: pool - request timed out after 30000ms.
\tat com.zaxxer.hikari.pool.HikariPool.createTimeoutException(HikariPool.java:686)
\t... 41 more
Caused by: {last}
\tat java.base/java.nio.file.Files.newInputStream(Files.java:160)
2026-02-03 INFO next"""


@pytest.mark.parametrize(
    ("last", "kept"),
    [
        ("java.nio.file.AccessDeniedException: /etc/tls/search.p12", [0, 6, 8]),
        ("java.net.UnknownHostException: claims-db", [0, 6, 8]),
        # It says nothing of whom it is about: the exceptions around it do.
        ("java.net.ConnectException: Connection refused", [0, 1, 3, 6, 8]),
    ],
)
def test_of_a_java_trace_the_last_cause_counts_where_it_names_something(last: str, kept: list[int]) -> None:
    assert list(iter_informative_line_indexes(JAVA.format(last=last).split("\n"))) == kept


def test_of_a_python_trace_the_exception_counts() -> None:
    lines = [
        "a",
        "Traceback (most recent call last):",
        '  File "/app/a.py", line 7, in b',
        "    c()",
        "KeyError: 'rate'",
        "d",
    ]
    assert list(iter_informative_line_indexes(lines)) == [0, 1, 4, 5]
