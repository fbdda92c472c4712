"""`interlock triage` takes alerts as files, pipes and other programs give them."""

from __future__ import annotations

import io
import json
import sys
from collections.abc import Callable
from pathlib import Path
from typing import Any

import pytest

Interlock = Callable[..., Any]


def one(name: str, **labels: str) -> dict[str, object]:
    return {"labels": {"alertname": name, "namespace": "checkout", **labels}, "status": {"state": "active"}}


@pytest.mark.system
def test_an_alert_saved_by_powershell_is_triaged(interlock: Interlock, tmp_path: Path) -> None:
    (tmp_path / "alert.json").write_text(json.dumps([one("Slow")]), encoding="utf-16")
    done = interlock("triage", "alert.json", "--replay", "demo")
    assert done.code == 0
    assert "feature-store" in done.out


@pytest.mark.system
def test_a_list_of_several_alerts_is_a_choice(interlock: Interlock, tmp_path: Path) -> None:
    (tmp_path / "alerts.json").write_text(json.dumps([one("Slow"), one("Down", pod="api-0")]))
    done = interlock("triage", "alerts.json", "--replay", "demo")
    assert (done.code, done.out) == (2, "")
    assert "the alert alerts.json is a list of 2" in done.err
    assert "choose one with --pick N\n  1 Slow firing\n  2 Down firing pod=api-0" in done.err
    answer = json.loads(interlock("triage", "alerts.json", "--pick", "2", "--replay", "demo", "--json").out)
    alerts = [item["args"]["alert"]["name"] for item in answer["evidence"] if "alert" in item["args"]]
    assert alerts == ["Down"]
    assert "there is no alert 3" in interlock("triage", "alerts.json", "--pick", "3", "--replay", "demo").err


@pytest.mark.system
def test_an_alert_is_read_from_standard_input(interlock: Interlock, monkeypatch: pytest.MonkeyPatch) -> None:
    sent = json.dumps({"data": {"alerts": [one("Slow")]}}).encode("utf-8-sig")
    monkeypatch.setattr(sys, "stdin", io.TextIOWrapper(io.BytesIO(sent)))
    assert interlock("triage", "-", "--replay", "demo").code == 0


@pytest.mark.system
def test_alerts_that_were_left_out_are_said(interlock: Interlock, tmp_path: Path) -> None:
    (tmp_path / "alert.json").write_text(
        json.dumps({"alerts": [one("Slow") | {"status": "firing"}], "truncatedAlerts": 5})
    )
    done = interlock("triage", "alert.json", "--replay", "demo")
    assert "note: not looked at: 5 more alerts of this group" in done.err


@pytest.mark.parametrize(
    ("raw", "said"),
    [
        (b"", "the alert alert.json is empty"),
        ("{'Müller'}".encode("latin-1"), "the alert alert.json is not UTF-8: line 1 has the byte 0xFC"),
        (b"[" * 10_000 + b"]" * 10_000, "the alert alert.json is nested deeper than 200 levels"),
        (b"Alertname  Starts At  Summary  State\n", "the alert alert.json is not JSON: line 1"),
    ],
)
def test_a_file_that_is_no_alert_is_refused_with_the_cause(
    interlock: Interlock, tmp_path: Path, raw: bytes, said: str
) -> None:
    (tmp_path / "alert.json").write_bytes(raw)
    done = interlock("triage", "alert.json", "--replay", "demo")
    assert (done.code, done.out) == (2, "")
    assert said in done.err
