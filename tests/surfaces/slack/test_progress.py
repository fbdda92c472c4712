"""The status message stands in a public thread before anybody knows who may see the answer."""

from __future__ import annotations

import time

import pytest

from interlock.core.clock import SystemClock
from interlock.core.messaging.chat_threads import Thread
from interlock.core.messaging.events import ToolFinished, ToolStarted
from interlock.surfaces.slack.api import SlackApi
from interlock.surfaces.slack.poster import STATUS_UPDATE_INTERVAL_SECONDS, SlackPoster
from interlock.surfaces.slack.progress import ThreadProgress
from interlock.surfaces.slack.settings import SlackSettings
from tests.fakes.slack_rules import shown
from tests.surfaces.slack.conftest import Served


@pytest.mark.system
def test_it_names_the_tool_and_neither_what_it_reads_nor_what_it_found(served: Served) -> None:
    root = served.slack.say("UANA", "COPS", "no question")
    api = SlackApi(served.runtime.settings.get_section(SlackSettings))
    progress = ThreadProgress(SlackPoster(served.runtime, api, SystemClock()), Thread("COPS", root), "q1")
    progress.post_status_message()
    posted_at = time.monotonic()
    (status,) = served.slack.thread("COPS", root)
    failed = ToolFinished(call="1", tool="kubernetes_get", error="no pod hidden-name in payroll")
    started = ToolStarted(call="1", tool="kubernetes_get", args={"namespace": "payroll"})
    served.slack.until(lambda: time.monotonic() - posted_at >= STATUS_UPDATE_INTERVAL_SECONDS)
    # A call to Slack inside `until` would time out, because `until` holds the workspace's lock.
    progress.update_status_message(failed)
    progress.update_status_message(started)
    assert shown(status).startswith("Kubernetes get (")
    assert "payroll" not in str(status)
    progress.delete_status_message()
    assert served.slack.thread("COPS", root) == []
