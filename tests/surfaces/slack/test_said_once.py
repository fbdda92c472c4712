"""Deliveries that come twice, answers that are lost on the way, limits, and processes that die: everything is said once."""

from __future__ import annotations

import re
from collections.abc import Sequence
from contextlib import closing
from pathlib import Path

import pytest
from langchain_core.messages import BaseMessage
from sqlalchemy import update

from evals.scripted import Says, ScriptedModel
from interlock.core.clock import SystemClock, format_stored_time
from interlock.core.store import open_default_sqlite_store
from interlock.core.store.tables import inbox
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.fakes.small_cluster import SmallCluster
from tests.surfaces.slack.conftest import Served, Serving, program

pytestmark = pytest.mark.xdist_group("slack-said-once")

QUESTION = "what is wrong in checkout?"


@pytest.fixture(scope="module")
def over_http() -> bool:
    return False


@pytest.mark.system
def test_an_event_that_is_delivered_again_is_answered_once_despite_a_rate_limit(served: Served) -> None:
    served.slack.limit("chat.postMessage", 1, 1)
    asked = served.slack.say("UANA", "COPS", "no question yet")
    event = {
        "type": "app_mention",
        "user": "UANA",
        "channel": "COPS",
        "ts": asked,
        "text": f"<@U0BOT> {QUESTION}",
    }
    for _ in range(3):
        served.slack.deliver(event, key="Ev-again")
    assert "checkout-api fails" in shown(served.answer("COPS", asked))
    assert [m for m, _ in served.slack.calls].count("chat.postMessage 429") == 2
    served.slack.until(lambda: [key for key, _ in served.slack.delivered].count("Ev-again") == 3)
    served.slack.until(lambda: served.service.workers.inbox.count_unfinished_deliveries() == 0)
    assert len(served.slack.thread("COPS", asked)) == 1


@pytest.mark.system
def test_a_message_whose_answer_was_lost_is_found_again_and_not_repeated(served: Served) -> None:
    served.slack.broken["chat.postMessage"] = lambda: None
    asked = served.slack.say("UANA", "COPS", f"<@U0BOT> {QUESTION}")
    served.answer("COPS", asked)
    served.slack.until(lambda: served.service.workers.inbox.count_unfinished_deliveries() == 0)
    assert [m for m, _ in served.slack.calls].count("conversations.replies") >= 1
    assert len(served.slack.thread("COPS", asked)) == 1


@pytest.mark.system
def test_what_was_asked_before_a_restart_is_answered_after_it(slack: Slack, serving: Serving) -> None:
    with serving():
        asked = slack.say("UANA", "COPS", "<@U0BOT> why does checkout fail?")
        slack.until(lambda: slack.thread("COPS", asked))
    with serving() as (service, runtime):
        assert "feature-store" in shown(Served(slack, service, runtime).answer("COPS", asked))
    assert len(slack.thread("COPS", asked)) == 1


def echoes(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
    """Says which question it was asked, and which ones before in the same conversation."""
    asked = [match for each in messages for match in re.findall(r"case \d+[ab]", str(each.text))]
    return Says(f"Heard {', '.join(dict.fromkeys(asked))}.")


@pytest.mark.system
@pytest.mark.parametrize("thread_count", [12, pytest.param(40, marks=pytest.mark.prove)])
def test_many_threads_at_once_are_answered_each_in_its_own(
    slack: Slack, serving: Serving, tmp_path: Path, thread_count: int
) -> None:
    channels = [slack.add_channel(f"CMANY{n}", "UANA", "UBO", "U0BOT") for n in range(4)]
    small = (
        SmallCluster().workload("web", "shop").write(tmp_path / "cluster")
    )  # each question looks at it first
    with serving(model=lambda: ScriptedModel(script=echoes), replay=small, over_http=False) as (service, _):
        threads = []
        for n in range(thread_count):
            channel = channels[n % 4]
            threads.append((channel, slack.say("UANA", channel, f"<@U0BOT> note case {n}a")))
        slack.until(lambda: sum(len(answers(slack, *thread)) for thread in threads) == thread_count, 300)
        for n, (channel, root) in enumerate(threads):
            slack.say("UBO", channel, f"<@U0BOT> note case {n}b", thread=root)
        slack.until(lambda: sum(len(answers(slack, *thread)) for thread in threads) == 2 * thread_count, 300)
        slack.until(lambda: service.workers.inbox.count_unfinished_deliveries() == 0, 60)
    for n, thread in enumerate(threads):
        first, second = answers(slack, *thread)
        assert f"Heard case {n}a." in first
        assert f"Heard case {n}a, case {n}b." in second
        assert len(slack.thread(*thread)) == 2


def answers(slack: Slack, channel: str, root: str) -> list[str]:
    """What was said in a thread, without the status lines."""
    return [text for m in slack.thread(channel, root) if "[Stop]" not in (text := shown(m))]


def expire_leases(state_dir: Path) -> None:
    """Move the end of each lease to now, as if its half minute had passed."""
    lease_end = format_stored_time(SystemClock().now())
    with closing(open_default_sqlite_store(state_dir)) as store, store.write() as connection:
        connection.execute(
            update(inbox).where(inbox.c.leased_until.is_not(None)).values(leased_until=lease_end)
        )


@pytest.mark.system
def test_a_killed_process_leaves_its_question_to_the_next(slack: Slack, tmp_path: Path) -> None:
    with program(slack, tmp_path, "slack") as first:
        asked = slack.say("UANA", "COPS", "<@U0BOT> why does checkout fail?")
        slack.until(lambda: slack.thread("COPS", asked), 60)  # acknowledged, and at work
        first.kill()
        first.communicate()
    expire_leases(tmp_path / "state")
    with program(slack, tmp_path, "slack"):
        slack.until(lambda: [text for text in answers(slack, "COPS", asked) if "Next:" in text], 120)
        slack.until(lambda: len(slack.thread("COPS", asked)) == 1)


@pytest.mark.system
@pytest.mark.parametrize("command", ["slack", "serve --port 0"])
def test_sigterm_lets_a_running_question_finish(slack: Slack, tmp_path: Path, command: str) -> None:
    with program(slack, tmp_path, *command.split()) as process:
        slack.until(lambda: slack.app and slack.app.sockets, 60)
        slack.limit("chat.postMessage", 2)  # The question cannot end before the signal arrives.
        root = slack.say("UANA", "COPS", f"<@U0BOT> {QUESTION}")
        slack.until(lambda: any(method == "chat.postMessage 429" for method, _ in slack.calls), 60)
        process.terminate()
        process.wait(120)
    [answer] = slack.thread("COPS", root)
    assert "checkout-api fails" in shown(answer)


def test_of_two_services_on_one_database_the_other_finishes_what_a_killed_one_began(
    slack: Slack, postgres_url: str, tmp_path: Path
) -> None:
    store = {"store": {"url": postgres_url}}
    assert slack.app
    for name in ("one", "two"):
        (tmp_path / name).mkdir()
    with (
        program(slack, tmp_path / "one", "serve", "--port", "0", **store) as one,
        program(slack, tmp_path / "two", "serve", "--port", "0", **store),
    ):
        slack.until(lambda: slack.app and len(slack.app.sockets) == 2, 60)
        threads = [slack.say("UANA", "COPS", f"<@U0BOT> why does checkout fail? ({n})") for n in range(6)]
        slack.until(lambda: all(slack.thread("COPS", root) for root in threads), 60)
        one.kill()
        slack.until(lambda: all("Next:" in "".join(answers(slack, "COPS", root)) for root in threads), 240)
        slack.until(lambda: all(len(slack.thread("COPS", root)) == 1 for root in threads), 60)
