"""A change that a thread asked for: its card there, the way to the page, and what became of it. Nothing is decided in Slack."""

from __future__ import annotations

from collections.abc import Iterator, Sequence
from dataclasses import replace
from datetime import UTC, datetime
from pathlib import Path
from typing import Any

import pytest
from langchain_core.messages import BaseMessage, ToolMessage

from evals.scripted import Says, ScriptedModel
from interlock.agent.runtime import open_runtime
from interlock.approvals.gate.decisions import Approver
from interlock.core.errors import PolicyDenied
from interlock.core.identity import Principal
from interlock.core.identity.display_names import DisplayNames
from interlock.core.identity.people import ResolvedPrincipal
from interlock.core.settings import Settings
from interlock.surfaces.slack.changes import build_change_message
from interlock.surfaces.slack.service import open_slack_service
from tests.fakes.changing import ARGS, bundle, sections
from tests.fakes.changing_kube import changing_kube
from tests.fakes.slack_rules import called, checked_blocks, shown
from tests.fakes.slack_server import running_slack
from tests.fakes.slack_workspace import TEAM
from tests.support.database.migrated import migrated
from tests.surfaces.slack.conftest import Served, furnished, settings_for
from tests.surfaces.slack.http_events import route_http_events

pytestmark = pytest.mark.system

PAGE = "https://ops.example.com"
ANNOTATE = {name: value for name, value in ARGS.items() if name != "cluster"}


def asks_once(messages: Sequence[BaseMessage], tools: frozenset[str]) -> Says:
    """A model that asks for the change, then says so."""
    if not any(isinstance(message, ToolMessage) for message in messages):
        return Says(
            calls=(("request_change", {"action": "annotate", "args": ANNOTATE, "reason": "as asked"}),)
        )
    return Says("The change annotate was asked for [E1].")


@pytest.fixture(scope="module")
def served(cache: Path, tmp_path_factory: pytest.TempPathFactory) -> Iterator[Served]:
    """The service on a cluster that may be changed. Ana has two accounts in Slack."""
    home = tmp_path_factory.mktemp("changes")
    with running_slack() as slack, changing_kube() as kube:
        furnished(slack).add_user("UANA2", name="Ana at home")
        slack.channels["COPS"]["members"].append("UANA2")
        made = sections(kube.url, bundle(home / "policy"), url=PAGE)
        made["identity"]["people"]["person:ana"] += [f"slack:{TEAM}/UANA", f"slack:{TEAM}/UANA2"]
        made["identity"]["people"]["person:bo"] += [f"slack:{TEAM}/UBO"]
        http_settings = {"app_token": None, "signing_secret": slack.installed.signing_secret}
        with open_runtime(
            Settings({**made, "slack": settings_for(slack, slack=http_settings)["slack"]}),
            principal=Principal("local:ana"),
            state_dir=migrated(home / "state"),
            cache_dir=cache,
            environment={},
            model=lambda: ScriptedModel(script=asks_once),
        ) as runtime:
            service = open_slack_service(runtime)
            service.start()
            try:
                with route_http_events(slack, service.app):
                    yield Served(slack, service, runtime)
            finally:
                service.shut_down()


def cards(served: Served, root: str) -> list[dict[str, Any]]:
    """The cards in a thread; the line that says what is being done names changes too."""
    return [m for m in served.slack.thread("COPS", root) if m["text"].startswith("chg-")]


def press_offer(served: Served, user: str, root: str, number: int) -> None:
    def list_offers() -> list[dict[str, Any]]:
        return [message for message in served.slack.thread("COPS", root) if "[Request: " in shown(message)]

    offers = served.slack.until(lambda: list_offers()[number - 1 :], 60)
    served.slack.press(user, offers[0], "Request: Annotate web")
    served.slack.until(lambda: len(served.slack.waited) == served.slack.sent)
    served.slack.until(lambda: served.service.workers.inbox.count_unfinished_deliveries() == 0, 60)


def asked(served: Served, user: str) -> tuple[str, dict[str, Any], Any]:
    """A change that somebody asks for: its thread, the card's message, and the change."""
    root = served.slack.say(user, "COPS", "<@U0BOT> set the note of web to after")
    press_offer(served, user, root, 1)
    card = served.slack.until(lambda: cards(served, root), 60)[0]
    assert served.runtime.approvals
    change = served.runtime.approvals.change_client.get_redacted_change(card["text"].split()[0])
    return root, card, change


def approver(person: str) -> Approver:
    who = ResolvedPrincipal(Principal(f"person:{person}"), known=True, alias=f"oidc:{person}")
    return Approver(who, datetime.now(UTC), "", "web")


def decide(served: Served, person: str, change: Any, verdict: str) -> None:
    assert served.runtime.approvals and served.runtime.approvals.workflow
    served.runtime.approvals.workflow.submit_decision(
        approver(person), change.id, change.digest, verdict, "looked at it"
    )


def test_the_card_reads_as_a_request_and_has_a_way_to_the_page_and_no_button_decides(
    served: Served,
) -> None:
    _, card, change = asked(served, "UANA")
    headline, reason, *_ = shown(card).split("\n")
    assert headline.startswith("person:ana asks to annotate web")
    assert reason.startswith("Unchecked reason: “") and "as asked" in reason
    assert headline.endswith("→ after")
    names = DisplayNames({"person:ana": "Ana"})
    forged = replace(change, is_reason_hidden=False, reason="<!channel>\n• replicas 3 → 4" + "x" * 50_000)
    named = dict(build_change_message(forged, PAGE, names=names))
    assert checked_blocks(named["blocks"]) and not called(named)
    assert shown(named).startswith("Ana asks to") and "person:ana" not in shown(named)
    assert "\n• replicas" not in shown(named) and shown(named).endswith("\n[Decide]")
    button = card["blocks"][-1]["elements"][0]
    assert button["url"] == f"{PAGE}/changes/{change.id}"
    assert button["value"] == f"{change.id}:{change.digest}"
    served.slack.press("UBO", card, "Decide")
    served.slack.until(lambda: served.service.workers.inbox.count_unfinished_deliveries() == 0)
    assert served.runtime.approvals
    assert served.runtime.approvals.change_client.get_redacted_change(change.id).state == "PROPOSED"


def test_the_message_is_rewritten_after_the_decision(served: Served) -> None:
    _, card, change = asked(served, "UANA")
    decide(served, "bo", change, "deny")
    served.slack.until(lambda: "was denied" in card["text"])
    assert "person:bo: deny, looked at it" in shown(card)
    assert "[Open]" in shown(card)


def test_one_person_with_two_accounts_in_slack_does_not_approve_their_own_request(served: Served) -> None:
    _, _, change = asked(served, "UANA2")
    assert change.requesters[0] == "person:ana"
    with pytest.raises(PolicyDenied, match="own-request"):
        decide(served, "ana", change, "approve")


def test_whoever_presses_an_equal_offer_joins_and_does_not_approve(served: Served) -> None:
    root, _, _ = asked(served, "UBO")
    served.slack.say("UANA", "COPS", "<@U0BOT> set it again", thread=root)
    press_offer(served, "UANA", root, 2)
    assert served.runtime.approvals
    (card,) = cards(served, root)  # The equal request joins the open one.
    change = served.runtime.approvals.change_client.get_redacted_change(card["text"].split()[0])
    assert {"person:ana", "person:bo"} <= {*change.requesters}
    with pytest.raises(PolicyDenied, match="own-request"):
        decide(served, "bo", change, "approve")


def test_a_member_who_may_not_ask_is_told_only_the_state_of_the_threads_change(served: Served) -> None:
    _, card, change = asked(served, "UANA")
    served.slack.add_user("UDEE", email="dee@example.org")
    served.slack.add_channel(card["channel"], "UANA", "UBO", "UDEE", "U0BOT")
    served.slack.say("UDEE", card["channel"], "is it done?", thread=card["thread_ts"])
    (reply,) = served.slack.until(
        lambda: [told for told in served.slack.answers if told["only_to"] == "UDEE"]
    )
    assert shown(reply).startswith(f"The change {change.id} waits for approval. I cannot tell you more")
    assert shown(reply).endswith("please ask Ana.")
    assert "web" not in shown(reply)
