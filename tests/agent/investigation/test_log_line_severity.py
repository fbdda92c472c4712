"""How bad a log line is: a count of no failures is none, and hides none that stands beside it."""

from __future__ import annotations

import pytest

from interlock.agent.investigation.logs import rate_log_line_severity
from interlock.tools.sources.logs.message import extract_log_message


@pytest.mark.parametrize(
    ("line", "bad"),
    [
        ('level=info msg="pages read" pages=234 failed=0 p95=1.4s', 0),
        ('{"level":"info","msg":"batch done","errors":0,"timeouts": 0}', 0),
        ("sent 40 mails, 0 failed", 0),
        ("pages read pages=234 failed=3", 1),
        ("pages read pages=234 failed=0.5", 1),
        ('level=error msg="batch broken" failed=0', 2),
        ("dropped=0 connection refused", 1),
    ],
)
def test_how_bad_a_line_is(line: str, bad: int) -> None:
    assert rate_log_line_severity(line) == bad


@pytest.mark.parametrize(
    "prefix",
    [
        "[08:49:04 ERR] ",
        "[2026-05-07 06:02:11,204: ERROR/ForkPoolWorker-3] ",
        "2026-02-13 15:39:58.212 UTC [45586] ERROR: ",
        "1:M 13 Feb 2026 15:32:23.426 # ",
        "E0213 15:39:58.212345       1 sync.go:91] ",
    ],
)
def test_a_message_is_told_without_its_time_and_level(prefix: str) -> None:
    assert extract_log_message(f"{prefix}disk is full") == "disk is full"


def test_the_level_of_a_cut_json_line_is_read() -> None:
    line = '{"level":50,"time":17709,"pid":1,"to":"pier 4","status":402,"error":"no credit","msg":"not sent","body":"lo'
    assert rate_log_line_severity(line.replace("error", "why")) == 2
