"""A model's draft is seen early, and a runbook's steps, a patch and a table arrive unchanged: terminal, Chromium and Slack."""

from __future__ import annotations

import json
import os
import pty
import subprocess
import threading
from collections.abc import Iterator
from contextlib import suppress
from dataclasses import dataclass
from pathlib import Path

import pytest

from tests.fakes.openai_server import Json, Reply, ToolCall, serving
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import running_slack
from tests.support.browser.chromium import Browser
from tests.support.browser.served import serving as serving_pages
from tests.support.database.migrated import migrated
from tests.support.preloaded.program import find_preloaded_program
from tests.surfaces.slack.conftest import Served, furnished, served_at

pytestmark = pytest.mark.system
QUESTION = "how do I drain the cart?"
STEPS = ["Stop the cart importer first", "Wait until the cart queue is empty"]
PATCH = "\n".join(["  spec:", '    note: "<a> & *b* | c"', "", *(f"    key{n}: {n}" for n in range(30))])
TABLE = [["Name", "Ready"], ["cart-api", "1/1"]]
BRIEF = "The runbook tells how to drain the cart"


@dataclass
class Model:
    """The scripted model; its second reading waits until `may_read` is set."""

    settings: Json
    is_reading: threading.Event
    may_read: threading.Event


@pytest.fixture
def model(tmp_path: Path) -> Iterator[Model]:
    is_reading, may_read = threading.Event(), threading.Event()
    (tmp_path / "pages").mkdir()
    numbered = "\n".join(f"{number}. {step}." for number, step in enumerate(STEPS, 1))
    (tmp_path / "pages" / "cart.md").write_text(f"# Drain the cart\n\n{numbered}\n\n```yaml\n{PATCH}\n```\n")

    def script(request: Json) -> Reply:
        if not request.get("tools"):
            is_reading.set()
            assert may_read.wait(120)
            return Reply("\n".join(f"{number}. holds" for number in range(1, 9)))
        ids = [one["content"].split()[0] for one in request["messages"] if one["role"] == "tool"]
        if not ids:
            calls = (
                ToolCall.of("runbook_search", query="drain the cart"),
                ToolCall.of("kubernetes_list", kind="deploy"),
            )
            return Reply("Plan: read the runbook", calls=calls)
        steps = "\n".join(f"{number}. {step} {ids[0]}." for number, step in enumerate(STEPS, 1))
        table = f"| {' | '.join(TABLE[0])} |\n|---|---|\n| {' | '.join(TABLE[1])} |"
        return Reply(
            f"**{BRIEF}** {ids[0]}.\n\n## Steps\n\n{steps}\n\n```yaml\n{PATCH}\n```\n\nThere is `cart-api` {ids[1]}.\n\n{table}"
        )

    with serving(script) as fake:
        agent = {"model": "openai:t", "base_url": fake.url, "max_seconds": 600}
        yield Model(
            {
                "agent": agent,
                "knowledge": {"sources": [{"path": str(tmp_path / "pages"), "kind": "runbook"}]},
            },
            is_reading,
            may_read,
        )
        may_read.set()


def assert_unchanged(text: str) -> None:
    assert PATCH in text and all(step in text for step in STEPS) and "unverified" not in text
    assert not any(markup in text.replace(PATCH, "") for markup in ("**", "##", "`", "|"))
    assert all(row in [line.split() for line in text.split("\n")] for row in TABLE)


def test_in_a_terminal(model: Model, shop: Path, tmp_path: Path) -> None:
    (tmp_path / "interlock.yaml").write_text(json.dumps(model.settings))
    places = {
        "INTERLOCK_STATE_DIR": str(migrated(tmp_path / "s")),
        "INTERLOCK_CACHE_DIR": str(tmp_path / "c"),
        "TERM": "xterm",
    }
    ours, theirs = pty.openpty()
    command = [
        find_preloaded_program(),
        "ask",
        "--config=interlock.yaml",
        f"--replay={shop}",
        QUESTION,
    ]
    screen = b""
    with subprocess.Popen(
        command, stdout=theirs, stderr=theirs, cwd=tmp_path, env=os.environ | places | {"NO_COLOR": "1"}
    ):
        os.close(theirs)
        with suppress(OSError), os.fdopen(ours, "rb", buffering=0) as terminal:
            while piece := terminal.read(65_536):
                screen += piece
                if BRIEF.encode() in screen:
                    model.may_read.set()
    drafts, _, last = screen.decode().replace("\r\n", "\n").rpartition("\x1b[J")
    assert "plan: read the runbook" in drafts and "Draft, not checked yet" in drafts
    assert_unchanged(last)


def test_in_chromium(model: Model, shop: Path, tmp_path: Path, browser: Browser) -> None:
    with serving_pages(tmp_path, model.settings, replay=shop) as (url, _):
        tab = browser.tab()
        tab.open(url)
        tab.script("document.querySelector('#question').focus()")
        tab.type(QUESTION)
        tab.press("Enter")
        tab.until(f"document.querySelector('.brief')?.innerText.includes('{BRIEF}')")
        assert "Draft, not checked yet" in tab.text() and "**" not in tab.text()
        assert "plan: read the runbook" in tab.text()
        model.may_read.set()
        tab.until("!!document.querySelector('#newest table')")
        assert tab.script("document.querySelector('#newest pre').textContent") == PATCH
        assert tab.script("document.querySelectorAll('#newest .prose ol li').length") == len(STEPS)
        assert_unchanged(tab.script("document.querySelector('#newest').innerText"))


@pytest.mark.parametrize("channel", ["DANA", "COPS"])
def test_in_slack_where_only_a_direct_message_shows_the_draft(
    model: Model, shop: Path, tmp_path: Path, channel: str
) -> None:
    with (
        running_slack() as slack,
        served_at(furnished(slack), tmp_path / "state", tmp_path / "c", replay=shop, **model.settings) as (
            service,
            runtime,
        ),
    ):
        slack.add_channel("DANA", "UANA", "U0BOT", kind="im")
        asked = slack.say("UANA", channel, f"<@U0BOT> {QUESTION}")
        if channel == "DANA":
            slack.until(
                lambda: any(f"Draft, not checked yet:\n{BRIEF}" in shown(one) for one in slack.messages), 60
            )
        else:
            assert model.is_reading.wait(60)
            assert not any(
                "runbook tells" in shown(one) or "lan: read" in shown(one) for one in slack.messages
            )
        model.may_read.set()
        assert_unchanged(shown(Served(slack, service, runtime).answer(channel, asked)))
