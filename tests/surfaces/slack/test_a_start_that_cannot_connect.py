"""`interlock slack` ends with a message when Socket Mode cannot connect, and a signal ends it meanwhile."""

from __future__ import annotations

import json
import os
import signal
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from pathlib import Path
from urllib.parse import urlsplit

import pytest

from tests.fakes.http_service import Reply, served
from tests.fakes.slack_server import Slack
from tests.support.database.migrated import migrated
from tests.support.preloaded.program import find_preloaded_program
from tests.surfaces.slack.conftest import settings_for

pytestmark = pytest.mark.system


@contextmanager
def starting(slack: Slack, folder: Path, **own: str) -> Iterator[subprocess.Popen[str]]:
    """The command, once it has asked Slack for a connection. What has not ended afterwards is killed."""
    (folder / "interlock.yaml").write_text(json.dumps(settings_for(slack, slack=own)))
    environment = {name: value for name, value in os.environ.items() if not name.startswith("INTERLOCK_")}
    environment |= {"HOME": str(folder), "INTERLOCK_STATE_DIR": str(migrated(folder / "state"))}
    words = [find_preloaded_program(), "slack", "--replay", "demo"]
    with subprocess.Popen(words, cwd=folder, env=environment, stderr=subprocess.PIPE, text=True) as process:
        try:
            slack.until(lambda: any(method == "apps.connections.open" for method, _ in slack.calls), 120)
            yield process
        finally:
            process.kill()


def last_words(process: subprocess.Popen[str]) -> str:
    with suppress(subprocess.TimeoutExpired):
        process.wait(45)
    assert process.returncode is not None, "the command does not end"
    return process.communicate()[1]


@pytest.fixture
def blocked(slack: Slack) -> Iterator[str]:
    """The address of a Web API whose WebSocket is behind a firewall that refuses it."""
    api_url = slack.api_url
    with served(lambda _: Reply(403)) as firewall:
        slack.port = urlsplit(firewall).port or 0
        yield api_url


def test_a_wrong_app_token_is_named(slack: Slack, tmp_path: Path) -> None:
    with starting(slack, tmp_path, app_token="xapp-wrong") as process:
        assert "Slack refuses slack.app_token: invalid_auth" in last_words(process)
    assert process.returncode == 2


def test_a_blocked_websocket_is_named(slack: Slack, blocked: str, tmp_path: Path) -> None:
    with starting(slack, tmp_path, api_url=blocked) as process:
        assert "Slack's Socket Mode did not answer" in last_words(process)
    assert process.returncode > 0


@pytest.mark.parametrize("sent", [signal.SIGTERM, signal.SIGINT], ids=["SIGTERM", "Ctrl-C"])
def test_a_signal_ends_a_start_that_waits(sent: int, slack: Slack, blocked: str, tmp_path: Path) -> None:
    with starting(slack, tmp_path, api_url=blocked) as process:
        process.send_signal(sent)
        said = last_words(process)
    assert process.returncode == 130, said
