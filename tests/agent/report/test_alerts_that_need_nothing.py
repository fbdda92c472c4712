"""An alert that is resolved, or that fires always, is called so before anything else is told."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import pytest
from click.testing import CliRunner

from interlock.surfaces.cli.main import cli


def alert(status: str, labels: dict[str, str]) -> dict[str, Any]:
    """The webhook of an Alertmanager with one alert."""
    one = {
        "status": status,
        "labels": labels,
        "annotations": {},
        "startsAt": "2026-11-19T01:00:00Z",
        "fingerprint": "1",
    }
    one["endsAt"] = "2026-11-19T02:00:00Z" if status == "resolved" else "0001-01-01T00:00:00Z"
    return {"version": "4", "groupKey": "{}", "status": status, "receiver": "hook", "alerts": [one],
            "groupLabels": {}, "commonLabels": {}, "commonAnnotations": {}, "externalURL": "http://am.test"}  # fmt: skip


@pytest.mark.parametrize(
    ("status", "labels", "said"),
    [
        (
            "resolved",
            {"alertname": "PodCrashes", "namespace": "checkout"},
            "The alert PodCrashes is resolved",
        ),
        (
            "firing",
            {"alertname": "Watchdog", "severity": "none"},
            "The alert Watchdog is meant to fire always",
        ),
    ],
)
def test_it_is_called_so_first(status: str, labels: dict[str, str], said: str, tmp_path: Path) -> None:
    (tmp_path / "alert.json").write_text(json.dumps(alert(status, labels)))
    words = ["triage", str(tmp_path / "alert.json"), "--replay", "demo", "--json"]
    done = CliRunner().invoke(cli, words, env={"XDG_STATE_HOME": str(tmp_path)})
    assert done.exit_code == 0, done.output
    assert json.loads(done.stdout)["brief"].startswith(said)
