"""Queues that fill up while nobody reads them."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import pytest

from tests.tools.analysis.diagnose.dump import Dump
from tests.tools.analysis.diagnose.scenarios import APP, NS, H, two_nodes

MAILER = "invoice-mailer"


def broker(line: str, *, pods: int) -> Dump:
    """A broker that logs a line, beside a consumer with so many pods."""
    dump: Dump = two_nodes().well(APP, NS, H, "aaaaa")
    dump.deployment(APP, NS, 1, 1)
    dump.deployment(MAILER, NS, pods, pods)
    if pods:
        dump.well(MAILER, NS, "ccccc", "bbbbb")
    return dump.log(NS, f"{APP}-{H}-aaaaa", (2, line))


@pytest.mark.parametrize(
    ("line", "pods", "subject"),
    [
        ("queue invoices: 771 ready, 0 consumers", 1, APP),
        ("queue invoice-mails: 771 ready, 0 consumers", 0, APP),
        ("queue invoice-mails: 771 ready, 2 consumers", 0, None),
        ("queue invoice-mails: 0 ready, 0 consumers", 0, None),
    ],
)
def test_a_queue_that_fills_up_is_reported_for_its_broker(
    diagnose: Any, tmp_path: Path, line: str, pods: int, subject: str | None
) -> None:
    told = diagnose(broker(line, pods=pods).write(tmp_path / "incident"))
    found = [each for each in told.data["findings"] if each["check"] == "queue_without_consumer"]
    assert [each["subject"].rpartition("/")[2] for each in found] == ([subject] if subject else [])
    whats = [each["what"] for each in told.verdict["brief_facts"]]
    assert any("771" in what for what in whats) is bool(subject)


def test_a_queue_that_is_read_again_is_no_trouble(diagnose: Any, tmp_path: Path) -> None:
    dump = broker("", pods=0)
    lines = (
        (5, "queue invoice-mails: 771 ready, 0 consumers"),
        (1, "queue invoice-mails: 90 ready, 2 consumers"),
    )
    told = diagnose(dump.log(NS, f"{APP}-{H}-aaaaa", *lines).write(tmp_path / "incident"))
    assert not any(each["check"] == "queue_without_consumer" for each in told.data["findings"])
