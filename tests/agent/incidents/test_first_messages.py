"""The first message fits a phone at three in the morning, for every incident that ships with the product."""

from __future__ import annotations

from pathlib import Path

import pytest

from interlock.agent.incidents.client import IncidentClient
from interlock.agent.intake.alerts.alert import Alert, extract_alerts
from interlock.agent.runtime import Runtime, open_runtime
from interlock.core.identity import Principal
from interlock.core.settings import Settings
from interlock.surfaces.alerts.background import create_incident_worker
from tests.agent.incidents.conftest import DEMO, Chat
from tests.support.installation import copy_installation

pytestmark = pytest.mark.system

SHIPPED = sorted(path.parent for path in DEMO.parent.glob("*/replay.yaml"))


@pytest.mark.matrix
@pytest.mark.parametrize("replay", SHIPPED, ids=lambda path: path.name)
def test_it_names_cause_time_and_next_step_in_ten_lines(replay: Path, cache: Path, tmp_path: Path) -> None:
    with open_runtime(
        Settings({"alerts": {"channel": "C1"}}),
        principal=Principal("local:ana"),
        replay=replay,
        state_dir=copy_installation(tmp_path / "state"),
        cache_dir=cache,
        environment={},
    ) as runtime:
        client, chat = IncidentClient(runtime), Chat()
        client.receive_alerts(_alerts(runtime), Principal("svc:am", kind="service"))
        assert create_incident_worker(runtime, client, chat).run_next_due_job()
    ((first,),) = chat.messages.values()
    print(first)  # noqa: T201 - `pytest -s` shows what a chat would
    assert len(first.split("\n")) <= 10 and len(first) <= 900
    assert " since " in first.split("\n")[0]
    if runtime.replay and runtime.replay.alert:
        assert "\nNext: " in first
    else:
        assert (
            "\nI cannot tell: nothing that I can read explains the alert" in first and "Next: " not in first
        )


def _alerts(runtime: Runtime) -> tuple[Alert, ...]:
    """The recorded ones; a recording without any is asked about by an alert that names nothing in it."""
    if runtime.replay and runtime.replay.alert:
        recorded = runtime.recorded_alert()
        return recorded.members or (recorded,)
    return extract_alerts({"labels": {"alertname": "CustomersComplain"}})
