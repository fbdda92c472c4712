"""Watches and scheduled checks in Slack: begun in words, run as their owner is then, silent without news."""

from __future__ import annotations

import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import pytest

from interlock.agent.watches.store import WatchStore
from interlock.core.clock import SystemClock
from tests.fakes import openai_server
from tests.fakes.changing import bundle
from tests.fakes.changing_kube import ChangingKube, changing_kube
from tests.fakes.http_service import served
from tests.fakes.slack_rules import shown
from tests.fakes.slack_server import Slack
from tests.support.measured_fixes import Shop
from tests.support.offered_tools import list_callable_tools
from tests.surfaces.slack.conftest import DEMO, Served, Serving

pytestmark = pytest.mark.system
DONE = {"observedGeneration": 1, "replicas": 2, "updatedReplicas": 2, "availableReplicas": 2}
NOT_SHOP = '@id("not-shop") forbid(principal == Interlock::Person::"{}", action == Interlock::Action::"read", resource) when {{ context.namespace == "shop" }};'


@dataclass
class Calendar:
    ahead: timedelta = timedelta()

    def now(self) -> datetime:
        return datetime.now(UTC) + self.ahead


@dataclass(frozen=True)
class Watching(Served):
    calendar: Calendar

    def after(self, **span: float) -> list[dict[str, Any]]:
        """Let time pass, and return what was said in it."""
        before, store = len(self.slack.messages), WatchStore(self.runtime.store, SystemClock())
        self.calendar.ahead += timedelta(**span)
        self.slack.until(
            lambda: all(each.due_at > self.calendar.now() for each in store.list_watches_by_owner(None))
        )
        self.slack.until(lambda: self.service.workers.inbox.count_unfinished_deliveries() == 0, 60)
        return self.slack.messages[before:]


@pytest.fixture
def kube() -> Iterator[ChangingKube]:
    with changing_kube() as cluster:
        cluster.add("shop", "web")
        cluster.objects["shop", "web"]["status"] = {**DONE, "updatedReplicas": 1}
        yield cluster


@pytest.fixture
def watching(slack: Slack, serving: Serving, kube: ChangingKube) -> Any:
    calendar = Calendar()

    @contextmanager
    def start(replay: Path | None = None, **more: Any) -> Iterator[Watching]:
        clusters = {} if replay else {"clusters": {"named": {"toy": {"url": kube.url}}}}
        with serving(replay=replay, calendar=calendar, **clusters, **more) as (
            service,
            runtime,
        ):
            yield Watching(slack, service, runtime, calendar)

    return start


def test_the_thread_hears_once_that_the_rollout_is_done(watching: Any, kube: ChangingKube) -> None:
    with watching() as chat:
        assert "Which workload or job do you mean" in chat.ask("tell me when the rollout is done")
        assert "No watch was set up" in chat.ask("tell me when web in staging is done")
        assert "1 of 2 updated" in chat.ask("tell me when the rollout of web is done")
        assert chat.after(minutes=1) == []
        kube.objects["shop", "web"]["status"] = DONE
        (said,) = chat.after(minutes=1)
        assert said["text"].startswith("<@UANA> ")
        assert shown(said).startswith("The rollout is done. Deployment shop/web: 2 of 2 updated")
        assert said["channel"] == "COPS" and said["thread_ts"] and chat.after(hours=1) == []
        assert "nothing to wait for" in chat.ask("ping me once web is rolled out")


def test_a_condition_that_does_not_come_is_given_up_aloud(watching: Any) -> None:
    with watching() as chat:
        chat.ask("let me know when web is done")
        (said,) = chat.after(hours=25)
        assert "and stop now" in shown(said) and "1 of 2 updated" in shown(said)


def test_a_check_speaks_only_of_news_and_can_be_listed_and_stopped(watching: Any, kube: ChangingKube) -> None:
    with watching() as chat:
        chat.slack.users["UANA"]["tz"] = "Asia/Tokyo"
        begun = chat.ask("every day at 8: what is wrong in shop?")
        assert "at 08:00 every day (Asia/Tokyo)" in begun and "unverified" not in begun
        (first,) = chat.after(days=1)
        assert chat.after(days=1) == []
        kube.add("shop", "api")
        kube.objects["shop", "api"]["status"] = kube.objects.pop(("shop", "web"))["status"]
        (second,) = chat.after(days=1)
        assert "web (shop)" in shown(first) and "api (shop)" not in shown(first)
        assert "api (shop)" in shown(second)
        id = re.search(r"w[0-9a-f]{7}", begun)[0]
        assert id in chat.ask("my watches") and id not in chat.ask("my watches", user="UBO")
        assert "no watch" in chat.ask(f"stop {id}", user="UBO")
        for user, reply in (("UBO", "Only its owner"), ("UANA", "is stopped")):
            chat.slack.press(user, second, "Stop this watch")
            chat.slack.until(lambda reply=reply: any(reply in shown(each) for each in chat.slack.answers))
        assert "no watches" in chat.ask("my watches")


def test_a_watch_reports_in_a_channel_whose_group_may_read_it(watching: Any, tmp_path: Path) -> None:
    policy = {"bundle": str(bundle(tmp_path / "policy", extra=NOT_SHOP.format("person:bo")))}
    with watching(policy=policy, alerts={"audiences": {"COPS": {"group": "dev", "all_posts": True}}}) as chat:
        chat.slack.add_channel("COPS", "UANA", "UBO", "U0BOT", kind="groups")
        assert "at 08:00" in chat.ask("every day at 8: what is wrong in shop?")
        (post,) = chat.after(days=1)
        assert post["channel"] == "COPS" and "web (shop)" in shown(post)


def test_a_problem_that_goes_on_is_said_once(watching: Any) -> None:
    with watching(DEMO) as chat:
        chat.ask("every hour: what is wrong in checkout?")
        (said,) = chat.after(hours=1)
        assert "feature-store" in shown(said) and chat.after(hours=1) == []
        assert "feature-store" in chat.ask("since when?", thread=said["ts"])
        assert "Now: feature-store" in chat.ask("tell me when feature-store is healthy again")


@pytest.mark.parametrize("loser", ["person:ana", "person:bo"])
def test_who_lost_a_right_learns_nothing_more(
    watching: Any, kube: ChangingKube, tmp_path: Path, loser: str
) -> None:
    """Ana owns the watches, and Bo reads the channel."""
    policy = {"bundle": str(bundle(tmp_path / "policy"))}
    with watching(policy=policy) as chat:
        chat.ask("every hour: which deployments are in shop?")
        chat.ask("tell me when web is rolled out")
    bundle(tmp_path / "policy", extra=NOT_SHOP.format(loser))
    kube.add("shop", "new-secret-project")
    kube.objects["shop", "web"]["status"] = DONE
    with watching(policy=policy) as chat:
        said = chat.after(hours=1)
    places = {each["channel"] for each in said if re.search("new-secret-project|2 of 2", shown(each))}
    if loser == "person:ana":
        assert places == set() and any("you may no longer read" in shown(each) for each in said)
    else:
        assert [{*chat.slack.channels[place]["members"]} - {"U0BOT"} for place in places] == [{"UANA"}]


def test_the_watch_of_somebody_who_left_ends(watching: Any) -> None:
    with watching() as chat:
        chat.ask("every hour: which deployments are in shop?")
    chat.slack.users["UANA"]["deleted"] = True
    with watching() as chat:
        [notice] = chat.after(hours=1)
        # One watch id in 256 begins with "web", the name of the deployment.
        text_without_id = re.sub(r"\bw[0-9a-f]{7}\b", "ID", shown(notice))
        assert text_without_id.startswith("Watch ID has ended") and "web" not in text_without_id
        assert WatchStore(chat.runtime.store, SystemClock()).list_watches_by_owner(None) == []


def test_a_watch_that_cannot_speak_in_its_channel_ends_and_tells_its_owner(watching: Any) -> None:
    with watching() as chat:
        chat.ask("every hour: which deployments are in shop?")
        chat.slack.channels["COPS"]["members"].remove("U0BOT")
        (said,) = chat.after(hours=1)
        assert "has ended" in shown(said) and said["channel"] != "COPS" and chat.after(hours=1) == []


def test_a_language_model_begins_a_check_whose_runs_begin_none(watching: Any) -> None:
    def script(request: dict[str, Any]) -> openai_server.Reply:
        tools = list_callable_tools(request)
        if "watch" in tools and request["messages"][-1]["role"] != "tool":
            wish = {"do": "schedule", "cron": "0 * * * *", "questions": ["is web up?"]}
            return openai_server.Reply(calls=(openai_server.ToolCall.of("watch", **wish),))
        return openai_server.Reply("Note: done.")

    with openai_server.serving(script) as model:
        agent = {"model": "openai:m", "models": {"openai:m": {"url": model.url}}}
        with watching(agent=agent) as chat:
            chat.ask("keep an eye on web for me")
            asked = len(model.requests)
            (said,) = chat.after(hours=1)
    assert "is web up?" in shown(said) and model.requests[asked:]
    assert not any("watch" in list_callable_tools(request) for request in model.requests[asked:])


@pytest.mark.parametrize("is_digest", [False, True])
def test_a_check_in_an_hour_runs_once_and_a_digest_posts_without_news(watching: Any, is_digest: bool) -> None:
    timing = {"cron": "0 9 * * *", "post_always": True} if is_digest else {"in_minutes": 60}

    def script(request: dict[str, Any]) -> openai_server.Reply:
        tools = list_callable_tools(request)
        if "watch" in tools and request["messages"][-1]["role"] != "tool":
            call = openai_server.ToolCall.of("watch", do="schedule", questions=["is web up?"], **timing)
            return openai_server.Reply(calls=(call,))
        return openai_server.Reply("Note: done, <@UANA>.")

    with openai_server.serving(script) as model:
        agent = {"model": "openai:m", "models": {"openai:m": {"url": model.url}}}
        with watching(agent=agent) as chat:
            chat.ask("tell us later: is web up?")
            assert is_digest or chat.after(minutes=55) == []
            (post,) = chat.after(days=1)
            assert post["channel"] == "COPS"
            assert bool(post.get("thread_ts")) is not is_digest
            assert json.dumps(post["blocks"]).count('"user_id": "UANA"') == (not is_digest)
            assert post["text"].count("<@") == (not is_digest)
            assert len(chat.after(days=366)) == is_digest


def test_a_check_that_goes_privately_says_so_in_its_thread(watching: Any, tmp_path: Path) -> None:
    def choose_reply(request: dict[str, Any]) -> openai_server.Reply:
        tools = list_callable_tools(request)
        if not tools or request["messages"][-1]["role"] == "tool":
            return openai_server.Reply("Note: done.")
        call = openai_server.ToolCall.of("kubernetes_get", kind="deployment", namespace="shop", name="web")
        if "watch" in tools:
            call = openai_server.ToolCall.of("watch", do="schedule", questions=["is web up?"], in_minutes=60)
        return openai_server.Reply(calls=(call,))

    rule = """@id("no-shop") forbid(principal in Interlock::Group::"dev", action, resource)
        when { context has namespace && context.namespace == "shop" };"""
    policy = {"bundle": str(bundle(tmp_path / "no-shop", extra=rule))}
    alerts = {"audiences": {"COPS": {"group": "dev", "all_posts": True, "allow_public": True}}}
    with openai_server.serving(choose_reply) as model:
        agent = {"model": "openai:m", "models": {"openai:m": {"url": model.url}}}
        with watching(policy=policy, alerts=alerts, agent=agent) as chat:
            chat.ask("tell us later: is web up?")
            answer, notice = chat.after(hours=2)
    assert (answer["channel"], notice["channel"]) == ("DUANA", "COPS")
    assert notice["thread_ts"] and "went to Ana alone" in shown(notice)


@contextmanager
def keep_an_eye_on_web(watching: Any, kube: ChangingKube, shop: Shop) -> Iterator[Watching]:
    """Ask seconds after a scale-up: the new pod is not ready yet."""
    owner = {"kind": "ReplicaSet", "name": "web-5d9f8b7c6d", "controller": True}
    metadata = {
        "name": "web-1",
        "namespace": "shop",
        "labels": {"pod-template-hash": "5d9f8b7c6d"},
        "ownerReferences": [owner],
    }
    container = {"name": "app", "ready": False, "restartCount": 0}
    kube.pods.append(
        {
            "kind": "Pod",
            "metadata": metadata,
            "status": {"phase": "Pending", "containerStatuses": [container]},
        }
    )
    args = {
        "until": "restarted",
        "namespace": "shop",
        "name": "web",
        "query": "orders_waiting",
        "at_most": 10,
        "minutes": 30,
    }

    def choose_reply(request: dict[str, Any]) -> openai_server.Reply:
        if request.get("tools") and request["messages"][-1]["role"] != "tool":
            return openai_server.Reply(calls=(openai_server.ToolCall.of("watch", do="wait", **args),))
        return openai_server.Reply("Note: done.")

    with openai_server.serving(choose_reply) as model, served(shop.answer_query) as metrics_url:
        agent = {"model": "openai:m", "models": {"openai:m": {"url": model.url}}}
        with watching(agent=agent, metrics={"sources": {"main": {"url": metrics_url}}}) as chat:
            chat.ask("keep an eye on web for 30 minutes and ping me if it restarts or errors go up")
            yield chat


@pytest.mark.parametrize(
    ("event", "words"),
    [
        ("nothing", "All clear: in 8 checks, orders_waiting was never above 10"),
        ("restart", "Container app of pod web-1 restarted at"),
        ("errors", "orders_waiting: 900"),
        ("failed read", "I cannot say whether that happened: 1 of 8 checks could not read everything."),
        ("outage", "with a gap between them"),
    ],
)
def test_one_message_watches_restarts_and_a_metric_until_an_end(
    watching: Any, kube: ChangingKube, event: str, words: str
) -> None:
    shop = Shop(history=[(0, 1)])
    with keep_an_eye_on_web(watching, kube, shop) as chat:
        assert chat.after(minutes=4) == []
        shop.history = [(0, {"errors": 900, "failed read": None}.get(event, 1))]
        if event == "restart":
            ending = {"reason": "OOMKilled", "finishedAt": chat.calendar.now().strftime("%Y-%m-%dT%H:%M:%SZ")}
            kube.pods[0]["status"]["containerStatuses"][0] |= {
                "restartCount": 1,
                "lastState": {"terminated": ending},
            }
        posts = chat.after(minutes=10 if event == "outage" else 4)
        assert len(posts) == (event in ("restart", "errors"))
        shop.history = [(0, 1)]
        for _ in range(6):
            posts += chat.after(minutes=4)
    (post,) = posts
    assert words in shown(post) and " ended " in shown(post)
    assert event != "nothing" or "Highest: 1." in shown(post)
    assert post["channel"] == "COPS" and post["thread_ts"]


@pytest.mark.parametrize("later_value", [1, 900])
def test_trouble_at_the_start_counts_only_if_it_lasts(
    watching: Any, kube: ChangingKube, later_value: int
) -> None:
    shop = Shop()
    with keep_an_eye_on_web(watching, kube, shop) as chat:
        assert chat.after(minutes=2) == []
        shop.history = [(0, later_value)]
        assert len(chat.after(minutes=4)) == (later_value == 900)
