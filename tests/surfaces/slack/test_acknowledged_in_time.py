"""Slack gives three seconds for an acknowledgement. It waits for no answer, and for no process that answers."""

from __future__ import annotations

import os
import signal
import sys
from pathlib import Path

import pytest

from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.surfaces.slack.conftest import Served, program

LISTENER = b"interlock.surfaces.slack.socket_mode"


@pytest.fixture(scope="module")
def over_http() -> bool:
    return False


def listeners_of(parent: int) -> list[int]:
    """The programs that a process started to hold its connection to Slack."""
    found = []
    for place in Path("/proc").glob("[0-9]*"):
        try:
            status, words = (place / "stat").read_text(), (place / "cmdline").read_bytes()
        except OSError:
            continue  # it ended meanwhile
        if int(status.rpartition(")")[2].split()[1]) == parent and LISTENER in words:
            found.append(int(place.name))
    return found


@pytest.mark.system
def test_a_message_is_acknowledged_while_the_process_that_answers_stands_still(
    slack: Slack, tmp_path: Path
) -> None:
    # The preloaded program cannot forward SIGSTOP.
    installed_program = str(Path(sys.executable).with_name("interlock"))
    with program(slack, tmp_path, "slack", executable=installed_program) as process:
        process.send_signal(signal.SIGSTOP)
        try:
            asked = slack.say("UANA", "COPS", "<@U0BOT> why does checkout fail?")
            slack.until(lambda: len(slack.waited) == 2)  # a mention comes twice
        finally:
            process.send_signal(signal.SIGCONT)
        slack.until(lambda: [m for m in slack.thread("COPS", asked) if "Next:" in shown(m)], 120)
        assert [attempt for _, attempt in slack.delivered] == [0, 0]


@pytest.mark.system
def test_a_listener_that_died_is_started_again(served: Served) -> None:
    (before,) = listeners_of(os.getpid())
    os.kill(before, signal.SIGKILL)
    served.slack.until(lambda: listeners_of(os.getpid()) not in ([], [before]), 60)
    served.slack.until(lambda: served.slack.app and served.slack.app.sockets, 60)
    asked = served.slack.say("UANA", "COPS", "<@U0BOT> what is wrong in checkout?")
    assert "checkout-api fails" in shown(served.answer("COPS", asked))
